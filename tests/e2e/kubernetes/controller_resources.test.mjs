// The Kubernetes controller against the mock API server: endpoints, invalid objects, and what the admin API, the CLI and
// the console show.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import http from 'node:http';
import { after, before, test } from 'node:test';
import { driveChromium, missing } from '../lib/chromium.mjs';
import { cli } from '../lib/cli.mjs';
import { assertError, coded } from '../lib/errors.mjs';
import { freePort, until } from '../lib/gateway.mjs';
import { endpointSlice, httpRoute, MockCluster, object, service, verdict } from '../lib/kubernetes.mjs';
import { metrics } from '../lib/metrics.mjs';

const SOURCE = 'kubernetes:HTTPRoute/shop/orders';
const cluster = new MockCluster();
const { api } = cluster;
let pod;

const moduleOf = (path, source) => object('dgate.io/v1alpha1', 'Module', path, { spec: { source } });
const withModule = (name) => ({ rule: { filters: [{ type: 'ExtensionRef', extensionRef: { group: 'dgate.io', kind: 'Module', name } }] } });
const routeOf = async (tag) => (await pod.admin('GET', '/api/v1/route?namespace=shop')).json.data.find((r) => r.tags.includes(tag));

before(async () => {
    await cluster.start();
    await cluster.addBackend('shop/blue');
    api.put(httpRoute('shop/orders', 'blue'));
    pod = await cluster.startPod({ workers: 2, kubernetes: { module_namespaces: ['shop'] } });
    await cluster.serves('orders', 'blue');
});
after(() => cluster.remove());

test('endpoints come from all slices, terminating ones last, without a write to the store', async (t) => {
    const port = await freePort();
    const servers = [1, 2, 3].map((n) => http.createServer((_, response) => response.end(`pod ${n}`)).listen(port, `127.0.0.${n}`));
    t.after(() => servers.forEach((server) => server.close().closeAllConnections()));
    const terminating = (address) => ({ address, ready: false, serving: true, terminating: true });
    const servedBy = (...expected) => until(`the pods are ${expected}`, async () => {
        const seen = new Set();
        for (let i = 0; i < 8; i++) seen.add(await cluster.ask('pool'));
        assert.deepEqual([...seen].sort(), expected);
        return true;
    });
    api.put(service('shop/pool'), httpRoute('shop/pool', 'pool'));
    await servedBy(503);
    const changes = async () => (await metrics(pod)).value('dgate_kubernetes_changes_total');
    const changesBefore = await changes();

    api.put(endpointSlice('shop/pool-a', 'pool', port, ['127.0.0.1', { address: '127.0.0.3', ready: false, serving: false }]));
    api.put(endpointSlice('shop/pool-b', 'pool', port, ['127.0.0.1', '127.0.0.2']));
    await servedBy('pod 1', 'pod 2');
    api.delete('EndpointSlice', 'shop', 'pool-b');
    await servedBy('pod 1');
    const load = await cluster.loadOn(t, 'pool');
    api.put(endpointSlice('shop/pool-a', 'pool', port, [terminating('127.0.0.1'), '127.0.0.3']));
    await servedBy('pod 3');
    api.put(endpointSlice('shop/pool-a', 'pool', port, [terminating('127.0.0.2')]));
    await servedBy('pod 2');
    assert.deepEqual(await load.stop(), []);
    api.expire(() => api.delete('EndpointSlice', 'shop', 'pool-a'));
    await servedBy(503);
    assert.equal(await changes(), changesBefore);
});

// envoy#13910
test('a route that moves to another Service has its endpoints from the first request on', async (t) => {
    for (let i = 0; i < 10; i++) await cluster.addBackend(`shop/v${i}`);
    await cluster.addBackend('shop/last');
    api.put(httpRoute('shop/moving', 'last'));
    await cluster.serves('moving', 'last'); // so the watches have delivered the other backends
    const load = await cluster.loadOn(t, 'moving');
    for (let i = 0; i < 10; i++) {
        api.put(httpRoute('shop/moving', `v${i}`));
        await cluster.serves('moving', `v${i}`);
    }
    assert.deepEqual(await load.stop(), []);
});

// Kong/kubernetes-ingress-controller#614, kgateway#9963
test('invalid objects block no others, and their rules are closed', async () => {
    const broad = httpRoute('shop/broad', 'blue');
    broad.spec.hostnames = ['*.test'];
    api.expire(() => api.put(
        broad,
        moduleOf('shop/broken', 'export const requestModifier = ( => {};'),
        httpRoute('shop/guarded', 'blue', withModule('broken')),
        httpRoute('shop/regex', 'blue', { rule: { matches: [{ path: { type: 'RegularExpression', value: '/(' } }] } }),
        httpRoute('shop/typo', 'blue', { rule: { ...withModule('broken').rule, matches: [{ path: { type: 'RegularExpression', value: '/(' } }] } }),
        httpRoute('shop/nul', 'blue', { rule: { filters: [{ type: 'RequestHeaderModifier', requestHeaderModifier: { set: [{ name: 'X\0', value: 'a' }] } }] } }),
        { ...httpRoute('shop/shapeless', 'blue'), spec: { parentRefs: 7, rules: 'none' } },
        httpRoute('shop/valid', 'v1'),
    ));
    await cluster.serves('valid', 'v1');
    await cluster.serves('other', 'blue');
    await cluster.serves('guarded', 500);
    await api.until('Module', 'shop', 'broken', (m) => verdict(m.status?.conditions, 'Accepted') === 'CompileError');
    for (const name of ['regex', 'nul']) await api.until('HTTPRoute', 'shop', name, (r) => r.status?.parents[0].conditions.some((c) => c.status === 'False'));
    assert.ok((await metrics(pod)).value('dgate_kubernetes_rejections_total') > 0);

    api.put(moduleOf('shop/broken', 'export const requestModifier = () => {};'));
    await cluster.serves('guarded', 'blue');
    await cluster.serves('typo', 500);
    await cluster.serves('regex', 'blue');
    api.delete('HTTPRoute', 'shop', 'broad');
    await cluster.serves('other', 404);
});

// kubernetes#126816
test('an annotation with code closes its Ingress, with an Event', async () => {
    const annotations = { 'nginx.ingress.kubernetes.io/configuration-snippet': 'internal;' };
    const backend = { service: { name: 'blue', port: { number: 80 } } };
    api.put(object('networking.k8s.io/v1', 'IngressClass', 'dgate', { spec: { controller: 'dgate.io/gateway-controller' } }));
    api.put(object('networking.k8s.io/v1', 'Ingress', 'shop/snippet', {
        metadata: { annotations },
        spec: { ingressClassName: 'dgate', rules: [{ host: 'snippet.test', http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }] },
    }));
    const event = await until('there is an Event', () => api.list('Event').find((e) => e.involvedObject.name === 'snippet'));
    assert.deepEqual([event.type, event.metadata.namespace, event.involvedObject.uid], ['Warning', 'shop', api.get('Ingress', 'shop', 'snippet').metadata.uid]);
    const status = await new Promise((done, fail) => http.get({ host: '127.0.0.1', port: cluster.httpPort, agent: false, headers: { Host: 'snippet.test' } }, (r) => done(r.resume().statusCode)).on('error', fail));
    assert.equal(status, 503);
});

test("a module cannot read the token, and neither it nor a backend reaches the pod's admin API", async () => {
    const source = `export const requestHandler = async (ctx) => {
        const attempt = (url) => fetch(url).then((response) => response.text(), () => 'refused');
        const env = JSON.stringify(globalThis.process?.env ?? {});
        ctx.response().json({ file: await attempt('file://${api.tokenFile}'), admin: await attempt('${pod.adminUrl}/healthz'), env });
    };`;
    api.put(moduleOf('shop/reader', source), httpRoute('shop/reader', 'blue', { rule: { ...withModule('reader').rule, backendRefs: [] } }));
    const result = await until('the module responds', async () => JSON.parse(await cluster.ask('reader')).file && cluster.ask('reader'), 30000);
    assert.deepEqual(JSON.parse(result), { file: 'refused', admin: 'refused', env: '{}' });

    api.put(endpointSlice('shop/admin-1', 'admin', pod.adminPort), service('shop/admin'), httpRoute('shop/admin', 'admin'));
    await cluster.serves('admin', 502);
});

test('the admin API is read-only, and it and the CLI show the source objects', async () => {
    const route = await routeOf(SOURCE);
    assert.match(route.name, /orders/, 'logs, metrics and traces name the route');
    assertError(await pod.admin('PUT', '/api/v1/route', route), coded('read_only'));
    assertError(await pod.admin('DELETE', `/api/v1/route/shop/${encodeURIComponent(route.name)}`), coded('read_only'));
    assert.equal((await pod.admin('GET', '/api/v1/whoami')).json.data.readOnly, true);
    assert.ok((await cli(pod.adminUrl, 'route list --namespace shop -o table')).stdout.includes(SOURCE));
    const explained = await cli(pod.adminUrl, `route explain http://orders.test:${await cluster.targetPort()}/ -o table`);
    assert.ok(explained.stdout.includes(`tag ${SOURCE}`), explained.stdout + explained.stderr);
});

test('the set has no history', async () => {
    const { text, json } = await pod.admin('GET', '/api/v1/changelog');
    const entries = json.data.filter((entry) => entry.set === 'kubernetes');
    assert.ok(entries.length > 10, text);
    assert.ok(entries.every((entry) => !entry.before && !entry.after && !entry.items?.length), text);
});

test('the console shows source objects as they come, and offers no changes', { skip: missing }, async (t) => {
    const browser = await driveChromium();
    t.after(() => browser.close());
    const page = await browser.newPage();
    page.setDefaultTimeout(60000);
    await page.goto(`${pod.adminUrl}/ui/#/route`);
    await page.getByText('HTTPRoute shop/orders').waitFor();
    assert.equal(await page.getByRole('link', { name: 'New route' }).count(), 0);
    api.put(httpRoute('shop/arrival', 'v2'));
    await page.getByText('HTTPRoute shop/arrival').waitFor();
});

test('a reload keeps serving, and the Lease', async (t) => {
    const [load, mark] = [await cluster.loadOn(t, 'orders'), api.requests.length];
    const logMark = pod.log.length;
    writeFileSync(pod.file, JSON.stringify({ ...pod.config, tags: ['reloaded'] }));
    pod.child.kill('SIGHUP');
    await pod.logged('this pod is the leader', logMark);
    api.put(httpRoute('shop/reloaded', 'v3'));
    await cluster.serves('reloaded', 'v3');
    assert.deepEqual(await load.stop(), []);
    assert.ok(!api.requests.slice(mark).some((r) => r.body?.spec?.holderIdentity === ''));
});
