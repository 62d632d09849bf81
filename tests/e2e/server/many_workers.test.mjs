// Workers share no cache lines for plain requests, and sleep when they are idle.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { until, withGateway } from '../lib/gateway.mjs';
import { sharedWrites } from '../lib/shared_writes.mjs';

const wakeups = (pid) => Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]);
const untilAsleep = (worker) => until('the worker sleeps', async () => {
    const before = wakeups(worker.pid);
    await new Promise((done) => setTimeout(done, 100));
    return wakeups(worker.pid) === before;
});

test('plain requests write no line that another worker writes', () => withGateway({}, async (gateway) => {
    assert.equal(await sharedWrites(gateway, 'plain'), 0);
    assert.equal(await sharedWrites(gateway, 'limited', { maxConcurrent: 10 }), 1);
}));

test('a sleeping worker that stops delays nobody, and its counts outlive it', () => withGateway({ workers: 3 }, async (gateway) => {
    await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], policies: { respond: { text: 'ok' } } });
    const send = async () => {
        for (let i = 0; i < 30; i++) assert.equal((await gateway.proxy('/')).text, 'ok');
    };
    const [last] = gateway.children('worker:2');
    await send();
    await untilAsleep(last);
    process.kill(last.pid, 'SIGSTOP');
    try {
        await send();
    } finally {
        process.kill(last.pid, 'SIGKILL');
    }
    await until('it is replaced', () => gateway.children('worker:2').some(({ pid }) => pid !== last.pid));
    await send();
    const count = async () => (await gateway.admin('GET', '/api/v1/stats/route/r')).json.data.requests;
    await until('all requests are counted', async () => (await count()) === 90);
}));
