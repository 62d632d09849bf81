// A module's script in the engine: maps positions to its sources and back. ../../shared/mappings.ts has the format.

import { decodeSegment, originalPosition } from "../../shared/mappings";
import type { Module } from "./host";
import { addSource, type Source, sourcesOf } from "./sources";

// Both protocols count from 0.
export interface Position {
    lineNumber: number;
    columnNumber?: number;
}

export interface Location extends Position {
    scriptId: string;
}

// The first line is that of wrap() in src/script/modules/route_modules.c.
const LINES_BEFORE = 1;

const isBefore = (a: Position, b: Position): boolean => (a.lineNumber - b.lineNumber || (a.columnNumber ?? 0) - (b.columnNumber ?? 0)) < 0;

// Returns the generated position of the source's first segment at or after a position.
function findSegment(mappings: string, source: number, wanted: Position): Position | undefined {
    let best: { original: Position; generated: Position } | undefined;
    const at = { source: 0, lineNumber: 0, columnNumber: 0 };
    for (const [lineNumber, line] of mappings.split(";").entries()) {
        let columnNumber = 0;
        for (const segment of line.split(",")) {
            const [generated = 0, file, lines = 0, columns = 0] = decodeSegment(segment);
            columnNumber += generated;
            if (file === undefined) continue;
            at.source += file;
            at.lineNumber += lines;
            at.columnNumber += columns;
            if (at.source === source && !isBefore(at, wanted) && (best === undefined || isBefore(at, best.original)))
                best = { original: { ...at }, generated: { lineNumber, columnNumber } };
        }
    }
    return best?.generated;
}

// Text that the compiler inserted at the position belongs to its statement, except for the head of the first line.
function shiftedColumn(shifts: string, { lineNumber, columnNumber = 0 }: Position): number {
    let shifted = columnNumber;
    for (const entry of shifts.split(",")) {
        const [line, from = 0, by = 0] = entry.split(":").map(Number);
        if (line === lineNumber + 1 && (columnNumber + by > from || (line === 1 && by === from))) shifted = columnNumber + by;
    }
    return shifted;
}

export class Script {
    readonly #lines: string[];
    readonly #map: string;
    readonly #names: string[] | undefined;
    readonly #sources: (Source | undefined)[];

    constructor(
        readonly scriptId: string,
        module: Module,
    ) {
        this.#lines = module.js.split("\n");
        this.#map = module.map ?? "";
        const files = this.#map.split("\n", 2)[1];
        this.#names = files === undefined ? undefined : (JSON.parse(files) as string[]);
        this.#sources = sourcesOf(module, this.#names);
        if (this.#sources.some((source) => source !== undefined)) return;
        // A module without a file is shown as compiled.
        this.#map = "=";
        this.#names = undefined;
        this.#sources = [addSource(`dgate://${module.namespace}/${module.name}`, module.js)];
    }

    followsBrace({ lineNumber, columnNumber = 0 }: Position): boolean {
        return this.#lines[lineNumber - LINES_BEFORE]?.[columnNumber - 1] === "}";
    }

    // The position of a scope counts from 1. It is that of the parameters, except for the body of a split function.
    startsBody({ lineNumber, columnNumber = 1 }: Position): boolean {
        const line = this.#lines[lineNumber - 1 - LINES_BEFORE] ?? "";
        return line[columnNumber - 1] === "{" || line.slice(0, columnNumber - 1).trimEnd().endsWith("=>");
    }

    toSource({ lineNumber, columnNumber = 0 }: Position): Location | undefined {
        const at = lineNumber < LINES_BEFORE ? undefined : originalPosition(this.#map, lineNumber + 1 - LINES_BEFORE, columnNumber + 1);
        const source = at && this.#sources[this.#names?.indexOf(at.file ?? "") ?? 0];
        return at && source && { scriptId: source.scriptId, lineNumber: at.line - 1, columnNumber: at.column - 1 };
    }

    toEngine(matches: (source: Source) => boolean, position: Position): Location | undefined {
        const index = this.#sources.findIndex((source) => source !== undefined && matches(source));
        if (index < 0) return undefined;
        const [shifts = "", , mappings] = this.#map.startsWith("=") ? this.#map.slice(1).split("\n") : ["", "", this.#map];
        const at = mappings === undefined ? position : findSegment(mappings, index, position);
        if (at === undefined) return undefined;
        const column = shiftedColumn(shifts, at);
        // The engine accepts a breakpoint at an empty statement, but never pauses there.
        const skipped = this.#lines[at.lineNumber]?.slice(column).search(/[^\s;]|$/) ?? 0;
        return { scriptId: this.scriptId, lineNumber: at.lineNumber + LINES_BEFORE, columnNumber: column + skipped };
    }
}
