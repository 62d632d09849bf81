// A backup lets a new gateway serve HTTPS without the CA.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { TIMEOUT_MS, withServers } from '../lib/cluster.mjs';
import { dgate } from '../lib/dgate.mjs';
import { filesWith, newKey, storageWith } from '../lib/encryption.mjs';
import { temporaryDirectory, tlsPortOf, until } from '../lib/gateway.mjs';
import { MockAcme } from '../lib/mock_acme.mjs';
import { shown } from '../lib/tls_client.mjs';

const HOST = 'shop.example.com';
const ca = new TestCa();

test('ACME certificates and accounts in a backup', (t) => withServers(async (servers) => {
    const acme = await MockAcme.listen(ca);
    t.after(() => acme.close());
    const [dir, key] = [temporaryDirectory(), newKey()];
    const start = (keys) => servers.start({
        storage: storageWith(temporaryDirectory(), keys), proxy: { tls: { port: 0 } }, acme: { directory: acme.directory }, sites: { [HOST]: { respond: 'ok' } },
    }, { env: { SSL_CERT_FILE: join(ca.dir, 'ca.pem') } });
    const serial = async (node, host = HOST) => (await until('a valid certificate is served', async () => shown(await tlsPortOf(node), host, { ca: acme.issuer.cert }), TIMEOUT_MS, 200)).serialNumber;
    async function run(node, words, status = 0) {
        const result = await dgate(dir, ['--admin', node.adminUrl, ...words.split(' ')]);
        assert.equal(result.status, status, result.stderr);
        return result.stdout + result.stderr;
    }

    const first = await start([key]);
    const issued = await serial(first);
    assert.equal((await first.admin('GET', '/api/v1/backup')).json.acme.length, 2);
    assert.equal((await first.admin('GET', '/api/v1/backup?acme=false')).json.acme, undefined);
    assert.equal(JSON.parse(await run(first, 'cluster snapshot - --acme')).acme.length, 2);
    assert.match(await run(first, 'cluster compare --acme', 2), /only to snapshot/);
    assert.equal((await first.admin('GET', '/api/v1/backup?acme=yes')).status, 400);
    await run(first, 'backup b.json');
    assert.doesNotMatch(readFileSync(join(dir, 'b.json'), 'utf8'), /PRIVATE KEY/);

    acme.intercept = () => ({ status: 404 });
    const second = await start([key]);
    const fails = async () => (await second.admin('GET', '/api/v1/doctor')).json.data.some(({ job }) => job === 'acme');
    await until('the order fails', fails);
    assert.match(await run(second, 'restore b.json --yes'), /acme.*shop\.example\.com/);
    assert.equal(await serial(second), issued);
    await until('the failure ends', async () => !(await fails()));
    assert.deepEqual(filesWith(second.config.storage.dir, 'PRIVATE KEY').filter((file) => file.endsWith('.mdb')), []);

    acme.intercept = () => undefined;
    await second.stop();
    const restarted = await servers.restart(second);
    await restarted.put('domain', { name: 'more', patterns: ['more.example.com'], acme: true });
    await serial(restarted, 'more.example.com');
    assert.deepEqual([acme.accounts, acme.issued.length], [1, 2]);

    const third = await start([]);
    const newer = await serial(third);
    await run(third, `restore b.json --yes --key-file ${first.config.storage.encryption_key_file}`);
    assert.equal(await serial(third), newer);

    const plain = { ...JSON.parse(await run(third, 'backup --acme -')), digest: undefined };
    plain.acme[1].value.key = plain.acme[0].value.key;
    plain.digest = createHash('sha256').update(JSON.stringify(plain)).digest('hex');
    assert.match((await first.admin('POST', '/api/v1/restore', plain)).text, /record 1 is not an account or a certificate with a valid key/);
    assert.equal(await serial(first), issued);
}));
