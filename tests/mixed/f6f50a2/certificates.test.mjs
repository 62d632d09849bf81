// ACME certificates and accounts of release f6f50a2, which do not name their directory.
import assert from 'node:assert/strict';
import { copyFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { TestCa } from '../../e2e/lib/certificates.mjs';
import { Gateway, SERVER, temporaryDirectory, tlsPortOf, until } from '../../e2e/lib/gateway.mjs';
import { MockAcme } from '../../e2e/lib/mock_acme.mjs';
import { shown } from '../../e2e/lib/tls_client.mjs';
import { released } from '../released.mjs';

const OLD = released('f6f50a2');

test('an upgrade keeps the account and the certificates, until the directory changes', async () => {
    const ca = new TestCa();
    const [staging, production] = [await MockAcme.listen(ca), await MockAcme.listen(ca)];
    const dir = temporaryDirectory();
    const program = join(dir, 'dgate-server');
    const { certFile, keyFile } = ca.issue(['first.test']);
    const config = { acme: { directory: staging.directory, eab_kid: 'once', eab_hmac_key: 'c2VjcmV0' }, proxy: { tls: { port: 0, cert_file: certFile, key_file: keyFile } } };
    const gateway = new Gateway(config, { dir, command: [program], env: { SSL_CERT_FILE: join(ca.dir, 'ca.pem') } });
    gateway.ownsDir = true;
    copyFileSync(OLD, program);
    try {
        await gateway.start();
        const port = await tlsPortOf(gateway);
        const served = (acme, name) => until(`${name} is served`, () => shown(port, `${name}.example.test`, { ca: acme.issuer.cert }), 30000);
        const order = (name) => gateway.put('domain', { name, patterns: [`${name}.example.test`], acme: true }).then(() => served(staging, name));
        await order('a');
        await order('b');

        copyFileSync(SERVER, `${program}.new`);
        renameSync(`${program}.new`, program);
        gateway.child.kill('SIGUSR2');
        await gateway.logged(/upgraded from/);
        const second = ca.issue(['second.test']);
        copyFileSync(second.certFile, certFile);
        copyFileSync(second.keyFile, keyFile);
        await order('c');
        assert.deepEqual([staging.accounts, staging.issued.length], [1, 3]);
        assert.doesNotMatch(gateway.log, /protocol error/);
        await until('the changed file is used', async () => (await shown(port)).subject.CN === 'second.test');

        writeFileSync(gateway.file, JSON.stringify({ ...gateway.config, acme: { directory: production.directory } }));
        gateway.child.kill('SIGHUP');
        for (const name of ['a', 'b', 'c']) await served(production, name);
    } finally {
        await gateway.remove();
        staging.close();
        production.close();
    }
});
