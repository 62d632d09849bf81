// Tail calls: the engine drops the frame of a function that ends with one, so an error in that call has no source location.
// The calls that name a service keep theirs, since that name is often wrong. awaits.ts makes the edit.

import ts from "typescript";

export function mayNameService(js: string): boolean {
    return /\b(?:middleware|fetchService)\b/.test(js);
}

// It is ctx.fetchService(), or next() with a target.
function namesService({ expression: callee, arguments: given }: ts.CallExpression, parameters: readonly ts.ParameterDeclaration[]): boolean {
    if (ts.isPropertyAccessExpression(callee)) return callee.name.text === "fetchService";
    const next = parameters[1]?.name;
    return given.length === 2 && ts.isIdentifier(callee) && next !== undefined && ts.isIdentifier(next) && next.text === callee.text;
}

// Returns those calls at the end of result, which a function with these parameters returns.
export function serviceTailCalls(result: ts.Expression, parameters: readonly ts.ParameterDeclaration[]): ts.Node[] {
    if (ts.isParenthesizedExpression(result)) return serviceTailCalls(result.expression, parameters);
    if (ts.isBinaryExpression(result)) return serviceTailCalls(result.right, parameters);
    if (ts.isConditionalExpression(result)) return [result.whenTrue, result.whenFalse].flatMap((branch) => serviceTailCalls(branch, parameters));
    return ts.isCallExpression(result) && namesService(result, parameters) ? [result] : [];
}
