// The upstreams, which stall, fail and disconnect unless they are calm, and check what they receive.
import dgram from 'node:dgram';
import { once } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import net from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { WebSocketServer } from 'ws';
import { ACCESS_TOKEN, PROVIDER_KEY } from './features.mjs';
import { checkUpstreamBody, checkUpstreamRequest, senderOf } from './invariants.mjs';
import { SIZES, content, dribble, ignore, isEvents, random } from './random.mjs';

const HOST = '127.0.0.1';
const MIRRORED_MAX = 10000;

async function listen(server) {
    await once(server.listen(0, HOST), 'listening');
    return server.address().port;
}

// The previous response on the connection may be complete but not ended. Node.js would then send
// 100 Continue after the final head, as the start of the body.
const continueInOrder = (handler) => (req, res) => {
    const serve = () => {
        res.writeContinue();
        handler(req, res);
    };
    if (res.socket) serve();
    else res.once('socket', serve);
};

// Returns the type and body for the models "failing" and "quoting" of the llm row.
function quoteKey(request) {
    const model = /"(failing|quoting)"/.exec(request)?.[1];
    if (model === undefined) return undefined;
    const text = `${model} ${PROVIDER_KEY}`;
    const last = JSON.stringify(model === 'failing' ? { error: { code: 502, message: text } } : { choices: [{ delta: { content: text } }] });
    if (!request.includes('"stream":true')) return { type: 'application/json', body: last };
    return { type: 'text/event-stream', body: `data: {"model":"${model}","choices":[{"delta":{"role":"assistant"}}]}\n\ndata: ${last}\n\n` };
}

export class Upstreams {
    calm = true;
    mirrored = new Set(); // IDs of the latest requests that the mirror got
    #r = random(1);

    #odds(p) {
        return !this.calm && this.#r.odds(p);
    }

    async start(dir, certificate) {
        const handler = (name) => (req, res) => this.#serve(name, req, res).catch(() => res.destroy());
        const http1 = (name) => http.createServer(handler(name)).on('checkContinue', continueInOrder(handler(name)))
            .on('upgrade', (req, socket) => this.#upgrade(name, req, socket));
        for (const name of ['http', 'provider', 'mirror']) this[name] = `http://${HOST}:${await listen(http1(name))}`;
        this.h2c = `h2c://${HOST}:${await listen(http2.createServer(handler('h2c')))}`;
        this.https = `https://${HOST}:${await listen(http2.createSecureServer({ ...certificate, allowHTTP1: true }, handler('https')).on('checkContinue', continueInOrder(handler('https'))))}`;
        this.socket = join(dir, 'upstream.sock');
        this.unix = `unix:${this.socket}`;
        await once(http1('unix').listen(this.socket), 'listening');
        this.tcp = `tcp://${HOST}:${await listen(net.createServer({ allowHalfOpen: true }, (socket) => this.#echo(socket)))}`;
        this.echoPort = await listen(net.createServer((socket) => socket.on('error', ignore).pipe(socket)));
        const deadPort = await listen(net.createServer((socket) => socket.resetAndDestroy()));
        this.dead = `http://${HOST}:${deadPort}`;
        this.collector = `http://${HOST}:${await listen(http.createServer((req, res) => req.on('error', ignore).resume().on('end', () => res.end())))}`;
        this.dns = `${HOST}:${await this.#serveDns([await listen(http1('discovered')), await listen(http1('discovered'))], deadPort)}`;
        return this;
    }

    async #serve(upstream, req, res) {
        const r = this.#r;
        const file = req.url.split('?')[0].split(/\/|%2F/).pop();
        const cut = () => (req.stream ? req.stream.destroy(new Error('cut')) : req.socket.destroy());
        res.on('error', ignore);
        if (file === 'health') return res.writeHead(this.#odds(0.1) ? 500 : 200).end();
        checkUpstreamRequest(upstream, req);
        if (upstream === 'mirror') this.#noteMirrored(req.headers['x-id']);

        const chunks = [];
        const received = new Promise((done) => req.on('data', (chunk) => chunks.push(chunk)).on('error', ignore).on('close', done).on('end', done));
        if (!this.#odds(0.1)) { // or else it responds early
            await received;
            if (req.stream ? !req.aborted && !req.stream.closed : req.complete) checkUpstreamBody(req, Buffer.concat(chunks));
        }
        if (this.#odds(0.3)) await sleep(r.odds(0.08) ? 900 : r.below(60));
        if (this.#odds(0.03)) return cut();
        if (this.#odds(0.01)) req.stream?.session?.goaway(); // this stream still gets its response
        if (file === 'check') {
            const caller = /^token-of-(.+)/.exec(req.headers['x-auth-token'])?.[1];
            return res.writeHead(caller ? 200 : 401, { 'x-checked': caller ?? '' }).end();
        }
        if (file === 'token') return res.end(JSON.stringify({ access_token: ACCESS_TOKEN }));
        if (file === 'introspect') {
            await received;
            const sub = /^token=token-of-(\w+)/.exec(Buffer.concat(chunks))?.[1];
            return res.end(JSON.stringify({ active: sub !== undefined, sub, aud: 'app' }));
        }
        // Node.js misorders early hints on a response that waits in a pipeline.
        if (this.#odds(0.03) && res.socket) res.writeEarlyHints({ link: '</a>; rel=preload' });
        if (this.#odds(0.12)) return dribble(r, res.writeHead(r.pick([503, 503, 429])), content(`error_${r.pick(SIZES)}`), 0.1, cut);

        const headers = this.#headers(upstream, req, file);
        if (req.headers['if-none-match'] === headers.etag) return res.writeHead(304, headers).end();
        if (req.method === 'DELETE') return res.writeHead(204, headers).end();
        let body = content(file === 'completions' ? 'completion_5000' : file);
        const quote = upstream === 'provider' && quoteKey(Buffer.concat(chunks).toString());
        if (quote) {
            body = Buffer.from(quote.body);
            headers['content-type'] = quote.type;
        }
        if (/gzip/.test(req.headers['accept-encoding']) && r.odds(0.3)) {
            body = gzipSync(body, { level: 1 });
            headers['content-encoding'] = 'gzip';
        }
        if (r.odds(0.5)) headers['content-length'] = body.length;
        else if (this.#odds(0.1)) res.addTrailers({ 'x-end': '1' });
        res.writeHead(200, headers);
        if (req.method === 'HEAD') return res.end();
        return this.calm ? res.end(body) : dribble(r, res, body, 0.06, cut);
    }

    #headers(upstream, req, file) {
        const r = this.#r;
        const type = req.headers['content-type'];
        const owner = senderOf(req);
        return {
            'content-type': /grpc/.test(type) ? type : isEvents(file) || this.#odds(0.3) ? 'text/event-stream' : 'text/plain',
            ...(isEvents(file) && !/grpc/.test(type) && { 'x-events': 'whole' }),
            etag: `"${file}"`,
            'x-id': req.headers['x-id'] ?? '',
            ...(req.headers['x-name-file'] && { 'x-accel-redirect': `/files/${file}` }),
            'x-for': owner ?? '',
            'x-seen': `${upstream} ${req.httpVersion} ${req.url}`,
            ...(req.headers['x-dgate-route'] === 'mcp' && !req.headers['mcp-session-id'] && { 'mcp-session-id': `session-of-${owner}` }),
            ...(this.#odds(0.3) && { 'cache-control': r.pick(['max-age=1', 'max-age=0, stale-while-revalidate=5', 'no-cache', 'no-store']) }),
            ...(this.#odds(0.3) && { vary: 'x-lang' }),
            ...(r.odds(this.calm ? 0.4 : 0.05) && { 'set-cookie': 'app=1; Path=/inner/a; Domain=inner.test' }),
            'x-length': req.headers['content-length'] ?? '',
            refresh: '9; url=/inner/a',
        };
    }

    #noteMirrored(id) {
        if (this.mirrored.size === MIRRORED_MAX) this.mirrored.clear();
        this.mirrored.add(id);
    }

    #upgrade(upstream, req, socket) {
        checkUpstreamRequest(upstream, req);
        if (req.headers['sec-websocket-protocol'] === 'messages') return this.#echoMessages(req, socket);
        socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n');
        this.#echo(socket);
    }

    #echoMessages(req, socket) {
        new WebSocketServer({ noServer: true }).handleUpgrade(req, socket, Buffer.alloc(0), (ws) => ws.on('error', ignore).on('message', (data) => ws.send(data)));
        if (this.#odds(0.2)) setTimeout(() => socket.destroy(), this.#r.below(100));
    }

    #echo(socket) {
        socket.on('error', ignore).pipe(socket);
        if (this.#odds(0.2)) setTimeout(() => socket.destroy(), this.#r.below(100));
    }

    // Every name has the address 127.0.0.1, and SRV records that change with each lookup. replicas.test
    // sometimes has a second address, where nothing listens.
    async #serveDns(ports, deadPort) {
        const TYPE_A = 1, TYPE_SRV = 33;
        const srv = (port) => [0, 0, 0, 1, port >> 8, port & 255, 1, ...Buffer.from('a'), 4, ...Buffer.from('test'), 0];
        const socket = dgram.createSocket('udp4').on('message', (query, from) => {
            const end = query.indexOf(0, 12) + 5;
            const type = query[end - 3];
            const listed = [...ports.filter(() => !this.#odds(0.3)), ...(this.#odds(0.7) ? [deadPort] : [])];
            const hosts = query.includes('replicas') && this.#odds(0.5) ? [1, 2] : [1];
            const records = { [TYPE_SRV]: listed.map(srv), [TYPE_A]: hosts.map((host) => [127, 0, 0, host]) }[type] ?? [];
            const header = [query[0], query[1], 0x81, 0x80, 0, 1, 0, records.length, 0, 0, 0, 0];
            const answers = records.flatMap((data) => [0xc0, 12, 0, type, 0, 1, 0, 0, 0, 1, 0, data.length, ...data]);
            socket.send(Buffer.from([...header, ...query.subarray(12, end), ...answers]), from.port, from.address);
        });
        await once(socket.bind(0, HOST), 'listening');
        return socket.address().port;
    }
}
