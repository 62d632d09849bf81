// Only the client's Request carries its identity, and its Host chooses no server.
import assert from 'node:assert/strict';
import test from 'node:test';
import { request, tlsPortOf, withGateway, withUpstream } from '../lib/gateway.mjs';
import { TestCa } from '../lib/certificates.mjs';
import { runQueueLoad } from '../lib/queue_load.mjs';

const SOURCES = {
    login: 'export const authenticate = (ctx) => ({ id: ctx.request().headers.get("Who") || "ada", issuer: "test" });',
    earlier: `export function requestModifier(ctx) {
        ctx.set("user", "ada");
        ctx.request().setPrivateHeader("X-Private", "ada");
        ctx.request().headers.set("X-Forwarded-User", "ada");
    }`,
    later: 'export const requestModifier = (ctx) => void ctx.request().headers.set("X-Later", [ctx.caller()?.name, ctx.get("user")].join());',
    members: 'export const requestModifier = (ctx) => (ctx.caller() ? true : new Response("members only", { status: 403 }));',
    ban: 'export const requestModifier = (ctx) => (ctx.caller() ? new Response("banned", { status: 403 }) : undefined);',
    banning: 'export default { fetch: (request, env, ctx) => (ctx.caller() ? new Response("banned", { status: 403 }) : fetch(request)) };',
    hiding: 'export const responseModifier = (ctx) => void (ctx.caller() && ctx.upstream().writeBody("hidden"));',
    steering: 'export function fetchUpstream(ctx) { if (ctx.caller()) throw new Error("banned"); return ctx.service().urls[0]; }',
    counting: 'export const requestFinished = () => {};',
    sign: 'export const upstreamModifier = (ctx, request) => request.headers.set("X-Signed", "yes");',
    silent: 'export const requestHandler = () => {};',
    name: 'export const requestHandler = (ctx) => new Response(String(ctx.caller()?.name));',
    retry: 'export default { fetch: (request) => fetch(request).then(() => fetch(request)) };',
    relay: 'export const errorHandler = (ctx) => ctx.fetchRoute("/plain");',
    bare: 'export default { fetch: ({ url }) => fetch(url) };',
    twice: `const FORMS = {
            bare: (request) => fetch(request.url),
            built: (request) => fetch(new Request(request.url, { headers: { "X-User": "forged" } })),
            request: (request) => fetch(request),
            clone: (request) => fetch(request.clone()),
            options: (request) => fetch(request.url, request),
            copied: (request) => fetch(new Request(request.url, { headers: new Headers(request.headers) })),
            headers: (request) => fetch(request.url, { headers: request.headers }),
        };
        export default { async fetch(request) {
            const first = await (await fetch(request)).text();
            const second = FORMS[new URL(request.url).search.slice(1)](request);
            return Response.json([first, await second.then((response) => response.text(), (error) => error.message)]);
        } };`,
    store: `export async function errorHandler(ctx) {
        const request = new Request("http://" + ctx.request().host + "/" + crypto.randomUUID());
        await caches.default.put(request, new Response("", { headers: { "Cache-Control": "max-age=60" } }));
        return new Response((await caches.default.match(request)) ? "stored" : "not stored");
    }`,
    // Like p-queue, Ada's request calls Bob's task when its own has ended.
    queue: `const { promise: next, resolve: add } = Promise.withResolvers();
        export default { async fetch(request, env, ctx) {
            const { url } = request;
            const task = () => fetch(url).then((response) => response.text());
            if (ctx.caller().name === "bob") return new Response(await new Promise((done) => add(() => task().then(done, (error) => done(error.message)))));
            if (url.endsWith("?waiting")) {
                console.warn("waiting", new URL(url).pathname);
                await (await next)();
                return fetch(request);
            }
            ctx.waitUntil(next.then((run) => run()));
            return url.endsWith("?cached") ? new Response("ada") : fetch(request);
        } };`,
    // Each fetches /session of the client's Host.
    asking: 'export default { fetch: async (request) => (await fetch(new URL("/session", request.url), request)).ok && fetch(request) };',
    session: 'export default { fetch: (request) => fetch(new URL("/session", request.url)) };',
    checking: 'import { middleware } from "dgate"; export default middleware((request) => fetch(new URL("/session", request.url)));',
    querying: 'export const requestModifier = (ctx) => fetch(`http://${ctx.request().host}/session`);',
    reporting: 'export const requestFinished = (ctx) => fetch(`http://${ctx.request().host}/session`);',
    // The query is an edit of the client's URL.
    editing: `export default { fetch(request) {
        const url = new URL("/session", request.url);
        for (const [name, value] of new URL(request.url).searchParams) url[name] = value;
        return fetch(new URL(request.url).searchParams.get("constant") ?? url.href).catch((error) => new Response(error.message));
    } };`,
    verifying: 'export const authenticate = async (ctx) => (await fetch(`http://${ctx.request().host}/session`)).ok && { id: "ada", issuer: "test" };',
};
const auth = { module: { name: 'login' } };
const headers = { request: { set: { 'X-User': '{caller}', 'X-Key': 'key' }, secrets: [{ name: 'X-Secret', secret: 'token' }] } };
const credentials = { headers, upstreamModifier: { name: 'sign' }, rewrite: { path: '/v2' } };

function echo({ url, headers }, response) {
    const names = ['user', 'private', 'forwarded-user', 'later', 'key', 'secret', 'signed', 'forwarded-for'];
    response.end(JSON.stringify({ url, certificate: headers['client-cert'], ...Object.fromEntries(names.map((name) => [name, headers[`x-${name}`]])) }));
}

// A gateway compiles all its modules before it is ready, so it gets only those that the test names.
const modulesIn = (config) => Object.entries(SOURCES).filter(([name]) => JSON.stringify(config).includes(`"${name}"`)).map(([name, payloadRaw]) => ({ name, payloadRaw }));

const withRoutes = (routes, use, more = () => ({})) => withUpstream(echo, (url) => {
    const extra = more(url);
    return withGateway({
        workers: 1,
        modules: modulesIn([routes, extra]),
        services: [{ name: 'app', urls: [url] }, { name: 'dead', urls: ['http://127.0.0.1:1'] }],
        secrets: [{ name: 'token', data: 'secret' }],
        routes: Object.entries(routes).map(([name, fields]) => ({ name, paths: [`/${name}`], ...fields })),
        ...extra,
    }, use);
});

const ANONYMOUS = { url: '/v2', 'forwarded-for': '127.0.0.1' };
const CREDENTIALS = { key: 'key', secret: 'secret', signed: 'yes' };
const ADA = { ...ANONYMOUS, ...CREDENTIALS, user: 'ada', private: 'ada', 'forwarded-user': 'ada', later: 'ada,ada' };
const parsed = ({ json }) => json.map((text) => JSON.parse(text));

test('a bare URL has neither the identity nor the credentials that go with it', () => withRoutes({
    closed: { service: 'app', modules: ['earlier', 'twice', 'later'], policies: { auth, ...credentials } },
    nested: { service: 'app', modules: ['earlier', 'twice', 'retry', 'later'], policies: { auth, ...credentials } },
    last: { service: 'app', modules: ['earlier', 'twice'], policies: { auth, ...credentials } },
    open: { service: 'app', modules: ['earlier', 'twice', 'later'], policies: credentials, tags: ['accept:path_bypass'] },
}, async (gateway) => {
    for (const path of ['/closed', '/nested']) {
        for (const form of ['request', 'clone', 'options', 'copied', 'headers'])
            assert.deepEqual(parsed(await gateway.proxy(`${path}?${form}`)), [ADA, ADA].map((seen) => ({ ...seen, url: `/v2?${form}` })), `${path} ${form}`);
    }
    for (const form of ['bare', 'built']) assert.deepEqual(parsed(await gateway.proxy(`/last?${form}`))[1], { ...ANONYMOUS, url: `/v2?${form}` });
    assert.deepEqual(parsed(await gateway.proxy('/open?bare'))[1], { ...ANONYMOUS, ...CREDENTIALS, later: ',', url: '/v2?bare' });
}));

test('before a handler, a bare URL fails', () => withRoutes({
    early: { modules: ['twice', 'name'], policies: { auth } },
    late: { modules: ['silent', 'twice', 'name'], policies: { auth } },
}, async (gateway) => {
    for (const path of ['/early', '/late']) {
        assert.match((await gateway.proxy(`${path}?bare`)).json.join(), /^ada,.*has no caller/, path);
        assert.deepEqual((await gateway.proxy(`${path}?request`)).json, ['ada', 'ada'], path);
    }
}));

test('the Cache API does not share what copied headers may have made personal', () => withRoutes({
    closed: { service: 'dead', modules: ['twice', 'store'], policies: { auth } },
    open: { service: 'dead', modules: ['twice', 'store'] },
}, async (gateway) => {
    assert.deepEqual((await gateway.proxy('/closed?built')).json, ['stored', 'not stored']);
    assert.deepEqual((await gateway.proxy('/open?built')).json, ['stored', 'stored']);
}));

const CHECKS = ['ban', 'banning', 'hiding'];

test('later checks of the caller fail closed', () => withRoutes({
    ...Object.fromEntries([...CHECKS, 'counting'].map((name) => [name, { service: 'app', modules: [name], policies: { auth } }])),
    llm: { policies: { auth, llm: { models: { fast: [{ service: 'app' }] } } } },
}, async (gateway) => {
    for (const name of CHECKS) assert.match((await gateway.proxy(`/${name}?bare`)).json[1], /has no caller/, name);
    assert.equal(parsed(await gateway.proxy('/counting?bare'))[1].url, '/counting?bare');
    for (const [path, Host] of [['/llm', '127.0.0.1'], ['/', 'guarded.test']])
        assert.match((await gateway.proxy(`${path}?bare`, { headers: { Host } })).json[1], /has no caller.*fetch\(url, request\)/, Host);
}, (url) => ({
    namespaces: [{ name: 'default', modules: ['twice'] }],
    domains: [{ name: 'local', patterns: ['127.0.0.1'] }],
    sites: { 'http://guarded.test': { upstream: url, guard: 'members', auth } },
})));

for (const query of ['', '?cached']) {
    test(`a callback queue does not fetch for Bob as Ada${query && ', who has responded without a fetch'}`, () => withRoutes({
        proxied: { service: 'app', modules: ['queue'], policies: { auth, headers } },
        local: { modules: ['queue', 'name'], policies: { auth } },
        late: { modules: ['silent', 'queue', 'name'], policies: { auth } },
    }, async (gateway) => {
        for (const path of ['/proxied', '/local', '/late']) {
            assert.match((await gateway.proxy(path + query)).text, /ada/, path);
            const { status, text } = await gateway.proxy(path, { headers: { Who: 'bob' } });
            assert.deepEqual([status, /ada/.test(text)], [200, false], `${path}: ${text}`);
        }
    }));
}

test('without a service, a callback queue does not fetch for Bob as Ada before her first fetch', () => withRoutes({
    local: { modules: ['queue', 'name'], policies: { auth } },
    late: { modules: ['silent', 'queue', 'name'], policies: { auth } },
}, async (gateway) => {
    for (const path of ['/local', '/late']) {
        const ada = gateway.proxy(`${path}?waiting`);
        await gateway.logged(`waiting ${path}`);
        assert.match((await gateway.proxy(path, { headers: { Who: 'bob' } })).text, /has no caller/, path);
        assert.equal((await ada).text, 'ada', path);
    }
}));

test("a callback queue does not make Bob's bare URL Ada's first fetch", () => withRoutes({
    proxied: { service: 'app', modules: ['queue'], policies: { auth, headers } },
}, async (gateway) => {
    const ada = gateway.proxy('/proxied?waiting');
    await gateway.logged('waiting /proxied');
    const bob = await gateway.proxy('/proxied?bob', { headers: { Who: 'bob' } });
    assert.deepEqual([bob.json.url, bob.json.user, (await ada).json.user], ['/proxied?bob', undefined, 'ada']);
}));

test('20 callers pass a shared queue in each module form', () => runQueueLoad('fastq', 100));

test('a bare URL does not hide a banned caller', () => withRoutes({
    program: { modules: ['bare', 'banning', 'name'], policies: { auth } },
    modifier: { modules: ['bare', 'ban', 'name'], policies: { auth } },
    upstream: { service: 'app', modules: ['steering', 'bare'], policies: { auth } },
    open: { modules: ['bare', 'banning', 'name'] },
}, async (gateway) => {
    for (const [path, Host, status] of [['/program', 'a', 500], ['/modifier', 'a', 403], ['/upstream', 'a', 500], ['/open', 'a', 200], ['/', 'guarded.test', 500], ['/', 'plain.test', 200]])
        assert.equal((await gateway.proxy(path, { headers: { Host } })).status, status, Host + path);
}, () => {
    const site = { guard: 'bare', auth, policies: { respond: { text: 'in', afterValidation: true } } };
    return { domains: [{ name: 'local', patterns: ['a'] }], sites: { 'http://guarded.test': { ...site, modules: ['ban'] }, 'http://plain.test': site } };
}));

test('the first fetch of a bare URL is anonymous too, and fails like the service', () => withRoutes({
    closed: { service: 'app', modules: ['earlier', 'bare'], policies: { auth, ...credentials } },
    dead: { service: 'dead', modules: ['bare'] },
}, async (gateway) => {
    assert.deepEqual((await gateway.proxy('/closed')).json, ANONYMOUS);
    assert.equal((await gateway.proxy('/dead')).json.code, 'upstream_connect_failed');
}));

test('a fetch of a Host that the configuration does not name reaches no server', () => {
    let requests = 0;
    return withUpstream((req, res) => res.end(String(++requests)), (other) => withRoutes({
        program: { service: 'app', modules: ['bare'] },
        request: { service: 'app', modules: ['retry'] },
        guard: { service: 'app', guards: ['asking'] },
        application: { modules: ['session'] },
        middleware: { service: 'app', modules: ['checking'] },
        handler: { service: 'app', modules: ['querying'] },
        finished: { service: 'app', modules: ['reporting'] },
        policy: { service: 'app', policies: { auth: { module: { name: 'verifying' } } } },
        target: { paths: ['/session'], service: 'app' },
    }, async (gateway) => {
        const { port } = new URL(other);
        for (const name of ['program', 'request', 'guard', 'application', 'middleware', 'handler', 'finished', 'policy']) {
            assert.equal((await gateway.proxy(`/${name}`)).status, 200, name);
            for (const host of ['127.0.0.1', '127.1', 'localhost'])
                assert.equal((await gateway.proxy(`/${name}`, { headers: { Host: `${host}:${port}` } })).status === 200, name === 'request' || name === 'finished', `${name} ${host}`);
        }
        await gateway.logged(/requestFinished: .*localhost.*ctx\.fetchRoute\(\)/);
        assert.equal(requests, 0);
    }));
});

test('a module that edits the URL keeps neither the name nor the port of such a Host', () => withUpstream((req, res) => res.end('other'), (other) => withRoutes({
    edit: { service: 'app', modules: ['editing'] },
}, async (gateway) => {
    const { port } = new URL(other);
    const own = new URL(gateway.proxyUrl).port;
    for (const [Host, edit, expected] of [
        ['127.1', `port=${port}`, /has sent that Host/],
        [`127.1:${own}`, `port=${port}`, /has sent that Host/],
        [`127.1:${port}`, 'protocol=https', /has sent that Host/],
        [`client.localhost:${port}`, 'hostname=127.0.0.1', /still has the port/],
        [`localhost:${port}`, 'host=127.0.0.1', /still has the port/],
        [`localhost:${port}`, 'hostname=a.localhost&hostname=127.0.0.1', /still has the port/],
        [`localhost:${port}`, 'hostname=127.0.0.1&port=undefined', /still has the port/],
        // The module has chosen both parts, or the name is the listener's.
        [`client.localhost:${port}`, `host=127.0.0.1:${port}`, /^other$/],
        [`client.localhost:${port}`, `hostname=127.0.0.1&port=${port}`, /^other$/],
        [`client.localhost:${port}`, `port=${port}&hostname=127.0.0.1`, /^other$/],
        [`localhost:${port}`, `constant=${other}`, /^other$/],
        ['127.0.0.1:1', `port=${port}`, /^other$/],
    ]) assert.match((await gateway.proxy(`/edit?${edit}`, { headers: { Host } })).text, expected, `${Host} ${edit}`);
})));

test('X-Forwarded-Host chooses no server or other site, and does not hide Host', () => {
    const asking = (url) => `import { middleware } from "dgate";
        export default middleware((request) => fetch(new URL("/session", ${url})).catch((error) => new Response(error.message)));`;
    return withUpstream((req, res) => res.end('other'), (other) => withGateway({
        workers: 1,
        proxy: { trusted_proxies: ['127.0.0.1'] },
        modules: [{ name: 'url', payloadRaw: asking('request.url') }, { name: 'host', payloadRaw: asking('`http://${request.headers.get("Host")}`') }],
        services: [{ name: 'app', urls: [other] }],
        routes: [
            ...['url', 'host'].map((name) => ({ name, paths: [`/${name}`], service: 'app', modules: [name] })),
            { name: 'session', paths: ['/session'], policies: { respond: { text: 'own' } } },
            { name: 'other', hosts: ['other.localhost'], paths: ['/**'], policies: { respond: { text: 'other' } } },
        ],
    }, async (gateway) => {
        const [own, foreign] = [new URL(gateway.proxyUrl), new URL(other)];
        for (const [path, Host, forwarded, expected] of [
            ['/url', own.host, own.host, /^own$/],
            ['/url', own.host, foreign.host, /is not allowed/],
            ['/url', own.host, `other.localhost:${own.port}`, /is not allowed/],
            ['/host', own.host, 'public.test', /^own$/],
            ['/host', foreign.host, own.host, /is not allowed/],
            ['/host', foreign.host, 'public.test', /is not allowed/],
        ]) assert.match((await gateway.proxy(path, { headers: { Host, 'X-Forwarded-Host': forwarded } })).text, expected, `${path} ${Host} ${forwarded}`);
    }));
});

test('a bare URL has no client certificate, nor have its subrequests', async () => {
    const [servers, clients] = [new TestCa(), new TestCa()];
    const { certFile, keyFile } = servers.issue(['mtls.test']);
    const { cert, key } = clients.issue(['ada']);
    await withRoutes({
        direct: { service: 'app', modules: ['twice'], policies: { headers: { request: { set: { 'X-User': '{clientCert.subject}' } } } } },
        nested: { service: 'dead', modules: ['twice', 'relay'] },
        local: { modules: ['twice', 'name'] },
        plain: { service: 'app' },
    }, async (gateway) => {
        const origin = `https://127.0.0.1:${await tlsPortOf(gateway)}`;
        const get = (path) => request(origin + path, { ca: servers.cert, servername: 'mtls.test', cert, key, headers: { Host: 'mtls.test' } });
        assert.deepEqual(parsed(await get('/direct?bare')).map(({ user }) => user !== undefined), [true, false]);
        assert.deepEqual(parsed(await get('/direct?request')).map(({ user }) => user !== undefined), [true, true]);
        assert.deepEqual(parsed(await get('/nested?bare')).map(({ certificate }) => certificate !== undefined), [true, false]);
        assert.match((await get('/local?bare')).json[1], /has no caller/);
    }, () => ({
        proxy: { tls: { port: 0, cert_file: certFile, key_file: keyFile } },
        domains: [{ name: 'mtls', patterns: ['mtls.test'], clientCa: clients.cert }],
    }));
});
