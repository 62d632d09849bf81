// ctx.reject(): the gateway's error format with a module's code.
import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import http from 'node:http';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { Gateway, temporaryDirectory, until } from '../lib/gateway.mjs';
import { metrics } from '../lib/metrics.mjs';

const dir = temporaryDirectory();
const accessLog = join(dir, 'access.log');
const upstream = http.createServer((req, res) => (req.url.includes('errorHandler') ? res.destroy() : res.end('upstream')));
let gateway;
before(async () => {
    await new Promise((done) => upstream.listen(0, '127.0.0.1', done));
    gateway = await new Gateway({ workers: 1, proxy: { access_log: 'json', access_log_file: accessLog } }).start();
    await gateway.put('service', { name: 'up', urls: [`http://127.0.0.1:${upstream.address().port}`] });
    await gateway.module('given', `export const requestModifier = (ctx) => ctx.reject(...JSON.parse(ctx.query().get("args")));
        export const errorHandler = (ctx, error) => new Response(error.message, { status: 500 });`);
    await putRoute('given', ['given']);
});
after(async () => {
    await gateway.remove();
    upstream.close();
    rmSync(dir, { recursive: true });
});

const putRoute = (name, modules, more) => gateway.put('route', { name, paths: [`/${name}`], service: 'up', modules, ...more });
const rejectWith = (args, options) => gateway.proxy(`/given?args=${encodeURIComponent(JSON.stringify(args))}`, options);

test('the client, failures, the access log and metrics get the code', async () => {
    const { status, headers, json } = await rejectWith([429, 'too_many', 'say "é"\r\n', { 'Retry-After': '7', 'Content-Type': 'text/html' }]);
    assert.deepEqual([status, headers['retry-after'], headers['content-type']], [429, '7', 'application/json']);
    assert.deepEqual(json, { error: 'say "é"  ', status: 429, request_id: headers['x-request-id'], code: 'too_many' });
    const [failure] = (await gateway.admin('GET', '/api/v1/failures?route=given')).json.data;
    assert.deepEqual([failure.code, failure.source, failure.name, failure.status], ['too_many', 'module', 'given', 429]);
    const line = await until('the request is logged', () => readFileSync(accessLog, 'utf8').split('\n').find((l) => l.includes(json.request_id)));
    assert.equal(JSON.parse(line).error, 'too_many: say "é"  ');
    const { families } = await metrics(gateway);
    assert.deepEqual(families.get('dgate_module_rejections_total').samples, { 'namespace="default",module="given",code="too_many"': 1 });
});

test('a 401 has a challenge, and a gRPC call gets a status', async () => {
    assert.equal((await rejectWith([401, 'no', 'no'])).headers['www-authenticate'], 'Bearer realm="dgate"');
    assert.equal((await rejectWith([401, 'no', 'no', { 'WWW-Authenticate': 'Hmac' }])).headers['www-authenticate'], 'Hmac');
    const { text } = await rejectWith([403, 'not_yours', 'no'], { method: 'POST', headers: { 'content-type': 'application/grpc-web' }, body: '' });
    assert.match(text, /grpc-status: ?7\r\n[^]*not_yours/);
});

test('invalid arguments fail the request', async () => {
    const rows = [[[200, 'a', 'b'], /status/], [['401', 'a', 'b'], /status/], [[400, 'A"', 'b'], /code/], [[400, 'a'.repeat(65), 'b'], /code/], [[400, 'a'], /message/], [[400, 'a', 'b', { 'a b': 'c' }], /TypeError/]];
    for (const [args, expected] of rows) {
        const { status, text } = await rejectWith(args);
        assert.equal(status, 500);
        assert.match(text, expected);
    }
});

test('it ends the chain of each handler, also if its result is ignored', async () => {
    const names = ['requestModifier', 'fetchUpstream', 'responseModifier', 'errorHandler', 'requestHandler'];
    await gateway.module('each', `const at = (name, otherwise) => async (ctx) => {
            if (ctx.route().name !== name) return otherwise?.(ctx);
            await null;
            ctx.reject(409, name.toLowerCase(), "no");
        };
        ${names.map((name) => `export const ${name} = at("${name}"${name === 'fetchUpstream' ? ', (ctx) => ctx.service().urls[0]' : ''});`).join('\n')}
        export const errorFormats = [{ pathSuffix: "Handler", body: { code: "{code}", shaped: true } }];`);
    await gateway.module('outer', 'export function responseModifier() { return new Response("replaced"); }');
    for (const name of names) {
        await putRoute(name, ['outer', 'each'], name === 'requestHandler' ? { service: '' } : {});
        const { status, json } = await gateway.proxy(`/${name}`);
        assert.deepEqual([status, json.code, json.shaped], [409, name.toLowerCase(), name.endsWith('Handler') || undefined]);
    }
});

test('codes from input fill a bounded number of series', async () => {
    await gateway.module('flood', 'let n = 0; export const requestHandler = (ctx) => ctx.reject(400, "c" + n++, "no");');
    await putRoute('flood', ['flood'], { service: '' });
    const agent = new http.Agent({ keepAlive: true, maxSockets: 4 });
    await Promise.all(Array.from({ length: 1020 }, () => gateway.proxy('/flood', { agent })));
    agent.destroy();
    const series = Object.entries((await metrics(gateway)).families.get('dgate_module_rejections_total').samples).filter(([labels]) => labels.includes('flood'));
    assert.ok(series.length <= 1001);
    assert.equal(series.reduce((sum, [, n]) => sum + n, 0), 1020);
});
