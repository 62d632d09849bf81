// packaging/install.sh against a local HTTPS server, with small tarballs. tests/dist installs the real one.
import assert from 'node:assert/strict';
import { execFile, execFileSync, spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, chownSync, existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import https from 'node:https';
import { basename, join } from 'node:path';
import test, { after } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { temporaryDirectory } from '../lib/gateway.mjs';

const PROGRAMS = ['dgate', 'dgate-cli', 'dgate-runtime', 'dgate-server'];
const USER = process.getuid() === 0 ? { uid: 65534, gid: 65534 } : {};
const dir = temporaryDirectory();
chmodSync(dir, 0o755);

function release(version, body = `echo ${version}`) {
    const name = `dgate-${version}-linux-${{ x64: 'amd64', arm64: 'arm64' }[process.arch]}`;
    mkdirSync(join(dir, name, 'bin'), { recursive: true });
    for (const program of PROGRAMS) writeFileSync(join(dir, name, 'bin', program), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
    const tarball = execFileSync('tar', ['-cz', '--mode=go=rX', '-C', dir, name]);
    const sums = `${createHash('sha256').update(tarball).digest('hex')}  ${name}.tar.gz\n`;
    return { name, tarball, sums, script: readFileSync('packaging/install.sh', 'utf8').replaceAll('@VERSION@', version) };
}
const [OLD, NEW] = [release('1.0.0'), release('1.1.0')];

// Like GitHub, it redirects each download. A function in place of a file writes the response.
let served;
const ca = new TestCa();
writeFileSync(join(dir, 'ca.pem'), ca.cert);
const server = https.createServer(ca.issue(['localhost']), (req, res) => {
    const file = { SHA256SUMS: served.sums, [`${served.name}.tar.gz`]: served.tarball }[basename(req.url)];
    if (req.url.startsWith('/release/')) res.writeHead(302, { Location: `/${basename(req.url)}` }).end();
    else if (typeof file === 'function') file(res);
    else res.writeHead(file === undefined ? 404 : 200).end(file ?? 'Not Found');
});
await once(server.listen(0, '127.0.0.1').unref(), 'listening');
const SOURCE = `https://localhost:${server.address().port}/release/`;
after(() => rmSync(dir, { recursive: true }));

class Home {
    path = mkdtempSync(join(dir, "it's my home "));
    bin = join(this.path, '.local/bin');
    options = { ...USER, cwd: this.path, env: { HOME: this.path, PATH: process.env.PATH, CURL_CA_BUNDLE: join(dir, 'ca.pem') } };

    constructor() {
        chmodSync(this.path, 0o777);
    }

    // As in "curl | sh".
    install(files, args = [SOURCE], env = {}) {
        served = files;
        return new Promise((done) => {
            const options = { ...this.options, env: { ...this.options.env, ...env } };
            execFile('sh', ['-s', '--', ...args], options, (error, stdout, stderr) => done({ status: error?.code ?? 0, output: stdout + stderr })).stdin.end(files.script);
        });
    }

    async installs(files, pattern = /Installed DGate/) {
        const { status, output } = await this.install(files);
        assert.equal(status, 0, output);
        assert.match(output, pattern);
        return this;
    }

    async rejects(pattern, ...args) {
        const before = this.files();
        const { status, output } = await this.install(...args);
        assert.match(output, pattern);
        assert.notEqual(status, 0);
        assert.equal(this.files(), before);
    }

    files = () => execFileSync('find', [this.path, '-printf', '%p %l\n'], { encoding: 'utf8' });
    versions = () => [...new Set(PROGRAMS.map((name) => execFileSync(join(this.bin, name), { encoding: 'utf8' }).trim()))];
}

test('it installs without root, and an upgrade keeps the files of a running server', async () => {
    const home = await new Home().installs(OLD, /Installed DGate 1\.0\.0.*\n.*export PATH=/);
    assert.deepEqual(home.versions(), ['1.0.0']);
    const running = realpathSync(join(home.bin, 'dgate-server'));
    await home.installs(NEW, /SIGUSR2.* delete .*\/dgate-releases\/1\.0\.0\.\w+\.$/m);
    assert.deepEqual(home.versions(), ['1.1.0']);
    assert.ok(existsSync(running));
});

test('a second run changes nothing, unless the installation is damaged', async () => {
    const home = await new Home().installs(OLD);
    const before = home.files();
    await home.installs(OLD, /already installed/);
    assert.equal(home.files(), before);
    writeFileSync(join(home.bin, 'dgate-server'), '');
    await home.installs(OLD);
    assert.deepEqual(home.versions(), ['1.0.0']);
});

test('after a bad download, the old installation stays', async () => {
    const home = await new Home().installs(OLD);
    const half = NEW.tarball.subarray(0, NEW.tarball.length / 2);
    for (const [pattern, fault] of [
        [/does not match its checksum/, { tarball: half }],
        [/does not match its checksum/, { tarball: release('1.1.0', 'touch ~/altered').tarball }],
        [/cannot get dgate-/, { tarball: (res) => res.writeHead(200, { 'Content-Length': NEW.tarball.length }).write(half, () => res.destroy()) }],
        [/404[^]*cannot get dgate-/, { tarball: undefined }],
        [/"http"[^]*cannot get SHA256SUMS/, { sums: (res) => res.writeHead(302, { Location: SOURCE.replace('https', 'http') }).end() }],
        ...['', '<html>Sign in</html>', OLD.sums].map((sums) => [/does not list/, { sums }]),
        [/the new dgate does not run/, release('1.1.0', 'exit 127')],
    ]) await home.rejects(pattern, { ...NEW, ...fault });
    assert.deepEqual(home.versions(), ['1.0.0']);
});

test("the user's curl settings do not change a download", async () => {
    const home = new Home();
    writeFileSync(join(home.path, '.curlrc'), 'include\nwrite-out = "\\n"\n');
    await home.installs(NEW);
});

test("root does not install into another user's home", async () => {
    const home = new Home();
    if (USER.uid) chownSync(home.path, USER.uid, USER.gid);
    writeFileSync(join(home.path, 'id'), '#!/bin/sh\necho 0\n', { mode: 0o755 });
    const env = { PATH: `${home.path}:${process.env.PATH}` };
    await home.rejects(/belongs to another user: run this without sudo/, NEW, [SOURCE], env);
    assert.equal((await home.install(NEW, [SOURCE, '--prefix', 'opt'], env)).status, 0);
});

test('Ctrl-C during a download leaves nothing behind', async () => {
    const home = await new Home().installs(OLD);
    const before = home.files();
    const shell = spawn('sh', ['-c', NEW.script, 'sh', SOURCE], { ...home.options, detached: true, stdio: 'ignore' });
    served = { ...NEW, tarball: () => process.kill(-shell.pid, 'SIGINT') };
    assert.deepEqual(await once(shell, 'close'), [1, null]);
    assert.equal(home.files(), before);
});

test('a script that is truncated at any line runs no command', () => {
    const { options } = new Home();
    for (const { index } of NEW.script.trimEnd().matchAll(/\n/g)) {
        const { stderr } = spawnSync('sh', ['-xc', NEW.script.slice(0, index), 'sh', dir], options);
        assert.match(String(stderr), /^$|^sh: .*(syntax error|unexpected EOF)/i);
    }
});

test('it installs the files beside it under a relative prefix, readable by all', () => {
    const home = new Home();
    for (const [name, content] of [['install.sh', NEW.script], ['SHA256SUMS', NEW.sums], [`${NEW.name}.tar.gz`, NEW.tarball]]) writeFileSync(join(home.path, name), content);
    execFileSync('sh', ['-ec', 'umask 077; sh install.sh --prefix ./opt/; sh install.sh --prefix="$HOME/opt"'], home.options);
    home.bin = join(home.path, 'opt/bin');
    assert.deepEqual(home.versions(), ['1.1.0']);
    assert.equal(execFileSync('find', [join(home.path, 'opt'), '!', '-perm', '-005'], { encoding: 'utf8' }), '');
});

test('bad arguments, another system and another installation are rejected', async () => {
    const home = new Home();
    await home.rejects(/name the source/, NEW, []);
    await home.rejects(/unknown argument '--force'/, NEW, ['--force']);
    await home.rejects(/name a folder/, NEW, [SOURCE, '--prefix']);
    await home.rejects(/name a folder/, NEW, [SOURCE], { HOME: undefined });
    await home.rejects(/has not expanded/, NEW, [SOURCE, '--prefix=~/opt']);
    await home.rejects(/neither a folder nor/, NEW, ['missing']);
    await home.rejects(/cannot write to/, NEW, [SOURCE, '--prefix', join(dir, 'ca.pem')]);
    mkdirSync(home.bin, { recursive: true });
    writeFileSync(join(home.bin, 'uname'), '#!/bin/sh\necho Darwin arm64\n', { mode: 0o755 });
    await home.rejects(/no tarball for Darwin arm64/, NEW, [SOURCE], { PATH: `${home.bin}:${process.env.PATH}` });
    writeFileSync(join(home.bin, 'dgate-server'), '');
    await home.rejects(/dgate-server belongs to another installation/, NEW);
});
