// Generated Kong files are imported and applied, and the gateway is compared with a model of Kong's router.
// KONG_FILES=1000 tries more files.
import assert from 'node:assert/strict';
import http from 'node:http';
import test from 'node:test';
import { withKong } from '../lib/kong_import.mjs';
import { generator, matches, winners } from '../lib/kong_router.mjs';

const FILES = Number(process.env.KONG_FILES ?? 12);
const REQUESTS = 120;

const GUARDS = [
    [], [], [],
    [{ name: 'key-auth' }],
    [{ name: 'key-auth' }, { name: 'acl', config: { allow: ['staff'] } }],
    [{ name: 'my-firewall' }],
];
const CONSUMERS = [
    { username: 'ada', acls: [{ group: 'staff' }], keyauth_credentials: [{ key: 'ada' }] },
    { username: 'bob', keyauth_credentials: [{ key: 'bob' }] },
];
const admits = (route, key) => route.plugins.every(({ name }) => (name === 'key-auth' ? key !== undefined : name === 'acl' && key === 'ada'));

// The upstream sees the route's name as the first segment of its path.
async function compare(kong, seed, level, order, seen) {
    const { below, route, request } = generator(seed, level);
    const routes = Array.from({ length: 2 + below(7) }, (_, i) => ({ ...route(`r${i}`), plugins: GUARDS[below(GUARDS.length - (level < 2 ? 1 : 0))] }));
    // A limit for all hosts puts all routes into one namespace.
    const plugins = seed % 2 === 0 ? [] : [{ name: 'rate-limiting', config: { second: 100000 } }];
    const imported = await kong.load({ consumers: CONSUMERS, services: routes.map((r) => ({ name: r.name, url: `${kong.upstream}/${r.name}`, routes: [r] })), plugins },
        order === 'strict' ? '--route-order strict ' : '');
    const about = `seed ${seed}, ${order}: ${JSON.stringify(routes)}\n${imported.stderr}`;
    if (level === 0 && !/same path and method|settings decide/.test(imported.stderr)) assert.equal(imported.status, 0, about);
    assert.ok(imported.stdout.length < 300000, `the output has ${imported.stdout.length} bytes; ${about}`);
    seen.exact += imported.status === 0 ? 1 : 0;
    for (let i = 0; i < REQUESTS; i++) {
        const q = request(routes);
        const key = [undefined, 'bob', 'ada'][below(3)];
        const expected = winners(routes, q, order);
        const alternative = order === 'strict' ? expected : winners(routes, q, 'wrapped');
        const response = await kong.send(q.path, { method: q.method, agent: seen.agent, headers: { ...q.headers, host: q.host, ...(key && { apikey: key }) } });
        const [, name, path] = /^\/(r\d)(.*)$/.exec(response.headers['x-url'] ?? '') ?? [];
        const message = `${JSON.stringify({ ...q, key })} got ${response.status} from ${name} as ${path}; Kong: ${expected.map((e) => `${e.route.name} ${e.upstreamPath}`)}\n${about}`;
        if (expected.length === 0) {
            if (q.method !== 'HEAD' && !q.path.includes('//')) assert.equal(name, undefined, message); // a GET route also serves HEAD
        } else if ([expected, alternative].some((list) => !list.some((e) => admits(e.route, key)))) {
            assert.equal(name, undefined, message);
            seen.rejected++;
        } else if (imported.status === 0 && !imported.stderr.includes('can take requests') && q.method !== 'HEAD' && !q.path.includes('//')) {
            // Where an overflow in Kong decides between two routes, the guarded one gets the requests that match both.
            const isPromoted = (e) => level !== 1 && order === 'original' && e.route.plugins.length > 0 && imported.stderr.includes(`route ${e.route.name} depends on Kong's settings; route ${e.route.name} gets`);
            checkServed([...expected, ...matches(routes, q).filter(isPromoted)], key, { status: response.status, name, path }, message);
            seen.served += name === undefined ? 0 : 1;
        }
    }
}

function checkServed(expected, key, { status, name, path }, message) {
    const isRegex = (e) => e.path?.startsWith('~');
    if (name === undefined) {
        // A match that ends inside a segment gets 404 unless another route would take it.
        const mayBeUnrouted = expected.some((e) => e.isPartial || /a\.b/.test(e.path) && isRegex(e));
        assert.ok([404, 405].includes(status) ? mayBeUnrouted : expected.some((e) => !admits(e.route, key)), message);
        return;
    }
    const own = expected.filter((e) => e.route.name === name);
    assert.ok(own.length > 0, message);
    assert.ok(own.some((e) => (isRegex(e) && e.isPartial) || e.upstreamPath === (path || '/')), message);
}

for (const [level, title] of ['prefixes, hosts and methods', 'regular expressions', 'untranslatable routes'].entries()) {
    test(`no request that Kong guards is served: ${title}`, () => withKong(async (kong) => {
        const seen = { exact: 0, rejected: 0, served: 0, agent: new http.Agent({ keepAlive: true }) };
        try {
            for (const order of ['original', 'strict']) {
                for (let seed = 0; seed < FILES; seed++) await compare(kong, seed * 3 + level, level, order, seen);
            }
        } finally {
            seen.agent.destroy();
        }
        if (process.env.KONG_FILES) console.log(title, seen.exact, 'files exit 0;', seen.rejected, 'rejected;', seen.served, 'served');
        assert.ok(seen.rejected > FILES * 5 && seen.served > 0, `${seen.rejected} rejected, ${seen.served} served`);
    }));
}
