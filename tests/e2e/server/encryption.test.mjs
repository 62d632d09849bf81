// Encryption at rest on a single server.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { cli } from '../lib/cli.mjs';
import { encryption, filesWith, newKey, reloadKeys, SECRET_ROUTE, storageWith, usesKey } from '../lib/encryption.mjs';
import { assertError, invalid } from '../lib/errors.mjs';
import { Gateway, SERVER, temporaryDirectory } from '../lib/gateway.mjs';

const FIRST = 'first-value-that-nobody-may-read';
const SECOND = 'second-value-that-nobody-may-read';

// Runs fn(dir, start), and removes every gateway that it started.
async function inDirectory(fn) {
    const dir = temporaryDirectory();
    const all = [];
    try {
        await fn(dir, (config, options) => {
            all.push(new Gateway({ workers: 1, proxy: { init_resources: SECRET_ROUTE }, ...config }, { dir, ...options }));
            return all.at(-1).start();
        });
    } catch (error) {
        error.message += `\n--- log ---\n${all.at(-1)?.log.slice(-4000)}`;
        throw error;
    } finally {
        await Promise.all(all.map((gateway) => gateway.stop()));
        rmSync(dir, { recursive: true, force: true });
    }
}

function run(dir, config, ...args) {
    const file = join(dir, 'other.json');
    writeFileSync(file, JSON.stringify({ version: 'v1', proxy: { host: '127.0.0.1', port: 0 }, admin: { host: '127.0.0.1', port: 0 }, ...config }));
    const { status, stdout, stderr } = spawnSync(SERVER, ['-c', file, ...args], { encoding: 'utf8', timeout: 30000 });
    return { status, output: stdout + stderr };
}

const secret = async (gateway) => (await gateway.proxy('/secret')).text;

test('no file has a secret or a private key, and a missing or wrong key changes nothing', () => inDirectory(async (dir, start) => {
    const key = newKey();
    const data = join(dir, 'data');
    const proxy = { init_resources: { ...SECRET_ROUTE, secrets: [{ name: 's', data: FIRST }] }, tls: { port: 0, auto_generate: true } };
    const gateway = await start({ storage: { dir: data, encryption_key: '${KEY}' }, proxy }, { env: { KEY: key.text } });
    assert.equal(await secret(gateway), FIRST);
    await gateway.put('secret', { name: 's', data: SECOND });
    assert.equal(await secret(gateway), SECOND);

    const openssl = spawnSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=a.test', '-addext', 'subjectAltName=DNS:a.test', '-keyout', join(dir, 'k'), '-out', join(dir, 'c')]);
    assert.equal(openssl.status, 0);
    const [cert, pem] = ['c', 'k'].map((name) => readFileSync(join(dir, name), 'utf8'));
    await gateway.put('domain', { name: 'a', patterns: ['a.test'], cert, key: pem });
    await gateway.put('service', { name: 'a', urls: ['https://a.test'], tlsCert: cert, tlsKey: pem });
    const many = Array.from({ length: 150 }, (_, i) => ({ name: `many${i}`, data: SECOND })); // more than one proposal
    const applied = await gateway.admin('POST', '/api/v1/apply', { resources: { secrets: many } });
    assert.equal(applied.status, 200, applied.text);

    const backup = await gateway.admin('GET', '/api/v1/backup');
    assert.equal(backup.json.encryptionKeyId, key.id);
    assert.match((await gateway.admin('GET', '/metrics')).text, /^dgate_encryption_active 1$/m);
    await gateway.stop();
    for (const text of [FIRST, SECOND, 'PRIVATE KEY', key.text]) {
        assert.deepEqual(filesWith(data, text), [], text);
        assert.ok(!backup.text.includes(text) && !gateway.log.includes(text), text);
    }

    const before = ['data.mdb', 'tls-key.pem'].map((name) => readFileSync(join(data, name)));
    for (const keys of [[], [newKey()]]) {
        for (const args of [[], ['--check']]) {
            const { status, output } = run(dir, { storage: storageWith(dir, keys) }, ...args);
            assert.equal(status, 1, output);
            assert.ok(output.includes(key.id), output);
        }
    }
    assert.deepEqual(['data.mdb', 'tls-key.pem'].map((name) => readFileSync(join(data, name))), before);
}));

test('a bad key setting stops the start', () => inDirectory(async (dir) => {
    const { encryption_key_file: file } = storageWith(dir, [newKey()]);
    writeFileSync(join(dir, 'short'), 'c2hvcnQta2V5\n');
    for (const [config, path] of [
        [{ storage: { encryption_keyfile: file } }, 'storage.encryption_keyfile'],
        [{ storage: { encyption_key_file: file } }, 'storage.encyption_key_file'],
        [{ storage: { encryption: { key_file: file } } }, 'storage.encryption'],
        [{ storage: { key_file: file } }, 'storage.key_file'],
        [{ storge: { encryption_key_file: file } }, 'storge'],
        [{ encryption_key_file: file }, 'encryption_key_file'],
        [{ storage: { encryption_key_file: join(dir, 'absent') } }, 'storage.encryption_key_file'],
        [{ storage: { encryption_key_file: join(dir, 'short') } }, 'storage.encryption_key_file'],
        [{ storage: { encryption_key_file: null } }, 'storage.encryption_key_file'],
        [{ storage: { encryption_key: '${UNSET_FOR_THIS_TEST:-}' } }, 'storage.encryption_key'],
        [{ storage: { encryption_key: newKey().text, encryption_key_file: file } }, 'storage.encryption_key'],
        [{ storage: { decrypt: true } }, 'storage.decrypt'],
    ]) {
        const { status, output } = run(dir, config, '--check');
        assert.equal(status, 1, output);
        assert.ok(output.includes(` ${path}: `) && !output.includes('c2hvcnQta2V5'), output);
    }
}));

test('reloads turn encryption on, rotate the key and turn it off, while requests succeed', () => inDirectory(async (dir, start) => {
    const [one, two] = [newKey(), newKey()];
    let gateway = await start({ storage: storageWith(dir, []) });
    await gateway.put('secret', { name: 's', data: FIRST });
    await gateway.put('secret', { name: 's', data: SECOND });
    const undo = (await gateway.admin('GET', '/api/v1/history')).json.data[0].revision;
    const etag = async () => (await gateway.admin('GET', '/api/v1/secret/default/s')).headers.etag;
    const before = await etag();
    assert.equal((await encryption(gateway)).state, 'off');
    const plain = (await gateway.admin('GET', '/api/v1/backup')).text;

    let running = true;
    const seen = new Set();
    const load = (async () => {
        while (running) seen.add(await secret(gateway).catch((error) => error.message));
    })();
    try {
        await reloadKeys(gateway, [one]);
        await usesKey(gateway, one);
        assert.equal((await cli(gateway.adminUrl, ['backup', join(dir, 'one.json')])).status, 0);
        await reloadKeys(gateway, [two], {}, 'the configuration is not reloaded');
        await reloadKeys(gateway, [two, one]);
        await usesKey(gateway, two);
        await reloadKeys(gateway, [two]);
    } finally {
        running = false;
        await load;
    }
    assert.deepEqual([...seen], [SECOND]);
    assert.equal(await etag(), before);
    assert.equal(JSON.parse((await cli(gateway.adminUrl, 'encryption')).stdout).keyId, two.id);
    assert.equal((await cli(gateway.adminUrl, 'history')).status, 0);

    // The manual's way to get rid of old pages.
    await gateway.stop();
    const copied = run(dir, { storage: gateway.config.storage }, '--backup', join(dir, 'copy'));
    assert.ok(copied.status === 0 && copied.output.includes(two.id), copied.output);
    copyFileSync(join(dir, 'copy/data.mdb'), join(dir, 'data/data.mdb'));
    for (const text of [FIRST, SECOND, one.id]) assert.deepEqual(filesWith(join(dir, 'data'), text), [], text);

    gateway = await start({ storage: { dir: join(dir, 'data'), encryption_key_file: '${CREDENTIALS_DIRECTORY}/keys' } }, { env: { CREDENTIALS_DIRECTORY: dir } });
    assert.equal((await gateway.admin('POST', '/api/v1/rollback', { undo })).status, 200);
    assert.equal(await secret(gateway), FIRST);

    const file = JSON.parse(readFileSync(join(dir, 'one.json'), 'utf8'));
    const rejected = await gateway.admin('POST', '/api/v1/restore', { file });
    assertError(rejected, invalid('encryptionKeyId', 'invalid_value', one.id));
    writeFileSync(join(dir, 'retired'), one.text);
    const restored = await cli(gateway.adminUrl, ['restore', join(dir, 'one.json'), '--yes', '--key-file', join(dir, 'retired')]);
    assert.equal(restored.status, 0, restored.stderr);
    assert.equal(await secret(gateway), SECOND);
    await reloadKeys(gateway, [two, one]);
    for (const body of [{ file }, plain]) {
        await gateway.put('secret', { name: 's', data: 'other' });
        assert.equal((await gateway.admin('POST', '/api/v1/restore', body)).status, 200);
        assert.equal(await secret(gateway), SECOND);
    }
    assert.deepEqual(filesWith(join(dir, 'data'), SECOND), []);

    await reloadKeys(gateway, [two], { decrypt: true });
    await usesKey(gateway, undefined);
    await reloadKeys(gateway, []);
    assert.equal(await secret(gateway), SECOND);
}));
