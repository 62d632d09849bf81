// Every example of examples/, started with its own config and used as its README says.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import test from 'node:test';
import * as grpc from '@grpc/grpc-js';
import { WebSocket, WebSocketServer } from 'ws';
import { BIN, Gateway, SERVER, request, temporaryDirectory, until, withUpstream } from '../lib/gateway.mjs';
import { follow } from '../lib/transcript.mjs';

// The example's config is used as it is: only its environment differs.
class Example extends Gateway {
    constructor(name, env) {
        super({}, { command: [SERVER], env: { PORT: '0', ADMIN_PORT: '0', ...env } });
        this.exampleFile = resolve('examples', name, 'dgate.yaml');
    }

    async start() {
        this.child = spawn(SERVER, ['-c', this.exampleFile], {
            cwd: this.dir,
            env: { ...process.env, ...this.options.env },
            stdio: ['ignore', 'pipe', 'pipe'],
        });
        this.exited = new Promise((done) => this.child.on('exit', (code, signal) => done((this.exit = { code, signal }))));
        for (const stream of [this.child.stdout, this.child.stderr]) stream.on('data', (chunk) => (this.log += chunk));
        await until('ready', () => /ready: proxy on \S+:(\d+)/.test(this.log) || this.exit, 30000);
        assert.equal(this.exit, undefined, this.log);
        this.proxyPort = Number(/ready: proxy on \S+:(\d+)/.exec(this.log)[1]);
        return this;
    }
}

async function withExample(name, env, fn) {
    const example = new Example(name, env);
    try {
        await example.start();
        await fn(example);
        assert.doesNotMatch(example.log, /\(guard gap /);
    } catch (error) {
        error.message += `\n--- log ---\n${example.log.slice(-4000)}`;
        throw error;
    } finally {
        await example.remove();
    }
}

const tested = new Set();
function example(name, fn) {
    tested.add(name);
    test(`example ${name}`, fn);
}

example('grpc-and-websockets', async () => {
    const text = { requestSerialize: (s) => Buffer.from(s), requestDeserialize: String, responseSerialize: (s) => Buffer.from(s), responseDeserialize: String };
    const Greeter = { sayHello: { path: '/helloworld.Greeter/SayHello', requestStream: false, responseStream: false, ...text } };
    const greeter = new grpc.Server();
    greeter.addService(Greeter, { sayHello: (call, done) => done(null, `hello ${call.request}`) });
    const port = await new Promise((done, fail) => greeter.bindAsync('127.0.0.1:0', grpc.ServerCredentials.createInsecure(), (error, p) => (error ? fail(error) : done(p))));
    const chat = new WebSocketServer({ port: 0, host: '127.0.0.1' });
    await new Promise((done) => chat.once('listening', done));
    chat.on('connection', (socket) => socket.on('message', (data) => socket.send(`${data}!`)));
    try {
        await withExample('grpc-and-websockets', { GREETER: `h2c://127.0.0.1:${port}`, CHAT: `ws://127.0.0.1:${chat.address().port}` }, async (gateway) => {
            const client = new (grpc.makeGenericClientConstructor(Greeter))(`127.0.0.1:${gateway.proxyPort}`, grpc.credentials.createInsecure());
            assert.equal(await new Promise((done, fail) => client.sayHello('you', (error, answer) => (error ? fail(error) : done(answer)))), 'hello you');
            client.close();
            const socket = new WebSocket(`ws://127.0.0.1:${gateway.proxyPort}/chat`);
            await new Promise((done) => socket.once('open', done));
            socket.send('hi');
            assert.equal(String(await new Promise((done) => socket.once('message', done))), 'hi!');
            socket.close();
        });
    } finally {
        greeter.forceShutdown();
        for (const client of chat.clients) client.terminate();
        chat.close();
    }
});

// What make.sh of the example makes, for its config and the commands of its README.
const certificates = temporaryDirectory();
const certificatesEnv = { CERTS: certificates, TLS_PORT: '0', ACME_DIRECTORY: 'https://127.0.0.1:1/dir' };

example('certificates', async () => {
    execFileSync('examples/certificates/make.sh', { env: { ...process.env, CERTS: certificates } });
    await withExample('certificates', certificatesEnv, async (gateway) => {
        await gateway.logged(/no certificate for domain shop\/new: .*127\.0\.0\.1:1/);
    });
});

example('ip-hash-load-balancer', async () => {
    await withUpstream((req, res) => res.end('one'), async (first) => {
        await withUpstream((req, res) => res.end('two'), async (second) => {
            await withExample('ip-hash-load-balancer', { BACKEND_1: first, BACKEND_2: second }, async (gateway) => {
                const seen = new Map();
                for (let i = 1; i <= 16; i++) {
                    const localAddress = `127.0.0.${i}`;
                    const answers = new Set();
                    for (let k = 0; k < 3; k++) answers.add((await request(gateway.proxyUrl, { localAddress })).text);
                    assert.equal(answers.size, 1, `${localAddress} always meets the same upstream`);
                    seen.set(localAddress, [...answers][0]);
                }
                assert.deepEqual(new Set(seen.values()), new Set(['one', 'two']));
            });
        });
    });
});

example('cron-and-metrics', () => withExample('cron-and-metrics', {}, async (gateway) => {
    await gateway.logged('admin API on');
    gateway.adminPort = Number(/admin API on \S+:(\d+)/.exec(gateway.log)[1]);
    assert.equal((await gateway.proxy('/visit/home')).text, '1\n');
    assert.equal((await gateway.admin('POST', '/api/v1/module/visits/run')).status, 202);
    assert.deepEqual(await until('the report', async () => (await gateway.proxy('/report')).json), { home: 1 });
}));

example('url-shortener', async () => {
    await withExample('url-shortener', {}, async (gateway) => {
        const long = 'https://example.com/a/long/path';
        const made = await gateway.proxy(`/?url=${long}`, { method: 'POST' });
        assert.equal(made.status, 201);
        assert.match(made.json.path, /^\/[0-9a-f]{8}$/);
        const followed = await gateway.proxy(made.json.path);
        assert.equal(followed.status, 307);
        assert.equal(followed.headers.location, long);
        assert.equal((await gateway.proxy('/nothere1')).status, 404);
        assert.equal((await gateway.proxy('/?url=nonsense', { method: 'POST' })).status, 400);
    });
});

example('modify-json-response', async () => {
    const upstream = (req, res) => {
        if (req.url === '/items/text') {
            res.setHeader('Content-Type', 'text/plain');
            res.end('plain');
            return;
        }
        res.setHeader('Content-Type', 'application/json');
        res.end(JSON.stringify({ name: 'lamp', internal: 'cost 3' }));
    };
    await withUpstream(upstream, async (BACKEND) => {
        await withExample('modify-json-response', { BACKEND }, async (gateway) => {
            const answer = await gateway.proxy('/items/7');
            assert.deepEqual(answer.json, { name: 'lamp', gateway: { route: 'items', id: '7' } });
            assert.equal(answer.headers['x-modified'], 'yes');
            assert.equal(answer.headers['content-length'], String(answer.bytes.length));
            const plain = await gateway.proxy('/items/text');
            assert.equal(plain.text, 'plain');
            assert.equal(plain.headers['x-modified'], undefined);
        });
    });
});

example('merge-responses', async () => {
    const upstream = (req, res) => {
        res.setHeader('Content-Type', 'application/json');
        if (req.url === '/messages/ada') res.statusCode = 500;
        res.end(JSON.stringify({ '/profile/ada': { name: 'Ada' }, '/orders/ada': [1, 2] }[req.url] ?? {}));
    };
    await withUpstream(upstream, async (BACKEND) => {
        await withExample('merge-responses', { BACKEND }, async (gateway) => {
            const answer = await gateway.proxy('/users/ada');
            assert.deepEqual(answer.json, { user: 'ada', profile: { name: 'Ada' }, orders: [1, 2], messages: null });
        });
    });
});

example('reusable-modules', async () => {
    await withUpstream((req, res) => res.end('{"name":"Ada"}'), async (BACKEND) => {
        await withExample('reusable-modules', { BACKEND }, async (gateway) => {
            assert.deepEqual((await gateway.proxy('/overview')).json, { profile: { name: 'Ada' }, orders: { status: 403 } });
            await gateway.logged('profile: 1 with status 200');
            await gateway.logged('overview: 1 with status 200');
        });
    });
});

test('every example has a test', () => {
    const folders = readdirSync('examples', { withFileTypes: true }).filter((entry) => entry.isDirectory() && !['applications', 'chat', 'saas-api'].includes(entry.name)); // see site_applications.test.mjs, saas_api.test.mjs and tests/databases/
    assert.deepEqual(new Set(folders.map((entry) => entry.name)), tested);
});

// The upstreams as the README starts them, but on free ports. [[port of the README, port here]]
async function startUpstreams(readme) {
    const documented = /node examples\/upstream\.mjs((?: \d+)+)/.exec(readme)?.[1].trim().split(' ') ?? [];
    if (documented.length === 0) return { ports: [], stop() {} };
    const child = spawn(process.execPath, ['examples/upstream.mjs', ...documented.map(() => '0')], { stdio: ['ignore', 'pipe', 'inherit'] });
    let said = '';
    child.stdout.on('data', (chunk) => (said += chunk));
    const ports = await until('the upstreams listen', () => {
        const found = [...said.matchAll(/^upstream on \S+:(\d+)$/gm)].map((match) => match[1]);
        return found.length === documented.length && found;
    });
    return { ports: documented.map((port, i) => [port, ports[i]]), stop: () => child.kill() };
}

for (const name of tested)
    test(`the README of ${name} can be followed, and gives what it prints`, async () => {
        const file = join('examples', name, 'README.md');
        const readme = readFileSync(file, 'utf8');
        assert.ok(readme.includes(`build/bin/dgate-server -c examples/${name}/dgate.yaml\n`));
        const upstreams = await startUpstreams(readme);
        const [one, two] = upstreams.ports.map(([, port]) => `http://127.0.0.1:${port}`);
        const env = { ...(one && { BACKEND: one, BACKEND_1: one }), ...(two && { BACKEND_2: two }), ...(name === 'certificates' && certificatesEnv) };
        try {
            await withExample(name, env, async (gateway) => {
                await gateway.logged('admin API on');
                const adminPort = /admin API on \S+:(\d+)/.exec(gateway.log)[1];
                const tlsPort = /TLS on \S+:(\d+)/.exec(gateway.log)?.[1] ?? '8443';
                const ports = [...upstreams.ports, ['8080', `${gateway.proxyPort}`], ['9080', adminPort], ['8443', tlsPort]];
                await follow(file, {
                    rewrite: (command) => ports.reduce((text, [from, to]) => text.replaceAll(`:${from}`, `:${to}`), command).replace(/\bcurl /g, 'curl -sS ').replaceAll('.dgate/certificates', certificates).replaceAll('build/bin', BIN),
                    restore: (printed) => ports.reduce((text, [from, to]) => text.replaceAll(to, from), printed),
                });
            });
        } finally {
            upstreams.stop();
        }
    });
