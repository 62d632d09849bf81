#!/usr/bin/env node
// Fails when files of a listed folder use each other's symbols in a cycle.
//        tools/check-cycles.mjs [BUILD_DIR [ROOT]]      default: build
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

// For each folder, the only files that may be in a cycle.
/** @type {Record<string, string[]>} */
const FOLDERS = {
    'src/proxy/request/modules/': [],
    // A program owns its start, which owns a run, which holds the program. Callbacks would only hide that.
    'src/script/': ['script_run', 'script_job', 'script_values', 'script_wait_until', 'script_finish', 'script_background', 'script_start', 'route_modules'],
};

const root = resolve(process.argv[3] ?? join(dirname(fileURLToPath(import.meta.url)), '..'));
const build = resolve(root, process.argv[2] ?? 'build', 'CMakeFiles');

/** @param {string} object */
const sourceOf = (object) => object.slice(object.lastIndexOf('.dir/') + '.dir/'.length, -'.o'.length);

/**
 * Returns for each file the files that it uses, each with one of the symbols.
 * @param {string[]} objects
 * @returns {Map<string, Map<string, string>>}
 */
function usesOf(objects) {
    const lines = execFileSync('nm', ['-A', '-g', '-P', ...objects], { cwd: build, encoding: 'utf8', maxBuffer: 1 << 28 }).trim().split('\n');
    const symbols = lines.map((line) => line.split(/:? /)).map(([object, name, type]) => ({ file: sourceOf(object), name, isUse: type === 'U' }));
    const owners = new Map(symbols.filter(({ isUse }) => !isUse).map(({ name, file }) => [name, file]));
    const uses = new Map(objects.map((object) => [sourceOf(object), new Map()]));
    for (const { file, name, isUse } of symbols) if (isUse && owners.has(name)) uses.get(file)?.set(owners.get(name), name);
    return uses;
}

/**
 * Returns a shortest cycle through start, as a list of steps. undefined: there is none.
 * @param {Map<string, Map<string, string>>} uses
 * @param {string} start
 */
function cycleOf(uses, start) {
    /** @type {Map<string, string[]>} */
    const paths = new Map([[start, []]]);
    for (const [file, path] of paths) {
        for (const [used, symbol] of uses.get(file) ?? []) {
            if (used === start) return [...path, symbol];
            if (!paths.has(used)) paths.set(used, [...path, symbol]);
        }
    }
    return undefined;
}

// Only those whose source is still there: a build folder keeps old objects.
const all = (existsSync(build) ? readdirSync(build, { recursive: true, encoding: 'utf8' }) : []).filter((path) => /\.dir\/src\/.*\.c\.o$/.test(path) && existsSync(join(root, sourceOf(path))));
const problems = all.length > 0 ? [] : [`no object files in ${build}; build first`];
for (const [folder, allowed] of Object.entries(FOLDERS)) {
    const objects = all.filter((object) => sourceOf(object).startsWith(folder)).sort();
    const uses = objects.length > 0 ? usesOf(objects) : new Map();
    for (const file of uses.keys()) {
        const cycle = allowed.includes(basename(file, '.c')) ? undefined : cycleOf(uses, file);
        if (cycle !== undefined) problems.push(`${file} is in a cycle: it uses ${cycle.join(', whose file uses ')}`);
    }
}
if (problems.length > 0) {
    console.log([...problems, 'check-cycles: move the function to the lower file, or make the call a step or a callback'].join('\n'));
    process.exit(1);
}
