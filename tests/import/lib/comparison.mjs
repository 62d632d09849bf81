// Runs one source file on its own server and, imported, on DGate. They take turns on the same ports.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import YAML from 'yaml';
import { dgate } from '../../e2e/lib/dgate.mjs';
import { SERVER, until } from '../../e2e/lib/gateway.mjs';
import { Caddy } from './caddy.mjs';
import { differencesOf } from './differences.mjs';
import { Nginx } from './nginx.mjs';
import { pathsOf, requestsOf, sendAll } from './requests.mjs';
import { CERT, HASH, KEY, World } from './world.mjs';

/** Test files use this value for each credential. */
const CREDENTIAL = 'test-credential';
const START_MS = 120_000;

/** These gaps are the source's too, or else a request would leak. */
const SOURCE_GAP = /reaches the same path of the|reaches the \w+ without this/;

/** Returns the output of "check --strict" if it has more than such warnings. */
function problemOf({ status, stdout, stderr }) {
    const findings = (stderr + stdout).split('\n').filter((line) => /^\S+ (warn|error) /.test(line) && !line.includes('--strict allows none'));
    return status === 0 || (findings.length > 0 && findings.every((line) => line.includes(' warn ') && SOURCE_GAP.test(line))) ? undefined : stderr + stdout;
}

function environmentOf(yaml) {
    const names = [...yaml.matchAll(/\$\{(\w+)\}/g)].map(([, name]) => name);
    return Object.fromEntries(names.map((name) => [name, name.includes('HASH') ? HASH : CREDENTIAL]));
}

export class Comparison {
    world = new World();

    async load(file) {
        this.peer = new (file.endsWith('.conf') ? Nginx : Caddy)(this.world, file);
        await this.world.start(pathsOf(this.world).all);
        this.requests = requestsOf(this.world);
    }

    async #responsesOf([program, ...args], ready, requests, env = {}) {
        const { dir } = this.world;
        const child = spawn(program, args, { cwd: dir, env: { PATH: process.env.PATH, HOME: dir, ...env } });
        const closed = once(child, 'close');
        let log = '';
        for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (log += chunk));
        try {
            await until(`${program} starts`, () => ready.test(log) || child.exitCode !== null, START_MS);
            if (child.exitCode !== null) throw new Error(`${program} does not start: ${log}`);
            return await sendAll(requests);
        } finally {
            child.kill('SIGTERM');
            await closed;
        }
    }

    peerResponses(requests) {
        return this.#responsesOf(this.peer.command(), this.peer.ready, requests);
    }

    /** ACME has no route out, so the world's certificate is the default. */
    gatewayResponses(yaml, requests) {
        const config = YAML.parseDocument(`${yaml}workers: 1\nstorage: { dir: data-${process.hrtime.bigint()} }\n`);
        config.setIn(['acme', 'directory'], 'https://127.0.0.1:9/directory');
        if (this.peer.format === 'caddy' || yaml.includes('acme: false')) config.setIn(['proxy', 'tls'], { cert_file: CERT, key_file: KEY });
        const file = this.world.write('run.yaml', config.toString({ lineWidth: 0 }));
        return this.#responsesOf([SERVER, '-c', file], /\bready\b/, requests, environmentOf(yaml));
    }

    /** Returns the result of the import, any problem of "check --strict", and the differences. */
    async run() {
        const { world, peer, requests } = this;
        world.write('input', peer.source());
        const { status, stdout: yaml, stderr: report } = await dgate(world.dir, ['import', peer.format, 'input']);
        if (status > 1) throw new Error(report);
        const check = await dgate(world.dir, ['check', '--strict', '-c', world.write('dgate.yaml', yaml)], { env: environmentOf(yaml) });
        const expected = await this.peerResponses(requests);
        const actual = await this.gatewayResponses(yaml, requests);
        const differences = differencesOf(requests, [expected, actual], world, peer.format === 'caddy');
        return { status, yaml, report, problem: problemOf(check), differences, actual };
    }
}

export async function withComparison(file, use) {
    const comparison = new Comparison();
    try {
        await comparison.load(file);
        return await use(comparison);
    } finally {
        comparison.world.stop();
    }
}
