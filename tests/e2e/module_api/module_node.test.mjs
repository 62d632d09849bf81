// The node: modules, import(), and the globals that npm packages expect. Each case runs in DGate and in Node.js, which
// must agree, unless it states its result.
import assert from 'node:assert/strict';
import nodeCrypto from 'node:crypto';
import { rmSync } from 'node:fs';
import test, { after, before } from 'node:test';
import { deflateRawSync, deflateSync, gunzipSync, gzipSync, inflateRawSync, inflateSync } from 'node:zlib';
import { Gateway } from '../lib/gateway.mjs';
import { TestCa } from '../lib/certificates.mjs';

const pair = (type, options) => nodeCrypto.generateKeyPairSync(type, options);
const [rsa, ec, ed] = [pair('rsa', { modulusLength: 2048 }), pair('ec', { namedCurve: 'P-384' }), pair('ed25519')];
const pem = (key, type) => key.export({ type, format: 'pem' });
const ca = new TestCa();
rmSync(ca.dir, { recursive: true });
const KEYS = {
    rsa: pem(rsa.privateKey, 'pkcs8'), rsa1: pem(rsa.privateKey, 'pkcs1'), rsaPublic1: pem(rsa.publicKey, 'pkcs1'),
    ec: pem(ec.privateKey, 'sec1'), ed: pem(ed.privateKey, 'pkcs8'),
    ecSignature: nodeCrypto.sign('sha256', Buffer.from('a'), ec.privateKey).toString('hex'),
    certificate: ca.cert,
};

const IMPORTS = `import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";
import crypto from "node:crypto";
import EventEmitter, { on, once } from "events";
import { Readable, Transform, Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { StringDecoder } from "node:string_decoder";
import * as util from "node:util";
const keys = ${JSON.stringify(KEYS)};
const later = (ms) => new Promise((done) => setTimeout(done, ms));
const codeOf = (f) => { try { f(); return "no error"; } catch (error) { return error.code ?? error.name; } };`;

const CASES = {
    'AsyncLocalStorage follows await, then, timers, generators and streams': `
        const s = new AsyncLocalStorage(), other = new AsyncLocalStorage(), shared = later(5);
        const probe = async () => {
            const seen = [];
            await shared; seen.push(s.getStore());
            await shared.then(() => seen.push(s.getStore()));
            await new Promise((done) => setTimeout(() => done(seen.push(s.getStore()))));
            await new Promise((done) => process.nextTick(() => done(seen.push(s.getStore()))));
            try { await Promise.reject(1); } catch { seen.push(s.getStore()); }
            for await (const _ of Readable.from([1]).map(() => seen.push(s.getStore()))) seen.push(s.getStore());
            seen.push(await other.run("o", async () => (await shared, s.getStore() + other.getStore())), other.getStore());
            return seen;
        };
        return [await Promise.all([s.run("a", probe), s.run("b", probe)]), s.getStore()];`,
    'views, copies and writes of a Buffer': `
        const ends = [undefined, 0, 2, 6, 9, -2, -9, 1.5, "3", NaN, null], fresh = () => Buffer.from("-abcdef").subarray(1);
        const views = ends.flatMap((a) => ends.map((b) => [fresh().slice(a, b).toString(), fresh().subarray(a, b).toString()]));
        const places = [undefined, 0, 1, 4, 6], overlapping = (at, a, b) => { const x = fresh(); return [x.copy(x.subarray(1), at, a, b), x.toString()]; };
        const copies = [undefined, 0, 1, 4].flatMap((at) => [undefined, 0, 1, 4].flatMap((a) => places.map((b) => overlapping(at, a, b))));
        const writes = [["xy"], ["xy", 1], ["xy", 5], ["é", 1, "utf8"], ["xy", 1, 1], ["7a", 1, "hex"], ["xy", 0, undefined, "utf16le"], ["-_8", "base64url"]]
            .map((args) => { const x = fresh(); return [x.write(...args), x.toString("hex")]; });
        const whole = fresh(); whole.slice(1, 3).fill(48);
        const made = [Buffer.alloc(2), Buffer.allocUnsafe(2), Buffer.from("a"), Buffer.from([1]), Buffer.concat([whole]), whole.subarray(1), whole.map((n) => n)];
        return [views, copies, writes, whole.toString(), made.map((x) => Object.getPrototypeOf(x) === Buffer.prototype && x.constructor === Buffer && Buffer.isBuffer(x)),
            Buffer.alloc(9, "base64url").toString(), [-1, "1", 2 ** 53].map((size) => codeOf(() => Buffer.allocUnsafe(size)) !== "no error")];`,
    'a Buffer takes only whole characters and valid hex': `
        const written = [["é€z", 0, 3], ["a😀", 1, 4], ["é", 4], ["abc", "utf16le"], ["616", "hex"], ["61", 0, 0, "hex"], ["a", -1], ["a", 6], [5]]
            .map((args) => { const x = Buffer.alloc(5); try { return [x.write(...args), x.toString("hex")]; } catch (error) { return error.code; } });
        return [written, ["6g61", "61 62", "-1", "616", "61Ff"].map((text) => [...Buffer.from(text, "hex")])];`,
    'a Buffer converts the odd ranges that earlier releases converted': [`
        const after = (method, ...args) => { const x = Buffer.alloc(4); x[method](...args); return x.toString("hex"); };
        return [[1.5], [0, -1], [0, 2 ** 31], [1, NaN], ["1", "1"], [null, 1.9]].map((range) => after("write", "ab", ...range))
            .concat([[1.5], [1, 3.5], [0, -1], [undefined, -1], [NaN, 2]].map((range) => after("fill", 1, ...range)));`,
    ['00616200', '61620000', '61620000', '00616200', '00610000', '61000000', '00010101', '00010100', '00000000', '00000000', '01010000']],
    'searches, odd ranges and rarer methods of a Buffer': `
        const x = Buffer.from("abcab"), y = Buffer.alloc(8);
        return [x.lastIndexOf("ab", "utf8"), x.indexOf("YWI", 1, "base64url"), x.includes("6361", "hex"), x.includes(""), x.indexOf("ab", 1.5), x.copy(y, 0, 1, NaN), x.copy(y, 0, 5, NaN), x.indexOf("", 9), x.lastIndexOf(""),
            x.copy(y, 1.5, "1", 3.5), y.utf8Write("é", 4), y.latin1Slice(1, 6), y.hexSlice(), String(y.readBigUint64BE()),
            [...Buffer.copyBytesFrom(new Uint16Array([1, 2, 3]), 1, 1)], x.constructor.name];`,
    'searches in UTF-16 count bytes': `
        const x = Buffer.from("abcab", "utf16le"), odd = Buffer.from("6100006100610000", "hex");
        return [[undefined, 0, 1, 3, 6, 8, 99, -1, -5, -99].map((at) => [x.indexOf("ab", at, "utf16le"), x.lastIndexOf("ab", at, "ucs2")]),
            odd.indexOf("a", 2, "utf16le"), odd.lastIndexOf("a", "utf16le"), x.subarray(0, 9).includes("z", "utf16le"), x.indexOf("zz", 1, "hex")];`,
    'a timer is the receiver of its callback': `
        return new Promise((done) => { const timer = setInterval(function () { clearInterval(timer); done(this === timer); }, 1); });`,
    'an unhandled error event keeps its value': `
        try { new EventEmitter().emit("error", "lost"); } catch (error) { return [error.code, error.context, error.message.includes("lost")]; }`,
    'destroy() fails the corked writes of a Duplex': `
        const duplex = new Transform();
        duplex.cork();
        return new Promise((done) => { duplex.write("a", (error) => done(error.code)); duplex.destroy(); });`,
    'streams work after a polyfill has replaced Promise': `
        const native = Promise;
        globalThis.Promise = class extends native {};
        try {
            return await new Response(new Response("a").body.pipeThrough(new CompressionStream("gzip")).pipeThrough(new DecompressionStream("gzip"))).text();
        } finally {
            globalThis.Promise = native;
        }`,
    'emit() passes exactly its arguments': `
        const emitter = new EventEmitter(), seen = [];
        function listener(...args) { seen.push([this === emitter, args.length, args]); }
        emitter.on("one", listener).on("two", listener).once("two", listener);
        const results = ["none", "one", "two"].flatMap((name) => [[], [undefined], [1, 2], [1, 2, 3]].map((args) => emitter.emit(name, ...args)));
        return [results, seen, codeOf(() => emitter.emit("error", new RangeError("a")))];`,
    'the number of a timer clears it, also after refresh()': `
        const fired = [], [a, b, c] = ["a", "b", "c"].map((name) => setTimeout(() => fired.push(name), 1)), numbers = [+a, +b];
        b.refresh();
        const isStable = +b === numbers[1];
        for (const number of numbers) clearTimeout(number);
        a.refresh();
        await later(5);
        return [fired, isStable, new Set([...numbers, +c]).size];`,
    'snapshots and AsyncResource': `
        const s = new AsyncLocalStorage();
        const [snapshot, bound, resource] = s.run(1, () => [AsyncLocalStorage.snapshot(), AsyncResource.bind((n) => s.getStore() + n), new AsyncResource("r")]);
        return s.run(2, () => [snapshot(() => s.getStore()), bound(10), resource.runInAsyncScope(() => s.getStore()), s.exit(() => s.getStore()),
            codeOf(() => s.run(3, () => null.a)), s.getStore()]);`,
    'hashes and HMAC': `
        const done = crypto.createHash("sha1"); done.digest();
        return [["md5", "sha1", "SHA256", "RSA-SHA384", "sha512"].map((name) => crypto.createHash(name).update("ü").update("00ff", "hex").digest("base64url")),
            crypto.createHmac("sha256", crypto.createSecretKey(Buffer.from("k"))).update(new Uint16Array([1])).digest().toString("hex"),
            crypto.createHmac("sha1", "").digest("hex"), codeOf(() => done.update("a")), codeOf(() => crypto.createHash("md5").update(1))];`,
    'random values and timingSafeEqual': `
        const filled = crypto.randomFillSync(new Uint32Array(4), 1, 2), dice = new Set(Array.from({ length: 300 }, () => crypto.randomInt(1, 4)));
        return [crypto.randomBytes(70000).subarray(-16).some(Boolean), [...filled].map(Boolean), [...dice].sort(), crypto.randomUUID().length,
            (await util.promisify(crypto.randomBytes)(3)).length, crypto.timingSafeEqual(Buffer.from("a"), Buffer.from("b")),
            codeOf(() => crypto.timingSafeEqual(Buffer.alloc(1), Buffer.alloc(2))), codeOf(() => crypto.randomInt(2, 2))];`,
    'key derivation': `
        const scrypt = util.promisify(crypto.scrypt), hex = (b) => Buffer.from(b).toString("hex");
        return [crypto.pbkdf2Sync("p", "s", 10, 40, "sha512"), crypto.hkdfSync("sha256", "k", "s", "i", 70), crypto.scryptSync("", "", 64, { N: 16, r: 1, p: 2 }),
            ...await Promise.all([scrypt("p", "s", 32, { N: 2048, r: 3 }), scrypt("q", "s", 8, { N: 1024 })])].map(hex).concat(codeOf(() => crypto.scryptSync("p", "s", 8, { N: 3 })));`,
    'key objects': `
        const facts = (k) => [k.type, k.asymmetricKeyType, k.asymmetricKeyDetails.namedCurve ?? k.asymmetricKeyDetails.modulusLength,
            k.export({ format: "jwk" }), crypto.createPublicKey(k.export({ format: "pem", type: k.type === "public" ? "spki" : "pkcs8" })).export({ type: "spki", format: "pem" })];
        const jwk = crypto.createPrivateKey(keys.ec).export({ format: "jwk" }), made = crypto.generateKeyPairSync("ec", { namedCurve: "P-256" });
        return [[keys.rsa, keys.rsa1, keys.ec, keys.ed, { key: jwk, format: "jwk" }].map((k) => facts(crypto.createPrivateKey(k))),
            [keys.rsaPublic1, keys.certificate].map((k) => facts(crypto.createPublicKey(k))), crypto.createPublicKey(made.privateKey).equals(made.publicKey),
            codeOf(() => crypto.createPrivateKey("secret")) !== "no error", codeOf(() => crypto.sign("sha256", Buffer.alloc(1), made.publicKey))];`,
    signatures: `
        const a = Buffer.from("a"), pss = { key: keys.rsa, padding: crypto.constants.RSA_PKCS1_PSS_PADDING }, raw = { key: keys.ec, dsaEncoding: "ieee-p1363" };
        const roundTrip = (key) => [a, Buffer.from("b")].map((data) => crypto.verify("sha256", data, key, crypto.sign("sha256", a, key)));
        return [crypto.createSign("RSA-SHA256").update("a").sign(keys.rsa, "base64"), crypto.sign(null, a, keys.ed).toString("hex"), [pss, raw, keys.ec].map(roundTrip),
            ["", "00"].map((extra) => crypto.createVerify("sha256").update(a).verify(keys.ec, keys.ecSignature + extra, "hex")), crypto.sign("sha256", a, raw).length];`,
    events: `
        const e = new EventEmitter(), seen = [], iterator = on(e, "n"), first = once(e, "n");
        e.emit("n", 1); e.emit("n", 2, 3);
        for await (const args of iterator) if (seen.push(args) === 2) break;
        return [seen, await first, e.listenerCount("n"), codeOf(() => e.emit("error", new RangeError()))];`,
    streams: `
        const out = [], web = [];
        await pipeline(Readable.fromWeb(new Response("abc").body), new Transform({ transform: (c, _, done) => done(null, String(c).toUpperCase()) }),
            new Writable({ write: (c, _, done) => done(void out.push(Buffer.isBuffer(c), String(c))) }));
        await pipeline(Readable.from(["x"]), Writable.fromWeb(new WritableStream({ write: (c) => void web.push(c.length) })));
        await new Response("y").body.pipeTo(Writable.toWeb(new Writable({ write: (c, _, done) => done(void web.push(String(c))) })));
        const decoder = new StringDecoder();
        return [out, web, await new Response(Readable.toWeb(Readable.from([Buffer.from("z")]))).text(), new Readable() instanceof EventEmitter,
            decoder.write(Buffer.from([0xc3])) + decoder.end(Buffer.from([0xbc]))];`,
    util: `
        function A() {} function B() {} util.inherits(B, A);
        return [new B() instanceof A, util.format("%s=%d", "a", 1), util.inspect({ a: [1] }), util.types.isUint8Array(Buffer.alloc(1)), util.TextDecoder === TextDecoder,
            await util.promisify((n, done) => done(null, n + 1))(1), await new Promise((done) => util.callbackify(async () => 3)((_, n) => done(n)))];`,
    'import()': `
        return [(await import("node:" + "events")).default === EventEmitter, typeof (await import("crypto")).createHash, typeof import.meta,
            await import("absent" + "").then(() => "loaded", () => "rejected")];`,
    MessageChannel: `
        const { port1, port2 } = new MessageChannel(), sent = { list: [1] }, order = [];
        port1.postMessage(sent); sent.list.push(2);
        const received = new Promise((done) => (port2.onmessage = (event) => done(order.push(event.data))));
        order.push("after"); await received; port1.close();
        return order;`,
    URLPattern: [`return new URLPattern({ pathname: "/books/:id(\\\\d+)" }).exec("https://a.example/books/7").pathname.groups;`, { id: '7' }],
    'extensions of crypto.subtle': [`
        const bytes = (text) => new TextEncoder().encode(text), { subtle } = crypto;
        return [Buffer.from(await subtle.digest("MD5", bytes("a"))).toString("hex"), subtle.timingSafeEqual(bytes("a"), bytes("a")), subtle.timingSafeEqual(bytes("a"), bytes("b")),
            codeOf(() => subtle.timingSafeEqual(bytes("a"), bytes(""))), await subtle.importKey("raw", bytes("k"), { name: "HMAC", hash: "MD5" }, false, ["sign"]).catch((e) => e.name)];`,
    ['0cc175b9c0f1b6a831c399e269772661', true, false, 'TypeError', 'NotSupportedError']],
    'DGate poses neither as Cloudflare nor as Node.js': ['return [navigator.userAgent, typeof process.versions.node, global === globalThis];', ['DGate', 'undefined', true]],
};

const programOf = (bodies) => `${IMPORTS}\nexport const cases = [${bodies.map((body) => `async () => {${body}\n}`).join(',\n')}];`;
const bodies = Object.values(CASES).map((given) => (Array.isArray(given) ? given[0] : given));

let gateway;
async function deploy(name, source, more = []) {
    await gateway.module(name, source);
    await gateway.put('route', { name, paths: [`/${name}`], methods: ['*'], modules: [name, ...more] });
}

before(async () => {
    gateway = await new Gateway({ workers: 1 }).start();
    await deploy('cases', `${programOf(bodies)}
        export default { fetch: (r) => cases[new URL(r.url).search.slice(1)]().then(Response.json, (e) => new Response(e + e.stack, { status: 500 })) };`);
});
after(() => gateway?.remove());

Object.entries(CASES).forEach(([name, given], index) => test(name, async () => {
    const inNode = async () => {
        const source = `import { ReadableStream, WritableStream } from "node:stream/web";\n${programOf([given]).replace('"events"', '"node:events"')}`;
        return JSON.parse(JSON.stringify(await (await import(`data:text/javascript,${encodeURIComponent(source)}`)).cases[0]()));
    };
    const response = await gateway.proxy(`/cases?${index}`);
    assert.equal(response.status, 200, response.text);
    assert.deepEqual(response.json, Array.isArray(given) ? given[1] : await inNode());
}));

test('overlapping requests keep their stores across a shared promise', async () => {
    await deploy('overlap', `import { AsyncLocalStorage } from "node:async_hooks";
        const store = new AsyncLocalStorage();
        let open, arrived = 0;
        const gate = new Promise((done) => (open = done));
        export default { fetch: (request) => store.run(request.url.split("?")[1], async () => {
            if (++arrived === 8) open();
            await gate;
            return new Response(store.getStore() + await request.text());
        }) };`);
    const ids = [...'abcdefgh'];
    const responses = await Promise.all(ids.map((id) => gateway.proxy(`/overlap?${id}`, { method: 'POST', body: id })));
    assert.deepEqual(responses.map((r) => r.text), ids.map((id) => id + id));
});

test('import() finds a module of the route, also in TypeScript that is lowered', async () => {
    await gateway.module('library', 'export const n = 7;');
    for (const [name, prefix] of Object.entries({ erased: 'const a: number = 1;', lowered: 'enum E { A }' })) {
        await deploy(name, `${prefix}\nexport default { fetch: async () => Response.json([(await import("./library")).n, import.meta]) };`, ['library']);
        assert.deepEqual((await gateway.proxy(`/${name}`)).json, [7, {}]);
    }
});

test('CompressionStream and DecompressionStream agree with zlib', async () => {
    await deploy('codec', `export default { async fetch(request) {
        const [Type, format] = new URL(request.url).search.slice(1).split(",");
        try {
            return new Response(await new Response(request.body.pipeThrough(new globalThis[Type](format))).bytes());
        } catch (error) {
            return new Response(error.name, { status: 400 });
        }
    } };`);
    const run = (type, format, body) => gateway.proxy(`/codec?${type},${format}`, { method: 'POST', body });
    const data = Buffer.concat([nodeCrypto.randomBytes(200000), Buffer.alloc(200000)]);
    for (const [format, pack, unpack] of [['gzip', gzipSync, gunzipSync], ['deflate', deflateSync, inflateSync], ['deflate-raw', deflateRawSync, inflateRawSync]]) {
        assert.ok(unpack((await run('CompressionStream', format, data)).bytes).equals(data), format);
        assert.ok((await run('DecompressionStream', format, pack(data))).bytes.equals(data), format);
        assert.equal((await run('DecompressionStream', format, pack(data).subarray(0, -20))).text, 'TypeError', format);
    }
    assert.equal((await run('DecompressionStream', 'gzip', 'not gzip')).text, 'TypeError');
    assert.equal((await run('CompressionStream', 'lzma', 'a')).text, 'TypeError');
});
