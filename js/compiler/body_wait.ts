// Body wait: finds the modules that can wait at the read of a response, which then needs no buffering in advance.

import ts from "typescript";

import { sourceChanges } from "../shared/mappings";
import type { Facts } from "./analyse";
import { Bindings } from "./bindings";

type Range = [start: number, end: number];

export interface BodyFlags {
    awaitsResponseBody?: true; // it can be buffered at the read
}

export const READERS = ["readBody", "readJson", "readWriteBody"];
const NAMES_READER = new RegExp(`\\b(?:${READERS.join("|")})\\b`);
// They run before the response is sent or discarded.
const TIMELY_HANDLERS = new Set(["responseModifier", "requestModifier", "requestHandler", "fetchUpstream", "fetchUpstreamUrl"]);
const MAY_WAIT = /\b(?:await|set(?:Timeout|Interval|Immediate)|sleep|asyncSleep|fetch)\b/;
// A package's file that is written for DGate counts as the module's own.
const USES_CONTEXT = /\.(?:upstream|request)\(\)|\.trailer\b/;

// Returns the parts of a bundle that come from the module's own files. The bundler's helpers precede the first mapping.
function ownRanges(file: ts.SourceFile, files: string): Range[] {
    const [, list, mappings = ""] = files.split("\n");
    const changes = sourceChanges(mappings);
    if (list === undefined || changes.length === 0) return [[0, file.end]];
    const names = JSON.parse(list) as string[];
    const starts = changes.map(({ line, column }) => (file.getLineStarts()[line - 1] ?? file.end) + column - 1);
    return changes.flatMap(({ source }, i): Range[] => {
        const range: Range = [starts[i] as number, starts[i + 1] ?? file.end];
        return names[source]?.includes("node_modules/") === true && !USES_CONTEXT.test(file.text.slice(...range)) ? [] : [range];
    });
}

const isInFunction = (node: ts.Node): boolean => ts.findAncestor(node, ts.isFunctionLike) !== undefined;

// Returns the name by which code calls a function, or uses a top-level value, if it has one.
function nameOf(node: ts.Node): string | undefined {
    if (ts.isFunctionLike(node)) return ts.getNameOfDeclaration(node)?.getText();
    if (ts.isImportSpecifier(node) || ts.isExportSpecifier(node)) return node.name.text;
    return (ts.isVariableDeclaration(node) || ts.isPropertyAssignment(node)) && !isInFunction(node) ? node.name.getText() : undefined;
}

// Returns true if the code after the node may run before a promise in it has settled.
function goesOn(node: ts.Node): boolean {
    if (ts.isCallExpression(node)) return /^Promise\.(?:race|any)$/.test(node.expression.getText());
    return (ts.isExpressionStatement(node) || ts.isVariableDeclaration(node)) && isInFunction(node);
}

// Returns the name of the function that has the use, and whether that function waits for the result.
function holderOf(use: ts.Node): { name: string | undefined; waits: boolean } {
    let isAwaited = false;
    let waits = true;
    for (let node = use; !ts.isSourceFile(node); node = node.parent) {
        const name = nameOf(node);
        if (name !== undefined) return { name, waits };
        isAwaited = ts.isAwaitExpression(node) || (isAwaited && !ts.isFunctionLike(node));
        if (!isAwaited && goesOn(node) && !(ts.isVariableDeclaration(node) && node.name === use)) waits = false;
    }
    return { name: undefined, waits };
}

// Follows the reads through named functions. Returns true if one may need the body before it can wait: its function has a
// caller outside the module, as in a library or an errorHandler, or it waits for something else instead.
function mayReadUntimely(uses: ReadonlyMap<string, ts.Node[]>, hasOtherWaits: boolean): boolean {
    const readers = new Set(READERS);
    for (const name of readers) {
        const holders = (uses.get(name) ?? []).map(holderOf);
        const callers = holders.flatMap((holder) => holder.name ?? []).filter((caller) => caller !== name);
        if (callers.length === 0 && !READERS.includes(name)) return true;
        if (holders.some(({ waits }) => !waits) && hasOtherWaits) return true;
        for (const caller of callers) if (!TIMELY_HANDLERS.has(caller)) readers.add(caller);
    }
    return false;
}

// files is from takeSourceMap(). Without a source map, all code is the module's own.
export function bodyFlags(file: ts.SourceFile, files: string, facts: Facts): BodyFlags {
    if (!facts.dgate1 || !(facts.readsResponseBody || file.text.includes("trailer"))) return {};
    const ranges = ownRanges(file, files);
    const namesReader = NAMES_READER.test(file.text);
    let known: Bindings | undefined;
    const bindings = () => (known ??= new Bindings(file));
    const uses = new Map<string, ts.Node[]>(); // of each name, except as a member of the request
    let next = 0; // the first range that has not ended: nodes are visited in the order of their starts
    const visit = (node: ts.Node): void => {
        while ((ranges[next]?.[1] ?? Infinity) <= node.pos) next++;
        if ((ranges[next]?.[0] ?? Infinity) >= node.end) return;
        if (ts.isPropertyAccessExpression(node) && READERS.includes(node.name.text) && bindings().subject(node.expression) === "request") return;
        if ((ts.isIdentifier(node) || ts.isStringLiteralLike(node)) && uses.get(node.text)?.push(node) === undefined) uses.set(node.text, [node]);
        ts.forEachChild(node, visit);
    };
    visit(file);
    const hasWaits = namesReader && ranges.some((range) => MAY_WAIT.test(file.text.slice(...range)));
    // Trailers are read synchronously.
    const needsResponse = facts.watchesEvents || uses.has("trailer") || mayReadUntimely(uses, hasWaits);
    return needsResponse ? {} : { awaitsResponseBody: true };
}
