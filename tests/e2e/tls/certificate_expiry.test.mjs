// Certificate expiry reporting, for the server's certificates and those of domains.
import assert from 'node:assert/strict';
import test from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { until, withGateway } from '../lib/gateway.mjs';
import { metrics } from '../lib/metrics.mjs';

const DAY = 24 * 60 * 60;

test('expiry of certificates in metrics, statistics and log', async () => {
    const ca = new TestCa();
    const domain = (name, days) => {
        const { cert, key } = ca.issue([`${name}.test`], { days });
        return { name, patterns: [`${name}.test`], cert, key };
    };
    const { certFile, keyFile } = ca.issue(['localhost'], { days: 90 });
    const domains = [domain('over', 0), domain('soon', 5), domain('late', 60), { name: 'none', patterns: ['*'] }];
    await withGateway({ proxy: { tls: { port: 0, cert_file: certFile, key_file: keyFile }, init_resources: { domains } } }, async (gateway) => {
        const known = async () => (await metrics(gateway)).families.get('dgate_certificate_expiry_seconds')?.samples ?? {};
        const days = (samples) => Object.fromEntries(Object.entries(samples).map(([label, s]) => [label.slice('certificate="'.length, -1), Math.round((s - Date.now() / 1000) / DAY) + 0]));
        const start = { 'domain default/over': 0, 'domain default/soon': 5, 'domain default/late': 60, 'proxy.tls': 90 };
        await until('all are known', async () => Object.keys(await known()).length === 4);
        assert.deepEqual(days(await known()), start);
        await gateway.logged(/error .*tls: the certificate of domain default\/over expired at /);
        await gateway.logged(/warn .*tls: the certificate of domain default\/soon expires in [45] days, at /);
        assert.doesNotMatch(gateway.log, /default\/late|of proxy\.tls/);

        const { json } = await gateway.admin('GET', '/api/v1/stats/server');
        assert.deepEqual(json.data.certificates.map(({ name }) => name), Object.keys(start));
        assert.match(json.data.certificates[0].expiresAt, /^20\d\d-.*Z$/);

        await gateway.put('domain', domain('soon', 40));
        await until('the new one counts', async () => days(await known())['domain default/soon'] === 40);
        const ours = ca.issue(['gateway.test'], { days: 3 });
        await gateway.put('service', { name: 'stock', urls: ['https://stock.test'], tlsCert: ours.cert, tlsKey: ours.key });
        await gateway.logged(/warn .*tls: the certificate of service default\/stock expires in [23] days, at /);
        assert.equal((await gateway.admin('DELETE', '/api/v1/service/stock')).status, 200);
        assert.equal((await gateway.admin('DELETE', '/api/v1/domain/late')).status, 200);
        await until('one is gone', async () => Object.keys(await known()).length === 3);
    });
});

test('more domains than one batch', async () => {
    const ca = new TestCa();
    const { cert, key } = ca.issue(['a.test']);
    const domains = Array.from({ length: 100 }, (_, i) => ({ name: `d${i}`, patterns: [`d${i}.test`], cert, key }));
    await withGateway({ proxy: { init_resources: { domains } } }, async (gateway) => {
        const known = async () => Object.keys((await metrics(gateway)).families.get('dgate_certificate_expiry_seconds')?.samples ?? {}).length;
        await until('all are known', async () => (await known()) === 100);
        await gateway.logged(/tls: 80 more certificates have expired or expire within 30 days/);
        await gateway.put('domain', { name: 'e', patterns: ['e.test'], cert, key });
        const { json } = await gateway.admin('GET', '/api/v1/stats');
        assert.equal(json.data.server.certificates.length, 100);
    });
});
