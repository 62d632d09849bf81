// Prints the time of a change and the provider's memory, with 500 simulated containers. Fails above 100 MB.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { ADMIN, MockDocker, startProvider } from '../e2e/lib/docker.mjs';
import { childrenOf, until, withGateway, withUpstream } from '../e2e/lib/gateway.mjs';

const CHANGES = 30; // starts and removals in turn
const sum = (pids, file, pattern) => pids.reduce((total, pid) => total + Number(pattern.exec(readFileSync(`/proc/${pid}/${file}`, 'utf8'))[1]), 0);
const family = (pid) => [pid, ...childrenOf(pid).map((child) => child.pid)];

async function measure(gateway, upstream) {
    const docker = await new MockDocker().listen(0);
    const start = (i) => docker.run(`app${i}`, {
        'com.docker.compose.project': `project${i}`, 'com.docker.compose.container-number': '1', 'org.opencontainers.image.description': 'x'.repeat(1500),
        ...(i % 2 ? { 'dgate.site': `http://app${i}.test` } : { 'traefik.enable': 'true', 'traefik.http.routers.app.rule': `Host(\`app${i}.test\`)` }),
    }, { port: Number(new URL(upstream).port), network: 'host' });
    const served = (i, status = 200) => until(`app${i} responds ${status}`, async () => (await gateway.proxy('/', { headers: { host: `app${i}.test` } })).status === status, 120000);
    for (let i = 0; i < 500; i++) start(i);
    const provider = startProvider(docker, gateway);
    try {
        await served(499);
        const times = [];
        const cpuMs = (pid) => 10 * (sum(family(pid), 'stat', /\) (?:\S+ ){11}(\d+)/) + sum(family(pid), 'stat', /\) (?:\S+ ){12}(\d+)/));
        const before = [provider.pid, gateway.supervisorPid].map(cpuMs);
        for (let i = 500; i < 500 + CHANGES; i++) {
            const began = Date.now();
            if (i % 2 === 0) start(i);
            else docker.remove(docker.containers[0]);
            await (i % 2 === 0 ? served(i) : served(i - 1, 503));
            times.push(Date.now() - began);
        }
        times.sort((a, b) => a - b);
        const [own, server] = [provider.pid, gateway.supervisorPid].map((pid, i) => Math.round((cpuMs(pid) - before[i]) / CHANGES));
        const megabytes = Math.round(sum(family(provider.pid), 'status', /VmHWM:\s+(\d+)/) / 1024);
        console.log(`a change: median ${times[CHANGES / 2]} ms, at most ${times.at(-1)} ms; CPU time ${own} ms in the provider, ${server} ms in the gateway`);
        console.log(`peak RSS of the provider's two processes: ${megabytes} MB`);
        assert.ok(megabytes < 100);
    } finally {
        await provider.stop();
        docker.close();
    }
}

const config = { admin: ADMIN, namespaces: [{ name: 'docker', tags: ['traefik.entrypoints.web.address=:80'] }] };
await withUpstream((request, response) => response.end(), (upstream) => withGateway(config, (gateway) => measure(gateway, upstream)));
