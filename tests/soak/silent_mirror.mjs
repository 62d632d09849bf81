// One namespace mirrors its traffic to servers that never respond, under a limit of 1,024 open files. No request of its
// neighbour fails, nor any of its own.   MIRROR_SECONDS (70, so that copies also time out)
import http from 'node:http';
import { withGateway, withUpstream } from '../e2e/lib/gateway.mjs';
import { addNamespace, addService, silentServer, withFiles } from '../e2e/lib/overload.mjs';

const SECONDS = Number(process.env.MIRROR_SECONDS ?? 70);
const silent = await Promise.all(Array.from({ length: 4 }, silentServer));

async function configure(gateway, url) {
    for (const name of ['noisy', 'quiet']) await addNamespace(gateway, name);
    await gateway.put('service', { namespace: 'noisy', name: 'next', urls: silent.map((server) => server.url) });
    await addService(gateway, { namespace: 'noisy', name: 'api', urls: [url] }, { policies: { mirror: { service: 'next' } } });
    await addService(gateway, { namespace: 'quiet', name: 'api', urls: [url] });
    await gateway.put('module', { namespace: 'quiet', name: 'm', payloadRaw: `export default { fetch: () => fetch('${url}/close') };` });
    await gateway.put('route', { namespace: 'quiet', name: 'm', paths: ['/module'], methods: ['GET'], modules: ['m'] });
}

async function measure(gateway) {
    const end = Date.now() + SECONDS * 1000;
    const [noisy, quiet] = [{ sent: 0, failed: 0 }, { sent: 0, failed: 0 }];
    const agent = new http.Agent({ keepAlive: true });
    async function client(tally, path, options) {
        while (Date.now() < end) {
            const response = await gateway.proxy(path, options).catch(() => undefined);
            tally.sent++;
            if (response?.status !== 200) tally.failed++;
            await new Promise((done) => setTimeout(done, tally === quiet ? 10 : 0));
        }
    }
    await Promise.all([
        ...Array.from({ length: 8 }, () => client(noisy, '/api/', { agent, headers: { host: 'noisy.example' } })),
        ...['/api/close', '/module'].map((path) => client(quiet, path, { headers: { host: 'quiet.example' } })),
    ]);
    agent.destroy();
    console.log(`a neighbour's failed requests during a silent mirror: ${quiet.failed} of ${quiet.sent} (target: 0)`);
    console.log(`failed requests of the mirrored route: ${noisy.failed} of ${noisy.sent} (target: 0)`);
    if (noisy.sent < 1024) throw new Error('too few requests were mirrored to use up the descriptors');
    process.exitCode = quiet.failed + noisy.failed === 0 ? 0 : 1;
}

// The neighbour needs new descriptors for each request.
function respond(request, response) {
    if (request.url.endsWith('/close')) response.setHeader('Connection', 'close');
    response.end('ok');
}

await withUpstream(respond, (url) => withGateway({ workers: 1, proxy: { access_log: 'off' } }, async (gateway) => {
    await configure(gateway, url);
    await measure(gateway);
}, withFiles(1024))).finally(() => silent.forEach((server) => server.close()));
