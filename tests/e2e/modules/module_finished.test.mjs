// requestFinished runs exactly once for each request that reached the module.
import assert from 'node:assert/strict';
import http from 'node:http';
import net from 'node:net';
import test, { after, before } from 'node:test';
import { Gateway, until, withGateway } from '../lib/gateway.mjs';

let gateway;
let upstream;
let url;
const reports = []; // what modules have posted to the upstream
const held = new Map(); // open responses, by path

before(async () => {
    upstream = http.createServer((req, res) => {
        let body = '';
        req.on('data', (data) => (body += data)).on('end', () => {
            if (req.url === '/report') reports.push(JSON.parse(body));
            if (req.url.endsWith('/reset')) return res.destroy();
            if (/\/(begun|cut)$/.test(req.url)) res.write('begun');
            if (/\/(begun|cut|held)$/.test(req.url)) return held.set(req.url, res);
            res.end('hello');
        });
    });
    await new Promise((done) => upstream.listen(0, '127.0.0.1', done));
    url = `http://127.0.0.1:${upstream.address().port}`;
    gateway = await new Gateway({ workers: 1, limits: { module_log_rate: 10000 } }).start();
    await gateway.put('service', { name: 'up', urls: [url] });
    await gateway.module('report', reporter());
});

after(async () => {
    await gateway.remove();
    upstream.closeAllConnections();
    upstream.close();
});

// Reads its ctx only after an await.
const reporter = () => `export async function requestFinished(ctx, outcome) {
    await new Promise((done) => setTimeout(done, 1));
    const { path, headers } = ctx.request();
    await fetch("${url}/report", { method: "POST", body: { path, by: ctx.options.by, note: ctx.get("note"), tag: headers.get("x-tag"), route: ctx.route().name, ...outcome } });
}`;
const serve = (name, modules, more) => gateway.put('route', { name, paths: [`/${name}/**`], methods: ['*'], modules, ...more });
const reportsOf = (path) => reports.filter((r) => r.path === path);
const reportOf = (path) => until(`a report of ${path}`, () => reportsOf(path)[0]);
const brief = ({ status, reason, code }) => [status, reason, code];

function connect(path) {
    const socket = net.connect(gateway.proxyPort, '127.0.0.1').on('error', () => {});
    socket.write(`GET ${path} HTTP/1.1\r\nHost: a\r\n\r\n`);
    socket.text = '';
    return socket.on('data', (data) => (socket.text += data));
}

test('success, failures and disconnects each report their outcome', async () => {
    await gateway.module('note', `export function requestModifier(ctx) {
        ctx.set("note", "kept");
        if (ctx.request().path.endsWith("/throw")) throw new Error("on purpose");
    }`);
    await serve('all', [{ name: 'report', options: { by: 'me' } }, 'note'], { service: 'up' });
    assert.equal((await gateway.proxy('/all/ok', { method: 'POST', body: 'abc', headers: { 'X-Tag': 't' } })).text, 'hello');
    const { durationMs, ...ok } = await reportOf('/all/ok');
    assert.ok(durationMs > 0);
    assert.deepEqual(ok, { path: '/all/ok', by: 'me', note: 'kept', tag: 't', route: 'all', status: 200, bytesReceived: 3, bytesSent: 5, reason: 'completed', code: null });

    await gateway.proxy('/all/throw');
    assert.deepEqual(brief(await reportOf('/all/throw')), [500, 'error', 'module_failed']);
    const failed = await gateway.proxy('/all/reset');
    assert.deepEqual(brief(await reportOf('/all/reset')), [502, 'error', failed.json.code]);

    const waiting = connect('/all/held');
    await until('the upstream has it', () => held.has('/all/held'));
    waiting.resetAndDestroy();
    assert.deepEqual(brief(await reportOf('/all/held')), [0, 'disconnected', null]);

    const [reading, cut] = [connect('/all/begun'), connect('/all/cut')];
    await until('both have begun', () => reading.text.includes('begun') && cut.text.includes('begun'));
    await serve('all', ['note'], { service: 'up' }); // they finish with the modules that they began with
    assert.deepEqual([reportsOf('/all/begun'), reportsOf('/all/cut')], [[], []]);
    reading.resetAndDestroy();
    held.get('/all/cut').destroy();
    assert.deepEqual(brief(await reportOf('/all/begun')), [200, 'disconnected', null]);
    assert.deepEqual(brief(await reportOf('/all/cut')).slice(0, 2), [200, 'aborted']);
    assert.equal(reports.filter((r) => r.route === 'all').length, 6);
});

test('it does not run for a request that ended before the module', async () => {
    await gateway.module('gate', 'export function requestModifier(ctx) { if (ctx.request().path.endsWith("/no")) return new Response("", { status: 403 }); }');
    await gateway.module('later', reporter());
    await serve('gate', [{ name: 'report', options: { by: 'early' } }, 'gate', { name: 'later', options: { by: 'late' } }], { service: 'up' });
    await gateway.proxy('/gate/no');
    await reportOf('/gate/no');
    await gateway.proxy('/gate/yes');
    await until('two reports', () => reportsOf('/gate/yes').length === 2);
    assert.deepEqual(reportsOf('/gate/no').map((r) => [r.by, r.status]), [['early', 403]]);
});

test('a function that throws, spins or never settles does not affect the others', async () => {
    await gateway.module('throws', 'export function requestFinished() { throw new Error("finished badly"); }');
    await gateway.module('spins', 'export function requestFinished() { for (;;); }', { limits: { cpu: '30ms' } });
    await gateway.module('hangs', 'export const requestFinished = () => new Promise(() => {});', { limits: { wall: '50ms' } });
    await serve('bad', ['report', 'throws', 'spins'], { service: 'up' });
    assert.equal((await gateway.proxy('/bad/x')).text, 'hello');
    assert.equal((await reportOf('/bad/x')).status, 200);
    await gateway.logged('finished badly');
    await gateway.logged('spins: requestFinished used more than its 30 ms');
    await serve('hangs', ['hangs'], { service: 'up' });
    await gateway.proxy('/hangs/x');
    await gateway.logged('did not settle within 50 ms');
});

test('programs and scripts have it, and it follows the end of a stream', async () => {
    await gateway.module('program', `export default {
        fetch: (request) => new Response(request.body),
        requestFinished: (ctx, outcome) => console.log("program sent", outcome.bytesSent, outcome.reason),
    };`);
    await gateway.module('script', `function requestHandler(ctx) { ctx.json(1); }
        function requestFinished(ctx, outcome) { console.log("script saw", ctx.request.path, outcome.status); }`);
    await serve('program', ['program']);
    await serve('script', ['script']);
    await gateway.proxy('/program/x', { method: 'POST', body: Buffer.alloc(300000) });
    await gateway.logged('program sent 300000 completed');
    await gateway.proxy('/script/x');
    await gateway.logged('script saw /script/x 200');
});

test('concurrent requests with disconnects finish once each, even without free slots', () => withGateway({ workers: 1, limits: { module_wait_until: 2, module_queue_ms: 0 } }, async (own) => {
    await own.module('count', `const calls = new Map();
        const pause = (ms) => new Promise((done) => setTimeout(done, ms));
        export async function requestHandler(ctx) {
            if (ctx.request().path === "/calls") return Response.json([...calls.values()]);
            calls.set(ctx.id, 0);
            await pause(calls.size % 7);
            return new Response("done");
        }
        export async function requestFinished(ctx) {
            if (calls.has(ctx.id)) calls.set(ctx.id, calls.get(ctx.id) + 1);
            await pause(20);
        }`);
    await own.put('route', { name: 'count', paths: ['/**'], methods: ['*'], modules: ['count'] });
    await Promise.all(Array.from({ length: 200 }, (_, i) => new Promise((done) => {
        const socket = net.connect(own.proxyPort, '127.0.0.1').on('error', () => {}).on('close', done).resume();
        socket.write('GET /x HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n', () => i % 2 && setTimeout(() => socket.resetAndDestroy(), i % 9));
    })));
    const calls = await until('all have finished', async () => {
        const { json } = await own.proxy('/calls');
        return !json.includes(0) && json;
    });
    assert.ok(calls.length >= 100);
    assert.deepEqual(new Set(calls), new Set([1]));
}));

test('a graceful shutdown waits for it', () => withGateway({ workers: 1 }, async (own) => {
    await own.module('slow', `${reporter().replace('done, 1', 'done, 300')} export const requestHandler = () => new Response("");`);
    await own.put('route', { name: 'slow', paths: ['/**'], methods: ['*'], modules: ['slow'] });
    await own.proxy('/shutdown');
    await own.stop();
    assert.equal(reportsOf('/shutdown').length, 1);
}));
