// Long integers: from 2^53 on, numbers lose digits, so a value that is written as an integer is a bigint.

import { mayHaveLong } from "../../shared/digits";

export type Numeric = number | bigint;

// Enough for 128 bits. BigInt() takes quadratic time.
const LONG_INTEGER = /^-?\d{16,39}$/;

export function parseNumber(text: string): Numeric {
    const value = Number(text);
    return Math.abs(value) > Number.MAX_SAFE_INTEGER && LONG_INTEGER.test(text) ? BigInt(text) : value;
}

export function parseSchemas(text: string): unknown {
    if (!mayHaveLong(text)) return JSON.parse(text);
    return JSON.parse(text, (_key, value: unknown, context?: { source?: string }) =>
        typeof value === "number" && context?.source !== undefined ? parseNumber(context.source) : value,
    );
}

export const rounded = (value: unknown): unknown => (typeof value === "bigint" ? Number(value) : value);

// A number has been rounded already, so a bigint is rounded too before it is compared with one.
export const comparable = (value: unknown, other: unknown): unknown => (typeof other === "bigint" ? value : rounded(value));
