// Causes a crash report, and resolves it as the manual describes.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { constants } from 'node:os';

const run = (program, ...args) => execFileSync(program, args, { encoding: 'utf8', stdio: 'pipe' });

const TGKILL = { x64: 234, arm64: 131 }[process.arch];

/** A report has the frames of the thread that got the signal, and process.kill() may reach any thread. */
export function signalMainThread(pid, signal) {
    run('perl', '-e', `syscall(${TGKILL}, ${pid}, ${pid}, ${constants.signals[signal]}) == 0 or die "tgkill: $!"`);
}

/** Checks that the file has the report's build ID, and returns the functions and source lines of the frames. */
export function resolveFrames(report, file) {
    const [, id] = /build_id\W+([0-9a-f]+)/.exec(report);
    assert.equal(/Build ID: (\w+)/.exec(run('readelf', '-n', file))[1], id);
    return run('addr2line', '-fip', '-e', file, ...report.match(/(?<=dgate-server\+)0x\w+/g));
}
