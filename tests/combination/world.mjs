// The gateway with its peers and callers, and the model of what it stores.
import { createHash, randomUUID } from 'node:crypto';
import { appendFileSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { TestCa } from '../e2e/lib/certificates.mjs';
import { Gateway, freePort, request, temporaryDirectory } from '../e2e/lib/gateway.mjs';
import { writeDatabases } from '../e2e/lib/geoip.mjs';
import { MockProvider, logIn } from '../e2e/lib/mock_provider.mjs';
import { FEATURES, GUARDS, NAMED_HOST, PROVIDER_KEY, ROUTE_OPTIONS, SECOND_HOST, SERVICE_OPTIONS, SITE_TAG, TARGETS, UPSTREAM_KEY, expand } from './features.mjs';
import { UNNAMED } from './invariants.mjs';
import { count, fault } from './ledger.mjs';
import { MODULES, prelude } from './modules.mjs';
import { SIZES, content } from './random.mjs';
import { SERVICES, SLOTS } from './slots.mjs';
import { Upstreams } from './upstreams.mjs';

// A PUT keeps these fields if it omits them.
const CLEARED = { when: {}, guards: false, rateWindows: [], sharedLimits: [], hosts: [], redirectHttps: false, defaultPorts: false };
const WHO = '{caller}{clientCert.subject}';

const fitting = (table, slot, target) => Object.keys(table).filter((name) => table[name].fits === undefined || table[name].fits(slot, target));
const someOf = (r, names, odds) => names.filter((name) => r.odds(FEATURES[name].rare ? odds / 3 : odds));

// Random features are often combined in ways that nobody would mean.
const ACCEPTED = ['unknown_variable', 'secret_shared', 'cache_shared', 'credential_unused', 'split_skips_backend', 'quota_not_booked', 'llm_without_price',
    'groups_optional', 'quota_without_default', 'certificate_not_required', 'llm_open'].map((name) => `accept:${name}`);

// The route around this one may get an access or a guard module at any time, and those cover it.
function replaceOuterGuards(route) {
    route.policies.access ??= false;
    route.tags = [...new Set([...route.tags ?? [], 'accept:access_replaced', 'guard:false'])];
}

export class World {
    dir = temporaryDirectory();
    files = join(this.dir, 'www');
    logFile = join(this.dir, 'log');
    accessLog = join(this.dir, 'access.log');
    routes = new Map(); // by name: { resource, features }
    services = new Map(); // likewise
    acknowledged = new Map(); // by path in the admin API: the response of its last write
    sessions = new Map(); // MCP session IDs by caller
    revokedKeys = [];
    hasHttp3 = process.env.HTTP3 === '1';
    #writing = new Set();

    get calm() {
        return this.upstreams.calm;
    }

    async start(r) {
        this.ca = new TestCa();
        this.certificate = this.ca.issue(['127.0.0.1']);
        this.upstreams = await new Upstreams().start(this.dir, this.certificate);
        this.provider = await new MockProvider().start();
        this.provider.metadata = { userinfo_endpoint: undefined };
        this.ports = {};
        for (const name of ['plain', 'tls', 'admin', 'http', 'https', 'tcp', 'tunnel', 'any']) this.ports[name] = await freePort();
        this.#writeFiles();
        this.gateway = new Gateway(this.#config(), { dir: this.dir, logFile: this.logFile, startMs: 60000 });
        await this.gateway.start();
        await this.#addResources(r);
        await this.#addCallers(r);
        await this.applySite();
        for (const slot of SLOTS) await this.putRoute(r, slot, this.chooseFeatures(r, slot, 0));
        return this;
    }

    #writeFiles() {
        mkdirSync(this.files);
        this.geoip = writeDatabases(dirname(this.files), { countries: { networks: { '127.0.0.0/8': 'DE' } } }).countries;
        for (const name of SIZES.flatMap((size) => [`k0_${size}.txt`, `k1_${size}.txt`])) {
            writeFileSync(join(this.files, name), content(name));
            writeFileSync(join(this.files, `${name}.gz`), gzipSync(content(name)));
        }
    }

    #config() {
        const { ports, upstreams, certificate } = this;
        return {
            admin: { port: ports.admin },
            proxy: {
                port: ports.plain,
                enable_h2c: true,
                enable_http3: this.hasHttp3,
                tls: { port: ports.tls, cert_file: certificate.certFile, key_file: certificate.keyFile },
                listener_ports: [ports.http, ports.https, ports.tcp, ports.tunnel, ports.any].map(String),
                client_transport: { dns_server: upstreams.dns },
                static_dirs: [`*:${this.files}`],
                geoip_file: this.geoip,
                allowed_sockets: [`default:127.0.0.1:${upstreams.echoPort}`],
                wasm_namespaces: ['default'],
                unix_sockets: [`*:${upstreams.socket}`],
                access_log: 'json',
                access_log_file: this.accessLog,
            },
            secrets: [{ name: 'DECLARED' }],
            // Old workers and idle connections must be gone soon after the load ends.
            limits: { upstream_keepalive_ms: 1000, drain_timeout_ms: 5000 },
        };
    }

    // Writes other settings into the configuration file, for the next reload. Without r, the defaults.
    reconfigure(r) {
        const { config, file } = this.gateway;
        const tight = { upstream_connections: 6, exchange_buffer: 4096, module_body_max: 100000, body_memory: 1048576, buffer_disk: 4194304, body_wait_ms: 200, module_wall_ms: 700, module_wait_until: 2, drain_timeout_ms: 1000 };
        const varied = r && {
            tags: [`t${r.below(1e9)}`],
            ...r.some(0.3, { otlp: { endpoint: this.upstreams.collector }, log_level: 'debug' }),
            proxy: { ...config.proxy, io_uring: r.odds(0.7) },
            limits: { ...config.limits, ...r.some(0.15, tight) },
        };
        writeFileSync(`${file}.new`, JSON.stringify({ ...config, ...varied }));
        renameSync(`${file}.new`, file);
    }

    async #addResources(r) {
        await this.putNamespace();
        await this.put('namespace/team', {});
        await this.put('domain/team/team', { patterns: ['team.test'] });
        await this.put('collection/callers', { visibility: 'private' });
        await this.put('secret/provider-key', { data: PROVIDER_KEY });
        await this.put('secret/aws', { data: 'id:key' });
        await this.put('secret/upstream-key', { data: UPSTREAM_KEY });
        await this.putDeclaredSecret(r);
        for (const name of ['provider', 'mirror']) await this.put(`service/${name}`, { urls: [this.upstreams[name]], failTimeout: '300ms' });
        await this.put('service/unhealthy', { urls: [this.upstreams.dead], healthPath: '/', healthInterval: '200ms' });
        await this.put('service/chunked', { urls: [this.upstreams.http, this.upstreams.h2c], buffering: 'chunked', failTimeout: '300ms' });
        for (const name of SERVICES) await this.putService(r, name, []);
        await this.put('route/target', { paths: ['~/target(?!)'], backends: SERVICES.map((service) => ({ service })), retryOn: [503] });
        for (const name of Object.keys(MODULES)) await this.putModule(r, name);
        await this.put('route/other-path', { paths: ['/other-path'], modules: ['siteFile'], policies: { respond: { status: 400 } }, tags: [SITE_TAG, 'public'] });
        for (const name of ['http', 'https']) await this.putListener(r, name);
        const { cert, key } = this.certificate;
        await this.put('listener/named', { port: this.ports.https, protocol: 'https', hosts: [NAMED_HOST], anySni: true, cert, key, namespaces: ['default'], trustedProxies: ['127.0.0.1'] });
        await this.putTcp(r);
        await this.put('listener/tunnel', { port: this.ports.tunnel, protocol: 'tls', tlsMode: 'terminate', alpn: ['echo'], cert, key, namespaces: ['default'], proxyProtocol: 'on', trustedProxies: ['127.0.0.1'] });
        await this.put('service/tunnel', { urls: [this.upstreams.tcp] });
        await this.put('route/tunnel', { listeners: ['tunnel'], service: 'tunnel', skipModules: ['shared', 'middleware'], policies: { quota: false, access: { allow: ['192.0.2.0/24'] } } });
    }

    async #addCallers(r) {
        await this.putRoute(r, SLOTS[0], ['service', 'auth.oidc']);
        const logInAs = async (sub, scheme) => {
            this.provider.claims = { sub };
            const proxy = (path, options) => request(`${scheme}://127.0.0.1:${this.portOf(SLOTS[0], scheme)}${path}`, { ...options, ca: this.ca.cert });
            return (await logIn({ proxy }, `${SLOTS[0].prefix}/page`)).headers.Cookie;
        };
        this.callers = [];
        for (const name of ['u0', 'u1']) {
            const password = `password of ${name}`;
            await this.admin('POST', 'credential', { collection: 'callers', user: name, password });
            this.callers.push({
                name,
                password,
                key: (await this.createKey(name)).key,
                token: this.provider.token({ sub: name }),
                cookies: { http: await logInAs(name, 'http'), https: await logInAs(name, 'https') },
                certificate: this.ca.issue([name]),
            });
        }
        this.strangerCertificate = this.ca.issue(['stranger']);
        this.endedSession = await logInAs('u0', 'http');
        await this.gateway.proxy('/_logout', { method: 'POST', headers: { Cookie: this.endedSession } });
        await this.revokeKey(await this.createKey('u0'));
    }

    // Applies the users, new keys and listener of a site. The slots stand in for its routes.
    async applySite() {
        const byCaller = (value) => Object.fromEntries(this.callers.map((caller) => [caller.name, value(caller)]));
        const users = byCaller(({ password }) => `{SHA}${createHash('sha1').update(password).digest('base64')}`);
        const keys = byCaller(() => `key-of-the-site-${randomUUID()}`);
        const { collections, documents, listeners, routes: [route] } = await expand({
            [`http://127.0.0.1, http://${SECOND_HOST}, :${this.ports.any}`]: { respond: 'ok', auth: { users, keys, failures: 100000 } },
        });
        await this.admin('POST', 'apply', { collections, documents, listeners });
        this.site = { auth: route.policies.auth, hosts: route.hosts, keys, revoked: this.site?.keys };
    }

    async createKey(caller) {
        return { ...await this.admin('POST', 'credential', { collection: 'callers', caller }), caller };
    }

    async revokeKey({ id, key, caller }) {
        await this.admin('DELETE', `document/default/callers/${id}`);
        this.revokedKeys = [{ key, caller }, ...this.revokedKeys.slice(0, 3)];
    }

    portOf(slot, scheme) {
        return this.ports[slot.onListeners ? scheme : { http: 'plain', https: 'tls' }[scheme]];
    }

    // Every call is valid, so it must succeed, also during a reload. Returns the response's data.
    async admin(method, path, body) {
        const url = path.startsWith('/') ? path : `/api/v1/${path}`;
        const response = await this.gateway.admin(method, url, body, { timeout: 60000 }).catch((error) => ({ text: error.message }));
        if (method !== 'GET') {
            count('changes');
            appendFileSync(join(this.dir, 'changes'), `${new Date().toISOString()} ${response.status} ${method} ${path} ${JSON.stringify(body)}\n`);
        }
        // Slots share upstreams, so a route may lead past a guard of its host. It keeps its last version.
        if (response.status === 400 && / reaches \S+ of route \S+ without its /.test(response.text)) return void count('rejected ways around a guard');
        if (!(response.status < 300)) return fault('a valid admin call fails', { method, path, body, status: response.status, text: response.text });
        return response.headers['content-type']?.includes('json') ? response.json.data ?? true : response.text || true;
    }

    async put(path, resource) {
        const stored = await this.admin('PUT', path, resource);
        if (stored) this.acknowledged.set(path, stored);
        return stored;
    }

    async delete(path) {
        if (await this.admin('DELETE', path)) this.acknowledged.delete(path);
    }

    // Whether the gateway has served only this version of a route since it was stored.
    isCurrent(stored) {
        return this.routes.get(stored.name) === stored && !this.#writing.has(stored.name);
    }

    // A target, a guard if the slot needs one, and each option with the given odds.
    chooseFeatures(r, slot, odds = r.pick([0.1, 0.3, 0.5])) {
        const deck = fitting(TARGETS, slot).flatMap((name) => Array(TARGETS[name].weight ?? 0).fill(name));
        const target = slot.target ?? (odds === 0 ? 'service' : r.pick(deck));
        const guard = slot.guarded ? [r.pick(fitting(GUARDS, slot))] : [];
        const chosen = [target, ...guard, ...r.shuffle(someOf(r, fitting(ROUTE_OPTIONS, slot, TARGETS[target]), odds))];
        return chosen.filter((name) => !FEATURES[name].excludes?.some((other) => chosen.includes(other)));
    }

    async putRoute(r, slot, features = this.chooseFeatures(r, slot), fields = {}) {
        const { name } = slot;
        let resource = { paths: [`${slot.prefix}/**`], methods: ['*'], stripPath: true, listeners: slot.onListeners ? ['http', 'https'] : [], modules: [], policies: {}, ...CLEARED };
        // A header that names the caller is part of the cache key, and would hide a key without the caller.
        const who = features.includes('cache') && slot.target !== 'mcpServer' && r.odds(0.7) ? UNNAMED : WHO;
        if (slot.guarded) resource.policies.headers = { request: { set: { 'x-who': who } }, response: { set: { 'x-guarded': WHO } } };
        for (const feature of features) FEATURES[feature].add(resource, r, this);
        if (slot.isInner) replaceOuterGuards(resource);
        Object.assign(resource, fields);
        // Slots strip their paths and share upstreams. If all routes have this tag, it opens no guard of a path.
        resource.tags = [...new Set([...resource.tags ?? [], 'public'])];
        for (const feature of features) resource = await FEATURES[feature].convert?.(resource) ?? resource;
        resource.tags = [...new Set([...resource.tags ?? [], ...ACCEPTED])];
        this.#writing.add(name);
        if (await this.put(`route/${name}`, resource)) this.routes.set(name, { name, resource, features });
        this.#writing.delete(name);
        // A deleted route has no last version to keep if this one leads past a guard.
        if (!this.acknowledged.has(`route/${name}`) && features.length > 2) await this.putRoute(r, slot, this.chooseFeatures(r, slot, 0));
    }

    async putService(r, name, features = someOf(r, Object.keys(SERVICE_OPTIONS), 0.4)) {
        const resource = { urls: [this.upstreams.http], tlsCa: this.ca.cert, tags: ['accept:tls_unused'], failTimeout: '300ms', sharedWith: name.includes('/') ? ['default'] : [] };
        for (const feature of features) FEATURES[feature].add(resource, r, this);
        if (await this.put(`service/${name}`, resource)) this.services.set(name, { resource, features });
    }

    // The comment makes it a new version.
    putModule(r, name, source = MODULES[name], fields = {}) {
        if (source === MODULES.worker) fields = { workersMode: true, bindings: { KV: { kv: 'seen' }, SELF: { service: 'worker' } }, ...fields };
        if (source === MODULES.siteFile) fields = { scope: 'route', tags: [`${name === 'canary' ? 'named' : 'site'}-file:site.js`], ...fields };
        return this.put(`module/${name}`, { moduleType: 'javascript', background: name === 'socket' || r.odds(0.2), scope: name === 'shared' || name === 'socket' ? 'namespace' : r.pick(['route', 'namespace']), payloadRaw: `${prelude(this.upstreams.http, this.upstreams.echoPort)}\n// ${r.below(1e9)}\n${source}`, ...fields });
    }

    putDeclaredSecret(r) {
        return this.put('secret/DECLARED', { data: `${UPSTREAM_KEY}-${r.below(1e9)}` });
    }

    putNamespace(policies = {}, modules = []) {
        return this.put('namespace/default', { policies, modules, rateLimits: { all: { windows: ['500/1s'] } } });
    }

    putListener(r, protocol) {
        const { cert, key } = this.certificate;
        const tls = protocol === 'https' && { cert, key, clientCa: this.ca.cert, clientCert: 'optional' };
        return this.put(`listener/${protocol}`, { port: this.ports[protocol], protocol, namespaces: ['default'], trustedProxies: ['127.0.0.1'], ...tls });
    }

    async putTcp(r) {
        await this.putListener(r, 'tcp');
        await this.put('service/tcp', { urls: [this.upstreams.tcp], ...r.some(0.4, { balance: 'least_conn', idleTimeout: '300ms', healthConnect: true }) });
        // An inherited quota would close the route.
        await this.put('route/tcp', { listeners: ['tcp'], service: 'tcp', policies: { quota: false }, skipModules: ['shared', 'middleware'], ...r.some(0.4, { maxConcurrent: 3, totalTimeout: '200ms' }) });
    }
}
