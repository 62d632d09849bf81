// A line that is deleted from an applied file has no effect any more. What others added stays.
import assert from 'node:assert/strict';
import { appendFileSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { cli } from '../lib/cli.mjs';
import { Gateway } from '../lib/gateway.mjs';

let gateway;
before(async () => (gateway = await new Gateway({ workers: 1 }).start()));
after(() => gateway.remove());

const route = (name, more = {}) => ({ name, paths: [`/${name}`], ...more });
const read = async (path) => (await gateway.admin('GET', `/api/v1/${path}`)).json.data;
const access = { allow: ['192.0.2.0/24'] };

async function send(method, path, body, status = 200) {
    const response = await gateway.admin(method, `/api/v1/${path}`, body);
    assert.equal(response.status, status, `${JSON.stringify(body)}: ${response.text}`);
    return response.json;
}

async function run(args, file, status = 0) {
    const result = await cli(gateway.adminUrl, args, { input: typeof file === 'object' ? JSON.stringify(file) : file });
    assert.equal(result.status, status, `${args}: ${result.stdout}${result.stderr}`);
    return result;
}

test('diff shows a deleted line, and apply removes it, also from a resource that it found unchanged', async () => {
    const open = route('found', { policies: { auth: false } });
    await gateway.put('route', open);
    assert.match((await run('apply -f -', { routes: [open] })).stdout, /1 unchanged/);
    const { revision } = (await send('POST', 'plan', { routes: [open] })).data;
    assert.equal((await send('POST', 'apply', { routes: [open] })).data.revision, revision);
    assert.match((await run('diff -f -', { routes: [route('found')] }, 1)).stdout, /~ route default\/found\n.*policies:\n.*-auth: false/);
    await run('apply -f -', { routes: [route('found')] });
    assert.equal((await read('route/found')).policies, undefined);
});

test('without a set, an omission removes no guard', async () => {
    for (const [name, guard] of [['policies.access', { policies: { access } }], ['hosts', { hosts: ['a.example'] }], ['rate', { rateWindows: ['5/1m'] }]]) {
        await send('POST', 'apply', { routes: [route('shared', guard)] });
        for (const path of ['plan', 'apply'])
            assert.match((await send('POST', path, { routes: [route('shared')] }, 400)).error, new RegExp(`omits ${name}.*route default/shared.*exact`));
        assert.equal((await send('POST', 'apply', { exact: true, routes: [route('shared')] })).data.update, 1);
    }
});

test('what others added stays and is listed, unless it is an exception that the policies lack', async () => {
    const apply = async (more, options) => (await send('POST', 'apply', { set: 'kept', routes: [route('kept', more)], ...options })).data;
    await apply({ policies: { compress: {}, cors: { origins: ['https://a.example'] } } });
    await send('PATCH', 'route/kept', { tags: ['mine'], policies: { access, auth: false } });
    const { kept } = await apply({ policies: { compress: {} } });
    const stored = await read('route/kept');
    assert.deepEqual([stored.tags, Object.keys(stored.policies).sort()], [['mine'], ['access', 'compress']]);
    assert.deepEqual(kept[0].fields.map(({ path }) => path).sort(), ['policies', 'tags']);
    await apply({ policies: {} });
    assert.equal((await read('route/kept')).policies, undefined);
    assert.equal((await apply({}, { exact: true })).update, 1);
});

test('a set that adopts a resource keeps what the former set wrote, and a secret keeps its data', async () => {
    await send('POST', 'apply', { set: 'one', routes: [route('moved', { policies: { access } })], secrets: [{ name: 's', data: 'x' }] });
    assert.equal((await send('POST', 'apply', { set: 'one', secrets: [{ name: 's' }] })).data.unchanged, 1);
    for (let i = 0; i < 2; i++) await send('POST', 'apply', { set: 'two', adopt: true, routes: [route('moved')] });
    assert.deepEqual((await read('route/moved')).policies, { access });
});

test('a pruned entry of the namespace default loses its fields', async () => {
    const file = { set: 'top', prune: true, routes: [route('top')] };
    await send('POST', 'apply', { ...file, namespaces: [{ name: 'default', policies: { compress: {} } }] });
    assert.equal((await send('POST', 'apply', file)).data.update, 1);
    assert.equal((await read('namespace/default')).policies, undefined);
    assert.deepEqual((await send('POST', 'apply', file)).data.changes, []);
});

// Each line has the values that a file may give it. The API adds only the other lines.
const LINES = {
    route: {
        'methods': [['GET'], ['GET', 'POST']], 'hosts': [['a.example'], ['b.example']], 'when': [{ headers: { 'X-A': '1' } }],
        'rateWindows': [['5/1m'], ['9/1h']], 'redirectHttps': [true, false], 'totalTimeout': ['5s'], 'preserveHost': [true, false],
        'modules': [['m'], [{ name: 'm', options: { a: 1 } }], [{ name: 'm', options: { a: 2 } }]],
        'policies.auth': [false], 'policies.compress': [{}, false], 'policies.cors': [{ origins: ['https://a.example'] }, { origins: ['https://b.example'] }],
    },
    service: { retries: [0, 2], retryBudget: [10, 50], tlsSubjectNames: [['a.example'], ['b.example']] },
    namespace: { 'allowedHosts': [['*.example', 'a.example', 'b.example']], 'policies.compress': [{}] },
};
const ADDITIONS = [{ tags: ['mine'] }, { policies: { access } }];

function randomFile(random, namespace) {
    const pick = (list) => list[Math.floor(random() * list.length)];
    const entry = (kind, required) => {
        for (const [line, values] of Object.entries(LINES[kind]).filter(() => random() < 0.5)) {
            const [field, member] = line.split('.');
            required[field] = member === undefined ? pick(values) : { ...required[field], [member]: pick(values) };
        }
        return required;
    };
    const some = (names) => names.filter(() => random() < 0.8);
    return {
        set: namespace, prune: true,
        namespaces: [entry('namespace', { name: namespace })],
        modules: [{ name: 'm', payloadRaw: 'export const requestModifier = () => {};' }],
        services: ['app', ...some(['spare'])].map((name) => entry('service', { name, urls: ['https://127.0.0.1:1'] })),
        routes: some(['a', 'b', 'c']).map((name) => entry('route', route(name, { service: 'app' }))),
    };
}

test('a random sequence of applies ends as the last file alone does, apart from what the API added', async () => {
    const stateOf = async (namespace) => JSON.parse(JSON.stringify(await send('GET', `export?namespace=${namespace}`)).replaceAll(namespace, 'NS'));
    for (let seed = 1; seed <= Number(process.env.SEEDS ?? 6); seed++) {
        let state = seed * 7919;
        const random = () => (state = (state * 48271) % 2147483647) / 2147483647;
        const [used, fresh] = [`used-${seed}`, `fresh-${seed}`];
        let added = [];
        let file;
        for (let step = 0; step < 8; step++) {
            file = randomFile(random, used);
            await send('POST', `apply?namespace=${used}`, file);
            added = added.filter(([name]) => file.routes.some((each) => each.name === name));
            if (step === 7 || file.routes.length === 0 || random() < 0.5) continue;
            added.push([file.routes[Math.floor(random() * file.routes.length)].name, ADDITIONS[Math.floor(random() * ADDITIONS.length)]]);
            await send('PATCH', `route/${added.at(-1)[0]}?namespace=${used}`, added.at(-1)[1]);
        }
        assert.deepEqual((await send('POST', `plan?namespace=${used}`, file)).data.changes, [], `seed ${seed}`);
        await send('POST', `apply?namespace=${fresh}`, JSON.parse(JSON.stringify(file).replaceAll(used, fresh)));
        for (const [name, patch] of added) await send('PATCH', `route/${name}?namespace=${fresh}`, patch);
        assert.deepEqual(await stateOf(used), await stateOf(fresh), `seed ${seed}`);
    }
});

test('export --split deletes only its own unedited files that have no resource', async () => {
    const folder = join(gateway.dir, 'split');
    const split = (namespace) => run(['export', '--split', folder, '-n', namespace]);
    const lists = { routes: [route('gone'), route('edited')], modules: [{ name: 'm', payloadRaw: 'export const a = 1;' }] };
    for (const name of ['x', 'y']) {
        await send('POST', `apply?namespace=${name}`, { set: name, namespaces: [{ name }], ...lists });
        await split(name);
        await send('POST', 'apply', { set: name, prune: true, namespaces: [{ name }] });
    }
    writeFileSync(join(folder, 'x/route.own.yaml'), 'routes: []');
    appendFileSync(join(folder, 'x/route.edited.yaml'), '# a note\n');
    const index = JSON.parse(readFileSync(join(folder, '.dgate-export'), 'utf8'));
    writeFileSync(join(gateway.dir, 'outside'), readFileSync(join(folder, 'x/route.gone.yaml')));
    writeFileSync(join(folder, '.dgate-export'), JSON.stringify({ ...index, '../outside': index['x/route.gone.yaml'] }));
    assert.match((await split('x')).stderr, /route\.edited\.yaml has no resource, but stays/);
    assert.deepEqual(readdirSync(join(folder, 'x')).sort(), ['namespace.x.yaml', 'route.edited.yaml', 'route.own.yaml']);
    assert.deepEqual([readdirSync(join(folder, 'y')).length, existsSync(join(gateway.dir, 'outside'))], [5, true]);
});

test('a number that would lose digits is rejected on every way to a document', async () => {
    await gateway.put('collection', { name: 'prices' });
    const LONG = '1234567890.123456789';
    const json = (number) => `{"documents": [{"id": "a", "collection": "prices", "data": ${number}}]}`;
    const yaml = (number) => `documents: [{id: a, collection: prices, data: ${number}}]`;
    const create = ['document', 'create', 'a', 'collection=prices'];
    for (const [args, input] of [
        ['apply -f -', json(LONG)], ['apply -f -', yaml(LONG)], [[...create, `data:=${LONG}`]], [[...create, `data=${LONG}`]],
        [[...create, '-f', '-'], `{"data": ${LONG}}`], [[...create, '-f', '-'], `data: ${LONG}`],
    ]) assert.match((await cli(gateway.adminUrl, args, { input })).stderr, /number would lose precision/, `${args}`);
    for (const body of [json(LONG), yaml(LONG)]) assert.match((await send('POST', 'apply?namespace=default', body, 400)).error, /line 1.*lose precision/);
    writeFileSync(join(gateway.dir, 'long.yaml'), `proxy:\n  init_resources:\n    ${yaml(LONG)}`);
    assert.match((await cli(gateway.adminUrl, ['expand', join(gateway.dir, 'long.yaml')])).stderr, /long\.yaml:3: number would lose precision/);
    await run('apply -f -', yaml('[+.50, 1234567890.1234567, 1e21]'));
    assert.deepEqual((await read('document?collection=prices&id=a')).data, [0.5, 1234567890.1234567, 1e21]);
});
