// Runs dgate-cli as its users do. It only ever speaks to the server that is named here: the default one may be somebody's.
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { BIN } from './gateway.mjs';

export const CLI = join(BIN, 'dgate-cli');

// Words of a command line; '…' and "…" keep spaces.
export const words = (line) => [...line.matchAll(/(?:[^\s'"]|'[^']*'|"[^"]*")+/g)].map(([word]) => word.replace(/'([^']*)'|"([^"]*)"/g, '$1$2'));

// An answer that takes a second gets a line meanwhile, which is wiped from the terminal afterwards: only `written` has it.
const WIPE = '\r\x1b[K';
const withoutProgress = (text) => text.split(WIPE).filter((part, i) => i === 0 || !/^[^\n]*, \d+ s$/.test(part)).join('');

// {stdout, stderr, status}. options: home (a folder), env, input (text for standard input), cwd, terminal: as typed in one,
// with all that is shown there in stdout, and each line of input typed when the next question has come (and beforeAnswer() is
// done).
export function cli(url, args, { home = '/nonexistent', env = {}, input = '', cwd, terminal = false, beforeAnswer } = {}) {
    const list = typeof args === 'string' ? words(args) : args;
    const quoted = [CLI, ...list].map((word) => `'${word.replace(/'/g, `'\\''`)}'`).join(' ');
    const [file, ...rest] = terminal ? ['script', '-qec', quoted, '/dev/null'] : [CLI, ...list];
    return new Promise((done, fail) => {
        const child = spawn(file, rest, {
            cwd,
            env: { PATH: process.env.PATH, HOME: home, TERM: 'xterm', NO_COLOR: '1', DGATE_ADMIN_API: url, ...env },
        });
        const out = { stdout: '', stderr: '' };
        for (const name of ['stdout', 'stderr']) child[name].setEncoding('utf8').on('data', (chunk) => (out[name] += chunk));
        child.on('error', fail);
        child.on('close', (status) => done({ ...out, stdout: withoutProgress(out.stdout), written: out.stdout, status }));
        child.stdin.on('error', () => {}); // it may end without reading
        if (!terminal) return child.stdin.end(input);
        const lines = input.split('\n').slice(0, -1);
        let answered = 0;
        child.stdout.on('data', async () => {
            if (lines.length === 0 || !/[:\]] $/.test(out.stdout.slice(answered))) return;
            answered = out.stdout.length;
            const line = lines.shift();
            await beforeAnswer?.();
            child.stdin.write(`${line}\n`);
        });
    });
}
