// Compares any *.conf and *Caddyfile with its import, and counts the complete ones. VERBOSE=1 prints each import.
import { readdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { isFault, withComparison } from './lib/comparison.mjs';

/** Differences that leave a file complete. Any other change of a status, upstream, URL or file counts, even if reported. */
const TOLERATED = ['no handler', 'guard beside return', 'decoded slash', 'header'];
/** These need a path with a dot segment, a repeated slash or an unusual escape. */
const SPELLINGS = ['normalized path', 'merged slashes', 'encoded slash', 'line break'];
const FAULTS_SHOWN = 8;

function verdictOf(kinds) {
    const counted = kinds.filter((kind) => !TOLERATED.includes(kind));
    if (counted.length === 0) return 'complete';
    return counted.every((kind) => SPELLINGS.includes(kind)) ? 'differs on unusual paths' : 'differs as reported';
}

async function survey(comparison) {
    const { status, yaml, report, check, differences } = await comparison.run();
    const kinds = [...new Set(differences.map(({ kind }) => kind))];
    const faults = differences.filter(isFault).map(({ text }) => text).sort();
    const shown = faults.filter((_, i) => i % Math.ceil(faults.length / FAULTS_SHOWN) === 0);
    if (check.status !== 0) shown.push(check.stderr + check.stdout);
    const verdict = shown.length > 0 ? 'FAULT' : status !== 0 ? 'incomplete' : verdictOf(kinds);
    const examples = kinds.filter((kind) => verdict.startsWith('differs') && !TOLERATED.includes(kind)).map((kind) => differences.find((one) => one.kind === kind).text);
    const cause = status === 0 ? [] : report.split('\n').filter((line) => !/^(route |dgate: |$)/.test(line)).slice(-1);
    return { verdict, lines: [`${comparison.requests.length} requests; ${kinds.join(', ') || 'no difference'}`, ...cause, ...examples, ...shown, ...(process.env.VERBOSE ? [yaml, report] : [])] };
}

const files = process.argv.slice(2).flatMap((path) => (statSync(path).isDirectory() ? readdirSync(path).sort().map((name) => join(path, name)) : path));
const counts = {};
for (const file of files.filter((name) => /(\.conf|Caddyfile)$/.test(name))) {
    const { verdict, lines } = await withComparison(file, survey).catch((error) => ({
        verdict: /^(Command failed: caddy|(nginx|caddy) does not start)/.test(error.message) ? 'rejected by the peer' : 'FAULT',
        lines: [(process.env.VERBOSE ? error.stack : error.message).trim()],
    }));
    counts[verdict] = (counts[verdict] ?? 0) + 1;
    console.log(`${basename(file)}: ${verdict}: ${lines.join('\n    ')}`);
}
console.log(Object.entries(counts).map(([verdict, count]) => `${count} ${verdict}`).join(', ') || 'found no *.conf or *Caddyfile');
process.exitCode = counts.FAULT || Object.keys(counts).length === 0 ? 1 : 0;
