// Follows each scenario of the manual on a fresh server, as docs/index.md describes. lib/manual.mjs finds them.
//
// - A code block whose first line is a comment with a file name is saved under that name.
// - "dgate dev &" or "dgate run &" serves the scenario's dgate.yaml.
// - Every "$ COMMAND" runs and must print the lines below it, where "…" matches anything.
// - A command that ends in "&" runs until the scenario ends.
// - "sleep" is skipped, and the next command is repeated until it prints its lines.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import test from 'node:test';
import { promisify } from 'node:util';
import { TestCa } from '../lib/certificates.mjs';
import { Dnsmasq, srv } from '../lib/dnsmasq.mjs';
import { BIN, freePort, reportViolation, temporaryDirectory, until } from '../lib/gateway.mjs';
import { writeDatabases } from '../lib/geoip.mjs';
import { blocksOf, examplePages, filesOf, scenariosOf } from '../lib/manual.mjs';
import { mockProvider } from '../lib/mock_provider.mjs';
import { Pebble } from '../lib/pebble.mjs';
import { API_KEY, DnsChallenges } from '../lib/powerdns.mjs';

const OPENS_WITH_SITE = /^docs\/guides\/(traffic|security|modules)\//;
// Pages whose scenarios other tests run.
const RUN_ELSEWHERE = [
    'http3.md', // Debian 12 cannot run it; see tests/http3
    'docker.md', // cli_docker.test.mjs
    'README.md', 'safe-changes.md', // readme.test.mjs
];
const PATH = `${BIN}:${process.cwd()}/node_modules/.bin:${process.env.PATH}`; // with esbuild, for bundles
const PORTS = ['80', '443', '8080', '8443', '8888', '9001', '9002', '9080'];
const PORT_PATTERN = new RegExp(`(?<=:|:-|port: |- "|listen\\()(${PORTS.join('|')})\\b`, 'g');

// In place of /tmp, where another user may have left a guide's file.
const TMP = temporaryDirectory();
process.once('exit', () => rmSync(TMP, { recursive: true, force: true }));

// Local replacements for the external services that guides name. Each returns { urls, env }.
const STAND_INS = {
    async 'ip-filtering.md'(t) {
        const dir = temporaryDirectory();
        t.after(() => rmSync(dir, { recursive: true }));
        writeDatabases(dir, { 'GeoLite2-Country': { networks: { '192.0.2.0/24': 'DE' } } });
        return { urls: { '/var/lib/GeoIP': dir } };
    },
    async 'oidc.md'(t) {
        const provider = await mockProvider(t);
        return { urls: { 'https://id.example/realms/home': provider.url } };
    },
    async 'service-discovery.md'(t, ports) {
        const dns = new Dnsmasq();
        t.after(() => dns.remove());
        await dns.start([srv('orders.service.consul', 'a.node.consul', ports[8888])], { 'a.node.consul': '127.0.0.1' });
        return { urls: { '127.0.0.1:8600': dns.address } };
    },
    async 'automatic-tls.md'(t, ports) {
        const ca = new TestCa();
        const pebble = await new Pebble(ca).choosePorts();
        t.after(() => {
            pebble.stop();
            for (const { dir } of [pebble, ca]) rmSync(dir, { recursive: true });
        });
        await pebble.start({ httpPort: ports[80], tlsPort: ports[443] });
        return {
            urls: { 'https://acme-staging-v02.api.letsencrypt.org/directory': pebble.directory },
            env: { SSL_CERT_FILE: join(ca.dir, 'ca.pem') },
        };
    },
    async 'wildcard-certificates.md'(t) {
        const peers = new DnsChallenges();
        t.after(() => peers.stop());
        const { pdns, pebble, env } = await peers.start();
        await pdns.addZone('example.com');
        const urls = { 'https://acme-staging-v02.api.letsencrypt.org/directory': pebble.directory, '1.1.1.1:53': pdns.server, 'http://127.0.0.1:8081': pdns.url };
        if (!pdns.hasPort53) urls['    dns01:\n'] = '    dns01:\n      propagationCheck: resolvers\n';
        return { urls, env: { ...env, POWERDNS_API_KEY: API_KEY } };
    },
};

// Replaces documented addresses by those of this test.
function localize(text, ports, urls) {
    let local = text.replace(PORT_PATTERN, (port) => ports[port]).replaceAll('host: "::"', 'host: 127.0.0.1').replaceAll('/tmp/', `${TMP}/`);
    for (const [url, standIn] of Object.entries(urls)) local = local.replaceAll(url, standIn);
    return local;
}

// { files: Map of name to text, steps: [{ command, output }] }
function parse(markdown) {
    const files = new Map(filesOf(markdown));
    const steps = [];
    for (const { text: block } of blocksOf(markdown)) {
        if (!block.startsWith('$ ')) continue;
        for (const step of block.replaceAll('\\\n', '').split(/^\$ /m).slice(1)) {
            const [command, ...lines] = step.split('\n');
            steps.push({ command, output: lines.join('\n').trim() });
        }
    }
    return { files, steps };
}

function assertPrinted({ command, output }, stdout) {
    const parts = output.split('…').map((part) => part.replace(/[.*+?^${}()|[\]\\]/g, '\\$&'));
    const printed = stdout.replaceAll('\r', '').trim();
    const message = `$ ${command}\nexpected:\n${output}\nprinted:\n${printed}`;
    assert.match(printed, new RegExp(`^${parts.join('[^]*?')}$`), message);
}

async function run(step, options) {
    const { stdout } = await promisify(execFile)('bash', ['-c', step.command], { ...options, timeout: 30000 });
    assertPrinted(step, stdout);
    return true;
}

// Resolves once the command has printed what matches ready. Its output collects in job.printed.
async function startJob(shell, command, ready) {
    const child = spawn('bash', ['-c', `exec ${command}`], shell.options);
    const job = { child, printed: '', closed: new Promise((done) => child.on('close', done)) };
    shell.jobs.push(job);
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (job.printed += chunk));
    await until(`${command} prints ${ready}`, () => ready.test(job.printed) || child.exitCode !== null, 60000);
    assert.equal(child.exitCode, null, command);
    return job;
}

async function runInBackground(shell, step) {
    const { ports, options } = shell;
    if (step.command === 'dgate dev &') {
        await startJob(shell, `dgate dev --port ${ports[8080]} --tls-port ${ports[8443]} --admin-port ${ports[9080]}`, /watching for changes/);
    } else if (step.command === 'dgate run &') {
        appendFileSync(join(options.cwd, 'dgate.yaml'), `admin: { port: ${ports[9080]} }\n`);
        await startJob(shell, 'dgate run', /\bready\b/);
    } else {
        assertPrinted(step, (await startJob(shell, step.command.slice(0, -1), /\n/)).printed);
    }
}

async function exportVariables({ command }, options) {
    const { stdout } = await promisify(execFile)('bash', ['-c', `${command}; env -0`], options);
    for (const [, name, value] of stdout.matchAll(/(\w+)=([^\0]*)/g)) options.env[name] = value;
}

async function followSteps(shell, steps) {
    const isSleep = (step) => step?.command.startsWith('sleep ');
    for (const [i, step] of steps.entries()) {
        if (isSleep(step)) continue;
        if (step.command.endsWith('&')) await runInBackground(shell, step);
        else if (step.command.startsWith('export ')) await exportVariables(step, shell.options);
        else if (isSleep(steps[i - 1])) await until(step.command, () => run(step, shell.options), 30000, 200);
        else await run(step, shell.options);
    }
}

async function followScenario(t, { name, markdown }, scenario) {
    const ports = {};
    for (const port of PORTS) ports[port] = await freePort();
    const { urls = {}, env } = (await STAND_INS[name]?.(t, ports)) ?? {};
    for (const url of Object.keys(urls)) assert.ok(markdown.includes(url), `the guide no longer names ${url}`);
    const { files, steps } = parse(localize(scenario.text, ports, urls));
    assert.ok(steps.some((step) => /\bcurl\b/.test(step.command) && step.output), 'a scenario verifies its configuration');

    const cwd = temporaryDirectory();
    for (const [file, text] of files) writeFileSync(join(cwd, file), text);
    const own = { HOME: cwd, XDG_STATE_HOME: cwd, PATH, DGATE_ADMIN_API: `http://127.0.0.1:${ports[9080]}` };
    const shell = { ports, jobs: [], options: { cwd, env: { ...process.env, ...env, ...own } } };
    const log = () => shell.jobs.map((job) => job.printed).join('');
    try {
        await followSteps(shell, steps);
        assert.doesNotMatch(log(), /\(guard gap /);
    } catch (error) {
        error.message += `\n--- log ---\n${log().slice(-2000)}`;
        throw error;
    } finally {
        for (const { child } of shell.jobs) child.kill();
        await Promise.all(shell.jobs.map((job) => job.closed));
        reportViolation(log());
        rmSync(cwd, { recursive: true });
    }
}

function assertOpensWithSite(markdown, scenarios) {
    const first = blocksOf(markdown).find(({ fence }) => fence.startsWith('yaml'));
    assert.match(first?.text ?? '', /^(# dgate\.yaml\n)?sites:\n/, 'the first YAML block is a site, or the page has "<!-- test: no site (REASON) -->"');
    for (const { text } of scenarios) assert.doesNotMatch(blocksOf(text)[0].text, /\b(routes|policies|init_resources|ratePeriod|rateWindows):|dgate-cli/);
}

for (const path of [...examplePages(), 'README.md']) {
    const name = basename(path);
    const markdown = readFileSync(path, 'utf8');
    const scenarios = RUN_ELSEWHERE.includes(name) ? [] : scenariosOf(markdown);
    for (const scenario of scenarios) test(`${path}:${scenario.firstLine}`, (t) => followScenario(t, { name, markdown }, scenario));

    if (OPENS_WITH_SITE.test(path) && !/^<!-- test: no site \(.+\) -->$/m.test(markdown))
        test(`${path}: opens with a site, and has no older spelling`, () => assertOpensWithSite(markdown, scenarios));
}

// Readers search for these terms.
test('standard terms are in a heading or the first paragraph of their page', () => {
    const pages = {
        'guides/traffic/routing.md': ['reverse proxy'],
        'guides/traffic/load-balancing.md': ['load balancing'],
        'guides/traffic/health-checks.md': ['circuit breaker', 'failover'],
        'guides/traffic/streaming.md': ['SSE'],
        'guides/traffic/buffering.md': ['slow clients', 'Gunicorn', 'proxy_buffering'],
        'guides/security/tls.md': ['SNI'],
        'guides/security/mtls.md': ['mTLS', 'client certificate'],
        'guides/security/oidc.md': ['OIDC', 'SSO'],
        'reference/proxy-behavior.md': ['connection pool'],
    };
    for (const [page, terms] of Object.entries(pages)) {
        const text = readFileSync(join('docs', page), 'utf8');
        const prominent = [text.split('\n\n')[1], ...text.match(/^#+ .*/gm)].join(' ');
        for (const term of terms) assert.match(prominent, new RegExp(`\\b${term}`, 'i'), page);
    }
});
