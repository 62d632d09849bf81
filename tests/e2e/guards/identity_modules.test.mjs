// Identity headers on the way to an upstream that a module chooses.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import test from 'node:test';
import { until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { npmProject } from '../lib/npm_project.mjs';

const echo = (request, response) => request.resume().on('end', () => response.end(JSON.stringify({ ...request.headers, trailers: request.trailers })));

const sources = (app) => ({
    service: 'export function requestModifier(ctx) { ctx.request().service = "app"; }',
    retry: `export function requestModifier(ctx) { if (ctx.get("again")) ctx.request().service = "app"; }
        export function responseModifier(ctx) { if (!ctx.get("again")) { ctx.set("again", true); ctx.retry(); } }`,
    url: `export const fetchUpstream = () => "${app}/base";`,
    fetch: `export default { fetch: (request) => fetch("${app}/a|b?c#d", { headers: [...request.headers] }) };`,
    wrap: 'export default { async fetch(request) { const r = await fetch(request); return new Response(await r.text()); } };',
    own: 'export function requestModifier(ctx) { ctx.request().headers.set("Remote-User", "guest"); }',
});
const CHAINS = ['service', 'retry', 'url', 'fetch', 'wrap-service', 'service-wrap', 'wrap-url', 'wrap-fetch'];

async function post(gateway, path) {
    const request = http.request(gateway.proxyUrl + path, { method: 'POST', agent: false, headers: { 'Remote-User': ['forged', 'forged2'], Remote_User: 'forged' } });
    request.write('body');
    request.addTrailers({ 'Remote-User': 'forged' });
    const [response] = await once(request.end(), 'response');
    const text = (await response.toArray()).join('');
    assert.equal(response.statusCode, 200, `${path}: ${text}`);
    return text;
}

test("the upstream gets a module's identity header, but not the client's", () => withUpstream(echo, (app) => withUpstream(echo, (other) => withGateway({
    services: [{ name: 'app', urls: [app] }, { name: 'other', urls: [other] }],
    modules: Object.entries(sources(app)).map(([name, payloadRaw]) => ({ name, payloadRaw })),
    sites: { 'http://127.0.0.1': { '/admin/**': { upstream: app, auth: { forward: { url: other, responseHeaders: ['Remote-User'] } } } } },
}, async (gateway) => {
    const through = async (name, tags = []) => {
        await gateway.put('route', { name, paths: [`/${name}`], service: 'other', modules: name.split('-'), tags });
        return post(gateway, `/${name}`);
    };
    for (const chain of CHAINS) {
        assert.doesNotMatch(await through(chain), /forged/, chain);
        assert.match(await through(chain, ['accept:identity_header_passed']), /forged/, chain);
        assert.equal(JSON.parse(await through(`own-${chain}`))['remote-user'], 'guest', chain);
    }
    assert.match(await through('wrap'), /forged/, 'another upstream gets it');

    const send = async (path, value) => (await gateway.proxy(path, { headers: { 'Remote-User': value } })).json['remote-user'];
    await through('own-fetch', ['identity-header:Remote-User']);
    assert.equal(await send('/own-fetch', 'guest'), 'guest');
    await gateway.module('worker', sources(app).fetch, { workersMode: true });
    assert.doesNotMatch(await through('worker'), /forged/);
    assert.equal(await send('/worker', 'forged,\xff'), undefined);
}))));

// Each reaches the upstream at another time, or by another way.
const SENDERS = {
    late: 'export default { fetch(q, e, c) { const h = [...q.headers]; c.waitUntil(scheduler.wait(50).then(() => send(h))); return fetch(q); } };',
    finished: 'export function requestModifier(ctx) { ctx.set("h", [...ctx.request().headers]); } export const requestFinished = (ctx) => send(ctx.get("h"));',
    authenticate: 'export async function authenticate(ctx) { await send([...ctx.request().headers]); return { id: "ada", issuer: "test" }; }',
    redirect: 'export default { fetch: (q) => fetch(OTHER + "/redirect", { headers: [...q.headers] }) };',
    replaced: 'export default { async fetch(q) { await fetch(OTHER + "/replace"); return send([...q.headers]); } };',
    joined: 'export default { fetch: (q) => send({ "Remote-User": "guest", ...Object.fromEntries(q.headers) }) };',
    private: `export function requestModifier(ctx) { const q = ctx.request(), user = q.headers.get("Remote-User");
        q.service = "app"; q.headers.delete("Remote-User"); q.setPrivateHeader("Remote-User", user); }`,
    forward: '',
    chosen: 'export async function requestModifier(ctx) { await fetch(OTHER + "/replace"); ctx.request().service = "app"; }',
};

test('the header is dropped after the response, after a redirect, and after the route was replaced', () => withGateway({ workers: 1 }, async (gateway) => {
    const received = [];
    const route = { name: 'open', paths: ['/open'], service: 'other' };
    const record = (request, response) => response.end(String(received.push(request.headers)));
    await withUpstream(record, (app) => withUpstream(async ({ url }, response) => {
        if (url === '/replace') await gateway.put('route', route);
        response.writeHead(url === '/redirect' ? 307 : 200, { Location: app }).end();
    }, async (other) => {
        await gateway.put('service', { name: 'app', urls: [app] });
        await gateway.put('service', { name: 'other', urls: [other] });
        await gateway.put('route', { name: 'admin', paths: ['/admin'], service: 'app', tags: ['identity-header:Remote-User'] });
        for (const [name, source] of Object.entries(SENDERS)) {
            await gateway.module(name, `const OTHER = "${other}", send = (headers) => fetch("${app}", { headers }); ${source}`);
            const auth = { authenticate: { module: { name } }, forward: { forward: { url: app } } }[name];
            const use = auth ? { policies: { auth } } : { modules: [name] };
            for (const [tags, user] of [[[], undefined], [['accept:identity_header_passed'], 'forged']]) {
                await gateway.put('route', { ...route, ...use, tags });
                assert.equal((await gateway.proxy('/open', { headers: { 'Remote-User': 'forged', 'X-Kept': name } })).status, 200, name);
                const headers = await until(`${name} has sent its request`, () => received.pop());
                assert.deepEqual([headers['x-kept'], headers['remote-user']?.split(', ').at(-1)], [name, user]);
            }
        }
    }));
}));

test("a site's application sees only the identity that the site has checked", () => withUpstream((_, response) => response.setHeader('Remote-User', 'ada').end(), (url) => withGateway({
    modules: [{ name: 'app', payloadRaw: 'export default { fetch: (request) => Response.json(request.headers.get("Remote-User")) };' }],
    sites: {
        'http://app.test': {
            modules: ['app'],
            '/admin/**': { auth: { forward: { url, responseHeaders: ['Remote-User'] } } },
            '/accepted': { tags: ['accept:identity_header_passed'] },
        },
        'http://other.test': { modules: ['app'] },
    },
}, async (gateway) => {
    const seen = async (Host, path) => (await gateway.proxy(path, { headers: { Host, 'Remote-User': 'forged' } })).json;
    assert.deepEqual(await Promise.all(['/', '/admin/x', '/accepted'].map((path) => seen('app.test', path))), [null, 'ada', 'forged']);
    assert.equal(await seen('other.test', '/'), 'forged');
})));

test('the tag works on a route without a service, also if no other route has it', () => withGateway({ workers: 1 }, async (gateway) => {
    await gateway.module('app', 'export default { fetch: (request) => Response.json([...request.headers]) };');
    const route = { name: 'r', paths: ['/r'], modules: ['app'] };
    await gateway.put('route', route);
    assert.match(await post(gateway, '/r'), /forged/);
    await gateway.put('route', { ...route, tags: ['identity-header:Remote-User'] });
    assert.doesNotMatch(await post(gateway, '/r'), /forged/);
}));

test("the tag of a path that has only a module protects the site's upstream and modules", (t) => withUpstream(echo, (upstream) => {
    const dir = npmProject(t, {
        'own.js': sources().own,
        'pass.js': 'export function requestModifier() {}',
        'app.js': 'export default { fetch: (request) => Response.json([...request.headers]) };',
    });
    const site = {
        upstream,
        '/admin/**': { module: `${dir}/own.js`, tags: ['identity-header:Remote-User'] },
        '/other/**': { module: `${dir}/pass.js` },
        '/app': { module: `${dir}/app.js` },
        '/accepted': { tags: ['accept:identity_header_passed'] },
    };
    return withGateway({ sites: { 'http://127.0.0.1': site } }, async (gateway) => {
        for (const path of ['/', '/admin/x', '/other/x', '/app']) assert.doesNotMatch(await post(gateway, path), /forged/, path);
        assert.equal(JSON.parse(await post(gateway, '/admin/x'))['remote-user'], 'guest');
        assert.match(await post(gateway, '/accepted'), /forged/);
    });
}));
