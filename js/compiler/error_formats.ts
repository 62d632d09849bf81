// "export const errorFormats = [...]": a constant that is copied into the compiled form, because the
// proxy needs it for requests that never reach the module (src/proxy/request/modules/base/module_error_format.c).

import ts from "typescript";

import { constantOf, evaluate, Invalid, isObject, unwrap } from "./constants";
import type { Problems } from "./problems";

const TEXT_MAX = 16 * 1024;
const MEMBERS = ["pathSuffix", "body", "types", "headers"];
const CASE = /^([45](\d\d|xx)|[a-z_]+)$/;
const HEADER_NAME = /^[\w!#$%&'*+.^`|~-]+$/;

function hasCases(cases: unknown, isValid: (value: unknown) => boolean): boolean {
    return cases === undefined || (isObject(cases) && Object.entries(cases).every(([key, value]) => CASE.test(key) && isValid(value)));
}

function areHeaders(headers: unknown): boolean {
    const isValid = ([name, value]: [string, unknown]) => HEADER_NAME.test(name) && typeof value === "string" && /^[ -~]*$/.test(value);
    return isObject(headers) && Object.entries(headers).every(isValid);
}

function check(format: unknown): void {
    if (!isObject(format) || !isObject(format.body)) throw new Invalid("needs an object as the body of each format");
    const unknown = Object.keys(format).find((key) => !MEMBERS.includes(key));
    if (unknown !== undefined) throw new Invalid(`has the unknown member "${unknown}"; valid: ${MEMBERS.join(", ")}`);
    if (typeof (format.pathSuffix ?? "") !== "string") throw new Invalid("needs a string as pathSuffix");
    if (!hasCases(format.types, (type) => typeof type === "string")) throw new Invalid("needs types that map a code, status or class (4xx) to a string");
    if (!hasCases(format.headers, areHeaders)) throw new Invalid("needs headers that map a code, status or class (4xx) to valid headers");
}

// Older modules may export anything by this name, so only a list of object literals with a body counts.
function isFormatList(e: ts.Expression): boolean {
    const hasBody = (f: ts.Expression) => ts.isObjectLiteralExpression(f) && f.properties.some((p) => p.name?.getText().replace(/["']/g, "") === "body");
    return ts.isArrayLiteralExpression(e) && e.elements.some((f) => hasBody(unwrap(f)));
}

export function errorFormatsOf(file: ts.SourceFile, exports: readonly string[], problems: Problems): unknown[] | undefined {
    const given = exports.includes("errorFormats") ? constantOf(file, "errorFormats")?.initializer : undefined;
    if (given === undefined || !isFormatList(unwrap(given))) return undefined;
    try {
        const formats = evaluate(file, given, TEXT_MAX) as unknown[];
        formats.forEach(check);
        return formats;
    } catch (error) {
        if (!(error instanceof Invalid)) throw error;
        problems.add(given.getStart(), `errorFormats ${error.message}`);
        return undefined;
    }
}
