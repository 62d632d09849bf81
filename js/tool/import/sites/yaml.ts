// Writes YAML with comments. A string stays that string, for the parser and for the substitution of variables.
import type { Fields, Value } from "../model";
import { printable, replaceEnvironment } from "../template";

const FLOW_WIDTH = 80;
const ALIAS_WIDTH = 50;
const repeated = new WeakSet<object>();
const comments = new WeakMap<Fields, Map<string, string>>();

export function comment(map: Fields, key: string, text: string): void {
    comments.set(map, (comments.get(map) ?? new Map<string, string>()).set(key, text));
}

/** Drops absent members. Returns undefined if none is left. */
export function present(fields: Fields): Fields | undefined {
    const entries = entriesOf(fields);
    return entries.length > 0 ? Object.fromEntries(entries) : undefined;
}

export function listed<T>(list: T[]): T[] | undefined {
    return list.length > 0 ? list : undefined;
}

export function valueCount(value: Value): number {
    if (typeof value !== "object") return value === undefined ? 0 : 1;
    return Object.values(value).reduce((sum: number, member) => sum + valueCount(member), 1);
}

function entriesOf(fields: Fields): [string, Value][] {
    return Object.entries(fields).filter(([, value]) => value !== undefined);
}

function isPlain(text: string, inFlow: boolean): boolean {
    if (/^(true|false|null|yes|no|on|off|y|n|~|0[xob]\w+|[\d_:]*\.?[\d_]*(e[-+]?\d+)?)$/i.test(text))
        return !inFlow && /^:\d+$/.test(text);
    if (inFlow) return /^[\w/][\w/.@+:-]*$/.test(text) && !text.endsWith(":");
    return /^([\w/~]|\.\/|:\d)[ -~]*$/.test(text) && !/: | #|[: ]$/.test(text);
}

function scalar(given: string, inFlow: boolean): string {
    const text = replaceEnvironment(given.replace(/\$[{(]/g, "$$$&"), (name) => `\${${name}}`);
    if (isPlain(text, inFlow)) return text;
    if (/^[ -~]*$/.test(text) && /["\\]/.test(text)) return `'${text.replaceAll("'", "''")}'`;
    const escape = (c: string): string => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`;
    return JSON.stringify(text.toWellFormed()).replace(/[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g, escape);
}

function flow(value: Value): string {
    if (typeof value !== "object") return typeof value === "string" ? scalar(value, true) : String(value);
    if (Array.isArray(value)) return `[${value.map(flow).join(", ")}]`;
    const members = entriesOf(value).map(([key, member]) => `${scalar(key, true)}: ${flow(member)}`);
    return members.length > 0 ? `{ ${members.join(", ")} }` : "{}";
}

/** Writes the repeats of a long map under one of these keys as aliases of the first. */
export function shareRepeats(value: Value, keys: string[], seen = new Map<string, Fields>()): void {
    if (typeof value !== "object") return;
    for (const [key, member] of Object.entries(value)) {
        const text = keys.includes(key) && typeof member === "object" ? flow(member) : "";
        const first = seen.get(key + text);
        if (first !== undefined) repeated.add(((value as Fields)[key] = first));
        else if (text.length > ALIAS_WIDTH && !text.includes("${")) seen.set(key + text, member as Fields);
        else shareRepeats(member, keys, seen);
    }
}

function hasRepeat(value: Value): boolean {
    return (
        typeof value === "object" && Object.values(value).some((member) => repeated.has(member as object) || hasRepeat(member))
    );
}

class Writer {
    readonly #anchors = new Map<Value, string>();

    #item(item: Value, indent: string): string[] {
        if (typeof item !== "object" || Array.isArray(item)) return [`${indent}- ${flow(item)}`];
        const [first, ...others] = this.map(item, `${indent}  `);
        return [`${indent}- ${first.trimStart()}`, ...others];
    }

    #member(key: string, value: Value, indent: string, note?: string): string[] {
        let head = `${indent}${scalar(key, false)}:`;
        const tail = note ? ` # ${printable(note)}` : "";
        if (typeof value !== "object") return [`${head} ${typeof value === "string" ? scalar(value, false) : value}${tail}`];
        if (this.#anchors.has(value)) return [`${head} *${this.#anchors.get(value)}`];
        if (repeated.has(value)) {
            this.#anchors.set(value, `${key}${this.#anchors.size + 1}`);
            head += ` &${this.#anchors.get(value)}`;
        }
        const short = indent !== "" && note === undefined && !hasRepeat(value) ? flow(value) : undefined;
        if (short !== undefined && short.length <= FLOW_WIDTH) return [`${head} ${short}`];
        const inner = `${indent}  `;
        return [
            head + tail,
            ...(Array.isArray(value) ? value.flatMap((item) => this.#item(item, inner)) : this.map(value, inner)),
        ];
    }

    map(map: Fields, indent: string): string[] {
        return entriesOf(map).flatMap(([key, value]) => this.#member(key, value, indent, comments.get(map)?.get(key)));
    }
}

export function writeYaml(document: Fields): string {
    return `${new Writer().map(document, "").join("\n")}\n`;
}
