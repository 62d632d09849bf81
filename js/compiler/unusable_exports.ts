// Exports that look like a handler but cannot run (js/runtime/exports.ts has the lookup). A route that calls such a module is
// rejected, so only what is certain counts: a value that the source does not reveal is left to the runtime.

import ts from "typescript";

import { isBundle } from "./bundled";
import { similarHandler } from "./handlers";
import { FUNCTIONS } from "./names";

interface Member {
    name: string;
    value: ts.Node | undefined; // undefined: unknown
    isField?: boolean; // of a class, and so only in its instances
}

const HANDLERS = [...FUNCTIONS, "fetch"];
const DEPTH_MAX = 8;
const REQUEST_PARAMETER = /^_?(req|request|ctx|context)$/;
const ASSIGNS_HANDLER = new RegExp(`\\.(${HANDLERS.join("|")})\\s*=[^=]|Object\\.(assign|definePropert)`);

const isHandler = (m: Member): boolean => HANDLERS.includes(m.name);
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

class ExportScanner {
    readonly #declared = new Map<string, ts.Node | undefined>();
    readonly #variables = new Set<string>(); // those of them that are not constants
    readonly #named: Member[] = [];
    #main: Member | undefined; // the default export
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

    run(exports: readonly string[]): string | undefined {
        const members = this.#mainMembers();
        const all = [...this.#named, ...members];
        const found = this.#wrongValue(all) ?? this.#namedFetch(members) ?? this.#misspelt(all);
        if (found !== undefined || all.some(isHandler) || exports.some((name) => name === "*" || HANDLERS.includes(name))) return found;
        const isCertain = (this.#main === undefined || this.#isComplete(this.#main.value)) && (isBundle(this.file.text) || !ASSIGNS_HANDLER.test(this.file.text));
        return isCertain ? this.#misplaced(members) : undefined;
    }
}

// Returns the first such export, as text that follows the module's name. exports has the names that the module exports.
export function unusableExport(file: ts.SourceFile, exports: readonly string[]): string | undefined {
    return new ExportScanner(file).run(exports)?.replaceAll("\0", "");
}
