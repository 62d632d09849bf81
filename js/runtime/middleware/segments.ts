// Segments: middleware cuts a route's modules into parts. One request runs one segment, and the next segment is its upstream
// (src/proxy/request/modules/module_next.h).

import { makeChains, type Called, type Link } from "../chain";
import { FETCH_URL, Kind, REQUEST_FINISHED, type AnyFunction, type Handler } from "../exports";
import { Finishers } from "../finished";
import type { Loaded } from "../program_handlers";
import { Verdict } from "../verdict";
import { MiddlewareCall } from "./call";

export interface Segment {
    readonly chains: Link[][];
    readonly finishers: Finishers | undefined; // undefined: no module has requestFinished
    readonly middleware: number; // the module that ends it; -1: none
    readonly hasFunctions: boolean; // that take a ctx
}

type Entry = Called & Loaded;

// These choose or make the response, so they follow all middleware, wherever their module is listed.
const isResponder = (name: string): boolean => name === "requestHandler" || name === "fetchUpstream" || name === FETCH_URL;
const isApplication = (e: Entry): boolean => !e.program.has(Kind.ResponseModifier);
const seesResponse = (e: Entry): boolean => e.functions.has("responseModifier") || !isApplication(e);

function groupsOf(all: readonly Entry[]): Entry[][] {
    const groups: Entry[][] = [];
    let group: Entry[] = [];
    const close = (): void => {
        groups.push(group);
        group = [];
    };
    for (const e of all) {
        if (e.middleware !== undefined && group.some(seesResponse)) close();
        group.push(e);
        if (e.middleware !== undefined) close();
    }
    close();
    return groups;
}

// Returns what a module runs in its own segment or a later one. An errorHandler runs where the failure is.
function partOf(e: Entry, isOwn: boolean, isLast: boolean): Called {
    const runs = ([name]: [string, AnyFunction]): boolean => name === "errorHandler" || (isResponder(name) ? isLast : isOwn);
    return { ...e, functions: new Map([...e.functions].filter(runs)), program: (isApplication(e) ? isLast : isOwn) ? e.program : new Map() };
}

function addMiddleware(chains: Link[][], e: Entry): void {
    const link = (call: Handler): Link => ({ module: e.module, call, verdict: Verdict.Module, isProgram: false, mustRespond: false });
    chains[Kind.RequestModifier]?.push(link((ctx) => MiddlewareCall.begin(ctx, e)));
    chains[Kind.ResponseModifier]?.push(link(MiddlewareCall.resume));
}

export function makeSegments(all: readonly Entry[], lastModifierOf: (stage: number) => number): Segment[] {
    return groupsOf(all).map((group, index, groups) => {
        const called = groups.slice(0, index + 1).flat().map((e) => partOf(e, group.includes(e), index === groups.length - 1));
        const chains = makeChains(called, lastModifierOf);
        const last = group.find((e) => e.middleware !== undefined);
        if (last !== undefined) addMiddleware(chains, last);
        return {
            chains,
            finishers: called.some((e) => e.functions.has(REQUEST_FINISHED)) ? new Finishers(called, chains) : undefined,
            middleware: last?.module ?? -1,
            hasFunctions: called.some((e) => e.functions.size > Number(e.functions.has(REQUEST_FINISHED))),
        };
    });
}
