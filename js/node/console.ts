// The methods of console that few modules use. Each writes through the console's log() or warn().

import { builtin } from "./runtime";

const LABELS_MAX = 1000; // a label for each request must not fill the memory

function remember(labels: Map<string, number>, label: string, value: number): void {
    if (!labels.has(label) && labels.size >= LABELS_MAX) labels.delete(labels.keys().next().value as string);
    labels.set(label, value);
}

export function extend(console: Pick<DGateConsole, "log" | "warn">): object {
    const counts = new Map<string, number>();
    const starts = new Map<string, number>();
    const log = (...values: unknown[]): void => console.log(...values);
    const ignore = (): void => undefined;
    const group = (...values: unknown[]): void => (values.length > 0 ? log(...values) : undefined);
    const timeLog = (label: unknown = "default", ...values: unknown[]): void => {
        const start = starts.get(String(label));
        if (start === undefined) console.warn("%s", `console: there is no timer "${String(label)}"`);
        else log("%s", `${String(label)}: ${(performance.now() - start).toFixed(3)}ms`, ...values);
    };
    return {
        count(label: unknown = "default"): void {
            const count = (counts.get(String(label)) ?? 0) + 1;
            remember(counts, String(label), count);
            log(`${String(label)}: ${count}`);
        },
        countReset: (label: unknown = "default") => void counts.delete(String(label)),
        time: (label: unknown = "default") => remember(starts, String(label), performance.now()),
        timeLog,
        timeEnd(label: unknown = "default"): void {
            timeLog(label);
            starts.delete(String(label));
        },
        dir: (value: unknown, options?: object) => log((builtin("util") as typeof import("util")).inspect(value, { breakLength: Infinity, ...options })),
        dirxml: log,
        table: (rows: unknown) => log(rows),
        group,
        groupCollapsed: group,
        // A log has no indentation, screen or profiler.
        groupEnd: ignore,
        clear: ignore,
        profile: ignore,
        profileEnd: ignore,
        timeStamp: ignore,
    };
}
