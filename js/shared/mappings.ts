// Where compiled code comes from: the "mappings" of a source map (ECMA-426), or "=" and the columns that moved in a source
// that was kept as it was (../compiler/edits.ts). After those may follow, each on a line, the files that such a source was
// bundled from, as JSON, and the mappings into them.

export const VLQ_DIGITS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

export interface Position {
    line: number;
    column: number;
    file?: string; // that the source was made of
}

// The numbers of one segment.
export function decodeSegment(segment: string): number[] {
    const numbers: number[] = [];
    let value = 0;
    let shift = 0;
    for (let i = 0; i < segment.length; i++) {
        const digit = VLQ_DIGITS.indexOf(segment.charAt(i));
        value += (digit & 31) << shift;
        if ((digit & 32) !== 0) {
            shift += 5;
            continue;
        }
        numbers[numbers.length] = (value & 1) !== 0 ? -(value >>> 1) : value >>> 1;
        value = 0;
        shift = 0;
    }
    return numbers;
}

interface Segment extends Position {
    source: number;
}

// The last segment at or before the column; the line's first without a column; the nearest earlier one when the line has none.
function mappedPosition(mappings: string, line: number, column: number | undefined): Segment | undefined {
    let source = 0;
    let sourceLine = 0;
    let sourceColumn = 0;
    let found: Segment | undefined;
    const lines = mappings.split(";");
    for (let i = 0; i < lines.length && i < line; i++) {
        let generated = 0;
        const last = i === line - 1;
        const segments = (lines[i] as string).split(",");
        for (let j = 0; j < segments.length; j++) {
            const n = decodeSegment(segments[j] as string);
            generated += n[0] ?? 0;
            if (n.length < 4) continue;
            source += n[1] as number;
            sourceLine += n[2] as number;
            sourceColumn += n[3] as number;
            if (last && j > 0 && (column === undefined || generated > column - 1)) return found;
            found = { source, line: sourceLine + 1, column: sourceColumn + 1 };
        }
    }
    return found;
}

// By how much the column is more than in the source.
function shift(shifts: string, line: number, column: number): number {
    let by = 0;
    for (const entry of shifts.split(",")) {
        const [at, from, more] = entry.split(":").map(Number) as [number, number, number];
        if (at > line) break;
        if (at === line && from <= column - 1) by = more;
    }
    return by;
}

function keptPosition(mappings: string, line: number, column: number | undefined): Position {
    const [shifts, files, bundled] = mappings.slice(1).split("\n") as [string, string?, string?];
    const own = { line, column: column === undefined ? 1 : Math.max(column - shift(shifts, line, column), 1) };
    if (files === undefined || bundled === undefined) return own;
    const at = mappedPosition(bundled, line, column === undefined ? undefined : own.column);
    const file = at === undefined ? undefined : (JSON.parse(files) as string[])[at.source];
    return at === undefined || file === undefined ? own : { line: at.line, column: at.column, file };
}

// Where generated line and column (from 1) come from.
export function originalPosition(mappings: string, line: number, column: number | undefined): Position | undefined {
    if (mappings.startsWith("=")) return keptPosition(mappings, line, column);
    const at = mappedPosition(mappings, line, column);
    return at === undefined ? undefined : { line: at.line, column: at.column };
}
