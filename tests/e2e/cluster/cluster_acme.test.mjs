// The ACME order lease in a cluster.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import test from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { Clock } from '../lib/clock.mjs';
import { settled, TIMEOUT_MS, withServers } from '../lib/cluster.mjs';
import { tlsPortOf, until } from '../lib/gateway.mjs';
import { MockAcme, problem } from '../lib/mock_acme.mjs';
import { shown } from '../lib/tls_client.mjs';

test('a node that stalls beyond its lease leaves the order to another node', (t) => withServers(async (servers) => {
    const ca = new TestCa();
    const acme = await MockAcme.listen(ca);
    const clock = new Clock();
    t.after(() => acme.close());
    t.after(() => clock.remove());
    const config = { proxy: { tls: { port: 0, auto_generate: true } }, acme: { directory: acme.directory } };
    const options = { env: { SSL_CERT_FILE: join(ca.dir, 'ca.pem'), ...clock.env, DGATE_SHIM_SUSPEND: '1' } };
    const orders = () => acme.sentTo('/new-order').length;
    acme.intercept = ({ path }) => (path === '/order' ? { body: { status: 'pending' } } : undefined);
    const first = await servers.node('n1', undefined, config, options);
    await first.put('domain', { name: 'a', patterns: ['a.example.test'], acme: true });
    await until('the order is polled', () => acme.sentTo('/order').length > 0, TIMEOUT_MS);
    const second = await servers.node('n2', first, config, options);
    await settled([first, second]);
    assert.equal(orders(), 1);

    const [{ pid }] = first.children('control');
    process.kill(pid, 'SIGSTOP');
    try {
        clock.advance(11 * 60);
        await until('the other node orders', () => orders() === 2, TIMEOUT_MS);
    } finally {
        process.kill(pid, 'SIGCONT');
    }
    await first.logged('another node has taken the order lease');
    acme.intercept = () => undefined;
    for (const node of [first, second]) {
        const port = await tlsPortOf(node);
        await until('it has the certificate', () => shown(port, 'a.example.test', { ca: acme.issuer.cert }), TIMEOUT_MS);
    }
    assert.deepEqual([orders(), acme.issued.length], [2, 1]);
    assert.doesNotMatch(first.log + second.log, /no certificate for domain/);
}));

test('every node shows a failed order once, and any node retries it', (t) => withServers(async (servers) => {
    const ca = new TestCa();
    const acme = await MockAcme.listen(ca);
    t.after(() => acme.close());
    const config = { proxy: { tls: { port: 0, auto_generate: true } }, acme: { directory: acme.directory } };
    const options = { env: { SSL_CERT_FILE: join(ca.dir, 'ca.pem') } };
    const failures = async (node, query = '') => (await node.admin('GET', `/api/v1/attention${query}`)).json.data.filter((f) => f.job === 'acme');
    acme.intercept = ({ path }) => (path === '/new-order' ? problem(400, 'malformed') : undefined);
    const first = await servers.node('n1', undefined, config, options);
    await first.put('domain', { name: 'a', patterns: ['a.example.test'], acme: true });
    await first.logged('no certificate for domain');
    const second = await servers.node('n2', first, config, options);
    await settled([first, second]);
    await until('the other node knows the failure', async () => (await failures(second, '?nodes=local')).length === 1, TIMEOUT_MS);
    assert.equal((await failures(first)).length, 1);

    acme.intercept = () => undefined;
    assert.equal((await second.admin('POST', '/api/v1/domain/a/retry')).status, 202);
    await until('no node has the failure', async () => (await failures(first)).length === 0, TIMEOUT_MS);
    assert.deepEqual([acme.sentTo('/new-order').length, acme.issued.length], [2, 1]);
}));
