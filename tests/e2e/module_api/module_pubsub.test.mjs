// Publish and subscribe (docs/guides/modules/pubsub.md).
import assert from 'node:assert/strict';
import http2 from 'node:http2';
import test, { after, before } from 'node:test';
import { Gateway, until } from '../lib/gateway.mjs';
import { metrics } from '../lib/metrics.mjs';
import { addNamespace, metric } from '../lib/namespaces.mjs';
import { SOURCE, connect, listen, onEachWorker, publish, received } from '../lib/pubsub.mjs';

let gateway;
before(async () => {
    gateway = await new Gateway({ proxy: { enable_h2c: true } }).start();
    await addNamespace(gateway, ['a', 'b'], SOURCE);
});
after(() => gateway.remove());

const noSubscribers = () => until('no subscriber is left', async () => (await metrics(gateway)).sum('dgate_pubsub_subscribers') === 0);
const disconnects = (reason) => metric(gateway, `dgate_pubsub_disconnects_total{reason="${reason}"}`);

async function closeAll(...clients) {
    for (const client of clients.flat()) client.close();
    await noSubscribers();
}

const onBothWorkers = async (query) => [
    ...(await onEachWorker(2, () => listen(gateway, `/events?${query}`))),
    ...(await onEachWorker(2, () => connect(gateway, `/socket?${query}`))),
];

test('subscribers on all workers get their topics in order, and another namespace gets nothing', async () => {
    const clients = [...(await onBothWorkers('topic=x&topic=y&topic=x')), await listen(gateway, '/wrapped?topic=x&topic=y'), await listen(gateway, '/piped?topic=x&topic=y')];
    const foreign = await onEachWorker(2, () => listen(gateway, '/events?topic=x', 'b'));
    const sent = [];
    for (const publishers = new Set(); publishers.size < 2 || sent.length < 200;) {
        const messages = [...'xxyzx'].map((topic, i) => ({ topic, data: `é${sent.length}.${i}` }));
        publishers.add((await publish(gateway, messages)).text);
        sent.push(...messages.filter((m) => m.topic !== 'z').map((m) => m.data));
    }
    await publish(gateway, { topic: 'x', data: 'own' }, 'b');
    await received(clients, sent.length);
    await received(foreign, 1);
    for (const client of clients) assert.deepEqual(client.messages, sent);
    for (const client of foreign) assert.deepEqual(client.messages, ['own']);
    await closeAll(clients, foreign);
    assert.equal(await metric(gateway, 'dgate_pubsub_published_total'), (sent.length / 4) * 5 + 1);
    assert.equal(await metric(gateway, 'dgate_pubsub_delivered_total'), sent.length * clients.length + 2);
});

test('an event stream keeps data as data, and begins with its options', async () => {
    const options = { retry: 500, initial: [{ data: 'missed', id: 6 }] };
    const client = await listen(gateway, `/events?topic=x&options=${encodeURIComponent(JSON.stringify(options))}`);
    assert.deepEqual([client.res.headers['content-type'], client.res.headers['cache-control']], ['text/event-stream', 'no-store']);
    await publish(gateway, [{ topic: 'x', data: 'a\n\nevent: forged\rid: 1\r\n b', options: { event: 'note', id: 7 } }, { topic: 'x', data: '' }, { topic: 'x', bytes: [255, 10] }]);
    await received(client, 4);
    assert.equal(client.text, 'retry: 500\n\nid: 6\ndata: missed\n\nevent: note\nid: 7\ndata: a\ndata: \ndata: event: forged\ndata: id: 1\ndata:  b\n\ndata: \n\ndata: /wo=\n\n');
    await closeAll(client);
});

test('invalid messages and subscriptions are rejected', async () => {
    for (const [message, error] of [
        [{ topic: '', data: 'a' }, /a topic must have 1 to 256 bytes, not 0/],
        [{ topic: 'é'.repeat(129), data: 'a' }, /not 258/],
        [{ topic: 7, data: 'a' }, /TypeError: the topic of publish\(\) must be a string, not number/],
        [{ topic: 'x', data: {} }, /TypeError: .*use JSON\.stringify\(\)/],
        [{ topic: 'x', size: 262145 }, /262145 bytes, more than 262144 \(limits\.pubsub_message_max\)/],
        [{ topic: 'x', data: 'a', options: { event: 'a\ndata: b' } }, /the event of a message .* no control character/],
        [{ topic: 'x', data: 'a', options: { id: '1\r' } }, /the id of a message/],
        [{ topic: 'x', data: 'a', options: { retain: true } }, /unknown option "retain"/],
        [{ topic: 'x', data: 'a', options: { except: {} } }, /must be a WebSocket/],
    ]) assert.match((await publish(gateway, message)).text, error);
    const many = Array.from({ length: 257 }, (_, i) => `topic=${i}`).join('&');
    assert.equal((await listen(gateway, `/events?${many}`)).res.statusCode, 500);
    await gateway.logged('a subscriber may have at most 256 topics');
    await noSubscribers();
});

test('a WebSocket joins and leaves, gets bytes, and does not get its own messages', async () => {
    const [one, other] = await onEachWorker(2, () => connect(gateway, '/socket?topic=x'));
    const early = await connect(gateway, '/socket?topic=e&early');
    await received(early, 1);
    one.socket.send('say x hello');
    await received(other, 1);
    other.socket.send('leave x');
    other.socket.send('join y');
    await received(other, 3);
    await publish(gateway, [{ topic: 'x', bytes: [0, 255] }, { topic: 'y', size: 262144 }]);
    await received(one, 1);
    await received(other, 4);
    assert.deepEqual([early.messages, one.messages, other.messages], [['early'], [[0, 255]], ['hello', 'done', 'done', 'x'.repeat(262144)]]);
    await closeAll(one, other, early);
});

test('slow subscribers are disconnected, and the others continue', async () => {
    const [fast, socket] = [await connect(gateway, '/socket?topic=x'), await connect(gateway, '/socket?topic=x')];
    const streams = [await listen(gateway, '/events?topic=x'), await listen(gateway, '/piped?topic=x')];
    const pausable = [socket.socket, ...streams.map((stream) => stream.res)];
    for (const one of pausable) one.pause();
    await until('three slow subscribers', async () => {
        const count = fast.messages.length + 3;
        await publish(gateway, Array(3).fill({ topic: 'x', size: 250000 }));
        await received(fast, count);
        return (await disconnects('slow')) === 3;
    }, 60000, 0);
    for (const one of pausable) one.resume();
    await until('they have ended', () => socket.ended && streams.every((stream) => stream.ended));
    assert.deepEqual([socket.ended, ...streams.map((stream) => stream.ended), fast.ended], [1013, 'aborted', 'aborted', undefined]);
    await closeAll(fast);
});

test('a flood while a worker is stopped disconnects only the subscribers of that topic', async () => {
    const flooded = await onBothWorkers('topic=flood');
    const others = [...(await onEachWorker(2, () => listen(gateway, '/events?topic=flood', 'b'))), ...(await onEachWorker(2, () => listen(gateway, '/events?topic=calm')))];
    const [{ pid }] = gateway.children('worker');
    process.kill(pid, 'SIGSTOP');
    try {
        for (let i = 1; i <= 12; i++) {
            await publish(gateway, { topic: 'flood', size: 250000 });
            await until('the running worker delivers', () => flooded.filter((client) => client.messages.length === i).length === 2);
        }
        await publish(gateway, { topic: 'flood', size: 250000 }, 'b');
    } finally {
        process.kill(pid, 'SIGCONT');
    }
    await until('two have ended', () => flooded.filter((client) => client.ended).length === 2);
    await publish(gateway, { topic: 'calm', data: 'still here' });
    await received(others, 1);
    assert.deepEqual(flooded.filter((client) => client.ended).map((client) => [client.ended, client.messages]), [['aborted', []], [1013, []]]);
    await closeAll(flooded, others);
    assert.equal(await disconnects('overload'), 2);
});

test('a slow event stream does not hold back another on its HTTP/2 connection', async () => {
    const session = http2.connect(gateway.proxyUrl);
    const open = () => new Promise((done) => {
        const stream = session.request({ ':authority': 'a.test', ':path': '/events?topic=h2' });
        stream.on('error', () => {}).on('response', () => done(stream));
    });
    const [slow, fast] = [await open(), await open()];
    const before = await disconnects('slow');
    let text = '';
    let expected = ':\n\n';
    fast.setEncoding('utf8').on('data', (chunk) => (text += chunk));
    const events = (all) => all.replace(/^:\n\n/gm, '');
    await until('the slow stream is disconnected', async () => {
        await publish(gateway, { topic: 'h2', size: 250000 });
        expected += `data: ${'x'.repeat(250000)}\n\n`;
        await until('the event arrives', () => events(text) === events(expected));
        return (await disconnects('slow')) > before;
    }, 60000, 0);
    await until('its stream is reset', () => slow.closed);
    assert.equal(fast.closed, false);
    session.destroy();
    await noSubscribers();
});

test('a change of its module or route disconnects an event stream, and other changes do not', async () => {
    const other = await listen(gateway, '/events?topic=x');
    for (const change of [
        () => addNamespace(gateway, 'c', `${SOURCE} // changed`),
        () => gateway.admin('DELETE', '/api/v1/route/r?namespace=c'),
    ]) {
        await addNamespace(gateway, 'c', SOURCE);
        const clients = await Promise.all(['events', 'wrapped', 'piped'].map((path) => listen(gateway, `/${path}?topic=x`, 'c')));
        await change();
        await until('they are disconnected', () => clients.every((client) => client.ended === 'aborted'));
    }
    await publish(gateway, { topic: 'x', data: 'still here' });
    await received(other, 1);
    await closeAll(other);
});

test("a change of the namespace's policies disconnects subscribers, and a change of its tags does not", async () => {
    await addNamespace(gateway, ['tagged', 'guarded'], SOURCE);
    const [stay, leave] = await Promise.all(['tagged', 'guarded'].map((ns) => Promise.all([connect(gateway, '/socket?topic=x', ns), listen(gateway, '/events?topic=x', ns)])));
    await gateway.put('namespace', { name: 'tagged', tags: ['x'] });
    await gateway.put('namespace', { name: 'guarded', policies: { access: { deny: ['127.0.0.1/32'] } } });
    await until('they are disconnected', () => leave.every((client) => client.ended));
    assert.deepEqual(leave.map((client) => client.ended), [1012, 'aborted']);
    await publish(gateway, { topic: 'x', data: 'still here' }, 'tagged');
    await received(stay, 1);
    await closeAll(stay);
});

test('an event stream with an unread clone ends with its request', async () => {
    const client = await listen(gateway, '/cloned?topic=x');
    await publish(gateway, { topic: 'x', data: 'm' });
    await received(client, 1);
    await closeAll(client);
});

test('close() follows the messages that were published before it', async () => {
    const quits = await connect(gateway, '/socket?topic=x');
    quits.socket.send('quit x last');
    await until('it is closed', () => quits.ended);
    const early = await connect(gateway, '/socket?topic=y&full');
    await until('it is closed', () => early.ended);
    assert.deepEqual([quits.messages, quits.ended, early.messages, early.ended], [['last'], 4000, ['sorry', 'full'], 4001]);
    await noSubscribers();
});

test('a close listener can publish, however the client has left', async () => {
    const [stays, closes, vanishes] = await Promise.all(['', '&bye', '&bye'].map((more) => connect(gateway, `/socket?topic=x${more}`)));
    closes.socket.close();
    vanishes.socket.terminate();
    await received(stays, 2);
    assert.deepEqual(stays.messages, ['bye 3', 'bye 3']);
    await closeAll(stays);
});

test('empty and ill-formed strings arrive as valid text', async () => {
    const clients = [await connect(gateway, '/socket?topic=x'), await listen(gateway, '/events?topic=x')];
    await publish(gateway, ['', 'a\ud800b\0c', '\udc00'].map((data) => ({ topic: 'x', data })));
    await received(clients, 3);
    for (const client of clients) assert.deepEqual(client.messages, ['', 'a\ufffdb\0c', '\ufffd']);
    await closeAll(clients);
});

test('a trace shows the topic, and not the data', async () => {
    const { id } = (await gateway.admin('POST', '/api/v1/traces', { namespace: 'a', route: 'r' })).json.data;
    const trace = await until('a traced request', async () => {
        await publish(gateway, { topic: 'traced', data: 'private' });
        const answer = await gateway.admin('GET', `/api/v1/traces/${id}`);
        return answer.json.data.requests.length > 0 && answer;
    });
    const { name, phase, outcome } = trace.json.data.requests[0].steps.find((step) => step.type === 'topic');
    assert.deepEqual([name, phase, outcome], ['traced', 'publish', 'passed']);
    assert.doesNotMatch(trace.text, /private/);
});

test('the replacement of a killed worker receives, and so does a draining worker', async () => {
    const first = await onEachWorker(2, () => listen(gateway, '/events?topic=x'));
    process.kill(gateway.children('worker')[0].pid, 'SIGKILL');
    await until('one client has lost its worker', () => first.some((client) => client.ended));
    const clients = [first.find((client) => !client.ended), ...(await onEachWorker(2, () => listen(gateway, '/events?topic=x')))];
    const old = new Set(clients.map((client) => client.instance));
    process.kill(gateway.supervisorPid, 'SIGUSR2');
    await until('four workers', () => gateway.children('worker').length === 4, 30000);
    let count = 0;
    await until('a new worker publishes', async () => !old.has((await publish(gateway, { topic: 'x', data: `${count++}` })).text));
    await received(clients, count);
    for (const client of clients) assert.deepEqual(client.messages, Array.from({ length: count }, (_, i) => `${i}`));
    await closeAll(clients);
});
