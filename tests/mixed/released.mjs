// Servers of earlier releases, and their upgrade to this build.
import { execFile, execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readFileSync, renameSync, statSync, symlinkSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { TIMEOUT_MS } from '../e2e/lib/cluster.mjs';
import { BIN, SERVER, temporaryDirectory, until } from '../e2e/lib/gateway.mjs';

export const LAST_RELEASE = readFileSync('tests/mixed/last-release', 'utf8').trim();

// The server program of a release. tools/released builds it on first use.
export function released(commit) {
    const folder = execFileSync('tools/released', [commit], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }).trim();
    return join(folder, 'dgate-server');
}

export const programIn = (dir) => join(dir, 'bin', 'dgate-server');

// start(options) starts a server. Each one gets its own copy of the released program.
export async function startReleased(commit, start) {
    const dir = temporaryDirectory();
    const program = programIn(dir);
    mkdirSync(join(dir, 'bin'));
    symlinkSync(join(BIN, '..', 'lib'), join(dir, 'lib')); // a relocatable build finds its loader there
    copyFileSync(released(commit), program);
    const node = await start({ dir, command: [program] });
    node.ownsDir = true;
    return node;
}

// Replaces the released program with this build, or with the tarball beside INSTALL_SCRIPT.
export async function install(dir) {
    const program = programIn(dir);
    if (process.env.INSTALL_SCRIPT === undefined) {
        copyFileSync(SERVER, `${program}.new`);
        renameSync(`${program}.new`, program);
    } else {
        for (const file of [program, join(dir, 'lib')]) unlinkSync(file); // as "make uninstall" does
        await promisify(execFile)('sh', [process.env.INSTALL_SCRIPT, '--prefix', dir]);
    }
}

// Upgrades such a server by SIGUSR2, and waits until the new workers serve. Old ones may still drain.
export async function beginUpgrade(node) {
    await install(node.dir);
    node.child.kill('SIGUSR2');
    await until('the upgrade is done', () => /upgraded from/.test(node.log), TIMEOUT_MS);
}

// The same, and waits until all its workers and control run this build.
export async function upgrade(node) {
    await beginUpgrade(node);
    const program = programIn(node.dir);
    const isNew = ({ pid }) => statSync(`/proc/${pid}/exe`).ino === statSync(program).ino;
    await until('the new version serves', () => node.children().every(isNew), TIMEOUT_MS);
}
