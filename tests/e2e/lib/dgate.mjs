// Runs the dgate command as a user would.
import { execFile, spawn } from 'node:child_process';
import { join } from 'node:path';
import { BIN, request, until } from './gateway.mjs';

export const DGATE = join(BIN, 'dgate');
const environment = (env) => ({ PATH: process.env.PATH, ASAN_OPTIONS: process.env.ASAN_OPTIONS, HOME: '/nonexistent', NO_COLOR: '1', ...env });

/** Resolves to {status, stdout, stderr}. The other options are those of execFile(). */
export const dgate = (cwd, args, { env, program = DGATE, ...options } = {}) => new Promise((done) => {
    execFile(program, args, { cwd, env: environment(env), ...options }, (error, stdout, stderr) => done({ status: error?.code ?? 0, stdout, stderr }));
});

export const FREE_PORTS = ['--port', '0', '--tls-port', '0', '--admin-port', '0'];

/** Starts "dgate dev", by default on free ports, and stops it after the test t. Resolves once it watches. */
export async function startDev(t, cwd, args = FREE_PORTS, env = {}) {
    const child = spawn(DGATE, ['dev', ...args], { cwd, env: environment(env) });
    const dev = { child, output: '', exited: new Promise((done) => child.on('close', done)) };
    t.after(() => child.kill('SIGTERM') && dev.exited);
    for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', (chunk) => (dev.output += chunk));
    dev.printed = (pattern, from = 0) => until(`dgate dev prints ${pattern}`, () => pattern.exec(dev.output.slice(from)), 60000)
        .catch((error) => Promise.reject(new Error(`${error.message}\n${dev.output}`)));
    /** Runs change, and resolves to the output up to the status line that follows. */
    dev.save = async (change) => {
        const from = dev.output.length;
        await change();
        await dev.printed(/(saved|deleted): .*\n/, from);
        return dev.output.slice(from);
    };
    dev.url = (label) => [...dev.output.matchAll(new RegExp(`${label}://[\\d.:]+`, 'g'))].at(-1)[0].split(' ').at(-1);
    dev.get = (path, options) => request(dev.url('gateway +http') + path, options);
    await dev.printed(/watching for changes/);
    return dev;
}
