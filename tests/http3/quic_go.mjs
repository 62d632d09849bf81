// Runs the load of quic_go/main.go, which tools/http3 builds.
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { until } from '../e2e/lib/gateway.mjs';

const PROGRAM = resolve(process.env.DGATE_BUILD ?? 'build', 'http3', 'quic_go');

export class QuicGo {
    // flags are the program's: { url, address, ca, c, m, ... }. The totals are { requests, failures, dials }.
    constructor(flags) {
        if (!existsSync(PROGRAM)) throw new Error(`${PROGRAM} is missing: "tools/http3 client" builds it`);
        const env = { ...process.env, QUIC_GO_DISABLE_RECEIVE_BUFFER_WARNING: 'true' };
        this.child = spawn(PROGRAM, Object.entries(flags).map(([name, value]) => `-${name}=${value}`), { env, stdio: ['pipe', 'pipe', 'inherit'] });
        this.child.stdin.on('error', () => {}); // it may have ended
        this.waiting = [];
        const lines = createInterface(this.child.stdout).on('line', (line) => {
            this.last = JSON.parse(line);
            this.waiting.shift()?.(this.last);
        });
        // The last totals.
        this.ended = new Promise((done) => lines.on('close', () => done(this.last)));
    }

    totals() {
        this.child.stdin.write('\n');
        return Promise.race([new Promise((done) => this.waiting.push(done)), this.ended]);
    }

    // Waits until that many more requests have succeeded.
    async more(count) {
        const goal = (await this.totals()).requests + count;
        await until(`${count} more requests succeed`, async () => (await this.totals()).requests >= goal, 60000, 5)
            .catch((error) => Promise.reject(new Error(`${error.message}: ${JSON.stringify(this.last)}`)));
    }

    // Lets the running requests end, and returns the totals.
    stop() {
        this.child.stdin.end();
        return this.ended;
    }
}
