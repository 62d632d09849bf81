// The README and "Safe changes": their commands run as printed, and must end with the output
// printed below them. Only the ports differ, and "…" stands for anything.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { promisify } from 'node:util';
import { dgate, startDev } from '../lib/dgate.mjs';
import { BIN, freePort, temporaryDirectory, withUpstream } from '../lib/gateway.mjs';
import { blocksOf } from '../lib/manual.mjs';

const PAGES = [
    { file: 'README.md', from: '## Quick start', to: '## Catch a mistake', outputs: 1 },
    { file: 'README.md', from: '## Catch a mistake', to: '## Features', outputs: 1, prepare: writeReadmeSite },
    { file: 'docs/guides/operations/safe-changes.md', from: '## Test the configuration', to: '## The pipeline', outputs: 2 },
];

// Responses follow each other without a line break, so line breaks do not count.
const joined = (text) => text.replace(/[\r\n]/g, '').trim();
const escaped = (text) => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');

// The blocks of commands, each with the output that follows it, if any.
function steps(markdown) {
    const found = [];
    for (const [, kind, text] of markdown.matchAll(/^```(\w*)\n([\s\S]*?)^```$/gm)) {
        if (kind === 'sh') found.push({ commands: text });
        else found.at(-1).output = text;
    }
    return found;
}

// Saves the site and the module at the top of the README.
function writeReadmeSite(dir) {
    const blocks = blocksOf(readFileSync('README.md', 'utf8'));
    writeFileSync(join(dir, 'dgate.yaml'), blocks.find(({ fence }) => fence === 'yaml').text);
    writeFileSync(join(dir, 'beta.ts'), blocks.find(({ fence }) => fence === 'ts').text);
}

test('the module of the README guards its path', async (t) => {
    const dir = temporaryDirectory();
    t.after(() => rmSync(dir, { recursive: true }));
    writeReadmeSite(dir);
    writeFileSync(join(dir, 'site.test.ts'), `import { expect, gateway, it } from "dgate/test";
        const app = gateway("./dgate.yaml", { upstreams: { "localhost:3000": "app" } });
        it("needs an invitation", async () => {
            expect((await app.get("https://app.example.com/")).text()).toBe("app");
            expect((await app.get("https://app.example.com/beta/a")).status).toBe(403);
            expect((await app.get("https://app.example.com/beta/a", { headers: { "X-Invite": "1" } })).text()).toBe("app");
        });`);
    const { status, stdout, stderr } = await dgate(dir, ['test']);
    assert.equal(status, 0, stdout + stderr);
});

for (const { file, from, to, outputs, prepare } of PAGES) test(`the commands of ${file} from "${from.slice(3)}" give its output`, (t) => withUpstream((req, res) => res.end(), async (upstream) => {
    const ports = { 3000: new URL(upstream).port };
    for (const port of [8080, 8443, 8888, 9080]) ports[port] = await freePort();
    const markdown = readFileSync(file, 'utf8').replace(/\b(3000|8080|8443|8888|9080)\b/g, (port) => ports[port]);
    const found = steps(markdown.slice(markdown.indexOf(from), markdown.indexOf(to)));
    assert.equal(found.filter((step) => step.output !== undefined).length, outputs);

    const home = temporaryDirectory();
    t.after(() => rmSync(home, { recursive: true }));
    const env = { ...process.env, HOME: home, DGATE_ADMIN_API: `http://127.0.0.1:${ports[9080]}`, PATH: `${BIN}:${process.env.PATH}` };
    prepare?.(home);
    let cwd = home;
    let dev;
    for (const { commands, output } of found) {
        let printed;
        const script = commands.replace(/^dgate dev\n$/m, '');
        const run = async () => (printed = (await promisify(execFile)('bash', ['-ec', script], { cwd, env })).stdout);
        await (dev !== undefined && output === undefined ? dev.save(run) : run());
        cwd = join(cwd, /^cd (.*)/m.exec(commands)?.[1] ?? '.');
        if (script !== commands) {
            dev = await startDev(t, cwd, ['--port', `${ports[8080]}`, '--tls-port', `${ports[8443]}`, '--admin-port', `${ports[9080]}`]);
            printed = dev.output;
        }
        if (output !== undefined)
            assert.match(joined(printed), new RegExp(`${joined(output).split('…').map(escaped).join('.*?')}$`), `${commands}\n${printed}\n${dev?.output}`);
    }
}));
