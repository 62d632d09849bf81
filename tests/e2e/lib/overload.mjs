// Upstreams that are slow, silent or of a fixed capacity, and a gateway with few file descriptors.
import { once } from 'node:events';
import net from 'node:net';
import { SERVER } from './gateway.mjs';

// Gateway options that set the open file limit.
export const withFiles = (count) => ({ command: ['prlimit', `--nofile=${count}`, SERVER] });

// Accepts connections and never responds.
export async function silentServer() {
    const sockets = new Set();
    const server = net.createServer((socket) => {
        sockets.add(socket.on('error', () => {}).on('close', () => sockets.delete(socket)).resume());
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const drop = () => sockets.forEach((socket) => socket.destroy());
    return { url: `http://127.0.0.1:${server.address().port}`, sockets, drop, close: () => (server.close(), drop()) };
}

// A FIFO queue in front of pool.threads threads, which also work for clients that have gone. pool.workedMs is
// the time that the served requests took: on a busy machine, timers are late.
export function threadPool(threads, workMs) {
    const queue = [];
    let busy = 0;
    function next() {
        while (busy < pool.threads && queue.length > 0) {
            const response = queue.shift();
            const began = performance.now();
            busy++;
            setTimeout(() => {
                response.end('ok');
                pool.served++;
                pool.workedMs += performance.now() - began;
                busy--;
                next();
            }, workMs);
        }
    }
    const pool = { threads, served: 0, workedMs: 0, handler: (request, response) => (queue.push(response), next()) };
    return pool;
}

// A namespace that serves the host NAME.example.
export async function addNamespace(gateway, name) {
    await gateway.put('namespace', { name });
    await gateway.put('domain', { name, namespace: name, patterns: [`${name}.example`] });
}

// A service, and a route to it for /NAME/**.
export async function addService(gateway, service, route = {}) {
    const { name, namespace } = service;
    await gateway.put('service', service);
    await gateway.put('route', { name, namespace, paths: [`/${name}/**`], methods: ['*'], service: name, ...route });
}
