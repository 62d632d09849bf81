// Runs a real server program, such as HAProxy or Redis, for a test.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import net from 'node:net';
import { until } from './gateway.mjs';

/** Resolves to the function that stops it, once it accepts connections on 127.0.0.1:port. */
export async function startProgram(command, args, port) {
    const env = { ...process.env, PATH: `${process.env.PATH}:/usr/local/sbin:/usr/sbin:/sbin` };
    const child = spawn(command, args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
    const kill = () => child.kill('SIGKILL');
    let output = '';
    let ended = false;
    const closed = new Promise((done) => child.on('close', done)).then(() => (ended = true));
    child.on('error', (error) => (output += `${error.message}: run tools/bootstrap test`));
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk));
    process.once('exit', kill);
    await until(`${command} listens`, async () => {
        if (ended) throw Object.assign(new Error(`${command} ended: ${output}`), { fatal: true });
        const socket = net.connect(port, '127.0.0.1');
        await once(socket, 'connect');
        return socket.destroy();
    });
    return () => {
        kill();
        return closed;
    };
}
