// A mock Kubernetes API server over HTTPS, for any kind: paged lists, watches, metadata-only responses, conditional
// writes, the status subresource, server-side apply, API versions and their discovery. It applies no defaults,
// validates no schemas and converts no objects.
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import https from 'node:https';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { TestCa } from './certificates.mjs';
import { freePort, until } from './gateway.mjs';
import { stoppable } from './stoppable.mjs';

const PATH = /^\/(?:api|apis\/([^/]+))\/([^/]+)(?:\/namespaces\/([^/]+)(?=\/))?\/([^/]+)(?:\/([^/]+))?(\/status)?$/;
const GROUP_PATH = /^\/apis\/([^/]+)$/;

// The resources of each group besides the core group, and their version in a current cluster.
const GROUPS = {
    'gateway.networking.k8s.io': ['v1', 'gatewayclasses gateways listenersets httproutes grpcroutes tlsroutes tcproutes referencegrants backendtlspolicies'],
    'dgate.io': ['v1alpha1', 'modules policies'],
    'networking.k8s.io': ['v1', 'ingressclasses ingresses'],
    'discovery.k8s.io': ['v1', 'endpointslices'],
    'coordination.k8s.io': ['v1', 'leases'],
};
const groupOf = (resource) => Object.keys(GROUPS).find((group) => GROUPS[group][1].split(' ').includes(resource));

// "HTTPRoute" gives "httproutes".
export const resourceOf = (kind) => `${kind.toLowerCase().replace(/s$/, 'se').replace(/cy$/, 'cie')}s`;

const keyOf = (namespace, name) => `${namespace ?? ''}/${name}`;
const failure = (code, message) => ({ kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure', message, code });

export function mergePatch(target, patch) {
    if (patch === null || typeof patch !== 'object' || Array.isArray(patch)) return patch;
    const result = { ...target };
    for (const [key, value] of Object.entries(patch)) {
        if (value === null) delete result[key];
        else result[key] = mergePatch(result[key], value);
    }
    return result;
}

export class MockApiServer {
    // Every request: { method, group, version, resource, namespace, name, isStatus, isDiscovery, isWatch, isMetadata, query, token, body, status, time }.
    requests = [];
    // (request, response) => true if it handles the request. It may also leave it without a response.
    intercept = () => false;
    // Resources that get 404, like kinds without a CRD.
    missing = new Set();
    // By resource: the versions that its CRD serves, if they are not the current one. Open watches are not affected.
    versions = {};
    // The limit of a page, below the client's own.
    pageSize = Infinity;

    #objects = new Map();
    #history = [];
    #watches = new Set();
    #version = 1;
    #oldest = 0;
    #addresses = 0;
    #stop;

    async start() {
        if (this.port === undefined) {
            this.ca = new TestCa();
            this.tls = this.ca.issue(['127.0.0.1']);
            this.port = await freePort();
            this.url = `https://127.0.0.1:${this.port}`;
            this.tokenFile = join(this.ca.dir, 'token');
            this.caFile = join(this.ca.dir, 'ca.pem');
            writeFileSync(join(this.ca.dir, 'namespace'), 'dgate');
            this.rotateToken('token-1');
        }
        this.server = https.createServer(this.tls, (request, response) => this.#receive(request, response));
        this.server.keepAliveTimeout = 0;
        this.#stop = stoppable(this.server);
        await new Promise((done) => this.server.listen(this.port, '127.0.0.1', done));
        return this;
    }

    // The objects stay for the next start().
    stop() {
        return this.#stop();
    }

    async remove() {
        if (this.server.listening) await this.stop();
        rmSync(this.ca.dir, { recursive: true, force: true });
    }

    // Replaces the token file, as the kubelet does. The old token gets 401.
    rotateToken(token) {
        this.token = token;
        writeFileSync(`${this.tokenFile}.new`, token);
        renameSync(`${this.tokenFile}.new`, this.tokenFile);
    }

    // --- objects ---

    #table(resource) {
        if (!this.#objects.has(resource)) this.#objects.set(resource, new Map());
        return this.#objects.get(resource);
    }

    get(kind, namespace, name) {
        return structuredClone(this.#table(resourceOf(kind)).get(keyOf(namespace, name)));
    }

    list(kind, filter = () => true) {
        return structuredClone([...this.#table(resourceOf(kind)).values()].filter(filter));
    }

    // Creates or replaces objects. One without a status keeps its old one.
    put(...objects) {
        for (const object of objects.flat()) this.#store(resourceOf(object.kind), structuredClone(object));
    }

    delete(kind, namespace, name) {
        this.#delete(resourceOf(kind), keyOf(namespace, name));
    }

    // Waits until check(object) is truthy, and returns that value.
    until(kind, namespace, name, check) {
        return until(`${kind} ${namespace}/${name}: ${check}`, () => check(this.get(kind, namespace, name)), 30000);
    }

    #store(resource, given) {
        const key = keyOf(given.metadata.namespace, given.metadata.name);
        const old = this.#table(resource).get(key);
        const isChanged = !old || !isDeepStrictEqual(old.spec, given.spec);
        const metadata = {
            uid: `uid-${this.#version}`,
            creationTimestamp: new Date().toISOString().replace(/\.\d+/, ''),
            ...(old && { uid: old.metadata.uid, creationTimestamp: old.metadata.creationTimestamp }),
            ...given.metadata,
            generation: (old?.metadata.generation ?? 0) + Number(isChanged),
            resourceVersion: old?.metadata.resourceVersion,
        };
        const object = { ...(old?.status && { status: old.status }), ...given, metadata };
        if (resource === 'services' && object.spec?.type === 'LoadBalancer') {
            object.status ??= { loadBalancer: { ingress: [{ ip: `192.0.2.${++this.#addresses % 256}` }] } };
        }
        if (isDeepStrictEqual(old, object)) return old;
        metadata.resourceVersion = String(++this.#version);
        this.#table(resource).set(key, object);
        this.#announce(resource, old ? 'MODIFIED' : 'ADDED', object);
        return object;
    }

    #delete(resource, key) {
        const old = this.#table(resource).get(key);
        if (!this.#table(resource).delete(key)) return;
        this.#announce(resource, 'DELETED', { ...old, metadata: { ...old.metadata, resourceVersion: String(++this.#version) } });
    }

    // --- watches ---

    #announce(resource, type, object) {
        const event = { resource, version: this.#version, type, object };
        this.#history.push(event);
        for (const watch of this.#watches) if (watch.resource === resource && !watch.isSilent) watch.send(event);
    }

    // The open watches of a resource stay open, but send nothing more, as behind a dead connection.
    silence(resource) {
        for (const watch of this.#watches) watch.isSilent ||= watch.resource === resource;
    }

    // Ends the open watches, and loses the events that change() causes meanwhile: a watch that resumes gets 410.
    expire(change = () => {}) {
        this.endWatches();
        change();
        this.#oldest = ++this.#version;
        this.#history = [];
    }

    endWatches() {
        for (const watch of this.#watches) watch.response.end();
        this.#watches.clear();
    }

    isWatched(resource) {
        return [...this.#watches].some((watch) => watch.resource === resource && !watch.isSilent);
    }

    #watch(request, response, view) {
        const { resource, query } = request;
        const send = ({ type, object }) => response.write(`${JSON.stringify({ type, object: type === 'ERROR' ? object : view(object) })}\n`);
        request.status = 200;
        response.writeHead(200, { 'Content-Type': 'application/json' }).flushHeaders();
        if (Number(query.resourceVersion) < this.#oldest) {
            send({ type: 'ERROR', object: failure(410, 'too old resource version') });
            response.end();
            return;
        }
        for (const event of this.#history) if (event.resource === resource && event.version > Number(query.resourceVersion)) send(event);
        const watch = { resource, response, send, isSilent: false };
        const timer = setTimeout(() => {
            if (watch.isSilent || !this.#watches.delete(watch)) return;
            send({ type: 'BOOKMARK', object: { metadata: { resourceVersion: String(this.#version) } } });
            response.end();
        }, query.timeoutSeconds * 1000);
        this.#watches.add(watch);
        response.on('close', () => {
            clearTimeout(timer);
            this.#watches.delete(watch);
        });
    }

    // --- requests ---

    // For intercept().
    fail(request, response, code, headers = {}) {
        request.status = code;
        response.writeHead(code, headers).end(JSON.stringify(failure(code, `mock error ${code}`)));
        return true;
    }

    #receive(incoming, response) {
        const chunks = [];
        incoming.on('data', (chunk) => chunks.push(chunk)).on('end', () => {
            const url = new URL(incoming.url, this.url);
            const [, group, version, namespace, resource, name, status] = PATH.exec(url.pathname) ?? GROUP_PATH.exec(url.pathname) ?? [];
            const request = {
                method: incoming.method, group, version, resource, namespace, name, isStatus: status !== undefined,
                isDiscovery: GROUP_PATH.test(url.pathname),
                isWatch: url.searchParams.has('watch'),
                isMetadata: /as=PartialObjectMetadata/.test(incoming.headers.accept),
                query: Object.fromEntries(url.searchParams),
                token: incoming.headers.authorization?.replace('Bearer ', ''),
                body: chunks.length > 0 ? JSON.parse(Buffer.concat(chunks)) : undefined,
                time: performance.now(),
            };
            this.requests.push(request);
            if (!this.intercept(request, response)) this.serve(request, response);
        });
    }

    // Handles a request, such as one that intercept() has held back.
    serve(request, response) {
        const view = (object) => (request.isMetadata ? { kind: 'PartialObjectMetadata', metadata: object.metadata } : object);
        if (request.token !== this.token) return this.fail(request, response, 401);
        if (request.isDiscovery) return this.#respond(request, response, this.#group(request.group));
        if (request.group !== groupOf(request.resource) || !this.#versionsOf(request.resource).includes(request.version)) return this.fail(request, response, 404);
        if (request.isWatch) return this.#watch(request, response, view);
        return this.#respond(request, response, request.method === 'GET' && !request.name ? this.#page(request, view) : this.#access(request));
    }

    #versionsOf(resource) {
        return this.missing.has(resource) ? [] : this.versions[resource] ?? [GROUPS[groupOf(resource)]?.[0] ?? 'v1'];
    }

    #group(name) {
        const served = new Set(GROUPS[name]?.[1].split(' ').flatMap((resource) => this.#versionsOf(resource)));
        const versions = [...served].map((version) => ({ groupVersion: `${name}/${version}`, version }));
        return versions.length > 0 ? { kind: 'APIGroup', apiVersion: 'v1', name, versions, preferredVersion: versions[0] } : 404;
    }

    // result is an object, or an error status.
    #respond(request, response, result) {
        if (typeof result === 'number') return this.fail(request, response, result);
        request.status = 200;
        return response.writeHead(200, { 'Content-Type': 'application/json' }).end(JSON.stringify(result));
    }

    #page({ resource, query }, view) {
        const [version, after] = query.continue ? JSON.parse(query.continue) : [this.#version, ''];
        if (version < this.#oldest) return 410;
        const table = this.#table(resource);
        const keys = [...table.keys()].filter((key) => key > after).sort();
        const page = keys.slice(0, Math.min(this.pageSize, Number(query.limit) || Infinity));
        const metadata = { resourceVersion: String(version), ...(page.length < keys.length && { continue: JSON.stringify([version, page.at(-1)]) }) };
        return { items: page.map((key) => view(table.get(key))), metadata };
    }

    // Returns the object, or an error status.
    #access({ method, resource, namespace, name, isStatus, body }) {
        const key = keyOf(namespace, name ?? body.metadata.name);
        const old = this.#table(resource).get(key);
        const version = body?.metadata?.resourceVersion;
        const mayCreate = method === 'POST' || (method === 'PATCH' && !isStatus);
        if (!old && !mayCreate) return 404;
        if (old && (method === 'POST' || (version !== undefined && version !== old.metadata.resourceVersion))) return 409;
        if (method === 'DELETE') this.#delete(resource, key);
        if (method === 'GET' || method === 'DELETE') return old;
        if (isStatus) return this.#store(resource, { ...old, status: mergePatch(old.status, body.status) });
        return this.#store(resource, { ...body, metadata: { ...body.metadata, namespace } });
    }
}
