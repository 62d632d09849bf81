// Random sites, routes from the API and rewriting modules, against the reference model in lib/guard_model.mjs.
// SEED is the first seed, and SITES their number: SEED=1000 SITES=500 node --test tests/e2e/guards/three_rules.test.mjs
import assert from 'node:assert/strict';
import { Agent } from 'node:http';
import test from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { cli } from '../lib/cli.mjs';
import { withGateway, withUpstream } from '../lib/gateway.mjs';
import { expected } from '../lib/guard_model.mjs';
import { seeded } from '../lib/seeded.mjs';

const FIRST = Number(process.env.SEED ?? 1);
const SITES = Number(process.env.SITES ?? 40);
const REQUESTS = 120;

const PATTERNS = ['/a/**', '/a/b/**', '/a/b/c/**', '/a/x', '/a/b/y', '/b/**', '/b/a/**', '/c', '/c/d/**'];
const LEAVES = ['/a/b/c/**', '/a/x', '/a/b/y', '/b/a/**'];
const ROUTE_PATTERNS = ['/a/new/**', '/a/b/new', '/a/x/new/**', '/b/a/new/**', '/c/new', '/new/**'];
const PATHS = ['/', '/ab', ...[...PATTERNS, ...ROUTE_PATTERNS].flatMap((pattern) => ['', '/z'].map((rest) => pattern.replace('/**', '') + rest))];
const METHODS = ['GET', 'GET', 'POST', 'DELETE'];
const ADDRESSES = ['192.0.2.1', '192.0.2.2', '192.0.2.3'];
const KEYS = ['k1', 'k2'];

const middleware = (body) => `import { middleware } from "dgate"; export default middleware((request, next) => { ${body} });`;
const modifier = (body) => `export function requestModifier(ctx) { const request = ctx.request(); ${body} }`;
const token = (name) => `const token = request.headers.get("X-${name}");`;
const MOVE = 'const [method, path] = (request.headers.get("X-To") || "").split(" ");';
const MOVED = 'path ? new Request(new URL(path, request.url), { method, headers }) : new Request(request, { headers })';
const mark = (name) => `const headers = new Headers(request.headers); headers.append("X-Modules", "${name}");`;
const GUARDS = {
    and: modifier(`${token('and')} return token && token === "yes";`),
    lookup: modifier(`${token('lookup')} return new Map([["yes", { admin: true }]]).get(token)?.admin;`),
    next: middleware(`${token('next')} return token === "yes" ? next(request) : new Response(null, { status: 403 });`),
};
const MODULES = {
    first: modifier('request.headers.add("X-Modules", "first");'),
    second: middleware(`${mark('second')} return next(new Request(request, { headers }));`),
    'move-modifier': modifier(`request.headers.add("X-Modules", "move-modifier"); ${MOVE} if (path) { request.method = method; request.path = path; }`),
    'move-middleware': middleware(`${mark('move-middleware')} ${MOVE} return next(${MOVED});`),
    'move-program': `export default { fetch(request) { ${mark('move-program')} ${MOVE} return fetch(${MOVED}); } };`,
};

function randomLine({ below, pick }, pattern, mover) {
    const some = (odds, values) => (below(odds) === 0 ? pick(values) : undefined);
    const list = (names) => [[pick(names)], [pick(names)], [false], [false, pick(names)]];
    const line = {
        pattern,
        ...some(3, [{ upstream: 'one' }, { upstream: 'two' }, { upstream: 'two' }, { respond: 200 }, { respond: pick([403, 404]) }]),
        auth: some(3, [...KEYS, false]),
        ...some(4, [{ allow: ADDRESSES[0] }, { allow: ADDRESSES[1] }, { deny: [pick(ADDRESSES.slice(1))] }, { access: false }]),
        guard: some(4, list(Object.keys(GUARDS))),
        module: some(3, list(['first', 'second', mover])),
        header: some(4, list(['a', 'b'])),
    };
    const isGuarded = line.auth && line.respond === undefined;
    return { ...line, methods: isGuarded && LEAVES.includes(pattern) ? some(2, [['GET'], ['DELETE']]) : undefined };
}

function randomWorld(random) {
    const { below, pick } = random;
    const mover = pick(Object.keys(MODULES).slice(2));
    const root = randomLine(random, '/**', mover);
    const site = { ...root, upstream: 'one', respond: undefined, module: below(3) > 0 ? [mover] : root.module };
    const paths = PATTERNS.filter(() => below(2) === 0).map((pattern) => randomLine(random, pattern, mover));
    // A route is random, or copies the guards of another line.
    const routes = ROUTE_PATTERNS.filter(() => below(2) === 0).map((pattern) => {
        const { auth, allow, deny, access, guard } = pick([site, ...paths, randomLine(random, pattern, mover), {}]);
        const own = guard?.length === 1 ? guard : guard?.slice(1);
        return { pattern, isRoute: true, upstream: 'api', auth, allow, deny, access, guard: own, module: below(3) === 0 ? [mover] : undefined };
    });
    return { lines: [site, ...paths], routes };
}

const ended = (list, value = (names) => names) => (list?.length === 1 && list[0] === false ? false : list && value(list));

function policiesOf({ auth, allow, deny, access }) {
    return { auth: auth && { credentials: auth, key: {} }, access: access ?? ((allow ?? deny) && { allow: allow && [allow], deny }) };
}

function blockOf(line, url, { below }) {
    const rules = (names) => ({ request: { set: { [`X-Header-${names.at(-1)}`]: '1' } } });
    const headers = ended(line.header, (names) => (names[0] === false ? [false, rules(names)] : rules(names)));
    return {
        upstream: line.upstream && `${url}/${line.upstream}`,
        respond: line.respond === 200 ? 'fixed' : line.respond,
        methods: line.methods,
        ...(below(4) === 0 ? { policies: policiesOf(line) } : policiesOf(line)),
        guard: ended(line.guard),
        modules: ended(line.module),
        headers,
        maxRequestBody: 1000, // no path is empty
    };
}

function randomRequest({ below, pick }) {
    const isTrusted = below(3) > 0;
    return {
        path: pick(PATHS),
        method: pick(METHODS),
        key: pick(isTrusted ? KEYS : [...KEYS, 'none', 'none']),
        address: pick(isTrusted ? ADDRESSES.slice(0, 2) : ADDRESSES),
        tokens: Object.keys(GUARDS).filter(() => below(isTrusted ? 8 : 2) > 0),
        to: below(3) === 0 ? { path: pick(PATHS), method: pick(METHODS) } : undefined,
    };
}

// Each upstream is a path of one server, which responds with what it got.
function echo({ url, method, headers }, response) {
    const [, upstream, path] = /^\/(\w+)(.*)/.exec(url);
    const header = ['a', 'b'].filter((name) => headers[`x-header-${name}`]);
    response.end(JSON.stringify({ upstream, path: path || '/', method, module: headers['x-modules']?.split(', ') ?? [], header }));
}

async function send(gateway, host, agent, keys, { path, method, key, address, tokens, to }) {
    const headers = { Host: host, 'X-Forwarded-For': address, ...Object.fromEntries(tokens.map((name) => [`X-${name}`, 'yes'])) };
    if (key !== 'none') headers['X-Api-Key'] = keys[key];
    if (to) headers['X-To'] = `${to.method} ${to.path}`;
    const { status, text } = await gateway.proxy(path, { method, headers, agent });
    if ([401, 403, 404].includes(status)) return { isRejected: true };
    if (status !== 200) return { status, text };
    return text === 'fixed' ? { respond: 200 } : JSON.parse(text);
}

// Writes a site and its routes. Returns the lines that the server has accepted.
async function deploy(gateway, host, url, random) {
    const { lines, routes } = randomWorld(random);
    const [site, ...paths] = lines.map((line) => blockOf(line, url, random));
    const input = JSON.stringify({ sites: { [`http://${host}`]: { ...site, ...Object.fromEntries(paths.map((block, i) => [lines[i + 1].pattern, block])) } } });
    const { status, stderr } = await cli(gateway.adminUrl, ['apply', '-f', '-'], { input });
    assert.equal(status, 0, `${input}\n${stderr}`);
    for (const [i, line] of routes.entries()) {
        const fields = { policies: policiesOf(line), guards: ended(line.guard), tags: ended(line.guard) === false ? ['guard:false'] : [], modules: line.module };
        const route = { name: `${host}-api-${i}`, hosts: [host], paths: [line.pattern], methods: ['*'], service: 'api', ...fields };
        const written = await gateway.admin('PUT', '/api/v1/route', route);
        if (written.status === 201) lines.push(line);
        else assert.match(written.text, /gets 403, because it needs/, JSON.stringify(route));
    }
    return lines;
}

test('no request reaches a target without the guards of its host and path', (t) => withUpstream(echo, (url) => withGateway({
    workers: 1,
    proxy: { x_forwarded_for_depth: 1 },
    services: [{ name: 'api', urls: [`${url}/api`] }],
    collections: KEYS.map((name) => ({ name, visibility: 'private' })),
    modules: Object.entries({ ...GUARDS, ...MODULES }).map(([name, payloadRaw]) => ({ name, payloadRaw })),
}, async (gateway) => {
    const agent = new Agent({ keepAlive: true });
    t.after(() => agent.destroy());
    const keys = {};
    for (const collection of KEYS) keys[collection] = (await gateway.admin('POST', '/api/v1/credential', { collection, caller: 'ada' })).json.data.key;
    const failures = [];
    const counts = { rejected: 0, served: 0, moved: 0, fromApi: 0, undecided: 0 };
    for (let seed = FIRST; seed < FIRST + SITES; seed++) {
        const [random, host] = [seeded(seed), `s${seed}.localhost`];
        const world = await deploy(gateway, host, url, random);
        for (let i = 0; i < REQUESTS; i++) {
            const request = randomRequest(random);
            const { mayReject, ...wanted } = expected(world, request);
            const got = await send(gateway, host, agent, keys, request);
            const whole = wanted.upstream ? { path: request.path, method: request.method, ...wanted, header: wanted.header.toSorted() } : wanted;
            if (!(mayReject && got.isRejected) && !isDeepStrictEqual(got, whole)) {
                failures.push([`SEED=${seed} SITES=1`, ...[request, { got }, { expected: whole }, ...world].map((each) => JSON.stringify(each))].join('\n'));
                break;
            }
            counts[got.isRejected ? 'rejected' : 'served']++;
            counts.moved += Number(!got.isRejected && wanted.path !== undefined);
            counts.fromApi += Number(got.upstream === 'api');
            counts.undecided += Number(mayReject === true);
        }
    }
    t.diagnostic(JSON.stringify(counts));
    assert.ok(failures.length === 0, failures.join('\n\n'));
    const all = SITES * REQUESTS;
    if (SITES >= 20) assert.ok(counts.rejected > all / 5 && counts.served > all / 5 && counts.moved > all / 100 && counts.fromApi > all / 100 && counts.undecided < all / 5);
})));
