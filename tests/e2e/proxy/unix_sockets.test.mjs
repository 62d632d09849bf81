// Upstreams on Unix sockets, and proxy.unix_sockets.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import http2 from 'node:http2';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { assertError, invalid } from '../lib/errors.mjs';
import { Gateway, SERVER, temporaryDirectory, until } from '../lib/gateway.mjs';
import { metrics } from '../lib/metrics.mjs';

const dir = temporaryDirectory();
const at = (name) => join(dir, name);
const servers = [];
let gateway;

async function listen(name, create = http.createServer) {
    const seen = [];
    const server = create((req, res) => {
        seen.push(req.url);
        if (req.url === '/move') res.writeHead(302, { Location: 'http://localhost/moved' });
        res.end(JSON.stringify({ url: req.url, host: req.headers.host ?? req.headers[':authority'], version: req.httpVersion }));
    });
    server.accepted = 0;
    server.on('connection', (socket) => {
        server.accepted++;
        socket.unref();
    });
    servers.push(server);
    await once(server.listen(at(name)), 'listening');
    return Object.assign(server, { seen });
}

async function expose(name, service) {
    await gateway.put('service', { name, ...service });
    await gateway.put('route', { name, paths: [`/${name}/**`], methods: ['*'], stripPath: true, service: name });
}

const refused = async (service, ...mentions) =>
    assertError(await gateway.admin('PUT', '/api/v1/service', { name: 'bad', ...service }), invalid('urls[0]', 'invalid_value', ...mentions));

before(async () => {
    for (const name of ['apps', 'apps/deep', 'closed']) mkdirSync(at(name));
    const rules = [`default:${at('apps/*')}`, `other:${at('closed/other.sock')}`, `*:${at('all.sock')}`];
    gateway = await new Gateway({ workers: 1, proxy: { unix_sockets: rules, client_transport: { disable_private_ips: true } } }).start();
});

after(async () => {
    await gateway.remove();
    for (const server of servers) server.close();
    rmSync(dir, { recursive: true });
});

test('requests reach the socket over pooled connections, with a base path and over HTTP/2', async () => {
    const server = await listen('apps/one.sock');
    await expose('one', { urls: [`unix:${at('apps/one.sock')}`] });
    for (let i = 0; i < 3; i++) assert.deepEqual((await gateway.proxy('/one/a?b')).json, { url: '/a?b', host: 'localhost', version: '1.1' });
    assert.equal(server.accepted, 1);
    assert.equal((await gateway.proxy('/one/move')).headers.location, '/one/moved');
    await expose('base', { urls: [`unix://${at('apps/one.sock')}:/v1`] });
    assert.equal((await gateway.proxy('/base/a')).json.url, '/v1/a');
    await listen('all.sock', http2.createServer);
    await expose('two', { urls: [`unix:${at('all.sock')}`], http2Only: true });
    assert.deepEqual((await gateway.proxy('/two/a')).json, { url: '/a', host: 'localhost', version: '2.0' });
});

test('a missing socket is retried elsewhere, and health checks follow it', async () => {
    await listen('apps/up.sock');
    const urls = [`unix:${at('apps/late.sock')}`, `unix:${at('apps/up.sock')}`];
    await expose('pair', { urls, healthPath: '/health', healthInterval: '20ms', healthyThreshold: 1, unhealthyThreshold: 1 });
    for (let i = 0; i < 4; i++) assert.equal((await gateway.proxy('/pair/a', { method: 'POST', body: 'x' })).status, 200);
    await gateway.logged(`${urls[0]} is down`);
    const late = await listen('apps/late.sock');
    await gateway.logged(`${urls[0]} is up`);
    assert.ok(late.seen.includes('/health'));
    assert.equal((await gateway.admin('DELETE', '/api/v1/route/pair')).status < 300, true);
    await gateway.put('service', { name: 'pair', urls });
});

test('requests wait while the listen backlog is full', async () => {
    const path = at('apps/busy.sock');
    const source = `require('http').createServer((req, res) => res.end()).listen({ path: process.argv[1], backlog: 1 }, () => console.log('listening'))`;
    const child = spawn(process.execPath, ['-e', source, path], { stdio: ['ignore', 'pipe', 'inherit'] });
    try {
        await once(child.stdout, 'data');
        await expose('busy', { urls: [`unix:${path}`], retries: 0, connectTimeout: '1m' });
        child.kill('SIGSTOP');
        const responses = Array.from({ length: 8 }, () => gateway.proxy('/busy/a'));
        await until('all are in flight', async () => (await metrics(gateway)).sum('dgate_requests_active') === responses.length);
        child.kill('SIGCONT');
        for (const response of await Promise.all(responses)) assert.equal(response.status, 200);
    } finally {
        child.kill('SIGKILL');
    }
});

test('a write names only sockets that are allowed for its namespace', async () => {
    await gateway.put('namespace', { name: 'other' });
    await gateway.put('service', { name: 'own', namespace: 'other', urls: [`unix:${at('closed/other.sock')}`] });
    await refused({ urls: [`unix:${at('closed/other.sock')}`] }, 'proxy.unix_sockets');
    await refused({ namespace: 'other', urls: [`unix:${at('apps/one.sock')}`] }, 'proxy.unix_sockets');
    await refused({ urls: [`unix:${at('apps/deep/x.sock')}`] }, 'proxy.unix_sockets');
    const backup = { name: 'bad', urls: [`unix:${at('apps/one.sock')}`], backupUrls: [`unix:${at('closed/other.sock')}`] };
    assertError(await gateway.admin('PUT', '/api/v1/service', backup), invalid('backupUrls[0]', 'invalid_value', 'proxy.unix_sockets'));
    // The server's own sockets are abstract, and no URL can name an abstract socket.
    for (const path of [`${dir}/apps/../closed/other.sock`, `${dir}/apps/..`, `${dir}/apps/*`, `${dir}/apps/`, '@name', '%00name', 'x.sock', '', `${dir}/apps/a:b`])
        await refused({ urls: [`unix:${path}`] });
});

test('a symbolic link needs an allowed target', async () => {
    const closed = await listen('closed/other.sock');
    symlinkSync(at('closed/other.sock'), at('apps/out.sock'));
    await expose('out', { urls: [`unix:${at('apps/out.sock')}`] });
    assert.equal((await gateway.proxy('/out/a')).json.code, 'upstream_connect_failed');
    assert.equal(closed.accepted, 0);
    await listen('apps/blue.sock');
    symlinkSync('blue.sock', at('apps/current.sock'));
    await expose('current', { urls: [`unix:${at('apps/current.sock')}`] });
    assert.equal((await gateway.proxy('/current/a')).status, 200);
});

test('a module cannot choose a socket', async () => {
    const server = await listen('apps/module.sock');
    await gateway.module('choose', `export const fetchUpstream = () => ${JSON.stringify(`unix:${at('apps/module.sock')}`)};`);
    await gateway.put('service', { name: 'chosen', urls: [`unix:${at('apps/module.sock')}`] });
    await gateway.put('route', { name: 'chosen', paths: ['/chosen'], methods: ['GET'], service: 'chosen', modules: ['choose'] });
    assert.equal((await gateway.proxy('/chosen')).json.code, 'module_invalid_upstream');
    assert.equal(server.accepted, 0);
});

test('an invalid rule stops the start', () => {
    for (const rule of ['/run/app.sock', 'shop:app.sock', 'shop:/run/*/app.sock', 'shop:/run/../app.sock']) {
        writeFileSync(at('bad.json'), JSON.stringify({ version: 'v1', proxy: { unix_sockets: [rule] } }));
        const result = spawnSync(SERVER, ['--check', '-c', at('bad.json')], { encoding: 'utf8' });
        assert.notEqual(result.status, 0, rule);
        assert.match(result.stdout + result.stderr, /proxy\.unix_sockets/);
    }
});

test('without a rule, stored services and their health checks connect to nothing', async () => {
    const server = await listen('apps/revoked.sock');
    const service = { urls: [`unix:${at('apps/revoked.sock')}`], healthPath: '/', healthInterval: '20ms', unhealthyThreshold: 1 };
    await expose('revoked', service);
    assert.equal((await gateway.proxy('/revoked/a')).status, 200);
    delete gateway.config.proxy.unix_sockets;
    writeFileSync(gateway.file, JSON.stringify(gateway.config));
    gateway.child.kill('SIGHUP');
    await gateway.logged(/revoked\.sock is down.*proxy\.unix_sockets/);
    await until('requests fail', async () => (await gateway.proxy('/revoked/b')).json.code === 'upstream_connect_failed');
    await gateway.logged('reloaded');
    await gateway.proxy('/revoked/c');
    assert.ok(!server.seen.includes('/c'));
    await gateway.put('service', { name: 'revoked', ...service, retries: 1 }); // a stored URL only warns
    await refused({ urls: service.urls }, 'proxy.unix_sockets');
});
