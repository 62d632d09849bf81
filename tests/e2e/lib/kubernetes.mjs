// Kubernetes objects for tests, and servers that run as pods against the mock API server.
import http from 'node:http';
import { freePort, Gateway, request, until } from './gateway.mjs';
import { MockApiServer } from './kubernetes_api.mjs';
import { Load } from './load.mjs';

export const CONTROLLER = 'dgate.io/gateway-controller';
const GATEWAY_API = 'gateway.networking.k8s.io/v1';

// --- objects; a name is "NAMESPACE/NAME" ---

export function object(apiVersion, kind, path, members = {}) {
    const [name, namespace] = path.split('/').reverse();
    return { apiVersion, kind, ...members, metadata: { name, ...(namespace && { namespace }), ...members.metadata } };
}

export const namespace = (name) => object('v1', 'Namespace', name);
export const gatewayClass = () => object(GATEWAY_API, 'GatewayClass', 'dgate', { spec: { controllerName: CONTROLLER } });

export const gateway = (path, listeners = [{ name: 'http', port: 80, protocol: 'HTTP' }]) =>
    object(GATEWAY_API, 'Gateway', path, { spec: { gatewayClassName: 'dgate', listeners } });

// A route for the host NAME.test. rule overrides the members of its only rule.
export function httpRoute(path, backend, { rule = {}, parentRefs = [{ name: 'main' }] } = {}) {
    const rules = [{ matches: [{ path: { type: 'PathPrefix', value: '/' } }], backendRefs: [{ name: backend, port: 80 }], ...rule }];
    return object(GATEWAY_API, 'HTTPRoute', path, { spec: { parentRefs, hostnames: [`${path.split('/')[1]}.test`], rules } });
}

export const service = (path) => object('v1', 'Service', path, { spec: { type: 'ClusterIP', ports: [{ name: 'http', port: 80, protocol: 'TCP' }] } });

// An endpoint is an address, or { address, ...conditions }.
export function endpointSlice(path, serviceName, port, endpoints = ['127.0.0.1']) {
    return object('discovery.k8s.io/v1', 'EndpointSlice', path, {
        metadata: { labels: { 'kubernetes.io/service-name': serviceName } },
        addressType: 'IPv4',
        ports: [{ name: 'http', port, protocol: 'TCP' }],
        endpoints: endpoints.map((each) => {
            const { address, ...conditions } = typeof each === 'string' ? { address: each, ready: true } : each;
            return { addresses: [address], conditions };
        }),
    });
}

export const secret = (path, entries, type = 'Opaque') => object('v1', 'Secret', path, {
    type, data: Object.fromEntries(Object.entries(entries).map(([key, text]) => [key, Buffer.from(text).toString('base64')])),
});

// Returns "True", or the reason of a condition that does not hold.
export function verdict(conditions, type) {
    const condition = conditions?.find((each) => each.type === type);
    return condition?.status === 'True' ? 'True' : condition?.reason;
}

// --- a cluster ---

// The mock API server with the namespace "shop", its Gateway "main", and any number of pods and backends.
export class MockCluster {
    api = new MockApiServer();
    pods = [];
    #backends = [];

    async start() {
        await this.api.start();
        const ports = [];
        while (ports.length < 8) ports.push(await freePort());
        [this.httpPort, this.httpsPort] = ports;
        this.gatewayPorts = `${ports[2]}-${ports.at(-1)}`;
        this.api.put(namespace('dgate'), namespace('shop'), gatewayClass(), gateway('shop/main'), endpointSlice('dgate/dgate-1', 'dgate', this.httpPort));
        return this;
    }

    // Returns a server that is not started yet. Each pod has its own loopback address, since all bind the same ports.
    async pod({ kubernetes, ...config } = {}, options = {}) {
        const address = `127.0.0.${this.pods.length + 1}`;
        const pod = new Gateway({
            workers: 1,
            node_id: `pod-${this.pods.length + 1}`,
            storage: { type: 'memory' },
            ...config,
            proxy: { host: address, ...config.proxy },
            admin: { health_port: await freePort(), ...config.admin },
            kubernetes: {
                enabled: true, api_server: this.api.url, token_file: this.api.tokenFile, ca_file: this.api.caFile,
                gateway_ports: this.gatewayPorts, ingress_class: 'dgate', ingress_http_port: this.httpPort, ingress_https_port: this.httpsPort, ...kubernetes,
            },
        }, { startMs: 60000, ...options });
        pod.address = address;
        pod.probe = async (path) => (await request(`http://127.0.0.1:${pod.config.admin.health_port}${path}`)).status;
        this.pods.push(pod);
        return pod;
    }

    async startPod(config, options) {
        return (await this.pod(config, options)).start();
    }

    // Starts a server that responds with text, and returns its port.
    async listen(text) {
        const server = http.createServer((_, response) => response.end(text));
        server.keepAliveTimeout = 0;
        await new Promise((done) => server.listen(0, '127.0.0.1', done));
        this.#backends.push(server);
        return server.address().port;
    }

    // Adds a Service whose endpoint responds with the Service's name.
    async addBackend(path) {
        const name = path.split('/')[1];
        this.api.put(endpointSlice(`${path}-1`, name, await this.listen(name)), service(path));
    }

    // Returns the Service that the leader has made for a Gateway, or undefined.
    serviceOf(gatewayName) {
        return this.api.list('Service', (each) => each.metadata.labels?.['gateway.networking.k8s.io/gateway-name'] === gatewayName)[0];
    }

    // Waits for the pods' port behind a Gateway's port.
    targetPort(gatewayName = 'main', port = 80) {
        return until(`Gateway ${gatewayName} has port ${port}`, () => this.serviceOf(gatewayName)?.spec.ports.find((each) => each.port === port)?.targetPort, 30000);
    }

    // Requests the host NAME.test of the Gateway "main". Returns the text of a 200 response, or else the status.
    async ask(name, pod = this.pods[0], path = '/') {
        const response = await request(`http://${pod.address}:${await this.targetPort()}${path}`, { headers: { Host: `${name}.test` } });
        return response.status === 200 ? response.text : response.status;
    }

    // Starts steady requests for NAME.test. They end with the test t, also if it fails.
    async loadOn(t, name) {
        return new Load(`http://127.0.0.1:${await this.targetPort()}/`, { t, kept: 1, fresh: 1, options: { headers: { Host: `${name}.test` } } });
    }

    // Waits until ask() returns that.
    serves(name, expected, pod = this.pods[0]) {
        return until(`${name}.test responds ${expected}`, async () => {
            const outcome = await this.ask(name, pod);
            if (outcome !== expected) throw new Error(`it responds ${outcome}`);
            return true;
        }, 30000);
    }

    async remove() {
        await Promise.all(this.pods.filter((pod) => pod.child).map((pod) => pod.remove()));
        await this.api.remove();
        for (const server of this.#backends) server.close().closeAllConnections();
    }
}
