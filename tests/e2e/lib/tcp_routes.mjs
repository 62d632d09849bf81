// Fixtures for TCP routes: a gateway that may bind the test ports, upstreams, and clients.
import { once } from 'node:events';
import net from 'node:net';
import { freePort, Gateway, until } from './gateway.mjs';
import { LISTENER_PORTS } from './listeners.mjs';
import { Raw } from './raw.mjs';

export const tcpConfig = (config = {}) => ({ workers: 1, ...config, proxy: { listener_ports: LISTENER_PORTS, access_log: 'json', ...config.proxy } });
export const startTcpGateway = (config) => new Gateway(tcpConfig(config)).start();

/** Creates a listener for the default namespace, and resolves to its port once it accepts. */
export async function addListener(gateway, name, more = {}) {
    const port = await freePort();
    await gateway.put('listener', { name, port, protocol: 'tcp', namespaces: ['default'], ...more });
    await until(`port ${port} is open`, async () => {
        const probe = await Raw.connect(port);
        probe.socket.end();
        return probe.end();
    });
    return port;
}

/** Creates a listener, a service and a route of one name. */
export async function expose(gateway, name, service, route = {}, listener = {}) {
    const port = await addListener(gateway, name, listener);
    await gateway.put('service', { name, ...service });
    await gateway.put('route', { name, listeners: [name], service: name, ...route });
    return port;
}

/** Listens on a free port, or on `where`. Neither the server nor its sockets keep the process alive. */
export async function listen(server, where = { port: 0, host: '127.0.0.1' }) {
    server.sockets = [];
    server.on('connection', (socket) => server.sockets.push(socket.unref().on('error', (error) => (socket.error = error))));
    await once(server.listen(where).unref(), 'listening');
    return Object.assign(server, { url: `tcp://127.0.0.1:${server.address().port}` });
}

/** A server that sends its name, and then echoes. */
export const greeter = (name, where) => listen(net.createServer({ allowHalfOpen: true }, (socket) => socket.write(`${name}\n`, () => socket.pipe(socket))), where);

/** Resolves to the first line that a new connection gets, or null if it is closed first. */
export async function greeting(port) {
    const client = await Raw.connect(port).catch((error) => (error.code === 'ECONNRESET' ? null : Promise.reject(error)));
    await client?.wait('a line or the end', () => client.text.includes('\n') || client.ended || client.closed);
    client?.close();
    return client?.text.split('\n')[0] || null;
}

/** Waits for the first line of the access log that has these values. */
export function accessLine(gateway, wanted) {
    const lines = () => gateway.log.split('\n').slice(0, -1).filter((line) => line.startsWith('{')).map((line) => JSON.parse(line));
    return until(`an access log line with ${JSON.stringify(wanted)}`, () => lines().find((line) => Object.entries(wanted).every(([key, value]) => line[key] === value)));
}
