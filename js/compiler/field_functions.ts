// The engine names the function in a class field anew for each instance, which costs more than creating it. A function in
// an object literal gets the same name from the parser. So `f = () => {};` becomes `f = {"f":() => {}}["f"];`.

import ts from "typescript";

import type { Edits } from "./edits";

function isAnonymous(node: ts.Expression): boolean {
    return ts.isArrowFunction(node) || (ts.isFunctionExpression(node) && node.name === undefined);
}

// Must follow instrumentAwaits(), whose insertions at the end of a function belong to that function.
export function nameFieldFunctions(file: ts.SourceFile, edits: Edits): void {
    if (!/\bclass\b/.test(file.text)) return;
    const wrap = ({ name, initializer, end }: ts.PropertyDeclaration): void => {
        if (initializer === undefined || !isAnonymous(initializer) || !ts.isMemberName(name) || name.text === "__proto__") return;
        if (initializer.end === end) return; // without ";", instrumentAwaits() may have ended the field
        const key = JSON.stringify(name.text);
        edits.insert(initializer.getStart(file), `{${key}:`);
        edits.insert(initializer.end, `}[${key}]`);
    };
    const visit = (node: ts.Node): void => {
        if (ts.isPropertyDeclaration(node)) wrap(node);
        ts.forEachChild(node, visit);
    };
    visit(file);
}
