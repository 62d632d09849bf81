// Every example of examples/ starts with "dgate dev", and gives what its README prints. Only the ports differ.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import * as grpc from '@grpc/grpc-js';
import { WebSocket, WebSocketServer } from 'ws';
import { parse } from 'yaml';
import { startDev } from '../lib/dgate.mjs';
import { copyExample } from '../lib/examples.mjs';
import { BIN, freePort, request, until } from '../lib/gateway.mjs';
import { follow } from '../lib/transcript.mjs';

// site_applications.test.mjs, tests/databases/ and tutorial.test.mjs run these.
const TESTED_ELSEWHERE = ['applications', 'chat', 'saas-api'];
const tested = [];

async function startUpstreams(t, ports) {
    const child = spawn(process.execPath, ['examples/upstream.mjs', ...ports.map(String)], { stdio: ['ignore', 'pipe', 'inherit'] });
    t.after(() => void child.kill());
    let said = '';
    child.stdout.on('data', (chunk) => (said += chunk));
    await until('the upstreams listen', () => said.match(/^upstream on /gm)?.length === ports.length);
}

// After the README, check({ t, dev, get, ports }) tries more.
function example(name, check = undefined) {
    tested.push(name);
    test(`example ${name}`, async (t) => {
        const file = join('examples', name, 'README.md');
        const start = new RegExp(`^cd examples/${name}\n(?:node \\.\\./upstream\\.mjs (.*) &\n|(\\./make\\.sh)\n)?dgate dev$`, 'm').exec(readFileSync(file, 'utf8'));
        assert.ok(start, 'the README says how to start it');
        const [, upstreams, script] = start;

        const ports = {};
        for (const port of [8080, 8443, 8888, 9001, 9002, 9080, 14000, 50051]) ports[port] = await freePort();
        const cwd = copyExample(name, ports);
        if (upstreams) await startUpstreams(t, upstreams.split(' ').map((port) => ports[port]));
        if (script) execFileSync(script, { cwd });
        const dev = await startDev(t, cwd, ['--port', `${ports[8080]}`, '--tls-port', `${ports[8443]}`, '--admin-port', `${ports[9080]}`]);
        const get = (path, options) => dev.get(path, { headers: { Host: 'localhost' }, ...options });
        const documented = Object.fromEntries(Object.entries(ports).map(([port, local]) => [local, port]));
        try {
            await follow(file, {
                cwd,
                env: { HOME: cwd, DGATE_ADMIN_API: `http://127.0.0.1:${ports[9080]}`, PATH: `${BIN}:${process.env.PATH}` },
                rewrite: (command) => command.replace(/(?<=:)\d+/g, (port) => ports[port] ?? port).replace(/\bcurl /g, 'curl -sS '),
                restore: (printed) => printed.replace(/\d+/g, (port) => documented[port] ?? port),
            });
            await check?.({ t, dev, get, ports });
            assert.doesNotMatch(dev.output, /\(guard gap /);
        } catch (error) {
            error.message += `\n--- log ---\n${dev.output.slice(-4000)}`;
            throw error;
        }
    });
}

example('hello');

example('cron-and-metrics');

example('merge-responses');

example('certificates', async ({ ports }) => {
    const { json } = await request(`http://127.0.0.1:${ports[9080]}/api/v1/domain/new.example.com`);
    assert.equal(json.data.acme, true);
});

example('grpc-and-websockets', async ({ t, ports }) => {
    const text = { requestSerialize: (s) => Buffer.from(s), requestDeserialize: String, responseSerialize: (s) => Buffer.from(s), responseDeserialize: String };
    const Greeter = { sayHello: { path: '/helloworld.Greeter/SayHello', requestStream: false, responseStream: false, ...text } };
    const greeter = new grpc.Server();
    t.after(() => greeter.forceShutdown());
    greeter.addService(Greeter, { sayHello: (call, done) => done(null, `hello ${call.request}`) });
    await new Promise((done, fail) => greeter.bindAsync(`127.0.0.1:${ports[50051]}`, grpc.ServerCredentials.createInsecure(), (error) => (error ? fail(error) : done())));
    const client = new (grpc.makeGenericClientConstructor(Greeter))(`127.0.0.1:${ports[8080]}`, grpc.credentials.createInsecure(), { 'grpc.default_authority': 'localhost' });
    t.after(() => client.close());
    assert.equal(await new Promise((done, fail) => client.sayHello('you', (error, answer) => (error ? fail(error) : done(answer)))), 'hello you');

    const chat = new WebSocketServer({ port: ports[9001], host: '127.0.0.1' });
    t.after(() => void chat.close());
    await once(chat, 'listening');
    chat.on('connection', (socket) => socket.on('message', (data) => socket.send(`${data}!`)));
    const socket = new WebSocket(`ws://127.0.0.1:${ports[8080]}/chat`, { headers: { Host: 'localhost' } });
    await once(socket, 'open');
    socket.send('hi');
    assert.equal(String((await once(socket, 'message'))[0]), 'hi!');
    socket.close();
});

example('ip-hash-load-balancer', async ({ get, ports }) => {
    const seen = new Set();
    for (let i = 1; i <= 16; i++) {
        const localAddress = `127.0.0.${i}`;
        const answers = new Set();
        for (let k = 0; k < 3; k++) answers.add((await get('/', { localAddress })).text);
        assert.equal(answers.size, 1, `${localAddress} always meets the same upstream`);
        seen.add([...answers][0]);
    }
    assert.deepEqual(seen, new Set([`upstream ${ports[9001]}\n`, `upstream ${ports[9002]}\n`]));
});

example('url-shortener', async ({ get }) => {
    assert.equal((await get('/nothere1')).status, 404);
    assert.equal((await get('/?url=nonsense', { method: 'POST' })).status, 400);
});

example('modify-json-response', async ({ get, ports }) => {
    const edited = await get('/items/7');
    assert.equal(edited.headers['content-length'], String(edited.bytes.length));
    const plain = await get('/items/text');
    assert.equal(plain.text, `upstream ${ports[9001]}\n`);
    assert.equal(plain.headers['x-modified'], undefined);
});

example('reusable-modules', async ({ dev }) => {
    await dev.printed(/profile: 1 with status 200/);
    await dev.printed(/overview: 1 with status 200/);
});

test('every example is a site, and has a test', () => {
    const folders = readdirSync('examples', { withFileTypes: true }).filter((entry) => entry.isDirectory()).map((entry) => entry.name);
    assert.deepEqual(folders.sort(), [...tested, ...TESTED_ELSEWHERE].sort());
    for (const name of folders.filter((folder) => folder !== 'applications')) {
        const { sites, routes, proxy } = parse(readFileSync(join('examples', name, 'dgate.yaml'), 'utf8'));
        assert.ok(sites && !routes && !proxy?.init_resources, name);
    }
});
