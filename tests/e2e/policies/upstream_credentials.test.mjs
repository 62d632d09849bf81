// A credential that the gateway adds for an upstream reaches only that upstream.
import assert from 'node:assert/strict';
import test from 'node:test';
import { until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { logIn, mockProvider } from '../lib/mock_provider.mjs';

const SECRET = 'hunter2';

// Each service has its own list of requests. "busy" responds 503.
function withServices(fn) {
    const seen = { main: [], shadow: [], busy: [], keyless: [] };
    const upstream = (req, res) => {
        const [, name, url] = /^\/(\w+)(.*)/.exec(req.url);
        seen[name].push({ url, headers: req.headers });
        const stale = url.includes('stale') ? { 'Cache-Control': 'public, max-age=1, stale-while-revalidate=6000', Age: '10' } : {};
        req.resume().on('end', () => res.writeHead(name === 'busy' ? 503 : 200, { 'Content-Type': 'application/json', ...stale }).end('{}'));
    };
    return withUpstream(upstream, (url) => withGateway({ log_level: 'debug', proxy: { access_log: 'text' } }, async (gateway) => {
        for (const name of Object.keys(seen)) await gateway.put('service', { name, urls: [`${url}/${name}`], retries: 0 });
        await gateway.put('secret', { name: 'key', data: SECRET });
        const route = (policies, more) => gateway.put('route', { name: 'r', paths: ['/**'], methods: ['*'], service: 'main', policies: { mirror: { service: 'shadow' }, ...policies }, ...more });
        // Returns what the upstream and the mirror got.
        const send = async (path, options, copies = 1) => {
            for (const list of Object.values(seen)) list.length = 0;
            const response = await gateway.proxy(path, options);
            assert.equal(response.status, 200, response.text);
            await until('the copy has come', () => seen.shadow.length === copies && seen.main.length + seen.keyless.length === copies);
            return [seen.main[0], seen.shadow[0]];
        };
        await fn({ gateway, seen, route, send });
        assert.doesNotMatch(gateway.log, /hunter/);
    }));
}

const assertClean = (value) => assert.doesNotMatch(JSON.stringify(value), /hunter/);
const chat = (model) => ({ method: 'POST', body: JSON.stringify({ model, messages: [] }) });

test('the key of an llm target reaches no mirror and no other target', () => withServices(async ({ gateway, seen, route, send }) => {
    await gateway.put('secret', { name: 'other', data: 'second-key' });
    const first = { service: 'busy', secret: 'key' };
    await route({ auth: false, llm: { models: { one: [{ service: 'main', secret: 'key' }], keyed: [first, { service: 'main', secret: 'other' }], open: [first, { service: 'keyless' }] } } });
    for (const [path, header, value] of [['/v1/chat/completions', 'authorization', `Bearer ${SECRET}`], ['/v1/messages', 'x-api-key', SECRET]]) {
        const [own, copy] = await send(path, chat('one'));
        assert.equal(own.headers[header], value);
        assert.deepEqual([copy.url, copy.headers[header]], [path, undefined]);
        for (const model of ['keyed', 'open']) {
            await send(path, chat(model));
            assert.equal(seen.busy[0].headers[header], value);
            assertClean([seen.main, seen.keyless, seen.shadow]);
            assert.equal(seen.shadow[0].headers[header], undefined);
        }
    }
}));

test("a mirror gets the client's credentials, but not those of policies", () => withServices(async ({ route, send }) => {
    const set = { Authorization: `Basic ${SECRET}`, X_Api_Key: SECRET, 'Private-Token': SECRET, 'X-Tenant': 'a', 'Idempotency-Key': 'b' };
    const backends = [{ service: 'main', policies: { headers: { request: { add: { 'X-Auth-Token': SECRET } } } } }];
    await route({ headers: { request: { set } }, rewrite: { query: { set: { api_key: SECRET, v: '2' } } } }, { service: undefined, backends });
    const [own, copy] = await send('/a?token=mine', { headers: { 'X-Auth-Token': 'mine', Authorization: 'Basic mine', Cookie: 'a=1' } });
    assert.equal(JSON.stringify(own).match(/hunter/g).length, 5);
    assertClean(copy);
    assert.equal(copy.url, '/a?token=mine&v=2');
    assert.deepEqual(['x-auth-token', 'cookie', 'x-tenant', 'idempotency-key', 'authorization'].map((name) => copy.headers[name]), ['mine', 'a=1', 'a', 'b', undefined]);
}));

test('a mirror gets no credential that a module added', () => withServices(async ({ gateway, route, send }) => {
    await gateway.module('sign', `import { getSecret } from 'dgate/state';
        export function requestModifier(ctx) {
            const { headers, query } = ctx.request();
            headers.set('Ocp-Apim-Subscription-Key', getSecret('key'));
            headers.set('Cookie', ['sid=' + getSecret('key'), ...headers.get('Cookie').split('; ').reverse()].join('; '));
            query.set('key', getSecret('key'));
        }`);
    await route({}, { modules: ['sign'] });
    const [own, copy] = await send('/a?accessToken=a=b', { headers: { Cookie: 'sid=mine; b=2' } });
    assert.equal(JSON.stringify(own).match(/hunter/g).length, 3);
    assertClean(copy);
    assert.equal(decodeURIComponent(copy.url), '/a?accessToken=a=b');
    assert.equal(copy.headers.cookie, 'b=2; sid=mine');
    const [, bare] = await send('/a');
    assert.deepEqual([bare.url, bare.headers.cookie], ['/a', undefined]);
}));

test('nor one that a module gave to a subrequest, also in a background revalidation', () => withServices(async ({ gateway, seen, route, send }) => {
    await gateway.module('call', `import { getSecret } from 'dgate/state';
        export const requestHandler = (ctx) => ctx.fetchRoute('/stale?key=' + getSecret('key'), { headers: { 'X-Api-Key': getSecret('key') } });`);
    await route({ cache: {} });
    await gateway.put('route', { name: 'outer', paths: ['/outer'], methods: ['GET'], modules: ['call'] });
    for (let i = 0; i < 2; i++) {
        const [own, copy] = await send('/outer', { headers: { Authorization: 'Bearer mine' } });
        assert.deepEqual([own.url, own.headers['x-api-key']], [`/stale?key=${SECRET}`, SECRET]);
        assert.equal(copy.headers.authorization, 'Bearer mine');
        assertClean(seen.shadow);
    }
    await gateway.logged('GET /stale?key=*** ');
}));

async function traceOf(gateway, options, send) {
    const started = await gateway.admin('POST', '/api/v1/traces', { route: 'r', count: 1, ...options });
    assert.equal(started.status, 201, started.text);
    await send();
    const read = async () => (await gateway.admin('GET', `/api/v1/traces/${started.json.data.id}`)).json.data.requests[0];
    return JSON.stringify(await until('the request is traced', read));
}

test("a session's access token reaches no mirror and no trace, in any header", (t) => withServices(async ({ gateway, route, send }) => {
    const provider = await mockProvider(t);
    for (const accessTokenHeader of ['Authorization', 'X-Ticket']) {
        await route({ auth: { login: { issuer: provider.url, clientId: 'app', accessTokenHeader } } });
        const { headers } = await logIn(gateway, '/a');
        const trace = await traceOf(gateway, { showHeaders: ['X-Ticket'] }, async () => {
            const [own, copy] = await send('/a', { headers: { Cookie: `a=1; ${headers.Cookie}; b=2` } });
            assert.ok(own.headers[accessTokenHeader.toLowerCase()]);
            assert.deepEqual([copy.headers[accessTokenHeader.toLowerCase()], copy.headers.cookie, copy.headers['x-dgate-caller']], [undefined, 'a=1; b=2', 'ada']);
        });
        assert.ok(trace.includes(`"name":"${accessTokenHeader}"}`), trace);
    }
}));

test('a trace shows no added credential, even if asked to', () => withServices(async ({ gateway, route, send }) => {
    await route({ headers: { request: { set: { 'Private-Token': SECRET, 'X-Tenant': 'shown' } } }, cache: { credentialHeaders: ['X-Ticket'] } });
    const trace = await traceOf(gateway, { showHeaders: ['Private-Token', 'X-Tenant', 'X-Ticket', 'X-Pwd'], showQuery: ['token'] },
        () => send('/a?token=of-the-client', { headers: { 'X-Ticket': SECRET, 'X-Pwd': SECRET } }));
    assert.match(trace, /"value":"shown"/);
    assert.doesNotMatch(trace, /of-the-client/);
    assertClean(trace);
    assert.equal((await gateway.admin('POST', '/api/v1/traces', { showHeaders: ['X_Api_Key'] })).status, 400);
}));
