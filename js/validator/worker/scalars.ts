// Keywords for numbers and strings.

import { fail, type Keyword } from "./check";
import { formatOf } from "./formats";
import { comparable, rounded, type Numeric } from "./integers";
import { matcher } from "./pattern";
import { spend } from "./work";

const FORMAT_STEPS = 8;

type Comparison = [sign: string, holds: (value: Numeric, limit: Numeric) => boolean];
const AT_MOST: Comparison = ["<=", (a, b) => a <= b];
const AT_LEAST: Comparison = [">=", (a, b) => a >= b];
const BELOW: Comparison = ["<", (a, b) => a < b];
const ABOVE: Comparison = [">", (a, b) => a > b];

function bound([sign, holds]: Comparison): Keyword<Numeric> {
    return (limit: Numeric) => {
        const text = `must be ${sign} ${limit}`;
        const nearest = Number(limit);
        return (value) => (typeof value === "number" ? holds(value, nearest) : holds(comparable(value, limit) as Numeric, limit)) || fail(text);
    };
}

// The quotient of a large value is too inexact, so decimals are also compared as integers: 0.01 has the scale 100.
const multipleOf: Keyword<Numeric> = (exact: Numeric) => {
    const divisor = Number(exact);
    const [, decimals = "", power = "0"] = /^\d+\.?(\d*)(?:e(.+))?$/.exec(String(divisor)) ?? [];
    const scale = 10 ** Math.max(decimals.length - Number(power), 0);
    const units = Math.round(divisor * scale);
    const text = `must be multiple of ${exact}`;
    const isWhole = typeof exact === "bigint" || Number.isSafeInteger(exact);
    return (given) => {
        if (typeof given === "bigint" && isWhole) return (spend(8), given % BigInt(exact) === 0n || fail(text));
        const value = Number(given);
        const quotient = value / divisor;
        if (!Number.isFinite(quotient) || Math.abs(Math.round(quotient) - quotient) <= 1e-9) return true;
        const scaled = Math.round(value * scale);
        return (scaled / scale === value && scaled % units === 0) || fail(text);
    };
};

function format<T>(type: string): Keyword<T> {
    return (name: string) => {
        const found = formatOf(name);
        if (found?.type !== type) return undefined;
        const { test } = found;
        const text = `must match format "${name}"`;
        return (value) => {
            if (typeof value === "string") spend(FORMAT_STEPS + value.length);
            return test(rounded(value) as never) || fail(text);
        };
    };
}

function formatBound([sign, holds]: Comparison): Keyword<string> {
    return (limit: string, schema) => {
        const compare = formatOf(String(schema.format))?.compare;
        if (compare === undefined) return undefined;
        return (value) => {
            spend(4 * FORMAT_STEPS + value.length);
            const order = compare(value, limit);
            return order === undefined || holds(order, 0) || fail(`should be ${sign} ${limit}`);
        };
    };
}

function codePoints(text: string): number {
    let count = 0;
    spend(text.length >> 2);
    for (let at = 0; at < text.length; at += (text.codePointAt(at) as number) > 0xffff ? 2 : 1) count++;
    return count;
}

export const NUMBER_KEYWORDS: Record<string, Keyword<Numeric>> = {
    maximum: bound(AT_MOST),
    minimum: bound(AT_LEAST),
    exclusiveMaximum: bound(BELOW),
    exclusiveMinimum: bound(ABOVE),
    multipleOf,
    format: format("number"),
};

export const STRING_KEYWORDS: Record<string, Keyword<string>> = {
    maxLength: (limit: number) => (value) =>
        value.length <= limit || codePoints(value) <= limit || fail(`must NOT have more than ${limit} characters`),
    minLength: (limit: number) => (value) =>
        value.length / 2 >= limit || codePoints(value) >= limit || fail(`must NOT have fewer than ${limit} characters`),
    pattern: (source: string) => {
        const matches = matcher(source);
        const text = `must match pattern "${source}"`;
        return (value) => matches(value) || fail(text);
    },
    format: format("string"),
    formatMaximum: formatBound(AT_MOST),
    formatMinimum: formatBound(AT_LEAST),
    formatExclusiveMaximum: formatBound(BELOW),
    formatExclusiveMinimum: formatBound(ABOVE),
};
