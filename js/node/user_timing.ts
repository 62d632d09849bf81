// The marks and measures of performance (User Timing). The modules of a namespace share them.

import { invalidType, nodeError, type Options } from "./runtime";

const ENTRIES_MAX = 1000; // an entry for each request must not fill the memory

const token = {};
let entries: PerformanceEntry[] = []; // oldest first

export class PerformanceEntry {
    readonly #fields: { name: string; entryType: string; startTime: number; duration: number; detail: unknown };

    constructor(given: unknown, name: string, entryType: string, startTime: number, duration: number, detail: unknown) {
        if (given !== token) throw nodeError(TypeError, "ERR_ILLEGAL_CONSTRUCTOR", "Illegal constructor");
        this.#fields = { name, entryType, startTime, duration, detail: detail == null ? null : structuredClone(detail) };
    }

    get name(): string {
        return this.#fields.name;
    }

    get entryType(): string {
        return this.#fields.entryType;
    }

    get startTime(): number {
        return this.#fields.startTime;
    }

    get duration(): number {
        return this.#fields.duration;
    }

    get detail(): unknown {
        return this.#fields.detail;
    }

    toJSON(): object {
        return { ...this.#fields };
    }
}

function timestamp(value: unknown): number {
    if (typeof value !== "number") throw invalidType("a time", "a number");
    if (value < 0) throw nodeError(TypeError, "ERR_PERFORMANCE_INVALID_TIMESTAMP", `${value} is not a valid timestamp`);
    return value;
}

function nameOf(name: unknown): string {
    if (name === undefined) throw nodeError(TypeError, "ERR_MISSING_ARGS", 'The "name" argument must be specified');
    return `${name as string}`;
}

export class PerformanceMark extends PerformanceEntry {
    constructor(name: unknown, options?: Options | null) {
        super(token, nameOf(name), "mark", timestamp(options?.startTime ?? performance.now()), 0, options?.detail);
    }
}

export class PerformanceMeasure extends PerformanceEntry {}

function record<T extends PerformanceEntry>(entry: T): T {
    if (entries.push(entry) > ENTRIES_MAX) entries.shift();
    return entry;
}

// Returns a number as it is, and for a name the time of its last mark.
function timeOf(given: unknown): number {
    if (typeof given === "number") return timestamp(given);
    const found = entries.findLast((entry) => entry.entryType === "mark" && entry.name === `${given as string}`);
    if (found === undefined) throw new DOMException(`The "${given as string}" performance mark has not been set`, "SyntaxError");
    return found.startTime;
}

export const mark = (name: unknown, options?: Options): PerformanceMark => record(new PerformanceMark(name, options));

export function measure(name: unknown, startOrOptions?: unknown, endMark?: unknown): PerformanceMeasure {
    if (typeof name !== "string") throw invalidType("the name", "a string");
    const hasOptions = typeof startOrOptions === "object" && startOrOptions !== null;
    const { start, end, duration, detail } = (hasOptions ? startOrOptions : { start: startOrOptions ?? undefined }) as Options;
    const given = [start, end, duration].filter((value) => value !== undefined).length;
    if (hasOptions && (given === 3 || (given > 0 && endMark !== undefined) || (given === 1 && duration !== undefined)))
        throw nodeError(TypeError, "ERR_PERFORMANCE_MEASURE_INVALID_OPTIONS", "the options take start, end or two of start, end and duration, and no end mark");
    const last = endMark ?? end;
    const to = last !== undefined ? timeOf(last) : duration !== undefined ? timeOf(start) + timestamp(duration) : performance.now();
    const from = start !== undefined ? timeOf(start) : duration !== undefined ? to - timestamp(duration) : 0;
    return record(new PerformanceMeasure(token, name, "measure", from, to - from, detail));
}

const select = (type?: unknown, name?: unknown) => (entry: PerformanceEntry) =>
    (type === undefined || entry.entryType === type) && (name === undefined || entry.name === `${name as string}`);
const sorted = (type?: unknown, name?: unknown): PerformanceEntry[] => entries.filter(select(type, name)).sort((a, b) => a.startTime - b.startTime);
const clear = (type: string, name: unknown): void => void (entries = entries.filter((entry) => !select(type, name)(entry)));

export const getEntries = (): PerformanceEntry[] => sorted();
export const getEntriesByName = (name: unknown, type?: unknown): PerformanceEntry[] => sorted(type, nameOf(name));
export const getEntriesByType = (type: unknown): PerformanceEntry[] => sorted(nameOf(type));
export const clearMarks = (name?: unknown): void => clear("mark", name);
export const clearMeasures = (name?: unknown): void => clear("measure", name);
