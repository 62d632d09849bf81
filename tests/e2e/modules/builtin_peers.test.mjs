// dgate:aws-sigv4, dgate:transform and dgate:waf over real connections. Their rules are tested in js/modules.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import http from 'node:http';
import test, { after, before } from 'node:test';
import { gzipSync } from 'node:zlib';
import { assertError, invalid } from '../lib/errors.mjs';
import { freePort, Gateway, until } from '../lib/gateway.mjs';
import { applyEdits, damage, randomEdits, randomValue, textOf } from '../lib/json_edits.mjs';
import { seeded } from '../lib/seeded.mjs';

const JSON_TYPE = { 'Content-Type': 'application/json' };
const LARGE = Buffer.alloc(9 << 20, ' '); // above limits.module_body_max

let gateway;
let url;
let respond; // for the upstream and the WAF
const peer = http.createServer((request, response) => respond(request, response));
before(async () => {
    await once(peer.listen(0, '127.0.0.1'), 'listening');
    url = `http://127.0.0.1:${peer.address().port}`;
    gateway = await new Gateway({ workers: 1, test_server: { port: 0 } }).start();
    await gateway.put('service', { name: 'peer', urls: [url] });
    await gateway.put('service', { name: 'echo', urls: [`http://127.0.0.1:${gateway.testPort}`] });
});
after(() => {
    peer.close().closeAllConnections();
    return gateway.remove();
});

const routeOf = (name, module, options, fields) => ({ name, paths: [`/${name}/**`], service: 'peer', modules: [{ name: module, options }], ...fields });
const codeOf = (response) => [response.status, response.json.code];
const bodyOf = async (request) => Buffer.concat(await request.toArray());
const describeRequest = async (request, response) => response.end(JSON.stringify({ headers: request.headers, length: (await bodyOf(request)).length }));

test('aws-sigv4 buffers a signed payload, and streams an unsigned one', async () => {
    await gateway.put('secret', { name: 'aws', data: 'id:key' });
    const signed = (name, more) => ({
        name, paths: [`/${name}`], service: 'peer',
        policies: { upstreamModifier: { name: 'dgate:aws-sigv4', options: { service: 'peer', signingName: 's3', region: 'r', secret: 'aws', ...more } } },
    });
    assertError(await gateway.admin('PUT', '/api/v1/route', signed('a', { signingName: 'lambda', unsignedPayload: true })), invalid('policies.upstreamModifier.options', 'schema_violation', 'unsignedPayload'));
    await gateway.put('route', signed('signed'));
    await gateway.put('route', signed('unsigned', { unsignedPayload: true }));
    respond = describeRequest;
    assert.equal((await gateway.proxy('/signed', { method: 'PUT', body: 'a' })).json.headers['x-amz-content-sha256'], createHash('sha256').update('a').digest('hex'));
    const { json } = await gateway.proxy('/unsigned', { method: 'PUT', body: LARGE });
    assert.deepEqual([json.length, json.headers['content-length'], json.headers['x-amz-content-sha256']], [LARGE.length, `${LARGE.length}`, 'UNSIGNED-PAYLOAD']);
});

test('trailers pass neither a signature nor a blocking WAF', async () => {
    const waf = (mode, inspectBody) => gateway.put('route', routeOf(`${mode}-${inspectBody}`, 'dgate:waf', { url, mode, inspectBody }));
    await Promise.all([waf('block', true), waf('block', false), waf('report', true)]);
    respond = async (request, response) => response.end(JSON.stringify([String(await bodyOf(request)), request.trailers]));
    const send = async (path, more) => {
        const request = http.request(gateway.proxyUrl + path, { method: 'PUT', agent: false, headers: { Trailer: 'X-Late', 'Transfer-Encoding': 'chunked', ...more } });
        request.write('a');
        request.addTrailers({ 'X-Late': '1' });
        return JSON.parse(await bodyOf((await once(request.end(), 'response'))[0]));
    };
    for (const path of ['/signed', '/unsigned', '/block-true/', '/block-false/']) assert.deepEqual(await send(path), ['a', {}], path);
    assert.deepEqual(await send('/report-true/'), ['a', { 'x-late': '1' }]);
    assert.equal((await send('/signed', { 'X-Amz-Trailer': 'x-amz-checksum-crc32' })).code, 'aws_trailer_unsupported');
});

test('transform streams other types, and withholds what it cannot change', async () => {
    const changes = { remove: ['key'], otherTypes: ['image/png', 'text/event-stream'] };
    await gateway.put('route', routeOf('json', 'dgate:transform', { request: changes, response: changes }));
    respond = async (request, response) => response.writeHead(200, { 'Content-Type': 'image/png' }).end(await bodyOf(request));
    assert.equal((await gateway.proxy('/json/', { method: 'PUT', body: LARGE, headers: { 'Content-Type': 'image/png' } })).bytes.length, LARGE.length);
    assert.equal((await gateway.proxy('/json/', { method: 'PUT', body: '{"key":1,"id":9223372036854775807}', headers: JSON_TYPE })).text, '{"id":9223372036854775807}');

    const inChunks = (type, chunks) => new Promise((resolve, reject) => {
        const request = http.request(`${gateway.proxyUrl}/json/`, { method: 'POST', agent: false, headers: { 'Content-Type': type, 'Transfer-Encoding': 'chunked' } }, resolve).on('error', reject);
        for (const chunk of chunks) request.write(chunk);
        request.end();
    });
    assert.equal(String(await bodyOf(await inChunks('application/json', ['{"k', 'ey":1}']))), '{}');
    assert.equal((await inChunks('text/plain', ['{"key":1}'])).statusCode, 415);
    assert.equal((await inChunks('text/plain', [])).statusCode, 200);

    respond = (request, response) => response.writeHead(200, { ...JSON_TYPE, 'Content-Encoding': 'gzip' }).end(gzipSync('{"key":1,"a":2}'));
    const decoded = await gateway.proxy('/json/', { headers: { 'Accept-Encoding': 'gzip' } });
    assert.deepEqual([decoded.text, decoded.headers['content-encoding']], ['{"a":2}', undefined]);
    assert.equal((await gateway.proxy('/json/', { method: 'HEAD' })).status, 200);

    respond = (request, response) => response.writeHead(200, JSON_TYPE).end(LARGE);
    assert.deepEqual(codeOf(await gateway.proxy('/json/')), [502, 'transform_response_invalid']);
    respond = (request, response) => response.writeHead(200, JSON_TYPE).write('{"key":1}', () => response.destroy());
    assert.equal((await gateway.proxy('/json/')).status, 502);
});

test('transform changes many small objects within the default limits', async () => {
    await gateway.put('route', routeOf('many', 'dgate:transform', { request: { remove: ['key'] } }));
    respond = describeRequest;
    const listOf = (element) => `[${Array(100_000).fill(element)}]`;
    assert.equal((await gateway.proxy('/many/', { method: 'PUT', body: listOf('{"key":1}'), headers: JSON_TYPE })).json.length, listOf('{}').length);
});

test('transform pauses inside a long string, name, number or space', async () => {
    await gateway.put('route', routeOf('long', 'dgate:transform', { request: { remove: ['key'] } }));
    respond = describeRequest;
    const body = `{"key":"${'é'.repeat(1e6)}","${'\\n'.repeat(1e6)}":${' '.repeat(2e6)}${'1'.repeat(2e6)}}`;
    assert.equal((await gateway.proxy('/long/', { method: 'PUT', body, headers: JSON_TYPE })).json.length, 4e6 + '{"":}'.length);
});

test('transform equals a model that applies one edit after another', async () => {
    respond = async (request, response) => response.writeHead(200, JSON_TYPE).end(await bodyOf(request));
    for (let seed = 0; seed < 60; seed++) {
        const r = seeded(seed);
        const [edits, value] = [randomEdits(r), Array.from({ length: 30 }, () => randomValue(r))];
        const [side, fold] = seed % 2 === 0 ? ['request', (name) => name.toUpperCase()] : ['response', String];
        await gateway.put('route', routeOf('model', 'dgate:transform', { [side]: edits }));
        const { text } = await gateway.proxy('/model/', { method: 'PUT', body: textOf(value, () => r.pick(['', '', '\t', '\r\n'])), headers: JSON_TYPE });
        assert.equal(text.replace(/[\t\r\n]/g, ''), textOf(applyEdits(value, edits, fold)), `seed ${seed}: ${JSON.stringify(edits)}`);
    }
});

test('transform accepts what JSON.parse() accepts', async () => {
    await gateway.put('route', routeOf('syntax', 'dgate:transform', { request: { remove: ['a'] } }));
    respond = describeRequest;
    const r = seeded(1);
    const parse = async (body) => body.length === 0 || JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(body));
    for (let i = 0; i < 400; i++) {
        const body = damage(r, Buffer.from(textOf(randomValue(r, i % 3))));
        const { status } = await gateway.proxy('/syntax/', { method: 'PUT', body, headers: JSON_TYPE });
        assert.equal(status, await parse(body).then(() => 200, () => 400), body.toString('latin1'));
    }
});

test('transform rejects options that it could not follow', async () => {
    for (const response of [{ set: { id: 2 ** 60 } }, { remove: ['a..b'] }, { remove: ['a.*'] }, { rename: { '': 'a' } }])
        assertError(await gateway.admin('PUT', '/api/v1/route', routeOf('wrong', 'dgate:transform', { response })), invalid('modules[0].options', 'schema_violation', 'response'));
});

test('the WAF gets the target that is forwarded', async () => {
    const seen = [];
    respond = (request, response) => response.end(void seen.push([request.url, request.headers.host, request.headers['x-forwarded-for']]));
    await gateway.put('route', routeOf('raw', 'dgate:waf', { url }, { service: 'echo', rawPath: true }));
    await gateway.put('route', routeOf('normal', 'dgate:waf', { url }, { service: 'echo' }));
    const rest = `/%3cb/%7e?q='"<%zz>`;
    for (const name of ['raw', 'normal']) assert.equal((await gateway.proxy('/', { path: `/${name}${rest}`, headers: { Host: 'shop.test', 'X-Forwarded-For': '10.0.0.1' } })).status, 200);
    assert.deepEqual(seen, [`/raw${rest}`, `/normal/%3Cb/~?q='"<%zz>`].map((target) => [target, 'shop.test', '127.0.0.1']));
});

test('a body that is too large to buffer passes a WAF that reports or skips it, unless another module reads it', async () => {
    respond = describeRequest;
    await gateway.module('reader', 'export const requestModifier = (ctx) => void ctx.request().readBody();');
    const waf = (options) => ({ name: 'dgate:waf', options: { url, ...options } });
    const routes = { reports: [waf({ mode: 'report' })], skips: [waf({ otherBodies: 'skip' })], blocks: [waf()], reads: [waf({ mode: 'report' }), 'reader'] };
    for (const [name, modules] of Object.entries(routes)) await gateway.put('route', { name, paths: [`/${name}`], service: 'peer', modules });
    for (const headers of [{ 'Content-Length': LARGE.length }, { 'Transfer-Encoding': 'chunked' }]) {
        for (const path of ['/reports', '/skips']) {
            const [response] = await once(http.request(gateway.proxyUrl + path, { method: 'PUT', agent: false, headers }).end(LARGE), 'response');
            assert.equal(JSON.parse(await bodyOf(response)).length, LARGE.length, path);
        }
    }
    for (const path of ['/blocks', '/reads']) assert.equal((await gateway.proxy(path, { method: 'PUT', headers: { 'Content-Length': LARGE.length } })).status, 413, path);
    const lengths = [];
    respond = async (request, response) => response.end(void lengths.push((await bodyOf(request)).length));
    await gateway.proxy('/skips', { method: 'PUT', headers: { 'Content-Type': 'application/grpc' }, body: 'small' });
    assert.deepEqual(lengths, [5, 5]);
    assert.match((await gateway.admin('GET', '/metrics')).text, /waf_requests_total\{.*route="reports".*verdict="body_too_large".*\} 2/);
});

test('a WAF that is down, slow or not HTTP admits nothing', async () => {
    await gateway.put('route', routeOf('down', 'dgate:waf', { url: `http://127.0.0.1:${await freePort()}` }, { service: 'echo' }));
    await gateway.put('route', routeOf('slow', 'dgate:waf', { url, timeoutMs: 50 }, { service: 'echo' }));
    assert.deepEqual(codeOf(await gateway.proxy('/down/')), [503, 'waf_unavailable']);
    respond = () => {};
    assert.deepEqual(codeOf(await gateway.proxy('/slow/')), [503, 'waf_unavailable']);
    respond = (request) => request.socket.end('SSH-2.0\r\n');
    assert.deepEqual(codeOf(await gateway.proxy('/normal/')), [503, 'waf_unavailable']);
});

test('the place of a client that has left is free once the WAF responds', async () => {
    await gateway.put('route', routeOf('one', 'dgate:waf', { url, maxConcurrent: 1, timeoutMs: 25000 }, { service: 'echo' }));
    const client = new AbortController();
    const asked = new Promise((resolve) => (respond = (request, response) => resolve(response)));
    const first = assert.rejects(gateway.proxy('/one/', { signal: client.signal }));
    const waiting = await asked;
    respond = (request, response) => response.end();
    assert.deepEqual(codeOf(await gateway.proxy('/one/')), [503, 'waf_overloaded']);
    client.abort();
    await first;
    waiting.writeHead(403).end();
    await until('the next is admitted', async () => (await gateway.proxy('/one/')).status === 200);
});

test('fetch() rejects a rawTarget that would change the host or the request line', async () => {
    await gateway.module('raw', `export const requestHandler = (ctx) =>
        fetch("${url}/ignored?a", { rawTarget: ctx.query().get("t") }).catch((error) => new Response(error.name));`);
    await gateway.put('route', { name: 'fetch', paths: ['/fetch'], modules: ['raw'] });
    respond = (request, response) => response.end(request.url);
    const fetched = async (target) => (await gateway.proxy(`/fetch?t=${encodeURIComponent(target)}`)).text;
    assert.equal(await fetched('//a/../b?\\'), '//a/../b?\\');
    for (const target of ['', '@a.test/', '/a b', '/a\nb', '/#', '/é']) assert.equal(await fetched(target), 'TypeError', target);
});
