// Benchmark results as tables and sentences.
import { median } from '../../bench/lib/statistics.mjs';
import type { Load, Machine, Range, Results, Side, Value } from './results';

export const number = (n: number): string => {
    const digits = Math.abs(n) >= 100 ? 0 : Math.abs(n) >= 10 ? 1 : 2;
    return n.toLocaleString('en-US', { minimumFractionDigits: digits, maximumFractionDigits: digits });
};
export const withRange = (n: number, [low, high]: Range): string => `${number(n)} (${number(low)}–${number(high)})`;
const line = (cells: string[]): string => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
export const table = (head: string[], rows: string[][]): string[] => (rows.length === 0 ? [] : [[line(head), `${'|---'.repeat(head.length)}|`, ...rows.map(line)].join('\n')]);

type Row = [scenario: string, measurement: string, value: string, details: string];

const nameOf = (side: Side): string => side.title ?? side.side;

/** Compares the first side with the baseline. */
function loadRow({ scenario, title, rows }: Load): Row {
    const [first] = rows;
    const base = rows.find((row) => row.side === row.base);
    if (base === undefined) throw new Error(`the scenario ${scenario} has no baseline`);
    const times = rows.map((row) => `${nameOf(row)}: ${number(row.cpu)} µs`).join('; ');
    return [scenario, `${title}: CPU, ${nameOf(first)} / ${nameOf(base)}`, number(first.ratio), `${first.ratioSpread.map(number).join('–')}; ${times}`];
}

function valueRow({ scenario, what, value, unit, note }: Value): Row {
    const text = `${Number.isInteger(value) ? value.toLocaleString('en-US') : number(value)} ${unit === 'us' ? 'µs' : unit}`.trim();
    return [scenario, what, text, note.replace(/^target: at least [\d.]+(; )?/, '')];
}

/** Whether the value is the ratio that the row of its scenario's load has too. */
const repeatsRatio = ({ scenario, what }: Value, loads: Load[]): boolean =>
    loads.some((load) => load.scenario === scenario && what.includes(': CPU, ') &&
        load.rows.some((row) => row.side === row.base && what.endsWith(` / ${nameOf(row)}`)));

/** One table, with the rows of each scenario together. */
export function tableOf({ loads, values }: Results, scenarios: string[]): string {
    const all = [...loads.map(loadRow), ...values.filter((value) => !repeatsRatio(value, loads)).map(valueRow)];
    const rows = scenarios.flatMap((scenario) =>
        all.filter(([name]) => name === scenario).map(([, ...cells], i) => [i === 0 ? `\`${scenario}\`` : '', ...cells]));
    return table(['Scenario', 'Measurement', 'Value', 'Details'], rows).join('');
}

export const describeMachine = (about: Machine): string => `- Machine: ${about.cores} cores (${about.cpu}), ${Math.round(about.memoryMb / 1024)} GiB, Linux ${about.kernel}`;

export function describeRun({ about }: Results, target: string): string {
    const versions = Object.entries(about.versions).map(([name, version]) => `${name} ${version}`).join(', ');
    return [
        `- Run: \`RUNS=${about.runs} RUN_SECONDS=${about.runSeconds} WORKERS=${about.workers} make ${target}\` at commit ${about.commit}, on ${about.date}: ${about.minutes} min, ${about.voidRuns} void runs`,
        describeMachine(about),
        `- Debian packages: ${versions}`,
    ].join('\n');
}

/** DGate's CPU time over the peer's: the median of the rounds. */
function ratio({ loads }: Results, scenario: string, peer: string): string {
    const ours: Side | undefined = loads.find((load) => load.scenario === scenario)?.rows[0];
    const theirs = ours?.rounds[peer];
    if (ours === undefined || theirs === undefined) throw new Error(`the scenario ${scenario} has no results for ${peer}`);
    return number(median(ours.rounds[ours.side].map((cpu, i) => cpu / theirs[i])));
}

function uploadMs({ values }: Results, kind: string): string {
    const upload = values.find(({ scenario, what }) => scenario === 'upload' && what.endsWith(kind));
    if (upload === undefined) throw new Error(`the scenario upload has no result for "${kind}"`);
    return upload.value.toFixed(0);
}

export function headlines(run: Results, workloadRatio: (name: string) => string): string {
    return [
        ...table(['Workload', "DGate's CPU time per request"], [
            ['Production, HTTP/1.1', `${ratio(run, 'production', 'nginx')} × nginx`],
            ['Production, HTTP/2', `${ratio(run, 'production-http2', 'nginx')} × nginx`],
            ['Production with JWTs', `${ratio(run, 'production-jwt', 'haproxy')} × HAProxy`],
            ['A small proxied request', workloadRatio('small')],
            ['A module that returns JSON', `${ratio(run, 'module-json', 'nginx+lua')} × Lua in nginx, ${ratio(run, 'module-json', 'njs')} × njs`],
            ['A middleware that sets two headers', workloadRatio('module-middleware-header')],
            ['A module that edits 50 KB of JSON', workloadRatio('module-json-50k')],
            ['A module that edits server-sent events, per event', workloadRatio('module-sse')],
            ['A Hono application in a module', `${ratio(run, 'program-hono', 'bun')} × Bun`],
            ['A module that queries PostgreSQL', `${ratio(run, 'socket-postgres', 'bun')} × Bun`],
            ['A static file of 20 MB, without TLS', workloadRatio('static-20m')],
            ['The same with `sendfile: true`', workloadRatio('static-20m-sendfile')],
        ].filter(([, figure]) => figure !== '')),
        `Uploading a small module takes ${uploadMs(run, 'compiler not running')} ms with a cold compiler, and ${uploadMs(run, 'compiler running')} ms while the compiler runs. It stops after an idle minute.`,
    ].join('\n\n');
}
