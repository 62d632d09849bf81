// One module: TypeScript or JavaScript in, CommonJS for JavaScriptCore out.

import ts from "typescript";

import { originalPosition } from "../shared/mappings";
import { analyse, type Api } from "./analyse";
import { bodyFlags, type BodyFlags } from "./body_wait";
import { takeSourceMap } from "./bundled";
import { standardDecorators } from "./decorators";
import { parserErrors, syntaxErrors } from "./diagnostics";
import { eraseTypes } from "./erase";
import { errorFormatsOf } from "./error_formats";
import { exportedNames, importedNames, usesMiddleware } from "./linkage";
import { checkedProgram, emitLowered, type Dialect } from "./lowering";
import { emitJavaScript, type Emitted } from "./modules";
import { handlersOf, type Handlers } from "./handlers";
import { implicitTail } from "./names";
import { optionsSchemaOf } from "./options_schema";
import { checkPatterns } from "./patterns";
import { Problems, type Problem } from "./problems";
import { survey, type Survey } from "./survey";
import { syntaxError } from "./syntax";
import { scanExports, type ExportFacts } from "./unusable_exports";

export interface CompileRequest {
    name: string;
    type: "typescript" | "javascript";
    api?: Api;
    source: string;
    builtins?: string[]; // modules that can be imported beside those of the runtime library
    wasm?: string[]; // the imports that are WebAssembly files of the source
}

// Raised when stored modules need what a new compiler emits. src/script/compiler/compiler.h has the same list.
const enum Generation {
    Unversioned,
    AsyncContext,
    NamedReaders,
}

export interface Compiled extends Handlers, ExportFacts, BodyFlags {
    generation: Generation;
    js: string;
    map: string;
    exports: string[];
    imports: string[];
    importPositions: [line: number, column: number][];
    flavour: Exclude<Api, "auto">;
    waits: boolean; // "await" outside of functions
    mayUseFunction: true;
    readsRequestBody: boolean;
    readsResponseBody: boolean;
    watchesEvents?: true;
    middleware?: true;
    errorFormats?: unknown[];
    optionsSchema?: object;
    dynamicImports?: string[];
    importedNames?: string[][]; // for each of imports
    exportedNames?: string[];
}

export type CompileResult = { ok: true; compiled: Compiled } | { ok: false; problems: Problem[] };

const NAMES: Partial<Record<ts.ScriptKind, string>> = {
    [ts.ScriptKind.JS]: "/module.js",
    [ts.ScriptKind.TS]: "/module.ts",
    [ts.ScriptKind.TSX]: "/module.tsx",
};

const JSX = "JSX is not JavaScript: compile it before the upload, for example with esbuild --jsx=automatic --bundle";
const RETURN = "return outside a function: top-level code runs once, when the module is loaded";

function parse(source: string, kind: ts.ScriptKind): ts.SourceFile {
    const name = NAMES[kind] as string;
    // The engine runs the newest regular expressions whatever the target is.
    const target = { languageVersion: ts.ScriptTarget.ESNext, jsDocParsingMode: ts.JSDocParsingMode.ParseNone };
    return ts.createSourceFile(name, source, target, true, kind);
}

// What the parser said, which TypeScript shows to its own tools only.
function errorsOf(file: ts.SourceFile): readonly ts.Diagnostic[] {
    return (file as unknown as { parseDiagnostics: ts.Diagnostic[] }).parseDiagnostics;
}

function addDiagnostics(problems: Problems, diagnostics: readonly ts.Diagnostic[]): void {
    for (const d of diagnostics) {
        if (d.category !== ts.DiagnosticCategory.Error) continue;
        problems.add(d.start ?? 0, ts.flattenDiagnosticMessageText(d.messageText, " "));
    }
}

class Compilation {
    readonly #file: ts.SourceFile;
    readonly #problems: Problems;
    readonly #survey: Survey;
    readonly #dialect: Dialect;
    readonly #files: string; // that it was bundled from
    #accepted = false; // by the engine

    constructor(private readonly request: CompileRequest) {
        const { source, files } = takeSourceMap(request.source);
        this.#files = files;
        const isJavaScript = request.type === "javascript";
        let file = parse(source, isJavaScript ? ts.ScriptKind.JS : ts.ScriptKind.TS);
        this.#survey = survey(file);
        if (this.#survey.types === undefined && this.#survey.compares) file = parse(source, ts.ScriptKind.JS);
        this.#file = file;
        this.#problems = new Problems(file);
        this.#dialect = {
            isJavaScript: isJavaScript || this.#survey.types === undefined,
            standardDecorators: standardDecorators(file),
        };
    }

    #refused(): CompileResult {
        const located = (p: Problem): Problem => ({ ...p, ...originalPosition(`=${this.#files}`, p.line, p.column) });
        return { ok: false, problems: this.#problems.list().map(located) };
    }

    // What TypeScript reads as JSX in files of that kind only.
    #jsx(): ts.Node | undefined {
        if (!/<[\w$.:-]*(?:\s[^<]*)?>/.test(this.#file.text)) return undefined;
        return survey(parse(this.#file.text, ts.ScriptKind.TSX)).jsx;
    }

    #parsed(): boolean {
        const nul = this.#file.text.indexOf("\0"); // which the JSON of an answer may not hold
        if (nul >= 0) {
            this.#problems.add(nul, "a NUL character (U+0000) is not allowed in a source; in a string, write \\0 instead");
            return false;
        }
        const parseDiagnostics = errorsOf(this.#file);
        const jsx = this.#survey.jsx ?? (parseDiagnostics.length > 0 ? this.#jsx() : undefined);
        if (jsx !== undefined) {
            this.#problems.add(jsx.getStart(), JSX);
            return false;
        }
        const hasTypes = this.request.type === "javascript" && this.#survey.types !== undefined;
        if (parseDiagnostics.length > 0 || hasTypes)
            addDiagnostics(this.#problems, parserErrors(checkedProgram(this.#file, this.#dialect).getSyntacticDiagnostics(this.#file)));
        return this.#problems.none();
    }

    // What has no more than types to it is JavaScript without them; anything unclear is left to TypeScript's emitter.
    #withoutTypes(functions: string[]): Emitted | undefined {
        const text = eraseTypes(this.#file);
        if (text === undefined) return undefined;
        const file = parse(text, ts.ScriptKind.JS);
        if (errorsOf(file).length > 0) return undefined;
        const problems = new Problems(file);
        const emitted = emitJavaScript(file, problems, functions, false);
        if (!problems.none() || syntaxError(emitted.js, "=", this.#survey.waits) !== undefined) return undefined;
        this.#accepted = true;
        return { ...emitted, map: emitted.map + this.#files };
    }

    #emit(functions: string[], imports: string[]): Emitted {
        if (this.#survey.types !== undefined || this.#survey.isLowered) {
            const emitted = this.#survey.isLowered ? undefined : this.#withoutTypes(functions);
            return emitted ?? emitLowered(this.#file, this.#dialect, functions, imports, this.#survey.waits);
        }
        const emitted = emitJavaScript(this.#file, this.#problems, functions, this.request.type === "javascript");
        return { ...emitted, map: emitted.map + this.#files };
    }

    // The engine has the last word on what it is to run. TypeScript may say better what is wrong.
    #runs(emitted: Emitted): boolean {
        if (this.#accepted) return true;
        const wrong = syntaxError(emitted.js, emitted.map.split("\n", 1)[0] as string, this.#survey.waits);
        if (wrong === undefined) return true;
        const errors = syntaxErrors(checkedProgram(this.#file, this.#dialect).getSemanticDiagnostics(this.#file));
        addDiagnostics(this.#problems, checkPatterns(this.#file, errors, this.#problems));
        if (this.#problems.none()) this.#problems.addAt(wrong.line, wrong.column, wrong.text);
        return false;
    }

    run(): CompileResult {
        if (!this.#parsed()) return this.#refused();
        if (this.#survey.returns !== undefined) this.#problems.add(this.#survey.returns.getStart(), RETURN);
        const { api, builtins } = this.request;
        const facts = analyse(this.#file, this.#problems, api ?? "auto", builtins ?? []);
        const errorFormats = errorFormatsOf(this.#file, facts.exports, this.#problems);
        const optionsSchema = optionsSchemaOf(this.#file, facts.exports, this.#problems);
        if (!this.#problems.none()) return this.#refused();
        const emitted = this.#emit(
            facts.functions,
            facts.imports.map((i) => i.name),
        );
        if (!this.#problems.none() || !this.#runs(emitted)) return this.#refused();

        const imports = facts.imports.filter((i) => !emitted.dropped.has(i.name) && !this.request.wasm?.includes(i.name));
        const imported = importedNames(this.#file, imports.map((i) => i.name));
        const exported = exportedNames(this.#file, facts.implicit);
        const middleware = usesMiddleware(this.#file);
        return {
            ok: true,
            compiled: {
                generation: Generation.NamedReaders,
                js: emitted.js + implicitTail(/\bdefault\b/.test(this.#file.text) ? facts.implicit : []),
                map: emitted.map,
                exports: facts.exports,
                ...handlersOf(this.#file, facts.exports),
                imports: imports.map((i) => i.name),
                importPositions: imports.map((i) => this.#problems.position(i.at)),
                flavour: facts.dgate1 ? "dgate1" : "dgate2",
                waits: this.#survey.waits,
                mayUseFunction: true,
                readsRequestBody: facts.readsRequestBody,
                readsResponseBody: facts.readsResponseBody,
                ...bodyFlags(this.#file, this.#files, facts),
                ...(facts.watchesEvents && { watchesEvents: true }),
                ...(errorFormats !== undefined && { errorFormats }),
                ...(optionsSchema !== undefined && { optionsSchema }),
                ...(facts.dynamicImports.size > 0 && { dynamicImports: [...facts.dynamicImports] }),
                ...(imported !== undefined && { importedNames: imported }),
                ...(exported !== undefined && { exportedNames: exported }),
                ...(middleware && { middleware }),
                ...scanExports(this.#file, facts.exports, middleware),
            },
        };
    }
}

export function compile(request: CompileRequest): CompileResult {
    return new Compilation(request).run();
}
