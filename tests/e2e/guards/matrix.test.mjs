// Guard × responder × place: an anonymous request gets nothing, or the server warns about exactly that route.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { Gateway, withUpstream } from '../lib/gateway.mjs';
import { logIn, mockProvider, signToken } from '../lib/mock_provider.mjs';

const PASS = { 'X-Pass': 'yes' };
const MODULES = {
    modifier: 'export function requestModifier(ctx) { if (ctx.request().headers.get("X-Pass") !== "yes") return new Response("no", { status: 401 }); return true; }',
    program: 'export default { fetch: (r) => r.headers.get("X-Pass") === "yes" ? fetch(r) : new Response("no", { status: 401 }) };',
    login: 'export const authenticate = (ctx) => ctx.request().headers.has("Authorization") ? { id: "ada", issuer: "test" } : null;',
    handler: 'export const requestHandler = () => new Response("private");',
    application: 'export default { fetch: () => new Response("private") };',
};
const auth = (section) => ({ policies: { auth: section } });
const credential = async ({ gateway, namespace }, more) => (await gateway.admin('POST', '/api/v1/credential', { namespace, collection: 'keys', caller: 'ada', ...more })).json.data;

// By policy or method: the settings, and the headers of an admitted request.
const GUARDS = {
    access: [() => ({ policies: { access: { allow: ['192.0.2.1'] } } }), () => ({ 'X-Forwarded-For': '192.0.2.1' })],
    key: [() => auth({ credentials: 'keys', key: {} }), async (w) => ({ 'X-Api-Key': (await credential(w)).key })],
    basic: [() => auth({ credentials: 'keys', basic: {} }), async (w) => await credential(w, { user: 'ada', password: 'long password' }) && { Authorization: `Basic ${btoa('ada:long password')}` }],
    jwt: [({ issuer }) => auth({ jwt: { issuer, audience: 'a' } }), ({ issuer }) => ({ Authorization: `Bearer ${signToken({ iss: issuer, aud: 'a', sub: 'ada', exp: 4e9 })}` })],
    login: [({ issuer }) => auth({ oidc: { issuer, clientId: 'app' } }), async (w) => (await logIn(w.gateway, '/upstream/a', { Host: w.namespace })).headers],
    forward: [({ url }) => auth({ forward: { url: `${url}/auth` } }), () => PASS],
    module: [() => auth({ module: { name: 'login' } }), () => ({ Authorization: 'Custom a' })],
    modifier: [() => ({ modules: ['modifier'] }), () => PASS],
    program: [() => ({ modules: ['program'] }), () => PASS],
    webhook: [() => ({ modules: [{ name: 'dgate:webhook', options: { format: 'github', secret: 'hook' } }] }), () => ({})],
};

const RESPONDERS = {
    upstream: { service: 's', name: 'upstream', methods: ['GET'] },
    cache: { service: 's', policies: { cache: { ttl: '1m', perCaller: false } } },
    split: { service: 's', policies: { split: { service: 's', percent: 100 } } },
    static: { folder: './www' },
    respond: { policies: { respond: { text: 'private' } } },
    late: { policies: { respond: { text: 'private', afterValidation: true } } },
    redirect: { policies: { redirect: { to: '/private' } } },
    handler: { modules: ['handler'] },
    application: { modules: ['application'] },
    llm: { policies: { llm: { models: { m: [{ service: 's' }] } } } },
    mcp: { policies: { mcp: { tools: ['upstream'], instructions: 'private' } } },
};
const BODIES = {
    llm: { model: 'm', messages: [{ role: 'user', content: 'hello' }] },
    mcp: { jsonrpc: '2.0', id: 1, method: 'initialize', params: { protocolVersion: '2025-06-18', capabilities: {}, clientInfo: { name: 'a', version: '1' } } },
};

// These decide nothing about who gets in, and give no response to a rejected request but an error.
const NEITHER = ['quota', 'validate', 'rewrite', 'headers', 'cors', 'upstream_modifier', 'error_pages', 'mirror', 'compress'];

// A program without an upstream is an application, which these responders precede.
const exceptionsOf = (guard, place) => (guard === 'program' && ['path', 'site'].includes(place) ? ['static', 'respond', 'late', 'redirect', 'llm'] : []);

test('each policy and each method of auth has a row', () => {
    const policies = [...readFileSync('src/proxy/policies/policies.def', 'utf8').matchAll(/^POLICY\(\w+, (\w+)\)/gm)].map(([, name]) => name);
    assert.equal(policies.length, readdirSync('src/proxy/policies').filter((name) => !name.includes('.')).length);
    for (const policy of policies) {
        const schema = readFileSync(`src/proxy/policies/${policy}/${policy}_schema.c`, 'utf8');
        const guards = [...schema.matchAll(/(\w+)",\s+\.guard = POLICIES_(?:METHOD|FILTERS)/g)].map(([, name]) => name);
        assert.deepEqual(guards.filter((name) => !(name in GUARDS)), []);
        assert.ok(guards.length > 0 || policy in RESPONDERS || (NEITHER.includes(policy) && !schema.includes('.response =')), policy);
    }
});

function configOf(settings, url) {
    const places = ['path', 'site', 'namespace', 'direct-site', 'direct-path'];
    const direct = { ...settings.policies, guard: settings.modules };
    const above = { site: settings, 'direct-site': direct, 'direct-path': { '/{any}/**': direct } };
    const inEach = (...resources) => places.flatMap((namespace) => resources.map((resource) => ({ namespace, ...resource })));
    const pathsWith = (guard) => Object.fromEntries(Object.entries(RESPONDERS).map(([name, own]) => [name === 'upstream' ? '/upstream/a' : `/${name}/**`,
        { ...own, name, policies: { ...guard.policies, ...own.policies }, modules: [...guard.modules ?? [], ...own.modules ?? []] }]));
    return {
        workers: 1,
        proxy: { x_forwarded_for_depth: 1 },
        namespaces: places.map((name) => ({ name, ...(name === 'namespace' && settings) })),
        services: inEach({ name: 's', urls: [url] }),
        secrets: inEach({ name: 'hook', data: 'hook' }),
        collections: inEach({ name: 'keys', visibility: 'private' }),
        modules: inEach(...Object.entries(MODULES).map(([name, payloadRaw]) => ({ name, payloadRaw }))),
        sites: Object.fromEntries(places.map((place) => [`http://${place}`, { namespace: place, ...above[place], ...pathsWith(place === 'path' ? settings : {}) }])),
    };
}

async function getsPrivate({ gateway, namespace }, responder, credentials) {
    const body = JSON.stringify(BODIES[responder]);
    const signature = credentials && { 'X-Hub-Signature-256': `sha256=${createHmac('sha256', 'hook').update(body ?? '').digest('hex')}` };
    const headers = { Host: namespace, 'Content-Type': 'application/json', 'X-Forwarded-For': '198.51.100.1', ...signature, ...credentials };
    const response = await gateway.proxy(responder === 'llm' ? '/llm/v1/chat/completions' : `/${responder}/a`, { method: body ? 'POST' : 'GET', headers, body });
    return `${response.text}${response.headers.location}`.includes('private');
}

function upstream(req, res) {
    if (req.url === '/auth') return res.writeHead(req.headers['x-pass'] ? 204 : 401).end();
    res.setHeader('Content-Type', 'application/json').end('{"choices":[{"message":{"content":"private"}}],"usage":{"prompt_tokens":1,"completion_tokens":1}}');
}

for (const [guard, [settingsOf, credentialsOf]] of Object.entries(GUARDS)) {
    test(guard, (t) => withUpstream(upstream, async (url) => {
        const issuer = (await mockProvider(t)).url;
        const settings = settingsOf({ url, issuer });
        const gateway = new Gateway(configOf(settings, url));
        t.after(() => gateway.remove());
        mkdirSync(join(gateway.dir, 'www'));
        writeFileSync(join(gateway.dir, 'www/a'), 'private');
        await gateway.start();
        for (const { name: namespace } of gateway.config.namespaces) {
            const world = { gateway, namespace, issuer };
            const credentials = await credentialsOf(world);
            const findings = (await gateway.admin('GET', `/api/v1/doctor?namespace=${namespace}`)).json.data.filter((f) => f.check === 'guard_gap');
            const found = { namespace, broken: [], open: [], warned: Object.keys(RESPONDERS).filter((name) => findings.some((f) => f.name === name)) };
            for (const responder of Object.keys(RESPONDERS)) {
                if (!await getsPrivate(world, responder, credentials)) found.broken.push(responder);
                if (await getsPrivate(world, responder)) found.open.push(responder);
            }
            const exceptions = exceptionsOf(guard, namespace);
            assert.deepEqual(found, { namespace, broken: [], open: exceptions, warned: [] });
        }
    }));
}
