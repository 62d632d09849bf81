// The chart's values, through "helm template".
import assert from 'node:assert/strict';
import { cpSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { rigFile } from './api.mjs';
import { CHART, releasedChart, run } from './helm.mjs';

const released = await releasedChart('c44c59c'); // the oldest chart lacks the most values
const render = (values, chart = CHART) => run('helm', 'template', 'dgate', chart, ...(values ? ['--set', values] : []));

test('workers follow the CPU request, unless the server can read a limit', async () => {
    const rows = {
        '': 2, 'resources=null': 2, 'resources.requests.cpu=2500m': 3, 'resources.requests.cpu=4': 4, 'resources.requests.cpu=4.5': 5,
        'resources.limits.cpu=1': 'auto', 'resources.limits.memory=1Gi': 'auto', 'workers=1,resources.requests.cpu=4': 1,
    };
    for (const [values, workers] of Object.entries(rows)) assert.equal(JSON.parse(/"workers": (.*)/.exec(await render(values))[1]), workers, values);
});

test('the default memory request fits a low limit', async () => {
    for (const [limit, request] of Object.entries({ '200Mi': '128Mi', '0.2Gi': '128Mi', '192.5Mi': '128Mi', '204800Ki': '128Mi', 200000000: '128Mi', '268M': '128Mi', '1Ti': '256Mi', '256Mi': '256Mi', '1Gi': '256Mi' }))
        assert.equal(JSON.parse(/resources: (\{.*)/.exec(await render(`resources.limits.memory=${limit}`))[1]).requests.memory, request, limit);
});

test('a load balancer keeps client addresses, unless Cluster is chosen', async () => {
    const rows = { '': 'Local', 'service.externalTrafficPolicy=Cluster': 'Cluster', 'service.type=NodePort': undefined, 'ingress.enabled=false': undefined };
    for (const [values, policy] of Object.entries(rows)) assert.equal(/externalTrafficPolicy: (\w+)/.exec(await render(values))?.[1], policy, values);
    assert.match(await render('gateways.externalTrafficPolicy=Cluster'), /"external_traffic_policy": "Cluster"/);
});

test('a bad value is an error that names it', async () => {
    const rows = {
        'kind=StatefulSet': /kind.*Deployment.*DaemonSet/,
        'hostNetwork=true': /hostNetwork/,
        'hostPort.ports.http=70000': /hostPort.ports.http.*65,?535/,
        'hostPort.enabled=true,hostPort.ports.http=443': /hostPort.ports.https must differ/,
        'hostPort.enabled=true,ingress.enabled=false': /need ingress.enabled/,
        'hostPort.enabled=true,kind=DaemonSet,updateStrategy.rollingUpdate.maxSurge=1': /maxSurge must be 0/,
        'service.nodePorts.http=web': /nodePorts.http/,
        'service.nodePorts.http=30080,service.nodePorts.https=30080': /nodePorts.https must differ/,
        'service.nodePorts.http=30080,service.type=ClusterIP': /needs service.type NodePort/,
        'proxyProtocol=true': /proxyProtocol needs trustedProxies/,
        'http3=true,proxyProtocol=true': /http3 cannot be combined with proxyProtocol/,
        'autoscaling.enabled=true,kind=DaemonSet': /needs kind Deployment/,
        'autoscaling.enabled=true,autoscaling.minReplicas=11': /minReplicas \(11\) must not exceed/,
        'autoscaling.enabled=true,autoscaling.targetCPUUtilizationPercentage=0': /autoscaling needs target/,
        'autoscaling.enabled=true,resources.requests.cpu=null': /resources.requests.cpu, which is not set/,
        'state.mode=redis': /state.mode.*none.*external.*managed/,
        'state.mode=managed,image.tag=1@sha256:ab': /set state.managed.image.tag/,
        'state.mode=external': /needs state.external.endpoints/,
        'state.mode=external,state.external.endpoints={etcd:2379}': /state.external.endpoints.*https/,
        'state.external.endpoints={http://etcd:2379}': /needs state.mode external/,
        'state.mode=external,state.external.endpoints={http://etcd:2379},state.external.username=a': /passwordSecret need each other/,
    };
    for (const [values, message] of Object.entries(rows)) await assert.rejects(render(values), ({ stderr }) => assert.match(stderr, message, values) ?? true);
});

test('http3 gives each HTTPS port a UDP port of the same number', async () => {
    assert.doesNotMatch(await render(''), /UDP|enable_http3/);
    const text = await render('http3=true,hostPort.enabled=true,service.nodePorts.https=30443,state.mode=managed,state.managed.networkPolicy.enabled=true');
    assert.match(text, /"enable_http3": true/);
    assert.match(text, /name: http3\s+protocol: UDP\s+port: 443\s+targetPort: 10443\s+nodePort: 30443/);
    assert.match(text, /name: http3\s+protocol: UDP\s+containerPort: 10443\s+hostPort: 443/);
    assert.match(text, /endPort: 29999\s+protocol: UDP/);
});

test('the chart works as a dependency', async () => {
    const parent = rigFile('parent');
    cpSync(CHART, `${parent}/charts/dgate`, { recursive: true });
    writeFileSync(`${parent}/Chart.yaml`, 'apiVersion: v2\nname: parent\nversion: 1.0.0\n');
    const text = await render('dgate.kind=DaemonSet,dgate.bufferVolume.enabled=false', parent);
    assert.match(text, /^kind: DaemonSet$/m);
    assert.doesNotMatch(text, /buffers/);
});

// --reuse-values renders the new templates with the old values.yaml.
test('values that the old chart lacks have their defaults', { skip: !released && 'needs the git history' }, async () => {
    const mixed = rigFile('mixed');
    cpSync(CHART, mixed, { recursive: true });
    cpSync(`${released}/values.yaml`, `${mixed}/values.yaml`);
    for (const values of ['', 'hostPort.enabled=true,autoscaling.enabled=true', 'kind=DaemonSet,service.nodePorts.https=30443,state.mode=managed,state.existingSecret=own']) {
        const all = ['resources.requests.memory=128Mi', values].filter(Boolean).join(); // the old chart has this value
        assert.equal(await render(all, mixed), await render(all), values);
    }
});
