// The feature table: one row for each feature. A new feature adds a row.
//
// A route has one target, one guard if its slot is guarded, and any options. A service has any
// options. The members of a row:
//
//   add(resource, r, world)     writes the feature into the route or service
//   convert(route)              returns the route to store in its place, once all features are added
//   fits(slot, target)          whether it can go there; default: everywhere
//   aloneOn                     the slot on which it is tried alone, if it does not fit the usual one
//   aloneWith                   the target with which it is tried alone, if a service shows no effect
//   excludes                    the features that the manual says it cannot be combined with
//   request(request, r, world)  adapts the requests to a route that has it
//   sign(request, r, world)     the same, once the request has its body
//   acted(exchange, world)      whether a successful exchange shows its effect; default: any does
//   check(exchange, world)      an invariant of its own
//
// A target says whether the route forwards to a service. A guard has credential(caller, world,
// request), which returns the headers or the certificate of a caller, and invalid(r, world).
import { createHmac } from 'node:crypto';
import { cli } from '../e2e/lib/cli.mjs';
import { fault } from './ledger.mjs';
import { FILTERS, HANDLERS } from './modules.mjs';
import { SERVICES } from './slots.mjs';

export const PROVIDER_KEY = 'key-of-the-provider';
export const UPSTREAM_KEY = 'key-of-the-upstream';
export const HIDDEN_VALUE = 'value-of-a-hidden-field';
export const SIGNING_KEY = 'key-of-the-signer';
export const ACCESS_TOKEN = 'token-of-the-gateway';
export const NAMED_HOST = 'named.test';
export const SECOND_HOST = 'second.test';
export const FIXED = { status: 203, text: 'fixed' };
export const RANGE = { header: 'bytes=3-600', start: 3, end: 601 };
export const SITE_TAG = 'from-site:files.test';

const LLM_TARGETS = [(target) => target, (target) => ({ ...target, weight: 1, firstEventSeconds: 1 }), (target) => ({ ...target, header: target.secret && 'api-key', firstEventSeconds: 10 })];

const policy = (name, settings) => (route, r, world) => {
    route.policies[name] = { ...route.policies[name], ...(typeof settings === 'function' ? settings(r, world) : settings) };
};
const fields = (values) => (resource, r, world) => Object.assign(resource, typeof values === 'function' ? values(r, world) : values);
const service = (r) => r.pick(SERVICES);
const forwards = (slot, target) => target.forwards === true;
const hasHeader = (name) => ({ response }) => name in response.headers;
const upstreamSaw = (text) => ({ response }) => response.headers['x-seen']?.includes(text);
const sendJson = (request, value) => Object.assign(request, { method: 'POST', json: value });
const basic = (user, password) => ({ headers: { authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` } });
const bearer = (token) => ({ headers: { authorization: `Bearer ${token}` } });
const setsCookie = (pattern) => ({ response }) => response.headers['set-cookie']?.some((cookie) => pattern.test(cookie));
const OAUTH_CLIENT = { clientId: 'gateway', clientSecret: 'upstream-key', cacheSeconds: 1 };

// Returns the resources of sites.
export async function expand(sites) {
    const { status, stdout, stderr } = await cli('', ['expand', '-f', '-', '-o', 'json'], { input: JSON.stringify({ sites }) });
    if (status !== 0) throw new Error(`a valid site is rejected: ${stderr}`);
    return JSON.parse(stdout);
}

export const TARGETS = {
    service: { forwards: true, weight: 6, add: fields((r) => ({ service: service(r) })) },
    backends: {
        forwards: true,
        weight: 3,
        add: fields((r) => ({
            backends: [{ service: service(r) }, { service: service(r), policies: { rewrite: { prefix: '/b' }, headers: { response: { set: { 'x-backend': '2' } } } } }],
        })),
        acted: hasHeader('x-backend'),
    },
    'a fallback route': {
        forwards: true,
        weight: 2,
        add: (route) => route.modules.push('passOn'),
        // The namespace's program would be the handler of such a route.
        convert: (route) => ({ ...route, tags: [...route.tags ?? [], 'fallback-route:target'], skipModules: [...route.skipModules ?? [], 'middleware'] }),
    },
    'an unhealthy backend': { forwards: true, weight: 1, add: fields((r) => ({ backends: [{ service: 'unhealthy', weight: 10000 }, { service: service(r) }] })) },
    // Only a route's row can ask for uploads, so this service is a target.
    'buffering: chunked': {
        forwards: true,
        weight: 1,
        add: fields({ service: 'chunked' }),
        request(request, r) {
            if (r.odds(0.7)) Object.assign(request, { method: 'PUT', h2: request.h2 || r.odds(0.5) });
        },
        // The HTTP/1.1 client may add a length of its own.
        acted: ({ request, response }) => request.h2 && request.body?.length > 0 && !('content-length' in request.headers) && response.headers['x-length'] === String(request.body.length),
    },
    ...Object.fromEntries(Object.keys(HANDLERS).map((name) => [name, { weight: 2, add: (route) => route.modules.push(name) }])),
    respond: { weight: 1, add: policy('respond', { ...FIXED, afterValidation: true }), acted: ({ response }) => response.status === FIXED.status },
    folder: {
        weight: 2,
        add: policy('static', (r, world) => ({ root: world.files, sendfile: r.odds(0.5) })),
        acted: hasHeader('last-modified'),
    },
    redirect: {
        weight: 1,
        fits: (slot) => !slot.guarded, // it responds before authentication
        add: policy('redirect', { to: 'https://moved.test/{*}' }),
        acted: ({ request, response }) => response.headers.location === `https://moved.test/${request.file}`,
    },
    'redirect after guards': {
        weight: 1,
        add(route) {
            route.guards ||= true;
            route.policies.redirect = { to: 'https://moved.test/{*}' };
        },
        acted: ({ request, response }) => response.headers.location === `https://moved.test/${request.file}`,
    },
    llm: {
        add: policy('llm', (r) => ({
            models: {
                m: r.shuffle([{ service: 'provider', secret: 'provider-key' }, { service: service(r) }]).map(r.pick(LLM_TARGETS)),
                // The first fails after status 200, and both quote the key.
                held: ['failing', 'quoting'].map((model) => ({ service: 'provider', secret: 'provider-key', model, firstEventSeconds: r.pick([undefined, 1]) })),
            },
        })),
        request: (request, r) => sendJson(Object.assign(request, { file: 'v1/chat/completions' }), { model: r.pick(['m', 'held']), stream: r.odds(0.8), messages: [] }),
        acted: ({ response }) => response.body.includes('quoting ***') && !response.body.includes('failing'),
    },
    mcpTools: {
        add: policy('mcp', { tools: ['site', 'admin'] }),
        request: (request, r) => sendJson(request, { jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name: r.pick(['site', 'admin']) } }),
        acted: ({ response }) => response.body.includes('"result"'),
    },
    mcpServer: {
        add: (route, r) => Object.assign(route, { service: service(r), policies: { ...route.policies, mcp: { tools: ['*'], rejectUnknownTasks: true } } }),
        // Clients also try the sessions of other callers. The upstream checks the owner.
        request(request, r, world) {
            const session = r.odds(0.7) && world.sessions.get(r.pick([...world.sessions.keys()]));
            if (session) request.headers['mcp-session-id'] = session;
            sendJson(request, { jsonrpc: '2.0', id: 1, method: session ? 'ping' : 'initialize' });
        },
        check({ request, response }, world) {
            if (response.headers['mcp-session-id']) world.sessions.set(request.caller, response.headers['mcp-session-id']);
        },
        acted: hasHeader('mcp-session-id'),
    },
};

export const GUARDS = {
    'auth.key': {
        add: policy('auth', { credentials: 'callers', key: {} }),
        credential: (caller) => ({ headers: { 'x-api-key': caller.key } }),
        invalid(r, world) {
            const { key, caller } = r.pick(world.revokedKeys);
            return { headers: { 'x-api-key': key }, formerCaller: caller };
        },
    },
    'auth.basic': {
        // All clients share one address, so the default would lock out the right passwords.
        add: policy('auth', { credentials: 'callers', basic: {}, failures: 100000 }),
        credential: (caller) => basic(caller.name, caller.password),
        invalid: (r, world) => basic(world.callers[0].name, world.callers[1].password),
    },
    'site users': {
        add: policy('auth', (r, world) => world.site.auth),
        credential: (caller) => basic(caller.name, caller.password),
        invalid: (r, world) => basic(world.callers[0].name, world.callers[1].password),
    },
    'site keys': {
        add: policy('auth', (r, world) => world.site.auth),
        credential: (caller, world) => ({ headers: { 'x-api-key': world.site.keys[caller.name] } }),
        invalid: (r, world) => ({ headers: { 'x-api-key': world.site.revoked?.u0 ?? 'unknown' }, formerCaller: 'u0' }),
    },
    'auth.jwt': {
        add: policy('auth', (r, world) => ({ jwt: { issuer: world.provider.url, audience: 'app' } })),
        credential: (caller) => bearer(caller.token),
        invalid(r, world) {
            const [own, other] = world.callers.map(({ token }) => token.split('.'));
            return bearer(r.pick([[own[0], other[1], own[2]].join('.'), world.provider.token({ exp: 1 }), world.provider.token({ aud: 'other' })]));
        },
    },
    'auth.oidc': {
        add: policy('auth', (r, world) => ({ oidc: { issuer: world.provider.url, clientId: 'app' } })),
        credential: (caller, world, request) => ({ headers: { cookie: caller.cookies[request.scheme] } }),
        invalid: (r, world) => ({ headers: { cookie: world.endedSession } }),
    },
    'auth.forward': {
        add: policy('auth', (r, world) => ({ forward: { url: `${world.upstreams.http}/check`, requestHeaders: ['x-auth-token'], responseHeaders: ['x-checked'], preserveHost: true, setHeaders: { 'x-asked': '{request.method}:{request.header.x-auth-token}' } } })),
        credential: (caller) => ({ headers: { 'x-auth-token': `token-of-${caller.name}` } }),
        invalid: () => ({ headers: { 'x-auth-token': 'unknown', 'x-checked': 'u0' } }),
    },
    'auth.module': {
        add: policy('auth', { module: { name: 'authenticate', credentialHeaders: ['x-auth-token'] } }),
        credential: (caller) => ({ headers: { 'x-auth-token': `token-of-${caller.name}` } }),
        invalid: () => ({ headers: { 'x-auth-token': 'unknown' } }),
    },
    'dgate:introspection': {
        add: policy('auth', (r, world) => ({ module: { name: 'dgate:introspection', options: { url: `${world.upstreams.http}/introspect`, audience: 'app', ...OAUTH_CLIENT } } })),
        credential: (caller) => bearer(`token-of-${caller.name}`),
        invalid: () => bearer('unknown'),
    },
    mtls: {
        fits: (slot) => slot.onListeners,
        needsTls: true,
        add: policy('access', { clientSubject: 'CN=u[0-9]', clientIntermediates: 0 }),
        credential: (caller) => ({ certificate: caller.certificate }),
        invalid: (r, world) => ({ certificate: world.strangerCertificate }),
    },
};

// A module rejects the requests that have this header.
const rejectsBy = (header) => ({
    request(request, r, world) {
        if (!world.calm && r.odds(0.1)) request.headers[header] = '1';
    },
    check({ request, response }) {
        const isOwnUpstream = response.headers['x-id'] === request.id;
        if (request.headers[header] && isOwnUpstream) fault('a request that a module rejects is forwarded', request);
    },
});

// Further members of the rows of FILTERS.
const MODULE_ROWS = {
    middleware: { ...rejectsBy('x-stop'), rare: false, excludes: ['llm', 'mcpServer', 'module watchEvents'], acted: hasHeader('x-middleware') },
    wraps: { rare: false, acted: hasHeader('x-wrapped') },
    context: { ...rejectsBy('x-refuse'), acted: hasHeader('x-remaining') },
    around: { rare: false, aloneWith: 'respond', acted: ({ request, response }) => response.headers['x-around'] === request.id && !('x-seen' in response.headers) },
    readRange: {
        rare: false,
        aloneWith: 'folder',
        request(request, r) {
            if (request.method === 'GET' && r.odds(0.7)) request.headers.range = RANGE.header;
        },
        acted: ({ request, response }) => 'range' in request.headers && response.status === 200 && response.headers['accept-ranges'] === 'bytes',
        check({ request, route, response }) {
            if (response.headers['x-read-range']) fault('a client gets a range that middleware has read', { request, route });
        },
    },
    editEvents: {
        excludes: ['llm', 'mcpServer', 'module watchEvents'],
        request(request, r) {
            if (!request.json && r.odds(0.6)) request.file = request.file.replace(/^k\d/, 'events');
        },
        acted: ({ response }) => response.headers['x-events'] === 'edited' && response.body.length > 0,
    },
    siteFile: {
        fits: (slot) => !slot.onListeners, // like the other path
        excludes: ['sites'],
        convert: (route) => ({ ...route, tags: [...route.tags, SITE_TAG] }),
        acted: hasHeader('x-one-instance'),
    },
    declaredSecret: {
        acted: hasHeader('x-declared'),
        check({ request, response }) {
            if (response.headers['x-declared'] === 'missing') fault('a declared secret loses its value', request);
        },
    },
    nextTarget: { excludes: ['llm', 'mcpServer'] },
    returnError: rejectsBy('x-deny'),
    longNumbers: {
        check({ request, response }) {
            if (response.headers['x-rounded']) fault('a JSON edit changes a long number', request);
        },
    },
    cacheByCaller: {
        aloneOn: 'r2',
        fits: (slot) => slot.guarded,
        acted: hasHeader('x-cached-for'),
        check({ request, response }) {
            if (response.headers['x-cached-for'] === 'another') fault('the Cache API shares the entry of a caller', request);
        },
    },
};

export const ROUTE_OPTIONS = {
    access: { add: policy('access', { allow: ['127.0.0.0/8'] }) },
    countries: { add: policy('access', { allowCountries: ['DE'], denyCountries: ['FR'] }) },
    clients: { fits: (slot) => !slot.permanent, add: fields({ when: { clients: ['127.0.0.0/8', '::1'] } }) },
    cache: {
        fits: forwards,
        add: policy('cache', (r) => ({ ttl: '1s', staleWhileRevalidate: r.pick(['0s', '9s']), staleIfError: '30s', fillOnRange: r.odds(0.5), credentialHeaders: r.pick([undefined, ['x-lang']]) })),
        acted: ({ response }) => /\bhit\b/.test(response.headers['cache-status']),
    },
    compress: { add: policy('compress', { minSize: 1 }), acted: ({ response }) => response.headers['content-encoding'] === 'br' },
    cors: { add: policy('cors', { origins: ['*'] }), acted: hasHeader('access-control-allow-origin') },
    errorPages: {
        add: policy('errorPages', (r, world) => ({
            upstream: r.pick([undefined, '5xx']),
            json: { problem: '{error.code}' },
            ...r.pick([{ html: { '5xx': '{error.message}' } }, { root: world.files, files: { '5xx': '/{error.status}.html' } }, { service: service(r), paths: { '4xx': '/page', '5xx': '/page' }, serviceHeaders: { 'x-team': 'a' } }]),
        })),
        request(request, r) {
            // On a guarded route, a browser would be redirected to the login.
            if (!request.json && !request.slot.guarded && r.odds(0.7)) request.headers.accept = 'text/html';
        },
    },
    headers: {
        add(route) {
            const { request, response } = route.policies.headers ?? {};
            route.policies.headers = { request: { ...request, add: { 'x-added': '{client}' } }, response: { ...response, add: { 'x-path': '{request.path}' } } };
        },
        acted: hasHeader('x-path'),
    },
    variables: {
        add(route) {
            const { response } = route.policies.headers ?? {};
            route.policies.headers = { ...route.policies.headers, response: { ...response, set: { ...response?.set, 'x-variable': '{request.header.x-plan}' } } };
            Object.assign(route, { rateWindows: ['200/1s'], limitBy: '{request.header.x-plan}' });
        },
        request: (request, r) => Object.assign(request.headers, { 'x-plan': r.pick(['free', 'gold']) }),
        acted: hasHeader('x-variable'),
        check({ request, response }) {
            if ('x-variable' in response.headers && response.headers['x-variable'] !== request.headers['x-plan']) fault('a variable has the value of another request', request);
        },
    },
    headersByStatus: {
        add(route) {
            const byStatus = ['2xx', '3xx', '4xx', '5xx'].map((status) => ({ status, set: { 'x-class': status } }));
            route.policies.headers = { ...route.policies.headers, response: { ...route.policies.headers?.response, byStatus } };
        },
        acted: hasHeader('x-class'),
        check({ request, response: { status, headers } }) {
            if (!request.grpc && headers?.['x-class'] && headers['x-class'][0] !== String(status)[0]) fault('a header is for another status', { status, headers, request });
        },
    },
    requestVariables: {
        add(route) {
            const set = { ...route.policies.headers?.response?.set, 'x-request': '{request.header.x-id} {request.method} {request.scheme}://{request.authority}{request.uri}' };
            route.policies.headers = { ...route.policies.headers, response: { ...route.policies.headers?.response, set } };
        },
        acted: hasHeader('x-request'),
        check({ request, response }) {
            const { id, method, scheme, host = '127.0.0.1', port, slot, spelling, file } = request;
            const actual = response.headers['x-request'];
            if (actual && !spelling && actual !== `${id} ${method} ${scheme}://${host}:${port}${slot.prefix}/${file}`) fault('a variable describes another request', { actual, request });
        },
    },
    secretHeader: {
        fits: forwards,
        add(route) {
            const { request, ...others } = route.policies.headers ?? {};
            route.policies.headers = { ...others, request: { ...request, secrets: [{ name: 'x-account', secret: 'upstream-key' }, { name: 'x-provider-only', secret: 'provider-key', services: ['provider'] }] } };
        },
    },
    'hidden fields': {
        fits: forwards,
        add(route) {
            const { request, ...others } = route.policies.headers ?? {};
            route.policies.headers = { ...others, request: { ...request, set: { ...request?.set, 'x-hidden-token': HIDDEN_VALUE } } };
        },
    },
    'drop-header': {
        fits: forwards,
        add(route, r) {
            const { request, ...others } = route.policies.headers ?? {};
            route.policies.headers = { ...others, request: { ...request, add: { ...request?.add, 'x-drops': '1' } } };
            route.tags = [`${r.pick(['drop-header', 'identity-header'])}:X-Forged`];
        },
        request: (request) => Object.assign(request.headers, { x_forged: '1' }),
    },
    upstreamModifier: { fits: forwards, add: policy('upstreamModifier', { name: 'sign', options: { key: SIGNING_KEY } }) },
    'dgate:upstream-auth': {
        fits: forwards,
        excludes: ['upstreamModifier'],
        add: policy('upstreamModifier', (r, world) => ({
            name: 'dgate:upstream-auth',
            options: { type: 'client_credentials', service: service(r), header: 'x-access-token', tokenUrl: `${world.upstreams.http}/token`, ...OAUTH_CLIENT },
        })),
    },
    mirror: {
        fits: (slot, target) => target.forwards || slot.name === 'llm',
        add: policy('mirror', (r) => ({ targets: [{ service: 'mirror' }, { service: service(r), percent: 50 }] })),
        acted: ({ request }, world) => world.upstreams.mirrored.has(request.id),
    },
    quota: { add: (route) => (route.policies.quota = [{ name: 'calls', limit: 1e9 }, { name: 'units', unit: 'tokens', limit: 1e12 }, { name: 'rate', limit: 1e9, per: 'minute' }]) },
    rewrite: { fits: forwards, add: policy('rewrite', { query: { set: { client: '{client}' } } }), acted: upstreamSaw('client=127.0.0.1') },
    split: { fits: forwards, add: policy('split', (r) => ({ service: service(r), header: 'x-lang' })) },
    static: {
        fits: (slot, target) => slot.target === undefined && target !== TARGETS['a fallback route'], // the folder would be its target
        add: policy('static', (r, world) => ({ root: world.files, maintenance: '/system/maintenance.html', extensions: ['html'], precompressed: ['gzip'], sendfile: r.odds(0.5), revalidate: r.pick(['0s', '1s']) })),
        acted: hasHeader('last-modified'),
    },
    'a maintenance route': { rare: true, add: (route) => (route.tags = [...route.tags ?? [], 'maintenance-route:target']) },
    'static.accelRedirect': {
        rare: true,
        fits: (slot, target) => forwards(slot, target) && slot.target === undefined,
        excludes: ['static'],
        add: policy('static', (r, world) => ({ accelRedirect: { '/files/': world.files } })),
        request: (request) => (request.headers['x-name-file'] = '1'),
        acted: ({ response }) => response.headers['x-seen'] !== undefined && response.headers['accept-ranges'] === 'bytes' && !('x-accel-redirect' in response.headers),
    },
    validate: { add: policy('validate', { query: { type: 'object' }, body: { type: 'object' }, bodyOptional: true, otherTypes: ['text/*'] }) },
    'validate.report': { excludes: ['validate'], add: policy('validate', { mode: 'report', query: { required: ['absent'] }, body: false }) },
    'dgate:aws-sigv4': {
        rare: true,
        fits: (slot, target) => target.forwards && slot.target === undefined,
        excludes: ['upstreamModifier', 'dgate:upstream-auth'],
        add: policy('upstreamModifier', (r) => ({
            name: 'dgate:aws-sigv4',
            options: { service: service(r), signingName: 's3', region: 'r', secret: 'aws', unsignedPayload: r.odds(0.5) },
        })),
    },
    'dgate:transform': {
        rare: true,
        fits: (slot, target) => target.forwards && slot.target === undefined,
        add: (route) => route.modules.unshift({ name: 'dgate:transform', options: { request: { remove: ['absent'], otherTypes: ['*/*'] }, response: { remove: ['absent'] } } }),
    },
    'dgate:waf': {
        rare: true,
        fits: (slot, target) => target.forwards && slot.target === undefined,
        add: (route, r, world) => route.modules.unshift({ name: 'dgate:waf', options: { url: world.upstreams.collector, otherBodies: 'skip', timeoutMs: 25000, inspectBody: r.odds(0.5) } }),
    },
    'dgate:webhook': {
        rare: true,
        fits: (slot, target) => target.forwards && slot.target === undefined,
        add: (route) => route.modules.unshift({ name: 'dgate:webhook', options: { format: 'github', secret: 'upstream-key' } }),
        sign(request, r, world) {
            if (world.calm || r.odds(0.9)) request.headers['x-hub-signature-256'] = `sha256=${createHmac('sha256', UPSTREAM_KEY).update(request.body ?? '').digest('hex')}`;
        },
        check({ request, response }) {
            if (!request.headers['x-hub-signature-256'] && response.headers['x-id'] === request.id) fault('an unsigned webhook is forwarded', request);
        },
    },
    setCaller: { rare: true, excludes: ['guards'], add: fields({ guards: ['setCaller'] }), acted: hasHeader('x-called-by') },
    guards: {
        rare: true,
        add: fields({ guards: ['guard'] }),
        request(request, r, world) {
            if (!world.calm && r.odds(0.1)) request.headers['x-unwelcome'] = '1';
        },
        check({ request, response }) {
            if (request.headers['x-unwelcome'] && response.headers['x-id'] === request.id) fault('a request passes a guard module', request);
        },
    },
    skipModules: { rare: true, add: fields({ skipModules: ['shared'] }) },
    rateWindows: { add: fields((r) => ({ rateWindows: ['200/1s'], limitBy: r.pick(['client', 'route']), rateHeaders: 'standard' })), acted: hasHeader('ratelimit') },
    sharedLimits: { add: fields({ sharedLimits: ['all'] }) },
    maxConcurrent: { rare: true, add: fields({ maxConcurrent: 4 }) },
    limitGroup: { rare: true, add: fields({ maxConcurrent: 4, limitGroup: 'group' }) },
    maxRequestBody: {
        rare: true,
        add: fields({ maxRequestBody: 100000 }),
        check({ request, response }) {
            const isUpstreams = response.headers['x-id'] === request.id && response.status < 300;
            if (isUpstreams && request.headers['content-length'] > 100000 && !request.grpc) fault('a body above the limit is forwarded', request);
        },
    },
    retryOn: { excludes: ['a fallback route'], fits: forwards, add: fields({ retryOn: [503] }) },
    retryMethods: { excludes: ['a fallback route'], rare: true, fits: forwards, add: fields({ retryMethods: ['POST'] }) },
    routeTimeouts: { excludes: ['a fallback route'], rare: true, fits: forwards, add: fields((r) => ({ [r.pick(['attemptTimeout', 'totalTimeout'])]: r.pick(['100ms', '800ms']) })) },
    idleTimeout: { excludes: ['a fallback route'], rare: true, fits: forwards, add: fields((r) => ({ idleTimeout: r.pick(['100ms', '800ms', '2h']) })) },
    rawPathFallback: {
        fits: forwards,
        add: fields({ rawPath: true, rawPathFallback: true, stripPath: false }),
        request(request, r) {
            if (r.odds(0.4)) request.detour = '/outside/..';
            else if (!request.spelling && r.odds(0.5)) request.spelling = 'inside/../';
        },
        acted: ({ request, response }) => request.detour !== undefined && response.headers['x-seen']?.includes(` ${request.slot.prefix}/`),
    },
    preserveHost: { rare: true, fits: forwards, add: fields({ preserveHost: true }) },
    defaultPorts: {
        aloneOn: 'r5',
        fits: (slot) => slot.onListeners,
        excludes: ['sites', 'trustedProxy'],
        add: fields({ defaultPorts: true }),
        request(request, r, world) {
            if (!request.certificate && r.odds(0.7)) request.port = world.portOf({}, request.scheme);
        },
        acted: ({ request }, world) => request.port === world.portOf({}, request.scheme),
    },
    anySni: {
        aloneOn: 'r5',
        fits: (slot) => slot.onListeners && !slot.guarded, // sessions and client certificates are for the other listener
        excludes: ['sites', 'defaultPorts'],
        add: (route) => route.listeners.push('named'),
        request(request, r) {
            if (request.scheme === 'https' && r.odds(0.7)) request.host = NAMED_HOST;
        },
        acted: ({ request }) => request.host === NAMED_HOST,
    },
    trustedProxy: {
        aloneOn: 'r5',
        fits: (slot, target) => slot.onListeners && forwards(slot, target),
        add: policy('rewrite', { query: { set: { client: '{client}' } } }),
        request: (request) => Object.assign(request.headers, { 'x-forwarded-for': '127.0.0.8, 127.0.0.9' }),
        acted: upstreamSaw('client=127.0.0.9'),
        check({ request, response }) {
            if (response.headers['x-seen']?.includes('client=127.0.0.8')) fault('a forged client address is trusted', request);
        },
    },
    'site with several hosts': {
        rare: true,
        fits: (slot) => !slot.permanent,
        excludes: ['sites', 'site for any host', 'anySni'],
        add: fields((r, world) => ({ hosts: world.site.hosts })),
        request(request, r) {
            if (request.scheme === 'http' && r.odds(0.7)) request.host = SECOND_HOST;
        },
        acted: ({ request }) => request.host === SECOND_HOST,
    },
    'site for any host': {
        aloneOn: 'r5',
        fits: (slot) => slot.onListeners,
        excludes: ['sites', 'defaultPorts', 'trustedProxy'],
        add: (route, r, world) => route.listeners.push(`any-${world.ports.any}`),
        request(request, r, world) {
            if (request.scheme === 'http' && r.odds(0.7)) Object.assign(request, { port: world.ports.any, host: `h${r.below(9)}.test` });
        },
        acted: ({ request }, world) => request.port === world.ports.any,
    },
    sites: {
        rare: true,
        fits: (slot) => !slot.permanent, // a route with hosts would shadow the guarded prefix inside it
        add: (route, r) => (route.redirectHttpsStatus = r.pick([301, 307, 308])),
        async convert({ redirectHttpsStatus, ...route }) {
            const settings = { ...route, paths: undefined, hosts: undefined, redirectHttps: undefined, guards: undefined };
            const { routes } = await expand({ '127.0.0.1': { acme: false, redirectHttps: redirectHttpsStatus, [route.paths[0]]: settings } });
            return { ...settings, redirectHttpsStatus, ...routes[0], name: undefined, guards: route.guards };
        },
        check({ request, route, response }) {
            if (request.scheme === 'http' && response.status !== route.redirectHttpsStatus) fault('an HTTPS site does not redirect with its status', request);
        },
        acted: ({ request, response }, world) => response.headers.location?.startsWith(`https://127.0.0.1:${world.portOf(request.slot, 'https')}/`),
    },
    ...Object.fromEntries(Object.keys(FILTERS).map((name) => [`module ${name}`, {
        rare: true,
        // A program would be the handler of such a route.
        fits: (slot, target) => target !== TARGETS['a fallback route'] || !['cacheApi', 'program', 'worker', 'middleware'].includes(name),
        excludes: ['pipeResponse', 'nodeStreams', 'htmlRewriter', 'cacheApi'].includes(name) ? ['llm', 'mcpServer', 'module watchEvents'] : { watchEvents: ['llm', 'mcpServer'] }[name],
        add: (route) => route.modules.unshift(name),
        ...MODULE_ROWS[name],
    }])),
};

// A service starts with one URL of plain HTTP/1.1. Rows apply in this order.
const addUrl = (name) => ({ add: (s, r, world) => s.urls.push(world.upstreams[name]), acted: upstreamSaw(`${name} `) });

export const SERVICE_OPTIONS = {
    h2c: addUrl('h2c'),
    unixSocket: addUrl('unix'),
    tls: addUrl('https'),
    deadEndpoint: { add: (s, r, world) => s.urls.push(world.upstreams.dead) },
    http2: { rare: true, add: fields((r, world) => ({ urls: [world.upstreams.https], http2: true })), acted: upstreamSaw('https 2.0') },
    discover: { rare: true, add: fields((r) => ({ urls: undefined, http2: false, discover: { srv: `_http._tcp.n${r.below(9)}.test` } })) },
    balance: { add: fields((r) => ({ balance: r.pick(['least_conn', 'hash']) })) },
    peakEwma: { rare: true, add: fields({ balance: 'peak_ewma' }) },
    healthCheck: { add: fields({ healthPath: '/health', healthInterval: '300ms' }) },
    healthRequest: { rare: true, add: fields({ healthPath: '/health', healthHost: 'health.test', healthHeaders: { 'X-Probe': 'yes' } }) },
    hostName: { add: (s, r, world) => Object.assign(s, { failStatuses: [503], urls: s.urls && [...s.urls, world.upstreams.http.replace('127.0.0.1', 'replicas.test')] }) },
    sticky: { rare: true, add: fields({ sticky: { cookie: 'pin' } }), acted: setsCookie(/^pin=/) },
    locationRewrites: { rare: true, add: fields({ locationRewrites: ['/inner/ /outer/'] }), acted: ({ response }) => response.headers.refresh === '9; url=/outer/a' },
    cookieRewrites: {
        rare: true,
        add: fields({ cookiePathRewrites: ['/inner/ /outer/'], cookieDomainRewrites: ['inner.test outer.test'] }),
        acted: setsCookie(/^app=1; Path=\/outer\/a; Domain=outer\.test$/),
    },
    slowStart: { rare: true, add: fields({ slowStart: '1s' }) },
    backupUrls: { rare: true, add: fields((r, world) => ({ backupUrls: [`${world.upstreams.http}/backup`] })) },
    failStatuses: { rare: true, add: fields({ failStatuses: [503] }) },
    retryDelay: { rare: true, add: fields({ retryTimeout: '20ms' }) },
    serviceTimeouts: { rare: true, add: fields((r) => ({ [r.pick(['requestTimeout', 'idleTimeout', 'totalTimeout'])]: '600ms' })) },
    maxResponseBody: { rare: true, add: fields({ maxResponseBody: 100000 }) },
    buffering: { add: fields((r) => ({ buffering: r.pick(['both', 'both', 'requests', 'responses', 'chunked']) })) },
    serviceConcurrency: { rare: true, add: fields({ maxConcurrent: 4 }) },
    adaptiveConcurrency: { add: fields({ adaptiveConcurrency: true }) },
};

export const FEATURES = { ...TARGETS, ...GUARDS, ...ROUTE_OPTIONS, ...SERVICE_OPTIONS };
