// import() and import.meta. The keyword becomes the name of a function with a member "meta". The
// name has the keyword's length, so no column moves. The function needs only require().

import ts from "typescript";

import type { Edits } from "./edits";

const KEYWORD = "import";

// A module that is not an ES module is also its own default export.
const FUNCTION =
    "((r,{Object:O,Promise:P})=>O.assign(n=>P.resolve().then(()=>r(`${n}`))" +
    ".then(m=>m&&m.__esModule?m:{...m,default:m}),{meta:O.create(null)}))(require,globalThis)";

export function mayImportDynamically(js: string): boolean {
    return /\bimport\s*[(./]/.test(js);
}

// Adds the replacements to edits. Returns the declaration that has to precede the code.
export function rewriteDynamicImports(file: ts.SourceFile, edits: Edits): string {
    if (!mayImportDynamically(file.text)) return "";
    let name = "$mport";
    for (let i = 1000; file.text.includes(name); i++) name = `$i${i}`;
    let isUsed = false;
    const visit = (node: ts.Node): void => {
        const isMeta = ts.isMetaProperty(node) && node.keywordToken === ts.SyntaxKind.ImportKeyword;
        if (isMeta || node.kind === ts.SyntaxKind.ImportKeyword) {
            const start = node.getStart(file);
            edits.replace(start, start + KEYWORD.length, name);
            isUsed = true;
        }
        ts.forEachChild(node, visit);
    };
    visit(file);
    return isUsed ? `const ${name}=${FUNCTION};` : "";
}
