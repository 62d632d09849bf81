#!/usr/bin/env node
// Runs the dgate command of the platform package, with this process's signals and exit status.
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { constants } from 'node:os';

const require = createRequire(import.meta.url);
const { version, peerDependencies } = require('./package.json');
const platform = `${process.platform}-${process.arch}`;

function fail(message) {
    console.error(`dgate: ${message}`);
    process.exit(1);
}

function findProgram() {
    if (!(`@dgate/${platform}` in peerDependencies))
        fail(`there is no package for ${platform}, so run DGate in a Linux container, virtual machine or WSL 2 on x86-64 or arm64, or build it from source on Linux`);
    try {
        return require.resolve(`@dgate/${platform}/bin/dgate`);
    } catch {
        return fail(`the programs are missing, so run "npm install --save-dev" with the file dgate-${platform}-${version}.tgz of this release`);
    }
}

// A terminal sends Ctrl-C to the program too, and a second SIGINT would cut its graceful shutdown short.
function isInForeground() {
    const stat = readFileSync('/proc/self/stat', 'utf8');
    const [, , group, , , foregroundGroup] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return group === foregroundGroup;
}

const program = findProgram();
for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM', 'SIGUSR1', 'SIGUSR2'])
    process.on(signal, () => (signal === 'SIGINT' && isInForeground()) || child.kill(signal));
const child = spawn(program, process.argv.slice(2), { stdio: 'inherit' });
child.on('error', (error) => fail(`cannot run ${program}: ${error.code}`));
child.on('exit', (status, signal) => process.exit(status ?? 128 + constants.signals[signal]));
