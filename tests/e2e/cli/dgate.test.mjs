// The dgate command: help, completion, run, reload and check.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, copyFileSync, mkdirSync, readdirSync, readFileSync, readlinkSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { CLI } from '../lib/cli.mjs';
import { DGATE, dgate, startDev } from '../lib/dgate.mjs';
import { Gateway, SERVER, withGateway } from '../lib/gateway.mjs';
import { npmProject, writeFiles } from '../lib/npm_project.mjs';

const SETTINGS = 'workers: 1\nproxy: { host: 127.0.0.1, port: 0 }\nadmin: { port: 0 }\n';
const FILE = `${SETTINGS}modules: [{ name: m, payloadFile: m.ts }]\nroutes: [{ name: r, paths: [/], methods: [GET], modules: [m] }]\n`;
const responding = (text) => `export const requestHandler = () => new Response(${text});\n`;

async function run(t, files) {
    let gateway;
    t.after(() => gateway.stop());
    const dir = npmProject(t, files);
    gateway = new Gateway({}, { dir, command: [DGATE, 'run'] });
    gateway.file = join(dir, 'dgate.yaml');
    return gateway.startFile();
}

async function expect(dir, args, status, pattern, options) {
    const result = await dgate(dir, args, options);
    assert.match(result.stdout + result.stderr, pattern);
    assert.equal(result.status, status, result.stderr);
    return result;
}

test('one help text and one completion have all commands, and dgate-cli keeps its own', async () => {
    const { stdout } = await expect('/', ['--help'], 0, /^usage: dgate COMMAND[^]*\n {2}init [^]*\n {2}reload [^]*\n {2}apply [^]*\n {2}route /);
    assert.doesNotMatch(stdout, /dgate-cli/);
    for (const command of ['init', 'dev', 'test', 'check', 'run', 'reload', 'apply']) {
        const help = await expect('/', [command, '--help'], 0, new RegExp(`^usage: dgate ${command} `));
        assert.equal((await dgate('/', ['help', command])).stdout, help.stdout);
    }
    await expect('/', ['relaod'], 2, /^dgate: unknown command relaod; did you mean reload\?\n.*run dgate --help/);
    await expect('/', ['init', '--nope'], 2, /^dgate init: unknown option --nope/);
    await expect('/', ['reload'], 2, /^dgate-cli: unknown command reload\n.*run dgate --help/, { program: CLI });
    await expect('/', ['--context', 'production', 'reload'], 2, /reload works on this machine/);

    const complete = (...words) => execFileSync('bash', ['-c', `. <("$0" completion bash); complete -p dgate >/dev/null || exit
        COMP_WORDS=("$0" "$@"); COMP_CWORD=$#; _dgate_cli; echo "\${COMPREPLY[@]}"`, DGATE, ...words], { encoding: 'utf8' }).trim();
    assert.deepEqual([complete('rel'), complete('dev', '--po'), complete('init', '--te'), complete('run', '--')], ['reload', '--port', '--template', '--config --help --env --main --host --omit']);
});

test('reload waits, and fails with the reason', async (t) => {
    const gateway = await run(t, { 'dgate.yaml': FILE, 'm.ts': responding('"one"') });
    const reload = async (files, status, pattern, text) => {
        writeFiles(gateway.dir, files);
        await expect(gateway.dir, ['reload'], status, pattern);
        assert.equal((await gateway.proxy('/')).text, text);
    };
    await reload({}, 0, /^dgate\.yaml: nothing to reload\n$/, 'one');
    await reload({ 'm.ts': responding('"two"') }, 0, /^dgate\.yaml: reloaded\n$/, 'two');
    await reload({ 'dgate.yaml': `${FILE}log_level: loud\n` }, 1, /dgate\.yaml:6.*log_level[^]*is not reloaded/, 'two');
    await reload({ 'dgate.yaml': FILE.replace('modules: [m]', 'service: gone') }, 1, /gone[^]*is not reloaded/, 'two');
    await reload({ 'dgate.yaml': FILE, 'm.ts': '\nlet = = 1;' }, 1, /m\.ts:2:\d+: /, 'two');
    await reload({ 'dgate.yaml': `${FILE}log_level: error\n`, 'm.ts': responding('"three"') }, 0, /reloaded/, 'three');
    await reload({ 'dgate.yaml': FILE.replace('workers: 1', 'workers: 2') }, 1, /^warning: workers needs a restart[^]*only partly in effect/, 'three');

    writeFiles(gateway.dir, { 'dgate.yaml': FILE, 'm.ts': responding('"four"'), 'other.yaml': SETTINGS });
    const together = await Promise.all([1, 2, 3].map(() => dgate('/', ['reload', '-c', gateway.file])));
    assert.deepEqual(together.map((r) => r.status), [0, 0, 0]);
    assert.equal((await gateway.proxy('/')).text, 'four');
    await expect(gateway.dir, ['reload', '-c', 'other.yaml'], 4, /no server runs with other\.yaml/);
});

test('another user may not reload', { skip: process.getuid() !== 0 && 'needs root' }, () => withGateway({ workers: 1 }, async (gateway) => {
    const program = join(gateway.dir, 'dgate');
    copyFileSync(DGATE, program);
    chmodSync(gateway.dir, 0o755);
    await expect('/', ['reload', '-c', gateway.file], 1, /only root and the server's user may reload it/, { program, uid: 65534, gid: 65534 });
    assert.doesNotMatch(gateway.log, /reloading/);
}));

test('run and reload bundle npm imports, which survive an upgrade', async (t) => {
    const app = 'import { Hono } from "hono";\nimport { text } from "./text";\nexport default new Hono().get("/", (c) => c.text(text));\n';
    const gateway = await run(t, { 'dgate.yaml': FILE, 'm.ts': app, 'text.ts': 'export const text = "one";' });
    assert.equal((await gateway.proxy('/')).text, 'one');
    writeFiles(gateway.dir, { 'text.ts': 'export const text = ;' });
    await expect(gateway.dir, ['reload'], 1, /text\.ts:1:\d+: /);
    writeFiles(gateway.dir, { 'text.ts': 'export const text = "two";' });
    await expect(gateway.dir, ['reload'], 0, /reloaded/);
    assert.equal((await gateway.proxy('/')).text, 'two');
    gateway.child.kill('SIGUSR2');
    await gateway.logged('upgraded from');
    await expect(gateway.dir, ['reload'], 0, /nothing to reload/);
    assert.equal((await gateway.proxy('/')).text, 'two');
});

test('check, dev and a rejected reload leave the bundles of a running server alone', async (t) => {
    const gateway = await run(t, { 'dgate.yaml': FILE, 'm.ts': `import { text } from "./text";\n${responding('text')}`, 'text.ts': 'export const text = "one";' });
    writeFiles(gateway.dir, { 'text.ts': 'export const text = "draft";' });
    await expect(gateway.dir, ['check'], 0, /dgate\.yaml: ok/);
    const dev = await startDev(t, gateway.dir);
    assert.equal((await dev.get('/')).text, 'draft');
    dev.child.kill('SIGINT');
    await dev.exited;
    for (const rejected of [`${FILE}log_level: loud\n`, FILE.replace('modules: [m]', 'service: gone')]) {
        writeFiles(gateway.dir, { 'dgate.yaml': rejected });
        for (const { status } of await Promise.all([1, 2].map(() => dgate(gateway.dir, ['reload'])))) assert.equal(status, 1);
    }
    writeFiles(gateway.dir, { 'dgate.yaml': FILE, 'other.yaml': FILE });
    await expect(gateway.dir, ['reload', '-c', 'other.yaml'], 4, /no server runs/);
    assert.deepEqual(readdirSync(join(gateway.dir, '.dgate')).filter((name) => name.includes('bundles')), ['dgate.yaml.bundles.json']);
    const from = gateway.log.length;
    gateway.child.kill('SIGHUP');
    await gateway.logged('nothing to reload', from);
    assert.equal((await gateway.proxy('/')).text, 'one');
});

test('check and test work on the project that init writes', async (t) => {
    const dir = npmProject(t, {});
    await expect(dir, ['init'], 0, /dgate\.yaml/);
    assert.match(readFileSync(join(dir, 'dgate.yaml'), 'utf8'), /^set: .* # for apply/m);
    await expect(dir, ['test'], 0, /# fail 0/);
    await expect(dir, ['check'], 0, /dgate\.yaml: ok/);
    writeFiles(dir, { 'wrong.ts': 'export const n: number = "text";\n', 'bad.yaml': 'routes: [{ name: r, paths: [/], methods: [GET], service: gone }]' });
    await expect(dir, ['check'], 1, /wrong\.ts:1:14: error TS2322/);
    await expect(dir, ['check', 'hello.ts'], 0, /^(?![^]*dgate\.yaml)/);
    await expect(dir, ['check', '-c', 'bad.yaml'], 1, /gone/);
});

test('a missing program is named', async (t) => {
    const dir = npmProject(t, {});
    mkdirSync(join(dir, 'bin'));
    copyFileSync(DGATE, join(dir, 'bin/dgate'));
    writeFileSync(join(dir, 'dgate.yaml'), SETTINGS);
    await expect(dir, ['run'], 1, /cannot run dgate-server/, { program: join(dir, 'bin/dgate'), env: { PATH: dir } });
});

test('an upgrade follows the link to the release, also if dgate is a link itself', async (t) => {
    const dir = npmProject(t, { 'dgate.yaml': SETTINGS });
    for (const release of ['old', 'new']) {
        mkdirSync(join(dir, release));
        copyFileSync(DGATE, join(dir, release, 'dgate'));
        copyFileSync(SERVER, join(dir, release, 'dgate-server'));
    }
    mkdirSync(join(dir, 'bin'));
    symlinkSync('old', join(dir, 'current'));
    symlinkSync('../current/dgate', join(dir, 'bin/dgate'));
    const gateway = Object.assign(new Gateway({}, { dir, command: [join(dir, 'bin/dgate'), 'run'] }), { file: join(dir, 'dgate.yaml') });
    try {
        await gateway.startFile();
        symlinkSync('new', join(dir, 'next'));
        renameSync(join(dir, 'next'), join(dir, 'current'));
        gateway.child.kill('SIGUSR2');
        await gateway.logged('upgraded from');
        assert.match(readlinkSync(`/proc/${gateway.supervisorPid}/exe`), /\/new\/dgate-server$/);
    } finally {
        await gateway.stop();
    }
});

test('a configuration that OpenSSL rejects ends the start with its name', async (t) => {
    const dir = npmProject(t, { 'ssl.cnf': 'config_diagnostics = 1\nopenssl_conf = init\n[init]\nalg_section = algorithms\n[algorithms]\nunknown = yes\n' });
    const gateway = new Gateway({}, { dir, env: { OPENSSL_CONF: join(dir, 'ssl.cnf') } });
    t.after(() => gateway.stop());
    await assert.rejects(gateway.start(), /OpenSSL .* rejects its configuration \(.+\): correct \S+ssl\.cnf/);
    assert.equal(gateway.exit.code, 1);
});
