// The Node.js library (js/node), process, timers and console. Each case runs in DGate and in Node.js, which must agree,
// unless it states its result.
import assert from 'node:assert/strict';
import { generateKeyPairSync, publicEncrypt } from 'node:crypto';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { createServer } from 'node:http';
import test, { after, before } from 'node:test';
import { brotliCompressSync, deflateRawSync, deflateSync, gzipSync } from 'node:zlib';
import { TestCa } from '../lib/certificates.mjs';
import { freePort, Gateway } from '../lib/gateway.mjs';

const upstream = createServer(async (request, response) => {
    if (request.url === '/never') return;
    if (request.url === '/cut') return response.write('part', () => setTimeout(() => response.destroy(), 50));
    if (request.url === '/moved') return response.writeHead(302, 'Elsewhere', { Location: '/', 'Set-Cookie': ['a=1', 'b=2'] }).end();
    const { method, url, headers } = request;
    const body = Buffer.concat(await request.toArray().catch(() => [])).toString();
    response.end(JSON.stringify([method, url, body, headers.authorization, headers['x-list'], headers['content-length']]));
});
await once(upstream.listen(0, '127.0.0.1'), 'listening');

const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 });
const ca = new TestCa();
const leaf = ca.issue(['a.test', '*.w.test', '::1', 'spiffe://a/b']);
const odd = ca.run('req', '-x509', '-key', 'ca.key', '-utf8', '-subj', '/O=é, x/OU=a/OU=b', '-addext', 'extendedKeyUsage=serverAuth',
    '-addext', 'subjectAltName=email:a@b.test,otherName:msUPN;UTF8:u\\"x', '-addext', 'authorityInfoAccess=OCSP;URI:http://o.test');
rmSync(ca.dir, { recursive: true });
const GIVEN = {
    certificates: [leaf.cert, ca.cert, odd],
    key: leaf.key,
    url: `http://127.0.0.1:${upstream.address().port}`,
    closed: `http://127.0.0.1:${await freePort()}`,
    rsa: rsa.privateKey.export({ type: 'pkcs8', format: 'pem' }),
    sealed: publicEncrypt({ key: rsa.publicKey, oaepHash: 'sha256' }, Buffer.from('secret')).toString('base64'),
    packed: [gzipSync, deflateSync, deflateRawSync, brotliCompressSync].map((pack) => pack('text').toString('base64')),
    bomb: gzipSync(Buffer.alloc(4000000)).toString('base64'),
};

const IMPORTS = `import assert from "node:assert";
import { isAscii, isUtf8 } from "node:buffer";
import crypto from "node:crypto";
import channels from "node:diagnostics_channel";
import events, { EventEmitter, once } from "node:events";
import http from "node:http";
import https from "node:https";
import os from "node:os";
import path from "node:path";
import querystring from "node:querystring";
import Stream, { Readable, Writable } from "node:stream";
import { buffer, json, text } from "node:stream/consumers";
import { StringDecoder } from "node:string_decoder";
import timers from "node:timers/promises";
import url from "node:url";
import util from "node:util";
import * as zlib from "node:zlib";
const given = ${JSON.stringify(GIVEN)};
const codeOf = (f) => { try { f(); return "no error"; } catch (error) { return error.code ?? error.name; } };
const messageOf = (f) => { try { f(); } catch (error) { return error.message; } };
const failureOf = (promise) => promise.then(() => "no error", (error) => error.code ?? error.name);
const responseOf = async (request) => (await once(request, "response"))[0];`;

const CASES = {
    assert: `return [() => assert(0), () => assert.strict.equal(1, "1"), () => assert.deepStrictEqual(new Map([[1, 2]]), new Map([[1, 3]])),
        () => assert.deepStrictEqual({ a: 1, b: 2 }, { b: 2, a: 1 }), () => assert.throws(() => null.a, TypeError)].map(codeOf);`,
    'path, querystring and os': `return [path.join("a", "../b\\\\c", "d.txt"), path.resolve("/a", "b"), path.parse("/a/b.c"), path.posix.relative("/a/b", "/a/c"),
        querystring.parse("a=1&a=%C3%A9+b&c&__proto__=d&e=%"), querystring.stringify({ a: [1, "é b"], c: null }), os.EOL, os.platform(), os.arch(), process.arch];`,
    'the legacy URL functions': `return [url.parse("http://u:p@A.example:81/a b?c=1&c=2#d", true), url.parse("/a?b").query, url.resolve("http://a/b/c", "../d"),
        url.format({ protocol: "https", host: "a", query: { b: "c d" } }), url.fileURLToPath("file:///a%20b"), url.pathToFileURL("/a b").href];`,
    inspect: `const cycle = { n: 1n, set: new Set(["a"]), bytes: Buffer.from("a"), deep: { a: { b: { c: 1 } } }, own: { [util.inspect.custom]: () => "mine" } };
        cycle.self = cycle;
        return [util.inspect(cycle), util.inspect(new Map([[1, new Uint8Array(1)]])), util.inspect(new (class A { b = new Date(0); })()),
            util.isDeepStrictEqual([1], ["1"]), util.stripVTControlCharacters("\\x1b[1ma")];`,
    events: `const emitter = new EventEmitter(), seen = [], controller = new AbortController();
        const aborted = failureOf(once(emitter, "a", { signal: controller.signal })), failed = failureOf(once(emitter, "b"));
        controller.abort();
        emitter.on(events.errorMonitor, (error) => seen.push(error.name)).emit("error", new RangeError());
        return [await aborted, await failed, seen, emitter.listenerCount("a"), emitter.listenerCount("error"),
            await failureOf(once(emitter, "a", { signal: controller.signal })), (await once(AbortSignal.timeout(1), "abort").then(([e]) => [e, timers.setTimeout(1)]))[0].type];`,
    'comparing URLs, keys and causes': `const makers = [(x) => new URL("http://" + x), (x) => crypto.createSecretKey(Buffer.from(x)), (cause) => new Error("e", { cause })];
        const within = (value) => { const outer = { list: [new Map([[1, value]])] }; return Object.assign(outer, { outer }); };
        return makers.flatMap((make) => ["a", "b"].map((x) => [util.isDeepStrictEqual(within(make("a")), within(make(x))), codeOf(() => assert.notDeepEqual(make("a"), make(x)))]));`,
    'format, isPromise and path.format': `return [util.format("%s", { a: 1 }, new Map([[1, "x"]]), { secret: 1, [util.inspect.custom]: () => "hidden" }), util.format("%s %d", "a", 1, "b"), util.format("%%"),
        util.format("%j %i", "a", "1px"), [{ then() {}, catch() {} }, (async () => 1)()].map(util.types.isPromise), ["b", ".b", ""].map((ext) => path.format({ name: "a", ext }))];`,
    'a Uint8Array in place of a Buffer': `const decoder = new StringDecoder(), bytes = new Uint8Array([0, 0xe2, 0x82, 0xac, 65]), euro = Buffer.from("€"), target = new Uint8Array(4);
        return [decoder.write(bytes.subarray(1, 3)), decoder.write(bytes.subarray(3)), decoder.end(bytes.subarray(4)), euro.equals(bytes.subarray(1, 4)),
            euro.includes(bytes.subarray(2, 4)), euro.copy(target.subarray(1)), [...target]];`,
    'options of events': `const emitter = new (class extends EventEmitter {})({ captureRejections: true }), reject = async (error) => { throw error; }, seen = [];
        const values = events.on(emitter, "value", { close: ["end"] });
        emitter.emit("value", 1); emitter.emit("end");
        for await (const value of values) seen.push(value);
        const count = emitter.once("a", reject).on("a", () => {}).listenerCount("a", reject), caught = once(emitter, "error");
        emitter.emit("a", "why");
        return [seen, count, await caught, emitter.listenerCount("a"), new Readable() instanceof EventEmitter, events === EventEmitter];`,
    'events.on() yields the events before a failure': `const emitter = Object.assign(new EventEmitter(), { pause: () => seen.push("pause"), resume: () => seen.push("resume") }), seen = [];
        const values = events.on(emitter, "a", { highWaterMark: 1 });
        emitter.emit("a", 1); emitter.emit("a", 2); emitter.emit("error", new RangeError());
        try { for await (const value of values) seen.push(value); } catch (error) { seen.push(error.name); }
        return [seen, emitter.listenerCount("a"), codeOf(() => events.on(emitter, "a", { signal: AbortSignal.abort() }))];`,
    'the default export of stream, and the strategy of toWeb()': `const sizes = [], strategy = { highWaterMark: 9, size: (chunk) => sizes.push(chunk) };
        const web = Readable.toWeb(Readable.from(["a"]), { strategy });
        while (sizes.length === 0) await timers.setTimeout(1);
        return [new Writable() instanceof Stream, Stream === Readable, await text(web)];`,
    'timer objects': `const seen = [], wait = () => timers.setTimeout(20);
        const again = setTimeout(() => seen.push("again"), 1), closed = setTimeout(() => seen.push("closed"), 1);
        clearTimeout(closed); closed.refresh();
        clearTimeout(+setTimeout(() => seen.push("number"), 1));
        await wait(); again.refresh(); await wait();
        return [seen, again.hasRef(), again.unref().hasRef()];`,
    'timers/promises': `let ticks = 0;
        for await (const step of timers.setInterval(1, 2)) if ((ticks += step) > 4) break;
        return [ticks, await timers.setImmediate("a"), await util.promisify(setTimeout)(1, "b"), await failureOf(timers.setTimeout(60000, 0, { signal: AbortSignal.timeout(1) }))];`,
    diagnostics_channel: `const tracing = channels.tracingChannel("work"), seen = [];
        const note = (message, name) => seen.push([name, message.result, message.error?.name]);
        tracing.subscribe({ start: note, end: note, asyncStart: note, asyncEnd: note, error: note });
        tracing.traceSync(() => 1, {});
        await failureOf(tracing.tracePromise(async () => null.a, {}));
        await new Promise((done) => tracing.traceCallback((callback) => setTimeout(callback, 1, null, 3), 0, {}, null, done));
        return [seen, channels.hasSubscribers("tracing:work:end"), channels.unsubscribe("tracing:work:end", note), channels.hasSubscribers("other")];`,
    'zlib functions': `const [gzip, deflate, raw, br] = given.packed.map((data) => Buffer.from(data, "base64")), large = crypto.randomBytes(200000);
        return [[zlib.gunzipSync(gzip), zlib.inflateSync(deflate), zlib.inflateRawSync(raw), zlib.brotliDecompressSync(br), zlib.unzipSync(gzip), zlib.unzipSync(deflate),
            await util.promisify(zlib.inflate)(await util.promisify(zlib.deflate)("", { level: 9 })), zlib.gunzipSync(gzip.subarray(0, -4), { finishFlush: zlib.constants.Z_SYNC_FLUSH })].map(String),
            zlib.brotliDecompressSync(zlib.brotliCompressSync(large)).equals(large), zlib.gunzipSync(zlib.gzipSync(large)).equals(large),
            [() => zlib.inflateSync(raw), () => zlib.inflateRawSync(deflate), () => zlib.gunzipSync(deflate), () => zlib.gunzipSync(gzip.subarray(0, -4)), () => zlib.gunzipSync(""),
                () => zlib.gunzipSync(Buffer.from(given.bomb, "base64"), { maxOutputLength: 100000 })].map(codeOf)];`,
    'zlib streams': `const bomb = zlib.createGunzip().end(Buffer.from(given.bomb, "base64")), open = zlib.createDeflate();
        await once(bomb, "readable");
        const isPaused = bomb.readableLength < 200000;
        open.write("early");
        await new Promise((done) => open.flush(done));
        return [isPaused, (await buffer(bomb)).length, String(zlib.inflateSync(open.read(), { finishFlush: 2 })),
            await text(Readable.from(["a", "b"]).pipe(zlib.createBrotliCompress()).pipe(new zlib.BrotliDecompress())), await failureOf(text(zlib.createGunzip().end("not gzip")))];`,
    'zlib options': `const data = Array.from({ length: 3000 }, (_, i) => "item " + ((i * i) % 977)).join(), dictionary = Buffer.from("hello");
        const shapeOf = (options) => { const packed = zlib.deflateSync(data, options); return [packed.toString("hex", 0, 2), packed.length >> 12, String(zlib.inflateSync(packed)) === data]; };
        const known = zlib.deflateSync("hello", { dictionary }), { buffer, engine } = zlib.inflateSync(Buffer.concat([zlib.deflateSync("a"), dictionary]), { info: true });
        return [[{ level: 0 }, { level: 1 }, { level: 9 }, { strategy: 2 }, { windowBits: 8 }].map(shapeOf), String(zlib.inflateSync(known, { dictionary })), String(buffer), engine.bytesWritten,
            [{ level: 10 }, { level: "1" }, { memLevel: 0 }, { maxOutputLength: 0 }, { dictionary: "a" }].map((options) => codeOf(() => zlib.deflateSync("a", options))),
            [() => zlib.inflateSync(known), () => zlib.inflateSync(zlib.deflateSync(data), { windowBits: 9 }), () => zlib.brotliCompressSync("a", { params: { 99: 1 } }), () => zlib.brotliDecompressSync("garbage here")].map(codeOf),
            [zlib.gzipSync("b"), Buffer.alloc(2), dictionary].map((tail) => messageOf(() => assert.fail(String(zlib.unzipSync(Buffer.concat([zlib.gzipSync("a"), tail])))))),
            [[0, 22], [11, 10]].map(([quality, window]) => zlib.brotliCompressSync(data.slice(0, 2000), { params: { 1: quality, 2: window } })).map((packed) => [packed[0] & 15, packed.length >> 8])];`,
    'zlib flush modes and reset': `const stream = zlib.createDeflateRaw(), seen = [];
        for (const isReset of [false, false, true]) {
            if (isReset) stream.reset();
            stream.write("Hello");
            await new Promise((done) => stream.flush(zlib.constants.Z_SYNC_FLUSH, done));
            seen.push(stream.read().toString("hex"));
        }
        return [seen, stream.bytesWritten];`,
    'zstd, crc32 and unsupported options of zlib': [`const { ZSTD_c_compressionLevel: level, ZSTD_c_checksumFlag: checksum, ZSTD_c_searchLog: search, BROTLI_PARAM_LGBLOCK: block } = zlib.constants;
        const frames = [zlib.zstdCompressSync("a"), zlib.zstdCompressSync("b", { params: { [level]: 19, [checksum]: 1 } })], large = crypto.randomBytes(100000);
        return [String(zlib.zstdDecompressSync(Buffer.concat(frames))), frames[1].length - frames[0].length, zlib.crc32("b", zlib.crc32("a")), codeOf(() => zlib.zstdDecompressSync(frames[0].subarray(0, -1))),
            (await buffer(zlib.createZstdCompress().end(large).pipe(zlib.createZstdDecompress()))).equals(large),
            ...[() => zlib.gzipSync("a", { dictionary: large }), () => zlib.zstdCompressSync("a", { params: { [search]: 9 } }), () => zlib.brotliCompressSync("a", { params: { [block]: 24 } })]
                .map((f) => messageOf(f).split(" ")[3])];`, ['ab', 4, 0x9e83486d, 'Z_BUF_ERROR', true, 'dictionary', 'ZSTD_c_searchLog', 'BROTLI_PARAM_LGBLOCK']],
    'open zlib streams stay within the heap limit': [`const all = Array.from({ length: 12 }, () => zlib.createBrotliCompress({ params: { 1: 9 } }).on("error", () => {}));
        for (const stream of all) { stream.write("a"); stream.flush(); }
        const messages = all.map((stream) => stream.errored?.message ?? null);
        for (const stream of all) stream.destroy();
        return [messages[0], messages.at(-1)];`, [null, 'the open zlib streams exceed limits.module_heap_mb']],
    'copies and options of hashes': `const hash = crypto.createHash("sha256").update("a"), copy = hash.copy();
        return [copy.update("b").digest("hex"), hash.digest("hex"), codeOf(() => hash.copy()), codeOf(() => crypto.createHash("sha1", { outputLength: 3 })),
            crypto.createHmac("sha1", "6162", { encoding: "hex" }).digest("hex"), crypto.createCipheriv("aes-128-ecb", "00".repeat(16), null, { encoding: "hex" }).final("hex"),
            codeOf(() => crypto.sign("sha256", Buffer.from("a"), { key: given.key, dsaEncoding: "p1363" })), codeOf(() => crypto.scryptSync("a", "b", 8, { N: 16, cost: 32 }))];`,
    'key agreement': `const pairs = [0, 1].map(() => crypto.generateKeyPairSync("x25519")), agree = (a, b) => crypto.diffieHellman({ privateKey: a.privateKey, publicKey: b.publicKey });
        return ["prime256v1", "secp521r1"].map((curve) => {
            const [fixed, fresh] = [crypto.createECDH(curve).setPrivateKey("0102", "hex"), crypto.createECDH(curve)], point = fresh.generateKeys("hex", "compressed");
            return [fixed.getPrivateKey("hex"), fixed.computeSecret(fixed.getPublicKey(null, "hybrid"), null, "hex"), crypto.ECDH.convertKey(fixed.getPublicKey(), curve, null, "hex", "compressed"),
                fixed.computeSecret(point, "hex").equals(fresh.computeSecret(fixed.getPublicKey())),
                [() => fixed.computeSecret(fixed.getPublicKey().fill(1, 1)), () => fixed.setPrivateKey(Buffer.alloc(66, 255)), () => crypto.createECDH("none")].map(codeOf)];
        }).concat(agree(...pairs).equals(agree(...pairs.reverse())));`,
    X509Certificate: `const all = given.certificates.map((pem) => new crypto.X509Certificate(pem)), [leaf, ca] = all;
        return [all.map((c) => [c, c.subject, c.infoAccess, c.toLegacyObject(), new crypto.X509Certificate(c.raw).fingerprint, c.checkIssued(ca), c.verify(ca.publicKey), c.verify(leaf.publicKey),
                c.checkPrivateKey(crypto.createPrivateKey(given.key)), c.checkEmail("a@b.test")]),
            [["x.w.test"], ["x.w.test", { wildcards: false }], ["y.x.w.test"], ["y.x.w.test", { multiLabelWildcards: true }]].map((args) => leaf.checkHost(...args)), leaf.checkIP("::1"), leaf.checkIP("::2"),
            [() => leaf.checkIP("a"), () => leaf.checkHost("a.test\\0b"), () => leaf.verify(given.key), () => new crypto.X509Certificate(leaf.raw.subarray(1))].map(codeOf)];`,
    'isUtf8 and isAscii': `return ["a", "é", "€".repeat(30000), [0xc3], [0xc0, 0x80], [0xed, 0xa0, 0x80]].map((data) => [isUtf8(Buffer.from(data)), isAscii(Buffer.from(data))]).concat(codeOf(() => isUtf8("a")));`,
    MIMEType: `const type = new util.MIMEType('Text/HTML; Charset="a b"; x=1;x=2'), before = [type.essence, ...type.params];
        type.subtype = "X"; type.params.delete("x"); type.params.set("y", '"');
        return [before, type, type.params.get("x"), [() => new util.MIMEType("a"), () => (type.type = "a b"), () => type.params.set("a", "\\n")].map(codeOf)];`,
    'marks and measures': `performance.mark("b", { startTime: 5, detail: { a: 1 } }); performance.mark("a", { startTime: 2 });
        const spans = [["a", "b"], [{ start: "a", duration: 7 }], [{ end: 9, duration: 4 }], [undefined, "b"]].map((args) => performance.measure("m", ...args)), marks = performance.getEntriesByType("mark");
        performance.clearMarks("a"); performance.clearMeasures();
        return [spans.map((span) => [span.startTime, span.duration]), marks, performance.getEntries().length, codeOf(() => performance.measure("m", "a"))];`,
    'the oldest marks are evicted': [`for (let i = 0; i < 1001; i++) performance.mark("many");
        return performance.getEntries().length;`, 1000],
    'comparing the members of sets and maps': `const urls = (...names) => names.map((name) => new URL("http://" + name)), keyed = (...names) => new Map(urls(...names).map((key, i) => [key, i]));
        return [[new Set(urls("a")), new Set(urls("b"))], [new Set(urls("a", "b")), new Set(urls("b", "a"))], [new Set(urls("a", "a")), new Set(urls("a", "b"))], [keyed("a", "b"), keyed("b", "a")], [keyed("a"), keyed("a")],
            [new Set([1]), new Set(["1"])], [[, 1], [undefined, 1]], [new Float32Array([0]), new Float32Array([-0])], [Buffer.from("a"), new Uint8Array([97])], [new Date(1), new Date(2)], [/a/g, /a/], [NaN, NaN]]
            .map(([a, b]) => [util.isDeepStrictEqual(a, b), codeOf(() => assert.deepEqual(a, b)), codeOf(() => assert.equal(a, b))]);`,
    'types, constants and small options': `const values = [async function* () {}, crypto.createSecretKey(Buffer.from("a")), new Map(), { [Symbol.toStringTag]: "Map" }, 1n];
        return [["isAsyncFunction", "isGeneratorFunction", "isKeyObject", "isCryptoKey", "isMap"].map((name) => values.map(util.types[name])), os.constants.signals.SIGTERM, codeOf(() => util.inherits(class {})),
            url.format(new URL("http://u@xn--bcher-kva.example:81/a"), { unicode: true }), new StringDecoder("hex").write(new Uint8Array([1, 2])), util.inspect([new Headers({ a: "1" }), new URLSearchParams("a=1")])];`,
    'options that cannot take effect fail by name': [`return [() => util.inspect({}, { showProxy: true }), () => https.get("https://127.0.0.1:1", { minVersion: "TLSv1.3" }), () => http.get(given.url, { family: 6 }),
        () => crypto.generateKeyPairSync("ec", { namedCurve: "P-256", paramEncoding: "explicit" })].map((f) => /showProxy|minVersion|family|paramEncoding/.exec(messageOf(f))?.[0]);`, ['showProxy', 'minVersion', 'family', 'paramEncoding']],
    ciphers: `const key = Buffer.alloc(32, 1);
        return [["aes-256-cbc", 16], ["aes256", 16], ["aes-256-ctr", 16], ["aes-256-cfb", 16], ["aes-256-ofb", 16], ["aes-256-ecb", 0]].map(([name, length]) => {
            const [seal, open] = [crypto.createCipheriv, crypto.createDecipheriv].map((make) => make(name, key, length ? Buffer.alloc(length, 2) : null));
            const sealed = seal.update("é".repeat(9), "utf8", "base64") + seal.update("a", "utf8", "base64") + seal.final("base64"), bytes = Buffer.from(sealed, "base64");
            return [sealed, open.update(bytes.subarray(0, 1), undefined, "utf8") + open.update(bytes.subarray(1), undefined, "utf8") + open.final("utf8")];
        }).concat([[() => crypto.createCipheriv("aes-128-ecb", key, null), () => crypto.createCipheriv("aes-256-cbc", key, key), () => crypto.createCipheriv("none", key, key),
            () => { const c = crypto.createCipheriv("aes-256-ecb", key, null).setAutoPadding(false); c.update("a"); c.final(); },
            () => { const c = crypto.createDecipheriv("aes-256-ecb", key, null); c.update(key); c.final(); }].map(codeOf)],
            (await buffer(Readable.from(["a", "b"]).pipe(crypto.createCipheriv("aes-256-ecb", key, null)))).toString("hex"));`,
    'authenticated ciphers': `const key = Buffer.alloc(32, 1);
        return [["aes-256-gcm", 12, 16], ["aes-256-gcm", 16, 12], ["chacha20-poly1305", 12, 16]].map(([name, length, authTagLength]) => {
            const iv = Buffer.alloc(length, 2), seal = crypto.createCipheriv(name, key, iv, { authTagLength }).setAAD(Buffer.from("head"));
            const sealed = Buffer.concat([seal.update("text"), seal.final()]), tag = seal.getAuthTag();
            const open = (head, sent) => {
                const c = crypto.createDecipheriv(name, key, iv, { authTagLength }).setAAD(Buffer.from(head)).setAuthTag(sent);
                return c.update(sealed, undefined, "utf8") + c.final("utf8");
            };
            return [sealed.toString("hex"), tag.toString("hex"), open("head", tag), messageOf(() => open("other", tag)), codeOf(() => open("head", tag.subarray(0, 4)))];
        }).concat(messageOf(() => crypto.createDecipheriv("aes-256-gcm", key, key).final()));`,
    'RSA-OAEP': `const sealed = Buffer.from(given.sealed, "base64");
        return [crypto.privateDecrypt({ key: given.rsa, oaepHash: "sha256" }, sealed), crypto.privateDecrypt(given.rsa, crypto.publicEncrypt(given.rsa, Buffer.from("a")))].map(String);`,
    'async iterables as bodies': `const bytes = Buffer.from("b");
        async function* chunks() { yield Buffer.from("a"); yield bytes; }
        const sent = await fetch(given.url, { method: "POST", body: { [Symbol.asyncIterator]: chunks }, duplex: "half" });
        return [await new Response(chunks()).text(), (await sent.json())[2], bytes.length];`,
    'http requests': `const piped = http.request(given.url, { method: "put" }), sized = http.request(given.url, { method: "POST", headers: { "Content-Length": 2 } });
        const requests = [http.get(given.url, { path: "/a/../b?c", auth: "u:p", headers: { "X-List": ["1", "2"] } }), http.request(new URL(given.url), { method: "POST" }).end("whole"), piped, sized];
        const results = Promise.all(requests.map(async (request) => json(await responseOf(request))));
        for (const chunk of ["a", "b"]) { piped.write(chunk); sized.write(chunk); await timers.setTimeout(5); }
        piped.end(); sized.end();
        const moved = await responseOf(http.get(given.url + "/moved"));
        return [await results, moved.statusCode, moved.statusMessage, moved.headers["set-cookie"], await text(moved), moved.complete, http.STATUS_CODES[404]];`,
    'http failures': `const slow = http.get(given.url + "/never", { timeout: 5 }).on("timeout", () => slow.destroy());
        return [await failureOf(responseOf(slow)), await failureOf(responseOf(http.get(given.closed))), await failureOf(text(await responseOf(http.get(given.url + "/cut")))),
            await failureOf(responseOf(http.get(given.url + "/never", { signal: AbortSignal.timeout(5) }))),
            [() => https.get(given.url), () => http.get(given.url, { path: "/a b" }), () => http.get(given.url, { headers: { a: "b\\r\\nc: d" } })].map(codeOf)];`,
    'an agent limits its requests, and gives them its timeout': `const order = async (options) => {
            const agent = new http.Agent(options), seen = [];
            const holder = http.get(given.url + "/never", { agent }).on("error", () => {}), dropped = http.get(given.url, { agent }).on("error", () => {});
            const queued = responseOf(http.get(given.url, { agent })).then(text).then(() => seen.push("queued"));
            for (let i = 0; i < 3; i++) await text(await responseOf(http.get(given.url)));
            seen.push("freed");
            dropped.destroy(); holder.destroy();
            await queued;
            return seen;
        };
        const slow = http.get(given.url + "/never", { agent: new http.Agent({ timeout: 5 }) }).on("timeout", () => slow.destroy());
        return [await failureOf(responseOf(slow)), await order({ maxSockets: 1 }), await order({ maxSockets: 1, maxTotalSockets: 1 })];`,
    'the global agent counts too': [`const agent = https.globalAgent;
        https.globalAgent = new https.Agent({ ca: "a" });
        try { return messageOf(() => https.get("https://127.0.0.1:1")); } finally { https.globalAgent = agent; }`, 'the node:http option ca is not supported in DGate modules'],
    'http options that need the connection fail by name': [`class Tunnel extends http.Agent { createConnection() {} }
        return [{ agent: new Tunnel() }, { agent: new https.Agent({ ca: "a" }) }, { lookup() {} }].map((options) => messageOf(() => http.get(given.url, options)))
            .concat(messageOf(http.createServer), messageOf(os.cpus), messageOf(process.exit)).map((message) => message.replace(" is not supported in DGate modules", ""));`,
    ['a node:http agent that makes its own connections', 'the node:http option ca', 'the node:http option lookup', 'node:http.createServer', 'node:os.cpus', 'process.exit']],
    process: [`const [seconds, nanoseconds] = process.hrtime(process.hrtime());
        return [seconds < 60 && nanoseconds >= 0, typeof process.hrtime.bigint(), process.cwd(), process.getBuiltinModule("node:path") === path, typeof process.getBuiltinModule("node:fs")];`,
    [true, 'bigint', '/', true, 'undefined']],
};

const programOf = (bodies) => `${IMPORTS}\nexport const cases = [${bodies.map((body) => `async () => {${body}\n}`).join(',\n')}];`;

let gateway;
async function deploy(name, source) {
    await gateway.module(name, source, { moduleType: 'javascript' });
    await gateway.put('route', { name, paths: [`/${name}`], methods: ['*'], modules: [name] });
}

before(async () => {
    gateway = await new Gateway({ workers: 1, limits: { module_heap_mb: undefined } }).start(); // the default, also under sanitizers
    await deploy('cases', `${programOf(Object.values(CASES).map((given) => [given].flat()[0]))}
        export default { fetch: async (request) => Response.json(await cases[request.url.split("?")[1]]()) };`);
});
after(async () => {
    upstream.close().closeAllConnections();
    await gateway?.remove();
});

Object.entries(CASES).forEach(([name, given], index) => test(name, async () => {
    const inNode = async () => JSON.parse(JSON.stringify(await (await import(`data:text/javascript,${encodeURIComponent(programOf([given]))}`)).cases[0]()));
    const response = await gateway.proxy(`/cases?${index}`);
    assert.equal(response.status, 200, gateway.log.slice(-1000));
    assert.deepEqual(response.json, Array.isArray(given) ? given[1] : await inNode());
}));

test('the other methods of console, and process.stdout, write log lines', async () => {
    await deploy('logs', `export function requestHandler() {
        const { count } = console;
        count("calls"); count("calls");
        console.time("%d"); console.timeEnd("%d"); console.timeEnd("%d");
        console.dir(new Set([1]));
        process.stdout.write("written\\n");
        return new Response("");
    }`);
    assert.equal((await gateway.proxy('/logs')).status, 200);
    await gateway.logged(/calls: 2[^]*%d: [\d.]+ms[^]*no timer .{1,2}%d[^]*Set\(1\) \{ 1 \}[^]*written/);
});

test('only a bundle may import an unsupported module, whose members fail by name', async () => {
    const source = `import fs, { promises } from "node:fs"; import * as threads from "node:worker_threads"; import { createRequire } from "node:module";
        class Mine extends threads.Worker {}
        const messageOf = (f) => { try { f(); } catch (error) { return error.message.split(" ")[0]; } };
        export const requestHandler = async () => Response.json([threads.isMainThread, fs.existsSync("a"), createRequire("/")("path").sep,
            ...[fs.readFileSync, promises.open, () => new Mine(), () => fs.constants.O_RDWR | 1, (await import("node:vm")).runInNewContext].map(messageOf)]);`;
    assert.match((await gateway.admin('PUT', '/api/v1/module', { name: 'stubs', payloadRaw: source })).text, /unknown built-in module \\"node:fs/);
    await deploy('stubs', `/* DGate bundle */\n${source}`);
    assert.deepEqual((await gateway.proxy('/stubs')).json,
        [true, false, '/', 'node:fs.readFileSync', 'node:fs.promises.open', 'node:worker_threads.Worker', 'node:fs.constants.O_RDWR', 'node:vm.runInNewContext']);
});
