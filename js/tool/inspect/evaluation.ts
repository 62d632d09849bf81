// Commands that evaluate code, and that read or change variables.

import type { Commands } from "./host";
import { paused } from "./pauses";
import { MERGED, variablesOf } from "./scopes";
import { postToAll, resolveId, type Target, targets } from "./target";
import { type Outcome, propertiesOf, type PropertyQuery, restoreName, toOutcome, toProperty } from "./values";

interface Options {
    objectGroup?: string;
    returnByValue?: boolean;
    generatePreview?: boolean;
    awaitPromise?: boolean;
    throwOnSideEffect?: boolean;
}

interface Argument {
    value?: unknown;
    unserializableValue?: string;
    objectId?: string;
}

// Debuggers evaluate what the user is still typing, unless it has side effects. The engine cannot tell.
const MEMBER_PATH = /^\s*\(?[\w$]+(\??\.#?[\w$]+|\[\d+\])*\)?\s*(\/\/.*\s*)?$/;

const TRANSFER = 'globalThis[Symbol.for("dgate.debugger")]';

function currentTarget(): Target {
    const target = paused?.target ?? [...targets.values()].at(-1);
    if (target === undefined) throw new Error("no module is loaded yet: send a request first");
    return target;
}

async function run(target: Target, method: string, params: Record<string, unknown>, options: Options): Promise<object> {
    if (options.throwOnSideEffect && typeof params.expression === "string" && !MEMBER_PATH.test(params.expression)) {
        const description = "EvalError: Possible side-effect in debug-evaluate";
        return toOutcome(target, { result: { type: "object", subtype: "error", className: "EvalError", description }, wasThrown: true });
    }
    const { objectGroup, returnByValue, generatePreview } = options;
    const outcome = await target.call<Outcome>(method, { ...params, objectGroup, returnByValue, generatePreview, doNotPauseOnExceptionsAndMuteConsole: true });
    await restoreName(target, outcome.result);
    if (!options.awaitPromise || paused !== undefined || outcome.result.className !== "Promise") return toOutcome(target, outcome);
    return toOutcome(target, await target.call<Outcome>("Runtime.awaitPromise", { promiseObjectId: outcome.result.objectId, generatePreview }));
}

// Returns an expression for the argument.
async function expressionOf(target: Target, { value, unserializableValue, objectId }: Argument): Promise<string> {
    if (objectId === undefined) return unserializableValue ?? String(JSON.stringify(value));
    await target.call("Runtime.callFunctionOn", { objectId: resolveId(objectId)[1], functionDeclaration: `function () { "use strict"; ${TRANSFER} = this; }` });
    return `[${TRANSFER}, delete ${TRANSFER}][0]`;
}

async function setVariable(params: { callFrameId: string; scopeNumber: number; variableName: string; newValue: Argument }): Promise<void> {
    const [target, callFrameId] = resolveId(params.callFrameId);
    const inner = paused?.frames.find((f) => f.callFrameId === callFrameId)?.scopeChain.slice(0, params.scopeNumber) ?? [];
    const variables = await Promise.all(inner.map((scope) => variablesOf(target, scope.object.objectId as string)));
    if (variables.flat().some(({ name }) => name === params.variableName)) throw new Error(`an inner scope hides ${params.variableName}`);
    const expression = `${params.variableName} = ${await expressionOf(target, params.newValue)}`;
    const { result, wasThrown } = await target.call<Outcome>("Debugger.evaluateOnCallFrame", { callFrameId, expression });
    if (wasThrown) throw new Error(result.description);
}

async function globalObject(): Promise<[Target, string | undefined]> {
    const target = currentTarget();
    return [target, (await target.call<Outcome>("Runtime.evaluate", { expression: "globalThis" })).result.objectId];
}

export const evaluationCommands: Commands = {
    "Runtime.evaluate": (params: Options & { expression: string }) => run(currentTarget(), "Runtime.evaluate", { expression: params.expression }, params),
    "Debugger.evaluateOnCallFrame"(params: Options & { callFrameId: string; expression: string }) {
        const [target, callFrameId] = resolveId(params.callFrameId);
        return run(target, "Debugger.evaluateOnCallFrame", { callFrameId, expression: params.expression }, params);
    },
    async "Runtime.callFunctionOn"(params: Options & { objectId?: string; functionDeclaration: string; arguments?: Argument[] }) {
        const [target, objectId] = params.objectId === undefined ? await globalObject() : resolveId(params.objectId);
        if (params.arguments?.some((a) => a.unserializableValue !== undefined)) throw new Error("assign NaN, Infinity, -0 or a BigInt in the console");
        const list = params.arguments?.map((a) => ({ value: a.value, objectId: a.objectId && resolveId(a.objectId)[1] }));
        // The engine appends ")", and the text may end with a comment.
        return run(target, "Runtime.callFunctionOn", { objectId, functionDeclaration: `${params.functionDeclaration}\n`, arguments: list }, params);
    },
    async "Runtime.getProperties"(query: PropertyQuery) {
        const [target, objectId] = resolveId(query.objectId);
        if (!objectId.startsWith(MERGED)) return propertiesOf(target, { ...query, objectId });
        return { result: query.accessorPropertiesOnly ? [] : (await variablesOf(target, objectId)).map((p) => toProperty(target, p)) };
    },
    "Debugger.setVariableValue": setVariable,
    "Runtime.releaseObject"(params: { objectId: string }) {
        const [target, objectId] = resolveId(params.objectId);
        target.post("Runtime.releaseObject", { objectId });
    },
    "Runtime.releaseObjectGroup": (params: object) => postToAll("Runtime.releaseObjectGroup", params),
    "Runtime.globalLexicalScopeNames": () => ({ names: [] }),
};
