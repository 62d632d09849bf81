// editJson() in each module form.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { buffer } from 'node:stream/consumers';
import test, { after, before } from 'node:test';
import { brotliCompressSync, deflateSync, gzipSync } from 'node:zlib';
import { freePort, Gateway } from '../lib/gateway.mjs';

const SENT = '{"id":1234567890123456789,"name":"Zoë","secret":1}';
const EDITED = '{"id":1234567890123456789,"name":"Zoë"}';
const JSON_TYPE = { 'content-type': 'application/json' };
const LARGE = `"${'x'.repeat(9 << 20)}"`;
const PADDING = `{"pad":"${Array.from({ length: 40000 }, (_, i) => i * i)}",`;
const headOf = (edit) => `import { editJson } from "dgate";
    const edit = (m) => editJson(m, ${edit}, "method" in m ? { otherTypes: ["image/*"] } : undefined);`;
const CALLBACK = headOf('(v) => delete v.secret');
const PATHS = headOf('{ remove: ["secret"] }');
const FUNCTIONS = `export const requestModifier = (ctx) => edit(ctx.request());
    export const responseModifier = (ctx) => edit(ctx.upstream());`;
const MIDDLEWARE = 'import { middleware } from "dgate"; export default middleware(async (request, next) => edit(await next(await edit(request))));';
const FORMS = {
    functions: FUNCTIONS,
    buffered: FUNCTIONS.replaceAll('=>', '=> ctx.get("absent")?.readBody() ??'),
    program: 'export default { fetch: async (request) => edit(await fetch(await edit(request))) };',
    middleware: MIDDLEWARE,
};
const BY_PATH = ['functions', 'program', 'middleware'];

// Each has headers, a body, and the edited text.
const EDITABLE = [
    [{ etag: '"a"', 'content-digest': 'sha-256=:AA==:' }, SENT, EDITED],
    [{ 'content-type': 'Application/Problem+JSON; charset="UTF-8"' }, `\ufeff${SENT}`, EDITED],
    [{ 'content-type': 'application/json; charset=iso-8859-1' }, Buffer.from(SENT, 'latin1'), EDITED],
    [{ 'content-type': 'application/json; charset=utf-16le' }, Buffer.from(SENT, 'utf16le'), EDITED],
    [{ 'content-type': 'application/json; charset=utf-7' }, SENT, EDITED],
    [{ 'content-encoding': 'gzip' }, gzipSync(SENT.replace('{', PADDING)), EDITED.replace('{', PADDING)],
    [{ 'content-encoding': 'deflate, br' }, brotliCompressSync(deflateSync(SENT)), EDITED],
    [{}, '', ''],
];
// Each has headers, a body, and the status for a request.
const BROKEN = [
    [{}, `${SENT},`, 400],
    [{}, Buffer.from(SENT, 'latin1'), 400],
    [{ 'content-encoding': 'gzip' }, gzipSync(SENT).subarray(0, -9), 400],
    [{ 'content-encoding': 'gzip' }, gzipSync(LARGE), 413],
    [{ 'content-encoding': 'compress' }, gzipSync(SENT), 415],
];

let gateway, received, next;
const upstream = http.createServer(async (req, res) => {
    received = { headers: req.headers, text: String(await buffer(req)) };
    const { status = 200, headers, body, isEndless } = next;
    res.writeHead(status, { ...JSON_TYPE, ...headers })[isEndless ? 'write' : 'end'](body);
});

async function serve(name, source, fields = { service: 'up' }, head = CALLBACK) {
    await gateway.module(name, head + source, { moduleType: 'javascript' });
    await gateway.put('route', { name, paths: [`/${name}`], methods: ['*'], modules: [name], ...fields });
}

function post(name, headers, body) {
    [received, next] = [undefined, { status: 204 }];
    return gateway.proxy(`/${name}`, { method: 'POST', headers: { ...JSON_TYPE, ...headers }, body });
}

function get(name, response, options) {
    next = response;
    return gateway.proxy(`/${name}`, options);
}

function assertEdited({ headers, text }, expected) {
    assert.equal(text, expected);
    assert.equal(Number(headers['content-length'] ?? 0), Buffer.byteLength(expected));
    assert.match(headers['content-type'], /json(; charset="?utf-8"?)?$/i);
    for (const name of ['content-encoding', 'etag', 'content-digest']) assert.equal(headers[name], undefined, name);
}

before(async () => {
    await once(upstream.listen(0, '127.0.0.1'), 'listening');
    gateway = await new Gateway({ workers: 1 }).start();
    await gateway.put('service', { name: 'up', urls: [`http://127.0.0.1:${upstream.address().port}`] });
    for (const [name, source] of Object.entries(FORMS)) await serve(name, source);
    for (const name of BY_PATH) await serve(`${name}-paths`, FORMS[name], undefined, PATHS);
});

after(async () => {
    await gateway?.remove();
    upstream.closeAllConnections();
    upstream.close();
});

for (const form of [...Object.keys(FORMS), ...BY_PATH.map((name) => `${name}-paths`)]) {
    test(`${form}: edits both directions in any coding and charset`, async () => {
        for (const [headers, body, expected] of EDITABLE) {
            assert.equal((await post(form, headers, body)).status, 204, JSON.stringify(headers));
            assertEdited(received, expected);
            assertEdited(await get(form, { headers, body }), expected);
        }
    });

    test(`${form}: a body that cannot be edited fails the request`, async () => {
        const types = ['text/plain', '', 'image/png, application/json'].map((type) => [{ 'content-type': type }, SENT, 415]);
        for (const [headers, body, status] of [...BROKEN, ...types]) {
            assert.equal((await post(form, headers, body)).json.status, status, JSON.stringify(headers));
            assert.equal(received, undefined);
        }
        const ranges = ['application/json', 'multipart/byteranges', 'multipart/x-byteranges', []].map((type) => ({ status: 206, headers: { 'content-type': type }, body: '1' }));
        for (const response of [...BROKEN.map(([headers, body]) => ({ headers, body })), ...ranges, { body: LARGE }]) {
            const { status, text } = await get(form, response);
            assert.equal(status, 502, text);
            assert.doesNotMatch(text, /secret/);
        }
    });

    test(`${form}: an error keeps its status and headers, and is edited or withheld`, async () => {
        const edited = await get(form, { status: 401, body: SENT });
        assert.deepEqual([edited.status, edited.text], [401, EDITED]);
        const { status, headers, json } = await get(form, { status: 503, headers: { 'retry-after': '7' }, body: 'secret' });
        assert.deepEqual([status, headers['retry-after'], json], [503, '7', { error: 'the response body is not valid JSON', status: 503, code: 'json_response_invalid' }]);
    });

    test(`${form}: other types and messages without a body pass`, async () => {
        await post(form, { 'content-type': 'image/png' }, SENT);
        assert.equal(received.text, SENT);
        assert.equal((await post(form, { 'content-type': 'text/plain', 'transfer-encoding': 'chunked' })).status, 204);
        assert.equal((await get(form, { status: 304, headers: { etag: '"a"' } })).headers.etag, '"a"');
        assert.equal((await get(form, { status: 206, headers: { 'content-type': 'video/mp4' }, body: 'part' })).text, 'part');
        const head = await get(form, { headers: { etag: '"a"', 'content-length': 9 } }, { method: 'HEAD' });
        assert.deepEqual([head.status, head.headers.etag, head.headers['content-length']], [200, undefined, undefined]);
        next = { headers: { 'content-type': 'text/event-stream' }, body: 'data: 1\n\n', isEndless: true };
        const [events] = await once(http.get(`${gateway.proxyUrl}/${form}`), 'response');
        assert.equal(String(await once(events, 'data')), next.body);
        events.destroy();
    });
}

test('edits fetched responses, a message twice, and the request in fetchUpstream', async () => {
    const url = `http://127.0.0.1:${upstream.address().port}`;
    const gzipped = { headers: { 'content-encoding': 'gzip' }, body: gzipSync(SENT) };
    await serve('fetched', `export const requestHandler = async () => edit(await edit(await fetch("${url}")));`, {});
    await serve('cloned', 'export default { fetch: async (request) => edit((await fetch(request)).clone()) };');
    await serve('twice', FUNCTIONS.replace(/\(ctx\) => (.*);/g, 'async (ctx) => edit(await $1);'));
    await serve('chosen', `export async function fetchUpstream(ctx) { await edit(ctx.request()); return "${url}"; }`);
    for (const name of ['fetched', 'cloned', 'twice']) assertEdited(await get(name, gzipped, { headers: { 'accept-encoding': 'gzip' } }), EDITED);
    for (const name of ['twice', 'chosen']) {
        await post(name, gzipped.headers, gzipped.body);
        assertEdited(received, EDITED);
    }
});

test('a module that catches the error does not pass the body on', async () => {
    await serve('careless', 'export const responseModifier = (ctx) => edit(ctx.upstream()).catch((e) => ctx.upstream().headers.set("X-Error", `${e.status} ${e.code}`));');
    const { text, headers } = await get('careless', { status: 206, body: SENT });
    assert.deepEqual([text, headers['x-error']], ['', '502 json_response_invalid']);
});

test('the callback may return a new value, and wrong arguments name the fix', async () => {
    const rows = [
        ['q, async (v) => [v.id, typeof v.id]', /^\[1234567890123456789,"number"\]$/],
        ['q, (v) => (v.n = 1)', /returned a number: return an object/],
        ['q, () => null', /returned null/],
        ['q, () => new Response()', /cannot respond/],
        ['Promise.resolve(q), () => {}', /takes a Request.*Promise/],
        ['q, (v) => v.meta = {}', /changed the value and returned a part of it/],
        ['q, (v) => (v.meta = {}, { data: v.meta })', /^{"data":{}}$/],
        ['q', /takes a function or { remove/],
        ['q, { remove: ["NAME"], rename: { id: "ID" }, set: { "a\\\\.b": 2n ** 64n }, add: { secret: 2 } }', /^{"ID":1234567890123456789,"secret":1,"a.b":18446744073709551616}$/],
        ['q, { delete: ["a"] }', /no edit "delete"/],
        ['q, { remove: "a" }', /list of paths/],
        ...['""', '"a."', '".a"', '"a..b"', '"a.*"'].map((path) => [`q, { remove: [${path}] }`, /is not a path/]),
        ['q, { set: { tenant: undefined } }', /cannot set "tenant"/],
        ['q, () => {}, { otherTypes: true }', /only option/],
    ];
    await serve('calls', `export default { fetch: (q) => [${rows.map(([args]) => `() => editJson(${args})`)}][q.headers.get("row")]()
        .then((edited) => edited.text(), String).then((text) => new Response(text)) };`, {});
    for (const [row, [, expected]] of rows.entries()) assert.match((await post('calls', { row }, SENT)).text, expected);
});

for (const form of BY_PATH) {
    test(`${form}: paths edit each event as it arrives, and a broken event aborts the stream`, async () => {
        next = { headers: { 'content-type': 'text/event-stream' }, body: `id: 1\ndata: ${SENT}\n\ndata: {"secret"`, isEndless: true };
        const arrived = once(upstream, 'request');
        const [events] = await once(http.get(`${gateway.proxyUrl}/${form}-paths`).on('error', () => {}), 'response');
        const [, sending] = await arrived;
        assert.equal(String(await once(events, 'data')), `id: 1\ndata: ${EDITED}\n\n`);
        sending.write(':2}\n\ndata: [DONE]\n\n');
        assert.equal(String(await once(events, 'data')), 'data: {}\n\ndata: [DONE]\n\n');
        sending.write('data: {"secret":NaN}\n\n');
        events.on('data', (data) => assert.fail(String(data)));
        await Promise.all([once(events, 'error'), once(sending, 'close')]);
        const whole = await get(`${form}-paths`, { headers: { 'content-type': 'text/event-stream', 'content-encoding': 'gzip' }, body: gzipSync(`data: ${SENT}\n\ndata: ${SENT}`) });
        assert.equal(whole.text, `data: ${EDITED}\n\ndata: ${EDITED}`);
    });
}

test('a callback changes only what it was asked to, whether or not it has read a large member', async () => {
    const rest = '"rank":{"907":9,"15":7.0,"340":2},"price":75.00,"id":1234567890123456789';
    const list = (fill) => `[{"n":1,"p":1.10,"by":{"9":1,"8":2}},{"n":2,"p":2.50,"id":9007199254740993,"by":{"8":1,"9":2},"pad":"${fill}"}]`;
    const rows = [
        ['(v) => delete v.cost', (items) => `{${rest},"data":{"items":${items}}}`],
        ['(v) => { delete v.cost; JSON.stringify(v); }', (items) => `{${rest},"data":{"items":${items}}}`],
        ['({ cost, ...v }) => ({ v })', (items) => `{"v":{${rest},"data":{"items":${items}}}}`],
        ['(v) => v.data', (items) => `{"items":${items}}`],
        ['(v) => [Object.freeze(v.data).items.length, Object.isFrozen(v.data), v.data]', (items) => `[2,true,{"items":${items}}]`],
        ['(v) => ({ b: v.data.items.toReversed().map(({ p, by }) => ({ p, by })) })', () => '{"b":[{"p":2.50,"by":{"8":1,"9":2}},{"p":1.10,"by":{"9":1,"8":2}}]}'],
        ['async (v) => { await null; v.data = v.cost; v.rank[1] = 0; delete v.rank[15]; }', () => '{"cost":1,"rank":{"907":9,"340":2,"1":0},"price":75.00,"id":1234567890123456789,"data":1}'],
        ['(v) => v.data.items.reverse()', () => 'TypeError'],
    ];
    await serve('exact', `const edits = [${rows.map(([edit]) => edit)}];
        export default { fetch: (q) => editJson(q, edits[q.headers.get("row")]).then((edited) => new Response(edited.body), (e) => new Response(e.name)) };`, {});
    for (const items of [list(''), list('x'.repeat(600))]) {
        const body = `{"cost":1,${rest},"data":{"items":"${'y'.repeat(600)}","items":${items}}}`.replace(items.length < 600 ? /y+/ : /^/, '');
        for (const [row, [edit, expected]] of rows.entries()) {
            const { text } = await post('exact', { row }, body);
            // A member that was not read keeps its repeated names too.
            assert.equal(row === 0 && items.length > 600 ? text.replace(/"items":"y+",/, '') : text, expected(items), edit);
        }
    }
});

test('a value stays readable after its request', async () => {
    await serve('kept', `let kept; export default { fetch: async (q) => kept ? Response.json(kept.list.length) : new Response((await editJson(q, (v) => void (kept = v))).body) };`, {});
    const body = `{"list":[${Array(300).fill('1.0')}]}`;
    assert.equal((await post('kept', {}, body)).text, body);
    assert.equal((await post('kept', {}, body)).text, '300');
});

test('a callback that fails on an error keeps its status, and the errors of the gateway are not edited', async () => {
    const head = headOf('(v) => { for (const item of v.items) delete item.cost; }');
    await gateway.put('service', { name: 'down', urls: [`http://127.0.0.1:${await freePort()}`] });
    await serve('loop', MIDDLEWARE, undefined, head);
    await serve('down', MIDDLEWARE, { service: 'down' }, head);
    const expired = await get('loop', { status: 401, headers: { 'www-authenticate': 'Bearer' }, body: SENT });
    assert.deepEqual([expired.status, expired.headers['www-authenticate'], expired.json.code], [401, 'Bearer', 'json_response_invalid']);
    await gateway.logged('whose body is withheld');
    const down = await get('down', {});
    assert.deepEqual([down.status, /^upstream_/.test(down.json.code)], [502, true]);
});

test('otherTypes rejects the responses that it does not list', async () => {
    const head = 'import { editJson } from "dgate"; const edit = (m) => editJson(m, { remove: ["secret"] }, { otherTypes: ["image/*"] });';
    const typed = (type, status) => ({ status, headers: { 'content-type': type }, body: 'secret' });
    for (const form of BY_PATH) {
        await serve('strict', FORMS[form], undefined, head);
        assert.equal((await get('strict', typed('image/png'))).text, 'secret');
        assert.equal((await get('strict', typed('text/html'), { method: 'HEAD' })).status, 200);
        for (const [sent, expected] of [[200, 502], [404, 404]]) {
            const { status, json } = await get('strict', typed('text/html', sent));
            assert.deepEqual([status, json.code], [expected, 'json_response_invalid'], form);
        }
    }
});

test('a large body does not meet the CPU limit, even without the burst allowance', async () => {
    const items = `[${Array.from({ length: 40_000 }, (_, i) => `{"id":${1234567890123456789n + (BigInt(i) << 22n)},"name":"Customer ${i}","tags":["a","b"]}`)}]`;
    await gateway.module('large', headOf('(v) => { v.secret = v.items.length; }') + FUNCTIONS, { moduleType: 'javascript', limits: { cpu: '100ms' } });
    await gateway.put('route', { name: 'large', paths: ['/large'], methods: ['*'], modules: ['large'], service: 'up' });
    assert.equal((await post('large', {}, `{"secret":1,"items":${items}}`)).status, 204);
    assert.ok(received.text === `{"secret":40000,"items":${items}}`);
});

test('Response.json() keeps the long numbers that json() has read', async () => {
    const url = `http://127.0.0.1:${upstream.address().port}`;
    await serve('standard', `export default { async fetch(q) {
        const [{ id }, theirs] = [await q.json(), await (await fetch("${url}")).json()];
        return Response.json([id, theirs.id, typeof id]);
    } };`, {});
    for (const start of ['{', '\ufeff{"é":0,', PADDING]) {
        next = { body: `${start}"id":9007199254740993}` };
        const { text } = await gateway.proxy('/standard', { method: 'POST', body: SENT.replace('{', start) });
        assert.equal(text, '[1234567890123456789,9007199254740993,"number"]');
    }
});
