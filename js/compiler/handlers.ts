// Static detection of a module's handlers, for the warnings given when a route lists the module.

import ts from "typescript";

import { isBundle } from "./bundled";
import { FUNCTIONS } from "./names";

export interface Handlers {
    // Handler names, and "fetch" for a program. Absent if they cannot be determined statically.
    handlers?: string[];
    // A name that looks like a misspelt handler, and that handler. Set only if there are no
    // handlers.
    misspelt?: [name: string, meant: string];
}

const isString = (name: string | undefined): name is string => name !== undefined;

// Returns the Levenshtein distance, or max + 1 if it exceeds max.
function editDistance(a: string, b: string, max: number): number {
    let row = Array.from({ length: b.length + 1 }, (_, i) => i);
    for (let i = 1; i <= a.length; i++) {
        const next = [i];
        for (let j = 1; j <= b.length; j++) {
            const same = (row[j - 1] as number) + (a[i - 1] === b[j - 1] ? 0 : 1);
            next.push(Math.min(same, (row[j] as number) + 1, (next[j - 1] as number) + 1));
        }
        if (Math.min(...next) > max) return max + 1;
        row = next;
    }
    return row[b.length] as number;
}

export function similarHandler(name: string): string | undefined {
    const plain = name.toLowerCase().replace(/_/g, "");
    return FUNCTIONS.find((f) => editDistance(plain, f.toLowerCase(), 2) <= 2);
}

class HandlerScanner {
    readonly #names = new Set<string>(); // exported names
    readonly #functions = new Set<string>(); // top-level function names
    readonly #values = new Map<string, ts.Expression | undefined>(); // initializers of top-level constants
    #isStatic = true;

    constructor(private readonly file: ts.SourceFile) {}

    run(exports: readonly string[]): Handlers {
        for (const s of this.file.statements) this.#declare(s);
        // A named export "fetch" of an ES module is not a program.
        const isModule = ts.isExternalModule(this.file);
        if (!isModule && exports.includes("default")) return {};
        for (const name of exports) if (name !== "default" && (name !== "fetch" || !isModule)) this.#names.add(name);
        if (this.#names.has("*")) return {};
        for (const s of this.file.statements) this.#default(s);
        if (!isBundle(this.file.text)) this.#commonJs(this.file);
        if (!this.#isStatic) return {};
        const handlers = [...FUNCTIONS, "fetch"].filter((name) => this.#names.has(name));
        const hasHandlers = handlers.length > 0;
        const found = hasHandlers ? undefined : [...this.#names, ...this.#functions].find((name) => similarHandler(name) !== undefined);
        return found === undefined ? { handlers } : { handlers, misspelt: [found, similarHandler(found) as string] };
    }

    #declare(s: ts.Statement): void {
        if (ts.isFunctionDeclaration(s) && s.name !== undefined) this.#functions.add(s.name.text);
        if (!ts.isVariableStatement(s)) return;
        const isConstant = (s.declarationList.flags & ts.NodeFlags.Const) !== 0;
        for (const d of s.declarationList.declarations)
            if (ts.isIdentifier(d.name)) this.#values.set(d.name.text, isConstant ? d.initializer : undefined);
            else if (s.modifiers !== undefined) this.#isStatic = false; // "export const { a } = b"
    }

    // Collects the members of an object that is exported as a whole.
    #members(e: ts.Expression | undefined): void {
        let value = e;
        while (value !== undefined && (ts.isParenthesizedExpression(value) || ts.isAsExpression(value) || ts.isSatisfiesExpression(value)))
            value = value.expression;
        if (value !== undefined && ts.isIdentifier(value)) {
            this.#members(this.#values.get(value.text));
            return;
        }
        if (value !== undefined && (ts.isArrowFunction(value) || ts.isFunctionExpression(value))) return;
        if (value === undefined || !ts.isObjectLiteralExpression(value)) {
            this.#isStatic = false;
            return;
        }
        for (const p of value.properties) {
            const name = p.name !== undefined && (ts.isIdentifier(p.name) || ts.isStringLiteral(p.name)) ? p.name.text : undefined;
            if (isString(name)) this.#names.add(name);
            else this.#isStatic = false;
        }
    }

    #default(s: ts.Statement): void {
        if (ts.isExportAssignment(s)) this.#members(s.expression);
        if (ts.isClassDeclaration(s) && s.modifiers?.some((m) => m.kind === ts.SyntaxKind.DefaultKeyword)) this.#isStatic = false;
        if (!ts.isExportDeclaration(s) || s.exportClause === undefined || !ts.isNamedExports(s.exportClause)) return;
        for (const e of s.exportClause.elements)
            if (e.name.text === "default") {
                const from = e.propertyName ?? e.name;
                this.#members(s.moduleSpecifier === undefined && ts.isIdentifier(from) ? from : undefined);
            }
    }

    // Recognizes exports.x = …, module.exports.x = … and module.exports = { … }.
    #commonJs(node: ts.Node): void {
        if (ts.isIdentifier(node) && (node.text === "exports" || node.text === "module")) this.#commonJsName(node);
        ts.forEachChild(node, (child) => this.#commonJs(child));
    }

    #commonJsName(node: ts.Identifier): void {
        const parent = node.parent;
        const isMember = ts.isPropertyAccessExpression(parent) && parent.name === node;
        if (isMember || (ts.isPropertyAssignment(parent) && parent.name === node)) return;
        const isObject = ts.isPropertyAccessExpression(parent);
        if (node.text === "exports" && isObject) return;
        const outer = parent.parent;
        if (!isObject || parent.name.text !== "exports") this.#isStatic = false;
        else if (ts.isBinaryExpression(outer) && outer.left === parent) this.#members(outer.right);
        else if (!ts.isPropertyAccessExpression(outer)) this.#isStatic = false;
    }
}

export function handlersOf(file: ts.SourceFile, exports: readonly string[]): Handlers {
    return new HandlerScanner(file).run(exports);
}
