// Async context instrumentation: an async function saves its context on entry and restores it
// wherever it continues after a suspension. The engine has no hook for this (docs/internals/design/module-runtime.md).
// Only text is inserted, so lines stay where they are and async functions stay native.

import ts from "typescript";

import { ASYNC_HOOKS } from "../shared/async_hooks";
import type { Edits } from "./edits";
import { mayNameService, serviceTailCalls } from "./tail_calls";

interface Insertion {
    at: number;
    text: string;
}

// The function, or the top-level code, that a node belongs to.
interface Scope {
    isAsync: boolean;
    isGenerator: boolean;
    parameters: readonly ts.ParameterDeclaration[];
    suspensions: number; // seen so far
}

const { SyntaxKind } = ts;

// A line break may end these. An inserted ")" must not join them with the next line.
const ENDS_BY_LINE = new Set([
    SyntaxKind.ExpressionStatement,
    SyntaxKind.PropertyDeclaration,
    SyntaxKind.ReturnStatement,
    SyntaxKind.ThrowStatement,
    SyntaxKind.VariableStatement,
]);

function forAwaitOf(statement: ts.Node): ts.ForOfStatement | undefined {
    while (ts.isLabeledStatement(statement)) statement = statement.statement;
    return ts.isForOfStatement(statement) && statement.awaitModifier !== undefined ? statement : undefined;
}

function mayBeThenable(value: ts.Expression): boolean {
    return !ts.isLiteralExpression(value) && !ts.isTemplateExpression(value) && !ts.isAwaitExpression(value);
}

class Instrumentation {
    readonly #insertions: Insertion[] = []; // those at one position are in the order of the output
    readonly #prefix: string;
    readonly #tailCalls: Set<ts.Node> | undefined; // that must not stay such; undefined: the file has none

    constructor(private readonly file: ts.SourceFile) {
        let prefix = "$a";
        for (let i = 0; new RegExp(`\\${prefix}[bcrsy]\\b`).test(file.text); i++) prefix = `$a${i}`;
        this.#prefix = prefix;
        this.#tailCalls = mayNameService(file.text) ? new Set() : undefined;
    }

    get #save(): string {
        return `let ${this.#prefix}c=${this.#prefix}s();`;
    }

    get #restore(): string {
        return `${this.#prefix}r(0,${this.#prefix}c);`;
    }

    #insert(at: number, text: string): Insertion {
        const insertion = { at, text };
        this.#insertions.push(insertion);
        return insertion;
    }

    #start(node: ts.Node): number {
        return node.getStart(this.file);
    }

    // A value that a promise is resolved with. The engine calls its then() in a later job.
    #resolution(value: ts.Expression, scope: Scope): void {
        if (!mayBeThenable(value)) return this.#visit(value, scope);
        const isList = ts.isBinaryExpression(value) && value.operatorToken.kind === SyntaxKind.CommaToken;
        this.#insert(this.#start(value), ` ${this.#prefix}b(${isList ? "(" : ""}`);
        this.#visit(value, scope);
        this.#insert(value.end, isList ? "))" : ")");
    }

    // An async generator awaits what it returns. The engine omits that after a tail call.
    #return(value: ts.Expression, scope: Scope): void {
        if (scope.isGenerator) this.#insert(this.#start(value), "[");
        this.#resolution(value, scope);
        if (scope.isGenerator) this.#insert(value.end, "][0]");
    }

    #noteResult(value: ts.Expression, scope: Scope): void {
        if (this.#tailCalls !== undefined) for (const call of serviceTailCalls(value, scope.parameters)) this.#tailCalls.add(call);
    }

    #synchronous(node: ts.Node, scope: Scope): void {
        const isKept = this.#tailCalls?.has(node) === true;
        if (ts.isReturnStatement(node) && node.expression !== undefined) this.#noteResult(node.expression, scope);
        if (isKept) this.#insert(this.#start(node), "[");
        this.#children(node, scope);
        if (isKept) this.#insert(node.end, "][0]");
    }

    #suspension(node: ts.AwaitExpression | ts.YieldExpression, scope: Scope): void {
        const p = this.#prefix;
        const isYield = ts.isYieldExpression(node);
        scope.suspensions++;
        this.#insert(this.#start(node), `${p}r(`);
        if (isYield && node.asteriskToken !== undefined) this.#children(node, scope);
        else if (node.expression !== undefined) this.#resolution(node.expression, scope);
        this.#insert(node.end, isYield ? `,${p}c=${p}y(${p}c))` : `,${p}c)`);
    }

    // The loop suspends before each iteration and when it ends, however it ends.
    #forAwait(labeled: ts.Node, loop: ts.ForOfStatement, scope: Scope): void {
        scope.suspensions++;
        this.#insert(this.#start(labeled), "try{");
        this.#visit(loop.initializer, scope);
        this.#visit(loop.expression, scope);
        this.#insert(this.#start(loop.statement), `{${this.#restore}`);
        this.#visit(loop.statement, scope);
        this.#insert(loop.end, `}}finally{${this.#restore}}`);
    }

    // A rejection skips the restore that follows its "await".
    #try(node: ts.TryStatement, scope: Scope): void {
        const before = scope.suspensions;
        const handler = (block: ts.Block): void => {
            if (scope.suspensions > before) this.#insert(this.#start(block) + 1, this.#restore);
            this.#visit(block, scope);
        };
        this.#visit(node.tryBlock, scope);
        if (node.catchClause?.variableDeclaration !== undefined) this.#visit(node.catchClause.variableDeclaration, scope);
        if (node.catchClause !== undefined) handler(node.catchClause.block);
        if (node.finallyBlock !== undefined) handler(node.finallyBlock);
    }

    #function(node: ts.FunctionLikeDeclaration, outer: Scope): void {
        const { name, body } = node;
        const isAsync = node.modifiers?.some((m) => m.kind === SyntaxKind.AsyncKeyword) === true;
        const scope = { isAsync, isGenerator: node.asteriskToken !== undefined, parameters: node.parameters, suspensions: 0 };
        if (name !== undefined) this.#visit(name, outer);
        for (const parameter of node.parameters) this.#visit(parameter, scope);
        if (body === undefined) return;
        if (!isAsync && !ts.isBlock(body)) this.#noteResult(body, scope);
        if (!isAsync) return this.#visit(body, scope);
        if (ts.isBlock(body)) {
            const entry = this.#insert(this.#start(body) + 1, "");
            this.#visit(body, scope);
            if (scope.suspensions > 0) entry.text = this.#save;
            return;
        }
        const entry = this.#insert(this.#start(body), "");
        this.#resolution(body, scope);
        if (scope.suspensions === 0) return;
        entry.text = `{${this.#save}return `;
        this.#insert(body.end, "}");
    }

    #children(node: ts.Node, scope: Scope): void {
        ts.forEachChild(node, (child) => this.#visit(child, scope));
    }

    #visit(node: ts.Node, scope: Scope): void {
        const loop = forAwaitOf(node);
        if (ts.isFunctionLike(node)) this.#function(node as ts.FunctionLikeDeclaration, scope);
        else if (!scope.isAsync) this.#synchronous(node, scope);
        else if (ts.isAwaitExpression(node) || ts.isYieldExpression(node)) this.#suspension(node, scope);
        else if (loop !== undefined) this.#forAwait(node, loop, scope);
        else if (ts.isTryStatement(node)) this.#try(node, scope);
        else if (ts.isReturnStatement(node) && node.expression !== undefined) this.#return(node.expression, scope);
        else this.#children(node, scope);
        if (ENDS_BY_LINE.has(node.kind) && this.#insertions.at(-1)?.at === node.end) this.#insert(node.end, ";");
    }

    run(edits: Edits): string {
        const p = this.#prefix;
        const top = { isAsync: true, isGenerator: false, parameters: [], suspensions: 0 };
        this.#children(this.file, top);
        const insertions = this.#insertions.filter((i) => i.text !== "");
        if (insertions.length === 0) return "";
        for (const { at, text } of insertions) edits.insert(at, text);
        return `const{save:${p}s,resume:${p}r,bind:${p}b,yielded:${p}y}=${ASYNC_HOOKS};${top.suspensions > 0 ? this.#save : ""}`;
    }
}

export function mayNeedInstrumentation(js: string): boolean {
    return /\b(?:async|await)\b/.test(js) || mayNameService(js);
}

// Adds the instrumentation of a JavaScript file to edits, which must still be empty.
// Returns the declarations that have to precede the code.
export function instrumentAwaits(file: ts.SourceFile, edits: Edits): string {
    return mayNeedInstrumentation(file.text) ? new Instrumentation(file).run(edits) : "";
}
