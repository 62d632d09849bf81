// Reads a top-level constant of a module as JSON, without running the module.

import ts from "typescript";

const DEPTH_MAX = 16;
const VALUES_MAX = 1000;
const KEYWORDS = new Map<ts.SyntaxKind, unknown>([
    [ts.SyntaxKind.TrueKeyword, true],
    [ts.SyntaxKind.FalseKeyword, false],
    [ts.SyntaxKind.NullKeyword, null],
]);

export class Invalid extends Error {}

export type Members = Record<string, unknown>;

export const isObject = (value: unknown): value is Members => typeof value === "object" && value !== null && !Array.isArray(value);

export function unwrap(e: ts.Expression): ts.Expression {
    while (ts.isParenthesizedExpression(e) || ts.isAsExpression(e) || ts.isSatisfiesExpression(e)) e = e.expression;
    return e;
}

export function constantOf(file: ts.SourceFile, name: string): ts.VariableDeclaration | undefined {
    const lists = file.statements.filter(ts.isVariableStatement).map((s) => s.declarationList);
    return lists.flatMap((list) => [...list.declarations]).find((d) => ts.isIdentifier(d.name) && d.name.text === name);
}

// textMax limits its length as JSON.
export function evaluate(file: ts.SourceFile, root: ts.Expression, textMax: number): unknown {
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
    const value = valueOf(root, 0);
    const text = JSON.stringify(value);
    if (text.length > textMax) throw new Invalid("is too large");
    if (/\\u(0000|d[89a-f])/.test(text)) throw new Invalid("cannot contain NUL characters or lone surrogates");
    return value;
}
