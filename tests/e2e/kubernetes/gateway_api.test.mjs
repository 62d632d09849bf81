// Gateway API through the real write path and data plane: what the table tests and the conformance suite do not show.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import test, { after, before } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { request, until } from '../lib/gateway.mjs';
import { gateway, httpRoute, MockCluster, secret } from '../lib/kubernetes.mjs';
import { outcomeOf } from '../lib/listeners.mjs';

const ca = new TestCa();
const cluster = new MockCluster();

before(async () => {
    await cluster.start();
    await cluster.addBackend('shop/orders');
    await cluster.startPod();
});
after(async () => {
    await cluster.remove();
    rmSync(ca.dir, { recursive: true });
});

test('a removed condition, filter or timeout does not stay', async () => {
    const matches = [{ headers: [{ name: 'Version', value: '2' }] }];
    const filters = [{ type: 'ResponseHeaderModifier', responseHeaderModifier: { set: [{ name: 'Mark', value: '{client}' }] } }];
    const get = async (headers) => request(`http://127.0.0.1:${await cluster.targetPort()}/`, { headers: { Host: 'edit.test', ...headers } });
    cluster.api.put(httpRoute('shop/edit', 'orders', { rule: { matches, filters, timeouts: { request: '1m' } } }));
    await until('the route is served', async () => (await get({ Version: '2' })).headers.mark === '{client}', 30000);
    assert.equal((await get()).status, 404);
    cluster.api.put(httpRoute('shop/edit', 'orders'));
    await cluster.serves('edit', 'orders');
    assert.equal((await get({ Version: '2' })).headers.mark, undefined);
    assert.equal((await cluster.pods[0].admin('GET', '/api/v1/route/shop/http:edit:0:0')).json.data.totalTimeout, undefined);
});

test('a path with pattern characters is literal', async () => {
    cluster.api.put(httpRoute('shop/literal', 'orders', { rule: { matches: [{ path: { type: 'PathPrefix', value: '/:id/*' } }] } }));
    const ask = (path) => cluster.ask('literal', undefined, path);
    await until('the route is served', async () => (await ask('/:id/*/a')) === 'orders', 30000);
    assert.deepEqual([await ask('/:id/*'), await ask('/7/*'), await ask('/:id/a')], ['orders', 404, 404]);
});

test('a listener without its certificate keeps its host from a wider one', async () => {
    const { cert, key } = ca.issue(['a.test', 'b.test']);
    const tlsSecret = (name) => secret(`shop/${name}`, { 'tls.crt': cert, 'tls.key': key });
    const listener = (name, more) => ({ name, port: 443, protocol: 'HTTPS', tls: { certificateRefs: [{ name }] }, ...more });
    const parentRefs = [{ name: 'secure' }];
    cluster.api.put(tlsSecret('wide'), gateway('shop/secure', [listener('wide'), listener('own', { hostname: 'b.test' })]),
        httpRoute('shop/a', 'orders', { parentRefs }), httpRoute('shop/b', 'orders', { parentRefs }));
    const url = `https://127.0.0.1:${await cluster.targetPort('secure', 443)}/`;
    const ask = (host, servername = host) => outcomeOf(url, host, { servername, ca: ca.cert });
    await until('a.test is served', async () => (await ask('a.test')) === 'orders', 30000);
    assert.deepEqual([await ask('b.test'), await ask('b.test', 'a.test')], ['ECONNRESET', '421 misdirected_request']);
    cluster.api.put(tlsSecret('own'));
    await until('b.test is served', async () => (await ask('b.test')) === 'orders', 30000);
});
