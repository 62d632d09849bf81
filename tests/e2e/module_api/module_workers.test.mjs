// Features of Cloudflare Workers: Function in top-level code, cloudflare:workers and request.cf.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import test, { after, before } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { Gateway, request, tlsPortOf } from '../lib/gateway.mjs';

let gateway;
async function deploy(name, source, fields) {
    await gateway.module(name, source, { moduleType: 'javascript', ...fields });
    await gateway.put('route', { name, paths: [`/${name}`], methods: ['*'], modules: [name] });
}

const ca = new TestCa();
before(async () => {
    const { cert, key } = ca.issue(['localhost']);
    gateway = await new Gateway({ workers: 1, proxy: { tls: { port: 0 } } }).start();
    await gateway.put('domain', { name: 'local', patterns: ['localhost', '127.0.0.1'], cert, key });
});
after(async () => {
    rmSync(ca.dir, { recursive: true });
    await gateway?.remove();
});

const ATTEMPT = 'const attempt = (f) => { try { return f(); } catch (error) { return error.name; } };';

test('Function works in top-level code, also after an await, and not in requests', async () => {
    for (const [name, pause] of Object.entries({ plain: '', waiting: 'await new Promise((done) => setTimeout(done, 1));' })) {
        await deploy(name, `${ATTEMPT} ${pause}
            const add = new Function("a", "b", "return a + b"), later = Function("return () => Function('return 1')")();
            let wake;
            const queued = new Promise((done) => (wake = done)).then(() => attempt(() => Function("return 1")));
            export async function requestHandler() {
                wake();
                return Response.json([add(1, 2), add instanceof Function, add.constructor === Function, attempt(() => Function("return 1")), attempt(later), await queued]);
            }`);
        assert.deepEqual((await gateway.proxy(`/${name}`)).json, [3, true, true, 'EvalError', 'EvalError', 'EvalError'], name);
    }
});

test('generated code cannot be async, import or eval', async () => {
    const BODIES = {
        'return { async: "async function", import: 1 }.async': 'async function',
        'return async () => 1': 'EvalError',
        'return { async *f() {} }': 'EvalError',
        'return class { async f() {} }': 'EvalError',
        'return import("node:path")': 'EvalError',
        'return eval("1")': 'EvalError',
        'return (async function () {}).constructor': 'EvalError',
        '}, function () {': 'SyntaxError',
        '': 'EvalError', // the probe of zod and others, which would then compile in requests
    };
    await deploy('rules', `${ATTEMPT}
        const results = ${JSON.stringify(Object.keys(BODIES))}.map((body) => attempt(() => Function(body)()));
        results.push(attempt(() => (async () => {}).constructor("return 1")), attempt(() => Function("f = async () => 1", "return f")));
        export const requestHandler = () => Response.json(results);`);
    assert.deepEqual((await gateway.proxy('/rules')).json, [...Object.values(BODIES), 'EvalError', 'EvalError']);
});

test('the CPU limit ends generated code', async () => {
    await deploy('endless', 'const spin = Function("for (;;);"); export const requestHandler = () => spin();', { limits: { cpu: '100ms' } });
    const { status, json } = await gateway.proxy('/endless');
    assert.deepEqual([status, json.code], [503, 'module_cpu_limit']);
});

test('cloudflare:workers has the current secrets, waitUntil and WorkerEntrypoint', async () => {
    await gateway.put('secret', { name: 'TOKEN', data: 'first' });
    await deploy('entry', `import { DurableObject, env, waitUntil, WorkerEntrypoint } from "cloudflare:workers";
        ${ATTEMPT}
        const atStart = env.TOKEN;
        class Room extends DurableObject {}
        export default class extends WorkerEntrypoint {
            fetch(request) {
                waitUntil(new Promise((done) => setTimeout(done, 20)).then(() => console.log("after", request.url, request.cf.httpProtocol)));
                return Response.json([atStart, env.TOKEN, this.env.TOKEN, typeof this.ctx.waitUntil, attempt(() => new Room())]);
            }
        }`);
    assert.deepEqual((await gateway.proxy('/entry')).json, ['first', 'first', 'first', 'function', 'Error']);
    await gateway.logged(/after http:\S+\/entry HTTP\/1\.1/);
    await gateway.put('secret', { name: 'TOKEN', data: 'second' });
    assert.deepEqual((await gateway.proxy('/entry')).json.slice(1, 3), ['second', 'second']);
    const rejected = await gateway.admin('PUT', '/api/v1/module', { name: 'node', payloadRaw: 'import "cloudflare:node";' });
    assert.match(rejected.text, /unknown built-in module \\"cloudflare:node\\"; available: .*cloudflare:workers/);
});

test('request.cf has the protocol and the TLS facts', async () => {
    await deploy('cf', 'export default { fetch: (request) => Response.json([request.cf, new Request(request).cf === request.cf, typeof new Request(request.url).cf]) };');
    assert.deepEqual((await gateway.proxy('/cf')).json, [{ httpProtocol: 'HTTP/1.1', tlsVersion: '', tlsCipher: '' }, true, 'undefined']);
    for (const [tlsVersion, tlsCipher] of [['TLSv1.2', 'ECDHE-ECDSA-AES128-GCM-SHA256'], ['TLSv1.3', 'TLS_AES_256_GCM_SHA384']]) {
        const options = { ca: ca.cert, servername: 'localhost', headers: { Host: 'localhost' }, maxVersion: tlsVersion, ciphers: tlsCipher };
        const { json } = await request(`https://127.0.0.1:${await tlsPortOf(gateway)}/cf`, options);
        assert.deepEqual(json[0], { httpProtocol: 'HTTP/1.1', tlsVersion, tlsCipher });
    }
});
