// Modules that release f6f50a2 compiled, and clusters in which it still runs. Its compiler does not
// instrument "await", and its runtime library has no hooks for that.
import assert from 'node:assert/strict';
import { copyFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { TIMEOUT_MS, settled, withServers } from '../../e2e/lib/cluster.mjs';
import { SERVER, temporaryDirectory, until, withUpstream } from '../../e2e/lib/gateway.mjs';
import { released } from '../released.mjs';

const OLD = released('f6f50a2');
const old = { command: [OLD] };

// Two requests with the same "?pair" wait for each other, then each reads its body after a timer of its own.
// It has every construct that is instrumented.
const source = (prelude = '') => `${prelude}
    const gates = new Map();
    async function* twice(value) { yield value; yield* [value]; }
    const read = async (request) => await request.text();
    export default { async fetch(request) {
        if (request.url.includes("?pair")) {
            const other = gates.get(request.url);
            if (other) other();
            else await new Promise((done) => gates.set(request.url, done));
        }
        try { for await (const ms of twice(1)) await new Promise((done) => setTimeout(done, ms)); } finally {}
        if (request.url.endsWith("?fail")) throw new Error("here");
        return new Response(await read(request));
    } };`;

const post = (node, path, body) => node.proxy(path, { method: 'POST', body });
let pairs = 0;

async function pair(node, name) {
    const path = `/${name}?pair=${pairs++}`;
    return (await Promise.all(['ada', 'bob'].map((who) => post(node, path, who)))).map((r) => r.text).join();
}

const isolates = (node, name = 'm') => until(`${name} carries the context`, async () => (await pair(node, name)) === 'ada,bob', TIMEOUT_MS);
const serves = async (node, name = 'm') => assert.equal((await post(node, `/${name}`, 'alone')).text, 'alone');
const upgrades = async (node) => (await node.admin('GET', '/api/v1/changelog')).json.data.filter((c) => c.source === 'upgrade').length;

async function add(node, name = 'm', text = source(), route = {}) {
    await node.module(name, text, { limits: { wall: '3s' } });
    await node.put('route', { name, paths: [`/${name}`], methods: ['*'], modules: [name], ...route });
}

// The same node, with its data, on another program.
async function restart(servers, node, program, config) {
    await node.stop();
    return servers.start({ ...node.config, ...config }, { dir: node.dir, command: [program] });
}

test('a restart recompiles, and so does a rollback to a version from before it', () => withServers(async (servers) => {
    const first = await servers.start({}, old);
    await add(first);
    assert.notEqual(await pair(first, 'm'), 'ada,bob');
    const [{ revision }] = (await first.admin('GET', '/api/v1/changelog')).json.data;
    const second = await restart(servers, first, SERVER);
    await isolates(second);
    await second.module('m', 'export default { fetch: () => new Response("other") };');
    const back = await second.admin('POST', '/api/v1/rollback', { to: revision });
    assert.equal(back.status, 200, back.text);
    assert.equal(await pair(second, 'm'), 'ada,bob');
}));

test('a restore recompiles', () => withServers(async (servers) => {
    const [first, second] = await Promise.all([servers.start({}, old), servers.start({})]);
    await add(first);
    const restored = await second.admin('POST', '/api/v1/restore', (await first.admin('GET', '/api/v1/backup')).text);
    assert.equal(restored.status, 200, restored.text);
    assert.equal(await pair(second, 'm'), 'ada,bob');
}));

test('SIGUSR2 recompiles, and the earlier release serves again afterwards', () => withServers(async (servers) => {
    const dir = temporaryDirectory();
    const program = join(dir, 'dgate-server');
    copyFileSync(OLD, program);
    const node = await servers.start({}, { dir, command: [program] });
    node.ownsDir = true;
    await add(node);
    await serves(node);
    copyFileSync(SERVER, `${program}.new`);
    renameSync(`${program}.new`, program);
    node.child.kill('SIGUSR2');
    await until('it is upgraded', () => /upgraded from/.test(node.log), TIMEOUT_MS);
    await isolates(node);
    await serves(await restart(servers, node, OLD));
}));

test('a module that is not recompiled never returns another request\'s response', () => withServers(async (servers) => {
    const variants = {
        same: 'fetch(request)',
        copy: 'fetch(new Request(request.url, request))',
        parts: 'fetch(request.url, { headers: { "X-Who": who } })',
        bare: 'fetch(request.url)',
    };
    // The request that opens the gate goes on last, so the other one reaches fetch() first, in its context.
    const racing = (variant) => `/*${'x'.repeat(2000)}*/
        let waiting = 0, gate, open;
        export default { async fetch(request) {
            const who = request.headers.get("X-Who");
            if (request.url.endsWith("?pair")) {
                if (waiting++ % 2 === 0) await (gate = new Promise((done) => (open = done)));
                else await (open(), gate.then(() => 0));
            } else await null;
            return new Response(await (await ${variant}).text());
        } };`;
    const echo = (req, res) => res.end(`${req.headers['x-who'] ?? ''} ${req.headers['x-request-id'] ?? ''}`);
    await withUpstream(echo, async (url) => {
        const first = await servers.start({}, old);
        await first.put('service', { name: 'up', urls: [url] });
        for (const [name, variant] of Object.entries(variants)) await add(first, name, racing(variant), { service: 'up' });
        const node = await restart(servers, first, SERVER, { limits: { module_source_max: 1024 } });
        await until('all are rejected', () => node.log.match(/keeping the previous compiled code/g)?.length === 4, TIMEOUT_MS);
        const send = (path, who) => node.proxy(path, { headers: { 'X-Who': who, 'X-Request-Id': `id-of-${who}` } });
        for (const name of Object.keys(variants)) {
            assert.equal((await send(`/${name}`, 'eve')).status, 200, name);
            const [ada, bob] = await Promise.all(['ada', 'bob'].map((who) => send(`/${name}?pair`, who)));
            assert.doesNotMatch(ada.text, /bob/, name);
            assert.doesNotMatch(bob.text, /ada/, name);
            assert.ok(ada.status === 200 || bob.status === 200, name);
        }
    });
}));

test('a mixed cluster serves on every node, recompiles once, and can go back', () => withServers(async (servers) => {
    const a = await servers.node('a', undefined, {}, old);
    let b = await servers.node('b', a, {}, old);
    let c = await servers.node('c', a, {}, old);
    await settled([a, b, c]);
    await add(a);
    c = await restart(servers, c, SERVER);
    await settled([a, b, c]);
    await isolates(c);

    // Put through an old node: a new one recompiles it. Old nodes run the output, and map its errors.
    await add(a, 'lowered', source('enum Lowered { Yes }'));
    await until('the route is there', async () => (await post(c, '/lowered', '')).status === 200);
    await isolates(c, 'lowered');
    await until('the old node has both', async () => (await upgrades(a)) === 2);
    for (const name of ['m', 'lowered']) {
        for (const node of [a, b, c]) await serves(node, name);
        assert.equal((await post(a, `/${name}?fail`, '')).status, 500);
        await a.logged(`${name}:12:${source().split('\n')[11].indexOf('("here")') + 1}: Error: here`);
    }

    // An old node recompiles with its own compiler when it starts, and only then.
    b = await restart(servers, b, OLD);
    await until('both were recompiled there and back', async () => (await upgrades(a)) === 6, TIMEOUT_MS);
    await settled([a, b, c]);
    for (const name of ['m', 'lowered']) await isolates(c, name);
    b = await restart(servers, b, SERVER);
    await settled([a, b, c]);
    await isolates(b);
    assert.equal(await upgrades(a), 6);

    b = await restart(servers, b, OLD);
    await settled([a, b, c]);
    c = await restart(servers, c, OLD);
    await settled([a, b, c]);
    for (const node of [a, b, c]) for (const name of ['m', 'lowered']) await serves(node, name);
}));
