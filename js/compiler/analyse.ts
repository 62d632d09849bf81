// What a source imports, exports and may do, and what is refused before it runs.

import ts from "typescript";

import { Bindings, type Subject } from "./bindings";
import { READERS as READER_NAMES } from "./body_wait";
import { bundledFile, isBundle } from "./bundled";
import { escapes } from "./escapes";
import { declaredNames } from "./modules";
import { FUNCTIONS, importProblem } from "./names";
import type { Problems } from "./problems";

export interface Import {
    name: string;
    at: number;
}

export interface Facts {
    isModule: boolean;
    dgate1: boolean;
    imports: Import[];
    dynamicImports: Set<string>; // the targets of import(); "*" stands for a computed one
    exports: string[];
    functions: string[]; // top-level bindings with a recognised name
    implicit: string[]; // those of them that the source does not export
    readsRequestBody: boolean;
    readsResponseBody: boolean;
    watchesEvents: boolean;
}

export type Api = "auto" | "dgate1" | "dgate2";

const LARGE_BUNDLE = 512 * 1024;
const READERS = new Set(READER_NAMES);
const READER_USE = new RegExp(`(?:\\.(request|upstream)\\(\\)\\??\\.)?\\b(?:${READER_NAMES.join("|")})\\b`, "g");
// The other methods that need a buffered request. Two of the names are common, so they count only as calls.
const REQUEST_METHODS = /\b(?:patchJson|base64Members)\b|\.members\((?!\))|\.retry\(\)/;
const DGATE1_CALLS = new Set(["request", "response", "upstream", "route", "service", "namespace"]);
const NO_SLEEP = 'sleep() would block the worker: write "await sleep(...)"';

// Whether an expression is only the target of "=".
function isAssigned(e: ts.Expression): boolean {
    const holder = e.parent;
    return (
        ts.isBinaryExpression(holder) &&
        holder.left === e &&
        holder.operatorToken.kind === ts.SyntaxKind.EqualsToken
    );
}

function isInAsyncFunction(node: ts.Node): boolean {
    const holder = ts.findAncestor(node, ts.isFunctionLike);
    return holder !== undefined && (ts.getCombinedModifierFlags(holder as ts.Declaration) & ts.ModifierFlags.Async) !== 0;
}

// Whether callee is called, and nobody gets the promise, so that the call is meant to block as in DGate 1.
function isBlockingCall(callee: ts.Expression): boolean {
    const call = callee.parent;
    if (!ts.isCallExpression(call) || call.expression !== callee) return false;
    let holder: ts.Node = call.parent;
    while (ts.isParenthesizedExpression(holder)) holder = holder.parent;
    if (ts.isReturnStatement(holder) || ts.isArrowFunction(holder)) return !isInAsyncFunction(call);
    return !(
        ts.isAwaitExpression(holder) ||
        ts.isPropertyAccessExpression(holder) ||
        ts.isArrayLiteralExpression(holder) ||
        ts.isCallExpression(holder) ||
        ts.isVariableDeclaration(holder)
    );
}

class Analysis {
    readonly facts: Facts;
    #knownBindings: Bindings | undefined;
    readonly #isBundle: boolean;
    readonly #exports = new Set<string>();
    readonly #declared = new Set<string>(); // at the top level
    #isInPackage = false;
    readonly #dgateNames = new Set<string>(); // identifiers that hold the "dgate" module
    readonly #sleepNames = new Set<string>(); // and those that hold its sleep()
    readonly #callees: ts.Identifier[] = [];
    #readsBodyProperty: Subject[] = [];
    #namesResponseReader = false;

    constructor(
        private readonly file: ts.SourceFile,
        private readonly problems: Problems,
        private readonly api: Api,
        private readonly builtins: readonly string[],
    ) {
        this.#isBundle = isBundle(file.text);
        this.facts = {
            isModule: ts.isExternalModule(file),
            dgate1: ts.isExternalModule(file),
            imports: [],
            dynamicImports: new Set(),
            exports: [],
            functions: [],
            implicit: [],
            readsRequestBody: false,
            readsResponseBody: false,
            watchesEvents: false,
        };
    }

    get #bindings(): Bindings {
        return (this.#knownBindings ??= new Bindings(this.file));
    }

    // A large bundle is too slow to walk, so its text is searched for the readers.
    #search(): void {
        for (const s of this.file.statements) if (ts.isImportDeclaration(s) || ts.isExportDeclaration(s)) this.#visit(s);
        const { text } = this.file;
        for (const [, of] of text.matchAll(READER_USE)) this.#reads(of === undefined ? "unknown" : of === "request" ? of : "response");
        if (REQUEST_METHODS.test(text)) this.#reads("request");
        if (/\bbody\b/.test(text)) this.#readsBodyProperty.push("unknown");
    }

    run(): Facts {
        for (const s of this.file.statements) this.#topLevel(s);
        if (this.#isBundle && this.file.text.length > LARGE_BUNDLE) this.#search();
        else this.#visit(this.file);
        for (const callee of this.#callees)
            if (this.#sleepNames.has(callee.text) && isBlockingCall(callee)) this.problems.add(callee.getStart(), NO_SLEEP);
        if (this.api !== "auto") this.facts.dgate1 = this.api === "dgate1";
        if (!this.facts.dgate1) {
            this.#readsBodyProperty.forEach((s) => this.#reads(s));
            escapes(this.file, this.#bindings).forEach((s) => this.#reads(s));
        }
        // A module that watches a stream does not want it buffered on a guess.
        if (this.facts.watchesEvents) this.facts.readsResponseBody = this.#namesResponseReader;
        this.facts.implicit = this.facts.functions.filter((n) => !this.#exports.has(n));
        this.facts.functions.forEach((n) => this.#exports.add(n));
        this.facts.exports = [...this.#exports].filter((n) => !n.includes("\0")); // JSON that C reads has no NUL
        if (this.#exports.has("fetchUpstream") && this.#exports.has("fetchUpstreamUrl"))
            this.problems.add(0, "fetchUpstream and fetchUpstreamUrl name the same handler: export only one of them");
        // These handlers cannot read the request as a stream.
        if ((this.#exports.has("fetchUpstream") || this.#exports.has("fetchUpstreamUrl")) && this.file.text.includes("editJson")) this.#reads("request");
        this.#misspelt();
        return this.facts;
    }

    // Helper modules export what they like, a class ErrorHandler too, but hardly a "requesthandler" and nothing that is called.
    #misspelt(): void {
        if (FUNCTIONS.some((n) => this.#exports.has(n)) || this.#exports.has("*")) return;
        const names = FUNCTIONS.filter((n) => n !== "errorHandler");
        for (const name of this.facts.isModule ? this.#exports : [...this.#exports, ...this.#declared]) {
            const meant = names.find((n) => n.startsWith(name.charAt(0)) && n.toLowerCase() === name.toLowerCase());
            if (meant !== undefined)
                this.problems.add(0, `exports no handler; did you mean ${meant}, not ${name}?`);
        }
    }

    #reads(subject: Subject): void {
        if (subject !== "response" && subject !== "neither") this.facts.readsRequestBody = true;
        if (subject !== "request" && subject !== "neither") this.facts.readsResponseBody = true;
    }

    // A reader's name was used on e: only a certain request or upstream narrows what it reads.
    #readsBy(e: ts.Expression): void {
        const subject = this.#bindings.subject(e);
        this.#reads(subject === "neither" ? "unknown" : subject);
        this.#namesResponseReader ||= subject !== "request";
    }

    #import(specifier: ts.StringLiteralLike): void {
        const wrong = importProblem(specifier.text, this.builtins, this.#isBundle);
        if (wrong !== undefined) this.problems.add(specifier.getStart(), wrong);
        if (this.facts.imports.some((i) => i.name === specifier.text)) return;
        this.facts.imports.push({
            name: specifier.text,
            at: specifier.getStart(),
        });
    }

    #topLevel(s: ts.Statement): void {
        const exported =
            ts.canHaveModifiers(s) &&
            (ts.getModifiers(s)?.some((m) => m.kind === ts.SyntaxKind.ExportKeyword) ?? false);
        const declared = declaredNames(s);
        declared.forEach((n) => this.#declared.add(n));
        if (exported) declared.forEach((n) => this.#exports.add(n));
        // The top level of a bundle also has the functions of packages, such as Hono's errorHandler.
        this.#isInPackage = bundledFile(this.file.text.slice(s.pos, s.getStart()))?.includes("node_modules/") ?? this.#isInPackage;
        if (!this.#isBundle && !this.#isInPackage) this.facts.functions.push(...declared.filter((n) => FUNCTIONS.includes(n)));

        if (ts.isExportAssignment(s)) this.#exports.add("default");
        if (ts.isExportDeclaration(s) && s.exportClause !== undefined && !s.isTypeOnly)
            if (ts.isNamedExports(s.exportClause))
                s.exportClause.elements.forEach((e) => this.#exports.add(e.name.text));
            else this.#exports.add(s.exportClause.name.text);
        else if (ts.isExportDeclaration(s) && !s.isTypeOnly) this.#exports.add("*");
    }

    #visit(node: ts.Node): void {
        if (ts.isTypeNode(node)) return;
        if (ts.isImportDeclaration(node)) this.#importDeclaration(node);
        else if (ts.isExportDeclaration(node)) this.#exportDeclaration(node);
        else if (ts.isImportEqualsDeclaration(node)) this.#importEquals(node);
        else if (ts.isCallExpression(node)) this.#call(node);
        else if (ts.isPropertyAccessExpression(node)) this.#property(node);
        else if (ts.isElementAccessExpression(node)) this.#element(node);
        else if (ts.isIdentifier(node)) this.#identifier(node);
        else if (ts.isBindingElement(node)) this.#bindingElement(node);
        else if (ts.isStringLiteralLike(node) && READERS.has(node.text)) this.#literal(node);
        ts.forEachChild(node, (child) => this.#visit(child));
    }

    #importDeclaration(node: ts.ImportDeclaration): void {
        const clause = node.importClause;
        if (clause?.isTypeOnly === true || !ts.isStringLiteral(node.moduleSpecifier)) return;
        this.#import(node.moduleSpecifier);
        if (node.moduleSpecifier.text !== "dgate" || clause === undefined) return;
        if (clause.name !== undefined) this.#dgateNames.add(clause.name.text);
        const named = clause.namedBindings;
        if (named === undefined) return;
        if (ts.isNamespaceImport(named)) this.#dgateNames.add(named.name.text);
        else
            for (const e of named.elements)
                if ((e.propertyName ?? e.name).text === "sleep") this.#sleepNames.add(e.name.text);
    }

    #exportDeclaration(node: ts.ExportDeclaration): void {
        if (node.isTypeOnly || node.moduleSpecifier === undefined) return;
        if (ts.isStringLiteral(node.moduleSpecifier)) this.#import(node.moduleSpecifier);
    }

    #importEquals(node: ts.ImportEqualsDeclaration): void {
        const from = node.moduleReference;
        if (node.isTypeOnly || !ts.isExternalModuleReference(from)) return;
        if (!ts.isStringLiteral(from.expression)) return;
        this.#import(from.expression);
        if (from.expression.text === "dgate") this.#dgateNames.add(node.name.text);
    }

    #call(node: ts.CallExpression): void {
        const callee = node.expression;
        if (!this.#isBundle) this.#refuseEval(callee); // in a package it may never run
        if (ts.isIdentifier(callee)) this.#callees.push(callee);
        if (callee.kind === ts.SyntaxKind.ImportKeyword) {
            const [name] = node.arguments;
            this.facts.dynamicImports.add(name !== undefined && ts.isStringLiteralLike(name) ? name.text : "*");
        }
        if (ts.isPropertyAccessExpression(callee) && ts.isIdentifier(callee.expression))
            if (DGATE1_CALLS.has(callee.name.text)) this.facts.dgate1 = true;
        if (ts.isIdentifier(callee) && callee.text === "require" && !this.#bindings.isDeclared("require"))
            this.#require(node);
    }

    #require(node: ts.CallExpression): void {
        this.facts.dgate1 = true;
        const name = node.arguments[0];
        if (name === undefined || !ts.isStringLiteralLike(name)) {
            this.problems.add(node.getStart(), "require() takes one literal string, so that it can be linked");
            return;
        }
        this.#import(name);
        const holder = node.parent;
        if (name.text !== "dgate") return;
        if (ts.isPropertyAccessExpression(holder) && holder.name.text === "sleep" && isBlockingCall(holder))
            this.problems.add(holder.name.getStart(), NO_SLEEP);
        if (!ts.isVariableDeclaration(holder)) return;
        if (ts.isIdentifier(holder.name)) this.#dgateNames.add(holder.name.text);
        if (!ts.isObjectBindingPattern(holder.name)) return;
        for (const e of holder.name.elements)
            if ((e.propertyName ?? e.name).getText() === "sleep") this.#sleepNames.add(e.name.getText());
    }

    #refuseEval(callee: ts.Expression): void {
        if (!ts.isIdentifier(callee) || this.#bindings.isDeclared(callee.text)) return;
        if (callee.text === "eval") this.problems.add(callee.getStart(), "eval() is not available in modules");
    }

    #property(node: ts.PropertyAccessExpression): void {
        const name = node.name.text;
        if (READERS.has(name)) this.#readsBy(node.expression);
        if (ts.isCallExpression(node.parent) && node.parent.expression === node) this.#method(node, node.parent.arguments.length);
        if (name === "body" && !isAssigned(node)) this.#readsBodyProperty.push(this.#bodyOf(node.expression));
        if (name === "sleep" && ts.isIdentifier(node.expression) && isBlockingCall(node))
            if (this.#dgateNames.has(node.expression.text)) this.problems.add(node.name.getStart(), NO_SLEEP);
        if (this.#isBundle) return; // "exports" and "module" are those of packages
        if (node.expression.getText() === "module" && name === "exports") this.#commonJs(node);
        if (node.expression.getText() === "exports") this.#exports.add(name);
        if (node.expression.getText() === "module.exports") this.#exports.add(name);
    }

    #method(callee: ts.PropertyAccessExpression, count: number): void {
        const name = callee.name.text;
        const needsBody = name === "patchJson" || name === "base64Members" || (name === "members" && count === 1) || (name === "retry" && count === 0);
        const watches = name === "watchEvents" && count === 1;
        if (!(needsBody || watches) || this.#bindings.isOwnObject(callee.expression)) return;
        if (needsBody) this.#reads("request");
        else this.facts.watchesEvents = true;
    }

    // While responseModifiers run, ctx.response is the upstream's.
    #bodyOf(e: ts.Expression): Subject {
        const isAnswer = ts.isPropertyAccessExpression(e) && e.name.text === "response";
        return isAnswer ? "response" : this.#bindings.subject(e);
    }

    // "module.exports = { a, b: ... }"
    #commonJs(node: ts.PropertyAccessExpression): void {
        this.facts.dgate1 = true;
        const assignment = node.parent;
        if (!ts.isBinaryExpression(assignment) || assignment.left !== node) return;
        if (!ts.isObjectLiteralExpression(assignment.right)) return;
        for (const p of assignment.right.properties)
            if (p.name !== undefined && ts.isIdentifier(p.name)) this.#exports.add(p.name.text);
    }

    #element(node: ts.ElementAccessExpression): void {
        const key = node.argumentExpression;
        if (!ts.isStringLiteralLike(key)) return;
        if (READERS.has(key.text)) this.#readsBy(node.expression);
        if (key.text === "body" && !isAssigned(node)) this.#readsBodyProperty.push(this.#bindings.subject(node.expression));
    }

    // "{ body }" or "{ body: b }" of a declaration, a parameter or an assignment.
    #bindingElement(node: ts.BindingElement): void {
        if ((node.propertyName ?? node.name).getText() !== "body") return;
        const holder = node.parent.parent;
        const from = ts.isVariableDeclaration(holder) ? holder.initializer : undefined;
        this.#readsBodyProperty.push(from === undefined ? "unknown" : this.#bindings.subject(from));
    }

    #identifier(node: ts.Identifier): void {
        if (node.text === "exports" && !this.#bindings.isDeclared("exports")) this.facts.dgate1 = true;
        const isMember = ts.isPropertyAccessExpression(node.parent) && node.parent.name === node;
        if (READERS.has(node.text) && !isMember) this.#reads("unknown");
    }

    #literal(node: ts.StringLiteralLike): void {
        const isKey = ts.isElementAccessExpression(node.parent) && node.parent.argumentExpression === node;
        if (!isKey) this.#reads("unknown");
    }
}

export function analyse(file: ts.SourceFile, problems: Problems, api: Api, builtins: readonly string[]): Facts {
    return new Analysis(file, problems, api, builtins).run();
}
