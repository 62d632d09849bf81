// HTTP/2 upstreams, with and without TLS.
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import http from 'node:http';
import http2 from 'node:http2';
import https from 'node:https';
import { join } from 'node:path';
import test from 'node:test';
import { assertError, invalid } from '../lib/errors.mjs';
import { octets } from '../lib/body_ways.mjs';
import { TestCa } from '../lib/certificates.mjs';
import { request, until, withGateway } from '../lib/gateway.mjs';
import { Raw } from '../lib/raw.mjs';
import { stoppable } from '../lib/stoppable.mjs';

const ca = new TestCa();
const local = ca.issue(['localhost', '127.0.0.1']);
const trusted = { env: { SSL_CERT_FILE: join(ca.dir, 'ca.pem') } };

// A Node.js upstream. onStream gets each stream and its headers. server.sessions lists the connections so far.
async function withHttp2(options, onStream, fn) {
    const server = options.secure ? http2.createSecureServer({ cert: local.cert, key: local.key, ...options }) : http2.createServer(options);
    server.sessions = [];
    server.on('session', (session) => server.sessions.push(session));
    server.on('sessionError', () => {});
    server.on('stream', (stream, headers) => {
        stream.on('error', () => {});
        onStream(stream, headers);
    });
    server.listen(0, '127.0.0.1');
    await new Promise((done) => server.once('listening', done));
    try {
        const { port } = server.address();
        return await fn(`${options.secure ? 'https' : 'h2c'}://localhost:${port}`, server);
    } finally {
        for (const session of server.sessions) session.destroy();
        server.close();
    }
}

async function routeTo(gateway, url, more) {
    await gateway.put('service', { name: 's', urls: [url], retries: 0, ...more });
    await gateway.put('route', { name: 'r', paths: ['/*'], methods: ['*'], service: 's' });
}

const echo = (stream, headers) => {
    const { ':method': method, ':path': path, ':scheme': scheme, ':authority': host } = headers;
    stream.respond({ ':status': 200, 'x-request': `${method} ${path} ${scheme} ${host.replace(/:.*/, '')}`, 'x-proto': headers['x-forwarded-proto'] });
    stream.pipe(stream);
};

for (const secure of [false, true]) {
    test(`bodies of all sizes over one connection ${secure ? 'with' : 'without'} TLS`, async () => {
        await withHttp2({ secure }, echo, async (url, server) => {
            await withGateway({ workers: 1 }, async (gateway) => {
                await routeTo(gateway, url, { http2Only: secure });
                const sizes = [0, 1, 16383, 16384, 65535, 65537, 1000000, 5 << 20];
                await Promise.all([...sizes, ...sizes].map(async (size, i) => {
                    const body = octets(size);
                    const got = await gateway.proxy(`/a?i=${i}`, { method: 'POST', body });
                    assert.equal(got.status, 200, got.text.slice(0, 300));
                    assert.equal(got.headers['x-request'], `POST /a?i=${i} ${secure ? 'https' : 'http'} localhost`);
                    assert.ok(got.bytes.equals(body), `${size} bytes`);
                }));
                assert.equal(server.sessions.length, 1);
            }, trusted);
        });
    });
}

test('http2Only applies to http URLs too', async () => {
    await withHttp2({}, echo, async (url) => {
        await withGateway({ workers: 1 }, async (gateway) => {
            await routeTo(gateway, url.replace('h2c:', 'http:'), { http2Only: true });
            assert.equal((await gateway.proxy('/x')).headers['x-request'], 'GET /x http localhost');
        });
    });
});

test('early hints, trailers in both directions, and header-only responses', async () => {
    await withHttp2({}, (stream, headers) => {
        if (headers[':path'] === '/bare') {
            stream.respond({ ':status': 200, 'grpc-status': '5' }, { endStream: true });
            return;
        }
        let seen;
        stream.additionalHeaders({ ':status': 103, link: '</a.css>; rel=preload' });
        stream.on('trailers', (trailers) => (seen = trailers['x-sum']));
        stream.on('end', () => {
            stream.respond({ ':status': 200, 'x-te': headers.te ?? 'none' }, { waitForTrailers: true });
            stream.on('wantTrailers', () => stream.sendTrailers({ 'x-seen': seen ?? 'none' }));
            stream.end('body');
        });
        stream.resume();
    }, async (url) => {
        await withGateway({ workers: 1 }, async (gateway) => {
            await routeTo(gateway, url);
            const client = await Raw.connect(gateway.proxyPort);
            client.send('POST /t HTTP/1.1\r\nHost: x\r\nTE: trailers\r\nConnection: TE\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\nX-Sum: 7\r\n\r\n');
            await client.see(/^HTTP\/1\.1 103 [^]*HTTP\/1\.1 200 [^]*x-te: trailers[^]*4\r\nbody\r\n0\r\nx-seen: 7\r\n\r\n$/i);
            client.close();
            const bare = await gateway.proxy('/bare');
            assert.deepEqual([bare.status, bare.headers['grpc-status'], bare.text], [200, '5', '']);
        });
    });
});

test('headers larger than 64 KiB', async () => {
    const large = 'x'.repeat(20000);
    await withHttp2({ settings: { maxHeaderListSize: 1 << 18 } }, (stream, headers) => {
        stream.respond({ ':status': 200 });
        stream.end([1, 2, 3, 4].map((n) => headers[`x-${n}`]?.length).join());
    }, async (url) => {
        await withGateway({ workers: 1, limits: { header_max: 1 << 18 } }, async (gateway) => {
            await routeTo(gateway, url);
            const response = await gateway.proxy('/', { headers: { 'x-1': large, 'x-2': large, 'x-3': large, 'x-4': large } });
            assert.deepEqual([response.status, response.text], [200, '20000,20000,20000,20000']);
        });
    });
});

test('connections respect the upstream\'s stream limit, and idle ones are closed', async () => {
    let most = 0;
    const open = new Map();
    await withHttp2({ settings: { maxConcurrentStreams: 3 } }, (stream) => {
        const { session } = stream;
        open.set(session, (open.get(session) ?? 0) + 1);
        most = Math.max(most, open.get(session));
        setTimeout(() => {
            open.set(session, open.get(session) - 1);
            stream.respond({ ':status': 200 });
            stream.end('ok');
        }, 20);
    }, async (url, server) => {
        await withGateway({ workers: 1, limits: { upstream_connections: 2, upstream_keepalive_ms: 1000 } }, async (gateway) => {
            await routeTo(gateway, url);
            for (let round = 0; round < 3; round++) {
                const all = await Promise.all(Array.from({ length: 30 }, () => gateway.proxy('/')));
                for (const { status, text } of all) assert.equal(status, 200, text);
            }
            assert.ok(most <= 3, `${most} at once`);
            await until('idle connections end', () => server.sessions.every((session) => session.closed || session.destroyed));
        });
    });
});

test('unprocessed requests are retried, whatever their method', async () => {
    const requests = [];
    await withHttp2({}, (stream, headers) => {
        const path = headers[':path'];
        requests.push(path);
        if (path === '/refused' && requests.filter((p) => p === path).length === 1) {
            stream.close(http2.constants.NGHTTP2_REFUSED_STREAM);
        } else if (path === '/broken') {
            stream.close(http2.constants.NGHTTP2_INTERNAL_ERROR);
        } else {
            stream.respond({ ':status': 200 });
            stream.end('ok');
        }
    }, async (url, server) => {
        await withGateway({ workers: 1 }, async (gateway) => {
            await routeTo(gateway, url, { retries: 1 });
            assert.equal((await gateway.proxy('/refused', { method: 'POST', body: 'x' })).text, 'ok');
            assert.equal((await gateway.proxy('/broken', { method: 'POST', body: 'x' })).status, 502);
            assert.deepEqual(requests, ['/refused', '/refused', '/broken']);
            await gateway.logged(/the peer reset the connection: INTERNAL_ERROR/);
            // GOAWAY: open streams finish, new ones get a new connection, and no failure is counted.
            for (let i = 0; i < 5; i++) {
                for (const session of server.sessions) if (!session.destroyed) session.close();
                assert.equal((await gateway.proxy(`/${i}`, { method: 'POST', body: 'x' })).text, 'ok');
            }
            const { fails, ejected } = (await gateway.admin('GET', '/api/v1/service-health/s')).json.data.urls[0];
            assert.deepEqual([fails, ejected], [0, false]);
        });
    });
});

test('a client disconnect ends only its own stream', async () => {
    const ended = [];
    await withHttp2({}, (stream, headers) => {
        stream.respond({ ':status': 200 });
        stream.write('begin');
        stream.on('close', () => ended.push([headers[':path'], stream.rstCode]));
        stream.on('data', (data) => stream.write(data));
        if (headers[':path'] === '/stays') stream.on('end', () => stream.end());
    }, async (url, server) => {
        await withGateway({ workers: 1 }, async (gateway) => {
            await routeTo(gateway, url);
            const stays = await Raw.connect(gateway.proxyPort);
            stays.send('POST /stays HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n');
            await stays.see(/begin[^]*a\r\n$/);
            const goes = await Raw.connect(gateway.proxyPort);
            goes.send('GET /goes HTTP/1.1\r\nHost: x\r\n\r\n');
            await goes.see(/begin/);
            goes.close();
            await until('its stream is canceled', () => ended.length === 1);
            assert.deepEqual(ended, [['/goes', http2.constants.NGHTTP2_CANCEL]]);
            stays.send('1\r\nb\r\n0\r\n\r\n');
            await stays.see(/b\r\n0\r\n\r\n$/);
            stays.close();
            assert.equal(server.sessions.length, 1);
        });
    });
});

test('a stalled client blocks no other', async () => {
    const body = octets(4 << 20);
    await withHttp2({ maxSessionMemory: 1000 }, (stream) => {
        stream.respond({ ':status': 200 });
        stream.end(body);
    }, async (url, server) => {
        await withGateway({ workers: 1 }, async (gateway) => {
            await routeTo(gateway, url);
            const slow = await Promise.all(Array.from({ length: 20 }, () => new Promise((done) => http.get(`${gateway.proxyUrl}/`, { agent: false }, done))));
            for (let i = 0; i < 3; i++) {
                const got = await gateway.proxy('/');
                assert.ok(got.bytes.equals(body), `${got.status} ${got.bytes.length}`);
            }
            for (const res of slow) res.destroy();
            assert.equal(server.sessions.length, 1);
        });
    });
});

test('WebSockets use extended CONNECT if the upstream supports it', async () => {
    const key = randomBytes(16).toString('base64');
    const accept = createHash('sha1').update(`${key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`).digest('base64');
    const send = async (gateway) => {
        const client = await Raw.connect(gateway.proxyPort);
        client.send(`GET /chat HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${key}\r\n\r\n`);
        return client;
    };
    let seen;
    const onStream = (stream, headers) => {
        seen = headers;
        stream.respond(headers[':path'] === '/chat' ? { ':status': 200 } : { ':status': 404 });
        stream.pipe(stream);
    };
    await withHttp2({ settings: { enableConnectProtocol: true } }, onStream, async (url) => {
        await withGateway({ workers: 1 }, async (gateway) => {
            await routeTo(gateway, url);
            const client = await send(gateway);
            await client.see(/^HTTP\/1\.1 101 [^]*\r\n\r\n$/);
            assert.ok(client.text.toLowerCase().includes(`sec-websocket-accept: ${accept.toLowerCase()}`), client.text);
            assert.deepEqual([seen[':method'], seen[':protocol'], seen['sec-websocket-key'], seen['sec-websocket-version']], ['CONNECT', 'websocket', undefined, '13']);
            client.send('hello');
            await client.see(/hello$/);
            client.socket.end();
            await client.end();
        });
    });
    await withHttp2({}, onStream, async (url) => {
        await withGateway({ workers: 1 }, async (gateway) => {
            await routeTo(gateway, url, { maxFails: 1, failTimeout: '1h' });
            const client = await send(gateway);
            await client.see(/^HTTP\/1\.1 502 /);
            await gateway.logged(/the upstream does not support WebSockets over HTTP\/2/);
            const health = await gateway.admin('GET', '/api/v1/service-health/s');
            assert.equal(health.json.data.urls[0].ejected, false);
            client.close();
        });
    });
});

test('bidirectional streams, half-close and cancellation from HTTP/2 to HTTP/2', async () => {
    const over = new Map();
    await withHttp2({}, (stream, headers) => {
        const path = headers[':path'];
        stream.on('close', () => over.set(path, stream.rstCode));
        if (path === '/none') {
            stream.respond({ ':status': 200, 'content-type': 'application/grpc', 'grpc-status': '12' }, { endStream: true });
            return;
        }
        assert.equal(headers.te, 'trailers');
        stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
        stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
        stream.on('data', (data) => (path === '/early' ? stream.end('enough') : stream.write(data)));
        // Node.js ends a request before it cancels it, so a response to that end could overtake the cancellation.
        if (path !== '/canceled') stream.on('end', () => stream.end());
    }, async (url) => {
        await withGateway({ workers: 1, proxy: { enable_h2c: true } }, async (gateway) => {
            await routeTo(gateway, url);
            const client = http2.connect(gateway.proxyUrl);
            const call = (path) => {
                const stream = client.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' });
                const seen = { data: '', closed: false };
                stream.on('response', (headers, flags) => Object.assign(seen, { headers, ends: (flags & http2.constants.NGHTTP2_FLAG_END_STREAM) !== 0 }));
                stream.on('data', (data) => (seen.data += data));
                stream.on('trailers', (trailers) => (seen.trailers = trailers));
                stream.on('error', () => {});
                stream.on('close', () => (seen.closed = true));
                return { stream, seen };
            };
            const both = call('/both');
            for (const word of ['one', 'two', 'three']) {
                both.stream.write(word);
                await until(`${word} comes back`, () => both.seen.data.endsWith(word));
            }
            both.stream.end();
            await until('it ends', () => both.seen.closed);
            assert.equal(both.seen.trailers['grpc-status'], '0');

            // A response that ends before the request does.
            const early = call('/early');
            early.stream.write('x');
            await until('the answer is whole', () => early.seen.trailers);
            assert.deepEqual([early.seen.data, early.seen.trailers['grpc-status']], ['enough', '0']);
            early.stream.close();

            const none = call('/none');
            none.stream.end('x');
            await until('a head is all', () => none.seen.closed);
            assert.deepEqual([none.seen.headers['grpc-status'], none.seen.ends], ['12', true]);

            const canceled = call('/canceled');
            canceled.stream.write('x');
            await until('it goes on', () => canceled.seen.data === 'x');
            canceled.stream.close(http2.constants.NGHTTP2_CANCEL);
            await until('the upstream knows', () => over.get('/canceled') === http2.constants.NGHTTP2_CANCEL);
            client.destroy();
        });
    });
});

test('health checks use HTTP/2 too', async () => {
    await withHttp2({}, (stream, headers) => {
        stream.respond({ ':status': headers[':path'] === '/up' ? 204 : 500 }, { endStream: true });
    }, async (url) => {
        await withGateway({ workers: 1 }, async (gateway) => {
            await routeTo(gateway, url, { healthPath: '/up', healthInterval: '20ms' });
            const is = (state) => until(state, async () => (await gateway.admin('GET', '/api/v1/service-health/s')).json.data.urls[0].state === state);
            await is('up');
            await routeTo(gateway, url, { healthPath: '/down', healthInterval: '20ms' });
            await is('down');
        });
    });
});

test('an upstream without HTTP/2 is distinguished from one that is down', async () => {
    const plain = http.createServer((req, res) => res.end()).listen(0, '127.0.0.1');
    const secure = https.createServer({ cert: local.cert, key: local.key }, (req, res) => res.end()).listen(0, '127.0.0.1');
    await Promise.all([plain, secure].map((server) => server.listening || new Promise((done) => server.once('listening', done))));
    try {
        await withGateway({ workers: 1 }, async (gateway) => {
            await routeTo(gateway, `h2c://127.0.0.1:${plain.address().port}`);
            assert.equal((await gateway.proxy('/')).status, 502);
            await gateway.logged(/the upstream does not speak HTTP\/2/);
            await routeTo(gateway, `https://127.0.0.1:${secure.address().port}`, { http2Only: true });
            assert.equal((await gateway.proxy('/')).status, 502);
            await gateway.logged(/TLS handshake failed: .*protocol/);
            await routeTo(gateway, 'h2c://127.0.0.1:1');
            assert.equal((await gateway.proxy('/')).status, 502);
            await gateway.logged(/127\.0\.0\.1:1: Connection refused \(h2c:/);
            for (const path of ['/a', '/b']) assert.equal((await request(gateway.proxyUrl + path)).status, 502);
        }, trusted);
    } finally {
        plain.close();
        secure.close();
    }
});

test('an https upstream selects the protocol by ALPN if the service or the call allows it', async () => {
    const respond = (req, res) => {
        res.setHeader('x-spoke', req.httpVersion);
        req.pipe(res);
    };
    const tls = { cert: local.cert, key: local.key };
    const listen = async (server, port = 0) => {
        server.stop = stoppable(server);
        server.count = 0;
        server.on('secureConnection', () => server.count++);
        server.on('upgrade', (req, socket) => socket.end('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\nhello'));
        server.on('sessionError', () => {});
        await new Promise((done) => server.listen(port, '127.0.0.1', done));
        return server;
    };
    let both = await listen(http2.createSecureServer({ ...tls, allowHTTP1: true }, respond));
    const old = await listen(https.createServer(tls, respond));
    const { port } = both.address();
    try {
        await withGateway({ workers: 1 }, async (gateway) => {
            const body = octets(200000);
            const protocol = async (path = '/', more = {}) => {
                const got = await gateway.proxy(path, { method: 'POST', body, ...more });
                assert.equal(got.status, 200, got.text.slice(0, 300));
                assert.ok(got.bytes.equals(body));
                return got.headers['x-spoke'];
            };
            await routeTo(gateway, `https://localhost:${port}`);
            assert.equal(await protocol(), '1.1');
            assert.equal(await protocol('/', { headers: { 'Content-Type': 'application/grpc' } }), '2.0');

            await routeTo(gateway, `https://127.0.0.1:${port}`, { http2: true });
            both.count = 0;
            assert.deepEqual(new Set(await Promise.all(Array.from({ length: 10 }, () => protocol()))), new Set(['2.0']));
            assert.equal(both.count, 1);
            const client = await Raw.connect(gateway.proxyPort);
            client.send('GET /chat HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n');
            await client.see(/^HTTP\/1\.1 101 [^]*hello$/);
            client.close();

            // The same upstream without HTTP/2, and with it again.
            await both.stop();
            both = await listen(https.createServer(tls, respond), port);
            assert.equal(await protocol(), '1.1');

            await routeTo(gateway, `https://localhost:${old.address().port}`, { http2: true });
            assert.deepEqual(new Set(await Promise.all(Array.from({ length: 10 }, () => protocol()))), new Set(['1.1']));
            await routeTo(gateway, 'https://127.0.0.1:1', { http2: true });
            assert.equal((await gateway.proxy('/')).status, 502);
            await gateway.logged(/127\.0\.0\.1:1: Connection refused/);
        }, trusted);
    } finally {
        await Promise.all([both.stop(), old.stop()]);
    }
});

test('http2 is rejected where it has no effect', async () => {
    await withGateway({ workers: 1 }, async (gateway) => {
        const put = (more) => gateway.admin('PUT', '/api/v1/service', { name: 's', ...more });
        assertError(await put({ urls: ['http://a'], http2: true }), invalid('http2', 'invalid_value', 'https'));
        assertError(await put({ urls: ['https://a'], http2: true, http2Only: true }), invalid('http2', 'invalid_value', 'http2Only'));
    });
});

test('fetch() in modules negotiates the protocol', async () => {
    await withHttp2({ secure: true }, echo, async (url, server) => {
        await withGateway({ workers: 1 }, async (gateway) => {
            const module = `export const requestHandler = async () => {
                const body = 'x'.repeat(300000);
                const all = await Promise.all([1, 2, 3, 4].map(() => fetch('${url}/f', { method: 'POST', body })));
                const texts = await Promise.all(all.map((r) => r.text()));
                return Response.json([all[0].headers.get('x-request'), all[0].statusText, texts.every((text) => text === body)]);
            };`;
            await gateway.put('module', { name: 'm', payload: Buffer.from(module).toString('base64') });
            await gateway.put('route', { name: 'r', paths: ['/*'], methods: ['*'], modules: ['m'] });
            assert.deepEqual((await gateway.proxy('/')).json, ['POST /f https localhost', 'OK', true]);
            assert.equal(server.sessions.length, 1);
        }, trusted);
    });
});
