// The peers of the production workload. Each has one worker, and writes its access log to standard output or to setup.log.
import { spawnSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AUDIENCE, ISSUER, PREFIXES, REQUEST_HEADERS, RESPONSE_HEADERS } from './production_workload.mjs';
import { ENVIRONMENT, fill, OUT } from './sides.mjs';

function save(dir, name, value) {
    writeFileSync(join(dir, name), typeof value === 'string' ? value : JSON.stringify(value));
    return join(dir, name);
}

function templateValues({ dir, port, log, upstreamPort, certificate }) {
    return { DIR: dir, PORT: port, LOG: log, UPSTREAM_PORT: upstreamPort, CERT: certificate.certFile, KEY: certificate.keyFile, CA: certificate.caFile };
}

function nginx(setup) {
    const LOCATIONS = PREFIXES.map((prefix) => `        location ${prefix} { proxy_pass https://up; }`).join('\n');
    const user = process.getuid() === 0 ? 'user root;\n' : '';
    return ['-e', 'stderr', '-p', setup.dir, '-c', save(setup.dir, 'nginx.conf', user + fill('production-nginx.conf', { ...templateValues(setup), LOCATIONS }))];
}

function haproxy(setup) {
    const { dir, certificate, keys } = setup;
    save(dir, 'routes.map', PREFIXES.map((prefix) => `${prefix} up\n`).join(''));
    if (keys) save(dir, 'jwt.pem', keys.pem);
    const PEM = save(dir, 'haproxy.pem', certificate.cert + certificate.key);
    return ['-db', '-f', save(dir, 'haproxy.cfg', fill('production-haproxy.cfg', { ...templateValues(setup), PEM, JWT: keys ? 1 : 0, ISSUER, AUDIENCE }))];
}

const typed = (name, fields = {}) => ({ name, typed_config: { '@type': `type.googleapis.com/envoy.${name}`, ...fields } });
const address = (port) => ({ address: { socket_address: { address: '127.0.0.1', port_value: port } } });
const ENVOY_LOG = ['DOWNSTREAM_REMOTE_ADDRESS', 'START_TIME', 'REQ(:METHOD)', 'REQ(:PATH)', 'PROTOCOL', 'RESPONSE_CODE', 'BYTES_SENT', 'REQ(REFERER)',
    'REQ(USER-AGENT)', 'REQ(:AUTHORITY)', 'BYTES_RECEIVED', 'DURATION', 'UPSTREAM_HOST', 'RESPONSE_DURATION', 'UPSTREAM_CLUSTER', 'REQ(X-REQUEST-ID)'];

// The token cache holds every user's token, as DGate's does.
function envoyFilters(keys) {
    const bucket = { max_tokens: 10000, tokens_per_fill: 10000, fill_interval: '1s' };
    const always = { default_value: { numerator: 100 } };
    const provider = keys && {
        issuer: ISSUER, audiences: [AUDIENCE], local_jwks: { inline_string: keys.jwks }, forward: true,
        jwt_cache_config: { jwt_cache_size: keys.users.length }, claim_to_headers: [{ header_name: 'x-sub', claim_name: 'sub' }],
    };
    return [
        ...(keys ? [typed('extensions.filters.http.jwt_authn.v3.JwtAuthentication', { providers: { provider }, rules: [{ match: { prefix: '/' }, requires: { provider_name: 'provider' } }] })] : []),
        typed('extensions.filters.http.local_ratelimit.v3.LocalRateLimit', {
            stat_prefix: 'user', token_bucket: bucket, filter_enabled: always, filter_enforced: always, always_consume_default_token_bucket: false,
            max_dynamic_descriptors: 65536, descriptors: [{ entries: [{ key: 'user' }], token_bucket: bucket }],
            rate_limits: [{ actions: [{ request_headers: { header_name: 'x-user', descriptor_key: 'user' } }] }],
        }),
        typed('extensions.filters.http.router.v3.Router'),
    ];
}

// A prefix tree finds the route. Envoy tries a plain list of routes one by one.
function envoyHost() {
    const added = (headers) => Object.entries(headers).map(([key, value]) => ({ header: { key, value }, append_action: 'OVERWRITE_IF_EXISTS_OR_ADD' }));
    const action = { action: typed('config.route.v3.Route', { match: { prefix: '' }, route: { cluster: 'up' } }) };
    const input = typed('type.matcher.v3.HttpRequestHeaderMatchInput', { header_name: ':path' });
    return {
        name: 'all', domains: ['*'], matcher: { matcher_tree: { input, prefix_match_map: { map: Object.fromEntries(PREFIXES.map((prefix) => [prefix, action])) } } },
        request_headers_to_add: added(REQUEST_HEADERS), request_headers_to_remove: ['x-debug'],
        response_headers_to_add: added(RESPONSE_HEADERS), response_headers_to_remove: ['x-powered-by'],
    };
}

function envoy({ dir, port, log, upstreamPort, certificate, keys }) {
    const chain = {
        transport_socket: typed('extensions.transport_sockets.tls.v3.DownstreamTlsContext', {
            common_tls_context: { alpn_protocols: ['h2', 'http/1.1'], tls_certificates: [{ certificate_chain: { filename: certificate.certFile }, private_key: { filename: certificate.keyFile } }] },
        }),
        filters: [typed('extensions.filters.network.http_connection_manager.v3.HttpConnectionManager', {
            stat_prefix: 'in', use_remote_address: true, route_config: { virtual_hosts: [envoyHost()] }, http_filters: envoyFilters(keys),
            access_log: [typed('extensions.access_loggers.file.v3.FileAccessLog', { path: log, log_format: { json_format: Object.fromEntries(ENVOY_LOG.map((name) => [name, `%${name}%`])) } })],
        })],
    };
    const cluster = {
        name: 'up', load_assignment: { cluster_name: 'up', endpoints: [{ lb_endpoints: [{ endpoint: address(upstreamPort) }] }] },
        transport_socket: typed('extensions.transport_sockets.tls.v3.UpstreamTlsContext', {
            sni: 'localhost', common_tls_context: { tls_params: { tls_maximum_protocol_version: 'TLSv1_3' }, validation_context: { trusted_ca: { filename: certificate.caFile } } },
        }),
    };
    const file = save(dir, 'envoy.json', { static_resources: { listeners: [{ ...address(port), filter_chains: [chain] }], clusters: [cluster] } });
    return ['--concurrency', '1', '--disable-hot-restart', '-l', 'error', '--file-flush-interval-msec', '1000', '-c', file];
}

function traefik({ dir, port, upstreamPort, certificate }) {
    const router = (prefix) => ({ rule: `PathPrefix(\`${prefix}\`)`, service: 'up', tls: {}, middlewares: ['rate', 'headers'] });
    const filename = save(dir, 'routes.yaml', {
        tls: { stores: { default: { defaultCertificate: { certFile: certificate.certFile, keyFile: certificate.keyFile } } } },
        http: {
            routers: Object.fromEntries(PREFIXES.map((prefix, i) => [`r${i}`, router(prefix)])),
            middlewares: {
                rate: { rateLimit: { average: 10000, burst: 10000, sourceCriterion: { requestHeaderName: 'X-User' } } },
                headers: { headers: { customRequestHeaders: { ...REQUEST_HEADERS, 'X-Debug': '' }, customResponseHeaders: { ...RESPONSE_HEADERS, 'X-Powered-By': '' } } },
            },
            serversTransports: { up: { serverName: 'localhost', rootCAs: [certificate.caFile], maxIdleConnsPerHost: 256 } },
            services: { up: { loadBalancer: { serversTransport: 'up', servers: [{ url: `https://127.0.0.1:${upstreamPort}` }] } } },
        },
    });
    return ['--configFile', save(dir, 'traefik.yaml', {
        global: { checkNewVersion: false, sendAnonymousUsage: false },
        entryPoints: { in: { address: `127.0.0.1:${port}` } },
        providers: { file: { filename, watch: false } },
        accessLog: { format: 'json', bufferingSize: 100 },
        metrics: { prometheus: { entryPoint: 'in' } },
    })];
}

// configure(setup) writes the configuration and returns the arguments. jwt: its free build verifies tokens.
const PEERS = [
    { name: 'nginx', title: 'nginx', configure: nginx, versionFlag: '-v' },
    { name: 'haproxy', title: 'HAProxy', configure: haproxy, versionFlag: '-v', jwt: true },
    { name: 'envoy', title: 'Envoy', configure: envoy, versionFlag: '--version', jwt: true },
    { name: 'traefik', title: 'Traefik', configure: traefik, versionFlag: 'version' },
];

// The installed peers, each with its program and version. The variable NGINX wins over what tools/bench-peers
// has installed, and that over the PATH.
export function findPeers() {
    return PEERS.flatMap((peer) => {
        const [named, newest] = [process.env[peer.name.toUpperCase()], join(OUT, 'peers', peer.name)];
        const program = named ?? (existsSync(newest) ? newest : peer.name);
        const { error, stdout, stderr } = spawnSync(program, [peer.versionFlag], { encoding: 'utf8', env: ENVIRONMENT });
        if (error && named) throw new Error(`${peer.name.toUpperCase()}: ${error.message}`);
        return error ? [] : [{ ...peer, program, title: `${peer.title} ${/\d+\.\d+(?=\.\d)/.exec(stdout + stderr)}` }];
    });
}
