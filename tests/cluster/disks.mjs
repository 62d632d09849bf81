// A host's disk: ext4 on a loop device, with its image in memory. The kernel frees the device with its mount, at the
// latest when the test's mount namespace ends.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../e2e/lib/gateway.mjs';

const SIZE = '2g';
// ext4 makes nothing durable by its own timer or heuristics.
const MOUNT_OPTIONS = 'loop,commit=600,noauto_da_alloc,noinit_itable';
// EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH
const SHUTDOWN = 'open(my $d, "<", $ARGV[0]) or die $!; my $flags = pack("L", 2); ioctl($d, 0x8004587d, $flags) or die $!';

const run = (program, ...args) => execFileSync(program, args, { encoding: 'utf8', stdio: 'pipe' });

export class Disk {
    constructor(dir) {
        this.dir = dir;
        this.image = `${dir}.ext4`;
        mkdirSync(dir);
        run('mkfs.ext4', '-q', '-m', '0', '-E', 'lazy_itable_init,lazy_journal_init', this.image, SIZE);
        this.#mount();
    }

    #mount() {
        run('mount', '-t', 'ext4', '-o', MOUNT_OPTIONS, this.image, this.dir);
    }

    sync() {
        run('sync', '--file-system', this.dir);
    }

    // Drops all that was not synced. The disk rejects all access until powerOn().
    powerOff() {
        writeFileSync(join(this.dir, 'unsynced'), 'data');
        run('perl', '-e', SHUTDOWN, this.dir);
    }

    async powerOn() {
        await until(`no process uses ${this.dir}`, () => (run('umount', this.dir), true), 60000, 100);
        this.#mount();
        const file = join(this.dir, 'unsynced');
        assert.ok(!existsSync(file) || readFileSync(file, 'utf8') !== 'data', 'the power cut has kept unsynced data');
        rmSync(file, { force: true });
    }

    // Takes all free blocks, also those that were freed since the last call.
    fill() {
        try {
            run('fallocate', '--length', SIZE, join(this.dir, 'filler'));
        } catch (error) {
            if (!/No space left/.test(error.stderr)) throw error;
        }
    }

    free() {
        rmSync(join(this.dir, 'filler'));
    }
}
