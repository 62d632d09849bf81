// Temporary npm projects. Their node_modules is the repository's, which has esbuild and Hono.
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { temporaryDirectory } from './gateway.mjs';

/** Writes files, an object of texts by relative path, below dir. */
export function writeFiles(dir, files) {
    for (const [name, text] of Object.entries(files)) {
        mkdirSync(dirname(join(dir, name)), { recursive: true });
        writeFileSync(join(dir, name), text);
    }
}

/** Makes the repository's packages those of the project in dir. */
export const linkPackages = (dir) => symlinkSync(resolve('node_modules'), join(dir, 'node_modules'));

/** Returns the folder of a new project, which is removed after the test t. Its parent folder is empty otherwise. */
export function npmProject(t, files, { installed = true } = {}) {
    const parent = temporaryDirectory();
    const dir = join(parent, 'project');
    t.after(() => rmSync(parent, { recursive: true, force: true }));
    writeFiles(dir, { 'package.json': '{"private": true}', ...files });
    if (installed) linkPackages(dir);
    return dir;
}
