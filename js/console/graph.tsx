// Graphs of requests and latency over the last hour.
import { useEffect, useRef, useState } from 'preact/hooks';
import type uPlot from 'uplot';
import { count, ms } from './format.js';

export interface Minute { time: string; requests: number; responses?: Record<string, number>; latencyMs: { mean: number; p50: number; p99: number } }
interface Series { label: string; colour: string; value: (m: Minute) => number | null }

export const STATUS_CLASSES = [
    { name: '1xx', colour: '--redirect' },
    { name: '2xx', colour: '--bar-good', always: true },
    { name: '3xx', colour: '--redirect' },
    { name: '4xx', colour: '--bar-poor', level: 'poor', always: true },
    { name: '5xx', colour: '--bar-bad', level: 'bad', always: true },
    { name: 'aborted', colour: '--faint' },
];

const HEIGHT = 150;
const MIN_SPAN_SECONDS = 600; // the shortest time axis

function Graph({ minutes, lines, show, label, stacked }: { minutes: Minute[]; lines: Series[]; show: (v: number) => string; label: string; stacked?: boolean }) {
    const host = useRef<HTMLDivElement>(null);
    const plot = useRef<uPlot | undefined>(undefined);
    const [library, setLibrary] = useState<{ default: typeof uPlot }>();
    // Stacked bars are sums, drawn from the tallest to the shortest.
    const drawn = stacked ? lines.map((l, i) => ({ ...l, value: (m: Minute) => lines.slice(0, i + 1).reduce((sum, below) => sum + (below.value(m) ?? 0), 0) })).reverse() : lines;
    // The server's minutes are not exactly 60 s apart, but bars need even distances.
    const end = Date.parse(minutes.at(-1)?.time ?? '') / 1000;
    const data = [minutes.map((_, i) => end - 60 * (minutes.length - 1 - i)), ...drawn.map(l => minutes.map(l.value))] as uPlot.AlignedData;
    useEffect(() => void import('./plot.js').then(setLibrary, () => undefined), []);
    useEffect(() => {
        if (library === undefined) return undefined;
        const Plot = library.default;
        const element = host.current!;
        const draw = () => {
            plot.current?.destroy();
            // A canvas does not support light-dark(), so resolve each colour through an element.
            const resolveColour = (name: string) => {
                element.style.color = `var(${name})`;
                const found = getComputedStyle(element).color;
                element.style.color = '';
                return found;
            };
            const axis = { stroke: resolveColour('--faint'), grid: { stroke: resolveColour('--line'), width: 1 }, ticks: { show: false }, font: '11px system-ui', size: 24 };
            plot.current = new Plot({
                width: element.clientWidth, height: HEIGHT, padding: [8, 8, 0, 0], legend: { show: false }, cursor: { show: false },
                axes: [{ ...axis, space: 60, incrs: [60, 300, 600, 900], values: (_, all) => all.map(t => new Date(t * 1000).toTimeString().slice(0, 5)) }, { ...axis, size: 52, values: (_, all) => all.map(show) }],
                scales: { x: { range: (_, min, max) => [Math.min(min, max - MIN_SPAN_SECONDS) - 30, max + 30] }, y: { range: (_, __, max) => [0, max > 0 ? max * 1.1 : 1] } },
                series: [{}, ...drawn.map(l => (stacked ? { fill: resolveColour(l.colour), width: 0, paths: Plot.paths.bars!({ size: [0.8, 24] }), points: { show: false } }
                    : { stroke: resolveColour(l.colour), width: 1.5, spanGaps: true, points: { show: true, size: 4, fill: resolveColour(l.colour) } }))],
            }, data, element);
        };
        draw();
        const observer = new ResizeObserver(() => plot.current?.setSize({ width: element.clientWidth, height: HEIGHT }));
        observer.observe(element);
        const scheme = matchMedia('(prefers-color-scheme: dark)');
        scheme.addEventListener('change', draw);
        return () => {
            observer.disconnect();
            scheme.removeEventListener('change', draw);
            plot.current?.destroy();
        };
    }, [library, lines.map(l => l.label).join()]);
    useEffect(() => plot.current?.setData(data), [minutes]);
    return (
        <figure class="graph">
            <figcaption><b>{label}{stacked && ' per minute'}</b>{lines.map(l => <span class="key"><i style={{ background: `var(${l.colour})` }} />{l.label}</span>)}</figcaption>
            <div ref={host} style={{ height: `${HEIGHT}px` }} role="img" aria-label={`${label} in the last ${minutes.length} minutes; now ${lines.map(l => `${l.label}: ${show((minutes.length > 0 && l.value(minutes.at(-1)!)) || 0)}`).join(', ')}`} />
        </figure>
    );
}

export function HourGraphs({ minutes }: { minutes: Minute[] }) {
    return (
        <>
            <Graph minutes={minutes} label="Requests" show={count} stacked
                lines={STATUS_CLASSES.filter(c => c.always || minutes.some(m => m.responses?.[c.name])).map(c => ({ label: c.name, colour: c.colour, value: m => m.responses?.[c.name] ?? 0 }))} />
            <Graph minutes={minutes} label="Latency" show={ms} lines={[
                { label: 'p99', colour: '--poor', value: m => (m.requests ? m.latencyMs.p99 : null) },
                { label: 'median', colour: '--accent', value: m => (m.requests ? m.latencyMs.p50 : null) },
            ]} />
        </>
    );
}
