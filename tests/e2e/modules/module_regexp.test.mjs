// Regular expressions that backtrack.
import assert from 'node:assert/strict';
import test from 'node:test';
import { withGateway } from '../lib/gateway.mjs';

// The engine gives up before it tries the second alternative, which would match.
const GUARD = `export function requestModifier(ctx) {
    if (/^(a+)+$|forbidden/.test(ctx.query().get("q"))) return new Response("denied", { status: 403 });
}
export const requestHandler = () => new Response("admitted");`;

async function serve(gateway) {
    await gateway.module('m', GUARD);
    await gateway.put('route', { name: 'm', paths: ['/'], methods: ['GET'], modules: ['m'] });
    return (q, address) => gateway.proxy(`/?q=${q}`, { headers: { 'X-Forwarded-For': address }, timeout: 120000 });
}

test('a match that the engine cuts off fails its request, within any CPU limit, and the worker survives', () =>
    withGateway({ workers: 1, proxy: { x_forwarded_for_depth: 1 }, limits: { module_cpu_ms: 60000 } }, async (gateway) => {
        const ask = await serve(gateway);
        const [{ pid }] = gateway.children('worker');
        assert.equal((await ask('aa-forbidden', '192.0.2.1')).text, 'denied');
        assert.match((await ask(`${'a'.repeat(40)}-forbidden`, '192.0.2.1')).text, /module_cpu_limit/);
        await gateway.logged(/a regular expression took 75 million steps/);
        assert.equal((await ask('b', '192.0.2.2')).text, 'admitted');
        assert.equal(gateway.children('worker')[0].pid, pid);
    }));

test('a raised limit allows a long match in an application, but not in the same code as middleware', () =>
    withGateway({ workers: 1, limits: { module_cpu_ms: 60000, hang_cpu_ms: 90000 } }, async (gateway) => {
        await gateway.module('m', 'export default { fetch: (q) => new Response(/a*b/.exec("a".repeat(q.headers.get("length")) + " ab")[0]) };');
        await gateway.module('next', 'export const requestHandler = () => new Response("admitted");');
        await gateway.put('route', { name: 'app', paths: ['/app'], modules: ['m'] });
        await gateway.put('route', { name: 'guard', paths: ['/guard'], modules: ['m', 'next'] });
        const ask = async (path, length) => (await gateway.proxy(path, { headers: { length }, timeout: 120000 })).text;
        // The search is quadratic. The text grows until it is slow on this machine.
        let length = 2000;
        for (; !gateway.log.includes('took 200 ms'); length = Math.round(length * 1.5)) assert.equal(await ask('/app', length), 'ab');
        assert.match(await ask('/guard', length), /module_cpu_limit/);
        await gateway.logged(/m: a regular expression in \w+ took too long/);
    }));

for (const [engine, pattern] of [['generated code', '/^(a+)+$|forbidden/'], ['the interpreter', '/^(a+)+$|(?<=-)forbidden/']]) {
    test(`a cut-off in ${engine} fails an application, whatever the limits`, () =>
        withGateway({ workers: 1, limits: { module_cpu_ms: 60000, hang_cpu_ms: 90000 } }, async (gateway) => {
            await gateway.module('m', `export default { fetch: (q) => new Response(${pattern}.test(q.url.split("?")[1]) ? "denied" : "admitted") };`);
            await gateway.put('route', { name: 'm', paths: ['/'], modules: ['m'] });
            assert.equal((await gateway.proxy('/?a-forbidden')).text, 'denied');
            assert.match((await gateway.proxy(`/?${'a'.repeat(40)}-forbidden`, { timeout: 180000 })).text, /module_cpu_limit/);
        }));
}

test('a slow search that finds its text is no cut-off', () =>
    withGateway({ workers: 1, limits: { module_cpu_ms: 60000, hang_cpu_ms: 90000 } }, async (gateway) => {
        await gateway.module('m', 'export const requestHandler = () => new Response(/(?<=token=)\\w+/.exec("lorem ipsum ".repeat(1e6) + "token=abc")[0]);');
        await gateway.put('route', { name: 'm', paths: ['/'], methods: ['GET'], modules: ['m'] });
        assert.equal((await gateway.proxy('/', { timeout: 120000 })).text, 'abc');
    }));
