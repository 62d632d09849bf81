// Exports that look like a handler but cannot run (js/runtime/exports.ts has the lookup). A route that calls such a module is
// rejected, so only what is certain counts. What is only likely gets a warning, because the trial load may be inconclusive.

import ts from "typescript";

import { FOREIGN_HANDLER, GUARDS } from "../shared/guards";
import { isBundle } from "./bundled";
import { similarHandler } from "./handlers";
import { missingResult } from "./missing_result";
import { FUNCTIONS } from "./names";

interface Member {
    name: string;
    value: ts.Node | undefined; // undefined: unknown
    isField?: boolean; // of a class, and so only in its instances
}

export interface ExportFacts {
    unusable?: string; // why an export that looks like a handler cannot run
    doubtful?: string; // the same, if its author may have meant it so
    withoutResult?: string; // where it would fail as a guard, because it returns nothing
    guardExports?: string[]; // the exports that may hold a guard; "default" is one of them
}

const HANDLERS = [...FUNCTIONS, "fetch"];
const DEPTH_MAX = 8;
const APPLICATION = /(Hono|Router)\d*$/; // a bundler may append a number
const REQUEST_PARAMETER = /^_?(req|request|ctx|context)$/;
const ASSIGNS_HANDLER = new RegExp(`\\.(${HANDLERS.join("|")})\\s*=[^=]|Object\\.(assign|definePropert)`);

const isHandler = (m: Member): boolean => HANDLERS.includes(m.name);
const isGuard = (m: Member): boolean => GUARDS.includes(m.name) || m.name === "fetch";
const hasModifier = (node: ts.Node, kind: ts.SyntaxKind): boolean =>
    ts.canHaveModifiers(node) && ts.getModifiers(node)?.some((m) => m.kind === kind) === true;

function isFunction(node: ts.Node | undefined): node is ts.FunctionLikeDeclaration {
    return node !== undefined && (ts.isFunctionDeclaration(node) || ts.isFunctionExpression(node) || ts.isArrowFunction(node) || ts.isMethodDeclaration(node));
}

// Returns what a value is, if calling it cannot run it.
function uncallable(value: ts.Node | undefined): string | undefined {
    if (value === undefined) return undefined;
    if (isFunction(value)) return value.asteriskToken === undefined ? undefined : "a generator function";
    if (ts.isClassLike(value)) return "a class";
    if (ts.isObjectLiteralExpression(value)) return "an object";
    if (ts.isArrayLiteralExpression(value)) return "an array";
    const isBoolean = value.kind === ts.SyntaxKind.TrueKeyword || value.kind === ts.SyntaxKind.FalseKeyword;
    return isBoolean || ts.isLiteralExpression(value) || ts.isTemplateExpression(value) ? "a constant" : undefined;
}

// Returns true for the name in a statement such as app.use(...).get(...), and in its declaration or export.
function isOnlySetup(name: ts.Identifier): boolean {
    let node: ts.Node = name;
    while (ts.isPropertyAccessExpression(node.parent) && ts.isCallExpression(node.parent.parent) && node.parent.parent.expression === node.parent) node = node.parent.parent;
    if (node !== name) return ts.isExpressionStatement(node.parent) && ts.isSourceFile(node.parent.parent);
    return ts.isExportSpecifier(name.parent) ? name.parent.name.text !== "default" : ts.isVariableDeclaration(name.parent) && name.parent.name === name;
}

class ExportScanner {
    readonly #declared = new Map<string, ts.Node | undefined>();
    readonly #variables = new Set<string>(); // those of them that are not constants
    readonly #named: Member[] = [];
    #main: Member | undefined; // the default export
    #replaced: Member | undefined; // a guard that an assignment to module.exports drops
    #listener: ts.Node | undefined; // addEventListener("fetch", ...)

    constructor(private readonly file: ts.SourceFile) {
        for (const s of file.statements) this.#declare(s);
        for (const s of file.statements) this.#export(s);
    }

    #declare(s: ts.Statement): void {
        if ((ts.isFunctionDeclaration(s) || ts.isClassDeclaration(s)) && s.name !== undefined) this.#declared.set(s.name.text, s);
        if (!ts.isVariableStatement(s)) return;
        for (const d of s.declarationList.declarations) {
            if (!ts.isIdentifier(d.name)) continue;
            this.#declared.set(d.name.text, d.initializer);
            if ((s.declarationList.flags & ts.NodeFlags.Const) === 0) this.#variables.add(d.name.text);
        }
    }

    // Counts the occurrences of a name in the source that are followed by a pattern.
    #count(name: string, after = ""): number {
        return this.file.text.match(new RegExp(`(?<![\\w$])${name.replace(/[^\w]/g, "\\$&")}(?![\\w$])${after}`, "g"))?.length ?? 0;
    }

    #valueOfName(name: string, depth = 0): ts.Node | undefined {
        const isReassigned = this.#variables.has(name) && this.#count(name, "\\s*(:[^=;]*|\\|\\||&&|\\?\\?)?=[^=>]") > 1;
        return isReassigned || depth > DEPTH_MAX ? undefined : this.#valueOf(this.#declared.get(name), depth + 1);
    }

    #valueOf(node: ts.Node | undefined, depth = 0): ts.Node | undefined {
        while (node !== undefined && (ts.isParenthesizedExpression(node) || ts.isAsExpression(node) || ts.isSatisfiesExpression(node))) node = node.expression;
        return node !== undefined && ts.isIdentifier(node) ? this.#valueOfName(node.text, depth) : node;
    }

    #add(name: string, value: ts.Node | undefined): void {
        if (name === "default") this.#main = { name, value };
        else this.#named.push({ name, value });
    }

    #export(s: ts.Statement): void {
        if (ts.isExportAssignment(s)) {
            if (s.isExportEquals === true) this.#replaceExports(this.#valueOf(s.expression));
            else this.#add("default", this.#valueOf(s.expression));
        } else if (ts.isExportDeclaration(s) && !s.isTypeOnly && s.exportClause !== undefined && ts.isNamedExports(s.exportClause)) {
            for (const e of s.exportClause.elements.filter((element) => !element.isTypeOnly))
                this.#add(e.name.text, s.moduleSpecifier === undefined ? this.#valueOfName((e.propertyName ?? e.name).text) : undefined);
        } else if (ts.isExpressionStatement(s)) {
            this.#statement(s.expression);
        } else if (hasModifier(s, ts.SyntaxKind.ExportKeyword) && !hasModifier(s, ts.SyntaxKind.DeclareKeyword)) {
            if (ts.isFunctionDeclaration(s) || ts.isClassDeclaration(s)) this.#add(hasModifier(s, ts.SyntaxKind.DefaultKeyword) ? "default" : (s.name?.text ?? ""), s);
            for (const d of ts.isVariableStatement(s) ? s.declarationList.declarations : []) {
                const names = ts.isIdentifier(d.name) ? [d.name] : d.name.elements.map((e) => (ts.isBindingElement(e) ? e.name : undefined));
                for (const name of names) if (name !== undefined && ts.isIdentifier(name)) this.#add(name.text, this.#valueOfName(name.text));
            }
        }
    }

    #statement(e: ts.Expression): void {
        if (ts.isCallExpression(e) && /^((self|globalThis)\.)?addEventListener$/.test(e.expression.getText()) && !this.#declared.has("addEventListener")) {
            const [type] = e.arguments;
            if (type !== undefined && ts.isStringLiteralLike(type) && type.text === "fetch") this.#listener = e;
        }
        if (isBundle(this.file.text) || !ts.isBinaryExpression(e) || e.operatorToken.kind !== ts.SyntaxKind.EqualsToken) return;
        if (!ts.isPropertyAccessExpression(e.left)) return;
        if (e.left.getText() === "module.exports") this.#replaceExports(this.#valueOf(e.right));
        else if (/^(module\.)?exports$/.test(e.left.expression.getText())) this.#add(e.left.name.text, this.#valueOf(e.right));
    }

    // The members of a plain object are named exports. Anything else is the default export.
    #replaceExports(value: ts.Node | undefined): void {
        if (this.#isComplete(value)) this.#replaced ??= this.#named.find((m) => isGuard(m) && !this.#declared.has(m.name) && this.#count(m.name) === 1);
        if (value === undefined || !ts.isObjectLiteralExpression(value) || !this.#isComplete(value)) this.#add("default", value);
        else for (const m of this.#membersOf(value)) this.#add(m.name, m.value);
    }

    #membersOf(value: ts.Node | undefined): Member[] {
        if (value !== undefined && ts.isNewExpression(value)) return this.#membersOf(this.#classOf(value)).map((m) => ({ ...m, isField: false }));
        if (value === undefined || !(ts.isObjectLiteralExpression(value) || ts.isClassLike(value))) return [];
        return [...(ts.isClassLike(value) ? value.members : value.properties)].flatMap((m): Member[] => {
            if (m.name === undefined || !(ts.isIdentifier(m.name) || ts.isStringLiteral(m.name))) return [];
            const name = m.name.text;
            if (ts.isMethodDeclaration(m)) return [{ name, value: m }];
            if (ts.isShorthandPropertyAssignment(m)) return [{ name, value: this.#valueOfName(name) }];
            if (ts.isPropertyAssignment(m)) return [{ name, value: this.#valueOf(m.initializer) }];
            if (!ts.isPropertyDeclaration(m) || m.initializer === undefined) return [{ name, value: undefined }];
            return [{ name, value: this.#valueOf(m.initializer), isField: !hasModifier(m, ts.SyntaxKind.StaticKeyword) }];
        });
    }

    #classOf(e: ts.NewExpression): ts.Node | undefined {
        const value = this.#valueOf(e.expression);
        return value !== undefined && ts.isClassLike(value) ? value : undefined;
    }

    // Returns true if #membersOf() lists all members of the value.
    #isComplete(value: ts.Node | undefined): boolean {
        if (value === undefined) return false;
        if (ts.isNewExpression(value)) return this.#isComplete(this.#classOf(value));
        const hasName = (m: ts.NamedDeclaration): boolean => m.name !== undefined && !ts.isComputedPropertyName(m.name);
        if (ts.isObjectLiteralExpression(value)) return value.properties.every((p) => hasName(p) && p.name?.getText() !== "__proto__");
        if (ts.isClassLike(value)) return value.heritageClauses?.some((h) => h.token === ts.SyntaxKind.ExtendsKeyword) !== true && value.members.every((m) => ts.isConstructorDeclaration(m) || hasName(m));
        return isFunction(value) || uncallable(value) !== undefined;
    }

    #at(node: ts.Node | undefined, text: string): string {
        if (node === undefined || isBundle(this.file.text)) return text;
        return `(line ${this.file.getLineAndCharacterOfPosition(node.getStart()).line + 1}) ${text}`;
    }

    // The members of the default export. The errorHandler of an application belongs to the application.
    #mainMembers(): Member[] {
        const value = this.#main?.value;
        const members = this.#membersOf(value);
        const isApplication = value !== undefined && !ts.isObjectLiteralExpression(value) && (members.some((m) => m.name === "fetch") || !this.#isComplete(value));
        return members.filter((m) => !isApplication || m.name !== "errorHandler");
    }

    #wrongValue(all: Member[]): string | undefined {
        for (const { name, value, isField } of all.filter(isHandler)) {
            const what = uncallable(value);
            if (what !== undefined) return this.#at(value, `exports ${what} as ${name}, which must be a function`);
            if (isField === true && !all.some((m) => m.name === name && m.isField !== true))
                return this.#at(value, `has ${name} as a field of the exported class: make it a method, or export an instance`);
        }
        return undefined;
    }

    #namedFetch(members: Member[]): string | undefined {
        const fetch = this.#named.find((m) => m.name === "fetch");
        if (fetch === undefined || members.some((m) => m.name === "fetch") || (this.#main !== undefined && !this.#isComplete(this.#main.value))) return undefined;
        const isModule = this.#count("__esModule") > 0 || (ts.isExternalModule(this.file) && !this.file.statements.some((s) => ts.isExportAssignment(s) && s.isExportEquals === true));
        if (isModule) return this.#at(fetch.value, "exports fetch by name, which DGate does not call: write export default { fetch }, or rename it");
        const other = [...this.#named, ...members].find((m) => FUNCTIONS.includes(m.name) && m.name !== "requestFinished");
        if (other === undefined) return undefined;
        return this.#at(fetch.value, `exports fetch beside ${other.name}, where DGate does not call it: write exports.default = { fetch }, or rename it`);
    }

    // A helper with a similar name is used somewhere else in the source.
    #misspelt(all: Member[]): string | undefined {
        for (const { name, value } of all) {
            const meant = isFunction(value) && !FUNCTIONS.includes(name) ? similarHandler(name) : undefined;
            if (meant !== undefined && !all.some((m) => m.name === meant) && !this.#declared.has(meant) && !this.#isUsed(name))
                return this.#at(value, `exports ${name}, which DGate does not call: did you mean ${meant}?`);
        }
        return undefined;
    }

    #isUsed(name: string): boolean {
        const isExport = (n: ts.Node): boolean => ts.isExportSpecifier(n) || ts.isShorthandPropertyAssignment(n) || ts.isPropertyAssignment(n);
        const isAssigned = (n: ts.Node): boolean => ts.isBinaryExpression(n.parent) && n.parent.left === n;
        const visit = (node: ts.Node): boolean | undefined => {
            if (!ts.isIdentifier(node) || node.text !== name) return ts.forEachChild(node, visit);
            const { parent } = node;
            if (ts.isPropertyAccessExpression(parent)) return !isAssigned(parent);
            return !isExport(parent) && (parent as ts.NamedDeclaration).name !== node;
        };
        return visit(this.file) === true;
    }

    // For a module that certainly has no handler: the export that its author probably meant as one.
    #misplaced(members: Member[]): string | undefined {
        if (this.#listener !== undefined) return this.#at(this.#listener, 'calls addEventListener("fetch"), which DGate lacks: write export default { fetch }');
        const main = this.#main?.value;
        for (const { name, value } of [...this.#named, ...members]) {
            const inner = this.#membersOf(value).find(isHandler);
            if (inner !== undefined) return this.#at(value, `has ${inner.name} only inside ${name}, where DGate does not call it: make ${name} the default export`);
        }
        if (!isFunction(main) || !REQUEST_PARAMETER.test(main.parameters[0]?.name.getText() ?? "")) return undefined;
        return this.#at(main, "exports a function as its default, which DGate does not call: write export default { fetch }, or export it under a handler's name");
    }

    // A minified package hides the name of its router, so the variable's name and its routes count too.
    #isApplication(name: string, value: ts.Node | undefined): boolean {
        if (value === undefined || !(ts.isNewExpression(value) || ts.isCallExpression(value)) || !ts.isIdentifier(value.expression)) return false;
        return APPLICATION.test(value.expression.text) || (/^(app|router)$/.test(name) && this.#count(name, "\\.(all|use|get|post)\\(") > 0);
    }

    // An application whose name occurs only where it is set up.
    #unusedApplication(): string | undefined {
        for (const [name, value] of this.#declared) {
            const isUse = (node: ts.Node): boolean | undefined => (ts.isIdentifier(node) ? node.text === name && !isOnlySetup(node) : ts.forEachChild(node, isUse));
            if (this.#isApplication(name, value) && isUse(this.file) !== true) return this.#at(value, `never calls the application ${name}: write export default ${name}`);
        }
        return undefined;
    }

    // For a module without a guard: the export that may have been meant as one. exportFaultOf() does the same with the values.
    #inPlaceOfGuard(members: Member[]): string | undefined {
        const main = this.#main?.value;
        const isOther = (value: ts.Node | undefined): boolean => value === undefined || ![...this.#named, ...members].some((m) => isHandler(m) && m.value === value);
        if (main !== undefined && ts.isPropertyAccessExpression(main) && main.name.text === "fetch")
            return this.#at(main, "exports only the fetch function as its default, which DGate does not call: export the application itself");
        if (ASSIGNS_HANDLER.test(isBundle(this.file.text) ? "" : this.file.text.replace(/\b(this|exports)\.\w+/g, ""))) return undefined;
        if (isFunction(main) && isOther(main) && !/\.prototype\b/.test(isBundle(this.file.text) ? "" : this.file.text))
            return this.#at(main, "exports a function as its default, which DGate does not call: write export default { fetch }, or export it under a handler's name");
        if (this.#main !== undefined && !this.#isComplete(main)) return undefined;
        const assigned = main !== undefined && ts.isClassLike(main) ? [...GUARDS, "fetch"].find((name) => new RegExp(`\\bthis\\.${name}\\s*=[^=]`).test(main.getText())) : undefined;
        if (assigned !== undefined) return this.#at(main, `sets ${assigned} only in instances of the exported class: make it a method, or export an instance`);
        if (main !== undefined && ts.isNewExpression(main)) return undefined; // its constructor may add a guard
        for (const { name, value } of [...this.#named, ...members]) {
            const isCallable = uncallable(value) === undefined || (value !== undefined && ts.isArrayLiteralExpression(value));
            if (FOREIGN_HANDLER.test(name) && isCallable && isOther(value)) return this.#at(value, `exports ${name}, which is not a handler name: write export default { fetch }`);
            if (this.#isApplication(name, value)) return this.#at(value, `has fetch only inside ${name}, where DGate does not call it: make ${name} the default export`);
            const inner = this.#membersOf(value).find((m) => GUARDS.includes(m.name));
            if (inner !== undefined) return this.#at(value, `has ${inner.name} only inside ${name}, where DGate does not call it: export ${inner.name} itself`);
        }
        return undefined;
    }

    withoutResult(): string | undefined {
        const functionOf = (callee: ts.Expression): ts.FunctionLikeDeclaration | undefined => [this.#valueOf(callee)].find(isFunction);
        for (const { name, value } of [...this.#named, ...this.#mainMembers()]) {
            const end = /^(requestModifier|requestHandler|fetch)$/.test(name) && isFunction(value) ? missingResult(value, functionOf) : undefined;
            if (end !== undefined) return this.#at(end, `can end ${name} without a result, which gives 403 in a guard: return true to admit, or false to reject`);
        }
        return undefined;
    }

    doubt(exports: readonly string[]): string | undefined {
        if (this.#replaced !== undefined) return this.#at(this.#replaced.value, `loses ${this.#replaced.name} when it assigns module.exports`);
        const members = this.#mainMembers();
        const hasGuard = [...this.#named, ...members].some(isGuard) || exports.some((name) => name === "*" || GUARDS.includes(name));
        return (hasGuard ? undefined : this.#inPlaceOfGuard(members)) ?? this.#unusedApplication();
    }

    guards(exports: readonly string[]): string[] {
        const main = this.#main?.value;
        const isApplication = this.#isApplication([...this.#declared].find(([, value]) => value === main)?.[0] ?? "", main);
        const named = exports.filter((name) => GUARDS.includes(name) || (name === "fetch" && !ts.isExternalModule(this.file)));
        return isApplication || this.#mainMembers().some(isGuard) ? [...named, "default"] : named;
    }

    unusable(exports: readonly string[]): string | undefined {
        const members = this.#mainMembers();
        const all = [...this.#named, ...members];
        const found = this.#wrongValue(all) ?? this.#namedFetch(members) ?? this.#misspelt(all);
        if (found !== undefined || all.some(isHandler) || exports.some((name) => name === "*" || HANDLERS.includes(name))) return found;
        const isCertain = (this.#main === undefined || this.#isComplete(this.#main.value)) && (isBundle(this.file.text) || !ASSIGNS_HANDLER.test(this.file.text));
        return isCertain ? this.#misplaced(members) : undefined;
    }
}

// The texts follow the module's name. exports has the names that the module exports.
export function scanExports(file: ts.SourceFile, exports: readonly string[], usesMiddleware: boolean): ExportFacts {
    const scanner = new ExportScanner(file);
    const unusable = scanner.unusable(exports)?.replaceAll("\0", "");
    const doubtful = unusable === undefined ? scanner.doubt(exports)?.replaceAll("\0", "") : undefined;
    const withoutResult = scanner.withoutResult();
    const guardExports = scanner.guards(exports);
    if (usesMiddleware && exports.includes("default") && !guardExports.includes("default")) guardExports.push("default");
    return { ...(unusable !== undefined && { unusable }), ...(doubtful !== undefined && { doubtful }), ...(withoutResult !== undefined && { withoutResult }), ...(guardExports.length > 0 && { guardExports }) };
}
