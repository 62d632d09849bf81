// check, reload --dry-run and reload agree on every file, and a reload's result is data.
// MUTATIONS=500 tries more mutations of the manual's files, and SEED others.
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { once } from 'node:events';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { dgate } from '../lib/dgate.mjs';
import { ENV, exampleProject } from '../lib/example_project.mjs';
import { freePort, Gateway } from '../lib/gateway.mjs';
import { blocksOf, examplePages, pagesIn } from '../lib/manual.mjs';
import { seeded } from '../lib/seeded.mjs';

// Only files that make an idle server contact nobody, and open no port.
const IS_ACTIVE = /health|discover|dns01|oidc|jwt|schedules|listeners|^ {2}\S*:\d+|^(?!sites:|services:|secrets:|modules:|routes:)\w/m;
const NEEDS_MORE = /\.\/|File:|[sS]ecret|credentials|service:/; // files or resources of its page
const FILES = [...examplePages(), ...pagesIn('docs/getting-started')].flatMap((page) => blocksOf(readFileSync(page, 'utf8')))
    .filter(({ fence, text }) => /^yaml($| file=)/.test(fence) && /^sites:/m.test(text) && !IS_ACTIVE.test(text) && !NEEDS_MORE.test(text))
    .map(({ text }) => text.replace(/example\.(com|org|net)/g, 'example.localhost'));

const dir = exampleProject('*.example.localhost');
const env = { ...ENV };
for (const [, name] of FILES.join('').matchAll(/\$\{(\w+)\}/g)) env[name] ??= /HASH/.test(name) ? ENV.HASH : name.padEnd(64, '0');
const acme = createServer((socket) => socket.destroy());
const gateway = Object.assign(new Gateway({}, { dir, env }), { file: join(dir, 'dgate.yaml') });

const write = (text, { port = 0, more = '' } = {}) => writeFileSync(gateway.file, `${text}
workers: 1
storage: { dir: data }
proxy: { host: 127.0.0.1, port: ${port}, tls: { port: 0, auto_generate: true }${more} }
admin: { host: 127.0.0.1, port: 0 }
acme: { directory: "https://127.0.0.1:${acme.address().port}/directory" }
`);

before(async () => {
    await once(acme.listen(0, '127.0.0.1'), 'listening');
    write('sites: {}');
    await gateway.startFile();
});
after(async () => {
    await gateway.stop();
    acme.close();
    rmSync(dir, { recursive: true });
});

const run = (...args) => dgate(dir, args, { env });

async function reload() {
    const { status, stdout, stderr } = await run('-o', 'json', 'reload');
    return { status, stderr, ...(stdout ? JSON.parse(stdout) : { outcome: 'rejected' }) }; // a bundling error has no result
}

/** Resolves to the result of the reload. */
async function agree(what) {
    const [check, dryRun] = await Promise.all([run('check'), run('reload', '--dry-run')]);
    const result = await reload();
    const expected = result.outcome === 'rejected' ? 1 : 0;
    assert.deepEqual([check.status, dryRun.status], [expected, expected], [what, check.stderr, dryRun.stderr, result.stderr].join('\n--\n'));
    return result;
}

const VALUES = ['', 'false', '0', '[]', '{}', '"${"', '/new/$1', '"/{typo}"', '$(date)', './missing', 'localhost:1'];
const SETTINGS = ['compress: true', 'cache: 5m', 'retries: 2', 'rateLimit: 10/1s', 'access: 10.0.0.0/8', 'cors: https://web.localhost', 'maxRequestBody: 1MB',
    'headers: {X-A: "${UNSET:-a}"}', '/added/**: localhost:1', '/added: {respond: ok}', '/added/**: {redirect: "/new/{*}"}'];
const BREAKING = [
    (line) => [line, line],
    (line) => [`  ${line}`],
    (line) => [line.replace(/^ {2}/, '')],
    (line) => [line.replace(/\w:/, ':')],
    (line, { pick }) => [line.replace(/: .*/, () => `: ${pick(VALUES)}`)],
    (line, { pick }) => [line, pick(pick(FILES).split('\n'))],
];
/** Each edit changes a line that matches, and usually leaves the file valid. */
const GENTLE = [
    [/^ {4,}\S+: \S/, () => []],
    [/^ {2}\S.*:$/, (line, { pick }) => [line, `    ${pick(SETTINGS)}`]],
    [/^ {4}[/~]\S*:$/, (line, { pick }) => [line, `      ${pick(SETTINGS)}`]],
    [/^ .*\d/, (line, { below }) => [line.replace(/\d(?=\D*$)/, `${below(10)}`)]],
    [/^ {2}\S.*localhost/, (line, { below }) => [line.replace('.localhost', `.h${below(9)}.localhost`)]],
    [/^ {4,}\S+: [\w/.:]+$/, (line) => [line.replace(/: (.*)/, (_, value) => `: \${UNSET:-${value}}`)]],
];

function mutation(random) {
    const lines = random.pick(FILES).trimEnd().split('\n');
    const [pattern, edit] = random.below(3) === 0 ? [/^/, random.pick(BREAKING)] : random.pick(GENTLE);
    const places = [...lines.keys()].filter((i) => pattern.test(lines[i]));
    if (places.length === 0) return mutation(random);
    const at = random.pick(places);
    return lines.toSpliced(at, 1, ...edit(lines[at], random)).join('\n');
}

test("mutations of the manual's files", async (t) => {
    const random = seeded(Number(process.env.SEED ?? 1));
    const count = Number(process.env.MUTATIONS ?? 6);
    const outcomes = { rejected: 0 };
    assert.ok(FILES.length > 15);
    for (let i = 0; i < count; i++) {
        const text = mutation(random);
        write(text);
        const { outcome } = await agree(text);
        outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
    }
    t.diagnostic(JSON.stringify(outcomes));
    if (count >= 100) assert.ok(outcomes.rejected > count / 4 && outcomes.rejected < count * 2 / 3, 'both outcomes have a fair share');
});

test('a problem has its file, line and code, and the previous file keeps serving', async () => {
    const answer = async () => (await gateway.proxy('/', { headers: { Host: 'a.localhost' } })).text;
    write('sites:\n  http://a.localhost:\n    respond: first');
    assert.equal((await reload()).outcome, 'reloaded');
    writeFileSync(join(dir, 'throws.js'), 'const port = {}.db.port;\nexport const requestHandler = () => new Response(port);');
    for (const [text, code, line] of [
        ['sites:', 'invalid_value', 1],
        ['sites:\n  http://a.localhost: {respond: a}\n  http://a.localhost: {respond: b}', 'invalid_value', 3],
        ['sites:\n  http://a.localhost:\n    redirect: /new/$1', 'invalid_value', 3],
        ['sites:\n  http://a.localhost:\n    module: ./throws.js', 'compile_error', 3],
        ['sites: {}\nroutes:\n  - name: r\n    paths: [/]\n    service: none', 'reference_not_found', 5],
    ]) {
        write(text);
        const { status, problems } = await agree(text);
        assert.deepEqual([status, problems.map((p) => [p.code, p.file, p.line])], [1, [[code, gateway.file, line]]]);
        assert.equal(await answer(), 'first');
    }
});

test('a problem of init_resources has its file, line and key', async () => {
    write('sites: {}', { more: ', init_resources: { routes: [\n  { name: r, paths: [/],\n    service: none } ] }' });
    const { problems } = await agree('init_resources');
    assert.deepEqual(problems.map((p) => [p.file, p.line, p.key]), [[gateway.file, 6, 'proxy.init_resources.routes[0].service']]);
});

test('a reload fails while the port of a site is in use', async () => {
    const other = createServer();
    await once(other.listen(0, '127.0.0.1'), 'listening');
    const { port } = other.address();
    const site = `sites:\n  http://a.localhost:${port}: {respond: a}`;
    try {
        // The second reload changes nothing, and the third replaces the control process.
        for (const more of ['', '', ', access_log: text']) {
            write(site, { more });
            const { status, notInEffect } = await reload();
            assert.equal(status, 1, more);
            assert.match(notInEffect.join(), new RegExp(`^listener http-${port}: port ${port} is not open: .*in use$`));
        }
    } finally {
        await new Promise((done) => other.close(done));
    }
    assert.equal((await reload()).status, 0);
});

test('what the machine lacks is rejected by all three', async () => {
    write('sites: {}', { more: ', access_log: text, access_log_file: /nonexistent/access.log' });
    assert.equal((await agree('access log')).outcome, 'rejected');
});

test('a key that needs a restart fails the dry run, as it does the reload', async () => {
    write('sites: {}', { port: await freePort() });
    const dryRun = await run('-o', 'json', 'reload', '--dry-run');
    assert.deepEqual([dryRun.status, JSON.parse(dryRun.stdout).needsRestart], [1, ['proxy.port']], dryRun.stderr);
    assert.match(dryRun.stderr, /dgate\.yaml would be only partly in effect; the rest needs a restart/);
    assert.equal((await reload()).status, 1);
    write('sites: {}');
    assert.deepEqual([(await run('reload', '--dry-run')).status, (await reload()).status], [0, 0]);
});

test('many warnings do not hide a restart or a deletion', async () => {
    const site = (i) => `  http://${'customer-'.repeat(6)}${i}.localhost: { upstream: "localhost:1", /${'x'.repeat(200)}/.*: { access: 10.0.0.0/8 } }`;
    write('sites: {http://gone.localhost: {respond: a}}');
    await reload();
    const port = await freePort();
    write(['sites:', ...Array.from({ length: 200 }, (_, i) => site(i))].join('\n'), { port });
    const { status, outcome, needsRestart, changes, warnings } = await reload();
    assert.ok(warnings.join().length > 64 * 1024);
    assert.deepEqual([status, outcome, needsRestart], [1, 'reloaded', [{ key: 'proxy.port', running: '0', wanted: `${port}` }]]);
    assert.ok(changes.some(({ kind, message }) => kind === 'deleted' && message.includes('gone.localhost')));
});

test('rateLimit: 0 ends the limit above it, with its period', async () => {
    write('sites:\n  http://a.localhost:\n    module: ./app.ts\n    rateLimit: 1\n    ratePeriod: 1h\n    limitBy: header:X-Id\n    /free: { rateLimit: 0 }');
    assert.equal((await reload()).outcome, 'reloaded');
    const statuses = [];
    for (const path of ['/', '/', '/free', '/free']) statuses.push((await gateway.proxy(path, { headers: { Host: 'a.localhost', 'X-Id': '1' } })).status);
    assert.deepEqual(statuses, [200, 429, 200, 200]);
});
