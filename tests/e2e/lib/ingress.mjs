// Ingresses, Modules and Policies for tests, and a backend that responds with the request that it gets.
import http from 'node:http';
import https from 'node:https';
import { object } from './kubernetes.mjs';

// paths maps a path to a Service, or to [Service, pathType]. Annotations without a prefix get that of ingress-nginx.
export function ingress(path, host, paths, annotations = {}, spec = {}) {
    const list = Object.entries(paths).map(([text, target]) => {
        const [name, pathType = 'Prefix'] = [target].flat();
        return { path: text, pathType, backend: { service: { name, port: { number: 80 } } } };
    });
    const prefixed = Object.entries(annotations).map(([key, value]) => [key.includes('/') ? key : `nginx.ingress.kubernetes.io/${key}`, value]);
    return object('networking.k8s.io/v1', 'Ingress', path, {
        metadata: { annotations: Object.fromEntries(prefixed) },
        spec: { ingressClassName: 'dgate', ...(list.length > 0 && { rules: [{ host, http: { paths: list } }] }), ...spec },
    });
}

export const moduleObject = (path, spec) => object('dgate.io/v1alpha1', 'Module', path, { spec });
export const policy = (path, spec) => object('dgate.io/v1alpha1', 'Policy', path, { spec });
export const filter = (kind, name) => ({ type: 'ExtensionRef', extensionRef: { group: 'dgate.io', kind, name } });

// Responds with { backend, url, headers, client }. With tls, it is an HTTPS server. The path /auth is an auth service.
export async function echoServer(backend, tls) {
    const respond = (request, response) => {
        request.resume();
        if (request.url === '/auth') {
            response.writeHead(request.headers.cookie === 'session=ada' ? 200 : 401, { 'X-User': 'ada', Authorization: 'Bearer from-auth' });
        }
        const client = request.socket.getPeerCertificate?.().subject?.CN;
        response.end(JSON.stringify({ backend, url: request.url, headers: request.headers, client }));
    };
    const server = tls ? https.createServer(tls, respond) : http.createServer(respond);
    server.keepAliveTimeout = 0;
    await new Promise((done) => server.listen(0, '127.0.0.1', done));
    return { port: server.address().port, close: () => server.close().closeAllConnections() };
}
