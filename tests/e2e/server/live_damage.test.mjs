// With a damaged page in a running store, every read is right or fails, and the server says so.
// SEED selects the run. ROUNDS is the number of damages per kind of page, and ALL_KINDS=1 gives each kind its own server and node.
import assert from 'node:assert/strict';
import { existsSync, readFileSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { settled, TIMEOUT_MS, withServers } from '../lib/cluster.mjs';
import { overwrite, pageSize, storeFile, usedPages } from '../lib/damage.mjs';
import { dgate } from '../lib/dgate.mjs';
import { SANITIZED, SERVER, until } from '../lib/gateway.mjs';
import { seeded } from '../lib/seeded.mjs';

const SEED = Number(process.env.SEED ?? 1);
const ROUNDS = Number(process.env.ROUNDS ?? 2);
const DAMAGED = /is damaged/;
const TABLES = ['resources', 'documents', 'entries', 'log'];
const KINDS = ['meta', 'free leaf', 'tables leaf', ...[...TABLES, 'meta'].flatMap((table) => ['branch', 'leaf', 'overflow', 'continuation'].map((kind) => `${table} ${kind}`))];
const COUNT = 40;
const each = (fn) => Array.from({ length: COUNT }, (_, i) => fn(i));
const text = (i) => `value ${i} `.padEnd(i % 20 === 0 ? 9000 : 150, '.');

const SOURCE = `import storage from "dgate/storage";
import { getDocument, getSecret } from "dgate/state";
export async function requestHandler(ctx) {
    if (ctx.request().path === "/key") return new Response("in");
    const names = Array.from({ length: ${COUNT} + 1 }, (_, i) => "n" + i);
    if (ctx.request().method === "POST") await Promise.all((await ctx.request().readJson()).map((value, i) => storage.put(names[i], value)));
    const read = { entry: (name) => storage.get(name), secret: getSecret, document: (name) => getDocument(name, "c") };
    const what = ctx.query().get("read");
    return Response.json(what in read ? await Promise.all(names.map(read[what])) : storage.list({ limit: 1000 }));
}`;

// Returns the API keys.
async function fill(gateway) {
    const applied = await gateway.admin('POST', '/api/v1/apply', {
        modules: [{ name: 'm', payload: Buffer.from(SOURCE).toString('base64') }],
        secrets: each((i) => ({ name: `n${i}`, data: text(i) })),
        collections: [{ name: 'c', visibility: 'public' }, { name: 'callers', visibility: 'private' }],
        documents: each((i) => ({ id: `n${i}`, collection: 'c', data: { text: text(i) } })),
        routes: [
            { name: 'module', paths: ['/module'], modules: ['m'] },
            { name: 'key', paths: ['/key'], modules: ['m'], policies: { auth: { credentials: 'callers', key: {} } } },
            { name: 'plain', paths: ['/plain'], policies: { respond: { text: 'ok' } } },
        ],
    });
    assert.equal(applied.status, 200, applied.text);
    await gateway.put('secret', { name: 'n0', data: text(20) }); // the history keeps the large value
    assert.equal((await gateway.proxy('/module', { method: 'POST', body: JSON.stringify(each(text)) })).status, 200);
    return Promise.all(each(async (i) => (await gateway.admin('POST', '/api/v1/credential', { collection: 'callers', caller: `c${i}` })).json.data.key));
}

// Returns each response, or undefined where it is a failure.
async function observe(gateway, key) {
    const backup = async () => {
        const response = await gateway.admin('GET', '/api/v1/backup');
        return response.status === 200 ? { status: 200, text: JSON.stringify({ ...response.json, time: 0, digest: 0, revision: 0 }) } : response;
    };
    const paths = ['export', 'route', 'route/key', 'route/none', 'secret?limit=100', 'document?collection=c&limit=100', 'credential?collection=callers', 'history'];
    const reads = [
        ['backup', backup()],
        ...paths.map((path) => [path, gateway.admin('GET', `/api/v1/${path}`)]),
        ...['entry', 'secret', 'document', 'list'].map((what) => [what, gateway.proxy(`/module?read=${what}`)]),
        ...[['known key', key], ['unknown key', 'unknown']].map(([name, value]) => [name, gateway.proxy('/key', { headers: { 'X-API-Key': value } })]),
    ];
    const responses = await Promise.all(reads.map(([, response]) => response));
    return Object.fromEntries(responses.map(({ status, text: body }, i) => [reads[i][0], status >= 500 ? undefined : [status, status === 200 && body]]));
}

async function assertRightOrFailed(gateway, key, expected, what) {
    const seen = await observe(gateway, key);
    for (const name of Object.keys(seen)) if (seen[name] !== undefined) assert.deepEqual(seen[name], expected[name], `${what}: ${name} is wrong`);
    assert.equal((await gateway.proxy('/plain')).text, 'ok', what);
    return Object.values(seen).filter((response) => response === undefined).length;
}

// A sanitizer would take the signal of a read outside the file, which random bytes can cause.
const HARMS = ['zeroed', ...(SANITIZED ? [] : ['filled with random bytes']), 'zeroed in one sector'];

// Returns a description, and a function that undoes the damage.
function damage(gateway, kind, harm, random) {
    const bytes = readFileSync(storeFile(gateway));
    const page = random.pick(usedPages(bytes)[kind] ?? assert.fail(`the store has no page of the kind ${kind}`));
    const length = harm === 'zeroed in one sector' ? 512 : pageSize(bytes);
    const offset = page * pageSize(bytes) + random.below(pageSize(bytes) / length) * length;
    overwrite(gateway, offset, Buffer.from(Array.from({ length }, () => (harm.startsWith('zeroed') ? 0 : random.below(256)))));
    return [`${kind} page ${page} ${harm}`, () => overwrite(gateway, offset, bytes.subarray(offset, offset + length))];
}

async function assertTold(gateway, what) {
    await until(`${what}: /readyz fails`, async () => (await gateway.admin('GET', '/readyz')).json.problem === 'the store is damaged', TIMEOUT_MS, 200);
    const doctor = await until(`${what}: doctor tells`, async () => {
        const result = await dgate(gateway.dir, ['--admin', gateway.adminUrl, 'doctor']);
        return /is damaged[^]*Restore\s+a\s+backup/.test(result.stdout + result.stderr) && result;
    }, TIMEOUT_MS, 2000);
    assert.equal(doctor.status, 1);
    // It learns of the damage at the scrub's next step.
    const ready = await until(`${what}: --ready fails`, async () => {
        const result = await dgate(gateway.dir, ['-c', gateway.file, '--ready'], { program: SERVER });
        return DAMAGED.test(result.stderr) && result;
    }, TIMEOUT_MS, 500);
    assert.equal(ready.status, 1, what);
    assert.equal(gateway.log.match(/control store: .* is damaged/g).length, 1, `${what}: the control process logs it once`);
}

const pids = (gateway) => gateway.children().filter(({ role }) => /^(control|worker)/.test(role)).map(({ pid }) => pid);

// A write is stored, or fails.
async function write(gateway, reader) {
    const { status } = await gateway.admin('PUT', '/api/v1/document', { id: 'new', collection: 'c', data: {} });
    assert.ok(status === 201 || status >= 500, `a write gets ${status}`);
    if (status === 201) await until('the write is read', async () => (await reader.admin('GET', '/api/v1/document/new?collection=c')).status !== 404);
}

test(`each kind of page, ${ROUNDS} times, with seed ${SEED}`, (t) => withServers(async (servers) => {
    const random = seeded(SEED);
    const gateway = await servers.start({});
    const keys = await fill(gateway);
    const [expected, before] = [await observe(gateway, keys[0]), pids(gateway)];
    assert.deepEqual(Object.values(expected).map(([status]) => status).filter((status) => status !== 200), [404, 401]);
    let failed = 0;
    for (let round = 0; round < ROUNDS * KINDS.length; round++) {
        const [what, undo] = damage(gateway, KINDS[round % KINDS.length], HARMS[Math.floor(round / KINDS.length) % HARMS.length], random);
        failed += await assertRightOrFailed(gateway, keys[round % COUNT], expected, what);
        undo();
    }
    assert.deepEqual(await observe(gateway, keys[0]), expected);
    if (!SANITIZED) {
        truncateSync(storeFile(gateway), 2 * pageSize(readFileSync(storeFile(gateway))));
        await assertRightOrFailed(gateway, keys[0], expected, 'truncated');
    }
    assert.deepEqual(pids(gateway), before);
    assert.ok(failed > 0);
    t.diagnostic(`${failed} reads failed`);
}));

const random = seeded(SEED);
const kinds = (...preferred) => (process.env.ALL_KINDS ? KINDS : preferred);
const wholePage = () => random.pick(HARMS.slice(0, -1));

test('damage is reported', { concurrency: 4 }, (t) => Promise.all([
    ...kinds('entries leaf', 'meta continuation').map((kind) => t.test(`a server with a damaged ${kind} page`, () => withServers(async (servers) => {
        const gateway = await servers.start({});
        const [key] = await fill(gateway);
        const expected = await observe(gateway, key);
        const backup = (...args) => dgate(gateway.dir, ['--admin', gateway.adminUrl, 'backup', ...args]);
        assert.equal((await backup('b.json')).status, 0);
        const [good, before] = [readFileSync(join(gateway.dir, 'b.json'), 'utf8'), pids(gateway)];

        const [what] = damage(gateway, kind, wholePage(), random);
        await assertRightOrFailed(gateway, key, expected, what);
        if (TABLES.includes(kind.split(' ')[0])) {
            const { status, stderr } = await backup('b.json');
            assert.match(stderr, DAMAGED);
            assert.deepEqual([status, readFileSync(join(gateway.dir, 'b.json'), 'utf8')], [1, good]);
        }
        const copy = await dgate(gateway.dir, ['-c', gateway.file, '--backup', 'copy'], { program: SERVER });
        assert.deepEqual([copy.status, DAMAGED.test(copy.stderr), existsSync(join(gateway.dir, 'copy/data.mdb'))], [1, true, false], what);
        await assertTold(gateway, what);
        await write(gateway, gateway);
        assert.deepEqual(pids(gateway), before);
        await gateway.stop();
        assert.doesNotMatch(gateway.log, /crashed/);
    }))),
    ...kinds('resources leaf').map((kind) => t.test(`a node with a damaged ${kind} page`, () => withServers(async (servers) => {
        const a = await servers.node('a');
        const b = await servers.node('b', a, { cluster: { non_voting: true } });
        await settled([a, b]);
        const [key] = await fill(b);
        const expected = await observe(b, key);

        const [what] = damage(b, kind, wholePage(), random);
        await assertRightOrFailed(b, key, expected, what);
        await assertTold(b, what);
        assert.equal((await a.admin('GET', '/readyz')).status, 200);
        await a.put('secret', { name: 'later', data: 'x' });
        await b.stop();
        assert.doesNotMatch(b.log, /crashed/);

        const reloaded = await servers.restart(b);
        await until('the node has caught up', async () => (await reloaded.admin('GET', '/api/v1/secret/later')).status === 200, TIMEOUT_MS);
        const compared = await dgate(a.dir, ['--admin', a.adminUrl, 'cluster', 'compare']);
        assert.equal(compared.status, 0, compared.stdout + compared.stderr);
    }))),
]));

test('a new worker waits for a readable store', () => withServers(async (servers) => {
    const gateway = await servers.start({});
    await fill(gateway);
    const [, undo] = damage(gateway, 'resources branch', 'zeroed', random);
    process.kill(gateway.children('worker')[0].pid, 'SIGKILL');
    await gateway.logged(/worker-0 .* is damaged/);
    assert.equal((await gateway.admin('GET', '/readyz')).status, 503);
    undo();
    assert.equal(await until('the worker serves', async () => (await gateway.proxy('/plain')).text), 'ok');
    assert.doesNotMatch(gateway.log, /crashed/);
}));

test('a worker drops a change that it cannot read, and loads it later', () => withServers(async (servers) => {
    const gateway = await servers.start({});
    await fill(gateway);
    const [{ pid }] = gateway.children('worker');
    process.kill(pid, 'SIGSTOP');
    const changed = gateway.admin('PUT', '/api/v1/route', { name: 'plain', paths: ['/plain'], policies: { respond: { text: 'new' } } });
    await until('the change is stored', async () => (await gateway.admin('GET', '/api/v1/route/plain')).text.includes('"new"'));
    const [, undo] = damage(gateway, 'resources branch', 'zeroed', random);
    process.kill(pid, 'SIGCONT');
    await gateway.logged(/worker-0 .* is damaged/);
    const { status, text: body } = await gateway.proxy('/plain');
    assert.ok(body === 'ok' || status === 503, `${status} ${body}`);
    undo();
    await until('the change is served', async () => (await gateway.proxy('/plain')).text === 'new');
    await changed;
}));

test('--drop-damaged deletes a module entry whose text is damaged, and a damaged history', () => withServers(async (servers) => {
    const first = await servers.start({});
    await fill(first);
    await first.stop();
    for (const kind of ['entries continuation', 'log continuation', 'meta continuation']) damage(first, kind, 'zeroed', random);
    await assert.rejects(servers.restart(first), /the stored entry default\/n\d+ is damaged.*--drop-damaged/);
    assert.match((await dgate(first.dir, ['-c', first.file, '--drop-damaged'], { program: SERVER })).stdout, /deleting entry default\/n\d+\ndeleting change log entry\ndeleting history\n/);
    const second = await servers.restart(first);
    assert.equal((await second.admin('GET', '/api/v1/backup')).json.storage.length, COUNT - 1);
    assert.equal((await second.admin('GET', '/readyz')).status, 200);
}));
