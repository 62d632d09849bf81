// Bulk transfers: large downloads, TCP streams and files, which share a worker's pipe and buffer. Each
// body is its own range of random bytes, so a misplaced byte shows in an aborted transfer too.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { rmSync, truncateSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import { join } from 'node:path';
import { fault } from './ledger.mjs';
import { dribble, ignore, random } from './random.mjs';

export const BULK_KINDS = ['download', 'stream', 'file'];

const HOST = '127.0.0.1';
const HANG_MS = 25000;
const SIZES = [150000, 150000, 700000, 700000, 6000000]; // the last exceeds the socket buffers
const noise = randomBytes(8e6);

// A name is "OFFSET-SIZE-SERIAL".
function bodyOf(name) {
    const [offset, size] = name.split('-').map(Number);
    return noise.subarray(offset, offset + size);
}

export class Bulk {
    #world;
    #agents = { http: new http.Agent({ keepAlive: true }), https: new https.Agent({ keepAlive: true }) };
    #serial = 0;

    async start(world) {
        const r = random(3);
        const upstream = http.createServer((req, res) => {
            const body = bodyOf(req.url.slice(1));
            dribble(r, res.on('error', ignore).writeHead(200, { 'content-length': body.length }), body, 0.1, () => req.socket.destroy());
        });
        await once(upstream.listen(0, HOST), 'listening');
        const route = { methods: ['GET'], stripPath: true, skipModules: ['shared', 'middleware'] };
        await world.put('service/bulk', { urls: [`http://${HOST}:${upstream.address().port}`], failTimeout: '300ms' });
        await world.put('route/bulk-download', { ...route, paths: ['/bulk-download/**'], service: 'bulk' });
        await world.put('route/bulk-file', { ...route, paths: ['/bulk-file/**'], policies: { static: { root: world.files } } });
        this.#world = world;
        return this;
    }

    closeConnections() {
        for (const agent of Object.values(this.#agents)) agent.destroy();
    }

    // Resolves to "whole", "aborted" or "rejected".
    transfer(r, kind) {
        const name = `${r.below(2e6)}-${r.pick(SIZES)}-${++this.#serial}`;
        if (kind === 'download') return this.#get(r, kind, name, ignore);
        return kind === 'file' ? this.#file(r, name) : this.#stream(r, name);
    }

    async #file(r, name) {
        const path = join(this.#world.files, name);
        writeFileSync(path, bodyOf(name));
        const outcome = await this.#get(r, 'file', name, () => r.odds(0.4) && truncateSync(path, r.below(bodyOf(name).length)));
        rmSync(path);
        return outcome;
    }

    async #get(r, kind, name, onHead) {
        const scheme = r.odds(0.75) ? 'http' : 'https';
        const halfCloses = r.odds(0.15);
        const out = { http, https }[scheme].get(`${scheme}://${HOST}:${this.#world.portOf({}, scheme)}/bulk-${kind}/${name}`, { agent: !halfCloses && this.#agents[scheme], ca: this.#world.ca.cert });
        out.on('error', ignore).on('finish', () => halfCloses && out.socket.end());
        this.#watch(out, kind);
        const [response] = await once(out, 'response').catch(() => []);
        if (response?.statusCode !== 200) {
            out.destroy();
            return 'rejected';
        }
        onHead();
        return this.#compare(r, response, kind, name);
    }

    #stream(r, name) {
        const socket = net.connect(this.#world.ports.tcp, HOST);
        this.#watch(socket, 'stream');
        dribble(r, socket, bodyOf(name), 0.1, () => socket.destroy());
        return this.#compare(r, socket, 'stream', name);
    }

    #watch(connection, kind) {
        connection.setTimeout(HANG_MS, () => {
            fault('a bulk transfer hangs', kind);
            connection.destroy();
        });
    }

    async #compare(r, stream, kind, name) {
        const body = bodyOf(name);
        const leaveAt = r.odds(0.15) ? r.below(body.length) : Infinity;
        let at = 0, wrong;
        stream.on('error', ignore).on('data', (chunk) => {
            if (!chunk.equals(body.subarray(at, at + chunk.length))) {
                const i = chunk.findIndex((byte, j) => byte !== body[at + j]);
                wrong ??= { at: at + i, text: chunk.toString('latin1', i, i + 40) };
            }
            at += chunk.length;
            if (at > leaveAt) stream.destroy();
            if (!r.odds(0.05)) return;
            stream.pause();
            setTimeout(() => stream.resume(), r.below(80));
        });
        await new Promise((done) => stream.on('close', done));
        // A read that overlaps a truncation may return zeros, and the response is then aborted.
        if (wrong && (kind !== 'file' || at >= body.length)) fault('a bulk transfer has wrong bytes', { kind, name, wrong, received: at });
        return at === body.length ? 'whole' : 'aborted';
    }
}
