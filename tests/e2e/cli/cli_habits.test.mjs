// dgate-cli for operators: drift that only the server has, line diffs, dry runs, kubectl's word order and narrow tables.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import test from 'node:test';
import { promisify } from 'node:util';
import { cli, CLI } from '../lib/cli.mjs';
import { assertError, invalid } from '../lib/errors.mjs';
import { Gateway } from '../lib/gateway.mjs';

test('dgate-cli habits', async (t) => {
    const gateway = new Gateway({ workers: 1 });
    t.after(() => gateway.remove());
    await gateway.start();
    const run = async (args, status = 0, file = undefined) => {
        const result = await cli(gateway.adminUrl, args, { input: file === undefined ? '' : JSON.stringify(file) });
        assert.equal(result.status, status, `${args}: ${result.stdout}${result.stderr}`);
        return result;
    };
    const stored = async (path) => (await gateway.admin('GET', `/api/v1/${path}`)).json.data;
    const route = (name, more) => ({ name, paths: [`/${name}`], methods: ['GET'], ...more });

    await t.test('policies that only the server has are shown, kept, and removed by --exact', async () => {
        const file = { routes: [route('r')] };
        await run('apply -f - --set drift', 0, file);
        assert.equal((await run('diff -f - --set drift', 0, file)).stderr, '');
        await run(['route', 'patch', 'r', 'policies:={"auth":false}', 'hosts=a.example']);
        for (const command of ['diff', 'plan', 'apply']) {
            const { stdout, stderr } = await run(`${command} -f - --set drift`, 0, file);
            assert.match(stdout, /! route default\/r\n {4}hosts: a\.example -> \(default\)\n {4}policies:\n {6}-auth: false\n[^]*1 unchanged/);
            assert.match(stderr, /warning: .*route default\/r.*--exact/);
        }
        const { kept } = JSON.parse((await run('diff -f - -o json', 0, file)).stdout);
        assert.deepEqual(kept[0].fields, [{ path: 'hosts', before: ['a.example'] }, { path: 'policies', before: { auth: false } }]);
        assert.deepEqual((await stored('route/r')).policies, { auth: false });

        assert.match((await run('diff -f - --set drift --exact', 1, file)).stdout, /^~ route default\/r\n[^]*-auth: false/);
        await run('apply -f - --set drift --exact', 0, file);
        const { policies, hosts } = await stored('route/r');
        assert.deepEqual([policies, hosts], [undefined, undefined]);
        assert.equal((await run('diff -f - --set drift --exact', 0, file)).stderr, '');
    });

    await t.test('pruning a service that a route uses has the code in_use', async () => {
        await run('apply -f - --set lender', 0, { services: [{ name: 'lent', urls: [gateway.adminUrl] }] });
        await run('apply -f -', 0, { routes: [route('borrower', { service: 'lent' })] });
        const body = { set: 'lender', prune: true, services: [{ name: 'next', urls: [gateway.adminUrl] }] };
        assertError(await gateway.admin('POST', '/api/v1/apply', body), invalid('', 'in_use', 'service default/lent: '));
        await run('route delete borrower');
        await run('service delete lent');
    });

    await t.test('--exact removes module options, and keeps the data of secrets', async () => {
        const module = { name: 'opt', payloadRaw: 'export const requestModifier = () => {};' };
        const modules = [{ name: 'opt', options: { a: 1 } }];
        await gateway.put('module', { ...module, optionsSchema: { type: 'object' } });
        await gateway.put('route', route('o', { modules }));
        await gateway.put('secret', { name: 's', data: 'x' });
        const file = { modules: [module], routes: [route('o', { modules: ['opt'] })], secrets: [{ name: 's' }] };
        const { kept } = JSON.parse((await run('plan -f - -o json', 0, file)).stdout);
        assert.deepEqual(kept.map(({ fields }) => fields[0].path).sort(), ['moduleOptions', 'optionsSchema']);
        assert.match((await run('apply -f - --exact', 0, file)).stdout, /2 to change, 0 to delete, 1 unchanged/);
        assert.equal((await stored('route/o')).moduleOptions, undefined);
        assert.equal((await stored('module/opt')).optionsSchema, undefined);
    });

    await t.test('modules of any size and nested fields get line diffs', async () => {
        for (const count of [20, 5000]) {
            const source = (word) => `${Array.from({ length: count }, (_, i) => `// line ${i + 1} ${i === 9 ? word : 'of it'}\n`).join('')}export const requestModifier = () => {};\n`;
            await run('apply -f -', 0, { modules: [{ name: 'm', payloadRaw: source('old') }] });
            const { stdout } = await run('diff -f -', 1, { modules: [{ name: 'm', payloadRaw: source('new\u001b') }] });
            assert.match(stdout, /payload:\n {6}@@ -7,7 \+7,7 @@\n( {7}\/\/.*\n){3} {6}-\/\/ line 10 old\n {6}\+\/\/ line 10 new\\u001b\n( {7}\/\/.*\n){3}0 to create/);
        }
        await run('apply -f -', 0, { routes: [route('n', { policies: { respond: { status: 200, json: { a: 1, b: 2 } } } })] });
        const { stdout } = await run('diff -f -', 1, { routes: [route('n', { policies: { respond: { json: { b: 3, a: 1 }, status: 200 } } })] });
        assert.match(stdout, /policies:\n {7}respond:\n {9}json:\n {6}- {4}b: 2\n {6}\+ {4}b: 3\n0 to create/);
    });

    await t.test('--dry-run validates on the server and changes nothing', async () => {
        await run('service create used urls=http://127.0.0.1:1');
        await run('route create user paths=/user methods=GET service=used');
        const [{ revision }] = JSON.parse((await run('history --limit 1')).stdout);
        for (const [args, pattern] of [
            ['route create new paths=/new methods=GET --dry-run', /default\/new created \(dry run\)/],
            ['patch route user methods=POST --dry-run=server', /default\/user patched \(dry run\)[^]*"POST"/],
            ['delete route/user --dry-run=client', /default\/user deleted \(dry run\)/],
            [`revert ${revision} --dry-run`, /- route default\/user/],
            ['rollback --to 1 --dry-run', /- route default\/user/],
        ]) {
            const { stdout, stderr } = await run(args);
            assert.match(stderr + stdout, pattern);
        }
        assert.match((await run('apply -f - --dry-run', 0, { routes: [route('new')] })).stdout, /\+ route default\/new/);
        assert.match((await run('route create new paths=/new methods=GET service=absent --dry-run', 1)).stderr, /absent/);
        assert.match((await run('service delete used --dry-run', 1)).stderr, /user/);
        await run('route purge user --dry-run', 2);
        const edit = await cli(gateway.adminUrl, 'edit route user --dry-run', { env: { EDITOR: 'sed -i s/GET/PUT/' } });
        assert.match(edit.stderr, /changed \(dry run\)/);
        const backup = `${gateway.dir}/backup.json`;
        await run(`backup ${backup}`);
        assert.equal(JSON.parse((await run('history --limit 1')).stdout)[0].revision, revision);
        await run('route create later paths=/later methods=GET');
        assert.match((await run(`restore ${backup} --dry-run`)).stdout, /- route default\/later/);
        await run('route get later');
    });

    await t.test('a dry run shows no token and spends no idempotency key', async () => {
        const headers = { 'Idempotency-Key': 'one' };
        assert.equal((await gateway.admin('PUT', '/api/v1/dry-run/route', route('keyed'), { headers })).status, 201);
        assert.equal((await gateway.admin('PUT', '/api/v1/route', route('keyed'), { headers })).status, 201);
        assert.equal((await stored('route/keyed')).name, 'keyed');
        const token = await gateway.admin('PUT', '/api/v1/dry-run/token', { name: 't', roles: { '*': 'viewer' } });
        assert.deepEqual([token.status, token.json.data.token], [201, undefined]);
    });

    await t.test('the action may come first, with -A and a tag filter', async () => {
        await gateway.put('namespace', { name: 'shop' });
        await gateway.put('route', route('a', { namespace: 'shop', tags: ['env=prod', 'web'] }));
        await gateway.put('route', route('b', { namespace: 'shop', tags: ['env=test', 'web'] }));
        for (const [args, names] of [
            ['get routes -n shop', 'a b'],
            ['get -n shop rt', 'a b'],
            ['get routes -A -l web', 'a b'],
            ['get routes --tag web', ''],
            ['route list -A --tag web --tag env=test', 'b'],
            ['get routes -A --selector web,env!=test', 'a'],
            ['get routes -n shop -l !env=prod', 'b'],
            ['get routes -n shop -l env==prod', 'a'],
            ['get routes -A -l env', 'a b'],
            ['get route a -n shop', 'a'],
            ['describe route/b -n shop', 'b'],
        ]) assert.equal((await run(`${args} -o name`)).stdout.split('\n').join(' ').trim(), names, args);
        await run('get route a -n shop -l web', 2);
        await run(['get', 'routes', '-l', 'env in (prod,test)'], 2);
        assert.match((await run(['--complete', 'get', 'rou'])).stdout, /^route\t/);
        assert.match((await run(['--complete', 'delete', 'service', 'us'])).stdout, /^used\b/);
    });

    await t.test('tables fit 80 columns and keep names and paths whole', async () => {
        const name = 'orders-of-returning-customers';
        const path = '/api/v2/customers/{customer}/orders/{order}/items';
        await gateway.put('route', { name, paths: [path], methods: ['GET'], service: 'used', summary: 'Lists the items', rateLimit: 1000, maxConcurrent: 10, stripPath: true, policies: { respond: { text: 'hi' } } });
        await gateway.proxy('/api/v2/customers/1/orders/2/items');
        const env = { PATH: process.env.PATH, HOME: gateway.dir, DGATE_ADMIN_API: gateway.adminUrl, NO_COLOR: '1' };
        const shown = async (args) => (await promisify(execFile)('script', ['-qec', `stty cols 80; ${CLI} ${args}`, '/dev/null'], { env })).stdout.split('\r\n').filter((line) => !line.includes('\r'));
        for (const args of ['get routes', 'stats', `route explain http://h/api/v2/customers/1/orders/2/items`]) {
            const lines = await shown(args);
            assert.deepEqual(lines.filter((line) => [...line].length > 80 && !line.startsWith('GET h/')), [], args);
            assert.ok(lines.some((line) => line.includes(name)), `${args}: ${lines.join('\n')}`);
        }
        const narrow = await shown('get routes');
        const column = narrow[0].indexOf('paths');
        assert.ok(narrow.map((line) => line.slice(column).split(' ')[0]).join('').includes(path), narrow.join('\n'));
        assert.match(narrow.join('\n'), /\d+ more columns: use -o wide/);
        assert.doesNotMatch(narrow[0], /summary/);
        assert.match((await shown('get routes -o wide'))[0], /summary/);
        assert.match((await run('get routes -o table')).stdout, /Lists the items/);
        assert.match((await run('namespace list -o table')).stdout, /^shop +$/m);

        // An imported name leaves no room beside it.
        const long = 'github-actions-list-selected-repositories-for-organization';
        await gateway.put('route', route(long, { paths: ['/orgs/{org}/actions'] }));
        for (const [args, heading] of [['get routes', /paths +methods/], ['stats', /REQUESTS +ERRORS/]]) {
            const lines = await shown(args);
            assert.deepEqual(lines.filter((line) => [...line].length > 80), [], args);
            assert.match(lines[0], heading);
            assert.match(lines[lines.findIndex((line) => line.endsWith(long)) + 1], /^ +\S/);
        }
    });

    await t.test('parameter descriptions are validated', async () => {
        for (const [parameters, error] of [
            [[{ name: 'a', in: 'body' }], invalid('parameters[0].in', 'invalid_value')],
            [[{ in: 'query' }], invalid('parameters[0].name', 'required')],
            [[{ name: 'a', in: 'query', example: 1 }], invalid('parameters[0].example', 'unknown_field')],
            [[{ name: 'a', in: 'query', schema: 'string' }], invalid('parameters[0].schema', 'invalid_value')],
            [[{ name: 'a', in: 'query' }, { name: 'a', in: 'query' }], invalid('parameters[1].name', 'duplicate')],
        ]) assertError(await gateway.admin('PUT', '/api/v1/route', route('p', { parameters })), error);
    });
});
