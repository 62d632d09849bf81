// Source map adjustment for text that was inserted into the generated code.

import { decodeSegment, VLQ_DIGITS } from "../shared/mappings";

function encode(value: number): string {
    let rest = value < 0 ? (-value << 1) | 1 : value << 1;
    let text = "";
    for (; rest > 31; rest >>>= 5) text += VLQ_DIGITS.charAt((rest & 31) | 32);
    return text + VLQ_DIGITS.charAt(rest);
}

// The first number of a segment, which is its generated column.
const FIRST_NUMBER = /^[g-z0-9+/]*[A-Za-f]/;

type Shift = [column: number, by: number];

function shiftLine(line: string, shifts: readonly Shift[]): string {
    let column = 0;
    let next = 0;
    let by = 0;
    const segments = line.split(",").map((segment) => {
        const step = decodeSegment(segment)[0] ?? 0;
        const before = by;
        column += step;
        for (let s = shifts[next]; s !== undefined && s[0] <= column; s = shifts[++next]) by = s[1];
        return segment.replace(FIRST_NUMBER, encode(step + by - before));
    });
    return segments.join(",");
}

// shifts is the result of Edits.apply(), after insertions only.
export function shiftMappings(mappings: string, shifts: string): string {
    const byLine = new Map<number, Shift[]>();
    for (const entry of shifts.split(",")) {
        const [line, column, by] = entry.split(":").map(Number) as [number, number, number];
        if (!byLine.has(line)) byLine.set(line, []);
        byLine.get(line)?.push([column - by, by]);
    }
    const lines = mappings.split(";").map((line, i) => {
        const own = byLine.get(i + 1);
        return own === undefined ? line : shiftLine(line, own);
    });
    return lines.join(";");
}
