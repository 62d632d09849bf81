// The application of the test containers. It is also an auth service, which admits the cookie "ok".
import http from 'node:http';
import { hostname } from 'node:os';

const QUIET_MS = 1000;
let drain;

function respond(request, response) {
    const { url, headers, socket } = request;
    drain?.refresh();
    if (headers['x-forwarded-uri'] !== undefined) response.writeHead(headers.cookie === 'ok' ? 200 : 401, { 'X-Forwarded-User': 'ada' });
    response.end(JSON.stringify({ container: hostname(), port: socket.localPort, url, headers }));
}

const servers = (process.env.PORTS ?? '80').split(',').map((port) =>
    http.createServer((request, response) => setTimeout(respond, request.method === 'POST' ? 20 : 0, request.resume(), response)).listen(port));

// Docker reports the signal after sending it, so a connection that closed at once could have a request on its way.
process.on('SIGTERM', () => {
    drain = setTimeout(() => servers.forEach((server) => server.close()), QUIET_MS);
});
