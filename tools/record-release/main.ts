// Records a stopped cluster and a backup of a release, for tests/e2e/cluster/recorded_clusters.test.mjs.
//
//     tools/ts.mjs tools/record-release/main.ts COMMIT
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { TestCa } from '../../tests/e2e/lib/certificates.mjs';
import { Servers, TIMEOUT_MS, settled, voters } from '../../tests/e2e/lib/cluster.mjs';
import { type Gateway, claimFixedPorts, temporaryDirectory, tlsPortOf, until } from '../../tests/e2e/lib/gateway.mjs';
import { MockAcme } from '../../tests/e2e/lib/mock_acme.mjs';
import { MockProvider, logIn } from '../../tests/e2e/lib/mock_provider.mjs';
import { shown } from '../../tests/e2e/lib/tls_client.mjs';
import { lasting } from './lasting';

type Sample = { path: string; options?: object; status: number; text?: string };

const NAMES = ['a', 'b', 'c'];
const KINDS = ['namespace', 'domain', 'service', 'module', 'route', 'secret', 'collection'];

const responding = (text: string): string => `export const requestHandler = (ctx: any) => ctx.response().send(${text});`;
const route = (name: string, more: object): object => ({ name, paths: [`/${name}`], methods: ['GET'], modules: ['plain'], ...more });

// The API changes these afterwards. A release that computes another fingerprint would undo that.
const FILE_RESOURCES = {
    services: [{ name: 'filed', urls: ['http://127.0.0.1:1'] }],
    routes: [{ name: 'filed', paths: ['/filed'], methods: ['GET'], service: 'filed', policies: { cors: { origins: ['*'], maxAge: '24h' } } }],
};

// Makes the node's certificate and its CA last. Only the founder's CA certificate is changed, before anything refers to it.
function extendCertificates(dir: string, withCa: boolean): void {
    const file = (name: string): string => join(dir, 'data/cluster', name);
    const key = readFileSync(file('ca.key'), 'utf8');
    for (const name of withCa ? ['ca.pem', 'node.pem'] : ['node.pem']) writeFileSync(file(name), lasting(readFileSync(file(name), 'utf8'), key));
}

// Leaves only the files that admit the node, so that it founds its cluster again.
function dropState(dir: string): void {
    const data = join(dir, 'data');
    for (const name of readdirSync(data)) if (name !== 'cluster') rmSync(join(data, name), { recursive: true });
    for (const name of readdirSync(join(data, 'cluster'))) if (!/\.(pem|key)$|^(members|others)$/.test(name)) rmSync(join(data, 'cluster', name), { recursive: true });
}

// Returns the key of the guarded route.
async function addResources(node: Gateway, ca: TestCa, issuer: string): Promise<string> {
    const { cert, key } = ca.issue(['uploaded.localhost']);
    await node.put('namespace', { name: 'tls' });
    await node.put('domain', { name: 'uploaded', namespace: 'tls', patterns: ['uploaded.localhost'], cert: lasting(cert, readFileSync(join(ca.dir, 'ca.key'), 'utf8')), key });
    await node.put('domain', { name: 'ordered', namespace: 'tls', patterns: ['ordered.example.test'], acme: true });
    await node.put('secret', { name: 'client', data: 'the secret' });
    await node.put('collection', { name: 'partners', visibility: 'private' });
    const credential = await node.admin('POST', '/api/v1/credential', { collection: 'partners', caller: 'acme' });
    await node.put('collection', { name: 'notes', visibility: 'public' });
    assert.equal((await node.admin('PUT', '/api/v1/document/first?collection=notes', { text: 'kept' })).status, 201);
    await node.module('plain', responding('"plain"'));
    await node.module('shop', responding('"stable"'));
    await node.module('shop-2', responding('"canary"'), { versionOf: 'shop', share: 50, header: 'X-Canary', maxCpu: 0 });
    await node.put('route', route('wide', { paths: ['/**'] })); // it would serve the requests of a lost route
    await node.put('route', route('shop', { modules: ['shop'] }));
    await node.put('route', route('guarded', { policies: { auth: { credentials: 'partners', key: {} } } }));
    await node.put('route', route('private', { policies: { auth: { login: { issuer, clientId: 'app', secret: 'client', session: '720h' } } } }));
    await node.put('service', { ...FILE_RESOURCES.services[0], tags: ['changed'] });
    await node.put('route?consistency=all', { ...FILE_RESOURCES.routes[0], tags: ['changed'] });
    return credential.json.data.key;
}

// Requests and their responses. The canary's share selects callers by their address.
async function sampleRequests(node: Gateway, key: string): Promise<Sample[]> {
    const samples: Sample[] = [
        { path: '/guarded', status: 401 },
        { path: '/guarded', options: { headers: { 'X-API-Key': key } }, status: 200, text: 'plain' },
        { path: '/private', status: 401 },
        { path: '/shop', options: { headers: { 'X-Canary': '1' } }, status: 200, text: 'canary' },
    ];
    for (const { path, options, status } of samples) assert.equal((await node.proxy(path, options)).status, status, path);
    const versions = new Set<string>();
    for (let i = 1; i <= 8; i++) {
        const options = { localAddress: `127.0.0.${i}` };
        const { text } = await node.proxy('/shop', options);
        versions.add(text);
        samples.push({ path: '/shop', options, status: 200, text });
    }
    assert.deepEqual([...versions].sort(), ['canary', 'stable']);
    return samples;
}

async function readResources(node: Gateway): Promise<Record<string, unknown>> {
    const paths = [...KINDS, 'domain?namespace=tls', 'document?collection=notes'];
    return Object.fromEntries(await Promise.all(paths.map(async (path) => [path, (await node.admin('GET', `/api/v1/${path}`)).json.data])));
}

async function record(commit: string, home: string, servers: Servers, acme: MockAcme, ca: TestCa, issuer: string, firstPort: number): Promise<void> {
    const program = join(execFileSync('tools/released', [commit], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }).trim(), 'dgate-server');
    const configs = NAMES.map((name, i) => ({
        node_id: name,
        acme: { directory: acme.directory },
        proxy: { tls: { port: 0 }, init_resources: FILE_RESOURCES },
        admin: { port: firstPort + 3 * i },
        cluster: { enabled: true, client_port: firstPort + 3 * i + 1, peer_port: firstPort + 3 * i + 2, join: i > 0 ? `127.0.0.1:${firstPort}` : undefined },
    }));
    const start = (i: number): Promise<Gateway> => {
        mkdirSync(join(home, NAMES[i]), { recursive: true });
        return servers.start(configs[i], { dir: join(home, NAMES[i]), command: [program], env: { SSL_CERT_FILE: join(ca.dir, 'ca.pem') } });
    };
    const founder = await start(0);
    await settled([founder]);
    await founder.stop();
    extendCertificates(founder.dir, true);
    dropState(founder.dir);

    const nodes: Gateway[] = [];
    for (const i of NAMES.keys()) nodes.push(await start(i));
    await settled(nodes);
    const [a] = nodes;
    await until('all nodes vote', async () => (await voters(a)).length === NAMES.length, TIMEOUT_MS);
    const key = await addResources(a, ca, issuer);

    const port = await tlsPortOf(a);
    const ordered = await until('the certificate is issued', () => shown(port, 'ordered.example.test', { ca: acme.issuer.cert }), TIMEOUT_MS);
    const want = {
        configs,
        requests: await sampleRequests(a, key),
        certificates: { uploaded: (await shown(port, 'uploaded.localhost')).fingerprint256, ordered: ordered.fingerprint256 },
        session: await logIn(a, '/private', { Host: 'app.localhost' }),
        resources: await readResources(a),
        time: Date.now(),
    };
    for (const node of nodes) await until('the session is replicated', async () => (await node.proxy('/private', want.session)).status === 200);
    const backup = await a.admin('GET', '/api/v1/backup');
    assert.equal(backup.status, 200, backup.text);
    await Promise.all(nodes.map((node) => node.stop()));

    for (const node of nodes) extendCertificates(node.dir, false);
    writeFileSync(join(home, 'want.json'), JSON.stringify(want, null, 1));
    writeFileSync(join(home, 'backup.json'), backup.text);
    // etcd preallocates its log files, and 0.tmp for the next one.
    execFileSync('tar', ['--create', '--xz', '--sparse', '--hole-detection=raw', '--exclude=*.tmp', '--sort=name', '--owner=0', '--group=0', '--numeric-owner',
        '--file', `tests/formats/clusters/${commit}.tar.xz`, '--directory', home, 'want.json', 'backup.json', ...NAMES.map((name) => `${name}/data`)], { stdio: 'inherit' });
}

async function main(commit?: string): Promise<void> {
    assert.ok(commit, 'usage: tools/ts.mjs tools/record-release/main.ts COMMIT');
    const firstPort = await claimFixedPorts();
    const [home, ca, servers] = [temporaryDirectory(), new TestCa(), new Servers()];
    const provider = await new MockProvider().start(undefined, '127.0.0.1', firstPort);
    const acme = await MockAcme.listen(ca, firstPort + 1);
    acme.days = 20000;
    try {
        await record(commit, home, servers, acme, ca, provider.url as string, firstPort + 2);
    } catch (error) {
        for (const node of servers.all) console.error(node.log);
        throw error;
    } finally {
        await servers.remove();
        await provider.stop?.();
        acme.close();
        for (const dir of [home, ca.dir, acme.issuer.dir]) rmSync(dir, { recursive: true });
    }
}

void main(process.argv[2]);
