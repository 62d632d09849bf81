// Modules that fetch their own gateway (docs/reference/proxy-behavior.md#loops-and-hops).
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import test, { after, before } from 'node:test';
import { Gateway } from '../lib/gateway.mjs';
import { connect } from '../lib/websockets.mjs';

const other = http.createServer((req, res) => res.end(req.headers['cdn-loop'] ?? 'none'));
let gateway;

before(async () => {
    await once(other.listen(0, '127.0.0.1'), 'listening');
    gateway = await new Gateway({ workers: 1 }).start();
    await gateway.module('app', `export default { async fetch(request) {
        const url = new URL(request.url), [, , verb, n] = url.pathname.split("/"), to = url.searchParams.get("to");
        if (verb === "same") return fetch(request);
        if (verb === "bare") return fetch(request.url);
        if (verb === "count") return n === "0" ? new Response("done") : fetch(new URL(String(n - 1), url));
        return verb === "redirect" ? Response.redirect(to) : fetch(to);
    } };`, { moduleType: 'javascript' });
    await gateway.put('route', { name: 'app', paths: ['/app/**'], modules: ['app'] });
});

after(async () => {
    other.close();
    await gateway.remove();
});

async function assertLoop(path, options) {
    const { status, json } = await gateway.proxy(path, options);
    assert.deepEqual([status, json?.code], [508, 'loop_detected'], path);
}

test('a loop gets 508, with or without the headers of the request', async () => {
    await assertLoop('/app/same');
    await assertLoop('/app/same', { method: 'POST', body: 'data' });
    await assertLoop('/app/bare');
    await assert.rejects(connect(`ws://127.0.0.1:${gateway.proxyPort}/app/same`), /508.*loop_detected/);
});

test('so does a loop through an authentication module', async () => {
    await gateway.module('guard', `export async function authenticate() {
        const response = await fetch("${gateway.proxyUrl}/guarded");
        throw new Error("the check got " + response.status);
    }`, { moduleType: 'javascript' });
    await gateway.put('route', { name: 'guarded', paths: ['/guarded'], modules: ['app'], policies: { auth: { module: { name: 'guard' } } } });
    assert.equal((await gateway.proxy('/guarded')).json.code, 'auth_module_failed');
    await gateway.logged(/the check got 508/);
});

test('a module may call its own route 15 deep, and other routes', async () => {
    assert.equal((await gateway.proxy('/app/count/15')).text, 'done');
    await assertLoop('/app/count/16');
    await gateway.put('service', { name: 'other', urls: [`http://127.0.0.1:${other.address().port}`] });
    await gateway.put('route', { name: 'other', paths: ['/other'], service: 'other' });
    assert.match((await gateway.proxy(`/app/get?to=${gateway.proxyUrl}/other`)).text, /^dgate-fetch; depth=1, \w{32}$/);
});

test('other servers get no depth, not even after a redirect', async () => {
    const get = (to) => `/app/get?to=${encodeURIComponent(to)}`;
    const url = `http://127.0.0.1:${other.address().port}/`;
    for (const path of [get(url), get(gateway.proxyUrl + get(url)), get(`${gateway.proxyUrl}/app/redirect?to=${url}`)])
        assert.equal((await gateway.proxy(path)).text, 'none', path);
});
