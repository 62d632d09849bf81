// The keyword "type", and the coercion of parameters to it.

import type { SchemaObject } from "./check";
import { parseNumber, type Numeric } from "./integers";
import { isList } from "./values";

export const enum Type {
    Null = 1,
    Boolean = 2,
    Integer = 4,
    Fraction = 8,
    Number = 12,
    String = 16,
    Array = 32,
    Object = 64,
    Any = 127,
}

const TYPES: Record<string, Type> = {
    null: Type.Null,
    boolean: Type.Boolean,
    integer: Type.Integer,
    number: Type.Number,
    string: Type.String,
    array: Type.Array,
    object: Type.Object,
};

export function typeOf(value: unknown): Type {
    if (typeof value === "string") return Type.String;
    if (typeof value === "number") return Math.floor(value) === value ? Type.Integer : Type.Fraction;
    if (typeof value === "boolean") return Type.Boolean;
    if (typeof value === "bigint") return Type.Integer;
    if (value === null) return Type.Null;
    return isList(value) ? Type.Array : Type.Object;
}

// Empty if the schema allows every type. "nullable" is OpenAPI's.
export function typeNames(schema: SchemaObject): string[] {
    const names = [schema.type ?? []].flat() as string[];
    return schema.nullable === true && names.length > 0 && !names.includes("null") ? [...names, "null"] : names;
}

export function typeMask(names: string[]): number {
    return names.length === 0 ? Type.Any : names.reduce((mask, name) => mask | (TYPES[name] ?? 0), 0);
}

function toNumber(value: unknown): Numeric | undefined {
    if (value === "") return undefined;
    const number = typeof value === "string" ? parseNumber(value) : Number(value);
    return Number.isNaN(number) ? undefined : number;
}

function convert(scalar: unknown, name: string): unknown {
    switch (name) {
        case "string":
            return String(scalar ?? "");
        case "number":
            return toNumber(scalar);
        case "integer":
            return typeOf(toNumber(scalar)) === Type.Integer ? toNumber(scalar) : undefined;
        case "boolean":
            if (scalar === "true" || scalar === 1) return true;
            return scalar === "false" || scalar === 0 || scalar === null ? false : undefined;
        case "null":
            return scalar === "" || scalar === 0 || scalar === false ? null : undefined;
        default:
            return name === "array" ? [scalar] : undefined;
    }
}

// Converts a value of another type to the first type that fits. Returns undefined if none does.
export function coerce(value: unknown, names: string[], mask: number): unknown {
    const single: unknown = Array.isArray(value) && value.length === 1 ? value[0] : value;
    if ((typeOf(single) & mask) !== 0) return single;
    if (typeof single === "object" && single !== null) return undefined;
    for (const name of names) {
        const converted = convert(single, name);
        if (converted !== undefined) return converted;
    }
    return undefined;
}
