// Hidden fields: a secret stays secret wherever it is written.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { dgate } from '../lib/dgate.mjs';
import { filesWith, newKey } from '../lib/encryption.mjs';
import { Events } from '../lib/events.mjs';
import { freePort, until, withGateway, withUpstream } from '../lib/gateway.mjs';

const MARK = 'planted';
const HASH = `$apr1$${MARK}0$0123456789012345678901`;
const USER_HASH = `$6$${MARK}salt$${'0123456789'.repeat(9).slice(0, 85)}.`;
const ROOT_KEY = `${MARK}-admin-key-0123456789abcdef`;
const ROOT = { headers: { 'X-DGate-Key': ROOT_KEY } };
const CONSOLE = { headers: { ...ROOT.headers, 'X-DGate-Session': 'none' } };

// Each variable's value names its place, so a failure says what has leaked.
const variablesOf = (...files) => (version) => Object.fromEntries([...JSON.stringify(files).matchAll(/\$\{(\w+)\}/g)]
    .map(([, name]) => [name, `${MARK}-${name.toLowerCase().replaceAll('_', '-')}-version-${version}`]));

// Every place of a resource that can have a secret, as a variable and as a literal credential.
const resources = (ns, url, dead) => ({
    namespaces: [{ name: ns, tags: [`users=ada:${HASH}`, '${TAG}'], policies: { headers: { response: { set: { 'X-Tenant': '${NAMESPACE_HEADER}' } } } } }],
    domains: [{ name: 'main', namespace: ns, patterns: [`${ns}.localhost`] }, {
        name: 'dns', namespace: ns, patterns: [`*.${ns}.test`], acme: true, dns01: { name: 'dgate:dns-http', options: { url: `${dead}/\${DNS_URL}` } },
    }],
    secrets: [{ name: 'key', namespace: ns, data: '${DATA}' }],
    collections: [{ name: 'callers', namespace: ns, visibility: 'private' }],
    services: [
        {
            name: 'app', namespace: ns, urls: [`${url}/\${URL_PATH}`, `${url}/?api_key=${MARK}-url-query`], sticky: { cookie: 'lb', salt: `${MARK}-salt` },
            healthPath: '/health/${HEALTH_PATH}', healthHeaders: { Authorization: `Bearer ${MARK}-health`, 'X-Probe': '${HEALTH_HEADER}' },
        },
        { name: 'dead', namespace: ns, urls: [`${dead}/\${DEAD_URL}`], backupUrls: [`${dead}/\${BACKUP_URL}`], retries: 1, healthPath: '/', unhealthyThreshold: 1 },
    ],
    modules: [
        { name: 'pass', namespace: ns, payloadRaw: 'export const requestModifier = (ctx) => { console.log(Object.keys(ctx.options)); };' },
        { name: 'worker', namespace: ns, workersMode: true, bindings: { API_TOKEN: { value: `${MARK}-binding` }, ACCOUNT: { value: '${BINDING}' } }, payloadRaw: 'export default { fetch: () => new Response("") };' },
    ],
    routes: [
        {
            name: 'app', paths: ['/app/**'], service: 'app', description: '${DESCRIPTION}',
            modules: [{ name: 'pass', options: { apiKey: `${MARK}-option`, account: '${OPTION}' } }],
            policies: {
                headers: { request: { set: { Authorization: 'Bearer ${BEARER}', 'X-Account': '${HEADER}', 'X-Api-Key': `${MARK}-header` }, secrets: [{ name: 'X-Secret', secret: 'key' }] } },
                rewrite: { path: '/${REWRITE}/x', query: { set: { account: '${QUERY}', token: `${MARK}-query` } } },
            },
        },
        { name: 'hook', paths: ['/hook/${ROUTE_PATH}/**'], service: 'dead' },
        { name: 'guarded', paths: ['/hook/${ROUTE_PATH}/admin'], methods: ['POST'], service: 'dead', policies: { access: { allow: ['10.0.0.0/8'] } } },
        { name: 'beta', paths: ['/app/**'], backends: [{ service: 'app', policies: { headers: { request: { set: { 'X-Pool': '${BACKEND_HEADER}' } } } } }], when: { headers: { 'X-Beta': '${CONDITION}' } } },
        { name: 'staff', paths: ['/app/**'], service: 'app', when: { query: { token: `${MARK}-condition` } } },
        { name: 'forward', paths: ['/forward'], service: 'app', policies: { auth: { forward: { url: `${dead}/\${FORWARD_URL}`, setHeaders: { 'X-Caller': '${FORWARD_HEADER}' } } } } },
        { name: 'mcp', paths: ['/mcp'], service: 'app', policies: { mcp: { tools: ['*'], sessionSalt: `${MARK}-session-salt-0123456789abcdef` } } },
        { name: 'text', paths: ['/text'], policies: { respond: { status: 200, text: '${RESPONSE}' } } },
        { name: 'jwt', paths: ['/jwt'], service: 'app', policies: { auth: { jwt: { issuer: dead, audience: '${AUDIENCE}', jwksUri: `${dead}/\${JWKS_URL}` } } } },
        {
            name: 'oidc', paths: ['/oidc/**'], service: 'app',
            policies: { auth: { oidc: { issuer: dead, internalUrl: `${dead}/\${OIDC_URL}`, clientId: '${CLIENT}', clientSecret: 'key', callback: '/oidc/in', logout: '/oidc/out', authParams: { token: `${MARK}-auth-param` } } } },
        },
        {
            name: 'llm', paths: ['/llm/**'], stripPath: true,
            policies: {
                auth: { credentials: 'callers', key: {} },
                llm: {
                    models: {
                        m: [
                            { service: 'dead', secret: 'key', basePath: '/${LLM_PATH}' },
                            { service: 'app', oauth: { tokenUrl: `${dead}/\${LLM_TOKEN_URL}`, clientId: '${LLM_CLIENT}', clientSecret: 'key' } },
                        ],
                    },
                },
            },
        },
        {
            name: 'oauth', paths: ['/oauth'], service: 'app',
            policies: { upstreamModifier: { name: 'dgate:upstream-auth', options: { type: 'client_credentials', service: 'app', tokenUrl: `${dead}/\${TOKEN_URL}`, clientId: 'a', clientSecret: 'key' } } },
        },
    ].map((route) => ({ namespace: ns, ...route })),
});

const sites = (url) => ({
    'http://site.localhost': {
        upstream: `${url}/\${SITE_URL}`,
        headers: { request: { Authorization: 'Bearer ${SITE_BEARER}', 'X-Account': '${SITE_HEADER}' } },
        '/private/**': { auth: { keys: { ci: '${SITE_KEY}' } } },
        '/staff/**': { auth: { users: { ada: USER_HASH } } },
    },
});

function assertClean(places) {
    const leaks = Object.entries(places).flatMap(([place, text]) =>
        [...new Set(text.match(new RegExp(`.{0,50}${MARK}.{0,25}`, 'gi')))].slice(0, 4).map((found) => `${place}: ${found}`));
    assert.deepEqual(leaks, []);
}

// Returns the responses to all GET operations of the OpenAPI document, and to those that only ask.
async function readAll(gateway, login, trace) {
    const { paths } = (await gateway.admin('GET', '/api/v1/openapi.json', undefined, ROOT)).json;
    const lists = (await gateway.admin('GET', '/api/v1/export', undefined, ROOT)).json;
    const everything = Object.values(lists).flat();
    const targets = Object.entries(paths).filter(([path, { get }]) => get && !/events|backup|\.json/.test(path)).flatMap(([path]) => {
        const kind = /route|service|module|domain|namespace(?=\/)/.exec(path)?.[0];
        return (lists[`${kind}s`] ?? everything).map(({ name, namespace = '' }) => path.replace('{kind}', 'route').replace('{namespace}', namespace).replace('{name}', name).replace('{id}', trace));
    });
    const places = {};
    for (const path of new Set([...targets, ...targets.filter((each) => /v1\/[\w-]+$/.test(each)).map((each) => `${each}?namespace=*`), '/api/v1/doctor?connect=true']))
        places[path] = (await gateway.admin('GET', path, undefined, login)).text;
    const explained = await gateway.admin('POST', '/api/v1/route-explain', { url: 'http://file.localhost/app/x' }, login);
    assert.match(explained.text, /X-Beta must be \\"\(hidden\)/i);
    assert.match(places['/api/v1/route/applied/app'], /"X-Account":"\(hidden\)"/);
    return { ...places, explain: explained.text };
}

test('a secret in any place reaches its upstream, and nobody else', () => {
    const received = [];
    const exported = [];
    const record = (req, res) => {
        const isExport = req.url.startsWith('/v1/');
        if (!isExport) received.push(req.url + JSON.stringify(req.headers));
        req.on('data', (chunk) => isExport && exported.push(chunk.toString('latin1'))).on('end', () => res.end());
    };
    return withUpstream(record, async (url) => {
        const dead = `http://127.0.0.1:${await freePort()}`;
        const applied = resources('applied', url, dead);
        const config = {
            workers: 1, log_level: 'debug', ...resources('file', url, dead), sites: sites(url),
            proxy: { access_log: 'json' },
            admin: { auth_method: 'key', key_auth: { keys: [ROOT_KEY] } },
            storage: { dir: 'data', encryption_key: newKey().text },
            acme: { directory: `${dead.replace('http', 'https')}/directory`, eab_kid: 'id', eab_hmac_key: btoa(MARK).replaceAll('=', '') },
            otlp: { endpoint: url, trace_percent: 100, metrics_interval_ms: 1000, headers: { Authorization: '${OTLP}' } },
        };
        const env = variablesOf(config);
        await withGateway(config, async (gateway) => {
            const places = {};
            const run = async (line, version = 2) => {
                const { stdout, stderr, status } = await dgate(gateway.dir, line.split(' '), { env: { ...env(version), DGATE_ADMIN_API: gateway.adminUrl, DGATE_ADMIN_TOKEN: ROOT_KEY } });
                assert.ok(status <= 1, `${line}: ${stderr}`);
                return (places[`dgate ${line} (${version})`] = stdout + stderr);
            };
            const { token } = (await gateway.admin('PUT', '/api/v1/token', { name: 'viewer', roles: '*:viewer' }, ROOT)).json.data;
            const viewer = { headers: { Authorization: `Bearer ${token}` } };
            const events = await new Events(gateway, '', undefined, viewer.headers).opened;

            writeFileSync(join(gateway.dir, 'applied.json'), JSON.stringify(applied));
            assert.match(await run('apply -f applied.json', 1), /applied: revision/);
            assert.match(await run('plan -f applied.json'), /X-Account: \(hidden, changed\)/);
            await run('diff -f applied.json -o json');
            assert.match(await run('apply -f applied.json'), /applied: revision/);
            assert.match(await run('diff -f applied.json'), /0 to change/);

            const traced = await gateway.admin('POST', '/api/v1/traces', { count: 20, showHeaders: ['X-Account', 'X-Tenant', 'X-Beta', 'Referer'], showQuery: ['account'] }, ROOT);
            assert.equal(traced.status, 201, traced.text);
            const send = (host, path, headers) => gateway.proxy(path, { headers: { Host: `${host}.localhost`, ...headers } });
            for (const [ns, version] of [['file', 1], ['applied', 2]]) {
                await send(ns, `/app/x?page=7&access%5Ftoken=${MARK}-client&next=%2Fa%3Ftoken%3D${MARK}-nested&a=1;key=${MARK}-semicolon&code=${MARK}-code&state=1`, { Referer: `http://a.localhost/?sig=${MARK}-referer` });
                assert.match(received.findLast((each) => each.includes('x-secret')), new RegExp(`"x-account":"${env(version).HEADER}"`));
                await send(ns, '/app/x', { 'X-Beta': env(version).CONDITION });
                assert.ok((await send(ns, `/hook/${env(version).ROUTE_PATH}/x`)).status >= 500);
                assert.ok((await send(ns, '/forward')).status >= 500);
                const { key } = (await gateway.admin('POST', '/api/v1/credential', { namespace: ns, collection: 'callers', caller: 'a' }, ROOT)).json.data;
                const jwt = [{ alg: 'RS256' }, { iss: dead, aud: env(version).AUDIENCE, exp: 2 ** 32 }, 'x'].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
                const failures = await Promise.all([
                    send(ns, '/jwt', { Authorization: `Bearer ${jwt}` }), send(ns, '/oidc/x', { Accept: 'text/html' }), send(ns, '/oauth'),
                    gateway.proxy('/llm/v1/chat/completions', { method: 'POST', body: '{"model":"m","messages":[]}', headers: { Host: `${ns}.localhost`, 'X-API-Key': key, 'Content-Type': 'application/json' } }),
                ]);
                for (const [i, { status, text }] of failures.entries()) {
                    assert.ok(status >= 500, `${i}: ${status} ${text}`);
                    places[`${ns} failure ${i}`] = text;
                }
            }
            assert.equal((await send('site', '/private/last', { 'X-API-Key': env(1).SITE_KEY })).status, 200);
            await gateway.logged(/"\/private\/last/);
            assert.match(gateway.log, /page=7&access%5Ftoken=\*\*\*/);
            await until('the spans and metrics are exported', () => ['/private/last', 'dgate.'].every((text) => exported.join('').includes(text)));

            for (const [who, login] of [['viewer', viewer], ['console', CONSOLE]]) {
                for (const [path, text] of Object.entries(await readAll(gateway, login, traced.json.data.id))) places[`${who} ${path}`] = text;
            }
            const guess = { routes: [{ name: 'text', namespace: 'applied', paths: ['/text'], policies: { respond: { status: 200, text: 'guess' } } }] };
            assert.equal((await gateway.admin('POST', '/api/v1/plan', guess, viewer)).json.code, 'role_required');
            places['console PATCH'] = (await gateway.admin('PATCH', '/api/v1/route/applied/app', { retries: 1 }, CONSOLE)).text;
            const [{ revision }] = (await gateway.admin('GET', '/api/v1/history?limit=1&offset=2', undefined, ROOT)).json.data;
            places['viewer rollback'] = (await gateway.admin('POST', '/api/v1/rollback', { undo: revision + 2, dryRun: true }, viewer)).text;
            for (const line of [`rollback --to ${revision} --secrets restore --dry-run`, 'history', 'failures', 'doctor', 'status', 'check dgate.json', 'reload --dry-run dgate.json',
                'logs', 'stats', 'encryption', 'plan --from dgate.json -f applied.json', `revert ${revision + 2} --dry-run`])
                await run(line);
            mkdirSync(join(gateway.dir, 'plain'));
            writeFileSync(join(gateway.dir, 'plain/a.json'), JSON.stringify(applied).replace(/\$\{(\w+)\}/g, 'plain$1'));
            assert.match(await run('plan -f plain'), /\/plain/);

            await run('backup backup.json');
            places.backup = readFileSync(join(gateway.dir, 'backup.json'), 'utf8');
            assert.match(await run('restore backup.json --dry-run'), /0 to change/);
            writeFileSync(join(gateway.dir, 'wrong.json'), JSON.stringify({ storage: { encryption_key_file: '${DATA}' } }));
            assert.match(await run('check wrong.json'), /encryption_key_file: cannot read \*+/);
            events.close();
            assertClean({ ...places, log: gateway.log, otlp: exported.join(''), events: JSON.stringify(events.all) });
            assert.deepEqual(filesWith(join(gateway.dir, 'data'), MARK), []);
        }, { env: env(1) });
    });
});

const route = (value, more) => ({ name: 'api', paths: ['/api'], service: 'a', policies: { headers: { request: { set: { 'X-Account': value } } } }, ...more });
const services = ['a', 'b'].map((name, i) => ({ name, urls: [`http://127.0.0.1:${i + 1}`] }));
const accountOf = async (gateway, options) => (await gateway.admin('GET', '/api/v1/route/default/api', undefined, options)).json.data.policies.headers.request.set['X-Account'];
const HIDING = { headers: { 'X-DGate-Session': 'none' } };

test('a write of (hidden) keeps the value, unless none is stored or it would go elsewhere', () => withGateway({ workers: 1 }, async (gateway) => {
    const apply = (body, env) => cli(gateway.adminUrl, 'apply -f -', { input: JSON.stringify(body), env });
    const values = async () => [await accountOf(gateway), await accountOf(gateway, HIDING)];
    assert.equal((await apply({ services, routes: [route('${A}')] }, { A: 'first-value' })).status, 0);
    await gateway.put('route', route('(hidden)', { retries: 1 }));
    assert.equal((await apply({ routes: [route('(hidden)', { retries: 2 })] })).status, 0);
    assert.deepEqual(await values(), ['first-value', '(hidden)']);
    for (const [more, error] of [[{ service: 'b' }, /X-Account: the stored value would go to another destination/], [{ name: 'copy' }, /X-Account: no value is stored here/]]) {
        assert.match((await gateway.admin('PUT', '/api/v1/route', route('(hidden)', more))).json.error, error);
        assert.match((await apply({ routes: [route('(hidden)', more)] })).stderr, error);
    }

    // Writers that know no variables leave the value hidden, and a PUT also its successor.
    assert.equal((await gateway.admin('POST', '/api/v1/apply', { routes: [route('first-value')] })).status, 200);
    assert.deepEqual(await values(), ['first-value', '(hidden)']);
    await gateway.put('route', route('second-value'));
    assert.deepEqual(await values(), ['second-value', '(hidden)']);

    assert.equal((await apply({ routes: [route('public')] })).status, 0);
    assert.deepEqual(await values(), ['public', 'public']);
}));

test('a value that becomes a variable is hidden, and what others changed stays', () => {
    const init = (value) => ({ init_resources: { services, routes: [route(value)] } });
    return withGateway({ workers: 1, proxy: init('first-value') }, async (gateway) => {
        await gateway.admin('PATCH', '/api/v1/route/default/api', { service: 'b' });
        Object.assign(gateway.config.proxy, init('${A}'));
        writeFileSync(gateway.file, JSON.stringify(gateway.config));
        gateway.child.kill('SIGHUP');
        await until('it is hidden', async () => await accountOf(gateway, HIDING) === '(hidden)');
        const { data: [change] } = (await gateway.admin('GET', '/api/v1/changelog?limit=1')).json;
        assert.doesNotMatch(JSON.stringify(change), /first-value/);
        assert.equal(change.after.service, 'b');
    }, { env: { A: 'first-value' } });
});

test('a rollback keeps secret values, and stops if they would go elsewhere', () => withGateway({ workers: 1 }, async (gateway) => {
    const state = (service, value, path = '/api') => ({
        services, secrets: [{ name: 'key', data: value }],
        routes: [
            { name: 'named', paths: [`${path}/named`], service, policies: { headers: { request: { secrets: [{ name: 'X-Key', secret: 'key' }] } } } },
            route('', { paths: [path], service, policies: { headers: { request: { set: { 'X-Account': `Bearer ${value}` } } } } }),
        ],
    });
    const post = async (path, body) => (await gateway.admin('POST', `/api/v1/${path}`, body)).json;
    const isState = async (...args) => assert.deepEqual((await post('plan', state(...args))).data.changes, []);
    const { revision: to } = (await post('apply', state('a', 'leaked'))).data;
    await post('apply', state('a', 'new', '/oops'));
    const kept = await cli(gateway.adminUrl, `rollback --to ${to}`);
    assert.match(kept.stderr, /secret default\/key keeps its current value/);
    assert.match(kept.stderr, /route default\/api keeps its current value at .*X-Account/);
    await isState('a', 'new');

    await post('apply', state('b', 'for-b'));
    const stopped = await cli(gateway.adminUrl, `rollback --to ${to}`);
    assert.equal(stopped.status, 1);
    assert.match(stopped.stderr, /route default\/api to another destination[^]*secret default\/key to another destination: choose --secrets keep/);
    assert.equal((await cli(gateway.adminUrl, `rollback --to ${to} --secrets keep`)).status, 0);
    await isState('a', 'for-b');
    const { revision: undo } = (await post('rollback', { to, secrets: 'restore' })).data;
    await isState('a', 'leaked');
    await post('rollback', { undo });
    await isState('a', 'for-b');
}));

test("a message about a guard omits the value of a route's condition", () => withGateway({}, async (gateway) => {
    const policies = { access: { allow: ['10.0.0.0/8'] } };
    const when = { query: { token: `${MARK}-condition` } };
    await gateway.put('service', { name: 'app', urls: ['http://127.0.0.1:1'] });
    await gateway.put('route', { name: 'staff', paths: ['/app/**'], service: 'app', when, policies });
    const { status, text } = await gateway.admin('PUT', '/api/v1/route', { name: 'open', paths: ['/app/x'], service: 'app', when });
    assert.equal(status, 400, text);
    assert.match(text, /GET \/app\/x with the parameter token gets 403/);
    assertClean({ text });
}));
