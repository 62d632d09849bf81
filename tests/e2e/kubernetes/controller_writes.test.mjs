// The Kubernetes controller against the mock API server: the election, and what the leader writes.
import assert from 'node:assert/strict';
import { after, afterEach, before, test } from 'node:test';
import { until } from '../lib/gateway.mjs';
import { CONTROLLER, endpointSlice, gateway, httpRoute, MockCluster, verdict } from '../lib/kubernetes.mjs';
import { metrics } from '../lib/metrics.mjs';

const cluster = new MockCluster();
const { api } = cluster;
const FOREIGN = {
    parentRef: { name: 'other' },
    controllerName: 'example.com/other',
    conditions: [{ type: 'Accepted', status: 'True', reason: 'Accepted', message: '', lastTransitionTime: '2020-01-01T00:00:00Z' }],
};

const ours = (route) => route.status?.parents?.filter((p) => p.controllerName === CONTROLLER) ?? [];
const accepted = (name) => api.until('HTTPRoute', 'shop', name, (r) => verdict(ours(r)[0]?.conditions, 'Accepted') === 'True' && r);
const holder = () => api.get('Lease', 'dgate', 'dgate')?.spec.holderIdentity;
const writesSince = (mark) => api.requests.slice(mark).filter((r) => r.method !== 'GET' && r.resource !== 'leases');
const copyFor = (service) => api.list('EndpointSlice').find((s) => s.metadata.labels['kubernetes.io/service-name'] === service.metadata.name);
const isLeader = async (pod) => (await metrics(pod)).value('dgate_kubernetes_leader') === 1;
const attachedRoutes = () => api.get('Gateway', 'shop', 'main').status.listeners[0].attachedRoutes;

// Waits until the leader has seen everything so far, and has nothing left to write.
async function settle(pod) {
    const name = `marker-${api.requests.length}`;
    api.put(httpRoute(`shop/${name}`, 'blue', { parentRefs: [{ name: 'main', sectionName: 'none' }] }));
    await api.until('HTTPRoute', 'shop', name, (r) => r.status);
    await until('no write is pending', async () => (await metrics(pod)).sum('dgate_kubernetes_writes_pending') === 0);
}

before(async () => {
    await cluster.start();
    await cluster.addBackend('shop/blue');
    api.put(httpRoute('shop/early', 'blue'));
    await cluster.startPod({ workers: 2 });
});
afterEach(() => void (api.intercept = () => false));
after(() => cluster.remove());

// envoyproxy/gateway#4336
test('objects that precede the election get their status', async () => {
    await accepted('early');
    await api.until('GatewayClass', undefined, 'dgate', (c) => verdict(c.status?.conditions, 'Accepted') === 'True');
    await api.until('Gateway', 'shop', 'main', (g) => verdict(g.status?.conditions, 'Programmed') === 'True');
    assert.deepEqual(api.get('Gateway', 'shop', 'main').status.addresses.map((a) => a.value), [cluster.serviceOf('main').status.loadBalancer.ingress[0].ip]);
    assert.equal(holder(), 'pod-1');
});

test('a route is served by the time that its status is written', async () => {
    let outcome;
    api.intercept = (r, response) => r.isStatus && r.name === 'prompt' && !outcome && (outcome = cluster.ask('prompt').finally(() => api.serve(r, response)));
    api.put(httpRoute('shop/prompt', 'blue'));
    await accepted('prompt');
    assert.equal(await outcome, 'blue');
});

// pomerium/ingress-controller#1244, envoyproxy/gateway#9023
test('foreign entries stay, also after a conflict, and ours goes with its parent', async () => {
    const route = httpRoute('shop/shared', 'blue', { parentRefs: [{ name: 'other' }, { name: 'main' }] });
    let first;
    api.intercept = (r) => {
        if (!r.isStatus || r.name !== 'shared' || first) return false;
        first = r;
        api.put({ ...route, status: { parents: [FOREIGN] } });
        return false;
    };
    api.put(route);
    assert.deepEqual((await accepted('shared')).status.parents[0], FOREIGN);
    assert.equal(first.status, 409);

    api.put(httpRoute('shop/shared', 'blue', { parentRefs: [{ name: 'other' }] }));
    await api.until('HTTPRoute', 'shop', 'shared', (r) => ours(r).length === 0);
    assert.deepEqual(api.get('HTTPRoute', 'shop', 'shared').status.parents, [FOREIGN]);
});

test('a status or Service that someone else removes is written again', async () => {
    const port = await cluster.targetPort();
    api.put({ ...api.get('HTTPRoute', 'shop', 'early'), status: { parents: [] } });
    api.delete('Service', 'shop', cluster.serviceOf('main').metadata.name);
    await accepted('early');
    assert.equal(await cluster.targetPort(), port);
});

// nginx-gateway-fabric#1122, envoyproxy/gateway#4685
test('status writes that hang delay neither routes, nor endpoints, nor the copied EndpointSlice', async () => {
    const held = [];
    api.intercept = (r, response) => r.isStatus && held.push(() => api.serve(r, response));
    for (let i = 0; i < 40; i++) api.put(httpRoute(`shop/slow-${i}`, 'blue'));
    await until('writes hang', () => held.length >= 16);
    api.put(httpRoute('shop/late', 'blue'));
    await cluster.serves('late', 'blue');
    api.put(endpointSlice('shop/blue-1', 'blue', await cluster.listen('moved')));
    await cluster.serves('late', 'moved');
    api.put(endpointSlice('dgate/dgate-1', 'dgate', cluster.httpPort, ['127.0.0.1', '127.0.0.2']));
    await until('the copy has both pods', () => copyFor(cluster.serviceOf('main')).endpoints.length === 2);

    api.intercept = () => false;
    for (const resume of held) resume();
    await accepted('late');
});

test('a status that the API server rejects delays no other', async () => {
    api.intercept = (r, response) => r.isStatus && r.name === 'refused' && api.fail(r, response, 422);
    api.put(httpRoute('shop/refused', 'blue'), httpRoute('shop/next', 'blue'));
    await accepted('next');
    await cluster.pods[0].logged(/PATCH \S+\/httproutes\/refused\/status\S* failed, retrying: 422/);
    assert.ok((await metrics(cluster.pods[0])).value('dgate_kubernetes_write_failures_total', 'queue="statuses"') > 0);
    api.intercept = () => false;
    await accepted('refused');
});

test('attachedRoutes is written at most once a second', async () => {
    await settle(cluster.pods[0]);
    const [mark, count, started] = [api.requests.length, attachedRoutes(), performance.now()];
    for (let i = 0; i < 10; i++) {
        api.put(httpRoute(`shop/counted-${i}`, 'blue'));
        await accepted(`counted-${i}`);
    }
    await until('all are counted', () => attachedRoutes() === count + 10);
    const writes = writesSince(mark).filter((r) => r.resource === 'gateways' && r.status === 200);
    assert.ok(writes.length <= Math.ceil((performance.now() - started) / 1000), `${writes.length} writes`);
});

test("a Gateway's Service gets a copy of the pods' EndpointSlice, and both go with the Gateway", async () => {
    api.put(gateway('shop/second', [{ name: 'http', port: 8000, protocol: 'HTTP' }]));
    const port = await cluster.targetPort('second', 8000);
    const service = cluster.serviceOf('second');
    assert.notEqual(port, await cluster.targetPort());
    assert.equal(service.spec.selector, undefined);
    assert.equal(service.spec.externalTrafficPolicy, 'Local');
    const copy = await until('there is a copy', () => copyFor(service));
    assert.deepEqual(copy.ports, [{ name: service.spec.ports[0].name, port, protocol: 'TCP' }]);
    assert.equal(copy.metadata.ownerReferences[0].uid, api.get('Gateway', 'shop', 'second').metadata.uid);

    const own = endpointSlice('dgate/dgate-1', 'dgate', cluster.httpPort, ['127.0.0.1', { address: '127.0.0.2', ready: false, serving: true, terminating: true }]);
    api.put(own);
    await until('the copy follows', () => copyFor(service).endpoints[1].conditions.terminating);
    assert.deepEqual(copyFor(service).endpoints, own.endpoints);

    api.delete('Gateway', 'shop', 'second');
    await until('both are deleted', () => !cluster.serviceOf('second') && !copyFor(service));
});

// traefik#10939
test('a follower writes nothing, and as the new leader it writes only what differs', async () => {
    const first = cluster.pods[0];
    await settle(first);
    const mark = api.requests.length;
    const second = await cluster.startPod({ kubernetes: { lease_duration_ms: 4000 } });
    api.expire();
    await until('the follower has read the Lease, and both have listed again', async () =>
        (await Promise.all([first, second].map(metrics))).every((m) => m.value('dgate_kubernetes_lists_total', 'kind="HTTPRoute"') >= 2));
    assert.deepEqual([await isLeader(first), await isLeader(second)], [true, false]);

    // A late renewal makes the first release conflict.
    const isRelease = (r) => r.method === 'PUT' && r.body.spec.holderIdentity === '';
    api.intercept = (r) => {
        if (!isRelease(r)) return;
        api.intercept = () => false;
        const lease = api.get('Lease', 'dgate', 'dgate');
        api.put({ ...lease, spec: { ...lease.spec, renewTime: 'late' } });
    };
    await first.stop();
    assert.equal(api.requests.slice(mark).filter(isRelease).length, 2, 'the Lease is released');
    await until('the second pod leads', () => isLeader(second));
    await settle(second);
    assert.deepEqual(writesSince(mark).filter((r) => !r.name?.startsWith('marker-')), []);
    assert.equal(holder(), 'pod-2');
});

test('a leader that loses its Lease stops writing, and takes it back when it expires', async () => {
    const pod = cluster.pods[1];
    const renew = () => {
        const lease = api.get('Lease', 'dgate', 'dgate');
        api.put({ ...lease, spec: { ...lease.spec, holderIdentity: 'other', leaseDurationSeconds: 1, renewTime: `${api.requests.length}` } });
    };
    api.intercept = (r) => r.resource === 'leases' && void renew();
    await until('it steps down', async () => !(await isLeader(pod)));
    api.put(httpRoute('shop/meanwhile', 'blue'));
    await cluster.serves('meanwhile', 'moved', pod);
    assert.equal(api.get('HTTPRoute', 'shop', 'meanwhile').status, undefined);
    api.intercept = () => false;
    await accepted('meanwhile');
    assert.equal(holder(), 'pod-2');
});

test('with own_namespace, the Services are beside the pods and have a selector', async () => {
    await cluster.pods[1].stop();
    await cluster.startPod({ kubernetes: { services: 'own_namespace', service_type: 'ClusterIP', pod_selector: 'app=dgate,release=a' } });
    const service = await until('the Service is there', () => cluster.serviceOf('main')?.metadata.namespace === 'dgate' && cluster.serviceOf('main'));
    assert.deepEqual([service.spec.type, service.spec.selector], ['ClusterIP', { app: 'dgate', release: 'a' }]);
    assert.equal(service.spec.externalTrafficPolicy, undefined);
    await until('no copy is left', () => api.list('EndpointSlice').every((s) => !s.metadata.labels['endpointslice.kubernetes.io/managed-by']));
});
