// The admin event stream: live module log lines and changes, resumption and shutdown.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import test, { after, before } from 'node:test';
import { assertError, coded } from '../lib/errors.mjs';
import { Events } from '../lib/events.mjs';
import { Gateway, until, withGateway } from '../lib/gateway.mjs';

const SAY = 'export const requestHandler = (ctx: any) => { console.log(ctx.pathParam("what")); ctx.response().send("x"); };';
async function addRoute(gateway) {
    await gateway.module('say', SAY);
    await gateway.put('route', { name: 'say', paths: ['/say/{what}'], methods: ['GET'], modules: ['say'] });
}

let gateway;
let silent; // a stream that gets no events
before(async () => {
    gateway = await new Gateway({ workers: 2, limits: { event_streams: 5 } }).start();
    silent = await new Events(gateway, 'topics=changes&namespace=nobody').opened;
    await addRoute(gateway);
});
after(async () => {
    silent?.close();
    await gateway?.remove();
});

const say = (what) => gateway.proxy(`/say/${what}`);

// Calls fn with an open stream, and always closes it.
async function withEvents(query, fn, { of = gateway, lastEventId } = {}) {
    const events = await new Events(of, query, lastEventId).opened;
    try {
        return await fn(events);
    } finally {
        events.close();
    }
}

test('log lines and changes arrive live', () => withEvents('', async (events) => {
    assert.equal(events.response.headers['content-type'], 'text/event-stream');
    await say('one');
    const line = await events.next('log');
    assert.deepEqual([line.data.text, line.data.module, line.data.line], ['one', 'say', 1]);
    await gateway.admin('PUT', '/api/v1/secret/key', { data: 'hidden' });
    const { data } = await events.next('change');
    assert.deepEqual([data.command, data.resource, data.namespace, data.name, data.author, typeof data.revision], ['put', 'secret', 'default', 'key', '', 'number']);
    assert.equal(data.after, undefined, 'only what it was about');
}));

test('topics and filters', () => withEvents('topics=logs&grep=wanted&module=say', async (events) => {
    await say('other');
    await gateway.admin('PUT', '/api/v1/secret/more', { data: 'x' });
    await say('wanted');
    await events.next('log');
    assert.deepEqual(events.all.map((e) => [e.event, e.data.text]), [['log', 'wanted']]);
    await withEvents('topics=changes&namespace=shop', async (changes) => {
        await gateway.admin('PUT', '/api/v1/secret/again', { data: 'x' });
        await gateway.admin('POST', '/api/v1/apply', { namespaces: [{ name: 'shop' }], secrets: [{ name: 'a', data: 'x' }, { name: 'b', namespace: 'shop', data: 'x' }] });
        const { data } = await changes.next('change');
        assert.deepEqual(data.items.map((item) => `${item.resource} ${item.namespace}/${item.name}`).sort(), ['namespace shop/shop', 'secret shop/b']);
        assert.equal(changes.all.length, 1);
    });
}));

test('a reconnecting client gets the events that it missed', async () => {
    const { id } = await withEvents('', async (events) => {
        await say('seen');
        return events.next('log', (line) => line.text === 'seen');
    });
    await say('missed');
    await say('too');
    await gateway.admin('PUT', '/api/v1/secret/missed', { data: 'x' });
    await withEvents('limit=1', async (events) => {
        await say('new');
        await events.next('log', (line) => line.text === 'new');
        assert.deepEqual(events.of('log').map((e) => e.data.text), ['missed', 'too', 'new']);
        assert.deepEqual(events.of('change').map((e) => e.data.name), ['missed']);
    }, { lastEventId: id });
    await withEvents('limit=1', async (events) => {
        assert.equal((await events.next('log')).data.text, 'new');
    });
    await withEvents('since=1h', async (events) => {
        await events.next('log', (line) => line.text === 'new');
        assert.ok(events.of('log').length > 4);
    });
});

test('a client that reconnects after a restart gets all events of the new process', () => withGateway({ workers: 1, storage: { type: 'memory' } }, async (own) => {
    const events = await new Events(own, 'topics=changes', '999999-999999').opened;
    await own.put('secret', { name: 'first', data: 'x' });
    assert.equal((await events.next('change')).data.name, 'first');
    events.close();
}));

test('invalid requests are rejected', async () => {
    const get = (query, headers) => gateway.admin('GET', `/api/v1/events?${query}`, undefined, { headers });
    assertError(await get('topics=logs,stats2'), coded('invalid_parameter', 'topic', 'stats2', 'logs', 'changes'));
    assertError(await get('topic=logs'), coded('unknown_parameter', 'topic', 'namespace', 'limit', 'module', 'route', 'since', 'grep'));
    assertError(await get('level=loud'), coded('invalid_parameter', 'level'));
    const open = await Promise.all([1, 2, 3, 4].map(() => new Events(gateway).opened));
    try {
        const response = await get('');
        assert.equal(response.status, 503);
        assertError(response, coded('busy', '5', 'limits.event_streams'));
    } finally {
        for (const events of open) events.close();
    }
    await until('there is room again', async () => (await gateway.admin('HEAD', '/api/v1/events')).status === 200);
});

test('a slow reader gets the count of dropped events, and other readers miss nothing', () => withGateway({ workers: 1, limits: { module_log_rate: 100000, module_log_lines: 100000, module_cpu_ms: 20000, exchange_buffer: 4096 } }, async (own) => {
    const text = 'x'.repeat(2000);
    await own.module('loud', `export const requestHandler = (ctx: any) => { for (let i = 0; i < 50; i++) console.log(i, "${text}"); ctx.response().send("x"); };`);
    await own.put('route', { name: 'loud', paths: ['/loud'], methods: ['GET'], modules: ['loud'] });
    await withEvents('topics=logs', (slow) => withEvents('topics=logs', async (fast) => {
        slow.response.pause();
        const most = 200;
        for (let n = 1; n <= most; n++) {
            await own.proxy('/loud');
            await until('the fast one has it', () => fast.of('log').length === 50 * n);
        }
        assert.equal(fast.of('dropped').length, 0);
        slow.response.resume();
        const { data } = await slow.next('dropped');
        await until('all is told', () => slow.of('log').length + slow.of('dropped').reduce((sum, e) => sum + e.data.count, 0) === 50 * most);
        assert.ok(data.count > 100, `${data.count} were dropped`);
    }, { of: own }), { of: own });
}));

test('the stream ends with the process and resumes with its replacement', () => withGateway({ workers: 1 }, async (own) => {
    await addRoute(own);
    const first = await new Events(own, 'topics=logs').opened;
    await own.proxy('/say/before');
    const { id } = await first.next('log');
    own.config.log_level = 'debug';
    writeFileSync(own.file, JSON.stringify(own.config));
    process.kill(own.supervisorPid, 'SIGHUP');
    assert.deepEqual((await first.next('end')).data, { reason: 'replaced' });
    await until('the answer is whole', () => first.ended);
    await until('the reload is over', () => /reloaded: control and/.test(own.log));
    await own.proxy('/say/after');
    const second = await new Events(own, 'topics=logs', id).opened;
    await second.next('log', (line) => line.text === 'after');
    assert.deepEqual(second.of('log').map((e) => e.data.text), ['after']);
    process.kill(own.supervisorPid, 'SIGTERM');
    assert.deepEqual((await second.next('end')).data, { reason: 'stopped' });
    await until('the answer is whole', () => second.ended);
    assert.equal((await own.exited).code, 0);
}));

test('a stalled reader does not block a reload', () => withGateway({ workers: 1, limits: { module_log_rate: 100000, module_log_lines: 100000, module_cpu_ms: 20000 } }, async (own) => {
    const text = 'x'.repeat(4000);
    await own.module('loud', `export const requestHandler = (ctx: any) => { for (let i = 0; i < 50; i++) console.log(i, "${text}"); ctx.response().send("x"); };`);
    await own.put('route', { name: 'loud', paths: ['/loud'], methods: ['GET'], modules: ['loud'] });
    await withEvents('topics=logs', async (slow) => {
        slow.response.pause();
        for (let n = 0; n < 80; n++) await own.proxy('/loud');
        own.config.tags = ['new'];
        writeFileSync(own.file, JSON.stringify(own.config));
        process.kill(own.supervisorPid, 'SIGHUP');
        await until('the reload is over', () => own.log.slice(-5000).includes('reloaded: control and'));
        assert.equal((await own.admin('GET', '/readyz')).status, 200);
    }, { of: own });
}));

test('a stream without events is kept open by comments', async () => {
    await until('a comment', () => silent.comments > 0, 30000);
    assert.deepEqual(silent.all, []);
});
