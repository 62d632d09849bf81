// Scopes. The engine has several for one function, which the debugger sees as one.

import type { Location } from "./script";
import type { Target } from "./target";
import { type Property, restoreName, type Value } from "./values";

export interface Scope {
    type: string;
    name?: string;
    object: Value;
    location?: Location;
    empty?: boolean;
}

// The ID of a merged scope is this, and then those of its parts as JSON.
export const MERGED = "scopes";

// The variables of ../../compiler/awaits.ts and modules.ts, and the parameters of the module's wrapper.
const GENERATED = /^\$(a\d*[bcrsy]|m\$*\d*)$/;
const WRAPPER = /^(exports|require|module|console|setTimeout|setInterval|setImmediate)$/;

interface Merged {
    type: string;
    name?: string;
    parts: Value["objectId"][];
}

// isBody: the first function is the body of an async function or generator, and the second has its parameters.
export function mergeScopes(chain: Scope[], isBody: boolean): Scope[] {
    const merged: Merged[] = [];
    let owner: string | undefined; // the position of the last function
    let blocks: Scope[] = []; // they precede the scopes of their function
    for (const scope of chain) {
        blocks.push(scope);
        if (scope.type !== "closure") continue;
        const isWrapper = scope.location?.lineNumber === 1; // the lines of scopes count from 1
        const position = isWrapper ? "" : JSON.stringify(scope.location);
        const type = isWrapper ? "module" : merged.length === 0 ? "local" : "closure";
        if (merged.length === 0 || position !== owner) merged.push({ type, name: scope.name, parts: [] });
        merged.at(-1)?.parts.push(...blocks.filter((s) => !s.empty).map((s) => s.object.objectId));
        owner = position;
        blocks = [];
    }
    if (isBody && merged[1]?.type === "closure") merged[0]?.parts.push(...merged.splice(1, 1).flatMap((m) => m.parts));
    const toScope = (m: Merged): Scope => ({ type: m.type, name: m.name, object: { type: "object", className: "Object", description: "Object", objectId: MERGED + JSON.stringify(m) } });
    return [...merged.filter((m, i) => i === 0 || m.parts.length > 0).map(toScope), ...chain.filter((s) => s.type === "global")];
}

export async function variablesOf(target: Target, id: string): Promise<Property[]> {
    const { type, parts } = JSON.parse(id.slice(MERGED.length)) as Merged;
    const lists = await Promise.all(parts.map((objectId) => target.call<{ properties: Property[] }>("Runtime.getProperties", { objectId, ownProperties: true, generatePreview: true })));
    const variables = new Map<string, Property>();
    for (const p of lists.flatMap((list) => list.properties)) {
        if (!variables.has(p.name) && !GENERATED.test(p.name) && !(type === "module" && WRAPPER.test(p.name))) variables.set(p.name, p);
    }
    await Promise.all([...variables.values()].map((p) => restoreName(target, p.value)));
    return [...variables.values()];
}
