// Older, unknown and changing versions of the CRDs. The versions and field names are those of the Gateway API's releases.
import assert from 'node:assert/strict';
import https from 'node:https';
import test from 'node:test';
import { until } from '../lib/gateway.mjs';
import { endpointSlice, gateway, httpRoute, MockCluster, namespace, object, secret, service, verdict } from '../lib/kubernetes.mjs';
import { outcomeOf } from '../lib/listeners.mjs';

const GROUP = 'gateway.networking.k8s.io';
const V1_0 = {
    gatewayclasses: ['v1', 'v1beta1'], gateways: ['v1', 'v1beta1'], httproutes: ['v1', 'v1beta1'], listenersets: [], grpcroutes: ['v1alpha2'],
    tlsroutes: ['v1alpha2'], tcproutes: ['v1alpha2'], referencegrants: ['v1alpha2', 'v1beta1'], backendtlspolicies: ['v1alpha2'],
};
const V1_3 = { ...V1_0, grpcroutes: ['v1'], referencegrants: ['v1beta1'], backendtlspolicies: ['v1alpha3'] };
const V1_4 = { ...V1_3, tlsroutes: ['v1alpha2', 'v1alpha3'], backendtlspolicies: ['v1', 'v1alpha3'] };

const SHORT_WATCHES = { kubernetes: { watch_timeout_ms: 2000 } };
const CA_REFS = [{ group: '', kind: 'ConfigMap', name: 'ca' }];
const target = (name) => ({ group: '', kind: 'Service', name });
const tlsPolicy = (version, path, spec) => object(`${GROUP}/${version}`, 'BackendTLSPolicy', path, {
    spec: spec ?? { targetRefs: [target(path.split('/')[1])], validation: { hostname: 'vault.test', caCertificateRefs: CA_REFS } },
});
const grant = object(`${GROUP}/v1beta1`, 'ReferenceGrant', 'users/shop', {
    spec: { from: [{ group: GROUP, kind: 'HTTPRoute', namespace: 'shop' }], to: [{ group: '', kind: 'Service' }] },
});
const foreignRoute = httpRoute('shop/users', 'api', { rule: { backendRefs: [{ namespace: 'users', name: 'api', port: 80 }] } });

// A cluster with the plain backends shop/orders and users/api. shop/vault speaks only TLS, and responds with the client's name.
async function clusterWith(t, versions) {
    const cluster = await new MockCluster().start();
    const { api } = cluster;
    const vault = https.createServer({ ...api.ca.issue(['vault.test']), ca: api.ca.cert, requestCert: true, rejectUnauthorized: false },
        (request, response) => response.end(request.socket.getPeerCertificate().subject?.CN ?? 'vault'));
    vault.on('tlsClientError', (error) => (cluster.sentPlainText ||= error.code === 'ERR_SSL_HTTP_REQUEST'));
    await new Promise((done) => vault.listen(0, '127.0.0.1', done));
    t.after(async () => {
        await cluster.remove();
        vault.close().closeAllConnections();
        assert.ok(!cluster.sentPlainText, 'the backend with a BackendTLSPolicy got plain text');
    });
    api.versions = { ...versions };
    api.put(namespace('users'), object('v1', 'ConfigMap', 'shop/ca', { data: { 'ca.crt': api.ca.cert } }),
        service('shop/vault'), endpointSlice('shop/vault-1', 'vault', vault.address().port));
    await cluster.addBackend('shop/orders');
    await cluster.addBackend('users/api');
    return cluster;
}

const watchedAs = (api, resource, version) => until(`${resource} are watched as ${version}`,
    () => api.isWatched(resource) && api.requests.findLast((r) => r.resource === resource && r.isWatch).version === version, 30000);
const classIs = (api, expected) => api.until('GatewayClass', undefined, 'dgate', (c) => verdict(c.status?.conditions, 'SupportedVersion') === expected && c.status);

test('the CRDs of v1.3 work, and are upgraded under a running pod', async (t) => {
    const cluster = await clusterWith(t, V1_3);
    const { api } = cluster;
    api.put(grant, foreignRoute, tlsPolicy('v1alpha3', 'shop/vault'), httpRoute('shop/vault', 'vault'));
    await cluster.startPod(SHORT_WATCHES);
    await cluster.serves('users', 'api');
    assert.equal(await cluster.ask('vault'), 'vault');
    assert.equal((await classIs(api, 'True')).supportedFeatures, undefined);
    await api.until('BackendTLSPolicy', 'shop', 'vault', (p) => verdict(p.status?.ancestors[0]?.conditions, 'Accepted') === 'True');

    await t.test('Gateway fields that v1.4 moved', async () => {
        const pair = (name) => (({ cert, key }) => ({ cert, key }))(api.ca.issue([name]));
        const tlsSecret = (name, { cert, key }) => secret(`shop/${name}`, { 'tls.crt': cert, 'tls.key': key });
        const tls = { certificateRefs: [{ name: 'server' }], frontendValidation: { caCertificateRefs: CA_REFS } };
        const secure = gateway('shop/secure', [
            { name: 'https', port: 443, protocol: 'HTTPS', tls },
            { name: 'tls', port: 444, protocol: 'TLS', tls: { ...tls, mode: 'Terminate' } },
            { name: 'pass', port: 445, protocol: 'TLS', tls: { ...tls, mode: 'Passthrough' } },
        ]);
        secure.spec.backendTLS = { clientCertificateRef: { name: 'client' } };
        const parentRefs = [{ name: 'secure' }];
        api.put(tlsSecret('server', pair('mtls.test')), tlsSecret('client', pair('the-gateway')), secure, httpRoute('shop/mtls', 'vault', { parentRefs }),
            object(`${GROUP}/v1alpha2`, 'TLSRoute', 'shop/mtls', { spec: { parentRefs, rules: [{ backendRefs: [{ name: 'orders', port: 80 }] }] } }));
        const client = pair('ada');
        for (const [port, expected] of [[443, 'the-gateway'], [444, 'orders']]) {
            const url = `https://127.0.0.1:${await cluster.targetPort('secure', port)}/`;
            const ask = (more) => outcomeOf(url, 'mtls.test', { servername: 'mtls.test', ca: api.ca.cert, ...more });
            await until(`port ${port} serves a client with a certificate`, async () => (await ask(client)) === expected, 30000);
            assert.match(await ask(), /CERTIFICATE_REQUIRED|ECONNRESET|EPIPE/);
        }
        await api.until('Gateway', 'shop', 'secure', (g) => verdict(g.status?.listeners[2].conditions, 'Accepted') === 'UnsupportedValue');
    });

    for (const [versions, expected] of [
        [V1_4, { backendtlspolicies: 'v1', tlsroutes: 'v1alpha3', referencegrants: 'v1beta1' }],
        [{}, { tlsroutes: 'v1', tcproutes: 'v1', referencegrants: 'v1' }],
    ]) {
        api.versions = versions;
        for (const [resource, version] of Object.entries(expected)) await watchedAs(api, resource, version);
        assert.deepEqual([await cluster.ask('users'), await cluster.ask('vault')], ['api', 'vault']);
    }
    await api.until('GatewayClass', undefined, 'dgate', (c) => c.status.supportedFeatures);
});

test('the CRDs of v1.0 work', async (t) => {
    const cluster = await clusterWith(t, V1_0);
    const { api } = cluster;
    const tls = { hostname: 'vault.test', caCertRefs: CA_REFS };
    api.put(grant, foreignRoute, tlsPolicy('v1alpha2', 'shop/vault', { targetRef: target('vault'), tls }), httpRoute('shop/vault', 'vault'));
    await cluster.startPod();
    await cluster.serves('vault', 'vault');
    assert.equal(await cluster.ask('users'), 'api');
    for (const [resource, version] of [['grpcroutes', 'v1alpha2'], ['tcproutes', 'v1alpha2'], ['referencegrants', 'v1beta1'], ['httproutes', 'v1']]) {
        await watchedAs(api, resource, version);
    }
    api.put(tlsPolicy('v1alpha2', 'shop/foreign', { targetRef: { ...target('api'), namespace: 'users' }, tls }));
    await cluster.serves('users', 500);
    assert.equal(await cluster.ask('vault'), 'vault');
});

test('an unknown version closes the backends that it may cover, until the CRD changes', async (t) => {
    const cluster = await clusterWith(t, { backendtlspolicies: ['v2'], tcproutes: ['v3'] });
    const { api } = cluster;
    api.put(grant, foreignRoute, httpRoute('shop/orders', 'orders'), tlsPolicy('v2', 'users/any', { renamed: {} }));
    const pod = await cluster.startPod(SHORT_WATCHES);
    await cluster.serves('orders', 'orders');
    assert.equal(await cluster.ask('users'), 500);
    const { conditions } = await classIs(api, 'UnsupportedVersion');
    assert.match(conditions.find((c) => c.type === 'SupportedVersion').message, /BackendTLSPolicy v2, TCPRoute v3/);
    await api.until('HTTPRoute', 'shop', 'users', (r) => verdict(r.status?.parents[0].conditions, 'ResolvedRefs') === 'InvalidBackendTLSPolicy');
    assert.match(pod.log, /backendtlspolicies only in the unknown version v2/);

    api.put(tlsPolicy('v2', 'shop/vault'));
    await cluster.serves('orders', 500);
    api.put(httpRoute('shop/vault', 'vault'));
    await cluster.serves('vault', 500);
    api.versions = {};
    await cluster.serves('vault', 'vault');
    assert.deepEqual([await cluster.ask('orders'), await cluster.ask('users')], ['orders', 'api']);
    await classIs(api, 'True');
});

test('a route that comes with a new CRD waits for its BackendTLSPolicy', async (t) => {
    const cluster = await clusterWith(t, { backendtlspolicies: [] });
    const { api } = cluster;
    api.put(httpRoute('shop/orders', 'orders'));
    await cluster.startPod({ kubernetes: { watch_timeout_ms: 3600000 } });
    await cluster.serves('orders', 'orders');
    await classIs(api, 'True');
    await until('the last lookup is two seconds old', () => performance.now() - api.requests.findLast((r) => r.resource === 'backendtlspolicies').time > 2000);
    api.versions = V1_3;
    api.put(tlsPolicy('v1alpha3', 'shop/vault'), httpRoute('shop/vault', 'vault'));
    await cluster.serves('vault', 'vault');
});

test('a pod stays unready while it cannot tell whether a guard exists', async (t) => {
    const cluster = await clusterWith(t, { backendtlspolicies: [], referencegrants: ['v1beta1'], policies: ['v2'] });
    const { api } = cluster;
    api.intercept = (r, response) => r.isDiscovery && r.group === GROUP && api.fail(r, response, 403);
    const pod = await cluster.pod();
    const started = pod.start();
    const logged = (text) => until(text, () => pod.log?.includes(text), 60000);
    await logged(`cannot list backendtlspolicies, retrying: GET /apis/${GROUP}: 403`);
    await logged('cannot list policies, retrying: their CRD has version v2');
    await watchedAs(api, 'referencegrants', 'v1beta1');
    assert.equal(await pod.probe('/readyz'), 503);
    api.intercept = () => false;
    await logged('the API server has no backendtlspolicies');
    assert.equal(await pod.probe('/readyz'), 503);
    delete api.versions.policies;
    await started;
});
