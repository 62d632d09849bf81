// A wall clock that a test moves forward for running gateways. Pass `env` to them.
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { temporaryDirectory } from './gateway.mjs';

export class Clock {
    offset = new Int32Array(1);

    constructor() {
        this.dir = temporaryDirectory();
        this.env = { LD_PRELOAD: join(this.dir, 'clock.so'), DGATE_SHIM_CLOCK: join(this.dir, 'offset') };
        execFileSync('cc', ['-shared', '-fPIC', resolve('tests/e2e/shim/moved_clock.c'), '-o', this.env.LD_PRELOAD, '-ldl']);
        writeFileSync(this.env.DGATE_SHIM_CLOCK, this.offset);
    }

    advance(seconds) {
        this.offset[0] += seconds;
        writeFileSync(this.env.DGATE_SHIM_CLOCK, this.offset, { flag: 'r+' });
    }

    remove() {
        rmSync(this.dir, { recursive: true });
    }
}
