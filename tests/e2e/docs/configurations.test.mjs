// Each complete configuration of the manual passes "dgate check --strict" and "dgate plan".
// A YAML block is complete if it has sites or settings of the server, unless its fence is "yaml fragment".
// tutorial.test.mjs runs those of "Getting started".
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import test, { after } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { DGATE, dgate } from '../lib/dgate.mjs';
import { ENV, exampleProject } from '../lib/example_project.mjs';
import { temporaryDirectory } from '../lib/gateway.mjs';
import { writeDatabases } from '../lib/geoip.mjs';
import { blocksOf, examplePages, filesOf } from '../lib/manual.mjs';

const isComplete = ({ fence, text }) => fence === 'yaml config' || (/^yaml($| file=)/.test(fence) && /^(# dgate\.yaml$|(sites|proxy|admin|storage):)/m.test(text));

const root = temporaryDirectory();
const project = exampleProject('*.example.com');
after(() => [root, project].forEach((dir) => rmSync(dir, { recursive: true })));
writeDatabases(project, { 'GeoLite2-Country': { networks: { '192.0.2.0/24': 'DE' } } });

// What the pages create with commands, or leave to the reader.
const KEY = '0123456789abcdef'.repeat(4);
const ca = new TestCa();
const { cert, key } = ca.issue(['example.com', '*.example.com', 'shop.localhost']);
rmSync(ca.dir, { recursive: true });
const FILES = {
    ...Object.fromEntries(['cert', 'shop', 'example.com', 'stock', 'gateway', 'ada'].flatMap((name) => [[`${name}.pem`, cert], [`${name}.key`, key]])),
    'key.pem': key, 'encryption.key': KEY, 'dgate.key': KEY, 'billing-key': KEY,
    'public/500.html': 'sorry', 'current/index.html': 'index',
    'greet.ts': 'export const requestHandler = () => new Response("hi");',
    'add.wasm': Buffer.from('AGFzbQEAAAABBwFgAn9/AX8DAgEABwcBA2FkZAAACgkBBwAgACABags=', 'base64'),
};
const ROOT_PASSWORD = execFileSync(DGATE, ['hash-password'], { input: 'correct horse', encoding: 'utf8' }).trim();
const env = { NODE_IP: '127.0.0.2', CREDENTIALS_DIRECTORY: join(root, '0'), DGATE_ENCRYPTION_KEY: KEY, ROOT_PASSWORD, PATH: `${process.cwd()}/node_modules/.bin:${process.env.PATH}` };

// The reader adds the sites of an HTTPS port. A plan rejects a file that drops the key.
const missingSites = (text) => (/^sites:/m.test(text) ? '' : `sites: {${/^ {2}tls:/m.test(text) ? 'example.com: localhost:3000' : ''}}\n`);

// Writes a folder with the files of the page. Returns the path of the configuration.
function prepare({ markdown, text }, i) {
    const dir = join(root, `${i}`);
    const at = markdown.indexOf(text);
    const nearestLast = [...filesOf(markdown.slice(0, at)), ...filesOf(markdown.slice(at)).reverse()];
    const local = text.replace(/\/(var\/(lib|log)|etc)\/(dgate|GeoIP)/g, dir)
        .replace('enable_http3: true', 'enable_http3: false') // a build on Debian 12 lacks it
        + missingSites(text);
    cpSync(project, dir, { recursive: true });
    for (const [name, content] of [...Object.entries(FILES), ...nearestLast, ['dgate.yaml', local]]) {
        mkdirSync(dirname(join(dir, name)), { recursive: true });
        writeFileSync(join(dir, name), content, { mode: 0o600 });
    }
    for (const [, name] of text.matchAll(/\$\{(\w+)\}/g)) env[name] ??= /HASH/.test(name) ? ENV.HASH : name.padEnd(64, '0');
    return join(dir, 'dgate.yaml');
}

const configurations = [...examplePages(), 'docs/getting-started/common-settings.md', 'README.md'].flatMap((page) => {
    const markdown = readFileSync(page, 'utf8');
    const lineOf = (text) => markdown.slice(0, markdown.indexOf(text)).split('\n').length;
    return blocksOf(markdown).filter(isComplete).map(({ text }) => ({ place: `${page}:${lineOf(text)}`, markdown, text }));
}).map((each, i) => ({ ...each, path: prepare(each, i) }));

test('the manual has configurations', () => assert.ok(configurations.length > 100));

for (const { place, path } of configurations) {
    test(`check ${place}`, async () => {
        const { status, stderr } = await dgate(dirname(path), ['check', '--strict'], { env });
        assert.equal(status, 0, stderr);
    });
}

// A plan starts a gateway for each of its two files. Those with encryption come last, because no other can read their store.
const isEncrypted = ({ text }) => text.includes('encryption_key');
const planned = [...configurations].sort((a, b) => isEncrypted(a) - isEncrypted(b));
for (let i = 0; i < planned.length; i += 2) {
    const [from, to = from] = planned.slice(i, i + 2);
    test(`plan from ${from.place} to ${to.place}`, async () => {
        const { status, stdout, stderr } = await dgate(root, ['plan', '--from', from.path, to.path], { env });
        assert.equal(status, 0, stderr);
        assert.match(stdout, /requests? compared/);
    });
}
