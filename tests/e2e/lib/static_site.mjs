// A temporary directory with files for the static policy.
import { mkdirSync, realpathSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { temporaryDirectory } from './gateway.mjs';

export class Site {
    dir = realpathSync(temporaryDirectory());

    constructor(files = {}) {
        this.write(files);
    }

    path(name) {
        return join(this.dir, name);
    }

    /** Writes contents by relative path, and creates their directories. */
    write(files) {
        for (const [name, content] of Object.entries(files)) {
            mkdirSync(dirname(this.path(name)), { recursive: true });
            writeFileSync(this.path(name), content);
        }
    }

    /** Creates a symlink, or replaces one atomically. */
    link(name, target) {
        symlinkSync(target, this.path(`${name}.new`));
        renameSync(this.path(`${name}.new`), this.path(name));
    }

    remove() {
        rmSync(this.dir, { recursive: true, force: true });
    }
}
