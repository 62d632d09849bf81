// Follows each traffic and security guide on a real server, as docs/guides/index.md describes.
//
// - A code block whose first line is a comment with a file name is saved under that name.
// - The server runs the guide's server.yaml, or else the configuration of "make run".
// - Every "$ COMMAND" runs and must print the lines below it, where "…" matches anything.
// - A command that ends in "&" runs until the guide ends.
// - "sleep" is skipped, and the next command is repeated until it prints its lines.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { promisify } from 'node:util';
import { TestCa } from '../lib/certificates.mjs';
import { Dnsmasq, srv } from '../lib/dnsmasq.mjs';
import { BIN, freePort, Gateway, temporaryDirectory, until } from '../lib/gateway.mjs';
import { writeDatabases } from '../lib/geoip.mjs';
import { mockProvider } from '../lib/mock_provider.mjs';
import { Pebble } from '../lib/pebble.mjs';
import { API_KEY, DnsChallenges } from '../lib/powerdns.mjs';
import { Site } from '../lib/static_site.mjs';

const FOLDERS = ['docs/guides/traffic', 'docs/guides/security'];
// The sandbox guide has no steps to follow; reference.test.mjs runs the last two.
const SKIPPED = ['index.md', 'sandbox.md', 'admin-api-and-rbac.md', 'multi-tenancy.md'];
SKIPPED.push('identity-providers.md'); // policies/provider_recipes.test.mjs runs it
SKIPPED.push('llm-providers.md'); // policies/policy_llm_providers.test.mjs runs it
SKIPPED.push('http3.md'); // Debian 12 has no HTTP/3; see tests/http3
const PORTS = ['80', '443', '8080', '8443', '8888', '9001', '9080'];
const PORT_PATTERN = new RegExp(`(?<=:|:-|port: |- "|listen\\()(${PORTS.join('|')})\\b`, 'g');

// Local replacements for the external services that guides name. Each returns { urls, env }.
const STAND_INS = {
    async 'countries.md'(t) {
        const dir = temporaryDirectory();
        t.after(() => rmSync(dir, { recursive: true }));
        writeDatabases(dir, { 'GeoLite2-Country': { networks: { '192.0.2.0/24': 'DE' } } });
        return { urls: { '/var/lib/GeoIP': dir } };
    },
    async 'oidc.md'(t) {
        const provider = await mockProvider(t);
        return { urls: { 'https://id.example/realms/home': provider.url } };
    },
    async 'static-files.md'(t) {
        const site = new Site();
        t.after(() => site.remove());
        return { urls: { '/srv/shop': site.dir } };
    },
    async 'service-discovery.md'(t, ports) {
        const dns = new Dnsmasq();
        t.after(() => dns.remove());
        await dns.start([srv('orders.service.consul', 'node.test', ports[8888])], { 'node.test': '127.0.0.1' });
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
    let local = text.replace(PORT_PATTERN, (port) => ports[port]).replaceAll('host: 0.0.0.0', 'host: 127.0.0.1');
    for (const [url, standIn] of Object.entries(urls)) {
        assert.ok(local.includes(url), `the guide no longer names ${url}`);
        local = local.replaceAll(url, standIn);
    }
    return local;
}

// { files: Map of name to text, steps: [{ command, output }] }
function parse(markdown) {
    const files = new Map();
    const steps = [];
    for (const [, block] of markdown.matchAll(/^```\w+[^\n]*\n([^]*?)^```$/gm)) {
        const name = /^(?:#|\/\/) ([\w-]+\.(?:yaml|mjs))\n/.exec(block)?.[1];
        if (name !== undefined) files.set(name, block);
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

async function runInBackground(t, step, options) {
    const child = spawn('bash', ['-c', `exec ${step.command.slice(0, -1)}`], options);
    t.after(() => child.kill());
    let printed = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (printed += chunk));
    await until(`${step.command} prints a line`, () => printed.includes('\n'));
    assertPrinted(step, printed);
}

async function followSteps(t, steps, options) {
    const isSleep = (step) => step?.command.startsWith('sleep ');
    for (const [i, step] of steps.entries()) {
        if (isSleep(step)) continue;
        if (step.command.endsWith('&')) await runInBackground(t, step, options);
        else if (isSleep(steps[i - 1])) await until(step.command, () => run(step, options), 30000, 200);
        else await run(step, options);
    }
}

async function followGuide(t, folder, name) {
    const ports = {};
    for (const port of PORTS) ports[port] = await freePort();
    const { urls = {}, env } = (await STAND_INS[name]?.(t, ports)) ?? {};
    const { files, steps } = parse(localize(readFileSync(join(folder, name), 'utf8'), ports, urls));
    assert.ok([...files.keys()].some((file) => file.endsWith('.yaml')), 'a guide has a configuration');
    assert.ok(steps.some((step) => /\bcurl\b/.test(step.command) && step.output), 'a guide verifies it');
    if (!files.has('server.yaml')) files.set('server.yaml', localize(readFileSync('config.dgate.yaml', 'utf8'), ports, {}));

    const gateway = new Gateway({}, { env });
    gateway.file = join(gateway.dir, 'server.yaml');
    for (const [file, text] of files) writeFileSync(join(gateway.dir, file), text);
    try {
        await gateway.startFile();
        await followSteps(t, steps, {
            cwd: gateway.dir,
            env: { HOME: gateway.dir, PATH: `${BIN}:${process.env.PATH}`, DGATE_ADMIN_API: gateway.adminUrl },
        });
        assert.doesNotMatch(gateway.log, /\(guard gap /);
    } catch (error) {
        error.message += `\n--- log ---\n${gateway.log.slice(-2000)}`;
        throw error;
    } finally {
        await gateway.remove();
    }
}

for (const folder of FOLDERS) {
    for (const name of readdirSync(folder).filter((each) => !SKIPPED.includes(each)))
        test(join(folder, name), (t) => followGuide(t, folder, name));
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
