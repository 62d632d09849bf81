// Writes the runs in bench/results into the README, the benchmark page and the chart. --check changes nothing, and
// fails on a difference. A region "<!-- generated: bench KEY -->" has one of these keys:
//
//     headlines           the README's figures
//     run, run-http3      the command, commit and machine
//     workloads           the run and the table of "make bench-workloads"
//     workloads-modules   the same for its module workloads
//     SCENARIO ...        their table. "policy-*" stands for all with that prefix. Each scenario is in one region
import { readFileSync, writeFileSync } from 'node:fs';
import { drawChart } from './chart.mjs';
import { describeRun, headlines, tableOf } from './markdown';
import { readRuns, type Results, scenariosOf } from './results';
import { describeWorkloads, ratioOf, readWorkloads } from './workloads';

const PAGE = 'docs/internals/benchmarks.md';
const REGION = /^(<!-- generated: bench (.+?) -->\n)[^]*?^(<!-- end generated -->)$/gm;

const chartOf = ({ loads }: Results): string =>
    drawChart('CPU time per request with the production workload; less is better', 'µs', loads.filter((load) => load.scenario.startsWith('production')).map((load) => ({
        title: load.title.replace('production, ', ''),
        bars: load.rows.map((row) => ({ label: row.title, value: row.cpu })),
    })));

function generate(): Record<string, string> {
    const [main, http3] = readRuns();
    const all = main.skipped.length === 0 ? main : { ...main, loads: [...main.loads, ...http3.loads], values: [...main.values, ...http3.values] };
    const workloads = readWorkloads();
    const texts: Record<string, string> = {
        headlines: headlines(main, (name) => ratioOf(workloads, name)),
        workloads: describeWorkloads(workloads, 'proxies'),
        'workloads-modules': describeWorkloads(workloads, 'runtimes'),
        run: describeRun(main, 'bench'),
        'run-http3': all === main ? 'They are from the same run.' : describeRun(http3, 'bench-http3'),
    };
    const unused = new Set([...Object.keys(texts), ...scenariosOf(all)]);
    const take = (pattern: string): string[] => {
        const names = [...unused].filter((name) => (pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern));
        if (names.length === 0) throw new Error(`"${pattern}" has no results, or they are in an earlier region`);
        for (const name of names) unused.delete(name);
        return names;
    };
    const fill = (file: string): string => readFileSync(file, 'utf8').replace(REGION, (_, begin: string, key: string, end: string) => {
        const names = key.split(' ').flatMap(take);
        return `${begin}\n${texts[key] ?? tableOf(all, names)}\n\n${end}`;
    });
    const files = { 'README.md': fill('README.md'), [PAGE]: fill(PAGE), 'docs/images/production.svg': chartOf(main) };
    if (unused.size > 0) throw new Error(`no region of README.md or ${PAGE} has ${[...unused].join(', ')}`);
    return files;
}

try {
    const changed = Object.entries(generate()).filter(([file, text]) => readFileSync(file, 'utf8') !== text);
    if (process.argv.includes('--check') && changed.length > 0) throw new Error(`not as in bench/results: ${changed.map(([file]) => file).join(', ')}; run "make figures"`);
    for (const [file, text] of changed) writeFileSync(file, text);
} catch (error) {
    console.error(`figures: ${(error as Error).message}`);
    process.exitCode = 1;
}
