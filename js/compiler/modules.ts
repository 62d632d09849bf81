// JavaScript as it was written, for the engine: what imports and exports is rewritten in place to CommonJS, nothing else is
// touched. Exports are getters, so that importers see what a variable is now; a module's imports run before its code.

import ts from "typescript";

import { instrumentAwaits } from "./awaits";
import { rewriteDynamicImports } from "./dynamic_imports";
import { Edits } from "./edits";
import { nameFieldFunctions } from "./field_functions";
import { exportTail } from "./names";
import type { Problems } from "./problems";
import { eachReference, topLevelNames } from "./references";

export interface Emitted {
    js: string;
    map: string;
    dropped: Set<string>; // modules that are imported for types only
}

// What the function around a module's code declares, and the global that is used before that code.
const OUTER = new Set(["exports", "require", "module", "console", "Object"]);

const ES_MODULE = 'Object.defineProperty(EXPORTS,"__esModule",{value:true});';
const EXPORT =
    "for(const[KEY,MADE]of Object.entries(GETTERS))Object.defineProperty(EXPORTS,KEY,{enumerable:true,configurable:true,get:MADE});";
// Of a module that is no ES module: what it exports is its default export, too.
const DEFAULT = "const NAME=m=>m&&m.__esModule?m:{default:m};";
const NAMESPACE =
    "const NAME=m=>{if(m&&m.__esModule)return m;const o={};if(m!=null)for(const k of Object.getOwnPropertyNames(m))" +
    'if(k!=="default")Object.defineProperty(o,k,{enumerable:true,get:()=>m[k]});o.default=m;return o};';
const EXPORT_ALL =
    'for(const k of Object.keys(FROM))if(k!=="default"&&!Object.hasOwn(EXPORTS,k))' +
    "Object.defineProperty(EXPORTS,k,{enumerable:true,configurable:true,get:()=>FROM[k]});";

function boundNames(name: ts.BindingName): string[] {
    if (ts.isIdentifier(name)) return [name.text];
    return name.elements.flatMap((e) => (ts.isOmittedExpression(e) ? [] : boundNames(e.name)));
}

// What a statement at the top declares for its whole block.
export function declaredNames(s: ts.Statement): string[] {
    if (ts.isVariableStatement(s)) return s.declarationList.declarations.flatMap((d) => boundNames(d.name));
    if (ts.isFunctionDeclaration(s) || ts.isClassDeclaration(s)) return s.name === undefined ? [] : [s.name.text];
    return [];
}

// Whether a node begins a statement that follows another one, whose end a line break may have been: "a = b\nf()".
function beginsLine(node: ts.Node, file: ts.SourceFile): boolean {
    const start = node.getStart(file);
    let holder = node.parent;
    while (!ts.isStatement(holder) && !ts.isSourceFile(holder) && holder.getStart(file) === start) holder = holder.parent;
    if (!ts.isExpressionStatement(holder) || holder.getStart(file) !== start) return false;
    return ts.isSourceFile(holder.parent) || ts.isBlock(holder.parent) || ts.isCaseOrDefaultClause(holder.parent);
}

class Rewriting {
    readonly #edits: Edits;
    readonly #prefix: string;
    readonly #exported = new Set<string>();
    readonly #getters: string[] = [];
    readonly #requires: { specifier: ts.StringLiteral; name: string; from: ts.Node }[] = [];
    readonly #made: { of: string; text: string }[] = []; // declarations that need what was required under a name
    readonly #copied: string[] = []; // "export *"
    readonly #named: string[] = [];
    readonly #imported = new Map<string, { value: string; from: ts.Node }>();
    readonly #used = new Set<ts.Node>(); // import declarations
    readonly #wanted: { of: string; name: string; local?: string }[] = []; // what modules have to export
    readonly #referenced = new Set<string>(); // imported names that are used
    #declared: Set<string> | undefined;
    #names = 0;
    #default: string | undefined;
    #namespace: string | undefined;

    constructor(
        private readonly file: ts.SourceFile,
        private readonly problems: Problems,
        private readonly keepsUnused: boolean,
        edits: Edits,
    ) {
        this.#edits = edits;
        let prefix = "$m";
        while (file.text.includes(prefix)) prefix += "$";
        this.#prefix = prefix;
    }

    #name(): string {
        return `${this.#prefix}${this.#names++}`;
    }

    #require(specifier: ts.Expression, from: ts.Node): string {
        const name = this.#name();
        this.#requires.push({ specifier: specifier as ts.StringLiteral, name, from });
        return name;
    }

    // The ES module's default export, or all that another one exports.
    #defaultOf(required: string): string {
        this.#default ??= this.#name();
        const name = this.#name();
        this.#made.push({ of: required, text: `const ${name}=${this.#default}(${required});` });
        return `${name}.default`;
    }

    #namespaceOf(required: string): string {
        this.#namespace ??= this.#name();
        const name = this.#name();
        this.#made.push({ of: required, text: `const ${name}=${this.#namespace}(${required});` });
        return name;
    }

    #member(required: string, name: string): string {
        return name === "default" ? this.#defaultOf(required) : `${required}[${JSON.stringify(name)}]`;
    }

    #twice(name: ts.Node & { text: string }, what: string): void {
        this.problems.add(name.getStart(), `"${name.text}" is ${what} twice`);
    }

    #export(name: string, value: string): void {
        this.#exported.add(name);
        this.#getters.push(`[${JSON.stringify(name)}]:()=>${value}`);
    }

    #import(s: ts.ImportDeclaration): void {
        this.#edits.replace(s.getStart(), s.end, ";");
        const clause = s.importClause;
        const required = this.#require(s.moduleSpecifier, s);
        if (clause === undefined) this.#used.add(s);
        const set = (name: ts.Identifier, value: string, exported?: string) => {
            if (this.#imported.has(name.text)) this.#twice(name, "declared");
            if (exported !== undefined) this.#wanted.push({ of: required, name: exported, local: name.text });
            this.#imported.set(name.text, { value, from: s });
        };
        if (clause?.name !== undefined) set(clause.name, this.#defaultOf(required), "default");
        const named = clause?.namedBindings;
        if (named === undefined) return;
        if (ts.isNamespaceImport(named)) set(named.name, this.#namespaceOf(required));
        else
            for (const e of named.elements) {
                const exported = (e.propertyName ?? e.name).text;
                set(e.name, this.#member(required, exported), exported);
            }
    }

    #exportFrom(s: ts.ExportDeclaration, specifier: ts.Expression): void {
        const required = this.#require(specifier, s);
        const clause = s.exportClause;
        this.#used.add(s);
        if (clause === undefined) this.#copied.push(required);
        else if (ts.isNamespaceExport(clause)) this.#export(clause.name.text, this.#namespaceOf(required));
        else
            for (const e of clause.elements) {
                const name = (e.propertyName ?? e.name).text;
                if (this.keepsUnused) this.#wanted.push({ of: required, name }); // else it may be a type
                this.#export(e.name.text, this.#member(required, name));
            }
    }

    #exportNames(clause: ts.NamedExports): void {
        for (const e of clause.elements) {
            const local = (e.propertyName ?? e.name).text;
            const imported = this.#imported.get(local);
            if (this.#exported.has(e.name.text)) this.#twice(e.name, "exported");
            if (imported === undefined && !this.#declares(local))
                this.problems.add(e.getStart(), `"${local}" is exported, but is not declared in the module`);
            if (imported !== undefined) {
                this.#used.add(imported.from);
                if (this.keepsUnused) this.#referenced.add(local); // else it may be a type
            }
            this.#export(e.name.text, imported?.value ?? local);
        }
    }

    #exportDeclaration(s: ts.ExportDeclaration): void {
        this.#edits.replace(s.getStart(), s.end, ";");
        if (s.moduleSpecifier !== undefined) this.#exportFrom(s, s.moduleSpecifier);
        else if (s.exportClause !== undefined) this.#exportNames(s.exportClause as ts.NamedExports);
    }

    #declares(name: string): boolean {
        this.#declared ??= new Set(this.file.statements.flatMap(declaredNames));
        return this.#declared.has(name) || topLevelNames(this.file).has(name);
    }

    // "export default EXPRESSION": a function without a name gets that of the member.
    #exportExpression(s: ts.ExportAssignment): void {
        const name = this.#name();
        this.#export("default", name);
        this.#edits.replace(s.getStart(), s.expression.getFullStart(), `const ${name}={default:`);
        this.#edits.insert(s.expression.end, "}.default");
        if (this.file.text[s.end - 1] !== ";") this.#edits.insert(s.end, ";");
    }

    // "export default function () {}", which is hoisted, and "export default class {}".
    #exportUnnamed(s: ts.FunctionDeclaration | ts.ClassDeclaration, from: number): void {
        const name = this.#name();
        this.#export("default", name);
        if (ts.isFunctionDeclaration(s)) {
            const keyword = s.getChildren(this.file).find((c) => c.kind === ts.SyntaxKind.FunctionKeyword) as ts.Node;
            this.#edits.insert(s.asteriskToken?.end ?? keyword.end, ` ${name}`);
            this.#named.push(`Object.defineProperty(${name},"name",{value:"default",configurable:true});`);
            return;
        }
        this.#edits.insert(from, `const ${name}={default:`);
        this.#edits.insert(s.end, "}.default;");
    }

    #declaration(s: ts.Statement): void {
        const modifiers = ts.canHaveModifiers(s) ? (ts.getModifiers(s) ?? []) : [];
        const exported = modifiers.find((m) => m.kind === ts.SyntaxKind.ExportKeyword);
        if (exported === undefined) return;
        const isDefault = modifiers.find((m) => m.kind === ts.SyntaxKind.DefaultKeyword);
        const end = (isDefault ?? exported).end;
        this.#edits.remove(exported.getStart(), end);
        const names = declaredNames(s);
        if (isDefault === undefined) names.forEach((n) => this.#export(n, n));
        else if (names[0] !== undefined) this.#export("default", names[0]);
        else this.#exportUnnamed(s as ts.FunctionDeclaration | ts.ClassDeclaration, end);
    }

    #reference(node: ts.Identifier): void {
        const { value, from } = this.#imported.get(node.text) as { value: string; from: ts.Node };
        const holder = node.parent;
        this.#used.add(from);
        this.#referenced.add(node.text);
        if (ts.isShorthandPropertyAssignment(holder) && holder.name === node) this.#edits.insert(node.end, `:${value}`);
        else {
            const isCalled =
                (ts.isCallExpression(holder) && holder.expression === node) ||
                (ts.isTaggedTemplateExpression(holder) && holder.tag === node);
            // A call must not have the module as its "this", nor go on with the line before.
            const called = () => `${beginsLine(node, this.file) ? ";" : ""}(0,${value})`;
            this.#edits.replace(node.getStart(), node.end, isCalled ? called() : value);
        }
    }

    #isKept(from: ts.Node): boolean {
        return this.keepsUnused || this.#used.has(from);
    }

    // The module, and what it has to export (js/runtime/route_modules.ts).
    #required(name: string, specifier: string): string {
        const wanted = this.#wanted.filter((w) => w.of === name && (w.local === undefined || this.#referenced.has(w.local)));
        const names = wanted.length > 0 ? `,${JSON.stringify([...new Set(wanted.map((w) => w.name))])}` : "";
        return `${JSON.stringify(specifier)}${names}`;
    }

    // Before the module's own code, on its first line.
    #head(exports: string, require: string, object: string): string {
        const own = (text: string) => text.replaceAll("EXPORTS", exports).replaceAll("Object.", `${object}.`);
        const required = this.#requires.filter((r) => this.#isKept(r.from));
        const kept = new Set(required.map((r) => r.name));
        return [
            own(ES_MODULE),
            this.#getters.length === 0
                ? ""
                : own(EXPORT)
                      .replaceAll("KEY", this.#name()) // no name that a getter means
                      .replaceAll("MADE", this.#name())
                      .replace("GETTERS", () => `{${this.#getters.join(",")}}`),
            this.#default === undefined ? "" : own(DEFAULT).replace("NAME", this.#default),
            this.#namespace === undefined ? "" : own(NAMESPACE).replace("NAME", this.#namespace),
            ...this.#named.map(own),
            ...required.map((r) => `const ${r.name}=${require}(${this.#required(r.name, r.specifier.text)});`),
            ...this.#made.filter((m) => kept.has(m.of)).map((m) => m.text),
            ...this.#copied.map((from) => own(EXPORT_ALL).replaceAll("FROM", from)),
        ].join("");
    }

    // functions: names that are exported though no export names them.
    run(functions: readonly string[]): { head: string; tail: string; dropped: Set<string> } {
        const { statements } = this.file;
        for (const s of statements) if (ts.isImportDeclaration(s)) this.#import(s);
        for (const s of statements) {
            if (ts.isExportDeclaration(s)) this.#exportDeclaration(s);
            else if (ts.isExportAssignment(s)) this.#exportExpression(s);
            else this.#declaration(s);
        }
        for (const s of statements)
            for (const n of declaredNames(s)) if (this.#imported.has(n)) this.problems.add(s.getStart(), `"${n}" is both imported and declared`);
        for (const f of functions) if (!this.#exported.has(f)) this.#export(f, `typeof ${f}==="function"?${f}:undefined`);
        eachReference(this.file, this.#imported, (node) => this.#reference(node));
        const dropped = new Set(this.#requires.filter((r) => !this.#isKept(r.from)).map((r) => r.specifier.text));
        for (const r of this.#requires) if (this.#isKept(r.from)) dropped.delete(r.specifier.text);
        if (!statements.some((s) => declaredNames(s).some((n) => OUTER.has(n))))
            return { head: this.#head("exports", "require", "Object"), tail: "", dropped };
        // In a block its names are its own.
        const [exports, require, object] = [this.#name(), this.#name(), this.#name()];
        const head = `const ${exports}=exports,${require}=require,${object}=globalThis.Object;{${this.#head(exports, require, object)}`;
        return { head, tail: "}\n", dropped };
    }
}

// functions: the module's top-level bindings with names that DGate calls. keepsUnused: also imports of which nothing is used
// run, as JavaScript has it; in TypeScript they may be of types.
export function emitJavaScript(
    file: ts.SourceFile,
    problems: Problems,
    functions: readonly string[],
    keepsUnused: boolean,
): Emitted {
    const edits = new Edits(file);
    const hooks = instrumentAwaits(file, edits) + rewriteDynamicImports(file, edits);
    nameFieldFunctions(file, edits);
    const { head, tail, dropped } = ts.isExternalModule(file)
        ? new Rewriting(file, problems, keepsUnused, edits).run(functions)
        : { head: "", tail: exportTail(functions), dropped: new Set<string>() };
    if (file.text.startsWith("#!")) edits.replace(0, 2, "//");
    const { text, shifts } = edits.apply(`"use strict";${hooks}${head}`);
    return { js: `${text}\n${tail}`, map: `=${shifts}`, dropped };
}
