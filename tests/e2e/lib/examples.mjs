// Serves the folders of examples/ as their READMEs say.
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { startDev } from './dgate.mjs';
import { BIN, freePort, temporaryDirectory } from './gateway.mjs';
import { writeFiles } from './npm_project.mjs';

/** Returns a copy of an example without the data of a local run. ports maps the ports in its dgate.yaml to others. */
export function copyExample(name, ports = {}) {
    const dir = temporaryDirectory();
    process.once('exit', () => rmSync(dir, { recursive: true, force: true }));
    cpSync(join('examples', name), dir, { recursive: true, filter: (path) => !path.endsWith('.dgate') });
    writeFiles(dir, { 'dgate.yaml': readFileSync(join(dir, 'dgate.yaml'), 'utf8').replace(/(?<=:-?)\d{4,5}\b/g, (port) => ports[port] ?? port) });
    return dir;
}

/**
 * Starts what "make run" starts, for the test t. Calls fn with the options of follow() for a reader in an empty
 * folder, and with the ports that stand for those of the manual.
 */
export async function withMakeRun(t, fn) {
    const ports = {};
    for (const port of [8080, 8888, 9080]) ports[port] = await freePort();
    const dev = await startDev(t, copyExample('hello', ports), []);
    const cwd = temporaryDirectory();
    t.after(() => rmSync(cwd, { recursive: true }));
    const env = { HOME: cwd, DGATE_ADMIN_API: `http://127.0.0.1:${ports[9080]}`, PATH: `${BIN}:${process.env.PATH}` };
    const rewrite = (command) => command.replace(/(?<=127\.0\.0\.1:)(8080|9080|3999)\b/g, (port) => ports[port] ?? port);
    try {
        await fn({ cwd, env, rewrite }, ports);
    } catch (error) {
        error.message += `\n--- log ---\n${dev.output.slice(-3000)}`;
        throw error;
    }
}
