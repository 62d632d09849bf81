// The code of "dgate import nginx|caddy" in this process, for tests that need thousands of imports.
import { execFileSync } from 'node:child_process';
import './well_formed.mjs';

const input = 'export { Import } from "./js/tool/import/main"; export { parse } from "./js/tool/import/nginx/parser";';
const code = execFileSync('node_modules/.bin/esbuild', ['--bundle', '--format=cjs', '--log-level=error'], { input, encoding: 'utf8' });
const bundle = {};
new Function('module', code)(bundle);

export const { parse } = bundle.exports;

/** Returns {output, report, failures} or {error}. Every include is missing. */
export function importText(format, text) {
    const job = new bundle.exports.Import({ format, path: 'input', folder: '/etc/nginx', text });
    const first = job.step();
    return first.needs ? job.step(Object.fromEntries(first.needs.map((pattern) => [pattern, null]))) : first;
}
