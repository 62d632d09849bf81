// The limits and guards of HTTP/3: invalid requests, floods, timeouts, and packets from unvalidated addresses.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { until } from '../e2e/lib/gateway.mjs';
import { seeded } from '../e2e/lib/seeded.mjs';
import { stays } from '../e2e/lib/upstream.mjs';
import { CODE, initialDatagram, responseOf } from './client.mjs';
import { withOrigin } from './origin.mjs';
import { bindUdp } from './site.mjs';

const GET = [[':method', 'GET'], [':scheme', 'https'], [':authority', 'localhost'], [':path', '/']];
const STATELESS = 'dgate_quic_stateless_packets_total';
const ignore = () => {};
const isRetry = (packet) => packet[0] >> 4 === 0xf;

// A UDP socket that sends to the site and collects the replies.
async function rawPeer(site) {
    const socket = await bindUdp();
    const replies = [];
    socket.on('message', (packet) => replies.push(packet));
    const send = (packet) => new Promise((done) => socket.send(packet, site.port, '127.0.0.1', done));
    const ask = async (packet) => {
        const next = replies.length;
        await send(packet);
        return until('a reply', () => replies[next]);
    };
    return { replies, send, ask };
}

test('invalid input', (t) => withOrigin({}, async (site) => {
    const bystander = site.connect();
    t.afterEach(async () => assert.equal((await bystander.fetch('/')).status, 200));

    await t.test('a head over a limit gets an error response', async () => {
        const errorOf = async (path, headers) => (await bystander.fetch(path, { headers })).json.code;
        assert.equal(await errorOf('/', { a: 'x'.repeat(40000), b: 'x'.repeat(40000) }), 'headers_too_large');
        assert.equal(await errorOf(`/${'x'.repeat(20000)}`), 'uri_too_long');
        assert.equal(await errorOf('/', { host: 'other.test' }), 'malformed_request');
        assert.equal(await errorOf('/', { expect: 'more' }), 'expectation_failed');
        const huge = Array.from({ length: 8 }, (_, i) => [`x-${i}`, 'x'.repeat(50000)]);
        await assert.rejects(responseOf(bystander.request([...GET, ...huge], { endStream: true })), { code: CODE.EXCESSIVE_LOAD });
    });

    await t.test('a malformed request does not reach the upstream', async () => {
        const rows = [
            GET.slice(1), [...GET, GET[3]], [['a', 'b'], ...GET], [...GET, ['Upper', 'case']], [...GET, ['transfer-encoding', 'chunked']],
            [...GET, ['connection', 'close']], [...GET, ['content-length', '5']], [...GET, ['content-length', '0'], ['content-length', '1']],
            [...GET.slice(0, 3), [':path', '/ HTTP/1.1\r\nx: y']], [[':method', 'CONNECT'], [':protocol', 'websocket'], ...GET.slice(1)],
        ];
        for (const headers of rows) await assert.rejects(responseOf(site.connect().request(headers, { endStream: true })), { code: CODE.MESSAGE_ERROR }, JSON.stringify(headers));
        await assert.rejects(site.connect().fetch('/', { method: 'POST', headers: { 'content-length': 1 }, body: 'GET / HTTP/1.1\r\n\r\n' }), { code: CODE.MESSAGE_ERROR });
    });

    await t.test('an invalid header or trailer gets 400, and is not just dropped', async () => {
        for (const field of [['a', 'b\r\nx-admin: 1'], ['c\r\nx-admin', '1'], ['authorization', 'Bearer x '], ['a', '\0'], ['', 'b'], ['host', 'a/b']]) {
            const { status, json } = await responseOf(bystander.request([...GET, field, ['x', 'y'.repeat(3000)]], { endStream: true }));
            assert.deepEqual([status, json.code], [400, 'malformed_request'], JSON.stringify(field));
        }
        for (const [value, status] of [['valid', 200], ['a\nb', 400]]) {
            const stream = bystander.request({ ':method': 'POST' });
            stream.write('body');
            stream.sendTrailers({ t: value });
            assert.equal((await responseOf(stream)).status, status);
        }
    });

    await t.test('a PRIORITY_UPDATE may arrive in pieces', async () => {
        const sendControl = (session, hex) => session.command('raw', { stream: 2, data: Buffer.from(hex, 'hex').toString('base64') });
        const session = site.connect();
        for (const hex of ['800f07000420', '753d31', '800f070005', '40', '24', '75', '3d31800f07000428', '753d31']) {
            sendControl(session, hex);
            assert.equal((await session.fetch('/')).status, 200);
        }
        sendControl(session, '0d0705800f07000400'); // inside a MAX_PUSH_ID that is too long
        assert.equal(await session.ended, CODE.FRAME_ERROR);
    });

    await t.test('any frame may open a request stream', async () => {
        const [RESET_STREAM, STOP_SENDING, MAX_STREAM_DATA, STREAM_DATA_BLOCKED] = [0x4, 0x5, 0x11, 0x15];
        const rows = [[MAX_STREAM_DATA, [1 << 20], 200], [STREAM_DATA_BLOCKED, [0], 200], [STOP_SENDING, [CODE.REQUEST_CANCELLED], 'reset'], [RESET_STREAM, [0, 1000], 'reset']];
        const session = site.connect();
        await session.fetch('/');
        for (const [kind, numbers, expected] of rows) {
            const stream = session.open();
            const outcome = responseOf(stream).then(({ status }) => status, () => 'reset');
            stream.command('quic_frame', { kind, numbers });
            await session.fetch('/'); // on a higher stream
            stream.command('headers', { headers: GET, end: kind !== RESET_STREAM });
            assert.equal(await outcome, expected, `frame ${kind}`);
        }
        assert.equal((await session.fetch('/')).status, 200);
        session.destroy();
    });

    await t.test('invalid frames close their connection', async () => {
        const rows = [['000161', CODE.FRAME_UNEXPECTED], ['0400', CODE.FRAME_UNEXPECTED], ['0103020080', CODE.QPACK_DECOMPRESSION_FAILED]];
        for (const [hex, code] of rows) {
            const session = site.connect();
            session.open().on('error', ignore).command('raw', { data: Buffer.from(hex, 'hex').toString('base64') });
            assert.equal(await session.ended, code, hex);
        }
    });

    await t.test('a flood of canceled requests closes its connection', async () => {
        const session = site.connect();
        await session.fetch('/');
        for (let sent = 0; !session.destroyed; sent += 50) {
            assert.ok(sent < 5000, 'the connection is still open');
            for (let i = 0; i < 50; i++) session.open().destroy();
            await session.fetch('/').catch(ignore);
        }
        assert.equal(await session.ended, CODE.EXCESSIVE_LOAD);
        await site.counts('dgate_http3_misused_total');
    });

    await t.test('frames and resets in any order leave no request behind', async () => {
        const { below, pick } = seeded(Number(process.env.SEED ?? 1));
        const paths = ['/', '/echo', '/bytes/200000', '/held', `/${'x'.repeat(20000)}`];
        const head = () => [[':method', pick(['GET', 'POST', 'HEAD'])], ...GET.slice(1, 3), [':path', pick(paths)], ...pick([[], [], [['expect', '100-continue']]])];
        const bytes = (size) => Buffer.alloc(size, below(256)).toString('base64');
        const steps = [
            (s) => s.command('data', { data: bytes(pick([1, 1000, 70000])) }), (s) => s.command('data', { data: '', end: true }),
            (s) => s.command('reset', { code: below(300) }), (s) => s.command('stop', { code: below(300) }), (s) => s.command('pause', { paused: true }),
            (s) => s.sendTrailers({ t: 'x'.repeat(pick([1, 40000])) }), (s) => below(10) === 0 && s.command('raw', { data: bytes(1 + below(5)) }),
            () => site.held.pop()?.[pick(['end', 'destroy'])](), () => bystander.fetch('/'),
        ];
        for (let round = 0; round < Number(process.env.ROUNDS ?? 10); round++) {
            const session = site.connect();
            await session.fetch('/');
            const streams = Array.from({ length: 10 }, () => session.request(head()).on('error', ignore));
            for (let i = 0; i < 40; i++) await pick(steps)(pick(streams));
            session.destroy();
        }
        await until('no request is active', async () => await site.gauge('dgate_requests_active') === 0);
    });

    await t.test('random and damaged packets open no connection', async () => {
        const peer = await rawPeer(site);
        const initial = await initialDatagram();
        for (let i = 0; i < 600; i++) {
            const damaged = Buffer.from(initial).fill(i, i % 200, (i % 200) + 1).fill(0, 250, 270);
            await peer.send([randomBytes(i * 2), Buffer.concat([initial.subarray(0, i % 40), randomBytes(1200)]), damaged][i % 3]);
            if (i % 50 === 0) await bystander.fetch('/');
        }
        await until('only the bystander is left', async () => await site.gauge('dgate_connections_active') <= 1);
    });

    await t.test('an unknown version gets Version Negotiation, but only for a full datagram', async () => {
        const peer = await rawPeer(site);
        const packet = (size, id) => Buffer.concat([Buffer.from(`c01a2a3a4a08${id.repeat(8)}00`, 'hex')], size);
        await peer.send(packet(1199, 'aa'));
        const reply = await until('a reply', () => peer.send(packet(1200, 'bb')).then(() => peer.replies[0]));
        assert.equal(reply.subarray(1).toString('hex'), `000000000008${'bb'.repeat(8)}00000001`);
    });

    await t.test('an unknown ID gets a shorter stateless reset, at a limited rate', async () => {
        const peer = await rawPeer(site);
        const packet = (size) => Buffer.concat([Buffer.from(`40${bystander.handshake.id.slice(0, 12)}`, 'hex'), randomBytes(size - 7)]);
        await peer.send(packet(21));
        assert.equal((await peer.ask(packet(30))).length, 29);
        assert.equal((await peer.ask(packet(1200))).length, 43);
        const before = await stays(() => peer.replies.length, 50);
        const start = Date.now();
        for (let i = 0; i < 3000; i++) await peer.send(packet(30));
        await bystander.fetch('/');
        assert.ok(peer.replies.length - before <= 110 + Date.now() - start, `${peer.replies.length} resets in ${Date.now() - start} ms`);
        await site.counts(STATELESS, 'type="reset"');
    });
}));

test('unvalidated addresses', (t) => withOrigin({ limits: { client_connections: 8 }, proxy: { max_connections_per_client: 2 } }, async (site) => {
    const clientOf = async (session) => (await session.fetch('/')).json.headers['x-forwarded-for'];

    await t.test('policies see a new address only once it is validated', async () => {
        const session = site.connect({ local: '127.0.0.5' });
        assert.equal(await clientOf(session), '127.0.0.5');
        session.command('bind', { local: '127.0.0.6', deaf: true });
        session.request({ ':path': '/held' }, { endStream: true }).on('error', ignore);
        assert.equal((await site.nextHeld()).end().req.headers['x-forwarded-for'], '127.0.0.5');
        session.command('bind', { local: '127.0.0.7' });
        await until('the address changes', async () => await clientOf(session) === '127.0.0.7');
        await site.counts('dgate_quic_migrations_total');
    });

    await t.test('the connection limit of a client holds, also for one that moves there', async () => {
        assert.equal(await clientOf(site.connect({ local: '127.0.0.7' })), '127.0.0.7');
        assert.equal(await site.connect({ local: '127.0.0.7' }).ended, CODE.CONNECTION_REFUSED);
        const session = site.connect({ local: '127.0.0.5' });
        await session.fetch('/');
        session.command('bind', { local: '127.0.0.7' });
        session.fetch('/').catch(ignore);
        assert.equal(await session.ended, CODE.CONNECTION_REFUSED);
        await site.counts('dgate_limit_hits_total', 'limit="client_connections"', 2);
    });

    await t.test('open handshakes bring Retry, get at most three times their bytes, and count against no client', async () => {
        const peers = [];
        for (let i = 0; i < 6; i++) {
            peers.push(await rawPeer(site));
            await peers[i].ask(await initialDatagram());
        }
        assert.deepEqual(peers.map(({ replies }) => isRetry(replies[0])), [false, false, true, true, true, true]);
        const session = site.connect();
        assert.equal(await clientOf(session), '127.0.0.1');
        assert.equal(session.handshake.retries, 1);
        assert.ok(Buffer.concat(peers[0].replies).length <= 3 * 1200);
        await site.counts(STATELESS, 'type="retry"', 5);

        const retry = peers[2].replies[0];
        const token = retry.subarray(7 + retry[5] + retry[6 + retry[5]], -16).toString('base64');
        assert.equal(await site.connect({ token, local: '127.0.0.9' }).ended, CODE.INVALID_TOKEN);
    });

    await t.test('a full worker rejects a connection', async () => {
        const outcomes = [];
        for (let i = 0; i < 8; i++) outcomes.push(await site.connect({ local: `127.0.1.${i + 1}` }).fetch('/').then(({ status }) => status, ({ code }) => code));
        assert.deepEqual([outcomes[0], outcomes[7]], [200, CODE.CONNECTION_REFUSED]);
        await site.counts('dgate_connections_refused_total');
    });
}));

test('reordered data counts against the memory budget', () => withOrigin({ limits: { http2_window_memory: 0 } }, async (site) => {
    const bystander = site.connect();
    await bystander.fetch('/');
    const sessions = Array.from({ length: 8 }, () => site.connect());
    for (const session of sessions) {
        await session.fetch('/');
        for (let i = 0; i < 120; i++) session.open().on('error', ignore).command('gap', { size: 100 });
    }
    assert.equal(await Promise.race(sessions.map((session) => session.ended)), CODE.EXCESSIVE_LOAD);
    await site.gateway.logged('more than limits.http2_window_memory');
    assert.equal((await bystander.fetch('/')).status, 200);
}));

test('timeouts', { concurrency: true }, (t) => withOrigin({ limits: { header_timeout_ms: 2000, client_idle_timeout_ms: 2000 } }, (site) => Promise.all([
    t.test('an incomplete head is reset', async () => {
        const stream = site.connect().open();
        stream.command('raw', { data: Buffer.from('011000', 'hex').toString('base64') });
        await assert.rejects(responseOf(stream), { code: CODE.REQUEST_INCOMPLETE });
    }),
    t.test('a stalled upload gets 408', async () => {
        const stream = site.connect().request({ ':method': 'POST' });
        stream.write('part');
        assert.equal((await responseOf(stream)).status, 408);
    }),
    t.test('a response that the client does not read is reset', async () => {
        const stream = site.connect().request({ ':path': '/bytes/3000000' }, { endStream: true }).on('error', ignore);
        assert.equal(await until('the stream is reset', () => stream.rstCode), CODE.REQUEST_CANCELLED);
    }),
    t.test('a handshake that does not finish is dropped', async () => {
        await (await rawPeer(site)).ask(await initialDatagram());
        await site.counts('dgate_tls_handshake_failures_total', 'reason="timeout"');
    }),
    t.test('a slow response outlasts the idle timeout, which closes an idle connection', async () => {
        const response = site.connect().fetch('/held');
        const res = await site.nextHeld();
        const idle = site.connect();
        await idle.fetch('/');
        assert.ok(['idle', CODE.NO_ERROR].includes(await idle.ended));
        res.end('late');
        assert.equal((await response).text, 'late');
    }),
])));
