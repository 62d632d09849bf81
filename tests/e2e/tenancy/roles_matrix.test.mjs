// Every operation of the OpenAPI document, with every role.
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { freePort } from '../lib/gateway.mjs';
import { statusOf, Teams } from '../lib/teams.mjs';

// Requests are about the namespace "team". rank is the role there, everywhere the role in all.
const RANKS = { viewer: 1, editor: 2, admin: 3 };
const CALLERS = [{ name: 'anonymous', rank: 0, everywhere: 0 }];
for (const [role, rank] of Object.entries(RANKS)) {
    CALLERS.push({ name: `${role}-of-team`, roles: `team:${role}`, rank, everywhere: 0 });
    CALLERS.push({ name: `${role}-of-other`, roles: `other:${role}`, rank: 0, everywhere: 0 });
    CALLERS.push({ name: `${role}-of-all`, roles: `*:${role}`, rank, everywhere: rank });
}

const ALLOWS = {
    public: () => true,
    account: (c) => c.name !== 'anonymous',
    viewer: (c) => c.rank >= RANKS.viewer,
    editor: (c) => c.rank >= RANKS.editor,
    admin: (c) => c.rank >= RANKS.admin,
    anyEditor: (c) => c.roles !== undefined && !c.name.startsWith('viewer'),
    globalViewer: (c) => c.everywhere >= RANKS.viewer,
    globalAdmin: (c) => c.everywhere >= RANKS.admin,
};

const PROGRAM = 'export const requestHandler = () => new Response("x");';
const FIELDS = {
    namespace: {},
    domain: { patterns: ['x.example'] },
    service: { urls: ['http://127.0.0.1:1'] },
    route: { paths: ['/x'], methods: ['GET'] },
    module: { payloadRaw: PROGRAM },
    collection: {},
    document: { data: {} },
    secret: { data: 'x' },
    listener: { port: await freePort(), hosts: ['x.example'], namespaces: ['team'] },
    user: { password: '$2y$05$abcdefghijklmnopqrstuu7nFISH/8YdwlXD3lw69A4iBUf6fvWAW', roles: 'team:viewer' },
    token: { roles: 'team:viewer' },
};
const IN_TEAM = '?namespace=team';
const FILE = { services: [{ name: 'x', ...FIELDS.service }] };

// needs: a key of ALLOWS. status: what those get who may, if it is not 200 or 201.
// inBody: only the body decides, for a caller who has the role in some namespace.
const EXPECTED = {
    'GET /healthz': { needs: 'account' },
    'GET /readyz': { needs: 'account' },
    'GET /changelog': { needs: 'account', varies: true },
    'GET /metrics': { needs: 'globalViewer' },
    'GET /api/v1/proxy': { needs: 'account' },
    'GET /api/v1/openapi.json': { needs: 'account' },
    'GET /api/v1/schema/config.json': { needs: 'account' },
    'GET /api/v1/whoami': { needs: 'account' },
    'PUT /api/v1/whoami/password': { needs: 'account', body: {}, status: 400 },
    'POST /api/v1/session': { needs: 'account', varies: true },
    'DELETE /api/v1/session': { needs: 'account' },
    'GET /api/v1/sso': { needs: 'account', status: 404 }, // these three exist only with admin.oidc
    'POST /api/v1/sso/login': { needs: 'account', status: 404 },
    'POST /api/v1/sso/session': { needs: 'account', status: 404 },
    'GET /api/v1/changelog': { needs: 'globalAdmin' },
    'GET /api/v1/backup': { needs: 'globalAdmin' },
    'POST /api/v1/restore': { needs: 'globalAdmin', body: {}, status: 400 },
    'POST /api/v1/plan': { needs: 'viewer', query: IN_TEAM, body: FILE, inBody: true },
    'POST /api/v1/apply': { needs: 'editor', query: IN_TEAM, body: FILE, inBody: true },
    'POST /api/v1/rollback': { needs: 'viewer', query: IN_TEAM, body: { to: 1e9, onlyPlan: true }, status: 400, inBody: true },
    'GET /api/v1/credential': { needs: 'editor', query: `${IN_TEAM}&collection=keys` },
    'POST /api/v1/credential': { needs: 'editor', body: { namespace: 'team', collection: 'keys', caller: 'x' }, inBody: true },
    'GET /api/v1/export': { needs: 'viewer', query: IN_TEAM },
    'GET /api/v1/history': { needs: 'viewer', query: IN_TEAM },
    'GET /api/v1/logs': { needs: 'viewer', query: IN_TEAM },
    'GET /api/v1/events': { needs: 'viewer', query: IN_TEAM, streams: true },
    'GET /api/v1/stats': { needs: 'viewer', query: IN_TEAM },
    'GET /api/v1/stats/{kind}': { needs: 'globalViewer' },
    'GET /api/v1/stats/{kind}/{namespace}/{name}': { needs: 'globalViewer' },
    'GET /api/v1/service-health': { needs: 'account' },
    'GET /api/v1/service-health/{namespace}/{name}': { needs: 'viewer' },
    'GET /api/v1/failures': { needs: 'account' },
    'GET /api/v1/traffic': { needs: 'account', varies: true },
    'GET /api/v1/attention': { needs: 'account' },
    'GET /api/v1/doctor': { needs: 'account' },
    'GET /api/v1/certificates': { needs: 'account' },
    'GET /api/v1/route-status': { needs: 'account' },
    'GET /api/v1/route-status/{namespace}/{name}': { needs: 'viewer' },
    'POST /api/v1/profile': { needs: 'viewer', query: `${IN_TEAM}&seconds=0`, status: 400 },
    'GET /api/v1/traces': { needs: 'anyEditor' },
    'POST /api/v1/traces': { needs: 'editor', query: IN_TEAM, body: { route: 'none' }, status: 404, inBody: true },
    'GET /api/v1/traces/{id}': { needs: 'anyEditor', status: 404 },
    'DELETE /api/v1/traces/{id}': { needs: 'anyEditor', status: 404 },
    'GET /api/v1/switched-off': { needs: 'account' },
    'GET /api/v1/disabled-routes': { needs: 'account' },
    'GET /api/v1/switched-off/{namespace}/{name}': { needs: 'viewer', status: 404 },
    'GET /api/v1/disabled-routes/{namespace}/{name}': { needs: 'viewer', status: 404 },
    'DELETE /api/v1/switched-off/{namespace}/{name}': { needs: 'editor', status: 404 },
    'DELETE /api/v1/disabled-routes/{namespace}/{name}': { needs: 'editor', status: 404 },
    'DELETE /api/v1/cache/{namespace}/{name}': { needs: 'editor' },
    'GET /api/v1/module-caches/{name}': { needs: 'viewer' },
    'DELETE /api/v1/module-caches/{name}': { needs: 'editor' },
    'POST /api/v1/module/{namespace}/{name}/promote': { needs: 'editor', status: 409 },
    'POST /api/v1/domain/{namespace}/{name}/retry': { needs: 'editor', status: 409 },
    'POST /api/v1/module/{namespace}/{name}/run': { needs: 'editor', body: { cron: 'never' }, status: 400 },
    'GET /api/v1/usage': { needs: 'viewer', query: IN_TEAM },
    'POST /api/v1/usage/reset': { needs: 'editor', query: IN_TEAM, body: { quota: 'x', caller: 'x' }, status: 404, inBody: true },
    'GET /api/v1/listener-status': { needs: 'globalViewer' },
    'GET /api/v1/schedules': { needs: 'account' },
    'GET /api/v1/schedules/{namespace}/{name}': { needs: 'viewer' },
    'POST /api/v1/route-explain': { needs: 'account', body: {}, status: 400 },
    'POST /api/v1/module-check': { needs: 'editor', query: IN_TEAM, body: {}, status: 400 },
    'POST /api/v1/module-run': { needs: 'editor', query: IN_TEAM, body: {}, status: 400 },
    'GET /api/v1/cluster/status': { needs: 'globalViewer' },
    'GET /api/v1/encryption': { needs: 'globalViewer' },
    'GET /api/v1/cluster/members': { needs: 'globalViewer' },
    'GET /api/v1/cluster/compare': { needs: 'globalViewer', status: 400 },
    'PUT /api/v1/cluster/members/{name}': { needs: 'globalAdmin', status: 400 },
    'DELETE /api/v1/cluster/members/{name}': { needs: 'globalAdmin', status: 400 },
    'POST /api/v1/cluster/enter': { needs: 'globalAdmin', status: 400 },
    'POST /api/v1/cluster/rotate': { needs: 'globalAdmin', status: 400 },
    'POST /api/v1/cluster/transfer': { needs: 'globalAdmin', status: 400 },
    'POST /api/v1/cluster/found-again': { needs: 'globalAdmin', status: 400 },
    'POST /api/v1/cluster/recover': { needs: 'globalAdmin', status: 400 },
    'POST /api/v1/cluster/join': { needs: 'public', body: {}, status: 400 },
};

function expectKind(kind, tail, { list, read, write, query = IN_TEAM, deleted }) {
    const one = `/api/v1/${kind}/${tail}`;
    EXPECTED[`GET /api/v1/${kind}`] = { needs: list ?? read, query };
    EXPECTED[`GET ${one}`] = { needs: read };
    EXPECTED[`PUT ${one}`] = { needs: write, body: FIELDS[kind] };
    EXPECTED[`PATCH ${one}`] = { needs: write, body: {} };
    EXPECTED[`DELETE ${one}`] = { needs: write, status: deleted, restore: kind };
}
for (const kind of ['domain', 'service', 'route', 'module', 'collection']) expectKind(kind, '{namespace}/{name}', { read: 'viewer', write: 'editor' });
expectKind('secret', '{namespace}/{name}', { read: 'editor', write: 'editor' });
expectKind('document', '{namespace}/{collection}/{id}', { read: 'viewer', write: 'editor', query: `${IN_TEAM}&collection=notes` });
expectKind('namespace', '{name}', { list: 'account', read: 'viewer', write: 'admin', query: '', deleted: 409 });
expectKind('listener', '{name}', { read: 'globalViewer', write: 'globalAdmin', query: '' });
for (const kind of ['user', 'token']) expectKind(kind, '{name}', { read: 'globalAdmin', write: 'globalAdmin', query: '' });

let teams;
let operations;
before(async () => {
    teams = await Teams.start(Object.fromEntries(CALLERS.filter((c) => c.roles).map((c) => [c.name, c.roles])), { proxy: { listener_ports: [String(FIELDS.listener.port)] } });
    await teams.ok('root', 'PUT', 'namespace/other', {});
    const { paths } = await teams.ok('root', 'GET', 'openapi.json');
    operations = Object.entries(paths).flatMap(([template, item]) =>
        Object.keys(item).filter((key) => !['parameters', 'summary', 'description'].includes(key)).map((key) => {
            const id = `${key.toUpperCase()} ${template}`;
            const values = { namespace: 'team', name: /^\/api\/v1\/(namespace|module-caches)\//.test(template) ? 'team' : 'x', collection: 'notes', id: 'x', kind: 'route' };
            const path = template.replace(/\{(\w+)\}/g, (_, name) => values[name]);
            return { id, method: key.toUpperCase(), path, url: path + (EXPECTED[id]?.query ?? ''), ...EXPECTED[id] };
        }));
});
after(() => teams?.remove());

// What requests name is called x; what they do not name is called hidden.
async function fillTeam() {
    await teams.ok('root', 'PUT', 'namespace/team', {});
    await teams.ok('root', 'PUT', 'namespace/hidden', {});
    await teams.ok('root', 'PUT', 'collection/team/notes', {});
    await teams.ok('root', 'PUT', 'collection/team/keys', { visibility: 'private' });
    for (const name of ['x', 'hidden']) {
        const own = { domain: { patterns: [`${name}.example`] }, route: { paths: [`/${name}`] }, listener: { hosts: [`${name}.example`] } };
        for (const [kind, fields] of Object.entries(FIELDS).filter(([kind]) => kind !== 'namespace')) {
            const prefix = { user: '', token: '', listener: '', document: 'team/notes/' }[kind] ?? 'team/';
            await teams.ok('root', 'PUT', `${kind}/${prefix}${name}`, { ...fields, ...own[kind] });
        }
    }
}

async function outcome(caller, op) {
    const { status, text, headers } = await teams.call(caller.name, op.method, op.url, op.body);
    return { status, text, headers: { ...headers, date: undefined } };
}

// The responses that must not depend on what the team has: rejections, and all that outsiders get.
async function outsideView() {
    const view = {};
    for (const op of operations) {
        for (const caller of CALLERS) {
            const allowed = ALLOWS[op.needs](caller);
            if (allowed && (caller.rank > 0 || op.varies)) continue;
            const key = `${caller.name}: ${op.id}`;
            view[key] = await outcome(caller, op);
            if (!allowed) assert.equal(view[key].status, caller.roles ? 403 : 401, `${key}: ${view[key].text}`);
            if (!/openapi|schema/.test(op.id)) assert.doesNotMatch(view[key].text, /hidden/, key);
        }
    }
    return view;
}

test('every operation has an expectation', () => {
    assert.deepEqual(operations.map((op) => op.id).sort(), Object.keys(EXPECTED).sort());
});

test('rejections are the same whether or not the resource exists, and name nothing else', async () => {
    const without = await outsideView();
    await fillTeam();
    const revision = async () => (await teams.ok('root', 'GET', 'changelog?limit=1')).data[0].revision;
    const last = await revision();
    assert.deepEqual(await outsideView(), without);
    assert.equal(await revision(), last);
});

test('rejections do not wait for the body', async () => {
    for (const op of operations.filter(({ method }) => method !== 'GET')) {
        for (const caller of CALLERS.filter((c) => !ALLOWS[op.needs](c))) {
            const hasRoleElsewhere = caller.roles && (op.needs === 'viewer' || !caller.name.startsWith('viewer'));
            if (op.inBody && hasRoleElsewhere) continue;
            const raw = await teams.begin(caller.name, op.method, op.url, 1000);
            assert.equal(await statusOf(raw), caller.roles ? 403 : 401, `${caller.name}: ${op.id}`);
            raw.close();
        }
    }
});

test('callers with the role are served', async () => {
    await fillTeam();
    for (const op of operations) {
        for (const caller of CALLERS.filter(ALLOWS[op.needs])) {
            const raw = op.streams && (await teams.begin(caller.name, op.method, op.url, 0));
            const { status, text } = raw ? { status: await statusOf(raw) } : await outcome(caller, op);
            if (raw) raw.close();
            assert.equal(status === 201 ? 200 : status, op.status ?? 200, `${caller.name}: ${op.id}: ${text}`);
            if (op.restore) await teams.ok('root', 'PUT', op.path, FIELDS[op.restore]);
        }
    }
});
