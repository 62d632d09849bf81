// TypeScript, and JavaScript that the engine does not know yet, through TypeScript's own emitter. Nothing is checked.

import ts from "typescript";

import { instrumentAwaits, mayNeedInstrumentation } from "./awaits";
import { mayImportDynamically, rewriteDynamicImports } from "./dynamic_imports";
import { Edits } from "./edits";
import type { Emitted } from "./modules";
import { exportTail } from "./names";
import { shiftMappings } from "./shifted_mappings";

export interface Dialect {
    isJavaScript: boolean;
    standardDecorators: boolean;
}

function options(dialect: Dialect): ts.CompilerOptions {
    return {
        target: ts.ScriptTarget.ES2022,
        module: ts.ModuleKind.CommonJS,
        allowJs: true,
        alwaysStrict: true,
        esModuleInterop: true,
        experimentalDecorators: !dialect.standardDecorators,
        isolatedModules: true,
        moduleDetection: ts.ModuleDetectionKind.Legacy,
        newLine: ts.NewLineKind.LineFeed,
        noCheck: true,
        noLib: true,
        noResolve: true,
        outDir: "/out",
        removeComments: true,
        sourceMap: true,
        types: [],
        useDefineForClassFields: dialect.isJavaScript,
    };
}

function createHost(file: ts.SourceFile, write: (name: string, text: string) => void): ts.CompilerHost {
    return {
        fileExists: (name) => name === file.fileName,
        getCanonicalFileName: (name) => name,
        getCurrentDirectory: () => "/",
        getDefaultLibFileName: () => "/lib.d.ts",
        getDirectories: () => [],
        getNewLine: () => "\n",
        getSourceFile: (name) => (name === file.fileName ? file : undefined),
        readFile: () => undefined,
        useCaseSensitiveFileNames: () => true,
        writeFile: write,
    };
}

// With the checker's errors, for a source that the engine refuses: they say more, and where.
export function checkedProgram(file: ts.SourceFile, dialect: Dialect): ts.Program {
    const host = createHost(file, () => undefined);
    return ts.createProgram([file.fileName], { ...options(dialect), noCheck: false }, host);
}

// What the output requires; the emitter escapes characters of names.
function requiredNames(js: string): Set<string> {
    const names = new Set<string>();
    const scanner = ts.createScanner(ts.ScriptTarget.ESNext, true);
    for (const call of js.matchAll(/\brequire\(\s*(?=["'`])/g)) {
        scanner.setText(js, call.index + call[0].length);
        scanner.scan();
        names.add(scanner.getTokenValue());
    }
    return names;
}

// After the emitter, which makes "await" of "await using".
function instrumented(js: string, map: string, waits: boolean): { js: string; map: string } {
    if (!mayNeedInstrumentation(js) && !mayImportDynamically(js)) return { js, map };
    // Outside of ES modules the parser takes a top-level "await (x)" for a call.
    const marker = waits ? "\nexport {};" : "";
    const options = { languageVersion: ts.ScriptTarget.ESNext, jsDocParsingMode: ts.JSDocParsingMode.ParseNone };
    const file = ts.createSourceFile("/emitted.js", js + marker, options, false, ts.ScriptKind.JS);
    const edits = new Edits(file);
    const hooks = instrumentAwaits(file, edits) + rewriteDynamicImports(file, edits);
    if (hooks === "") return { js, map };
    const { text, shifts } = edits.apply(`"use strict";${hooks}`);
    return { js: text.slice(0, text.length - marker.length), map: shiftMappings(map, shifts) };
}

// waits: it has "await" outside of functions.
export function emitLowered(
    file: ts.SourceFile,
    dialect: Dialect,
    functions: readonly string[],
    imports: readonly string[],
    waits: boolean,
): Emitted {
    let js = "";
    let map = "";
    const host = createHost(file, (name, text) => {
        if (name.endsWith(".map")) map = text;
        else js = text;
    });
    ts.createProgram([file.fileName], options(dialect), host).emit(file);
    js = js.replace(/\n?\/\/# sourceMappingURL=.*\s*$/, "\n").replace(/^#!/, "//");
    js += exportTail(functions);
    const required = requiredNames(js);
    const dropped = new Set(imports.filter((name) => !required.has(name)));
    return { ...instrumented(js, (JSON.parse(map) as { mappings: string }).mappings, waits), dropped };
}
