// make install and make uninstall: what is put where, and that manual pages and completions say what the programs take.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { BIN, SANITIZED, temporaryDirectory } from '../lib/gateway.mjs';

const PROGRAMS = ['dgate', 'dgate-cli', 'dgate-runtime', 'dgate-server'];
const OPTIONS = { skip: SANITIZED && 'the sanitized build is not installed' };
const SHARE = 'usr/local/share';

const BUILD = BIN.endsWith('/fast/bin') ? join(BIN, '..') : process.env.DGATE_BUILD ?? 'build';

/** What is there is installed; building is the matter of others. */
const make = (...args) => execFileSync('make', ['-o', 'release', `BUILD=${BUILD}`, ...args], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] });

function filesBelow(folder, below = '') {
    return readdirSync(join(folder, below), { withFileTypes: true }).flatMap((entry) =>
        (entry.isDirectory() ? filesBelow(folder, join(below, entry.name)) : [join(below, entry.name)]));
}

async function withInstalled(fn) {
    const root = temporaryDirectory();
    try {
        make('install', `DESTDIR=${root}`);
        await fn(root);
    } finally {
        rmSync(root, { recursive: true, force: true });
    }
}

test('make install puts everything in its place, and make uninstall removes it but for the configuration', OPTIONS, () => withInstalled((root) => {
    assert.deepEqual(filesBelow(root).sort(), [
        'etc/dgate/config.yaml',
        ...PROGRAMS.map((name) => `usr/local/bin/${name}`),
        'usr/local/lib/systemd/system/dgate.service',
        'usr/local/lib/sysusers.d/dgate.conf',
        ...PROGRAMS.map((name) => `${SHARE}/bash-completion/completions/${name}`),
        `${SHARE}/dgate/policies/llm.ts`, `${SHARE}/dgate/policies/mcp.ts`,
        ...['CHANGELOG.md', 'LICENSE', 'NOTICES', 'sbom.cdx.json'].map((name) => `${SHARE}/doc/dgate/${name}`),
        `${SHARE}/doc/dgate/monitoring/dgate-alerts.yaml`, `${SHARE}/doc/dgate/monitoring/dgate-dashboard.json`,
        ...PROGRAMS.map((name) => `${SHARE}/fish/vendor_completions.d/${name}.fish`),
        `${SHARE}/man/man1/dgate.1`, `${SHARE}/man/man1/dgate-cli.1`, `${SHARE}/man/man1/dgate-runtime.1`, `${SHARE}/man/man5/dgate-config.5`, `${SHARE}/man/man8/dgate-server.8`,
        ...PROGRAMS.map((name) => `${SHARE}/zsh/vendor-completions/_${name}`),
    ].sort());

    const config = join(root, 'etc/dgate/config.yaml');
    appendFileSync(config, '# mine\n');
    make('install', `DESTDIR=${root}`);
    assert.match(readFileSync(config, 'utf8'), /# mine/);

    make('uninstall', `DESTDIR=${root}`);
    assert.deepEqual(filesBelow(root), ['etc/dgate/config.yaml']);
}));

test('the unit names the program and the configuration where they are, and systemd accepts it', OPTIONS, (t) => withInstalled((root) => {
    const text = readFileSync(join(root, 'usr/local/lib/systemd/system/dgate.service'), 'utf8');
    assert.match(text, /^ExecStart=\/usr\/local\/bin\/dgate-server -c \/etc\/dgate\/config.yaml$/m);
    assert.match(text, /^ExecReload=\/usr\/local\/bin\/dgate reload -c \/etc\/dgate\/config.yaml$/m);
    const unit = join(root, 'dgate.service');
    writeFileSync(unit, text.replaceAll('/usr/local/bin/', `${BIN}/`)); // verify looks whether the program is there
    const verify = spawnSync('systemd-analyze', ['verify', '--man=no', unit], { encoding: 'utf8' });
    if (verify.error) return t.skip('needs systemd');
    assert.equal(verify.stderr, '');
}));

test("the unit allows each system call of the workers' sandbox, and kills for no other", (t) => {
    const groups = spawnSync('systemd-analyze', ['syscall-filter'], { encoding: 'utf8' });
    if (groups.error) return t.skip('needs systemd');
    const members = (group) => groups.stdout.split(new RegExp(`^${group}\n`, 'm'))[1].split('\n\n')[0].match(/(?<=^ +)[@\w-]+$/gm);
    const expand = (names) => names.flatMap((name) => (name.startsWith('@') ? expand(members(name)) : name));
    const unit = readFileSync('packaging/dgate.service.in', 'utf8');
    assert.match(unit, /^OOMPolicy=continue$/m);
    const listed = (pattern) => expand(unit.match(pattern).flatMap((line) => line.split(' ')));
    const [allowed, denied] = [listed(/(?<=^SystemCallFilter=)[^~].*/gm), listed(/(?<=^SystemCallFilter=~).*/gm)];
    const source = readFileSync('src/process/sandbox/syscall_filter.c', 'utf8').replace(/OPTIONAL_CALLS\[\] = [^;]+/, '');
    const needed = source.match(/(?<=SCMP_SYS\()\w+/g);
    assert.deepEqual(needed.filter((call) => !allowed.includes(call) || denied.includes(call)), []);
    assert.match(unit, /^SystemCallErrorNumber=ENOSYS$/m);
});

test('manual pages and completions have every option that --help shows', OPTIONS, () => withInstalled((root) => {
    for (const [program, page] of [['dgate-server', 'man8/dgate-server.8'], ['dgate-runtime', 'man1/dgate-runtime.1']]) {
        const commands = program === 'dgate-runtime' ? ['init', 'test', 'check', 'run', 'bench'] : [''];
        const manual = readFileSync(join(root, SHARE, 'man', page), 'utf8').replace(/\\-/g, '-');
        const fish = readFileSync(join(root, SHARE, `fish/vendor_completions.d/${program}.fish`), 'utf8');
        const zsh = readFileSync(join(root, SHARE, `zsh/vendor-completions/_${program}`), 'utf8');
        for (const command of commands) {
            const help = execFileSync(join(BIN, program), [command, '--help'].filter((word) => word !== ''), { encoding: 'utf8' });
            const options = [...help.matchAll(/^ {2}(?:-\w, | {4})(--[a-z-]+)/gm)].map((match) => match[1]);
            assert.ok(options.length >= 2, help);
            const completed = execFileSync('bash', ['-c', `. "$0"; COMP_WORDS=(${program} ${command} --); COMP_CWORD=$((\${#COMP_WORDS[@]} - 1))
                _${program.replace('-', '_')}; printf '%s\\n' "\${COMPREPLY[@]}"`, join(root, SHARE, 'bash-completion/completions', program)], { encoding: 'utf8' });
            assert.deepEqual(completed.trim().split('\n').sort(), options.sort(), command);
            for (const option of options) {
                assert.ok(manual.includes(`\\fB${option}\\fR`), `${page} lacks ${option}`);
                assert.ok(fish.includes(` -l ${option.slice(2)} `), `fish lacks ${option}`);
                assert.ok(zsh.includes(`'*${option}[`), `zsh lacks ${option}`);
            }
        }
    }
    const keys = readFileSync(join(root, SHARE, 'man/man5/dgate-config.5'), 'utf8');
    assert.match(keys, /^\\fBproxy\.port\\fR \(0 to 65535; default \\fB80\\fR\)$/m);
}));

test('the SBOM has what the programs load and carry, with versions and licences', OPTIONS, () => withInstalled((root) => {
    const sbom = JSON.parse(readFileSync(join(root, SHARE, 'doc/dgate/sbom.cdx.json'), 'utf8'));
    assert.deepEqual([sbom.bomFormat, sbom.metadata.component.name], ['CycloneDX', 'dgate']);
    const version = Object.fromEntries(sbom.components.map((c) => [c.purl.replace(/@[^@]*$/, ''), c.version]));
    for (const name of ['typescript', 'ajv'])
        assert.equal(version[`pkg:npm/${name}`], JSON.parse(readFileSync(`node_modules/${name}/package.json`, 'utf8')).version);
    for (const name of ['libjavascriptcoregtk-4.1-0', 'liblmdb0', 'libc6'])
        assert.equal(version[`pkg:deb/debian/${name}`], execFileSync('dpkg-query', ['-W', '-f', '${Version}', name], { encoding: 'utf8' }));
    for (const c of sbom.components) assert.ok(c.licenses.length > 0, c.purl);
    assert.deepEqual(sbom.dependencies[0].dependsOn, sbom.components.map((c) => c['bom-ref']));
    const notices = readFileSync(join(root, SHARE, 'doc/dgate/NOTICES'), 'utf8');
    for (const c of sbom.components.filter((c) => c.purl.startsWith('pkg:npm/'))) assert.ok(notices.includes(`${c.name} ${c.version} (`), c.name);
}));

test('the configuration that is installed is valid', () => {
    const dir = temporaryDirectory(); // the package creates /var/lib/dgate
    writeFileSync(join(dir, 'config.yaml'), readFileSync('packaging/config.yaml', 'utf8').replaceAll('/var/lib/dgate', dir));
    const { status, stderr } = spawnSync(join(BIN, 'dgate-server'), ['--check', '-c', join(dir, 'config.yaml')], { encoding: 'utf8' });
    rmSync(dir, { recursive: true });
    assert.equal(status, 0, stderr);
});
