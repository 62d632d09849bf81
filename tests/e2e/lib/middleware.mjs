// A gateway with an upstream and a folder, for the tests of middleware.
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import http2 from 'node:http2';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { WebSocketServer } from 'ws';
import { Gateway, until } from './gateway.mjs';
import { Site } from './static_site.mjs';

export const LARGE = randomBytes(9 << 20);
export const digest = (bytes) => createHash('sha1').update(bytes).digest('hex');

// Returns a module whose middleware has that body.
export const middleware = (code, before = '') => `import { middleware } from "dgate"; ${before}
    export default middleware(async (request, next, ctx) => { ${code} });`;

export class Bench {
    site = new Site({ 'www/file': 'file', 'www/large': LARGE, 'www/a.html': '<b>old</b>', 'www/a.json': '{"a":1,"secret":2}', 'www/a.txt': '{"a":1,"secret":2}', 'www/a.bin': '{"a":1,"secret":2}' });
    requests = 0; // that the upstream has got
    open = new Set(); // its responses that have not ended
    #count = 0;
    #modules = new Map();
    #upstream = http.createServer((req, res) => this.#respond(req, res).catch(() => res.destroy()));
    #grpc = http2.createServer((req, res) => {
        res.addTrailers({ 'grpc-status': '0', 'x-call': req.headers['x-call'] ?? '' });
        req.pipe(res.writeHead(200, { 'content-type': 'application/grpc' }));
    });

    // The last segment of the path selects the response.
    async #respond(req, res) {
        const body = await buffer(req);
        const how = req.url.split('?')[0].split('/').pop();
        const number = ++this.requests;
        this.open.add(res.on('close', () => this.open.delete(res)));
        if (how === 'hang') return;
        if (how === 'events') return res.writeHead(200, { 'Content-Type': 'text/event-stream' }).write('data: 1\n\n');
        if (how === 'usage') return res.writeHead(200, { 'Content-Type': 'text/event-stream' }).end('data: {"usage":{}}\n\ndata: 1\n\n');
        if (how === 'large') return res.end(LARGE);
        if (how === 'gzip') return res.writeHead(200, { 'Content-Encoding': 'gzip', ETag: '"1"' }).end(gzipSync('text'));
        if (how === 'broken') return res.write('start', () => res.destroy());
        if (how === 'tagged') {
            const status = req.headers['if-none-match'] ? 304 : req.headers.range ? 206 : 200;
            return res.writeHead(status, { ETag: '"1"', 'Cache-Control': 'public, max-age=600' }).end(status === 206 ? 'wh' : 'whole');
        }
        if (how === 'a.html') {
            const { range } = req.headers;
            if (range === 'bytes=10-') return res.writeHead(416, { 'Content-Range': 'bytes */10' }).end();
            const type = range?.includes(',') ? 'multipart/byteranges; boundary=x' : req.headers['x-type'] ?? 'text/html; charset=utf-8';
            return res.writeHead(range ? 206 : 200, { 'Content-Type': type, 'Cache-Control': 'public, max-age=600' }).end(range ? 'old' : '<b>old</b>');
        }
        if (how === 'failed') return res.writeHead(502, { 'Content-Type': 'application/json' }).end('{"code":"upstream_connect_failed"}');
        if (how === 'moved') return res.writeHead(301, { Location: `${req.url}/` }).end();
        if (how === 'untyped') {
            res.writeHead(200, { 'WWW-Authenticate': ['Negotiate', 'Basic'], 'X-Target': req.url }).addTrailers({ 'X-Sum': '1' });
            return res.end('<html>');
        }
        if (how === 'file') return res.end(`upstream ${req.headers['x-in'] ?? ''} ${body}`);
        res.writeHead(200, how === 'cached' ? { 'Cache-Control': 'public, max-age=600' } : { 'Set-Cookie': ['a=1', 'b=2'], 'X-Internal': '1' });
        res.end(JSON.stringify({ number, method: req.method, url: req.url, headers: req.headers, body: body.length > 1000 ? digest(body) : String(body) }));
    }

    async start() {
        await Promise.all([this.#upstream, this.#grpc].map((server) => once(server.listen(0, '127.0.0.1'), 'listening')));
        new WebSocketServer({ server: this.#upstream }).on('connection', (socket) => socket.on('message', (data) => socket.send(`echo ${data}`)));
        const proxy = { enable_h2c: true, trusted_proxies: ['127.0.0.2'], static_dirs: [`*:${this.site.path('www')}`], access_log: 'json', access_log_file: this.site.path('access.log') };
        this.gateway = await new Gateway({ workers: 1, proxy }).start();
        this.upstreamUrl = `http://127.0.0.1:${this.#upstream.address().port}`;
        await this.gateway.put('service', { name: 'up', urls: [this.upstreamUrl] });
        await this.gateway.put('service', { name: 'paths', urls: [this.upstreamUrl], rewriteRedirects: 'paths' });
        await this.gateway.put('service', { name: 'dead', urls: ['http://127.0.0.1:1'] });
        await this.gateway.put('service', { name: 'grpc', urls: [`h2c://127.0.0.1:${this.#grpc.address().port}`] });
        return this;
    }

    async stop() {
        await this.gateway?.remove();
        this.#upstream.closeAllConnections();
        this.#upstream.close();
        this.#grpc.close();
        this.site.remove();
    }

    // Returns the name of a module with that source.
    async module(source) {
        if (!this.#modules.has(source)) this.#modules.set(source, (await this.gateway.module(`m${++this.#count}`, source, { moduleType: 'javascript', moduleApi: 'dgate1' })).name);
        return this.#modules.get(source);
    }

    // Returns the path prefix of a new route, which is also its name.
    async route(sources, fields = {}) {
        const name = `r${++this.#count}`;
        const modules = [];
        for (const source of [sources].flat()) modules.push(await this.module(source));
        await this.gateway.put('route', { name, paths: [`/${name}/**`], methods: ['*'], service: 'up', modules, ...fields });
        return `/${name}`;
    }

    get folder() {
        return { service: undefined, stripPath: true, policies: { static: { root: this.site.path('www') } } };
    }

    // Returns the lines of the access log for a response.
    async logOf(response) {
        const idOf = (r) => r.headers['x-request-id'];
        const lines = (r) => readFileSync(this.site.path('access.log'), 'utf8').split('\n').filter((line) => line.includes(idOf(r)));
        const later = await this.gateway.proxy('/none');
        await until('the log has both requests', () => lines(later).length > 0 && lines(response).length > 0);
        return lines(response).map((line) => JSON.parse(line));
    }
}
