// Keys and tokens: verifyJwt() with "use", "key_ops" and several keys, and crypto.subtle private keys compared with
// Node.js.
import assert from 'node:assert/strict';
import { createHmac, createPublicKey, sign as nodeSign, verify as nodeVerify } from 'node:crypto';
import test, { after, before } from 'node:test';
import { Gateway } from '../lib/gateway.mjs';
import { keyPair } from '../lib/key_pair.mjs';

let gateway;
before(async () => {
    gateway = await new Gateway({ workers: 1, limits: { compile_timeout_ms: 60000 } }).start();
    for (const name of ['first', 'second'])
        await gateway.module(name, `
            import { verifyJwt } from "dgate/crypto";
            export async function requestHandler(ctx) {
                const { token, key, options } = ctx.request().readJson();
                try { ctx.response().json({ payload: verifyJwt(token, key, options).payload }); }
                catch (error) { ctx.response().json({ reason: error.reason, message: error.message }); }
            }`, { moduleType: 'javascript' });
    for (const name of ['first', 'second']) await gateway.put('route', { name, paths: [`/${name}`], methods: ['*'], modules: [name] });
    await gateway.module('run', `export async function requestHandler(ctx) {
        const { subtle } = crypto;
        const hex = (b) => Buffer.from(b).toString("hex");
        const name = (p) => p.then(() => "none", (e) => e.name);
        ctx.response().json(await (async () => { ${RUN} })());
    }`, { moduleType: 'javascript' });
    await gateway.put('route', { name: 'run', paths: ['/run'], methods: ['*'], modules: ['run'] });
});
after(() => gateway?.remove());

const base64url = (value) => Buffer.from(typeof value === 'string' || Buffer.isBuffer(value) ? value : JSON.stringify(value)).toString('base64url');

function tokenOf(alg, key, payload, header = {}) {
    const text = `${base64url({ alg, ...header })}.${base64url(payload)}`;
    const signature = alg.startsWith('HS')
        ? createHmac(`sha${alg.slice(2)}`, key).update(text).digest()
        : nodeSign(alg === 'EdDSA' ? null : 'sha256', Buffer.from(text), { key, dsaEncoding: 'ieee-p1363' });
    return `${text}.${base64url(signature)}`;
}

const send = async (token, key, options, module = 'first') =>
    (await gateway.proxy(`/${module}`, { method: 'POST', body: JSON.stringify({ token, key, options }) })).json;

const pairs = Array.from({ length: 3 }, () => keyPair('ec', { namedCurve: 'P-256' }));
const jwkOf = (pair, more = {}) => ({ ...pair.publicKey.export({ format: 'jwk' }), ...more });
const ES = { algorithms: ['ES256'] };

test('"use" and "key_ops" of a key are honoured', async () => {
    const token = tokenOf('ES256', pairs[0].privateKey, { sub: 'ada' });
    for (const [more, reason] of [
        [{}, undefined], [{ use: 'sig' }, undefined], [{ key_ops: ['verify'] }, undefined], [{ key_ops: ['sign', 'verify'] }, undefined],
        [{ use: 'enc' }, 'key'], [{ key_ops: ['encrypt'] }, 'key'], [{ key_ops: [] }, 'key'], [{ key_ops: 'verify' }, 'key'],
    ]) {
        const key = jwkOf(pairs[0], more);
        assert.equal((await send(token, key, ES)).reason, reason, JSON.stringify(more));
        assert.equal((await send(token, { keys: [key] }, ES)).reason, reason, `set ${JSON.stringify(more)}`);
    }
});

test('without a kid, all matching keys are tried', async () => {
    const rsa = keyPair('rsa', { modulusLength: 2048 });
    const keys = [jwkOf(rsa), ...pairs.map((p) => jwkOf(p))];
    for (const { privateKey } of pairs) assert.equal((await send(tokenOf('ES256', privateKey, { n: 1 }), { keys }, ES)).payload.n, 1);
    const other = keyPair('ec', { namedCurve: 'P-256' });
    assert.equal((await send(tokenOf('ES256', other.privateKey, {}), { keys }, ES)).reason, 'signature');
    assert.equal((await send(tokenOf('ES256', other.privateKey, {}), { keys: [jwkOf(rsa)] }, ES)).reason, 'key');
    const named = keys.map((key, i) => ({ ...key, kid: String(i) }));
    assert.equal((await send(tokenOf('ES256', pairs[1].privateKey, { n: 2 }, { kid: '2' }), { keys: named }, ES)).payload.n, 2);
    assert.equal((await send(tokenOf('ES256', pairs[1].privateKey, { n: 2 }, { kid: '1' }), { keys: named }, ES)).reason, 'signature');
});

test('short secrets and unexpected audiences are rejected, unless strict is false', async () => {
    const HS = { algorithms: ['HS256'] };
    const short = tokenOf('HS256', 'short', { n: 1 });
    const long = 'a secret of thirty-two characters';
    const meant = tokenOf('HS256', long, { aud: 'me' });
    for (const strict of [undefined, null, true]) {
        assert.equal((await send(short, 'short', { ...HS, strict })).reason, 'key');
        assert.equal((await send(meant, long, { ...HS, strict })).reason, 'claim');
        assert.equal((await send(meant, long, { ...HS, strict, audience: 'me' })).payload.aud, 'me');
    }
    assert.equal((await send(short, 'short', { ...HS, strict: false })).payload.n, 1);
    assert.equal((await send(meant, long, { ...HS, strict: false })).payload.aud, 'me');
});

// Runs in the module: signs with imported keys, generates keys, and returns both.
const RUN = `
    const { pkcs8, data } = ctx.request().readJson();
    const bytes = Buffer.from(data);
    const out = { signed: {}, made: {}, errors: [] };
    const ALGORITHMS = { rsa: { name: "RSASSA-PKCS1-v1_5", hash: "SHA-256" }, pss: { name: "RSA-PSS", hash: "SHA-256" }, ec: { name: "ECDSA", namedCurve: "P-256" }, ed: { name: "Ed25519" } };
    const how = (a) => ({ ...a, hash: "SHA-256", saltLength: 32 });
    for (const [id, algorithm] of Object.entries(ALGORITHMS)) {
        const key = await subtle.importKey("pkcs8", Buffer.from(pkcs8[id], "base64"), algorithm, true, ["sign"]);
        const jwk = await subtle.exportKey("jwk", key);
        const again = await subtle.importKey("jwk", jwk, algorithm, true, ["sign"]);
        const same = hex(await subtle.exportKey("pkcs8", again)) === hex(await subtle.exportKey("pkcs8", key));
        out.signed[id] = { type: key.type, same, jwk, signature: hex(await subtle.sign(how(algorithm), again, bytes)) };
        const pair = await subtle.generateKey({ ...algorithm, modulusLength: 1024, publicExponent: new Uint8Array([1, 0, 1]) }, false, ["sign", "verify"]);
        const signature = await subtle.sign(how(algorithm), pair.privateKey, bytes);
        out.made[id] = { types: [pair.privateKey.type, pair.publicKey.type], usages: [pair.privateKey.usages, pair.publicKey.usages], extractable: [pair.privateKey.extractable, pair.publicKey.extractable],
            verified: await subtle.verify(how(algorithm), pair.publicKey, signature, bytes), spki: hex(await subtle.exportKey("spki", pair.publicKey)), signature: hex(signature) };
    }
    const ed = ALGORITHMS.ed;
    const der = Buffer.from(pkcs8.ed, "base64");
    const key = await subtle.importKey("pkcs8", der, ed, false, ["sign"]);
    out.errors = await Promise.all([
        name(subtle.importKey("pkcs8", der, ed, true, [])), name(subtle.importKey("pkcs8", der, ed, true, ["verify"])), name(subtle.importKey("pkcs8", der.subarray(1), ed, true, ["sign"])),
        name(subtle.importKey("pkcs8", der, ALGORITHMS.ec, true, ["sign"])), name(subtle.exportKey("pkcs8", key)), name(subtle.verify(ed, key, new Uint8Array(64), bytes)),
        name(subtle.generateKey(ed, true, ["verify"])), name(subtle.generateKey(ed, true, ["encrypt"])), name(subtle.generateKey({ name: "ECDSA", namedCurve: "P-1" }, true, ["sign"])),
        name(subtle.generateKey({ name: "RSA-PSS", hash: "SHA-256", modulusLength: 2048, publicExponent: new Uint8Array([2]) }, true, ["sign"])), name(subtle.sign(ed, pkcs8, bytes)),
        name(subtle.importKey("jwk", { ...out.signed.ec.jwk, x: out.signed.ec.jwk.y }, ALGORITHMS.ec, true, ["sign"])),
    ]);
    return out;`;

test('crypto.subtle private keys sign, import and export as in Node.js', async () => {
    const kinds = { rsa: ['rsa', { modulusLength: 2048 }], pss: ['rsa', { modulusLength: 2048 }], ec: ['ec', { namedCurve: 'P-256' }], ed: ['ed25519'] };
    const own = Object.fromEntries(Object.entries(kinds).map(([id, args]) => [id, keyPair(...args)]));
    const pkcs8 = Object.fromEntries(Object.entries(own).map(([id, { privateKey }]) => [id, privateKey.export({ type: 'pkcs8', format: 'der' }).toString('base64')]));
    const got = await gateway.proxy('/run', { method: 'POST', body: JSON.stringify({ pkcs8, data: 'hello' }) });
    assert.equal(got.status, 200, gateway.log.slice(-2000));
    const { signed, made, errors } = got.json;
    const check = (id, key, signature) =>
        nodeVerify(id === 'ed' ? null : 'sha256', Buffer.from('hello'), { key, dsaEncoding: 'ieee-p1363', ...(id === 'pss' && { padding: 6, saltLength: 32 }) }, Buffer.from(signature, 'hex'));
    for (const id of Object.keys(kinds)) {
        const { type, same, jwk, signature } = signed[id];
        assert.deepEqual([type, same], ['private', true], id);
        const members = Object.fromEntries(Object.entries(jwk).filter(([name]) => !['key_ops', 'ext', 'alg'].includes(name)));
        assert.deepEqual(members, own[id].privateKey.export({ format: 'jwk' }), id);
        assert.ok(check(id, own[id].publicKey, signature), id);
        const { types, usages, extractable, verified, spki, signature: other } = made[id];
        assert.deepEqual([types, usages, extractable, verified], [['private', 'public'], [['sign'], ['verify']], [false, true], true], id);
        assert.ok(check(id, createPublicKey({ key: Buffer.from(spki, 'hex'), type: 'spki', format: 'der' }), other), id);
    }
    assert.deepEqual(errors, ['SyntaxError', 'SyntaxError', 'DataError', 'DataError', 'InvalidAccessError', 'InvalidAccessError', 'SyntaxError', 'SyntaxError', 'NotSupportedError', 'OperationError', 'TypeError', 'DataError']);
});
