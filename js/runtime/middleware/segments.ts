// Segments: a route's modules, cut where handlers and middleware meet. One request runs one segment, and the next segment is
// its upstream (src/proxy/request/modules/next/module_next.h).

import { makeChains, type Called, type Link } from "../chain";
import { FETCH_URL, Kind, REQUEST_FINISHED, type AnyFunction, type Handler } from "../exports";
import { Finishers } from "../finished";
import { EARLY_HANDLER, GUARD_HANDLER } from "../guard";
import { hasHandler, hasModifier, isLlmOrMcp, isPolicy, precedesTarget, type Loaded } from "../program_handlers";
import { Verdict } from "../verdict";
import { MiddlewareCall, type Layer } from "./call";
import { programLayer } from "./program";

const LAYERS_MAX = 8; // SCRIPT_LAYERS_MAX

export interface Segment {
    readonly chains: Link[][];
    readonly finishers: Finishers | undefined; // undefined: no module has requestFinished
    readonly layers: readonly Layer[]; // they follow its handlers
    readonly hasFunctions: boolean; // that take a ctx
}

type Entry = Called & Loaded;

// Handlers, and the middleware that follows them.
interface Group {
    readonly handlers: Entry[];
    readonly layers: Layer[];
}

// These choose or make the response, so they follow all middleware, wherever their module is listed.
const isResponder = (name: string): boolean => name === "requestHandler" || name === "fetchUpstream" || name === FETCH_URL;
const isModifier = (name: string): boolean => name === "requestModifier" || name === GUARD_HANDLER || name === REQUEST_FINISHED;
const isLayer = (step: Entry | Layer): step is Layer => "isProgram" in step;
const isProgramLayer = (e: Entry): boolean => e.fetch !== undefined && e.application === undefined;

function only(e: Entry, keeps: (name: string) => boolean, application?: Handler): Entry {
    return { ...e, functions: new Map([...e.functions].filter(([name]) => keeps(name))), application };
}

// Without a service, a program may make the responses itself, so whatever may reject a request precedes it: the later
// requestModifiers of its stage, and earlier requestHandlers. Takes those out of entries.
function takeChecks(entries: Entry[], at: number): Entry[] {
    const { stage, precedesAll } = entries[at] as Entry;
    const checks: Entry[] = [];
    for (let i = at + 1; i < entries.length; i++) {
        const e = entries[i] as Entry;
        if (e.stage !== stage || e.middleware !== undefined) break;
        if (!hasModifier(e) || isLlmOrMcp(e)) continue;
        checks.push(only(e, isModifier));
        entries[i] = only(e, (name) => !isModifier(name), e.application);
    }
    for (let i = 0; i <= at && !precedesAll; i++) {
        const e = entries[i] as Entry;
        if (!hasHandler(e)) continue;
        checks.push({ ...e, functions: new Map([[EARLY_HANDLER, e.functions.get("requestHandler") as AnyFunction]]), application: undefined });
        entries[i] = only(e, (name) => name !== "requestHandler");
    }
    return checks;
}

// Returns true if a fetch of the program at that index runs code that may check the caller. entries lack what precedes it.
function needsCaller(entries: readonly Entry[], at: number, hasService: boolean): boolean {
    return entries.some((e, i) => {
        if (e.functions.has("fetchUpstream") || e.functions.has(FETCH_URL) || (!hasService && hasHandler(e))) return true;
        if (i <= at) return false;
        if (e.isGuard || isLlmOrMcp(e) || e.middleware !== undefined || e.fetch !== undefined) return true;
        return !isPolicy(e) && (hasModifier(e) || e.functions.has("responseModifier"));
    });
}

// Returns the handlers and layers in the order of a request. The handlers of a module precede its own layer.
function stepsOf(all: readonly Entry[], hasService: boolean): (Entry | Layer)[] {
    const entries = all.slice();
    const checks = all.map((e, at) => (isProgramLayer(e) && !hasService ? takeChecks(entries, at) : []));
    return entries.flatMap((e, at) => {
        const steps: (Entry | Layer)[] = [e, ...(checks[at] as Entry[])].filter((part) => part.functions.size > 0 || part.application !== undefined);
        if (e.middleware !== undefined) steps.push({ module: e, isProgram: false, create: (context, outer) => new MiddlewareCall(context, e, outer) });
        if (!isProgramLayer(e)) return steps;
        return [...steps, programLayer(e, { hasService, precedesTarget: precedesTarget(e, all, hasService), needsCaller: needsCaller(entries, at, hasService) })];
    });
}

// A program is found through its request, so it shares none. An errorHandler needs a request that ends with the failure.
function groupsOf(steps: readonly (Entry | Layer)[]): Group[] {
    let group: Group = { handlers: [], layers: [] };
    const groups = [group];
    let hasErrorHandler = false;
    for (const step of steps) {
        const last = group.layers.at(-1);
        const isShared = isLayer(step) && !step.isProgram && last?.isProgram === false && !hasErrorHandler && group.layers.length < LAYERS_MAX;
        const isCut = last === undefined ? (isLayer(step) || step.middleware !== undefined) && group.handlers.some((e) => e.functions.has("responseModifier")) : !isShared;
        if (isCut) groups.push((group = { handlers: [], layers: [] }));
        if (isLayer(step)) group.layers.push(step);
        else group.handlers.push(step);
        hasErrorHandler ||= !isLayer(step) && step.functions.has("errorHandler");
    }
    return group.layers.length > 0 ? [...groups, { handlers: [], layers: [] }] : groups;
}

function makeSegment(called: readonly Called[], layers: readonly Layer[]): Segment {
    const chains = makeChains(called);
    const module = layers[0]?.module.module;
    if (module !== undefined) {
        const link = (call: Handler): Link => ({ module, call, verdict: Verdict.Module, mustRespond: false });
        chains[Kind.RequestModifier]?.push(link((ctx) => MiddlewareCall.down(ctx, layers)));
        chains[Kind.ResponseModifier]?.push(link(MiddlewareCall.up));
    }
    return {
        chains,
        finishers: called.some((e) => e.functions.has(REQUEST_FINISHED)) ? new Finishers(called, chains) : undefined,
        layers,
        hasFunctions: called.some((e) => e.functions.size > Number(e.functions.has(REQUEST_FINISHED))),
    };
}

// Each layer of a group begins a segment of its own too, in which a further next() of the layer before it starts.
export function makeSegments(all: readonly Entry[], hasService: boolean): Segment[] {
    const groups = groupsOf(stepsOf(all, hasService));
    return groups.flatMap(({ handlers, layers }, index) => {
        const isLast = index === groups.length - 1;
        const earlier = groups.slice(0, index);
        // An errorHandler runs where the failure is, but a program gets that of its service first.
        const caught = hasService ? earlier.findLastIndex((group) => group.layers[0]?.isProgram === true) : -1;
        const carried = earlier.flatMap((group, at) => group.handlers.map((e) => only(e, (name) => (name === "errorHandler" ? at > caught : isLast && isResponder(name)), isLast ? e.application : undefined)));
        const own = handlers.map((e) => (isLast ? e : only(e, (name) => !isResponder(name))));
        return [makeSegment([...carried, ...own], layers), ...layers.slice(1).map((_, at) => makeSegment([], layers.slice(at + 1)))];
    });
}
