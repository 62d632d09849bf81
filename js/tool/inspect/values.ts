// Values: translates WebKit's remote objects, previews and properties to Chrome's.

import type { Target } from "./target";

interface Described {
    type: string;
    subtype?: string;
    description?: string;
    size?: number;
}

interface Preview extends Described {
    overflow?: boolean;
    properties?: (Described & { name: string; value?: string; valuePreview?: Preview })[];
    entries?: { key?: Preview; value: Preview }[];
}

export interface Value extends Described {
    className?: string;
    value?: unknown;
    objectId?: string;
    preview?: Preview;
}

export interface Property {
    name: string;
    value?: Value;
    get?: Value;
    set?: Value;
    symbol?: Value;
    isPrivate?: boolean;
}

export interface Outcome {
    result: Value;
    wasThrown?: boolean;
}

function describe({ type, subtype, description, size }: Described): Described {
    return { type, subtype: subtype === "class" ? undefined : subtype, description: size === undefined ? description : `${description}(${size})` };
}

function toPreview(preview: Preview): Preview {
    return {
        ...describe(preview),
        overflow: preview.overflow ?? false,
        properties: (preview.properties ?? []).map((p) => ({ ...describe(p), name: p.name, value: p.valuePreview ? describe(p.valuePreview).description : (p.value ?? "") })),
        entries: preview.entries?.map(({ key, value }) => ({ key: key && toPreview(key), value: toPreview(value) })),
    };
}

function callOn(target: Target, objectId: string | undefined, functionDeclaration: string): Promise<Outcome> {
    return target.call("Runtime.callFunctionOn", { objectId, functionDeclaration, doNotPauseOnExceptionsAndMuteConsole: true });
}

const CLASS_NAME = "function () { return this[Symbol.toStringTag] ?? this.constructor.name; }";

// The engine reports the minified names of the runtime library's classes and of their fields.
export async function restoreName(target: Target, v: Value | undefined): Promise<void> {
    if (v?.type !== "object" || v.subtype !== undefined || !/^[\w$]{1,3}$/.test(v.className ?? "")) return;
    const { value } = (await callOn(target, v.objectId, CLASS_NAME)).result;
    if (typeof value === "string" && value !== v.className) Object.assign(v, { className: value, description: value, preview: undefined });
}

export function toValue(target: Target, v: Value | undefined): (Value & { unserializableValue?: string }) | undefined {
    if (v === undefined) return undefined;
    if (v.type === "bigint" || (v.type === "number" && /^(NaN|-?Infinity|-0)$/.test(v.description ?? "")))
        return { ...describe(v), unserializableValue: v.description };
    return { ...describe(v), className: v.className, value: v.value, objectId: v.objectId && target.qualify(v.objectId), preview: v.preview && toPreview(v.preview) };
}

export function toOutcome(target: Target, { result, wasThrown }: Outcome): object {
    const value = toValue(target, result);
    return { result: value, exceptionDetails: wasThrown ? { exceptionId: 1, text: "Uncaught", lineNumber: 0, columnNumber: 0, exception: value } : undefined };
}

export function toProperty(target: Target, p: Property): object {
    const [value, get, set, symbol] = [p.value, p.get, p.set, p.symbol].map((v) => toValue(target, v));
    return { configurable: false, enumerable: false, ...p, value, get, set, symbol };
}

export interface PropertyQuery {
    objectId: string;
    ownProperties?: boolean;
    accessorPropertiesOnly?: boolean;
    nonIndexedPropertiesOnly?: boolean;
    generatePreview?: boolean;
}

const ENTRIES = `function () {
    if (this instanceof Set) return [...this];
    if (this instanceof Map || /^(Headers|URLSearchParams|FormData)$/.test(this[Symbol.toStringTag])) return [...this].map(([key, value]) => ({ key, value }));
}`;

async function entriesOf(target: Target, objectId: string): Promise<Property[]> {
    const { result, wasThrown } = await callOn(target, objectId, ENTRIES);
    return wasThrown || result.objectId === undefined ? [] : [{ name: "Entries", value: result }];
}

export async function propertiesOf(target: Target, query: PropertyQuery): Promise<object> {
    const { objectId, ownProperties, generatePreview } = query;
    const found = await target.call<{ properties: Property[]; internalProperties?: Property[] }>("Runtime.getProperties", { objectId, ownProperties, generatePreview });
    const translate = (list: Property[]): object[] => list.map((p) => toProperty(target, p));
    const named = found.properties.filter(({ name }) => name !== "__proto__" && !(query.nonIndexedPropertiesOnly && /^\d+$/.test(name)));
    if (query.accessorPropertiesOnly) return { result: translate(named.filter((p) => p.get ?? p.set)) };
    await Promise.all(found.properties.map((p) => restoreName(target, p.value)));
    const prototype = found.properties.filter(({ name, value }) => name === "__proto__" && value).map((p) => ({ ...p, name: "Prototype" }));
    const internal = [...(await entriesOf(target, objectId)), ...(found.internalProperties ?? []), ...prototype];
    return {
        result: translate(named.filter((p) => !p.isPrivate)),
        privateProperties: translate(named.filter((p) => p.isPrivate)),
        internalProperties: translate(internal.map((p) => ({ ...p, name: `[[${p.name}]]` }))),
    };
}
