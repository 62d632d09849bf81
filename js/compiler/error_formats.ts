// "export const errorFormats = [...]": a constant that is copied into the compiled form, because the
// proxy needs it for requests that never reach the module (src/proxy/modules/module_error_format.c).

import ts from "typescript";

import type { Problems } from "./problems";

const DEPTH_MAX = 16;
const VALUES_MAX = 1000;
const TEXT_MAX = 16 * 1024;
const MEMBERS = ["pathSuffix", "body", "types", "headers"];
const CASE = /^([45](\d\d|xx)|[a-z_]+)$/;
const HEADER_NAME = /^[\w!#$%&'*+.^`|~-]+$/;
const KEYWORDS = new Map<ts.SyntaxKind, unknown>([
    [ts.SyntaxKind.TrueKeyword, true],
    [ts.SyntaxKind.FalseKeyword, false],
    [ts.SyntaxKind.NullKeyword, null],
]);

class Invalid extends Error {}

type Members = Record<string, unknown>;

const isObject = (value: unknown): value is Members => typeof value === "object" && value !== null && !Array.isArray(value);

function unwrap(e: ts.Expression): ts.Expression {
    while (ts.isParenthesizedExpression(e) || ts.isAsExpression(e) || ts.isSatisfiesExpression(e)) e = e.expression;
    return e;
}

function constantOf(file: ts.SourceFile, name: string): ts.VariableDeclaration | undefined {
    const lists = file.statements.filter(ts.isVariableStatement).map((s) => s.declarationList);
    return lists.flatMap((list) => [...list.declarations]).find((d) => ts.isIdentifier(d.name) && d.name.text === name);
}

function evaluate(file: ts.SourceFile, root: ts.Expression): unknown {
    let values = 0;
    const valueOf = (given: ts.Expression, depth: number): unknown => {
        const e = unwrap(given);
        if (depth > DEPTH_MAX || ++values > VALUES_MAX) throw new Invalid("is too large");
        if (ts.isStringLiteralLike(e)) return e.text;
        if (ts.isNumericLiteral(e)) return Number(e.text);
        if (ts.isPrefixUnaryExpression(e) && e.operator === ts.SyntaxKind.MinusToken && ts.isNumericLiteral(e.operand)) return -e.operand.text;
        if (KEYWORDS.has(e.kind)) return KEYWORDS.get(e.kind);
        if (ts.isArrayLiteralExpression(e)) return e.elements.map((element) => valueOf(element, depth + 1));
        if (ts.isObjectLiteralExpression(e)) return Object.fromEntries(e.properties.map((p) => memberOf(p, depth + 1)));
        const constant = ts.isIdentifier(e) ? constantOf(file, e.text)?.initializer : undefined;
        if (constant === undefined) throw new Invalid("must consist of literals and top-level constants");
        return valueOf(constant, depth + 1);
    };
    const memberOf = (p: ts.ObjectLiteralElementLike, depth: number): [string, unknown] => {
        if (ts.isShorthandPropertyAssignment(p)) return [p.name.text, valueOf(p.name, depth)];
        if (!ts.isPropertyAssignment(p) || ts.isComputedPropertyName(p.name)) throw new Invalid("cannot have spreads, methods or computed names");
        return [p.name.text, valueOf(p.initializer, depth)];
    };
    return valueOf(root, 0);
}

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
        const formats = evaluate(file, given) as unknown[];
        const text = JSON.stringify(formats);
        formats.forEach(check);
        if (text.length > TEXT_MAX) throw new Invalid("is too large");
        if (/\\u(0000|d[89a-f])/.test(text)) throw new Invalid("cannot contain NUL characters or lone surrogates");
        return formats;
    } catch (error) {
        if (!(error instanceof Invalid)) throw error;
        problems.add(given.getStart(), `errorFormats ${error.message}`);
        return undefined;
    }
}
