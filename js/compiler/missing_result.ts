// Missing results: finds where a guard's function can end without a result, so that its request gets 403
// (js/runtime/verdict.ts). It reads declared return types, and infers the others from the source alone, so it
// also works for JavaScript and for uploads.

import ts from "typescript";

// Returns the function that a callee names, if the source has it.
export type FunctionOf = (callee: ts.Expression) => ts.FunctionLikeDeclaration | undefined;

const RESPONDS = /\.(reject|send|json|end|status|setStatus|redirect\w*)\(|\.statusCode\s*=[^=]/;

function allowsNothing(type: ts.TypeNode): boolean {
    if (ts.isUnionTypeNode(type)) return type.types.some(allowsNothing);
    if (ts.isParenthesizedTypeNode(type)) return allowsNothing(type.type);
    if (ts.isTypeReferenceNode(type)) return /^Promise(Like)?$/.test(type.typeName.getText()) && type.typeArguments?.some(allowsNothing) === true;
    return type.kind === ts.SyntaxKind.VoidKeyword || type.kind === ts.SyntaxKind.UndefinedKeyword;
}

function hasBreak(node: ts.Node): boolean | undefined {
    if (ts.isBreakStatement(node)) return true;
    return ts.isFunctionLike(node) || ts.isIterationStatement(node, false) || ts.isSwitchStatement(node) ? undefined : ts.forEachChild(node, hasBreak);
}

class ResultScanner {
    readonly #seen = new Map<ts.Node, ts.Node | undefined>();

    constructor(private readonly functionOf: FunctionOf) {}

    scan(f: ts.FunctionLikeDeclaration): ts.Node | undefined {
        if (this.#seen.has(f) || f.body === undefined) return this.#seen.get(f);
        this.#seen.set(f, undefined);
        const found: ts.Node[] = [];
        if (!ts.isBlock(f.body)) this.#expression(f.body, found);
        else if (this.#continues(f.body, found)) found.push(f.body.getLastToken() ?? f.body);
        // A function that responds needs no result, whatever its type says.
        if (f.type !== undefined && allowsNothing(f.type) && !RESPONDS.test(f.body.getText())) found.push(f.type);
        this.#seen.set(f, found[0]);
        return found[0];
    }

    #expression(e: ts.Expression, found: ts.Node[]): void {
        if (ts.isParenthesizedExpression(e) || ts.isAsExpression(e) || ts.isAwaitExpression(e)) return this.#expression(e.expression, found);
        if (ts.isConditionalExpression(e)) return [e.whenTrue, e.whenFalse].forEach((part) => this.#expression(part, found));
        if (ts.isBinaryExpression(e)) {
            const { kind } = e.operatorToken;
            if (kind === ts.SyntaxKind.AmpersandAmpersandToken || kind === ts.SyntaxKind.BarBarToken || kind === ts.SyntaxKind.QuestionQuestionToken) this.#expression(e.right, found);
            return;
        }
        const called = ts.isCallExpression(e) ? this.functionOf(e.expression) : undefined;
        const isNothing = ts.isVoidExpression(e) ? !RESPONDS.test(e.getText()) : ts.isOptionalChain(e) || (ts.isIdentifier(e) && e.text === "undefined");
        if (isNothing || (called !== undefined && this.scan(called) !== undefined)) found.push(e);
    }

    #all(statements: readonly ts.Statement[], found: ts.Node[]): boolean {
        return statements.every((s) => this.#continues(s, found));
    }

    // Returns true if the statement after s can run, and no response was made. Adds the returns without a result to found.
    #continues(s: ts.Statement, found: ts.Node[]): boolean {
        if (ts.isReturnStatement(s)) {
            if (s.expression === undefined) found.push(s);
            else this.#expression(s.expression, found);
            return false;
        }
        if (ts.isExpressionStatement(s)) return !RESPONDS.test(s.getText());
        if (ts.isBlock(s)) return this.#all(s.statements, found);
        if (ts.isLabeledStatement(s)) return this.#continues(s.statement, found) || hasBreak(s) === true;
        if (ts.isIfStatement(s)) return [s.thenStatement, s.elseStatement].map((branch) => branch === undefined || this.#continues(branch, found)).includes(true);
        if (ts.isTryStatement(s)) {
            const ends = [s.tryBlock, s.catchClause?.block].map((block) => block !== undefined && this.#continues(block, found));
            return (s.finallyBlock === undefined || this.#continues(s.finallyBlock, found)) && ends.includes(true);
        }
        if (ts.isSwitchStatement(s)) {
            const { clauses } = s.caseBlock;
            const ends = clauses.map((clause) => this.#all(clause.statements, found));
            return ends.at(-1) !== false || !clauses.some(ts.isDefaultClause) || hasBreak(s.caseBlock) === true;
        }
        if (ts.isIterationStatement(s, false)) {
            this.#continues(s.statement, found);
            const isEndless = ts.isForStatement(s) ? s.condition === undefined : ts.isWhileStatement(s) && s.expression.kind === ts.SyntaxKind.TrueKeyword;
            return !isEndless || hasBreak(s.statement) === true;
        }
        return !ts.isThrowStatement(s);
    }
}

// Returns the first place where f can end without a result or a response.
export function missingResult(f: ts.FunctionLikeDeclaration, functionOf: FunctionOf): ts.Node | undefined {
    return new ResultScanner(functionOf).scan(f);
}
