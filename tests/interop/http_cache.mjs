// make interop: http-cache-tests (cache-tests.fyi) against policies.cache. Every test that RFC 9111 requires must pass,
// except those below. An exception that passes is reported too. --all also lists the other tests.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { freePort, request, until, withGateway } from '../e2e/lib/gateway.mjs';

const PACKAGE = 'http-cache-tests@0.4.5';

// Deliberate deviations, with reasons.
const age = 'RFC 9111 section 5.1: the first age counts, and one that cannot be read is ignored';
const KNOWN = new Map([
    ['age-parse-nonnumeric', age],
    ['age-parse-negative', age],
    ['age-parse-float', age],
    ['age-parse-prefix-twoline', age],
    ['age-parse-dup-0', age],
    ['age-parse-dup-0-twoline', age],
    ['age-parse-dup-old', age],
    ['age-parse-parameter', age],
    ['age-parse-numeric-parameter', age],
    ['headers-store-Set-Cookie', 'an answer that sets a cookie is for one client'],
    ['304-etag-update-response-Set-Cookie', 'an answer that sets a cookie is for one client'],
    ['headers-store-Content-Encoding', 'the request did not accept that coding'],
    ['304-etag-update-response-Content-Encoding', 'the request did not accept that coding'],
    ['headers-store-Transfer-Encoding', 'a response with an unknown transfer coding is no HTTP, and gets 502'],
]);

function install() {
    const dir = resolve(process.env.DGATE_BUILD ?? 'build', 'interop', 'http-cache-tests');
    const suite = join(dir, 'node_modules', 'http-cache-tests');
    if (existsSync(suite)) return suite;
    mkdirSync(dir, { recursive: true });
    writeFileSync(join(dir, 'package.json'), '{"private": true}');
    execFileSync('npm', ['install', '--no-audit', '--no-fund', '--ignore-scripts', PACKAGE], { cwd: dir, stdio: 'inherit' });
    return suite;
}

const suite = install();
const part = (path) => import(pathToFileURL(join(suite, path)).href);
const published = (name) => JSON.parse(readFileSync(join(suite, 'results', `${name}.json`), 'utf8'));

const run = (script, env) =>
    spawn(process.execPath, ['--no-warnings', script], { cwd: suite, env: { ...process.env, ...env }, stdio: ['ignore', 'pipe', 'inherit'] });

// URLs share invalidation counters, so a write can purge the random URL of another test. Tests that write run alone.
async function runTests(base, tests) {
    const config = await part('client/config.mjs');
    const { makeCacheTest, testResults } = await part('client/test.mjs');
    const writes = (test) => test.requests.some((each) => !['GET', 'HEAD'].includes(each.request_method ?? 'GET'));
    const reading = tests.filter((test) => !writes(test));
    config.setFetch(createRequire(join(suite, 'cli.mjs'))('node-fetch'));
    config.setBaseUrl(base);
    config.setUseBrowserCache(false);
    while (reading.length > 0) await Promise.all(reading.splice(0, 100).map(makeCacheTest));
    for (const test of tests.filter(writes)) await makeCacheTest(test);
    return testResults;
}

async function results(tests) {
    const port = await freePort();
    const origin = run('server/server.mjs', { npm_config_protocol: 'http', npm_config_port: port, npm_config_pidfile: join(suite, 'server.pid') });
    const url = `http://127.0.0.1:${port}`;
    try {
        await until('the suite serves', () => request(url));
        return await withGateway({}, async (gateway) => {
            await gateway.put('service', { name: 's', urls: [url] });
            await gateway.put('route', { name: 'r', paths: ['/test/**'], methods: ['*'], service: 's', policies: { cache: {} } });
            await gateway.put('route', { name: 'setup', paths: ['/**'], methods: ['*'], service: 's' });
            return runTests(`http://127.0.0.1:${gateway.proxyPort}`, tests);
        });
    } finally {
        origin.kill();
        await once(origin, 'close');
    }
}

// As in the suite itself, a result does not count if its dependency or setup failed.
const passed = (all, test) => all[test.id] === true && (test.depends_on ?? []).every((id) => all[id] === true);
const failed = (all, test) => !passed(all, test) && (test.depends_on ?? []).every((id) => all[id] === true) && all[test.id]?.[0] !== 'Setup';

const groups = (await part('tests/index.mjs')).default;
const others = { nginx: published('nginx'), Varnish: published('varnish') };
const tests = groups.flatMap((group) => group.tests.filter((test) => !test.browser_only).map((test) => ({ ...test, group: group.name })));
const ours = await results(tests);
const kinds = { required: 'demanded', optimal: 'recommended', check: 'only looked at' };

for (const [kind, text] of Object.entries(kinds)) {
    const these = tests.filter((test) => (test.kind ?? 'required') === kind);
    const count = (all) => these.filter((test) => passed(all, test)).length;
    console.log(`| ${text} | ${these.length} | ${count(ours)} | ${Object.values(others).map(count).join(' | ')} |`);
}
const demanded = tests.filter((test) => (test.kind ?? 'required') === 'required');
const unexpected = demanded.filter((test) => failed(ours, test) && !KNOWN.has(test.id));
for (const test of unexpected) console.log(`FAILED: ${test.id}: ${test.name}: ${JSON.stringify(ours[test.id])}`);
for (const test of demanded.filter((test) => !passed(ours, test) && !failed(ours, test) && !KNOWN.has(test.id)))
    console.log(`no result: ${test.id}: ${JSON.stringify(ours[test.id])}, depends on ${test.depends_on ?? 'nothing'}`);
for (const id of KNOWN.keys()) if (ours[id] === true) console.log(`passes, so it needs no excuse: ${id}`);
if (process.argv.includes('--all'))
    for (const test of tests.filter((test) => test.kind !== undefined && test.kind !== 'required' && !passed(ours, test)))
        console.log(`${test.kind}: ${test.id}: ${test.name}: ${JSON.stringify(ours[test.id])} nginx ${others.nginx[test.id] === true} Varnish ${others.Varnish[test.id] === true}`);
process.exit(unexpected.length === 0 && demanded.length > 0 ? 0 : 1);
