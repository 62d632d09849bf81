// The Kubernetes controller against the mock API server, which sends each event at a known time. bench/kubernetes/
// measures on a real one, beside Traefik.
import http from 'node:http';
import { request, until } from '../../tests/e2e/lib/gateway.mjs';
import { endpointSlice, httpRoute, MockCluster, secret, service } from '../../tests/e2e/lib/kubernetes.mjs';
import { median, privateDirty, sleep } from '../lib/measure.mjs';
import { addValue } from '../lib/report.mjs';
import { pidsOf, WORKERS } from '../lib/sides.mjs';

const SERVICES = 100;
const SAMPLES = 30;

export const names = ['kubernetes'];

async function memoryMib(pod) {
    await sleep(1500); // control trims its heap twice a second
    return privateDirty(pidsOf(pod)) / 1024;
}

// sample(i) returns an object, and the host and response that show its effect.
async function latency(cluster, pod, sample) {
    const url = `http://${pod.address}:${await cluster.targetPort()}/`;
    const agent = new http.Agent({ keepAlive: true });
    const times = [];
    for (let i = 0; i < SAMPLES; i++) {
        const { object, host, text } = sample(i);
        await sleep(50);
        const started = performance.now();
        cluster.api.put(object);
        while ((await request(url, { agent, headers: { Host: host } })).text !== text) {
            if (performance.now() - started > 10000) throw new Error(`kubernetes: ${host} is not served`);
        }
        times.push(performance.now() - started);
    }
    agent.destroy();
    return median(times);
}

async function startWith(cluster, routes, memoryTarget) {
    for (let i = cluster.api.list('HTTPRoute').length; i < routes; i++) cluster.api.put(httpRoute(`shop/route-${i}`, `service-${i % SERVICES}`));
    const started = performance.now();
    const pod = await cluster.startPod({ workers: WORKERS });
    addValue('kubernetes', `${routes} routes: ready after`, performance.now() - started, 'ms', { target: 3000 });
    await until('all have a status', () => cluster.api.list('HTTPRoute', (route) => !route.status).length === 0, 120000, 500);
    for (let i = 0; i < routes; i++) await cluster.serves(`route-${i}`, 'blue', pod); // a route's statistics take memory once it is used
    addValue('kubernetes', `${routes} routes: private dirty memory`, await memoryMib(pod), 'MiB', { target: memoryTarget });
    return pod;
}

async function measure(cluster) {
    const ports = { blue: await cluster.listen('blue'), green: await cluster.listen('green') };
    for (let i = 0; i < SERVICES; i++) cluster.api.put(service(`shop/service-${i}`), endpointSlice(`shop/service-${i}`, `service-${i}`, ports.blue));
    const first = await cluster.startPod();
    await cluster.targetPort(); // routes exist once their Gateway has a Service
    await first.stop();
    await (await startWith(cluster, 1000, 40)).stop();
    const pod = await startWith(cluster, 5000, 70);

    const route = await latency(cluster, pod, (i) => ({ object: httpRoute(`shop/new-${i}`, 'service-1'), host: `new-${i}.test`, text: 'blue' }));
    addValue('kubernetes', '5000 routes: watch event of a new route to its first 200', route, 'ms', { target: 5 });
    const endpoint = await latency(cluster, pod, (i) => {
        const text = i % 2 ? 'blue' : 'green';
        return { object: endpointSlice('shop/service-0', 'service-0', ports[text]), host: 'route-0.test', text };
    });
    addValue('kubernetes', '5000 routes: watch event of an endpoint to its first response', endpoint, 'ms', { target: 3 });

    const before = await memoryMib(pod);
    for (let i = 0; i < 10000; i++) cluster.api.put(secret(`shop/unrelated-${i}`, { value: 'x'.repeat(1000) }));
    addValue('kubernetes', '10,000 unrelated Secrets: more memory', (await memoryMib(pod)) - before, 'MiB', { target: 2 });
}

export async function run({ wanted }) {
    if (!wanted('kubernetes')) return;
    const cluster = await new MockCluster().start();
    try {
        await measure(cluster);
    } finally {
        await cluster.remove();
    }
}
