// Pauses and steps. The debugger sees only frames that have a source.

import { addBreakpoint, hitBreakpoints, isFileOf, removeBreakpoints } from "./breakpoints";
import { type Commands, emit, enabled } from "./host";
import { mergeScopes, type Scope } from "./scopes";
import type { Location } from "./script";
import { sourceById } from "./sources";
import { postToAll, type Target, targets } from "./target";
import { toValue, type Value } from "./values";

interface Frame {
    callFrameId: string;
    functionName: string;
    location: Location;
    scopeChain: Scope[];
    this: Value;
}

export interface Pause {
    callFrames: Frame[];
    reason: string;
    data?: Value & { breakpointId?: string; originalReason?: string; originalData?: Value };
}

// After this many steps in ignored code, a step leaves its function.
const IGNORED_STEPS_MAX = 200;

const defaults = () => ({ exceptions: "none", isActive: true, skipsAll: false, wantsPause: false, ignored: [] as RegExp[], temporary: [] as string[] });
let settings = defaults();
let step: { method: string; from: string; depth: number; repeats: number } | undefined;

export let paused: { target: Target; frames: Frame[]; place: string; depth: number } | undefined;

export function configure(target: Target): void {
    target.post("Debugger.setBreakpointsActive", { active: true }); // code compiled without this can never pause
    target.post("Debugger.setPauseOnDebuggerStatements", { enabled: true });
    target.post("Debugger.setPauseOnExceptions", { state: settings.exceptions });
    if (settings.wantsPause) target.post("Debugger.pause");
}

// Returns the command that continues from a pause that the user should not see.
function skip(reason: string, at: Location | undefined, place: string): string | undefined {
    if (!enabled.has("Debugger") || settings.skipsAll) return "Debugger.resume";
    const isIgnored = at === undefined || settings.ignored.some((pattern) => pattern.test(sourceById(at.scriptId).url));
    const isBreakpoint = settings.isActive && place !== step?.from && (reason === "Breakpoint" || reason === "DebuggerStatement");
    if (isBreakpoint ? at !== undefined : !isIgnored && (reason === "exception" || settings.wantsPause)) return undefined;
    if (step === undefined) return settings.wantsPause ? "Debugger.stepInto" : "Debugger.resume";
    if (++step.repeats > IGNORED_STEPS_MAX) return isIgnored ? "Debugger.stepOut" : undefined;
    return isIgnored || place === step.from ? step.method : undefined;
}

// The engine splits an async function: the outer part pauses at the closing brace, and calls the body.
function entersAsync(target: Target, [top, ...callers]: Frame[]): boolean {
    const isEntering = step === undefined ? settings.wantsPause : step.method === "Debugger.stepInto" && callers.length >= step.depth;
    return isEntering && top !== undefined && target.scripts.get(top.location.scriptId)?.followsBrace(top.location) === true;
}

function visibleFrames(target: Target, frames: Frame[]): Frame[] {
    let outerPart: string | undefined; // of the previous frame
    return frames.flatMap((f) => {
        const location = target.toSource(f.location);
        if (location === undefined) return [];
        const starts = f.scopeChain.flatMap((s) => (s.type === "closure" && s.location ? [s.location] : []));
        const [own, parent] = new Set(starts.map((start) => JSON.stringify(start)));
        const isBody = starts[0] !== undefined && target.scripts.get(f.location.scriptId)?.startsBody(starts[0]) === true;
        const isHidden = own !== undefined && own === outerPart;
        outerPart = isBody ? parent : undefined;
        return isHidden ? [] : [{ ...f, location, scopeChain: mergeScopes(f.scopeChain, isBody) }];
    });
}

function toFrame(target: Target, f: Frame): object {
    const scopeChain = f.scopeChain.map(({ type, name, object }) => ({ type, name, object: toValue(target, object) }));
    return { ...f, callFrameId: target.qualify(f.callFrameId), url: sourceById(f.location.scriptId).url, scopeChain, this: toValue(target, f.this), canBeRestarted: false };
}

export function onPaused(target: Target, { callFrames, reason: given, data }: Pause): void {
    const reason = data?.originalReason ?? given;
    const at = reason === "Breakpoint" || !entersAsync(target, callFrames) ? target.toSource(callFrames[0]?.location) : undefined;
    const place = JSON.stringify([at?.scriptId, at?.lineNumber, callFrames[0]?.functionName]); // steps go by line
    const next = skip(reason, at, place);
    if (next !== undefined) return target.post(next);
    if (paused?.target !== target) resume(); // a worker that is being replaced
    const frames = visibleFrames(target, callFrames);
    paused = { target, frames, place, depth: callFrames.length };
    step = undefined;
    settings.wantsPause = false;
    if (settings.temporary.length > 0) void removeBreakpoints(settings.temporary.splice(0));
    emit("Debugger.paused", {
        callFrames: frames.map((f) => toFrame(target, f)),
        reason: reason === "exception" ? reason : "other",
        data: reason === "exception" ? toValue(target, data?.originalData ?? data) : undefined,
        hitBreakpoints: hitBreakpoints(target, data?.breakpointId),
    });
}

export function onResumed(target: Target): void {
    if (paused?.target !== target) return;
    paused = undefined;
    emit("Debugger.resumed");
}

export function resume(method = "Debugger.resume"): void {
    step = paused === undefined || method === "Debugger.resume" ? undefined : { method, from: paused.place, depth: paused.depth, repeats: 0 };
    if (paused === undefined) return;
    paused.target.post(method);
    onResumed(paused.target);
}

export function disableDebugger(): void {
    enabled.delete("Debugger");
    settings = defaults();
    targets.forEach(configure);
    void removeBreakpoints();
    resume();
}

export const pauseCommands: Commands = {
    "Debugger.resume": () => resume(),
    "Debugger.stepInto": () => resume("Debugger.stepInto"),
    "Debugger.stepOut": () => resume("Debugger.stepOut"),
    "Debugger.stepOver": () => resume("Debugger.stepOver"),
    "Debugger.pause"() {
        settings.wantsPause = paused === undefined;
        if (settings.wantsPause) postToAll("Debugger.pause");
    },
    async "Debugger.continueToLocation"({ location }: { location: Location }) {
        settings.temporary.push((await addBreakpoint(isFileOf(location), location)).breakpointId);
        resume();
    },
    async "Debugger.setPauseOnExceptions"({ state }: { state: string }) {
        settings.exceptions = state === "caught" ? "all" : state;
        await Promise.all([...targets.values()].map((target) => target.call("Debugger.setPauseOnExceptions", { state: settings.exceptions })));
    },
    "Debugger.setBreakpointsActive"({ active }: { active: boolean }) {
        settings.isActive = active;
    },
    "Debugger.setSkipAllPauses"(params: { skip: boolean }) {
        settings.skipsAll = params.skip;
    },
    "Debugger.setBlackboxPatterns"({ patterns }: { patterns: string[] }) {
        settings.ignored = patterns.map((pattern) => new RegExp(pattern));
    },
};
