// The analysis of a file: its warnings, their advice, and the plan. A real server judges random sites; SEED and SITES choose others.
import assert from 'node:assert/strict';
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after } from 'node:test';
import { rootCertificates } from 'node:tls';
import { dgate } from '../lib/dgate.mjs';
import { temporaryDirectory, withGateway, withUpstream } from '../lib/gateway.mjs';
import { seeded } from '../lib/seeded.mjs';

const dir = temporaryDirectory();
after(() => rmSync(dir, { recursive: true }));
mkdirSync(join(dir, 'www/private'), { recursive: true });
mkdirSync(join(dir, 'base/www'), { recursive: true });
symlinkSync('www', join(dir, 'current'));
writeFileSync(join(dir, 'www/LICENSE'), 'text');
writeFileSync(join(dir, 'ca.pem'), rootCertificates[0]);
writeFileSync(join(dir, 'guard.js'), 'export const requestModifier = () => 403;');
writeFileSync(join(dir, 'pass.js'), 'export const requestModifier = () => {};');
writeFileSync(join(dir, 'app.js'), 'export default { fetch: () => new Response("app") };');

const [APP, OTHER] = ['localhost:3000', 'localhost:4000'];
const CA = './ca.pem';
const OFFICE = { access: '10.0.0.0/8' };
const KEYS = { auth: { keys: { ada: 'a-key-of-sufficient-length-0123456789' } } };
const FORWARD = { auth: { forward: { url: 'http://localhost:9091/', responseHeaders: ['Remote-User'] } } };
const ACCEPT = { tags: ['accept:path_bypass'] };
const ADMIN = { '/admin/**': OFFICE };
const CLOSED = { respond: 404 };
const CACHED = { headers: { 'Cache-Control': 'max-age=60' } };
const CRAWLER = { when: { headers: { 'User-Agent': 'crawler' } }, respond: 403 };

const app = (lines) => ({ upstream: APP, ...lines });
const fileOf = (a, b, key = 'http://b.test') => ({ sites: { 'http://a.test': a, [key]: b } });
const FOLDER = { folder: './www', ...ADMIN };
const PAGES = { errorPages: { service: 'a.test', paths: { 404: '/admin/users', 500: '/admin/log' } } };
const withTcp = (policies) => ({
    ...fileOf(app({ '/admin/**': KEYS })),
    listeners: [{ name: 'raw', port: 9002, protocol: 'tcp', namespaces: ['default'] }],
    services: [{ name: 'raw', urls: [`tcp://${APP}`] }],
    routes: [{ name: 'raw', listeners: ['raw'], service: 'raw', policies }],
});
const withKeys = (...names) => fileOf(app({ auth: { keys: Object.fromEntries(names.map((name) => [name, name.repeat(10)])) } }));
const withJwt = (letter) => ({
    ...fileOf(app({ auth: { jwt: { issuer: 'https://id.test', audience: 'app', secret: 'hmac' } } })),
    secrets: [{ name: 'hmac', data: letter.repeat(32) }],
});

function write(name, file) {
    writeFileSync(join(dir, name), JSON.stringify(file, null, 1));
    return name;
}

async function warningsOf(file) {
    const { status, stderr } = await dgate(dir, ['expand', '-f', write('dgate.yaml', file)], { maxBuffer: 1 << 26 });
    assert.equal(status, 0, stderr);
    return stderr.split('\n').filter((line) => line.includes('warning'));
}

// The file, its one warning, and the file that follows the advice.
const MISTAKES = {
    'a second host': [fileOf(app(ADMIN), APP), /GET b.test\/admin\/x .* GET a.test\/admin\/x \(line 5\), without its access: add \/admin\/\*\*: \{respond: 404\}/, fileOf(app(ADMIN), app({ '/admin/**': CLOSED }))],
    'a wildcard': [fileOf(app(KEYS), APP, 'http://*.test'), /GET x.test\/x .* repeat that auth here/, fileOf(app(KEYS), app(KEYS), 'http://*.test')],
    'any host': [fileOf(app(ADMIN), '127.0.0.1:3000', ':8080'), /:8080\/admin\/x/, fileOf(app(ADMIN), app(ACCEPT), ':8080')],
    'another namespace': [fileOf(app(ADMIN), app({ namespace: 'b' })), /b.test\/admin\/x/],
    'a backup URL': [fileOf(app(ADMIN), { upstream: OTHER, backupUrls: [`http://${APP}`] }), /b.test\/admin\/x/],
    'a part of the guards': [fileOf(app({ ...KEYS, ...OFFICE }), app(KEYS)), /without its access/],
    'a login for the whole second site': [fileOf(app({ '/admin/**': KEYS }), app(KEYS)), /without its auth/],
    'false on the whole second site': [fileOf(app(ADMIN), app({ access: false })), /without its access/],
    'a closed path': [fileOf({ '/**': APP, '/admin/**': { respond: 403 } }, APP), /without its respond/],
    'a folder above': [fileOf({ folder: './www/private', ...OFFICE }, './www'), /b.test\/private\/x .* folder/],
    'a link to the folder': [fileOf(FOLDER, './current'), /b.test\/admin\/x .* folder/],
    'a TCP route': [withTcp(), /a connection to :9002 .* policies.access.allow/, withTcp({ access: { allow: [OFFICE.access] } })],
    'a second host that closes only dotfiles': [fileOf(app(KEYS), app({ '/.git/**': CLOSED })), /b.test\/x .* without its auth/],
    'a module': [fileOf({ module: './app.js', ...ADMIN }, './app.js'), /b.test\/admin\/x .* module/],
    'a host without mTLS': [fileOf(APP, app({ clientCaFile: CA }), 'b.localhost'), /GET a.test\/x .* repeat that clientCaFile/],
    'a route': [{ ...fileOf(app(ADMIN)), routes: [{ name: 'r', hosts: ['b.test'], paths: ['/**'], service: 'a.test' }] }, /routes\[0\]: GET b.test\/admin/],
    'an open path that strips': [fileOf(app({ ...KEYS, '/hooks/**': { auth: false, stripPath: true } })), /\/hooks\/NAME: \{rewrite: \/NAME, auth: false\}/, fileOf(app({ ...KEYS, '/hooks/push': { auth: false, rewrite: '/push' } }))],
    'the same with a guard module': [fileOf(app({ guard: './guard.js', '/hooks/**': { guard: false, stripPath: true } })), /without its guard/],
    'a folder on a literal path': [fileOf({ '/assets': './www' }), /write \/assets\/\*\*,/, fileOf({ '/assets/**': './www' })],
    'a condition beside the upstream': [fileOf(app(CRAWLER)), /its own entry/, fileOf(app({ '/**': [CRAWLER] }))],
    'a path in place of the site': [fileOf(app({ '/**': OTHER })), /own upstream or folder gets none/],
    'an expression above a path': [fileOf({ '~/.*': APP, '/api/**': OTHER }), /api goes to ~\/\.\*/],
    'a second name': [fileOf(app({ ...FORWARD, '/open/**': { upstream: 'app:3000', auth: false } })), /drop-header:Remote-User/,
        fileOf(app({ ...FORWARD, '/open/**': { upstream: 'app:3000', auth: false, tags: ['drop-header:Remote-User'] } }))],
};

for (const [name, [file, message, fixed]] of Object.entries(MISTAKES)) {
    test(`${name} gets one warning`, async () => {
        const warnings = await warningsOf(file);
        assert.equal(warnings.length, 1, warnings.join('\n'));
        assert.match(warnings[0], message);
        if (fixed) assert.deepEqual(await warningsOf(fixed), []);
    });
}

test('correct files get none', async () => {
    for (const file of [
        fileOf(app(ADMIN), OTHER),
        fileOf(app(ADMIN), app(OFFICE)),
        fileOf(app({ '/admin/**': CLOSED }), app(OFFICE)),
        fileOf({ '/': app({ methods: 'POST' }) }),
        fileOf(app(KEYS), { upstream: OTHER, mirror: { service: 'a.test' } }),
        fileOf(app(ADMIN), app(ADMIN)),
        fileOf(app(ADMIN), { '/api/**': APP }),
        fileOf(app(ADMIN), `${APP}/blog`),
        fileOf(app(ADMIN), { redirect: 'http://a.test/{*}' }),
        fileOf(app(OFFICE), app(KEYS)),
        fileOf(app(KEYS), app({ auth: false })),
        fileOf(app({ ...KEYS, '/api/**': CACHED }), app(KEYS)),
        fileOf(app({ guard: './guard.js' }), app({ guard: './guard.js' })),
        fileOf(app({ '/**': [CRAWLER] }), APP),
        fileOf(app({ '/metrics': CLOSED }), { '/metrics': app(OFFICE) }),
        fileOf(app({ '/**': [{ upstream: OTHER }, { when: CRAWLER.when }] })),
        fileOf(app({ '/**': APP })),
        fileOf(app({ '/**': CLOSED, '/api/**': APP }), APP),
        fileOf(app({ ...KEYS, '/health': { auth: false }, '/img/**': { auth: false, rewrite: '/static/{*}' } })),
        fileOf(app({ '/metrics': { upstream: OTHER, ...OFFICE }, '/ping': { respond: 200, ...OFFICE } })),
        fileOf({ folder: './www', '/report.pdf': OFFICE }),
        fileOf(app({ '/': './www', '/favicon.ico': './www', '/LICENSE': './www' })),
        fileOf(app({ '/api/**': APP, '~/.*\\.css': CACHED })),
        fileOf(app({ respond: 503 })),
        fileOf(app({ '/admin': KEYS, '/*.sql': CLOSED, '/assets/**': './www', '~/.*\\.css': CACHED })),
        fileOf({ upstream: 'app:80', ...FORWARD, '/docs/**': { upstream: 'docs:80', auth: false } }),
    ]) assert.deepEqual(await warningsOf(file), [], JSON.stringify(file));
});

test('one open site among 1,000 on one upstream is found', async () => {
    const sites = Object.fromEntries(Array.from({ length: 1000 }, (_, i) => [`http://s${i}.test`, i === 900 ? APP : app(ADMIN)]));
    assert.deepEqual((await warningsOf({ sites })).map((text) => /GET (\S+)/.exec(text)[1]), ['s900.test/admin/x']);
});

test('the plan names new credentials, and passes', async () => {
    for (const [old, next, text] of [[withKeys('ada'), withKeys('ada', 'bob'), 'the new credentials'], [withJwt('a'), withJwt('b'), 'the new value of secret hmac']]) {
        const { status, stdout, stderr } = await dgate(dir, ['plan', '--from', write('old.yaml', old), write('new.yaml', next), '--fail-on', 'guard']);
        assert.equal(status, 0, stdout + stderr);
        assert.ok(stdout.includes(`get in with ${text}`), stdout);
    }
});

for (const [name, old, next, lost, oldName = 'old.yaml'] of [
    ['a second host', fileOf(app(ADMIN)), fileOf(app(ADMIN), APP), /! GET b.test\/admin\/x.*\n.*access of \/admin\/\*\* on a.test no longer/],
    ['a move to an open port', fileOf(app(KEYS)), fileOf(undefined, APP, ':8080'), /auth of \/\*\*/],
    ['a strip into the closed path of another site', fileOf(app({ '/admin/**': CLOSED })), fileOf(app({ '/admin/**': CLOSED }), { '/en/**': app({ stripPath: true }) }), /respond of/],
    ['a way through middleware', fileOf(app(ADMIN)), fileOf(app(ADMIN), app({ '/admin/**': './pass.js' })), /access of/],
    ['a way through middleware to a folder', fileOf({ folder: './www', ...ADMIN }), fileOf({ folder: './www', ...ADMIN }, { folder: './www', '/admin/**': './pass.js' }), /access of/],
    ['a mirror', fileOf(app(ADMIN), OTHER), fileOf(app(ADMIN), { upstream: OTHER, '/admin/**': { mirror: { targets: [{ service: 'a.test' }] } } }), /access of/],
    ['an error page', fileOf(app(ADMIN)), fileOf(app(ADMIN), { ...CLOSED, ...PAGES }), /access of/],
    ['a fallback file, from another checkout', fileOf(FOLDER), fileOf(FOLDER, { '/app': { folder: './www', static: { fallback: '/admin/a.html' } } }), /access of/, 'base/old.yaml'],
    ['a TCP route', fileOf(app({ '/admin/**': KEYS })), { ...withTcp(), proxy: { listener_ports: ['9002'] } }, /connections of route default.raw, .* without auth/],
    ['a revoked key', withKeys('ada', 'bob'), withKeys('ada')],
    ['old error pages', fileOf(app({ ...ADMIN, ...PAGES })), fileOf(app({ ...ADMIN, ...PAGES, ...CACHED }))],
    ['a module that responds', fileOf(app(ADMIN)), fileOf(app(ADMIN), app({ '/admin/**': './app.js' }))],
    ['an accepted host', fileOf(app(ADMIN)), fileOf(app(ADMIN), app(ACCEPT))],
    ['an old bypass', fileOf(app(ADMIN), APP), fileOf(app(ADMIN), app({ name: 'renamed', ...CACHED }))],
]) {
    test(`the plan ${lost ? 'fails' : 'passes'} for ${name}`, async () => {
        const { status, stdout, stderr } = await dgate(dir, ['plan', '--from', write(oldName, old), '-f', write('new.yaml', next), '--fail-on', 'guard']);
        assert.equal(status, lost ? 1 : 0, stdout + stderr);
        assert.match(stdout, lost ?? /compared/);
    });
}

const GUARDED = ['/**', '/admin/**', '/admin/api/**', '/{app}/api/**', '~/.*\\.php', '~/admin/[0-9]+'];
const PATHS = ['/x', '/7', '/api/x', '/x.php', '/admin', '/admin/x', '/admin/7', '/admin/api/x', '/admin/x.php', '/docs/x', '/docs/api/x', '/docs/x.php'];

// Each returns the sites of a seed, and says whether the server's responses show the mistake. Each seed has its own folder of the upstream.
const QUESTIONS = {
    'a second way to a guarded path': (pick, upstream) => {
        const guarded = pick(GUARDED);
        const ways = [{ '/**': upstream }, { '/docs/**': upstream }, { '/**': `${upstream}/docs` }, { '~/.*\\.php': upstream }, { upstream, [guarded]: OFFICE },
            ...[{ stripPath: true }, { rewrite: '/admin/{*}' }, { rewrite: '/docs/{*}' }, {}].map((more) => ({ '/en/**': { upstream, ...more } }))];
        return {
            a: { upstream, [guarded]: OFFICE, ...(guarded === '/admin/**' && pick([{}, { '/admin/x': { access: false } }])) },
            b: pick(ways),
            paths: [...PATHS, ...PATHS.map((path) => `/en${path}`)],
            async shows(get, path) {
                const open = await get('b', path);
                return open.status === 200 && (await get('a', open.text.replace(/^\/\w+/, ''))).status === 403;
            },
        };
    },
};

for (const [name, create] of Object.entries(QUESTIONS)) {
    test(`${name} gets a warning exactly if the server shows it`, (t) => withUpstream((req, res) => res.end(req.url), async (url) => {
        const cases = Array.from({ length: Number(process.env.SITES ?? 40) }, (_, i) => {
            const seed = Number(process.env.SEED ?? 1) + i;
            return { seed, ...create(seeded(seed).pick, `${url}/s${seed}`) };
        });
        const sites = Object.fromEntries(cases.flatMap(({ seed, a, b }) => [[`http://a.s${seed}`, a], [`http://b.s${seed}`, b]]).filter(([, site]) => site));
        const warnings = await warningsOf({ sites });
        await withGateway({ workers: 1, sites }, async (gateway) => {
            for (const { seed, a, b, paths, shows } of cases) {
                const get = (site, path) => gateway.proxy(path, { headers: { Host: `${site}.s${seed}` } });
                const example = new RegExp(`: GET [ab]\\.s${seed}(/\\S*)`).exec(warnings.join('\n'))?.[1];
                for (const path of example ? [example] : paths) assert.equal(await shows(get, path), example !== undefined, `seed ${seed}, ${path}: ${JSON.stringify([a, b])}`);
            }
        });
        t.diagnostic(`${warnings.length} of ${cases.length} get a warning`);
        assert.ok(warnings.length > cases.length / 10 && warnings.length < cases.length * 0.9);
    }));
}
