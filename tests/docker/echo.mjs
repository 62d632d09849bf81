// The application of the test containers. It is also an auth service, which admits the cookie "ok".
import http from 'node:http';
import { hostname } from 'node:os';

function respond(request, response) {
    const { url, headers, socket } = request;
    if (headers['x-forwarded-uri'] !== undefined) response.writeHead(headers.cookie === 'ok' ? 200 : 401, { 'X-Forwarded-User': 'ada' });
    response.end(JSON.stringify({ container: hostname(), port: socket.localPort, url, headers }));
}

const servers = (process.env.PORTS ?? '80').split(',').map((port) =>
    http.createServer((request, response) => setTimeout(respond, request.method === 'POST' ? 20 : 0, request.resume(), response)).listen(port));

process.on('SIGTERM', () => {
    const close = () => servers.forEach((server) => server.close());
    if (process.env.DRAIN_MS) setTimeout(close, Number(process.env.DRAIN_MS));
    else close();
});
