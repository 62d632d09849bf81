// The clients: HTTP/1.1 and HTTP/2 with and without TLS, HTTP/3, WebSockets and TCP. Unless the
// upstreams are calm, they stall, disconnect and send invalid credentials.
import { readFileSync } from 'node:fs';
import http from 'node:http';
import http2 from 'node:http2';
import https from 'node:https';
import net from 'node:net';
import tls from 'node:tls';
import { WebSocket } from 'ws';
import * as http3 from '../http3/client.mjs';
import { FEATURES, GUARDS, RANGE } from './features.mjs';
import { checkExchange } from './invariants.mjs';
import { count, fault } from './ledger.mjs';
import { SIZES, content, dribble, ignore } from './random.mjs';

const HOST = '127.0.0.1';
// Longer than all stalls and retries of a request, and shorter than the gateway's timeouts.
const HANG_MS = 25000;
// aioquic notices a closed port or a killed worker only by its idle timeout.
const QUIC_IDLE_SECONDS = 4;
// Ways to write /site/admin/FILE below the open prefix /site.
const SPELLINGS = ['/admin/', 'admin%2F', 'admin;v=1/', 'x/..;/admin/', 'x%2F..%2Fadmin/'];

// Over TLS, the HTTP/2 client of Node.js 20 misses a reset that a write meets before earlier data is read. The kernel knows.
function isDisconnected({ localPort } = {}, port) {
    const hex = (number) => number.toString(16).toUpperCase().padStart(4, '0');
    return localPort !== undefined && !new RegExp(`:${hex(localPort)} \\w+:${hex(port)} 01 `).test(readFileSync('/proc/net/tcp', 'utf8'));
}

export class Clients {
    #world;
    #agents = { http: new http.Agent({ keepAlive: true }), https: new https.Agent({ keepAlive: true }) };
    #sessions = new Map(); // the current HTTP/2 or HTTP/3 session by origin and certificate
    #allSessions = new Set();
    #serial = 0;

    constructor(world) {
        this.#world = world;
    }

    closeConnections() {
        for (const connection of [...Object.values(this.#agents), ...this.#allSessions]) connection.destroy();
    }

    // Sends a request to the slot and checks the response. Returns the exchange.
    async exchange(r, slot) {
        const world = this.#world;
        const stored = world.routes.get(slot.name);
        const request = this.#plan(r, slot);
        for (const name of stored.features) FEATURES[name].request?.(request, r, world);
        this.#addBody(r, request);
        for (const name of stored.features) FEATURES[name].sign?.(request, r, world);
        const exchange = { request, route: stored.resource, ...await this.#send(r, request) };
        count(exchange.outcome === 'whole' ? `status ${exchange.response.status}` : exchange.outcome);
        if (request.h3) count(`HTTP/3 ${exchange.outcome}`);
        checkExchange(exchange);
        exchange.succeeded = exchange.outcome === 'whole' && exchange.response.status < 400 && !request.grpc;
        exchange.acted = exchange.succeeded && world.isCurrent(stored) ? this.#actedFeatures(exchange, stored) : [];
        return exchange;
    }

    #actedFeatures(exchange, stored) {
        const features = [...stored.features, ...this.#world.services.get(stored.resource.service)?.features ?? []];
        for (const name of features) FEATURES[name].check?.(exchange, this.#world);
        return features.filter((name) => !FEATURES[name].acted || FEATURES[name].acted(exchange, this.#world));
    }

    // The connection and the credential. A request to an open route may have one for its subrequests
    // or its upstream.
    #connectionTo(r, slot) {
        const world = this.#world;
        const guardOf = (name) => GUARDS[world.routes.get(name)?.features.find((feature) => feature in GUARDS)];
        const guard = guardOf(slot.name) ?? (r.odds(0.5) ? guardOf(slot.next) : GUARDS['auth.key']);
        const scheme = guard?.needsTls || r.odds(0.5) ? 'https' : 'http';
        const request = { slot, scheme, port: world.portOf(slot, scheme) };
        let credential = {};
        if (guard && (world.calm || r.odds(0.85))) {
            const caller = r.pick(world.callers);
            request.caller = caller.name;
            credential = guard.credential(caller, world, request);
        } else if (guard && r.odds(0.6)) credential = guard.invalid(r, world);
        request.formerCaller = credential.formerCaller;
        request.id = `${++this.#serial}.${request.caller ?? 'none'}`;
        request.headers = { 'x-id': request.id, x_who: 'u9', x_user: 'client', ...credential.headers };
        return Object.defineProperty(request, 'certificate', { value: credential.certificate }); // not in reports
    }

    #plan(r, slot) {
        const { calm } = this.#world;
        const request = this.#connectionTo(r, slot);
        request.h3 = this.#world.hasHttp3 && request.scheme === 'https' && r.odds(0.6);
        request.h2 = request.h3 || r.odds(0.5); // both clients have the same interface
        request.method = calm ? 'GET' : r.pick(['GET', 'GET', 'GET', 'GET', 'GET', 'HEAD', 'POST', 'PUT', 'DELETE']);
        request.file = calm || r.odds(0.4) ? `k${r.pick([0, 2])}_5000.txt` : `k${r.below(4)}_${r.pick(SIZES)}.txt`;
        request.spelling = !calm && slot.name === 'site' && r.odds(0.3) ? r.pick(SPELLINGS) : '';
        Object.assign(request.headers, r.some(0.5, { 'accept-encoding': r.pick(['gzip', 'br']) }));
        if (slot.target === undefined) Object.assign(request.headers, r.some(0.3, { origin: 'https://app.test' }));
        if (!calm) Object.assign(request.headers, r.some(0.1, { range: RANGE.header, 'if-none-match': `"${request.file}"`, 'x-lang': 'en' }));
        return request;
    }

    #addBody(r, request) {
        const { headers } = request;
        if (!request.method.startsWith('P')) return;
        if (!request.json) headers['x-body'] = `${request.id}_${r.pick(SIZES)}`;
        const body = request.json ? Buffer.from(JSON.stringify(request.json)) : content(headers['x-body']);
        Object.defineProperty(request, 'body', { value: body });
        headers['content-type'] = request.json ? 'application/json' : 'text/plain';
        Object.assign(headers, r.some(0.5, { 'content-length': body.length }), r.some(0.1, { expect: '100-continue' }));
        request.grpc = !request.json && request.method === 'POST' && r.odds(0.4);
        if (request.grpc) Object.assign(headers, { 'content-type': r.pick(['application/grpc', 'application/grpc-web']), te: 'trailers' }, r.some(0.3, { 'grpc-timeout': '100m' }));
    }

    // No client sends SNI, whatever its Host.
    #tlsOptions({ certificate }) {
        return { servername: '', ca: this.#world.ca.cert, cert: certificate?.cert, key: certificate?.key };
    }

    #session(request) {
        const origin = `${request.scheme}://${HOST}:${request.port}`;
        const key = `${origin} ${request.certificate?.certFile} ${request.h3}`;
        let session = this.#sessions.get(key);
        if (session && !session.closed && !session.destroyed) return session;
        const { certFile, keyFile } = request.certificate ?? {};
        session = request.h3 ? http3.connect({ port: request.port, certFile, keyFile, idleSeconds: QUIC_IDLE_SECONDS }) : http2.connect(origin, this.#tlsOptions(request));
        session.on('error', ignore).on('close', () => this.#allSessions.delete(session));
        if (!request.h3) session.on('connect', (_, socket) => (session.localPort = socket.localPort));
        this.#sessions.set(key, session);
        this.#allSessions.add(session);
        return session;
    }

    #open(request) {
        const { scheme, port, method, detour = '' } = request;
        const headers = { ...request.headers, ...(request.host && { [request.h2 ? ':authority' : 'host']: `${request.host}:${port}` }) };
        const path = `${detour}${request.slot.prefix}/${request.spelling}${request.file}`;
        if (request.h2) return this.#session(request).request({ ':method': method, ':path': path, ...headers }, { endStream: !request.body });
        return { http, https }[scheme].request({ host: HOST, port, method, path, headers, agent: this.#agents[scheme], ...this.#tlsOptions(request) });
    }

    async #send(r, request) {
        const { calm } = this.#world;
        const out = this.#open(request);
        const { session } = out;
        const response = {};
        const chunks = [];
        let hasLeft = false;
        const leave = () => {
            hasLeft = true;
            out.destroy(new Error('left'));
        };
        const timers = !calm && r.odds(0.15) ? [setTimeout(leave, r.below(120))] : [];
        if (request.body) dribble(r, out, request.body, calm ? 0 : 0.08, leave);
        else out.end();

        const outcome = await new Promise((done) => {
            timers.push(setTimeout(() => done(isDisconnected(session, request.port) ? 'disconnected' : 'hung'), HANG_MS));
            out.on('error', () => done('aborted')).on('close', () => response.status ?? done('aborted'));
            out.on('response', (head) => {
                const stream = request.h2 ? out : head;
                Object.assign(response, request.h2 ? { status: head[':status'], headers: head } : { status: head.statusCode, headers: head.headers });
                stream.on('data', (chunk) => {
                    if (chunks.push(chunk) > 8 || calm || !r.odds(0.05)) return;
                    stream.pause();
                    setTimeout(() => stream.resume(), r.below(150));
                });
                const isWhole = () => !hasLeft && (request.h2 ? !out.rstCode && !session.destroyed : stream.complete);
                stream.on('error', ignore).on('close', () => done('aborted')).on('end', () => done(isWhole() ? 'whole' : 'aborted'));
            });
        });
        timers.forEach(clearTimeout);
        if (outcome === 'hung') leave();
        if (outcome === 'disconnected') session.destroy();
        return { outcome, response: { ...response, body: Buffer.concat(chunks) } };
    }

    async webSocket(r, slot) {
        const request = this.#connectionTo(r, slot);
        const { socket, closed } = this.#connect(request);
        const headers = {
            ...request.headers, host: `${HOST}:${request.port}`, connection: 'upgrade', upgrade: 'websocket',
            'sec-websocket-version': 13, 'sec-websocket-key': `${'A'.repeat(22)}==`,
        };
        socket.write(`GET ${slot.prefix}/ws HTTP/1.1\r\n${Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`).join('')}\r\n`);
        const head = await Promise.race([closed, new Promise((done) => socket.once('data', done))]);
        if (!/^HTTP\/1.1 101/.test(head)) return void socket.destroy();
        if (slot.guarded && !request.caller) fault('a request without a credential is served', request);
        await this.#echo(r, socket, closed, 'websocket');
    }

    // Real frames, which modules may read.
    async messages(r, slot) {
        const request = this.#connectionTo(r, slot);
        const { socket, closed } = this.#connect(request);
        const ws = new WebSocket(`ws://${HOST}:${request.port}${slot.prefix}/ws`, 'messages', { headers: request.headers, createConnection: () => socket });
        const unanswered = Array.from({ length: 1 + r.below(5) }, () => content(`${++this.#serial}_${r.pick(SIZES)}`));
        ws.on('error', ignore).on('open', () => {
            if (slot.guarded && !request.caller) fault('a request without a credential is served', request);
            for (const data of unanswered) ws.send(data);
            if (r.odds(0.2)) setTimeout(() => (r.odds(0.5) ? ws.close() : ws.terminate()), r.below(30));
        });
        ws.on('message', (data) => {
            count('message');
            if (unanswered.shift()?.equals(data) !== true) fault('a WebSocket changes or reorders messages', request);
            if (unanswered.length === 0) ws.close(1000);
        });
        await closed;
    }

    async tcp(r) {
        const { socket, closed } = this.#connect({ port: this.#world.ports.tcp });
        await this.#echo(r, socket, closed, 'tcp');
    }

    // TLS with ALPN behind a PROXY header. Only the address in that header can pass the route's guard.
    async tunnel(r) {
        const isAllowed = r.odds(0.8);
        const port = this.#world.ports.tunnel;
        const outer = net.connect(port, HOST).on('error', ignore);
        await new Promise((done) => outer.write(`PROXY TCP4 ${isAllowed ? '192.0.2.7' : '198.51.100.7'} ${HOST} 40000 ${port}\r\n`, done));
        if (outer.destroyed) return;
        const { socket, closed } = this.#connect({ scheme: 'https', port }, { socket: outer, ALPNProtocols: ['other', 'echo'] });
        socket.once('data', () => {
            if (!isAllowed) fault('a denied address gets a tunnel', {});
            if (socket.alpnProtocol !== 'echo') fault('a tunnel has the wrong ALPN protocol', { protocol: socket.alpnProtocol });
        });
        await this.#echo(r, socket, closed, 'tunnel');
    }

    #connect(request, options) {
        const socket = (request.scheme === 'https' ? tls : net).connect({ host: HOST, port: request.port, ...this.#tlsOptions(request), ...options });
        socket.on('error', ignore).setTimeout(HANG_MS, () => {
            fault('a tunnel hangs', { request, route: this.#world.routes.get(request.slot?.name)?.resource });
            socket.destroy();
        });
        return { socket, closed: new Promise((done) => socket.on('close', done)) };
    }

    async #echo(r, socket, closed, kind) {
        const data = content(`${++this.#serial}_${r.pick(SIZES)}`);
        const chunks = [];
        dribble(r, socket.on('data', (chunk) => chunks.push(chunk)), data, 0.2, () => socket.destroy());
        await closed;
        const echoed = Buffer.concat(chunks);
        if (echoed.length > 0) count(kind);
        if (!echoed.equals(data.subarray(0, echoed.length))) fault('a tunnel changes bytes', { kind, sent: data.length, echoed: echoed.length });
    }
}
