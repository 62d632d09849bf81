// Guard gaps warn, at the write and in doctor. Known mistakes are rejected. Similar configurations pass.
import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import test, { after, before } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { Gateway, withGateway, withUpstream } from '../lib/gateway.mjs';
import { restoreWith } from '../lib/stored.mjs';

const ca = new TestCa();
let gateway;
let count = 0;
before(async () => void (gateway = await new Gateway({ workers: 1, proxy: { tls: { port: 0, auto_generate: true } } }).start()));
after(async () => {
    await gateway?.remove();
    rmSync(ca.dir, { recursive: true });
});

const auth = { credentials: 'keys', key: {} };
const route = (more) => ({ name: 'r', paths: ['/admin/**'], methods: ['*'], service: 's', ...more });
const catchAll = (more) => route({ name: 'all', paths: ['/**'], ...more });
const own = (policies, more) => ({ routes: [route({ policies, ...more })] });
const under = (policies, ...rest) => ({ policies, ...own(...rest) });
const domains = (...list) => (ns) => list.map((each, i) => ({ name: `d${i}`, patterns: [`d${i}.${ns}.test`], ...each }));
const mtls = { clientCa: ca.cert };
const remove = (name) => ({ request: { remove: [name] } });
const login = (issuer, more) => ({ auth: { oidc: { issuer, clientId: 'c', ...more } } });
const jwt = (issuer, more) => ({ auth: { jwt: { issuer, audience: 'a' }, ...more } });
const llm = (more) => ({ models: { fast: [{ service: 's', secret: 'key', ...more }] } });
const onLlm = (policies, more) => own(policies, { service: undefined, ...more });
const cost = { name: 'q', unit: 'cost', limit: 5 };
const backends = [{ service: 's', policies: { headers: remove('X-Key') } }];
const service = (url, more) => ({ services: [{ name: 't', urls: [url], ...more }] });
const exchange = (more) => ({
    upstreamModifier: { name: 'dgate:upstream-auth', options: { type: 'token_exchange', service: 's', tokenUrl: 'http://127.0.0.1:1', clientId: 'c', clientSecret: 'key', ...more } },
});

const office = { access: { allow: ['10.0.0.0/8'] } };
const hosts = ['second.test'];
const second = (path, more, policies = office) => ({ routes: [route({ policies }), route({ name: 'second', paths: [path], ...more })] });
const secret = (more) => ({ headers: { request: { secrets: [{ name: 'X-Token', secret: 'key', ...more }] } } });
const canary = (more) => ({ ...service('http://127.0.0.1:2'), ...own({ ...secret(more), split: { service: 't', percent: 5 } }) });

// By name: the configurations that have the gap, and those that have none.
const GAPS = {
    // Only a provider's route is stored like this. guards/cover.test.mjs has the rules.
    path_guarded: [[second('/admin/upload', { tags: ['docker:Container/a', 'guard-source:docker'] })], [second('/admin/upload', { policies: office })]],
    // A second host. A write rejects these ways within one host.
    path_bypass: [[
        second('/en/**', { hosts, stripPath: true }),
        second('~/v[0-9]+/(.*)', { hosts, policies: { rewrite: { path: '/{1}' } } }),
        second('/u/{id}', { hosts, policies: { rewrite: { path: '/admin/users/{id}' } } }),
        second('/b/**', { hosts, service: undefined, backends: [{ service: 's', policies: { rewrite: { prefix: '/' } } }] }),
        { ...service('http://localhost:1/admin'), ...second('/users', { hosts, service: 't' }) },
    ], [
        second('/en/**', { stripPath: true, policies: office }),
        second('/en/**', { stripPath: true, tags: ['public'] }),
        second('~.*\\.php'),
        { ...service('http://127.0.0.1:2'), ...second('/en/**', { stripPath: true, service: 't' }) },
    ]],
    identity_header_passed: [[
        second('/shop/**', {}, { auth, headers: { request: { set: { 'X-Role': 'admin' } } } }),
        under({ auth: { forward: { url: 'http://127.0.0.1:1', responseHeaders: ['Authorization'] } } }, { auth: false }),
    ], [
        second('/shop/**', {}, { auth: { ...auth, headers: { 'X-User': 'sub' } } }),
        under({ auth: { ...auth, headers: { 'X-User': 'sub' } } }, { auth: false }),
        under({ auth: { ...auth, headers: { 'X-User': 'sub' } } }, {}),
        under({ auth: { ...auth, headers: { 'X-User': 'sub' } } }, { auth: false, headers: remove('x-user') }),
        under({ auth }, { auth: false }),
        second('/shop/**', {}, { auth, headers: { request: { set: { 'X-Env': 'prod', 'User-Agent': 'gateway' } } } }),
    ]],
};

const MISTAKES = {
    unknown_variable: [[own({ rewrite: { path: '/users/{userId}' } }), own({ redirect: { to: '/new/$1' } }), { policies: { headers: { request: { set: { A: '{request.clinet}' } } } } }],
        [own({ rewrite: { path: '/users/{*}' } }), { policies: { headers: { request: { set: { A: '{id}' } } } } }]],
    secret_shared: [[canary(), { policies: secret(), ...onLlm({ auth, llm: llm() }) }], [canary({ services: ['s'] }), onLlm({ auth, llm: llm(), ...secret() })]],
    cache_shared: [[own({ ...exchange(), cache: { perCaller: false } }), under(exchange(), { cache: { perCaller: false } })], [
        own({ ...exchange(), cache: {} }),
        own({ ...exchange({ type: 'client_credentials' }), cache: { perCaller: false } }),
    ]],
    credential_unused: [[
        { ...service('http://127.0.0.1:1'), ...own(exchange({ service: 't' })) },
    ], [
        { ...service('http://127.0.0.1:1'), ...own({ ...exchange({ service: 't' }), split: { service: 't', percent: 5 } }) },
        { ...service('http://127.0.0.1:1'), ...under(exchange({ service: 't' }), {}) },
        own(exchange(), { service: undefined, backends }),
        onLlm({ auth, llm: llm(), ...exchange() }),
        own({ auth, mcp: { tools: ['*'] }, ...exchange() }),
    ]],
    split_skips_backend: [[own({ split: { service: 's', percent: 5 } }, { service: undefined, backends })], [
        own({ split: { service: 's', percent: 5 }, headers: remove('X-Key') }, { service: undefined, backends }),
    ]],
    groups_optional: [[own({ auth: { ...auth, optional: true, groups: ['a'] } }), { policies: { auth: { ...auth, optional: true, groups: ['a'] } } }],
        [own({ auth: { ...auth, optional: true } })]],
    public_issuer: [[own(login('https://accounts.google.com')), { policies: jwt('https://token.actions.githubusercontent.com') }], [
        own(login('https://accounts.google.com', { emailDomains: ['example.com'] })),
        own(login('https://id.test')),
        own(jwt('https://gitlab.com', { groups: ['shop'] })),
    ]],
    certificate_not_required: [[{ domains: domains({ ...mtls, clientCert: 'optional' }), ...own({ access: { clientIntermediates: 0 } }) }],
        [{ domains: domains(mtls), ...own({ access: { clientIntermediates: 0 } }) }]],
    quota_without_default: [[own({ auth, quota: { name: 'q', groups: { free: 10 } } })], [
        own({ auth, quota: { name: 'q', limit: 1, groups: { free: 10 } } }),
        own({ auth: { ...auth, groups: ['free'] }, quota: { name: 'q', groups: { free: 10 } } }),
        own({ auth, quota: { name: 'q' } }),
    ]],
    quota_not_booked: [[own({ auth, quota: [{ name: 'a', limit: 1 }, cost] })], [onLlm({ auth, quota: { ...cost, unit: 'tokens' }, llm: llm() })]],
    llm_without_price: [[onLlm({ auth, quota: cost, llm: llm() })], [onLlm({ auth, quota: cost, llm: llm({ price: {} }) })]],
    llm_open: [[onLlm({ llm: llm() })], [onLlm({ llm: llm(), auth: false }), onLlm({ llm: llm({ secret: undefined }) }), onLlm({ llm: llm(), access: { allow: ['10.0.0.0/8'] } })]],
    tls_unused: [[service('http://127.0.0.1:1', { tlsCa: ca.cert })], [service('https://127.0.0.1:1', { tlsCa: ca.cert })]],
};

const namesIn = (texts = []) => texts.flatMap((text) => /\(guard gap (\w+)\)$/.exec(text)?.[1] ?? []);

async function write(method, path, body) {
    const response = await gateway.admin(method, `/api/v1/${path}`, body);
    assert.ok(response.status < 300, response.text);
    return response.json.warnings ?? [];
}
const put = async (kind, resource) => namesIn(await write('PUT', kind, resource));

async function doctor(ns) {
    const { json } = await gateway.admin('GET', `/api/v1/doctor${ns ? `?namespace=${ns}` : ''}`);
    return namesIn(json.data.filter((f) => f.check === 'guard_gap').map((f) => f.message));
}

// Applies a configuration to a new namespace with the service "s", the collection "keys" and the secret "key".
async function submit({ policies, modules, tags, domains: of = domains({}), services = [], routes = [] }) {
    const ns = `n${++count}`;
    const response = await gateway.admin('POST', `/api/v1/apply?namespace=${ns}`, {
        namespaces: [{ name: ns, policies, modules, tags }], domains: of(ns), services: [{ name: 's', urls: ['http://127.0.0.1:1'] }, ...services],
        collections: [{ name: 'keys', visibility: 'private' }], secrets: [{ name: 'key', data: 'k' }], routes,
    });
    return { ns, response };
}

async function apply(config) {
    const { ns, response } = await submit(config);
    assert.ok(response.status < 300, response.text);
    const { warnings = [] } = response.json;
    return { ns, warnings, gaps: namesIn(warnings) };
}

function accepting(name, config) {
    const tagged = (list) => list?.map((each) => ({ ...each, tags: [...each.tags ?? [], `accept:${name}`] }));
    return { ...config, routes: tagged(config.routes), services: tagged(config.services) };
}

for (const [name, [open, safe]] of Object.entries(GAPS)) {
    test(name, async () => {
        for (const [i, config] of [...open, ...safe, accepting(name, open[0])].entries()) {
            const expected = i < open.length ? [name] : [];
            const { ns, gaps } = await apply(config);
            assert.deepEqual({ i, write: gaps, doctor: await doctor(ns) }, { i, write: expected, doctor: expected });
        }
    });
}

for (const [name, [wrong, right]] of Object.entries(MISTAKES)) {
    test(name, async () => {
        for (const config of wrong) {
            const { response } = await submit(config);
            assert.deepEqual([response.status, response.text.includes(`accept:${name}`)], [400, true], response.text);
        }
        for (const config of [...right, accepting(name, wrong[0])]) assert.deepEqual((await apply(config)).gaps, []);
    });
}

test('a namespace cannot give its routes a mistake', async () => {
    const { ns: name } = await apply({ policies: { auth }, ...onLlm({ llm: llm() }) });
    assert.match((await gateway.admin('PUT', '/api/v1/namespace', { name, policies: {} })).json.error, /route \w+\/r: anyone can call model fast/);
});

test('a stored mistake stays, and fails its requests until it is fixed', () => withUpstream((req, res) => res.end(req.url), (url) => withGateway({ workers: 1 }, async (server) => {
    const user = (id, tags) => ({ name: 'user', paths: ['/u/{id}'], service: 'app', policies: { rewrite: { path: `/users/{${id}}` } }, tags });
    const answers = () => Promise.all(['/u/7', '/tls', '/other'].map(async (path) => {
        const response = await server.proxy(path);
        return response.status === 200 ? response.text : `${response.status} ${response.json.code}`;
    }));
    await server.put('service', { name: 'app', urls: [url] });
    await server.put('service', { name: 'tls', urls: [url], tlsServerName: 'app.test', tags: ['accept:tls_unused'] });
    await server.put('route', user('userId', ['accept:unknown_variable']));
    await server.put('route', { name: 'tls', paths: ['/tls'], service: 'tls' });
    await server.put('route', { name: 'other', paths: ['/other'], service: 'app' });
    assert.deepEqual(await answers(), ['/users/', '/tls', '/other']);

    await restoreWith(server, 'accept:', 'former:');
    assert.deepEqual(await answers(), ['503 known_mistake', '503 known_mistake', '/other']);
    await server.logged(/route default\/user: 503 known_mistake: policies.rewrite.path: unknown variable \{userId\}/);
    const findings = (await server.admin('GET', '/api/v1/doctor')).json.data.filter((f) => f.check === 'known_mistake');
    assert.deepEqual(findings.map((f) => f.severity), ['error', 'error']);
    assert.match((await server.admin('GET', '/api/v1/export')).text, /\{userId\}/);
    assert.equal((await server.admin('PUT', '/api/v1/route', user('userId', ['former:unknown_variable']))).status, 200);

    await server.put('route', user('id'));
    await server.put('service', { name: 'tls', urls: [url] });
    assert.deepEqual(await answers(), ['/users/7', '/tls', '/other']);
})));

test('a write warns about the stored resources that it affects, once', async () => {
    const { ns: namespace } = await apply(own({ auth }));
    const stricter = { name: namespace, policies: { auth: { ...auth, groups: ['staff'] } } };
    assert.match((await write('PUT', 'namespace', stricter))[0], new RegExp(`^route ${namespace}/r: paths: .*auth.groups of the namespace`));
    assert.deepEqual(await put('namespace', stricter), []);
    assert.deepEqual(await put('route', route({ name: 'b', namespace, paths: ['/b/c'], methods: ['GET'] })), []);
    assert.deepEqual(await doctor(namespace), ['path_guarded']);
});

test('a write finds its guard among many routes, whichever comes first', async () => {
    const many = Array.from({ length: 600 }, (_, i) => route({ name: `a${i}`, paths: [`/api/a${i}/**`], policies: office }));
    const { ns: namespace } = await apply({ routes: [...many, route({ name: 'open', paths: ['/api/z/upload'] })] });
    assert.deepEqual(await put('route', route({ namespace, paths: ['/api/z/**'], policies: office })), ['path_guarded']);
    assert.match((await gateway.admin('PUT', '/api/v1/route', route({ name: 'late', namespace, paths: ['/api/a599/upload'] }))).json.error, /access of route a599/);
    assert.deepEqual(await doctor(namespace), ['path_guarded']);
});

test('a write finds a route that reaches the same resource, whichever comes first', async () => {
    const many = Array.from({ length: 40 }, (_, i) => route({ name: `a${i}`, paths: [`/a${i}`], service: 't' }));
    const guarded = route({ policies: office });
    const strips = route({ name: 'en', paths: ['/en/**'], stripPath: true });
    const identifies = route({ hosts: ['*.a.test'], policies: { auth, headers: { request: { set: { 'X-Role': 'admin' } } } } });
    for (const [pair, expected, others = []] of [
        [[guarded, strips], ['path_bypass']],
        [[guarded, strips], [], [route({ name: 'a', paths: ['/en/admin/**'], policies: { respond: { status: 404 } } })]],
        [[guarded, route({ name: 'u', paths: ['/u/**'], policies: { rewrite: { prefix: '/admin/users' } } })], ['path_bypass']],
        [[identifies, catchAll({ hosts: ['*.b.test'] })], ['identity_header_passed']],
    ]) {
        for (const [stored, written] of [pair, [...pair].reverse()]) {
            const { ns: namespace } = await apply({ ...service('http://127.0.0.1:2'), routes: [...many, ...others, stored] });
            if (expected[0] === 'path_bypass' && written !== guarded) {
                assert.match((await gateway.admin('PUT', '/api/v1/route', { ...written, namespace })).json.error, /reaches \/admin/);
                continue;
            }
            assert.deepEqual([written, await put('route', { ...written, namespace }), await doctor(namespace)], [written, expected, expected]);
        }
    }
});

test("mTLS counts as a guard if it covers the route's hosts", async () => {
    const { ns: namespace } = await apply({ domains: domains(mtls, {}) });
    const putOn = (...labels) => gateway.admin('PUT', '/api/v1/route', route({ namespace, hosts: labels.map((label) => `${label}.${namespace}.test`), service: undefined, policies: { llm: llm() } }));
    for (const labels of [['d1'], ['d0', 'd1']]) assert.match((await putOn(...labels)).json.error, /llm_open/);
    assert.equal((await putOn('d0')).status, 201);
    assert.deepEqual((await gateway.admin('GET', `/api/v1/route-status/${namespace}/r`)).json.data.guards, ['mtls']);
});

test('a write has ten gaps at most, and doctor has the rest', async () => {
    const routes = [route({ policies: office }), ...Array.from({ length: 15 }, (_, i) => route({ name: `r${i}`, paths: [`/${i}/**`], hosts, stripPath: true }))];
    const { ns, gaps, warnings } = await apply({ routes });
    assert.deepEqual([gaps.length, (await doctor(ns)).length], [10, 15]);
    assert.match(warnings.at(-1), /more guard gaps/);
});

test('the manual and this file have every gap and mistake', () => {
    const namesOf = (file, pattern) => [...readFileSync(file, 'utf8').matchAll(pattern)].map((match) => match[1]);
    const all = [...Object.keys(GAPS), 'secret_shared'].sort(); // guards/warnings.test.mjs has that one
    const mistakes = Object.keys(MISTAKES).sort();
    assert.deepEqual(namesOf('src/config/routing/known_mistakes.c', /^ {4}\{"(\w+)/gm).sort(), mistakes);
    assert.deepEqual(namesOf('docs/guides/security/guards.md', /^\| `([a-z_]+)` \|[^|\n]*\|[^|\n]*\|$/gm).sort(), mistakes);
    assert.deepEqual(namesOf('src/state/change/gaps/guard_gaps.c', /^ {4}\{"(\w+)/gm).sort(), all);
    assert.deepEqual(namesOf('docs/guides/security/guards.md', /^\| `(\w+)` \|[^|\n]*\|$/gm).sort(), all);
});
