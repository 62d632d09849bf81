// Named environments, and secrets that a file declares without a value.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { dgate, startDev } from '../lib/dgate.mjs';
import { until, withGateway } from '../lib/gateway.mjs';
import { npmProject, writeFiles } from '../lib/npm_project.mjs';

const SHOW = 'export default { fetch: (request, env) => new Response(String(env.TOKEN)) };';
const site = (block, rest) => JSON.stringify({ sites: { 'http://app.test': block }, ...rest });
const HOST = { headers: { Host: 'app.test' } };
const JWT = { secret: 'TOKEN', issuer: 'me', audience: 'api' };
const DECLARED = { secrets: [{ name: 'TOKEN' }] };

async function run(dir, line, expected = 0, env = {}) {
    const { status, stdout, stderr } = await dgate(dir, line.split(' '), { env });
    assert.equal(status, expected, `${line}: ${stdout}${stderr}`);
    return stdout + stderr;
}

test('--env reads one file, which has the server too', (t) => withGateway({ workers: 1 }, async (gateway) => {
    const dir = npmProject(t, {
        'app/dgate.yaml': site({ respond: '${A:-default} ${B}' }),
        'app/.env': 'A=local\nB=local',
        'app/.env.production': `DGATE_ADMIN_API=${gateway.adminUrl}\nA=a\nB=b`,
        'app/.env.partial': 'A=a',
    });
    const app = join(dir, 'app');
    await run(dir, 'apply -f app/dgate.yaml --env production');
    assert.equal((await gateway.proxy('/', HOST)).text, 'a b');
    assert.match(await run(app, 'route list --env production', 0, { DGATE_ADMIN_API: `${gateway.adminUrl}/` }), /app\.test/);
    assert.match(await run(app, '--env production route list', 2, { DGATE_ADMIN_API: 'http://127.0.0.1:1' }), /is http:\/\/127\.0\.0\.1:1, but \.env\.production has/);
    assert.match(await run(app, 'expand --env production', 0, { B: 'set' }), /a set/);
    assert.match(await run(app, 'expand', 0, { CLOUDFLARE_ENV: 'production' }), /default local/);
    assert.match(await run(app, 'expand --env partial', 2), /variable B is not set/);
    assert.doesNotMatch(await run(app, 'check --env production'), /from \.env/);
    for (const [line, status] of [['check', 1], ['apply -f dgate.yaml', 2], ['expand', 2], ['test', 2], ['status', 2]])
        assert.match(await run(app, `${line} --env none`, status, { B: 'b', DGATE_ADMIN_API: gateway.adminUrl }), /--env none: cannot read .*app\/\.env\.none/);
    for (const [line, status] of [['check', 1], ['apply -f dgate.yaml', 2], ['status', 2]])
        assert.match(await run(app, `${line} --env `, status, { B: 'b', DGATE_ADMIN_API: gateway.adminUrl }), /--env: the name is empty/);
}));

test('plan --from takes a git revision, with its modules and the local packages', async (t) => {
    const guard = (status) => `export const status = ${status};`;
    const dir = npmProject(t, {
        '.gitignore': 'node_modules\n.env',
        'app/.env': 'TEXT=local',
        'app/dgate.yaml': site({ respond: '${TEXT}', guard: './guard.js' }),
        'app/guard.js': 'import { HTTPException } from "hono/http-exception"; import { status } from "../lib.js"; export const requestModifier = () => new HTTPException(status).getResponse();',
        'lib.js': guard(403),
    });
    const [app, TMPDIR] = [join(dir, 'app'), join(dir, '../tmp')];
    const git = (...args) => execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@example.com', ...args], { cwd: dir, encoding: 'utf8' });
    mkdirSync(TMPDIR);
    for (const args of [['init', '-q'], ['commit', '-qm', 'empty', '--allow-empty'], ['add', '.'], ['commit', '-qm', 'base']]) git(...args);
    await run(app, 'plan --from HEAD --fail-on change', 0, { TMPDIR });
    writeFiles(dir, { 'lib.js': guard(401) });
    assert.match(await run(dir, 'plan --from HEAD -f app/dgate.yaml --fail-on change', 1, { TMPDIR }), /403 -> 401/);
    assert.match(await run(app, 'plan --from HEAD~', 2, { TMPDIR }), /the revision has no dgate\.yaml/);
    assert.match(await run(app, 'plan --from origin/none', 2), /origin\/none is neither a file nor a git revision/);
    assert.deepEqual([readdirSync(TMPDIR), git('status', '--short')], [[], ' M lib.js\n']);
});

test('a declared secret is valid offline, types env, and must exist for apply', (t) => withGateway({ workers: 1 }, async (gateway) => {
    const source = (name) => `import { middleware } from "dgate"; export default middleware((request, next, ctx) => new Response(ctx.env.${name}));`;
    const file = site({ module: './m.ts', '/jwt': { auth: { jwt: JWT } } }, DECLARED);
    const dir = npmProject(t, { 'dgate.yaml': file, 'old.yaml': site({ respond: 'old' }), 'tsconfig.json': '{}', 'm.ts': source('TOKN') });
    assert.match(await run(dir, 'check', 1), /m\.ts.*TS2551.*TOKN/);
    writeFiles(dir, { 'm.ts': source('TOKEN') });
    await run(dir, 'plan --from old.yaml');
    assert.match(await run(dir, `apply -f dgate.yaml --admin ${gateway.adminUrl}`, 1), /no value for the secret TOKEN; run dgate secret create TOKEN data@=-/);
    writeFiles(dir, { 'dgate.yaml': site({ module: './m.ts' }), 'm.ts': source('ANY') });
    await run(dir, 'check');
    assert.ok(!existsSync(join(dir, 'types/dgate-env.d.ts')));
}));

test('modules wait for a declared secret, and a reload needs it', () => {
    const modules = [{ name: 'show', payloadRaw: SHOW }];
    const sites = { 'http://app.test': { '/module': { modules: ['show'] }, '/plain': { respond: 'ok' }, '/jwt': { respond: 'in', auth: { jwt: JWT } } } };
    return withGateway({ workers: 1, sites, modules, ...DECLARED }, async (gateway) => {
        const get = (path) => gateway.proxy(path, HOST);
        const reload = (secrets, status) => {
            writeFiles(gateway.dir, { 'dgate.json': JSON.stringify({ ...JSON.parse(readFileSync(gateway.file, 'utf8')), secrets }) });
            return run(gateway.dir, `reload ${gateway.file}`, status);
        };
        const value = 'v'.repeat(32);
        assert.deepEqual([(await get('/module')).json.code, (await get('/plain')).status, (await get('/jwt')).status], ['secret_unavailable', 200, 401]);
        await gateway.put('secret', { name: 'TOKEN', data: value });
        assert.equal((await get('/module')).text, value);
        assert.match(await reload([{ name: 'TOKEN' }, { name: 'MORE' }], 1), /no value for the secret MORE/);
        await reload([{ name: 'TOKEN' }, { name: 'MORE', data: 'more' }], 0);
        await reload([{ name: 'TOKEN' }, { name: 'MORE' }], 0);
        assert.equal((await get('/module')).text, value);
        assert.equal((await gateway.admin('DELETE', '/api/v1/secret/default/MORE')).status < 300, true);
        await until('the module stops', async () => (await get('/module')).status === 503);
    });
});

test('dev takes a declared secret from .env', async (t) => {
    const dev = await startDev(t, npmProject(t, { 'dgate.yaml': site({ module: './m.js' }, DECLARED), 'm.js': SHOW, '.env': 'TOKEN=local' }));
    assert.equal((await dev.get('/', HOST)).text, 'local');
});

test("a Worker's required secrets are declared", (t) => withGateway({ workers: 1 }, async (gateway) => {
    const dir = npmProject(t, { 'wrangler.json': JSON.stringify({ name: 'shop', main: 'm.js', secrets: { required: ['TOKEN'] } }), 'm.js': SHOW });
    const apply = `apply -f wrangler.json --admin ${gateway.adminUrl} --host http://app.test`;
    assert.match(await run(dir, apply, 1), /dgate secret create TOKEN -n shop/);
    await gateway.put('namespace', { name: 'shop' });
    await gateway.put('secret', { name: 'TOKEN', namespace: 'shop', data: 'right' });
    await run(dir, apply);
    assert.equal((await gateway.proxy('/', HOST)).text, 'right');
}));

test('several sets may declare a secret, and none prunes it', (t) => withGateway({ workers: 1 }, async (gateway) => {
    const worker = (name, required) => JSON.stringify({ name, main: '../m.js', secrets: { required } });
    const dir = npmProject(t, { 'a/wrangler.json': worker('a', ['TOKEN']), 'b/wrangler.json': worker('b', ['TOKEN']), 'm.js': SHOW });
    const apply = (name) => run(dir, `apply -f ${name}/wrangler.json -n default --prune --admin ${gateway.adminUrl} --host http://${name}.test`);
    await gateway.put('secret', { name: 'TOKEN', data: 'right' });
    await apply('a');
    await apply('b');
    writeFiles(dir, { 'a/wrangler.json': worker('a', []) });
    await apply('a');
    assert.equal((await gateway.proxy('/', { headers: { Host: 'b.test' } })).text, 'right');
}));

test("reload rejects an environment that is not the server's", async (t) => {
    const dir = npmProject(t, { '.env.staging': '' });
    for (const [env, started] of [[{}, /started without --env/], [{ DGATE_NAMED_ENV_FILE: join(dir, '.env.staging') }, /started with --env staging/]]) {
        await withGateway({ workers: 1 }, async (gateway) => {
            writeFiles(gateway.dir, { '.env.staging': '', '.env.production': '' });
            for (const option of ['', ' --dry-run']) assert.match(await run(gateway.dir, `reload ${gateway.file} --env production${option}`, 1), started);
            await run(gateway.dir, `reload ${gateway.file} --env staging`, env.DGATE_NAMED_ENV_FILE ? 0 : 1);
        }, { env });
    }
});

test('--watch reverts with a role in one namespace', (t) => {
    const key = 'k'.repeat(32);
    return withGateway({ workers: 1, admin: { auth_method: 'key', key_auth: { keys: [key] } }, namespaces: [{ name: 'shop' }], domains: [{ name: 'shop', namespace: 'shop', patterns: ['app.test'] }] }, async (gateway) => {
        const file = (status) => JSON.stringify({ routes: [{ name: 'r', namespace: 'shop', paths: ['/'], methods: ['GET'], policies: { respond: { status } } }] });
        const dir = npmProject(t, { 'good.json': file(200), 'bad.json': file(500) });
        const root = { DGATE_ADMIN_API: gateway.adminUrl, DGATE_ADMIN_TOKEN: key };
        const [token] = /dgt_[\w-]+/.exec(await run(dir, 'token create ci roles={"shop":"editor"}', 0, root));
        const env = { ...root, DGATE_ADMIN_TOKEN: token };
        await run(dir, 'apply -f good.json', 0, env);
        assert.deepEqual(Object.keys(JSON.parse(await run(dir, 'stats -n shop', 0, env))), ['namespaces', 'services', 'routes', 'modules']);
        for (const line of ['stats', 'stats -n default', 'stats server -n shop', 'stats namespace default -n shop']) assert.match(await run(dir, line, 1, env), /403/);
        let isRunning = true;
        const watched = run(dir, 'apply -f bad.json --watch 23s', 7, env).finally(() => (isRunning = false));
        await Promise.all([watched, (async () => { while (isRunning) await gateway.proxy('/', HOST); })()]);
        assert.equal((await gateway.proxy('/', HOST)).status, 200);
    });
});
