// Peak EWMA, and balancing and health checks with many endpoints, services and workers.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import test, { after, before } from 'node:test';
import { Gateway, until, withGateway } from '../lib/gateway.mjs';
import { healthOf, namedServer, serve } from '../lib/pool.mjs';

const gateway = new Gateway({ workers: 1 });
before(() => gateway.start());
after(() => gateway.remove());

// Starts count endpoints that respond with their number. faults has other handlers by number.
async function endpoints(t, count) {
    const faults = new Map();
    const create = () =>
        http.createServer((req, res) => {
            const number = Number(req.url.split('/')[1]);
            if (faults.has(number)) faults.get(number)(res, req);
            else res.end(String(number));
        });
    const { url } = await namedServer(t, 'all', { create });
    return { faults, urls: Array.from({ length: count }, (_, i) => `${url}/${i}`) };
}

async function answers(name, count, from = gateway) {
    const texts = [];
    for (let i = 0; i < count; i++) texts.push((await from.proxy(`/${name}/${i}`)).text);
    return texts;
}

const FAULTS = {
    'is slow': (res) => setTimeout(() => res.end('late'), 1000),
    'fails fast': (res) => res.writeHead(500).end(),
    'sheds load': (res) => res.writeHead(429).end(),
    'closes connections': (res) => res.destroy(),
};

for (const [what, fault] of Object.entries(FAULTS)) {
    test(`peak_ewma avoids an endpoint that ${what}, until it recovers`, async (t) => {
        const name = what.replace(' ', '-');
        const { urls, faults } = await endpoints(t, 5);
        const hit = new Set(); // a request on a stale connection is sent again
        faults.set(0, (res, req) => {
            hit.add(req.url);
            fault(res);
        });
        await serve(gateway, name, { urls, balance: 'peak_ewma', maxFails: 0, retries: 0 });
        await answers(name, 300);
        // A pause of the machine makes the other endpoints look slow, which costs a few requests.
        assert.ok(hit.size > 0 && hit.size <= (what === 'is slow' ? 9 : 20), `${hit.size} of 300`);
        faults.clear();
        await until('it gets its share again', async () => (await answers(name, 50)).filter((text) => text === '0').length >= 5, 60000, 0);
    });
}

const LATE_FAULTS = {
    aborts: (res) => res.writeHead(200, { 'Content-Length': 9 }).write('x', () => res.socket.end()),
    unavailable: (res) => res.writeHead(200, { 'Content-Type': 'application/grpc', Trailer: 'grpc-status' }).write(Buffer.alloc(5), () => {
        res.addTrailers({ 'grpc-status': '14' });
        res.end();
    }),
};

for (const [name, fault] of Object.entries(LATE_FAULTS)) {
    test(`peak_ewma avoids an endpoint that fails after the head: ${name}`, async (t) => {
        const { urls, faults } = await endpoints(t, 5);
        let hits = 0;
        faults.set(0, (res) => {
            hits++;
            fault(res);
        });
        await serve(gateway, name, { urls, balance: 'peak_ewma', maxFails: 0, retries: 0 });
        for (let i = 0; i < 300; i++) await gateway.proxy(`/${name}/${i}`).catch(() => {});
        assert.ok(hits > 0 && hits <= 20, `${hits} of 300`);
    });
}

for (const balance of ['round_robin', 'least_conn', 'hash']) {
    test(`${balance} among 100 endpoints follows each change of health at once`, async (t) => {
        const { urls, faults } = await endpoints(t, 100);
        const algorithm = { balance, hashOn: balance === 'hash' ? 'path' : '' };
        await serve(gateway, balance, { ...algorithm, urls, failStatuses: [500], maxFails: 1, failTimeout: '1h' });
        const earlier = await answers(balance, 100);
        faults.set(Number(earlier[0]), (res) => res.writeHead(500).end('failed'));
        assert.equal((await answers(balance, 200)).filter((text) => text === 'failed').length, 1);

        const checked = { healthPath: '/health', healthInterval: '200ms', healthTimeout: '20s', healthyThreshold: 1, unhealthyThreshold: 1 };
        const other = await namedServer(t, 'other');
        faults.clear();
        await serve(gateway, balance, { ...algorithm, ...checked, urls: [...urls.slice(0, 20), other.url], weights: [...Array(20).fill(1), 1000] });
        for (const [status, state] of [[500, 'down'], [200, 'up'], [500, 'down']]) {
            other.status = status;
            await until(`it is ${state}`, async () => (await healthOf(gateway, balance)).urls.at(-1).state === state);
            assert.equal((await answers(balance, 20)).includes('other'), state === 'up');
        }
        await serve(gateway, balance, { urls, healthPath: '' });
    });
}

test('the first requests of workers go to different endpoints', (t) =>
    withGateway({ workers: 4 }, async (many) => {
        const { urls } = await endpoints(t, 80);
        await serve(many, 'staggered', { urls });
        assert.equal(new Set(await answers('staggered', 20, many)).size, 20);
    }));

test('300 silent services at one address do not delay the checks of others', async (t) => {
    const waiting = [];
    const server = net.createServer((socket) => {
        socket.on('error', () => {});
        socket.once('data', (head) => (head.includes('/silent') ? waiting.push(socket) : socket.end('HTTP/1.1 204 OK\r\n\r\n')));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close());
    const service = (name, healthPath) => ({ name, urls: [`http://127.0.0.1:${server.address().port}`], healthPath, healthInterval: '10m', healthTimeout: '1m' });
    await withGateway({ proxy: { init_resources: { services: Array.from({ length: 300 }, (_, i) => ({ ...service(`s${i}`, '/silent'), namespace: 'default' })) } } }, async (checking) => {
        await until('all checks run', () => waiting.length === 300);
        await checking.put('service', service('sound', '/'));
        await until('it is up', async () => (await healthOf(checking, 'sound')).urls[0].state === 'up');
    });
});

test('checks of one address never share a connection', async (t) => {
    const { urls, faults } = await endpoints(t, 50);
    const sockets = [];
    faults.set(99, (res, req) => {
        sockets.push(req.socket);
        res.end();
    });
    await gateway.put('service', { name: 'shared', urls, healthPath: '/99', healthInterval: '10ms' });
    await until('many checks have run', () => sockets.length >= 500);
    await gateway.put('service', { name: 'shared', urls, healthPath: '' });
    assert.equal(new Set(sockets).size, sockets.length);
});
