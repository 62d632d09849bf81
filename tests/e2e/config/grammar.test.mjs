// One grammar: every row of the field tables takes each unit and spelling of its type, and doubtful values warn.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { describe } from '../../../tools/reference/sources.mjs';
import { cli } from '../lib/cli.mjs';
import { Gateway, SERVER, withUpstream } from '../lib/gateway.mjs';

const { fields, policies, keys } = describe('dgate-server');
const limits = { module_cpu_ms: undefined, module_cpu_burst_ms: undefined }; // the defaults, also under sanitizers
const gateway = new Gateway({ limits, acme: { email: 'ops@example.test', directory: 'https://127.0.0.1:1/' } });
const payload = Buffer.from('export const requestModifier = () => {};').toString('base64');
const urls = ['http://127.0.0.1:1'];
before(async () => {
    await gateway.start();
    await gateway.put('service', { name: 'base', urls });
    await gateway.put('module', { name: 'stable', payload });
});
after(() => gateway.remove());

const DAY = 86400e9;
const MIB = 2 ** 20;
const SPELLINGS = [(n) => n.toUpperCase(), (n) => n.toLowerCase(), (n) => n[0].toUpperCase() + n.slice(1), (n) => n.replace(/[A-Z]/g, '_$&').toLowerCase()];
const DURATIONS = { ns: 1, us: 1e3, ms: 1e6, s: 1e9, m: 60e9, h: 3600e9, d: DAY };
const SIZES = { B: 1, k: 1024, KB: 1024, KiB: 1024, M: MIB, MB: MIB, ' mb': MIB, Mi: MIB, MiB: MIB, G: 2 ** 30, GB: 2 ** 30 };
const decimal = (n) => n.toFixed(9).replace(/\.?0+$/, '');
// Each can be written exactly in every unit.
const durationIn = ({ max }) => [2 * DAY, DAY, 2700e9, 27e9].find((ns) => ns <= max);
const SIZE = 16 * MIB;

const put = (kind, resource) => gateway.admin('PUT', `/api/v1/${kind}`, resource);
const at = (object, path) => path.split('.').reduce((o, name) => o?.[name], object);
function withValue(object, path, value) {
    const [name, ...rest] = path.split('.');
    return { ...object, [name]: rest.length > 0 ? withValue(object?.[name], rest.join('.'), value) : value };
}

// Resources in which every number has an effect.
const route = { name: 'r', paths: ['/r'], service: 'base' };
const BASES = {
    service: { name: 's', urls, retries: 1, healthPath: '/h', healthInterval: '1h', healthTimeout: '1s', sticky: { cookie: 'c' } },
    route: { ...route, rateLimit: 1, retries: 1 },
    domain: { name: 'd', patterns: ['example.test'], acme: true, dns01: { name: 'dgate:dns-http', options: { url: urls[0] } } },
    module: { name: 'm', payload, canaryOf: 'stable', header: 'X-Canary' },
};

test('every duration, size and percentage of a resource', async () => {
    const rows = fields.filter((f) => ['duration', 'size', 'percentage'].includes(f.type));
    for (const row of rows) {
        const ns = durationIn(row);
        const forms = {
            duration: Object.entries(DURATIONS).map(([unit, n]) => [`${decimal(ns / n)}${unit}`, ns]),
            size: Object.entries(SIZES).map(([unit, n]) => [`${decimal(SIZE / n)}${unit}`, SIZE]),
            percentage: [0.0001, 0.5, 12.3456, 99].map((n) => [n, n]),
        }[row.type];
        for (const [given, stored] of forms)
            assert.equal(at(await gateway.put(row.kind, withValue(BASES[row.kind], row.name, given)), row.name), stored, `${row.name}: ${given}`);
        for (const bad of ['1w', '10XB', 'MB', '1.M', '-1M', '99999999T', 0.00001, -1])
            assert.equal((await put(row.kind, withValue(BASES[row.kind], row.name, bad))).status, 400, `${row.name}: ${bad}`);
    }
    assert.ok((await gateway.admin('DELETE', '/api/v1/domain/d')).status < 300);
    for (const row of fields.filter((f) => f.type === 'integer')) assert.doesNotMatch(row.help, /bytes|percent/, `${row.name} has no unit`);
});

// The policies with one value, in a list where the table has one.
function policiesWith(path, value, spell = (name) => name) {
    const names = path.split('.');
    return names.reduceRight((inner, name, i) => {
        const isList = i < names.length - 1 && policies.find((p) => p.name === names.slice(0, i + 1).join('.')).type === 'list of objects';
        return { [spell(name)]: isList ? [inner] : inner };
    }, value);
}

test('every duration, size and percentage of a policy', async () => {
    // Other fields of the section may be missing, but this one is read.
    const isRead = async (row, value) => {
        const { text } = await put('route', { ...route, policies: policiesWith(row.name, value) });
        return !new RegExp(`${row.name.split('.').at(-1)}: (expected|must be)`).test(text);
    };
    for (const row of policies) {
        const forms = [];
        if (row.type === 'duration') forms.push(...Object.entries(DURATIONS).map(([unit, n]) => `${decimal(durationIn(row) / n)}${unit}`));
        if (row.type === 'size') forms.push(...Object.entries(SIZES).map(([unit, n]) => `${decimal(SIZE / n)}${unit}`));
        if (row.type.startsWith('percentage')) forms.push(0.0001, 0.5, 100);
        if (row.type === 'integer') assert.doesNotMatch(row.help, /bytes|percent/, `${row.name} has no unit`);
        for (const form of forms) assert.ok(await isRead(row, form), `${row.name}: ${form}`);
        if (forms.length > 0) assert.ok(!(await isRead(row, '1w')), row.name);
    }
});

test('policies are stored in the forms that older nodes read', async () => {
    const stored = async (given) => (await gateway.put('route', { ...route, policies: given })).policies;
    for (const [given, old] of [['1d', '24h'], ['0.5d30s', '43230s'], ['90m', '90m']])
        assert.equal((await stored({ cors: { origins: ['*'], maxAge: given } })).cors.maxAge, old);
    assert.equal((await stored({ compress: { minSize: '1.5K' } })).compress.min, 1536);
});

test('every field in any letter case', async () => {
    for (const spell of SPELLINGS) {
        for (const kind of new Set(fields.map((f) => f.kind))) {
            const rows = fields.filter((f) => f.kind === kind && f.type !== 'path');
            const resource = rows.reduce((all, f) => withValue(all, f.name.split('.').map(spell).join('.'), null), {});
            assert.doesNotMatch((await put(kind, resource)).text, /unknown.field/, kind);
        }
        for (const row of policies)
            assert.doesNotMatch((await put('route', { name: 'r', policies: policiesWith(row.name, null, spell) })).text, /unknown.field/, row.name);
    }
    const nested = (s) => ({
        name: 'nested',
        paths: ['/n'],
        backends: [{ [s('service')]: 'base', [s('weight')]: 2 }],
        when: { [s('headers')]: { 'X-A': { [s('exact')]: 'a', [s('ignoreCase')]: true } } },
        parameters: [{ [s('name')]: 'q', [s('in')]: 'query', [s('required')]: true }],
        modules: [{ [s('name')]: 'stable', [s('options')]: { Kept: 1 } }],
    });
    const models = (s) => ({ ...route, name: 'llm', paths: ['/llm'], service: undefined, policies: { llm: { models: { Model: { [s('targets')]: [{ [s('service')]: 'base', [s('price')]: { [s('cacheWrite')]: 1 } }] } } } } });
    for (const make of [nested, models]) {
        const canonical = await gateway.put('route', make((name) => name));
        for (const spell of SPELLINGS) assert.deepEqual(await gateway.put('route', make(spell)), canonical);
    }
    for (const twice of [
        { service: undefined, backends: [{ service: 'base', weight: 1, Weight: 2 }] },
        { when: { headers: { a: 'b' }, Headers: { c: 'd' } } },
        { when: { headers: { a: { exact: 'b', Exact: 'c' } } } },
        { parameters: [{ name: 'q', Name: 'r', in: 'query' }] },
        { policies: { llm: { models: { m: [{ service: 'base', price: { input: 1, Input: 2 } }] } } } },
    ])
        assert.match((await put('route', { ...route, ...twice })).text, /is given twice/);
});

test('every duration, size and percentage of the server', () => {
    const check = (config) => {
        writeFileSync(join(gateway.dir, 'check.json'), JSON.stringify({ storage: { type: 'memory' }, ...config }));
        const { stdout, stderr } = spawnSync(SERVER, ['--check', '-c', 'check.json'], { cwd: gateway.dir, encoding: 'utf8' });
        return stdout + stderr;
    };
    // A value just above the maximum shows that the unit was applied.
    const walk = (type, unit, factor) => {
        const rows = keys.filter((k) => k.type.startsWith(type));
        assert.ok(rows.length > 0, type);
        const above = (k) => `${Math.floor(Number(/to (\d+)/.exec(k.type)[1]) / factor) + 1}${unit}`;
        const output = check(rows.reduce((all, k) => withValue(all, k.path.toUpperCase(), above(k)), {}));
        for (const k of rows) assert.match(output, new RegExp(`${k.path}: must be \\d+(ms)? to`), `${k.path}: ${above(k)}`);
    };
    for (const unit of ['s', 'm', 'h', 'd']) walk('duration', unit, DURATIONS[unit] / 1e6);
    for (const [unit, n] of Object.entries(SIZES)) walk('size,', unit, n);
    walk('size in MiB', 'GB', 1024);
    walk('percentage', '.5', 1);
    assert.doesNotMatch(check({ otlp: { trace_percent: 0.5 }, limits: { module_heap_mb: '0.5G', tunnel_idle_timeout_ms: '1d' } }), /must be|expected/);
    assert.match(check({ limits: { module_heap_mb: '100000K' } }), /module_heap_mb: expected .* whole MiB/);
    for (const k of keys.filter((row) => /^\d+ to/.test(row.type))) assert.doesNotMatch(k.help, /\b(size of|MiB|bytes|percentage)\b/, `${k.path} has no unit`);
});

test('sizes and fractions take effect', () => withUpstream((request, response) => request.resume().on('end', () => response.end()), async (upstream) => {
    await gateway.put('service', { name: 'live', urls: [upstream] });
    const created = await cli(gateway.adminUrl, 'route create name=live paths=/live service=live maxRequestBody=1KB');
    assert.equal(created.status, 0, created.stderr);
    for (const [bytes, status] of [[1024, 200], [1025, 413]])
        assert.equal((await gateway.proxy('/live', { method: 'POST', body: 'x'.repeat(bytes) })).status, status);
    for (const [percent, status] of [[0.0001, 200], [99.9999, 502]]) {
        await gateway.put('route', { name: 'split', paths: ['/split'], service: 'live', policies: { split: { service: 'base', percent } } });
        assert.equal((await gateway.proxy('/split')).status, status);
    }
}));

async function warningsOf(kind, resource) {
    const response = await put(kind, resource);
    assert.ok(response.status < 300, response.text);
    return JSON.stringify(response.json.warnings ?? []).replaceAll('\\"', '"');
}

test('values that cannot work as meant warn, with what to write', async () => {
    const service = (more) => ['service', { name: 'w', urls, ...more }];
    const regex = (more) => ['route', { name: 'w', paths: ['~/user/(.*)'], service: 'base', policies: more }];
    const header = (value) => regex({ headers: { request: { set: { 'X-A': value } } } });
    const module = (limits) => ['module', { name: 'w', payload, limits }];
    for (const [[kind, resource], expected] of [
        [service({ sticky: { cookie: 'c', maxAge: 2592000 } }), /sticky.maxAge: 2592000 is 2.592 ms.*"2592000s"/],
        [service({ sticky: { cookie: 'c', maxAge: 2592000000 } }), /"2592000000ms"/],
        [service({ sticky: { cookie: 'c', maxAge: '30d' }, requestTimeout: 5e9, retries: 3 })],
        [service({ requestTimeout: 3600000 }), /requestTimeout: 3600000 is 3.6 ms.* such as "3600000ms"/],
        [service({ retries: 4 }), /reduces 4 to 3.*limits.retries_max/],
        [service({ urls: ['http://unix:/run/app.sock'] }), /write unix:\/run\/app.sock/],
        [['route', { ...route, name: 'x', paths: ['/x'], retries: 4 }], /limits.retries_max/],
        [module({ body: '81MB' }), /limits.body: .* to 83886080.*limits.module_body_max/],
        [module({ cpu: '2s' }), /limits.cpu: the server reduces 2000ms to 1000ms/],
        [module({ cpu: '1s', body: '80MB' })],
        [regex({ rewrite: { path: '/{1}/$metadata' } })],
        [header('$5, $hostname, $')],
    ])
        assert.match(await warningsOf(kind, resource), expected ?? /^\[\]$/);
    for (const [[kind, resource], expected] of [
        [regex({ rewrite: { path: '/$1' } }), /\$1 is no variable.*write \{1\}/],
        [header('$remote_addr'), /write \{client\}/],
        [header('$1'), /write \{1\}/],
        [['route', { name: 'y', paths: ['/y'], policies: { redirect: { to: 'https://$host$request_uri' } } }], /\$host is no variable.*redirect.scheme/],
    ])
        assert.match((await put(kind, resource)).json.error, expected);
});

test('a shadowed domain warns', async () => {
    for (const name of ['wide', 'narrow']) await gateway.put('namespace', { name });
    await gateway.put('domain', { name: 'a', namespace: 'wide', patterns: ['*.example.com'] });
    const domain = { name: 'b', namespace: 'narrow', patterns: ['app.example.com'] };
    assert.match(await warningsOf('domain', domain), /app.example.com gets no requests: domain wide\/a .*priority above 0/);
    assert.doesNotMatch(await warningsOf('domain', { ...domain, priority: 1 }), /gets no requests/);
    const domains = [{ name: 'c', namespace: 'wide', patterns: ['*.example.org'] }, { name: 'd', namespace: 'narrow', patterns: ['app.example.org'] }];
    assert.match((await gateway.admin('POST', '/api/v1/apply', { domains })).text, /app.example.org gets no requests: domain wide\/c /);
});
