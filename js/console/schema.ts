// Resource schemas from the server's /openapi.json, from which the forms are generated.
import { useEffect, useState } from 'preact/hooks';
import { ApiError, get, type Fields, type Json } from './api.js';
import { duration } from './format.js';
import { ExactNumber, InvalidInput } from './json.js';

export interface Schema {
    type?: string;
    /** The manual's name of the field, if that differs from the stored name. */
    alias?: string;
    description?: string;
    enum?: Json[];
    const?: Json;
    properties?: Record<string, Schema>;
    additionalProperties?: Schema | boolean;
    items?: Schema;
    anyOf?: Schema[];
    required?: string[];
    maxItems?: number;
    maxLength?: number;
    minimum?: number;
    maximum?: number;
    examples?: Json[];
    contentEncoding?: string;
    /** The value that applies while the field is not set. */
    'x-default'?: Json;
    /** The value that clears a field which a PUT keeps if it is omitted. */
    'x-reset'?: Json;
    /** On moduleOptions: the options schemas of the built-in modules. They have default and x-reference. */
    'x-modules'?: Record<string, Schema>;
    default?: Json;
    'x-reference'?: string;
}

let all: Promise<Record<string, Schema>> | undefined;

export const isMap = (v: Json | undefined): v is Fields => typeof v === 'object' && v !== null && !Array.isArray(v) && !(v instanceof ExactNumber || v instanceof InvalidInput);

/** Returns the object schema of a section that may also be false. */
export const sectionOf = (s: Schema): Schema => s.anyOf?.[0] ?? s;

/** Returns the list schema of a field that is a list, or that takes one value or a list. */
export const listSchemaOf = (s: Schema): Schema | undefined => [s, ...s.anyOf ?? []].find(o => o.type === 'array');

const fieldsOf = (s: Schema): Record<string, Schema> => sectionOf(s.items ?? s).properties ?? {};

/** Removes the aliases of fields. Each follows its field, and the output schema lacks it. */
function foldAliases(input: Schema, output: Schema): void {
    const [fields, stored] = [fieldsOf(input), fieldsOf(output)];
    let previous: Schema | undefined;
    for (const [name, s] of Object.entries(fields)) {
        if (stored[name] === undefined && previous !== undefined) {
            previous.alias = name;
            delete fields[name];
        } else if (stored[name] !== undefined) {
            foldAliases(s, stored[name]);
            if (s.anyOf && listSchemaOf(s)) foldAliases(listSchemaOf(s)!, stored[name]);
            previous = s;
        }
    }
}

export function schemaOf(kind: string): Promise<Schema> {
    all ??= get('openapi.json').then(response => (response as unknown as { components: { schemas: Record<string, Schema> } }).components.schemas);
    all.catch(() => (all = undefined));
    return all.then(schemas => {
        const type = `${kind[0].toUpperCase()}${kind.slice(1)}`;
        const input = schemas[`${type}Input`];
        foldAliases(input, schemas[type]);
        return input;
    });
}

/** Returns the schema of a kind once it is loaded. Until then, or without access to it, fields show their stored names. */
export function useSchema(kind: string): Schema | undefined {
    const [schema, setSchema] = useState<Schema>();
    useEffect(() => void schemaOf(kind).then(setSchema, () => undefined), [kind]);
    return schema;
}

/** Returns the schema of a member. Keys that the user chose have none. */
export const memberOf = (s: Schema | undefined, name: string): Schema | undefined => (s && Object.hasOwn(fieldsOf(s), name) ? fieldsOf(s)[name] : undefined);

/** Gives the members of a value the manual's names and durations their units, for display. */
export function withAliases(value: Json | undefined, schema: Schema | undefined): Json | undefined {
    if (Array.isArray(value)) return value.map(e => withAliases(e, schema)!);
    if (!isMap(value)) return schema && shapeOf(schema) === 'duration' && /^\d+$/.test(String(value)) ? duration(value as number) : value;
    return Object.fromEntries(Object.entries(value).map(([name, v]) => [memberOf(schema, name)?.alias ?? name, withAliases(v, memberOf(schema, name))!]));
}

/** Converts an options schema to one for a form. What no control can show is edited as JSON. */
function forForm(s: Schema): Schema {
    const hasControl = s.anyOf === undefined && (s.type !== 'array' || ['string', 'integer', 'number'].includes(s.items?.type ?? '') || s.items?.properties !== undefined);
    const isPlainMap = s.type !== 'object' || typeof s.additionalProperties !== 'object' || ['string', 'integer', 'number'].includes(s.additionalProperties.type ?? '');
    if (!hasControl || !isPlainMap || s.enum?.some(choice => typeof choice !== 'string')) return { description: s.description };
    const properties = s.properties && Object.fromEntries(Object.entries(s.properties).map(([name, each]) => [name, forForm(each)]));
    return { ...s, properties, items: s.items && forForm(s.items), 'x-default': s.default };
}

/** Returns the form schemas of the built-in modules by name, given the schema of moduleOptions. */
export const builtinModulesOf = (s?: Schema): Map<string, Schema> => new Map(Object.entries(s?.['x-modules'] ?? {}).map(([name, each]) => [name, forForm(each)]));

export type Shape = 'text' | 'long' | 'number' | 'flag' | 'choice' | 'list' | 'entries' | 'map' | 'group' | 'duration' | 'json';

/** Returns the control type for a schema. A section that can be disabled counts as a group. */
export function shapeOf(s: Schema): Shape {
    if (s.enum) return 'choice';
    if (s.anyOf?.[0].type === 'boolean') return 'json';
    if (s.anyOf) return s.anyOf[0].type === 'object' ? 'group' : listSchemaOf(s) ? 'list' : 'duration';
    if (s.properties) return 'group';
    if (s.type === 'array') return s.items?.properties ? 'entries' : 'list';
    if (s.type === 'object' && typeof s.additionalProperties === 'object') return s.additionalProperties.properties ? 'json' : 'map';
    if (s.type === 'boolean') return 'flag';
    if (s.type === 'integer' || s.type === 'number') return 'number';
    if (s.type === 'string') return (s.maxLength ?? 0) >= 16384 ? 'long' : 'text';
    return 'json';
}

/**
 * Returns true if a section accepts false, which disables the policy inherited from the namespace.
 */
export const canBeDisabled = (s: Schema) => s.anyOf?.some(o => o.const === false) ?? false;

export const isUnset = (v: Json | undefined) =>
    v === undefined || v === '' || v === null || (Array.isArray(v) && v.length === 0);

/** The API's placeholder for a secret value. */
export const REDACTED = '**redacted**';

/** Returns the JSON merge patch (RFC 7396) from before to after. */
export function mergePatch(before: Fields, after: Fields): Fields {
    const patch: Fields = {};
    for (const name of new Set([...Object.keys(before), ...Object.keys(after)])) {
        const [a, b] = [before[name], after[name]];
        if (JSON.stringify(a) === JSON.stringify(b)) continue;
        patch[name] = b === undefined ? null : isMap(a) && isMap(b) ? mergePatch(a, b) : b;
    }
    return patch;
}

/**
 * Drops empty fields for the API. Empty sections stay, because their presence may enable them. Maps
 * and JSON values stay as they are: an empty value in them has a meaning. Throws if an input is
 * invalid.
 */
export function withoutEmpty(fields: Fields, schema: Schema = {}, path = ''): Fields {
    const clean = (v: Json, at: string, s: Schema = {}): Json => {
        if (Array.isArray(v)) return v.filter(e => e !== '').map((e, i) => clean(e, `${at}[${i}]`, listSchemaOf(s)?.items));
        return isMap(v) ? withoutEmpty(v, sectionOf(s), `${at}.`) : v;
    };
    return Object.fromEntries(Object.entries(fields).flatMap(([name, v]) => {
        if (v instanceof InvalidInput) throw new ApiError(0, '', `${path}${name}: ${v.problem}`, [{ path: path + name, error: v.problem }]);
        const s = schema.properties?.[name];
        if (s?.['x-modules'] && isMap(v)) return [[name, cleanOptions(v, builtinModulesOf(s), fields.modules)]];
        if (s !== undefined && ['json', 'map'].includes(shapeOf(s))) return [[name, v]];
        const result = clean(v, path + name, s);
        return isUnset(result) ? [] : [[name, result]];
    }));
}

/** Drops the empty options of built-in modules, and all of those that are no longer listed. */
function cleanOptions(options: Fields, builtins: Map<string, Schema>, modules: Json | undefined): Fields {
    const names = Array.isArray(modules) ? modules : [];
    return Object.fromEntries(Object.entries(options).flatMap(([name, v]): [string, Json][] => {
        if (!builtins.has(name) || !isMap(v)) return [[name, v]];
        return names.includes(name) ? [[name, withoutEmpty(v, builtins.get(name), `modules[${names.indexOf(name)}].options.`)]] : [];
    }));
}

/** Adds the values that clear those empty fields which a PUT would keep. */
export function withResets(fields: Fields, schema: Schema): Fields {
    const all = { ...fields };
    for (const [name, s] of Object.entries(schema.properties ?? {}))
        if (s['x-reset'] !== undefined) all[name] ??= s['x-reset'];
    // Each module keeps its options unless they are null.
    const options = fields.moduleOptions ?? {};
    if (Array.isArray(fields.modules) && isMap(options)) all.moduleOptions = { ...Object.fromEntries(fields.modules.map(name => [name, null])), ...options };
    return all;
}

/** Turns a field name into a label: 'rateLimit' becomes 'Rate limit'. */
export function labelOf(name: string): string {
    const words = name.replace(/([a-z])([A-Z])/g, '$1 $2').toLowerCase();
    const text = words.replace(/\b(url|urls|tls|jwt|jwks|oidc|cors|acme|dns01|ca|ttl|http2|id|cpu|json|srv|uri|llm|mcp|api|ip|html)\b/g, w => (w === 'urls' ? 'URLs' : w.toUpperCase()));
    return text[0].toUpperCase() + text.slice(1);
}
