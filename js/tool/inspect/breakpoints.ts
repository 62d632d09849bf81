// Breakpoints belong to source files. Each is set in every script that contains its file: a module has one per route, and
// new ones after each save.

import { type Commands, emit } from "./host";
import type { Location, Position, Script } from "./script";
import { type Source, sourceById, sources } from "./sources";
import { type Target, targets } from "./target";

interface Breakpoint {
    breakpointId: string;
    matches: (source: Source) => boolean;
    position: Position;
    condition?: string;
    bindings: Map<Script, { target: Target; id: string }>;
    locations: Map<string, Location>; // by the source's ID
    isReported: boolean; // the debugger knows its ID
}

const breakpoints = new Map<string, Breakpoint>();
let count = 0;

function locate(b: Breakpoint, location: Location): void {
    if (b.locations.get(location.scriptId)?.lineNumber === location.lineNumber) return;
    b.locations.set(location.scriptId, location);
    if (b.isReported) emit("Debugger.breakpointResolved", { breakpointId: b.breakpointId, location });
}

// The engine rejects a position without code, and a second breakpoint at a statement.
async function bind(b: Breakpoint, target: Target, script: Script): Promise<void> {
    const location = b.bindings.has(script) ? undefined : script.toEngine(b.matches, b.position);
    if (location === undefined) return;
    const options = { condition: b.condition };
    const set = await target.call<{ breakpointId: string; actualLocation: Location }>("Debugger.setBreakpoint", { location, options }).catch(() => undefined);
    if (set === undefined) return;
    const actual = script.toSource(set.actualLocation);
    // It may have moved on to the next file of a bundle.
    if (!breakpoints.has(b.breakpointId) || actual === undefined || !b.matches(sourceById(actual.scriptId))) {
        target.post("Debugger.removeBreakpoint", { breakpointId: set.breakpointId });
        return;
    }
    b.bindings.set(script, { target, id: set.breakpointId });
    locate(b, actual);
}

async function bindEverywhere(b: Breakpoint): Promise<void> {
    await Promise.all([...targets.values()].flatMap((target) => [...target.scripts.values()].map((script) => bind(b, target, script))));
}

export async function bindScript(target: Target, script: Script): Promise<void> {
    await Promise.all([...breakpoints.values()].map((b) => bind(b, target, script)));
}

export async function addBreakpoint(matches: Breakpoint["matches"], position: Position, condition?: string): Promise<{ breakpointId: string; locations: Location[] }> {
    if (!Number.isInteger(position.lineNumber)) throw new Error("lineNumber must be an integer");
    const b: Breakpoint = { breakpointId: String(++count), matches, position, condition, bindings: new Map(), locations: new Map(), isReported: false };
    breakpoints.set(b.breakpointId, b);
    await bindEverywhere(b);
    b.isReported = true;
    // In a module that has not loaded yet, it stays where it was put.
    const locations = [...sources.values()].filter(matches).map(({ scriptId }) => b.locations.get(scriptId) ?? { ...position, scriptId });
    b.locations = new Map(locations.map((location) => [location.scriptId, location]));
    return { breakpointId: b.breakpointId, locations };
}

export async function removeBreakpoints(ids = [...breakpoints.keys()]): Promise<void> {
    const bindings = ids.flatMap((id) => [...(breakpoints.get(id)?.bindings.values() ?? [])]);
    for (const id of ids) breakpoints.delete(id);
    await Promise.allSettled(bindings.map(({ target, id }) => target.call("Debugger.removeBreakpoint", { breakpointId: id })));
    await Promise.all([...breakpoints.values()].map(bindEverywhere));
}

export function hitBreakpoints(target: Target, id: string | undefined): string[] {
    const isHit = (b: Breakpoint): boolean => [...b.bindings.values()].some((binding) => binding.target === target && binding.id === id);
    return [...breakpoints.values()].filter(isHit).map((b) => b.breakpointId);
}

export function isFileOf({ scriptId }: Location): Breakpoint["matches"] {
    const { url } = sourceById(scriptId);
    return (source) => source.url === url;
}

export const breakpointCommands: Commands = {
    "Debugger.setBreakpointByUrl"({ url, urlRegex, lineNumber, columnNumber = 0, condition }: Position & { url?: string; urlRegex?: string; condition?: string }) {
        const pattern = urlRegex === undefined ? undefined : new RegExp(urlRegex);
        return addBreakpoint((source) => pattern?.test(source.url) ?? source.url === url, { lineNumber, columnNumber }, condition);
    },
    async "Debugger.setBreakpoint"({ location, condition }: { location: Location; condition?: string }) {
        const { breakpointId, locations } = await addBreakpoint(isFileOf(location), location, condition);
        return { breakpointId, actualLocation: locations[0] };
    },
    "Debugger.removeBreakpoint": ({ breakpointId }: { breakpointId: string }) => removeBreakpoints([breakpointId]),
    "Debugger.getPossibleBreakpoints": () => ({ locations: [] }), // debuggers then offer one per line
};
