// An HTTP/3 client on aioquic, shaped like that of node:http2. One Python process serves all sessions.
import { spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { createInterface } from 'node:readline';
import { Duplex } from 'node:stream';
import { fileURLToPath } from 'node:url';

// Error codes of QUIC (RFC 9000 section 20.1) and HTTP/3 (RFC 9114 section 8.1).
export const CODE = {
    CONNECTION_REFUSED: 0x2, INVALID_TOKEN: 0xb, NO_ERROR: 0x100, INTERNAL_ERROR: 0x102, FRAME_UNEXPECTED: 0x105, FRAME_ERROR: 0x106,
    EXCESSIVE_LOAD: 0x107, REQUEST_REJECTED: 0x10b, REQUEST_CANCELLED: 0x10c, REQUEST_INCOMPLETE: 0x10d, MESSAGE_ERROR: 0x10e, QPACK_DECOMPRESSION_FAILED: 0x200,
};
export const alertCode = (alert) => 0x100 + alert;

const receivers = new Map(); // by connection number
let bridge;
let serial = 0;

function send(message) {
    if (bridge === undefined) {
        bridge = spawn('/usr/bin/python3', [fileURLToPath(new URL('client.py', import.meta.url))], { stdio: ['pipe', 'pipe', 'inherit'] });
        bridge.on('exit', (code) => {
            console.error(`client.py exited with status ${code}`);
            process.exit(1);
        });
        createInterface(bridge.stdout).on('line', (line) => {
            const event = JSON.parse(line);
            receivers.get(event.connection)?.(event);
        });
        for (const handle of [bridge, bridge.stdin]) handle.unref();
    }
    bridge.stdin.write(`${JSON.stringify(message)}\n`);
}

// The process stays alive only while an event is expected.
function setReceiver(number, receiver) {
    if (receiver) receivers.set(number, receiver);
    else receivers.delete(number);
    bridge.stdout[receivers.size > 0 ? 'ref' : 'unref']();
}

const pairsOf = (headers) => (Array.isArray(headers) ? headers : Object.entries(headers)).map(([name, value]) => [name, String(value)]);

function objectOf(pairs) {
    const headers = {};
    for (const [name, value] of pairs) {
        if (name === 'set-cookie') headers[name] = [...headers[name] ?? [], value];
        else headers[name] = name === ':status' ? Number(value) : name in headers ? `${headers[name]}, ${value}` : value;
    }
    return headers;
}

// Events: headers (1xx), response, trailers and stop (STOP_SENDING). rstCode is set if the server or the connection's end aborted it.
class Stream extends Duplex {
    #hasResponse = false;
    #isPaused = false;
    #hasEnded = false;
    #hasSentEnd = false;

    constructor(session, id) {
        super();
        Object.assign(this, { session, id });
    }

    command(command, members) {
        this.#hasSentEnd ||= members.end === true || command === 'reset';
        this.session.command(command, { stream: this.id, ...members });
    }

    sendTrailers(headers) {
        this.command('headers', { headers: pairsOf(headers), end: true });
    }

    _write(chunk, encoding, done) {
        this.command('data', { data: chunk.toString('base64') });
        done();
    }

    _final(done) {
        if (!this.#hasSentEnd) this.command('data', { data: '', end: true });
        done();
    }

    #setPaused(paused) {
        if (paused !== this.#isPaused) this.command('pause', { paused });
        this.#isPaused = paused;
    }

    _read() {
        this.#setPaused(false);
    }

    _destroy(error, done) {
        if (!this.#hasSentEnd) this.command('reset', { code: CODE.REQUEST_CANCELLED });
        if (!this.#hasEnded) this.command('stop', { code: CODE.REQUEST_CANCELLED });
        done(error);
    }

    abort(code) {
        if (this.#hasEnded) return;
        this.#hasEnded = true;
        this.rstCode = code;
        this.destroy(Object.assign(new Error(`the stream was aborted with ${code}`), { code }));
    }

    receive({ event, headers, data, code, isCut }) {
        if (event === 'headers') {
            const head = objectOf(headers);
            this.emit(this.#hasResponse ? 'trailers' : head[':status'] < 200 ? 'headers' : 'response', head);
            this.#hasResponse ||= head[':status'] >= 200;
        } else if (event === 'data' && !this.push(Buffer.from(data, 'base64'))) this.#setPaused(true);
        else if (event === 'reset' || isCut) this.abort(code ?? 'a truncated frame');
        else if (event === 'stop') this.emit('stop', code);
        else if (event === 'end') {
            this.#hasEnded = true;
            this.push(null);
        }
    }
}

// Events: connect, settings, ticket, goaway and close. ended resolves with the error code of the close.
class Session extends EventEmitter {
    closed = false; // it takes no new requests
    destroyed = false;
    goaways = [];
    #number = ++serial;
    #streams = new Map();
    #nextId = 0;

    constructor(options) {
        super();
        this.authority = `${options.servername || '127.0.0.1'}:${options.port}`;
        this.ended = once(this, 'close').then(([{ code, reason }]) => (reason === 'Idle timeout' ? 'idle' : code));
        this.command('connect', { host: '127.0.0.1', ...options });
        setReceiver(this.#number, (message) => this.#receive(message));
    }

    command(command, members) {
        send({ connection: this.#number, command, ...members });
    }

    #receive(message) {
        if (message.stream !== undefined) return this.#streams.get(message.stream)?.receive(message);
        if (message.event === 'goaway') this.goaways.push(message.id);
        if (message.event === 'connect') this.handshake = message;
        if (message.event === 'settings') this.settings = message.values;
        if (message.event === 'ticket') this.ticket = message;
        this.closed ||= message.event === 'goaway' || message.event === 'close';
        if (message.event === 'close') {
            this.destroyed = true;
            setReceiver(this.#number);
            for (const stream of this.#streams.values()) stream.abort(message.code || 'a closed connection');
        }
        this.emit(message.event, message);
    }

    // A stream on which nothing has been sent.
    open() {
        const stream = new Stream(this, this.#nextId);
        this.#nextId += 4;
        this.#streams.set(stream.id, stream.on('close', () => this.#streams.delete(stream.id)));
        if (this.destroyed) process.nextTick(() => stream.abort('a closed connection'));
        return stream;
    }

    // A list of pairs is sent as it is. An object gets the missing pseudo-headers.
    request(headers, { endStream = false } = {}) {
        const stream = this.open();
        const all = Array.isArray(headers) ? headers : { ':method': 'GET', ':scheme': 'https', ':authority': this.authority, ':path': '/', ...headers };
        stream.command('headers', { headers: pairsOf(all), end: endStream });
        return stream;
    }

    fetch(path, { method = 'GET', headers, body } = {}) {
        const stream = this.request({ ':method': method, ':path': path, ...headers }, { endStream: body === undefined });
        return responseOf(stream.end(body));
    }

    destroy() {
        this.closed = true;
        this.command('close');
    }
}

// options: port, host, local, servername, ca, certFile, keyFile, alpn, cipher, ticket (the name of a slot), token, idleSeconds, window.
export const connect = (options) => new Session(options);

// Resolves with the whole response, or rejects with the error code.
export function responseOf(stream) {
    const response = { interim: [] };
    const chunks = [];
    stream.on('headers', (headers) => response.interim.push(headers));
    stream.on('response', (headers) => Object.assign(response, { status: headers[':status'], headers }));
    stream.on('trailers', (trailers) => Object.assign(response, { trailers }));
    stream.on('data', (chunk) => chunks.push(chunk));
    return new Promise((done, fail) => stream.on('error', fail).on('end', () => {
        const bytes = Buffer.concat(chunks);
        done({ ...response, bytes, text: bytes.toString(), get json() { return JSON.parse(bytes); } });
    }));
}

// Resolves with the first datagram of a new connection, which is not sent.
export function initialDatagram(options) {
    const number = ++serial;
    send({ connection: number, command: 'initial', host: '127.0.0.1', port: 0, ...options });
    return new Promise((done) => setReceiver(number, ({ data }) => {
        setReceiver(number);
        done(Buffer.from(data, 'base64'));
    }));
}
