// Packets reach the worker that has their connection, whatever happens to addresses and processes.
import assert from 'node:assert/strict';
import test from 'node:test';
import { until } from '../e2e/lib/gateway.mjs';
import { rollUnderLoad } from './rolls.mjs';
import { curl, startRelay, withSite } from './site.mjs';

test('no accepted request fails during reloads and upgrades', (t) => rollUnderLoad(t, 4));

test('a connection survives 100 NAT rebindings', () => withSite({ workers: 3 }, async (site) => {
    const relay = await startRelay(site.port);
    const load = site.load({ m: 2, pause: '1ms' }, relay.port);
    for (let i = 0; i < 100; i++) {
        await load.more(4);
        await relay.rebind();
    }
    await load.more(4);
    const { failures, dials } = await load.stop();
    assert.deepEqual({ failures, dials }, { failures: [], dials: 1 });
}));

test('a request outlasts three replacements of its worker', () => withSite({}, async (site) => {
    const response = curl(`https://127.0.0.1:${site.port}/held`, '-m', '120');
    await until('the upstream has the request', () => site.held.length === 1);
    await site.reload();
    await site.upgrade();
    await site.reload();
    site.held[0].end('x'.repeat(200000)); // it needs acknowledgments
    assert.equal(await response, `${'x'.repeat(200000)} 3`);
}));

test('after a crash, a stateless reset ends the connection at once, also with the keys of before an upgrade', () => withSite({ workers: 1 }, async (site) => {
    for (const upgrades of [false, true]) {
        const load = site.load({ keepalive: '200ms' }); // a client that only waits would get no reset
        await load.more(5);
        const [{ pid }] = site.gateway.children('worker');
        if (upgrades) {
            process.kill(pid, 'SIGSTOP'); // so it sends no GOAWAY, and its successor has another slot
            await site.signal('SIGUSR2', 'takes over from');
            await until('the successor has started', () => site.gateway.children('worker').length === 2, 60000);
        }
        process.kill(pid, 'SIGKILL');
        await load.more(5);
        const { failures, dials } = await load.stop();
        assert.equal(dials, 2);
        for (const { error } of failures) assert.match(error, /stateless reset/);
    }
}));

test('quic-go completes its requests with 10 % packet loss', () => withSite({}, async (site) => {
    const relay = await startRelay(site.port, 10);
    const { requests, failures } = await site.load({ n: 40, m: 4, post: 30000 }, relay.port).ended;
    assert.deepEqual({ requests, failures }, { requests: 40, failures: [] });
}));

test('a shutdown completes the requests in flight', () => withSite({}, async (site) => {
    const responses = Array.from({ length: 4 }, () => curl(`https://127.0.0.1:${site.port}/held`));
    await until('the upstream has the requests', () => site.held.length === responses.length);
    await site.signal('SIGTERM', 'stopping (SIGTERM)');
    for (const res of site.held) res.end('x'.repeat(200000));
    for (const response of responses) assert.equal((await response).length, 200002);
    assert.deepEqual(await site.gateway.exited, { code: 0, signal: null });
    assert.doesNotMatch(site.gateway.log, /grace period/);
}));
