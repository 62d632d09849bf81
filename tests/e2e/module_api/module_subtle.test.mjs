// crypto.subtle ciphers, key agreement, key derivation and key wrapping, compared with Node.js.
import { createCipheriv, createECDH, createPrivateKey, createPublicKey, diffieHellman, hkdfSync, pbkdf2Sync, privateDecrypt } from 'node:crypto';
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { Gateway } from '../lib/gateway.mjs';
import { keyPair } from '../lib/key_pair.mjs';
import { checkExpressions } from '../lib/expressions.mjs';

let gateway;
before(async () => {
    gateway = await new Gateway().start();
});
after(() => gateway?.remove());

const OURS = { node: false };
const HEAD = `const b = (hex) => Uint8Array.from(hex.match(/../g) ?? [], (h) => parseInt(h, 16));
const hex = (data) => Array.from(new Uint8Array(data), (n) => n.toString(16).padStart(2, '0')).join('');
const { subtle } = crypto;
const data = new TextEncoder().encode('what is kept');
const load = (secret, name, usages, extractable = false) => subtle.importKey('raw', secret, name, extractable, usages);
const AES = { 'AES-CBC': { name: 'AES-CBC', iv: new Uint8Array(16) }, 'AES-CTR': { name: 'AES-CTR', counter: new Uint8Array(16).fill(255), length: 64 }, 'AES-GCM': { name: 'AES-GCM', iv: new Uint8Array(12) } };
const CIPHER = ['encrypt', 'decrypt', 'wrapKey', 'unwrapKey'];
const DERIVE = ['deriveKey', 'deriveBits'];
const hmac = { name: 'HMAC', hash: 'SHA-256' };`;

test('AES-CBC and AES-CTR', async () => {
    const run = (name, body) => `(async () => { const p = AES["${name}"], k = await load(new Uint8Array(32).fill(7), "${name}", CIPHER); ${body} })()`;
    const inNode = (name, iv, text) => {
        const cipher = createCipheriv(name, Buffer.alloc(32, 7), Buffer.from(iv, 'hex'));
        return Buffer.concat([cipher.update(text), cipher.final()]).toString('hex');
    };
    await checkExpressions(gateway, 'ciphers', [
        [run('AES-CBC', 'return hex(await subtle.encrypt(p, k, data));'), inNode('aes-256-cbc', '00'.repeat(16), 'what is kept')],
        [run('AES-CTR', 'return hex(await subtle.encrypt({ ...p, length: 128 }, k, new Uint8Array(40)));'), inNode('aes-256-ctr', 'ff'.repeat(16), Buffer.alloc(40))],
        [run('AES-CTR', 'return hex(await subtle.encrypt(p, k, new Uint8Array(40)));'),
            inNode('aes-256-ctr', 'ff'.repeat(16), Buffer.alloc(16)) + inNode('aes-256-ctr', 'ff'.repeat(8) + '00'.repeat(8), Buffer.alloc(24))],
        ...['AES-CBC', 'AES-CTR'].flatMap((name) => [
            [run(name, 'return hex(await subtle.decrypt(p, k, await subtle.encrypt(p, k, data))) === hex(data);'), 'true'],
            [`subtle.generateKey({ name: "${name}", length: 192 }, true, ["encrypt"]).then((k) => subtle.exportKey("jwk", k)).then((j) => [j.alg, j.kty, j.k.length])`, `A192${name.slice(4)},oct,32`],
            [`load(new Uint8Array(16), "${name}", [])`, '! SyntaxError'], [`load(new Uint8Array(15), "${name}", CIPHER)`, '! DataError'],
        ]),
        [run('AES-CBC', 'return subtle.encrypt({ ...p, iv: new Uint8Array(12) }, k, data);'), '! OperationError'], [run('AES-CBC', 'return subtle.decrypt(p, k, data);'), '! OperationError'],
        [run('AES-CBC', 'return subtle.encrypt({ name: "AES-CBC" }, k, data);'), '! TypeError', OURS], [run('AES-CTR', 'return subtle.encrypt({ ...p, length: 0 }, k, data);'), '! OperationError'],
        [run('AES-CTR', 'return subtle.encrypt({ ...p, length: 129 }, k, data);'), '! OperationError'], [run('AES-CTR', 'return subtle.encrypt(AES["AES-CBC"], k, data);'), '! InvalidAccessError'],
    ], { head: HEAD });
});

test('RSA-OAEP', async () => {
    const rsa = keyPair('rsa', { modulusLength: 2048 });
    const jwk = (key) => JSON.stringify(key.export({ format: 'jwk' }));
    await checkExpressions(gateway, 'oaep', [
        [`(async () => { const a = { name: "RSA-OAEP", hash: "SHA-256" }, p = { ...a, label: b("0102") }; const [k, s] = await Promise.all([subtle.importKey("jwk", ${jwk(rsa.publicKey)}, a, true, ["encrypt"]), subtle.importKey("jwk", ${jwk(rsa.privateKey)}, a, true, ["decrypt"])]);
            const c = await subtle.encrypt(p, k, data); return [c.byteLength, hex(await subtle.decrypt(p, s, c)) === hex(data), await subtle.decrypt(a, s, c).catch((e) => e.name), await subtle.encrypt(a, k, new Uint8Array(191)).catch((e) => e.name), (await subtle.exportKey("jwk", k)).alg]; })()`,
            '256,true,OperationError,OperationError,RSA-OAEP-256'],
        [`subtle.importKey("jwk", { ...${jwk(rsa.publicKey)}, use: "sig" }, { name: "RSA-OAEP", hash: "SHA-1" }, true, ["encrypt"])`, '! DataError'],
        [`subtle.importKey("jwk", { ...${jwk(rsa.publicKey)}, alg: "RSA-OAEP" }, { name: "RSA-OAEP", hash: "SHA-1" }, true, ["encrypt"]).then((k) => k.type)`, 'public'],
        [`subtle.importKey("jwk", ${jwk(rsa.publicKey)}, { name: "RSA-OAEP", hash: "SHA-1" }, true, ["decrypt"])`, '! SyntaxError'],
        ...[['01', 'OperationError'], ['010000', 'OperationError'], ['', 'OperationError'], ['010001', 'SyntaxError']].map(([exponent, name]) =>
            [`subtle.generateKey({ name: "RSA-OAEP", hash: "SHA-1", modulusLength: 1024, publicExponent: b("${exponent}") }, true, [])`, `! ${name}`, OURS]),
    ], { head: HEAD });
    await gateway.module('seal', `export async function requestHandler(ctx) {
        const key = await crypto.subtle.importKey("jwk", ${jwk(rsa.publicKey)}, { name: "RSA-OAEP", hash: "SHA-512" }, false, ["encrypt"]);
        return new Response(await crypto.subtle.encrypt("RSA-OAEP", key, new TextEncoder().encode("for Node")));
    }`, { moduleType: 'javascript' });
    await gateway.put('route', { name: 'seal', paths: ['/seal'], methods: ['*'], modules: ['seal'] });
    const { bytes } = await gateway.proxy('/seal');
    assert.equal(String(privateDecrypt({ key: rsa.privateKey, oaepHash: 'sha512' }, bytes)), 'for Node');
});

test('HKDF and PBKDF2', async () => {
    const derive = (secret, params, bits) => `load(b("${secret}"), ${params}.name, DERIVE).then((k) => subtle.deriveBits(${params}, k, ${bits})).then(hex)`;
    const rows = [];
    for (const [hash, bytes] of [['SHA-1', 20], ['SHA-256', 32], ['SHA-384', 48], ['SHA-512', 64]]) {
        const name = hash.replace('-', '').toLowerCase();
        for (const [secret, salt, length] of [['', '', bytes], ['0102', 'ff', 1], ['07'.repeat(200), '08'.repeat(200), 3 * bytes + 5]]) {
            const [s, t] = [Buffer.from(secret, 'hex'), Buffer.from(salt, 'hex')];
            rows.push([derive(secret, `{ name: "HKDF", hash: "${hash}", salt: b("${salt}"), info: b("${salt}") }`, length * 8), Buffer.from(hkdfSync(name, s, t, t, length)).toString('hex')]);
            rows.push([derive(secret, `{ name: "PBKDF2", hash: "${hash}", salt: b("${salt}"), iterations: 1500 }`, length * 8), pbkdf2Sync(s, t, 1500, length, name).toString('hex')]);
        }
    }
    const HKDF = '{ name: "HKDF", hash: "SHA-256", salt: data, info: data }';
    const PBKDF2 = '{ name: "PBKDF2", hash: "SHA-256", salt: data, iterations: 1 }';
    rows.push(
        ...[HKDF, PBKDF2].flatMap((p) => [[derive('01', p, 0), '', OURS], [derive('01', p, 12), '! OperationError', OURS], [derive('01', p, null), '! OperationError']]),
        [`load(data, "PBKDF2", DERIVE).then((k) => subtle.deriveKey(${PBKDF2}, k, { name: "AES-GCM", length: 256 }, false, ["encrypt"])).then((k) => [k.type, k.algorithm.length, k.extractable, k.usages])`, 'secret,256,false,encrypt'],
        [`load(data, "HKDF", DERIVE).then((k) => subtle.deriveKey(${HKDF}, k, hmac, true, ["sign"])).then((k) => [k.algorithm.length, k.algorithm.hash.name])`, '512,SHA-256'],
        [`load(data, "HKDF", DERIVE).then((k) => subtle.deriveKey(${HKDF}, k, { name: "AES-GCM", length: 100 }, true, ["encrypt"]))`, '! OperationError'],
        [`load(data, "HKDF", DERIVE).then((k) => subtle.deriveKey(${HKDF}, k, { name: "AES-GCM", length: 128 }, true, []))`, '! SyntaxError'],
        [`load(data, "HKDF", DERIVE).then((k) => subtle.deriveKey(${HKDF}, k, "ECDSA", true, ["sign"]))`, '! NotSupportedError', OURS],
        [`load(data, "HKDF", ["deriveKey"]).then((k) => subtle.deriveBits(${HKDF}, k, 8))`, '! InvalidAccessError'], [`load(data, "PBKDF2", DERIVE).then((k) => subtle.deriveBits(${HKDF}, k, 8))`, '! InvalidAccessError'],
        // An unused hash parameter may have any value.
        ['Promise.all([load(data, { name: "PBKDF2", hash: "" }, DERIVE), load(data, { name: "HKDF", hash: "none" }, DERIVE), load(new Uint8Array(16), { name: "AES-GCM", hash: 5 }, CIPHER)]).then((all) => all.map((k) => k.algorithm.name))', 'PBKDF2,HKDF,AES-GCM'],
        ['load(data, "HKDF", DERIVE, true)', '! SyntaxError'], ['subtle.importKey("jwk", { kty: "oct", k: "AA" }, "PBKDF2", false, DERIVE)', '! NotSupportedError'],
        ['load(data, "HKDF", DERIVE).then((k) => subtle.exportKey("raw", k))', '! InvalidAccessError', OURS],
        ['load(data, "PBKDF2", DERIVE).then((k) => subtle.deriveBits({ name: "PBKDF2", hash: "SHA-256", iterations: 1 }, k, 8))', '! TypeError', OURS],
    );
    await checkExpressions(gateway, 'derived', rows, { head: HEAD });
});

test('ECDH, X25519 and X448', async () => {
    const curves = { 'P-256': 'prime256v1', 'P-384': 'secp384r1', 'P-521': 'secp521r1' };
    const rows = [];
    for (const [kind, options] of [...Object.keys(curves).map((namedCurve) => ['ec', { namedCurve }]), ['x25519'], ['x448']]) {
        const [own, other] = [0, 1].map(() => keyPair(kind, options));
        const algorithm = JSON.stringify({ name: kind === 'ec' ? 'ECDH' : kind.toUpperCase(), ...options });
        const shared = diffieHellman({ privateKey: own.privateKey, publicKey: other.publicKey }).toString('hex');
        const keys = `const a = ${algorithm}; const k = await subtle.importKey("pkcs8", b("${own.privateKey.export({ format: 'der', type: 'pkcs8' }).toString('hex')}"), a, true, DERIVE), p = await subtle.importKey("jwk", ${JSON.stringify(other.publicKey.export({ format: 'jwk' }))}, a, true, []);`;
        rows.push([`(async () => { ${keys} return hex(await subtle.deriveBits({ ...a, public: p }, k, null)); })()`, shared]);
        rows.push([`(async () => { ${keys} return hex(await subtle.deriveBits({ ...a, public: p }, k, 64)); })()`, shared.slice(0, 16)]);
        rows.push([`(async () => { ${keys} return subtle.deriveBits({ ...a, public: p }, k, 1024); })()`, '! OperationError']);
        rows.push([`(async () => { ${keys} return subtle.deriveBits({ ...a, public: k }, k, null); })()`, '! InvalidAccessError']);
        rows.push([`(async () => { ${keys} const made = await subtle.deriveKey({ ...a, public: p }, k, { name: "AES-CTR", length: 128 }, true, ["encrypt"]); return hex(await subtle.exportKey("raw", made)); })()`, shared.slice(0, 32)]);
        rows.push([`(async () => { ${keys} const j = await subtle.exportKey("jwk", k); const again = await subtle.importKey("jwk", j, a, true, ["deriveBits"]); return hex(await subtle.deriveBits({ ...a, public: p }, again, null)) === "${shared}"; })()`, 'true']);
        rows.push([`(async () => { const a = ${algorithm}; const [x, y] = await Promise.all([subtle.generateKey(a, false, DERIVE), subtle.generateKey(a, false, DERIVE)]); return [x.publicKey.usages.length, x.privateKey.usages, hex(await subtle.deriveBits({ ...a, public: x.publicKey }, y.privateKey, null)) === hex(await subtle.deriveBits({ ...a, public: y.publicKey }, x.privateKey, null))]; })()`, '0,deriveKey,deriveBits,true']);
        rows.push([`subtle.generateKey(${algorithm}, true, [])`, '! SyntaxError'], [`subtle.generateKey(${algorithm}, true, ["sign"])`, '! SyntaxError']);
    }
    const compressed = (curve) => {
        const pair = createECDH(curves[curve]);
        pair.generateKeys();
        return [pair.getPublicKey('hex', 'compressed'), pair.getPublicKey('hex')];
    };
    for (const curve of Object.keys(curves)) {
        const [short, long] = compressed(curve);
        rows.push([`load(b("${short}"), { name: "ECDH", namedCurve: "${curve}" }, [], true).then((k) => subtle.exportKey("raw", k)).then(hex)`, long]);
    }
    await checkExpressions(gateway, 'agreed', rows, { head: HEAD });
});

test('Ed448 signs', async () => {
    const { privateKey, publicKey } = keyPair('ed448');
    const keys = `const k = await subtle.importKey("jwk", ${JSON.stringify(privateKey.export({ format: 'jwk' }))}, "Ed448", true, ["sign"]), p = await subtle.importKey("spki", b("${publicKey.export({ format: 'der', type: 'spki' }).toString('hex')}"), "Ed448", true, ["verify"]);`;
    assert.equal(createPublicKey(createPrivateKey(privateKey.export({ format: 'pem', type: 'pkcs8' }))).asymmetricKeyType, 'ed448');
    await checkExpressions(gateway, 'ed448', [
        [`(async () => { ${keys} const s = await subtle.sign("Ed448", k, data); return [s.byteLength, await subtle.verify("Ed448", p, s, data), await subtle.verify("Ed448", p, s, new Uint8Array(1))]; })()`, '114,true,false'],
        [`(async () => { ${keys} return subtle.sign({ name: "Ed448", context: data }, k, data); })()`, '! NotSupportedError', OURS],
    ], { head: HEAD });
});

test('keys are wrapped and unwrapped', async () => {
    const rows = [];
    for (const name of ['AES-CBC', 'AES-CTR', 'AES-GCM', 'AES-KW'])
        for (const format of ['raw', 'jwk'])
            rows.push([`(async () => { const p = AES["${name}"] ?? "AES-KW", w = await load(new Uint8Array(16), "${name}", ["wrapKey", "unwrapKey"]), k = await load(new Uint8Array(32).fill(5), hmac, ["sign"], true);
                const wrapped = await subtle.wrapKey("${format}", k, w, p), back = await subtle.unwrapKey("${format}", wrapped, w, p, hmac, true, ["sign"]);
                return [wrapped.byteLength > 32 || p.name === "AES-CTR", hex(await subtle.exportKey("raw", back)) === "05".repeat(32), back.usages, await subtle.encrypt(p, w, data).catch((e) => e.name)]; })()`,
            `true,true,sign,${name === 'AES-KW' ? 'NotSupportedError' : 'InvalidAccessError'}`, name === 'AES-KW' ? OURS : {}]);
    const kw = 'const w = await load(new Uint8Array(16), "AES-KW", ["wrapKey", "unwrapKey"]), k = await load(new Uint8Array(32), hmac, ["sign"], true);';
    rows.push(
        [`(async () => { ${kw} const c = new Uint8Array(await subtle.wrapKey("raw", k, w, "AES-KW")); c[3] ^= 1; return subtle.unwrapKey("raw", c, w, "AES-KW", hmac, true, ["sign"]); })()`, '! OperationError'],
        [`(async () => { ${kw} return subtle.unwrapKey("jwk", await subtle.wrapKey("raw", k, w, "AES-KW"), w, "AES-KW", hmac, true, ["sign"]); })()`, '! DataError'],
        [`(async () => { ${kw} return subtle.wrapKey("raw", await load(data, hmac, ["sign"]), w, "AES-KW"); })()`, '! InvalidAccessError', OURS],
        [`(async () => { ${kw} return subtle.wrapKey("spki", k, w, "AES-KW"); })()`, '! NotSupportedError', OURS], [`(async () => { ${kw} return subtle.wrapKey("raw", w, k, "AES-KW"); })()`, '! InvalidAccessError', OURS],
        [`(async () => { const a = { name: "RSA-OAEP", hash: "SHA-256" }; const w = await subtle.generateKey({ ...a, modulusLength: 1024, publicExponent: b("010001") }, true, ["wrapKey", "unwrapKey"]), k = await load(new Uint8Array(32), "AES-GCM", ["encrypt"], true);
            return hex(await subtle.exportKey("raw", await subtle.unwrapKey("raw", await subtle.wrapKey("raw", k, w.publicKey, a), w.privateKey, a, "AES-GCM", true, ["encrypt"]))).length; })()`, '64'],
    );
    await checkExpressions(gateway, 'wrapped', rows, { head: HEAD });
});
