// dgate-cli dev: saved files go live.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { renameSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { CLI, cli } from '../lib/cli.mjs';
import { until, withGateway } from '../lib/gateway.mjs';

const RESOURCES = `modules:
  - {name: greet, payloadFile: greet.ts}
routes:
  - {name: greet, paths: [/greet], methods: [GET], modules: [greet]}
`;
const source = (text) => `export const requestHandler = (ctx: any) => {\n    ctx.response().json({ hi: "${text}" });\n};\n`;

// Runs dev in the gateway's folder. fn gets shown(), which returns the output, and a function that saves files.
async function withDev(gateway, fn, { args = [], terminal = false } = {}) {
    const save = (name, text) => writeFileSync(join(gateway.dir, name), text);
    save('dgate.yaml', RESOURCES);
    save('greet.ts', source('one'));
    const command = [CLI, 'dev', ...args];
    const [file, ...rest] = terminal ? ['script', '-qec', `exec ${command.join(' ')}`, '/dev/null'] : command;
    const child = spawn(file, rest, { cwd: gateway.dir, env: { PATH: process.env.PATH, HOME: gateway.dir, TERM: 'dumb', DGATE_ADMIN_API: gateway.adminUrl } });
    const exited = new Promise((done) => child.on('close', done));
    let shown = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (shown += chunk));
    try {
        await until('it waits for changes', () => shown.includes('watching for changes'));
        await fn({ child, exited, save, shown: () => shown });
    } catch (error) {
        error.message += `\n--- dev ---\n${shown}`;
        throw error;
    } finally {
        child.kill('SIGKILL');
    }
}
const serves = (gateway, text) => until(`it says ${text}`, async () => (await gateway.proxy('/greet')).json.hi === text);

test('a module goes live however the editor saves it', () => withGateway({ workers: 1 }, (gateway) => withDev(gateway, async ({ child, exited, save, shown }) => {
    assert.match(shown(), /^\d\d:\d\d:\d\d dgate\.yaml: live in \d+ ms\n/);
    await serves(gateway, 'one');
    save('greet.ts', source('two'));
    await serves(gateway, 'two');
    save('greet.ts~', source('three'));
    renameSync(join(gateway.dir, 'greet.ts~'), join(gateway.dir, 'greet.ts'));
    await serves(gateway, 'three');
    save('greet.ts', source('last'));
    await serves(gateway, 'last');
    await until('a save is reported', () => /greet\.ts saved: live in \d+ ms/.test(shown()));
    child.kill('SIGINT');
    assert.equal(await exited, 0);
    assert.equal((await gateway.proxy('/greet')).status, 200, 'it stays');
})));

test('errors are reported with their location, and the previous version keeps serving', () => withGateway({ workers: 1 }, (gateway) => withDev(gateway, async ({ save, shown }) => {
    save('greet.ts', `${source('two')}const x = (;\n`);
    await until('the error', () => /greet\.ts saved: not live\n {2}greet\.ts:4:12: .+\n/.test(shown()));
    await serves(gateway, 'one');
    save('dgate.yaml', RESOURCES.replace('methods', 'methodz'));
    await until('the line', () => /dgate\.yaml saved: not live\n {2}dgate\.yaml:4: routes\[0\]\.methodz: unknown field; did you mean methods\?/.test(shown()));
    save('dgate.yaml', RESOURCES.replace('modules: [greet]', 'modules: [greet, missing]'));
    await until('what the server says', () => /dgate\.yaml:4: routes\[0\]\.modules\[1\]: .*missing/.test(shown()));
    save('greet.ts', source('three'));
    await serves(gateway, 'three');
    save('dgate.yaml', RESOURCES.replace('paths: [/greet]', 'paths: [/greet, /more]'));
    await until('the new path', async () => (await gateway.proxy('/more')).status === 200);
})));

test('a module is uploaded with its imports, and a deleted file is reported', () => withGateway({ workers: 1 }, (gateway) => withDev(gateway, async ({ save, shown }) => {
    save('lib.ts', 'export const hi = "from lib";\n');
    save('greet.ts', 'import { hi } from "lib";\nexport const requestHandler = (ctx: any) => { ctx.response().json({ hi }); };\n');
    save('dgate.yaml', RESOURCES.replace('modules:', 'modules:\n  - {name: lib, payloadFile: lib.ts}').replace('[greet]}', '[greet, lib]}'));
    await serves(gateway, 'from lib');
    await until('it is said', () => /saved: live in \d+ ms\n$/.test(shown()));
    unlinkSync(join(gateway.dir, 'lib.ts'));
    await until('it is told', () => /lib\.ts deleted: not live; the previous version keeps serving\n {2}dgate\.yaml:2: .*lib\.ts/.test(shown()));
    await serves(gateway, 'from lib');
})));

test('module logs and errors are printed with file and line', () => withGateway({ workers: 1 }, async (gateway) => {
    await gateway.module('stranger', 'export const requestHandler = (ctx: any) => { console.log("not ours"); ctx.response().send("x"); };');
    await gateway.put('route', { name: 'stranger', paths: ['/stranger'], methods: ['GET'], modules: ['stranger'] });
    await withDev(gateway, async ({ save, shown }) => {
        save('lib.ts', 'export function check(user: any): string {\n    return user.name;\n}\n');
        save('dgate.yaml', `modules:
  - {name: lib, payloadFile: lib.ts}
  - {name: greet, payloadFile: greet.ts}
routes:
  - {name: greet, paths: [/greet/**], methods: [GET], modules: [lib, greet]}
`);
        await until('the route has the library', async () => (await gateway.proxy('/greet/a')).status === 200);
        save('greet.ts', `import { check } from "./lib";
export const requestHandler = (ctx: any) => {
    console.warn("asked", { by: "ada" });
    if (ctx.request().path === "/greet/lib") check(null);
    if (ctx.request().path === "/greet/own") ctx.nothing.here;
    ctx.response().send("x");
};
`);
        await until('a line', async () => {
            await gateway.proxy('/stranger');
            await gateway.proxy('/greet/a');
            return /\n\d\d:\d\d:\d\d greet\.ts:3:\d+ asked \{"by":"ada"\}\n/.test(shown());
        });
        await gateway.proxy('/greet/own');
        await until('its own error', () => /\n\d\d:\d\d:\d\d greet\.ts:5:\d+ TypeError: .*ctx\.nothing\.here.* {3}GET \/greet\/own 500\n/.test(shown()));
        await gateway.proxy('/greet/lib');
        await until('that of the library', () => /\n\d\d:\d\d:\d\d lib\.ts:2:\d+ TypeError: .*user\.name.* {3}GET \/greet\/lib 500\n/.test(shown()));
        assert.doesNotMatch(shown(), /not ours/);
    });
}));

test('on exit, dev offers to restore the previous state', () => withGateway({ workers: 1 }, async (gateway) => {
    await gateway.module('greet', source('before'));
    await withDev(gateway, async ({ child, exited, shown }) => {
        await serves(gateway, 'one');
        child.stdin.write('\x03');
        await until('the question', () => shown().includes('Restore the previous state? [y/N] '));
        child.stdin.write('y\n');
        assert.equal(await exited, 0);
        assert.match(shown(), /route default\/greet deleted\r?\nmodule default\/greet restored/);
    }, { terminal: true });
    assert.equal((await gateway.proxy('/greet')).status, 404);
    assert.match(Buffer.from((await gateway.admin('GET', '/api/v1/module/greet')).json.data.payload, 'base64').toString(), /before/);
}));

test('what the file no longer has is removed, also in a later session', () => withGateway({ workers: 1 }, async (gateway) => {
    const status = async (path) => (await gateway.proxy(path)).status;
    const extra = '  - {name: extra, paths: [/extra], policies: {respond: {status: 202}}}\n';
    await gateway.put('route', { name: 'theirs', paths: ['/theirs'], policies: { respond: { status: 201 } } });
    await withDev(gateway, async ({ save, shown }) => {
        const broken = '  - {name: broken, paths: [/broken], service: none}\n';
        save('dgate.yaml', RESOURCES.replace('[greet]}', '[greet], policies: {respond: {status: 503}}}') + extra + broken);
        await until('the valid entries are live', async () => (await status('/greet')) === 503 && (await status('/extra')) === 202);
        await until('the error', () => /dgate\.yaml:6: routes\[2\]\.service: /.test(shown()));
        save('dgate.yaml', RESOURCES + extra);
        await until('the removal', () => shown().includes('removed from route default/greet: policies.respond'));
        await serves(gateway, 'one');
    });
    await withDev(gateway, async ({ shown }) => assert.match(shown(), /deleted route default\/extra/));
    assert.deepEqual([await status('/extra'), await status('/theirs')], [404, 201]);
}));

test('tests run after each save', () => withGateway({ workers: 1 }, (gateway) => withDev(gateway, async ({ save, shown }) => {
    save('greet.test.ts', 'import { it } from "dgate/test"; it("works", () => {});');
    save('greet.ts', source('two'));
    await until('the results', () => /ok 1 - works/.test(shown()));
}, { args: ['--test'] })));

test('missing file and unreachable server', () => withGateway({ workers: 1 }, async (gateway) => {
    assert.match((await cli(gateway.adminUrl, 'dev', { cwd: gateway.dir })).stderr, /cannot read dgate\.yaml; use --file FILE/);
}));
