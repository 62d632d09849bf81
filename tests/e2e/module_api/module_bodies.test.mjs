// Bodies that modules read and change, and what the fields of the message say of them.
import assert from 'node:assert/strict';
import http from 'node:http';
import test, { after, before } from 'node:test';
import zlib from 'node:zlib';
import { Gateway } from '../lib/gateway.mjs';

const TEXT = JSON.stringify({ name: 'a body', list: Array.from({ length: 5000 }, (_, i) => i) });
const CODERS = {
    gzip: zlib.gzipSync, deflate: zlib.deflateSync, br: zlib.brotliCompressSync, 'br,gzip': (text) => zlib.gzipSync(zlib.brotliCompressSync(text)),
    zstd: (text) => { // a raw block in a frame that tells its size (RFC 8878 section 3.1)
        const sizes = Buffer.alloc(7);
        sizes.writeUInt32LE(text.length, 0);
        sizes.writeUIntLE((text.length << 3) | 1, 4, 3);
        return Buffer.concat([Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 0xa0]), sizes, Buffer.from(text)]);
    },
};
const DESCRIPTION = {
    ETag: '"old"', 'Last-Modified': 'Tue, 01 Jan 2030 00:00:00 GMT', 'Accept-Ranges': 'bytes', Digest: 'sha-256=x',
    'Repr-Digest': 'sha-256=:x:', 'Content-Digest': 'sha-256=:x:', 'Content-MD5': 'x',
};

let gateway;
let upstream;
const seen = [];

// The path says how it answers: /gzip compresses whatever was asked for, /part gives a part.
function answer(req, res) {
    const chunks = [];
    req.on('data', (c) => chunks.push(c));
    req.on('end', () => {
        seen.push({ method: req.method, headers: req.headers, body: Buffer.concat(chunks) });
        const how = req.url.split('/').pop();
        if (req.headers['if-none-match'] === '"old"') {
            res.writeHead(304, { ETag: '"old"' }).end();
        } else if (how === 'none') {
            res.writeHead(204, { 'X-Up': '1' }).end();
        } else if (how === 'part' || req.headers.range !== undefined) {
            res.writeHead(206, { ...DESCRIPTION, 'Content-Range': `bytes 0-9/${TEXT.length}`, 'Content-Length': 10 });
            res.end(TEXT.slice(0, 10));
        } else if (how === 'whole') {
            res.writeHead(206, { 'Content-Range': `bytes 0-${TEXT.length - 1}/${TEXT.length}` }).end(TEXT);
        } else {
            const coder = CODERS[how];
            const body = coder === undefined ? Buffer.from(TEXT) : coder(TEXT);
            res.writeHead(200, { ...DESCRIPTION, 'Content-Type': 'application/json', 'Content-Length': body.length, ...(coder && { 'Content-Encoding': how }) });
            res.end(body);
        }
    });
}

before(async () => {
    upstream = http.createServer(answer);
    await new Promise((done) => upstream.listen(0, '127.0.0.1', done));
    gateway = await new Gateway({ workers: 1 }).start();
    await gateway.put('service', { name: 'up', urls: [`http://127.0.0.1:${upstream.address().port}`] });
});

after(async () => {
    await gateway?.remove();
    upstream?.closeAllConnections();
    upstream?.close();
});

let count = 0;
async function route(source, moduleType = 'typescript') {
    const name = `b${++count}`;
    await gateway.module(name, source, { moduleType });
    await gateway.put('route', { name, paths: [`/${name}/*`], methods: ['*'], service: 'up', modules: [name] });
    return `/${name}`;
}

const revise = (how) => `export const responseModifier = async (ctx: any) => { const u = ctx.upstream(); ${how} };`;
const script = (how) => `function responseModifier(ctx, res) { ${how} }`;
const UPPER = 'new TransformStream({ transform(c: any, t: any) { t.enqueue(new TextEncoder().encode(new TextDecoder().decode(c).toUpperCase())); } })';

test('a body that a module makes loses what described the old one', async () => {
    for (const [source, type] of [
        [revise('u.writeBody("new");')],
        [revise('u.writeJson("new");')],
        [revise('await u.readBody(); u.writeBody("new");')],
        [revise('u.setBody(new Response("new").body);')],
        [revise('return new Response("new", u);')],
        [revise('return new Response("new", { headers: u.headers });')],
        [revise('return new Response(new Response("new").body, u);')],
        [script('res.body = "new";'), 'javascript'],
        [script('ctx.write("new");'), 'javascript'],
        [script('ctx.response = { ...ctx.response, body: "new" };'), 'javascript'],
    ]) {
        const path = await route(source, type);
        for (const how of ['plain', 'gzip', 'br', 'part']) {
            const got = await gateway.proxy(`${path}/${how}`, { headers: { 'Accept-Encoding': 'gzip, br' } });
            const seesPart = how === 'part' && /read|\.\.\.ctx/.test(source);
            assert.equal(got.status, seesPart ? 502 : 200, `${source} ${how} ${got.text}`);
            if (seesPart) continue;
            assert.match(got.text, /^"?new"?$/, source);
            for (const name of [...Object.keys(DESCRIPTION), 'Content-Encoding', 'Content-Range'])
                assert.equal(got.headers[name.toLowerCase()], undefined, `${source} ${how}: ${name}`);
        }
    }
});

test('what a module says of its own body stays, whenever it says it', async () => {
    for (const source of [
        revise('u.headers.set("ETag", "\\"new\\""); u.headers.set("Last-Modified", u.headers.get("Last-Modified")); u.writeBody("x");'),
        revise('const old = u.headers.get("Last-Modified"); u.writeBody("x"); u.headers.set("ETag", "\\"new\\""); u.headers.set("Last-Modified", old);'),
    ]) {
        const got = await gateway.proxy(`${await route(source)}/plain`);
        assert.equal(got.headers.etag, '"new"');
        assert.equal(got.headers['last-modified'], DESCRIPTION['Last-Modified']);
        assert.equal(got.headers.digest, undefined);
    }
    const packed = `Uint8Array.of(${[...zlib.gzipSync('mine')].join()})`;
    for (const source of [revise(`u.headers.set("Content-Encoding", "gzip"); u.writeBody(${packed});`), revise(`return new Response(${packed}, { headers: { "Content-Encoding": "gzip" } });`)]) {
        const got = await gateway.proxy(`${await route(source)}/gzip`);
        assert.equal(got.headers['content-encoding'], 'gzip');
        assert.equal(zlib.gunzipSync(got.bytes).toString(), 'mine');
    }
});

test('modules read bodies without their coding', async () => {
    for (const [source, type, expected] of [
        [revise('u.writeBody((await u.readJson()).name);'), 'typescript', 'a body'],
        [revise('u.writeBody(new TextDecoder().decode(await u.readBody()));'), 'typescript', TEXT],
        [script('res.body = JSON.parse(res.body).name;'), 'javascript', 'a body'],
        [revise(`u.setBody(u.body.pipeThrough(${UPPER}));`), 'typescript', TEXT.toUpperCase()],
        [revise(`return new Response(u.body.pipeThrough(${UPPER}), u);`), 'typescript', TEXT.toUpperCase()],
        [revise('return new Response(u.body);'), 'typescript', TEXT],
    ]) {
        const path = await route(source, type);
        for (const how of ['plain', ...Object.keys(CODERS)]) {
            const got = await gateway.proxy(`${path}/${how}`, { headers: { 'Accept-Encoding': 'gzip, deflate, br, x-own' } });
            assert.equal(got.status, 200, `${source} ${how}: ${got.text}`);
            assert.equal(got.text, expected, `${source} ${how}`);
            assert.equal(got.headers['content-encoding'], undefined);
            assert.doesNotMatch(seen.at(-1).headers['accept-encoding'], /x-own/);
        }
    }
});

test('a body that is only looked at, read or given back goes as it came', async () => {
    for (const [source, type] of [
        [revise('u.body; u.headers.set("X-Seen", "1");')],
        [revise('u.headers.set("X-Seen", String(u.body !== null && 1));')],
        [revise('u.setBody(u.body); u.headers.set("X-Seen", "1");')],
        [revise('const r = new Response(u.body, u); r.headers.set("X-Seen", "1"); return r;')],
        [revise('await u.readJson(); u.headers.set("X-Seen", "1");')],
        [script('const { name } = JSON.parse(res.body); res.headers["X-Seen"] = name && "1";'), 'javascript'],
    ]) {
        const path = await route(source, type);
        for (const how of ['plain', 'gzip']) {
            const got = await gateway.proxy(`${path}/${how}`);
            assert.equal(got.status, 200, `${source} ${got.text}`);
            assert.equal((how === 'gzip' ? zlib.gunzipSync(got.bytes) : got.bytes).toString(), TEXT, source);
            assert.equal(got.headers['x-seen'], '1');
            assert.equal(got.headers['content-encoding'], how === 'gzip' ? 'gzip' : undefined);
            for (const [name, value] of Object.entries(DESCRIPTION)) assert.equal(got.headers[name.toLowerCase()], value, source);
        }
    }
    const same = await gateway.proxy(`${await route(revise('u.writeBody(await u.readBody());'))}/plain`);
    assert.equal(same.headers.etag, '"old"');
});

test('where there cannot be a body, a function ends that reads it', async () => {
    const readers = [
        [revise('u.headers.set("X-Before", "1"); const a = await u.readJson(); u.headers.set("X-After", "1"); u.writeJson(a.name);')],
        [revise('u.headers.set("X-Before", "1"); try { await u.readBody(); } catch { u.status(599); } u.headers.set("X-After", "1");')],
        [revise('await null; u.headers.set("X-Before", "1"); await Promise.all([u.readBody(), null]); u.headers.set("X-After", "1");')],
        [revise(`u.headers.set("X-Before", "1"); u.setBody(u.body.pipeThrough(${UPPER})); u.headers.set("X-After", "1");`)],
        ['export const responseModifier = (ctx: any) => { const u = ctx.upstream(); u.headers.set("X-Before", "1"); u.setBody(u.body.pipeThrough(null)); u.headers.set("X-After", "1"); };'],
        [script('res.headers["X-Before"] = "1"; res.body = JSON.parse(res.body).name; res.headers["X-After"] = "1";'), 'javascript'],
        [`async ${script('await null; res.headers["X-Before"] = "1"; res.body = res.body + "!"; res.headers["X-After"] = "1";')}`, 'javascript'],
    ];
    for (const [source, type] of readers) {
        const path = await route(source, type);
        for (const [method, how, status] of [['HEAD', 'plain', 200], ['DELETE', 'none', 204]]) {
            const got = await gateway.proxy(`${path}/${how}`, { method });
            assert.equal(got.status, status, `${source} ${method} ${got.text}`);
            assert.equal(got.headers['x-before'], '1', source);
            assert.equal(got.headers['x-after'], undefined, source);
        }
    }
    // What is wrong with a module is still told.
    const broken = await route(revise('u.headers.set("X-Before", "1"); throw new Error("boom");'));
    assert.equal((await gateway.proxy(`${broken}/plain`, { method: 'HEAD' })).status, 502);
    // The next function goes on.
    await gateway.module('ends', revise('await u.readBody(); u.headers.set("X-After", "1");'));
    await gateway.module('next', revise('u.headers.set("X-Next", "1");'));
    await gateway.put('route', { name: 'chain', paths: ['/chain/*'], methods: ['*'], service: 'up', modules: ['next', 'ends'] });
    const got = await gateway.proxy('/chain/none');
    assert.deepEqual([got.status, got.headers['x-next'], got.headers['x-after'], got.headers['x-up']], [204, '1', undefined, '1']);
});

test('upstreams are not asked for what only the client can answer', async () => {
    const sent = { 'If-None-Match': '"old"', 'If-Modified-Since': DESCRIPTION['Last-Modified'], Range: 'bytes=0-9', 'If-Range': '"old"', 'If-Match': '"m"', 'If-Unmodified-Since': DESCRIPTION['Last-Modified'] };
    const path = await route(revise('u.writeBody((await u.readJson()).name);'));
    for (const method of ['GET', 'HEAD']) {
        const got = await gateway.proxy(`${path}/plain`, { method, headers: sent });
        assert.equal(got.status, 200);
        const { headers } = seen.at(-1);
        for (const name of ['if-none-match', 'if-modified-since', 'range', 'if-range']) assert.equal(headers[name], undefined);
        assert.equal(headers['if-match'], '"m"');
        assert.equal(headers['if-unmodified-since'], DESCRIPTION['Last-Modified']);
    }
    await gateway.proxy(`${path}/none`, { method: 'PUT', headers: { 'If-None-Match': '*' }, body: 'x' });
    assert.equal(seen.at(-1).headers['if-none-match'], '*');
    // A module may ask for a part itself, and make something whole of it.
    const own = await route(`export const requestModifier = (ctx: any) => { ctx.request().headers.set("Range", "bytes=0-9"); };
        ${revise('u.writeBody("<" + new TextDecoder().decode(await u.readBody()) + ">");')}`);
    const part = await gateway.proxy(`${own}/plain`, { headers: { Range: 'bytes=5-6' } });
    assert.deepEqual([part.status, part.text, part.headers['content-range']], [200, `<${TEXT.slice(0, 10)}>`, undefined]);
    // Modules that leave bodies alone leave these alone, too.
    const plain = await route(revise('u.headers.set("X-Seen", "1");'));
    assert.equal((await gateway.proxy(`${plain}/plain`, { headers: { 'If-None-Match': '"old"' } })).status, 304);
    assert.equal((await gateway.proxy(`${plain}/plain`, { headers: { Range: 'bytes=0-9' } })).status, 206);
    const whole = await route(revise(`u.setBody(u.body.pipeThrough(${UPPER}));`));
    assert.equal((await gateway.proxy(`${whole}/whole`)).status, 200);
    assert.equal((await gateway.proxy(`${whole}/part`)).status, 502);
    assert.equal((await gateway.proxy(`${whole}/plain`, { headers: { Range: 'bytes=0-9' } })).text, TEXT.toUpperCase());
});

test('a request body that a module makes loses what described the old one', async () => {
    const packed = zlib.gzipSync(TEXT);
    const headers = { 'Content-Encoding': 'gzip', 'Repr-Digest': 'sha-256=:x:', 'X-Other': '1' };
    for (const [source, type, expected] of [
        ['export const requestModifier = (ctx: any) => { ctx.request().writeJson({ open: 1 }); };', 'typescript', '{"open":1}'],
        ['export const requestModifier = (ctx: any) => { ctx.request().writeBody(ctx.request().readJson().name); };', 'typescript', 'a body'],
        ['function requestModifier(ctx) { ctx.request.body = ctx.request.body.slice(0, 5); }', 'javascript', TEXT.slice(0, 5)],
    ]) {
        const got = await gateway.proxy(`${await route(source, type)}/none`, { method: 'POST', headers, body: packed });
        assert.equal(got.status, 204, got.text);
        const { headers: told, body } = seen.at(-1);
        assert.equal(body.toString(), expected);
        assert.deepEqual([told['content-encoding'], told['repr-digest'], told['x-other']], [undefined, undefined, '1']);
    }
    for (const how of ['ctx.request().readJson();', 'ctx.request().writeBody(ctx.request().readBody());']) {
        await gateway.proxy(`${await route(`export const requestModifier = (ctx: any) => { ${how} };`)}/none`, { method: 'POST', headers, body: packed });
        assert.equal(seen.at(-1).headers['content-encoding'], 'gzip');
        assert.deepEqual(seen.at(-1).body, packed);
    }
});
