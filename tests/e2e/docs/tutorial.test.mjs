// Follows "Getting started" from an empty folder to a failure in production. Only the addresses differ.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { promisify } from 'node:util';
import { BIN, freePort, reportViolation, temporaryDirectory, until } from '../lib/gateway.mjs';
import { blocksOf } from '../lib/manual.mjs';
import { writeFiles } from '../lib/npm_project.mjs';
import { patternOf } from '../lib/transcript.mjs';

const PAGE = readFileSync('docs/getting-started/tutorial.md', 'utf8');
const EXAMPLE = 'examples/saas-api';

// In the page's order: { name, text } with all that the file has by then, and { command, output }.
function stepsOf(markdown) {
    const files = {};
    return blocksOf(markdown).flatMap(({ text }) => {
        const [, name, isContinued, lines] = /^(?:#|\/\/) (\S+?)(, continued)?\n([^]*)/.exec(text) ?? [];
        if (name !== undefined) return { name, text: (files[name] = (isContinued ? files[name] : '') + lines) };
        return text.split(/^\$ /m).slice(1).map((step) => {
            const [command, ...output] = step.split('\n');
            return { command, output: output.join('\n').trim() };
        });
    });
}

// Returns the page with this machine's addresses. Nothing listens on that of the dedicated shard in production.
async function localize(data) {
    const ports = {};
    for (const port of [80, 443, 8080, 9001, 9002, 9003, 9080, 'down']) ports[port] = await freePort();
    const places = {
        'https://admin.example.com': `https://localhost:${ports[443]}`,
        'admin.example.com': 'localhost',
        'https://api.example.com': `https://api.localhost:${ports[443]}`,
        'api.example.com': 'api.localhost',
        'shared.production.internal:8080': `127.0.0.1:${ports[9001]}`,
        'dedicated.production.internal:8080': `127.0.0.1:${ports.down}`,
        'billing.production.internal:8080': `127.0.0.1:${ports[9003]}`,
        '203.0.113.0/24': '127.0.0.0/8',
        '/var/lib/dgate/data': data,
        'proxy:\n': 'proxy:\n  host: 127.0.0.1\n',
        'dgate token create': `dgate --admin http://127.0.0.1:${ports[9080]} token create`,
        'dgate dev &': `dgate dev --port ${ports[8080]} --admin-port ${ports[9080]} &`,
    };
    const address = new RegExp(`${Object.keys(places).join('|')}|(?<=:|: )(80|443|8080|900[123]|9080)\\b`, 'g');
    return PAGE.replace(address, (found) => places[found] ?? ports[found]);
}

function startJob(command, options) {
    const child = spawn('bash', ['-c', `exec ${command}`], options);
    const job = { child, printed: '', closed: new Promise((done) => child.on('close', done)) };
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (job.printed += chunk));
    job.prints = async (pattern, from = 0) => {
        await until(`${command} prints ${pattern}`, () => pattern.test(job.printed.slice(from).trim()) || child.exitCode !== null, 60000);
        assert.equal(child.exitCode, null, command);
    };
    job.stop = () => (child.kill(), job.closed);
    return job;
}

test('the page has at most 6,000 words', () => assert.ok(PAGE.match(/\S+/g).length <= 6000));

test(`its files end up as those of ${EXAMPLE}`, () => {
    const written = Object.fromEntries(stepsOf(PAGE).map(({ name, text }) => [name, text]));
    const names = readdirSync(EXAMPLE, { recursive: true, encoding: 'utf8' }).filter((name) => !/^(README\.md|\.env$|\.dgate)/.test(name) && statSync(join(EXAMPLE, name)).isFile());
    assert.ok(names.includes('dgate.yaml'));
    for (const name of names) assert.equal(written[name], readFileSync(join(EXAMPLE, name), 'utf8').replace(/^#!.*\n/, ''), name);
});

test('its commands give its output', async (t) => {
    const home = temporaryDirectory();
    t.after(() => rmSync(home, { recursive: true }));
    const [cwd, data] = [join(home, 'project'), join(home, 'data')];
    const ca = join(data, 'local-ca.pem');
    const author = Object.fromEntries(['AUTHOR', 'COMMITTER'].flatMap((role) => [[`GIT_${role}_NAME`, 'Ada'], [`GIT_${role}_EMAIL`, 'ada@example.com']]));
    const options = { cwd, env: { PATH: `${BIN}:${process.env.PATH}`, ASAN_OPTIONS: process.env.ASAN_OPTIONS, HOME: home, ...author } };
    const jobs = [];
    let dev;

    async function save({ name, text }) {
        const from = dev?.printed.length;
        writeFiles(cwd, { [name]: text });
        if (name === 'dgate.yaml') await dev?.prints(/dgate\.yaml saved: live/, from);
    }

    async function run({ command, output }) {
        if (command === 'dgate test') await dev.stop(); // the rest needs none, and the server takes its admin port
        if (command.endsWith('&')) {
            jobs.push(startJob(command.slice(0, -1), options));
            if (command.startsWith('dgate dev')) dev = jobs.at(-1);
            await jobs.at(-1).prints(patternOf(output));
            if (command.startsWith('dgate run')) Object.assign(options.env, { SSL_CERT_FILE: ca, CURL_CA_BUNDLE: ca });
        } else if (command.startsWith('export ')) {
            const { stdout } = await promisify(execFile)('bash', ['-c', `${command}; env -0`], options);
            for (const [, name, value] of stdout.matchAll(/(\w+)=([^\0]*)/g)) options.env[name] = value;
        } else {
            const { stdout, stderr } = await promisify(execFile)('bash', ['-c', command], options);
            assert.match(stdout.replaceAll('\r', '').trim(), patternOf(output), `$ ${command}\nexpected:\n${output}\nprinted:\n${stdout}${stderr}`);
            if (command.endsWith('> .env')) await dev.prints(/\.env saved: /); // or that reload would take the next save along
        }
    }

    const log = () => jobs.map((job) => job.printed).join('');
    try {
        for (const step of stepsOf(await localize(data))) await (step.name === undefined ? run(step) : save(step));
        assert.doesNotMatch(log(), /\(guard gap /);
    } catch (error) {
        error.message += `\n--- log ---\n${log().slice(-4000)}`;
        throw error;
    } finally {
        await Promise.all(jobs.map((job) => job.stop()));
        reportViolation(log());
    }
});
