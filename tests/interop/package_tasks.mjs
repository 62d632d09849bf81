// make interop-packages: each program in packages/tasks does one task of a gateway, most with an npm package. On DGate
// with its default limits, it must give the response that workerd gave.
//
//     node tests/interop/package_tasks.mjs [--record] [NAME...]
//
// --record runs the programs on workerd, and stores the responses in packages/tasks/expected.json.
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { builtinModules } from 'node:module';
import { basename, join } from 'node:path';
import { parseArgs } from 'node:util';
import esbuild from 'esbuild';
import { startLdap, startMariadb, startPostgres, startRedis } from '../databases/servers.mjs';
import { cli } from '../e2e/lib/cli.mjs';
import { request, temporaryDirectory, withGateway } from '../e2e/lib/gateway.mjs';
import { install, PROJECT } from './packages/install.mjs';
import { mockHandler } from './packages/mock.mjs';
import { startWorkerd } from './packages/workerd.mjs';

const TASKS = join(PROJECT, 'tasks');
const EXPECTED = join(TASKS, 'expected.json');
const SERVERS = { ldap: startLdap, mysql: startMariadb, postgres: startPostgres, redis: startRedis };
const DATABASES = { ioredis: 'redis', ldapts: 'ldap', mysql2: 'mysql', pg: 'postgres', postgres: 'postgres' };
const FAIL_ON_WORKERD = ['google-auth', 'node-fetch']; // Node.js gives their expected responses

const { values: { record }, positionals } = parseArgs({ options: { record: { type: 'boolean' } }, allowPositionals: true });
const names = positionals.length > 0 ? positionals : readdirSync(TASKS).filter((file) => file.endsWith('.js')).map((file) => basename(file, '.js'));
const expected = JSON.parse(readFileSync(EXPECTED, 'utf8'));

async function listen(server) {
    await once(server.listen(0, '127.0.0.1').unref(), 'listening');
    return `127.0.0.1:${server.address().port}`;
}

/** The server behind workerd's Cache API. A PUT has the whole response as its body. */
function cacheHandler() {
    let stored = '';
    return async (incoming, response) => {
        if (incoming.method === 'PUT') stored = Buffer.concat(await incoming.toArray()).toString();
        if (incoming.method === 'PUT') response.writeHead(204).end();
        else response.writeHead(200, { 'CF-Cache-Status': 'HIT', 'Content-Type': /content-type: (.*)/i.exec(stored)[1] }).end(stored.split('\r\n\r\n')[1]);
    };
}

async function responseOf(url, peers) {
    const { status, headers, text } = await request(url, { headers: { 'X-Peers': JSON.stringify(peers), 'X-CF': '{"tlsVersion":""}' }, timeout: 60000 });
    return { status, type: headers['content-type'], body: text };
}

/** Bundles as wrangler does. */
async function onWorkerd(name, peers, cacheUrl) {
    const dir = temporaryDirectory();
    let workerd;
    try {
        await esbuild.build({
            entryPoints: { bundle: join(TASKS, `${name}.js`) }, outdir: dir, bundle: true, format: 'esm', logLevel: 'silent',
            conditions: ['workerd', 'worker', 'browser'], external: ['node:*', 'cloudflare:*', ...builtinModules],
            loader: { '.html': 'text', '.bin': 'binary', '.wasm': 'copy' }, define: { 'process.env.NODE_ENV': '"production"' }, target: 'es2022',
        });
        const wasm = readdirSync(dir).filter((file) => file.endsWith('.wasm'));
        workerd = await startWorkerd(dir, readFileSync(join(dir, 'bundle.js'), 'utf8'), { wasm, date: '2026-06-01', cacheUrl });
        const response = await responseOf(workerd.url, peers);
        assert.equal(response.status, 200, workerd.log);
        return response;
    } finally {
        workerd?.stop();
        rmSync(dir, { recursive: true });
    }
}

async function onNode(name, peers) {
    const { default: program } = await import(join(TASKS, `${name}.js`));
    const response = await program.fetch(new Request('http://127.0.0.1/', { headers: { 'X-Peers': JSON.stringify(peers) } }));
    return { status: response.status, type: response.headers.get('content-type'), body: await response.text() };
}

async function onGateway(gateway, name, peers) {
    const created = await cli(gateway.adminUrl, ['module', 'create', name, '--file', `tasks/${name}.js`], { cwd: PROJECT });
    assert.equal(created.status, 0, created.stderr);
    await gateway.put('route', { name, paths: [`/${name}`], methods: ['*'], modules: [name] });
    try {
        return await responseOf(`${gateway.proxyUrl}/${name}`, peers);
    } finally {
        await gateway.admin('DELETE', `/api/v1/route/${name}`);
        await gateway.admin('DELETE', `/api/v1/module/${name}`);
    }
}

async function each(run, gateway) {
    for (const name of names) {
        const logged = gateway?.log.length;
        try {
            await run(name);
            console.log(`ok ${name}`);
        } catch (error) {
            console.log(`FAILED ${name}: ${error.message}\n${gateway?.log.slice(logged) ?? ''}`);
            process.exitCode = 1;
        }
    }
}

install();
const pem = { publicKeyEncoding: { type: 'spki', format: 'pem' }, privateKeyEncoding: { type: 'pkcs8', format: 'pem' } };
const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048, ...pem });
const mock = createServer({ keepAliveTimeout: 1000 }, mockHandler(publicKey));
const peers = { privateKey, mock: `http://${await listen(mock)}` };
const servers = [];
try {
    for (const kind of new Set(names.flatMap((name) => DATABASES[name] ?? []))) {
        servers.push(await SERVERS[kind]());
        const { port, password } = servers.at(-1);
        peers[kind] = { host: '127.0.0.1', port, password, user: 'app', ...(kind === 'postgres' && { database: 'postgres' }) };
    }
    if (record) {
        const cacheUrl = `http://${await listen(createServer(cacheHandler()))}`;
        await each(async (name) => (expected[name] = await (FAIL_ON_WORKERD.includes(name) ? onNode : onWorkerd)(name, peers, cacheUrl)));
        writeFileSync(EXPECTED, `{\n${Object.keys(expected).sort().map((name) => `"${name}": ${JSON.stringify(expected[name])}`).join(',\n')}\n}\n`);
    } else {
        await withGateway({ workers: 1, proxy: { wasm_namespaces: ['default'] } }, async (gateway) => {
            await gateway.put('namespace', { name: 'default', allowedSockets: servers.map(({ port }) => `127.0.0.1:${port}`) });
            await each(async (name) => assert.deepEqual(await onGateway(gateway, name, peers), expected[name]), gateway);
        });
    }
} finally {
    for (const server of servers) await server.stop();
    mock.closeAllConnections();
}
