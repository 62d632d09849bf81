// examples/chat with a real Redis: in Chromium on a cluster whose node restarts, and under "dgate dev".
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { WebSocket } from 'ws';
import { driveChromium } from '../e2e/lib/chromium.mjs';
import { cli } from '../e2e/lib/cli.mjs';
import { TIMEOUT_MS, settled, withServers } from '../e2e/lib/cluster.mjs';
import { dgate, startDev } from '../e2e/lib/dgate.mjs';
import { until } from '../e2e/lib/gateway.mjs';
import { npmProject } from '../e2e/lib/npm_project.mjs';
import { install, PROJECT } from '../interop/packages/install.mjs';
import { startRedis } from './servers.mjs';

let redis;
before(async () => (redis = await startRedis()));
after(() => redis.stop());

// A copy of the example, with its packages and the address of this Redis.
function project(t, database) {
    const dir = npmProject(t, {}, { installed: false });
    cpSync('examples/chat', dir, { recursive: true, filter: (path) => !path.endsWith('node_modules') });
    install();
    symlinkSync(join(PROJECT, 'node_modules'), join(dir, 'node_modules'));
    const file = join(dir, 'dgate.yaml');
    const url = `redis://:${encodeURIComponent(redis.password)}@127.0.0.1:${redis.port}/${database}`;
    writeFileSync(file, readFileSync(file, 'utf8').replace('redis://127.0.0.1:6379', url).replace(':6379"', `:${redis.port}"`));
    return dir;
}

// A load balancer that passes each connection to the node that choose() returns.
async function balancer(t, choose) {
    const server = net.createServer((client) => {
        const node = net.connect(choose().proxyPort, '127.0.0.1');
        client.on('error', () => node.destroy()).pipe(node.on('error', () => client.destroy())).pipe(client);
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    t.after(() => void server.close());
    return `http://127.0.0.1:${server.address().port}`;
}

test('each page shows each message once and in one order, while a worker dies and a node restarts', (t) => withServers(async (servers) => {
    const nodes = [];
    for (const id of ['a', 'b', 'c']) nodes.push(await servers.node(id, nodes[0], { workers: 2 }));
    await settled(nodes);
    const applied = await cli(nodes[0].adminUrl, ['apply', '-f', 'dgate.yaml'], { cwd: project(t, 0) });
    assert.equal(applied.status, 0, applied.stdout + applied.stderr);
    for (const node of nodes) await until('the page is served', async () => (await node.proxy('/')).status === 200, TIMEOUT_MS);

    const browser = await driveChromium();
    try {
        const pages = [];
        async function open(choose) {
            const page = await browser.newPage();
            await page.goto(await balancer(t, choose));
            await page.getByText('connected', { exact: true }).waitFor();
            await page.getByLabel('Name').fill(`user${pages.length}`);
            pages.push(page);
        }
        const sent = [];
        async function talk() {
            for (const [i, page] of pages.entries()) {
                const text = `<b>${sent.length}</b>`;
                sent.push(`user${i}: ${text}`);
                await page.getByLabel('Message').fill(text);
                await page.keyboard.press('Enter');
            }
        }
        const shown = (page) => page.getByRole('listitem').allTextContents();
        const allShown = () => until('all messages are shown', async () => (await Promise.all(pages.map(shown))).every((list) => list.length >= sent.length), TIMEOUT_MS);
        async function talkDuring(work) {
            let isDone = false;
            const done = work.finally(() => (isDone = true));
            await until('the work is done', async () => isDone || void (sent.length < 400 && (await talk())), TIMEOUT_MS, 200);
            return done;
        }

        // Of the two users of b, one moves to c and one waits for b.
        for (const choose of [() => nodes[0], () => nodes[1], () => (nodes[1].exit ? nodes[2] : nodes[1]), () => nodes[2]]) await open(choose);
        await talk();
        await allShown();
        await talkDuring(nodes[1].stop());
        await pages[1].getByText('connecting').waitFor();
        await talk();
        nodes[1] = await talkDuring(servers.restart(nodes[1]));
        await allShown();
        for (const { pid } of nodes[0].children('worker')) process.kill(pid, 'SIGKILL');
        await talk();
        await open(() => nodes[1]);
        await talk();
        await allShown();

        const order = await shown(pages[0]);
        for (const page of pages) assert.deepEqual(await shown(page), order);
        assert.equal(order.length, sent.length);
        for (const i of pages.keys()) {
            const own = (line) => line.startsWith(`user${i}:`);
            assert.deepEqual(order.filter(own), sent.filter(own));
        }
    } finally {
        await browser.close();
    }
}));

test('the example has no type errors, and runs under "dgate dev"', async (t) => {
    const dir = project(t, 1);
    const checked = await dgate(dir, ['check', 'chat.ts']);
    assert.equal(checked.status, 0, checked.stdout + checked.stderr);
    const dev = await startDev(t, dir);
    const socket = new WebSocket(`${dev.url('gateway +http').replace('http', 'ws')}/socket`);
    await once(socket, 'open');
    socket.send(JSON.stringify({ key: 'k', name: 'ada', text: 'hello' }));
    assert.equal(JSON.parse((await once(socket, 'message'))[0]).text, 'hello');
    socket.send('{}');
    assert.equal((await once(socket, 'close'))[0], 1008);
});
