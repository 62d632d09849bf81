// Where a source uses the names that it imports.

import ts from "typescript";

type Scope = ts.Node & { locals?: Map<string, ts.Symbol> };

// Fills in what the scopes declare. TypeScript does this before it looks at types, and exports it to its own tools only.
function bind(file: ts.SourceFile): void {
    (ts as unknown as { bindSourceFile(file: ts.SourceFile, options: ts.CompilerOptions): void }).bindSourceFile(file, {
        target: ts.ScriptTarget.ESNext,
    });
}

export function topLevelNames(file: ts.SourceFile): ReadonlyMap<string, unknown> {
    bind(file);
    return (file as Scope).locals ?? new Map<string, unknown>();
}

// An identifier that names a member, a label or the like, not a variable.
function isOnlyName(node: ts.Identifier): boolean {
    const holder = node.parent;
    if (ts.isPropertyAccessExpression(holder)) return holder.name === node;
    if (ts.isPropertyAssignment(holder) || ts.isClassElement(holder) || ts.isMethodDeclaration(holder))
        return holder.name === node;
    if (ts.isObjectLiteralElement(holder)) return holder.name === node && !ts.isShorthandPropertyAssignment(holder);
    if (ts.isBindingElement(holder)) return holder.propertyName === node;
    return ts.isLabeledStatement(holder) || ts.isBreakOrContinueStatement(holder) || ts.isMetaProperty(holder);
}

// Parameters do not see what the function's body declares.
function isSeenFrom(symbol: ts.Symbol, scope: ts.Node, from: ts.Node): boolean {
    if (!ts.isFunctionLike(scope) || !ts.isParameter(from)) return true;
    const body = (scope as ts.FunctionLikeDeclaration).body;
    const isInBody = (d: ts.Node) => body !== undefined && d.pos >= body.pos && d.end <= body.end;
    return !(symbol.declarations ?? []).every(isInBody);
}

function isDeclaredInside(node: ts.Identifier): boolean {
    const name = node.text;
    let from: ts.Node = node;
    for (let scope: Scope = node.parent; !ts.isSourceFile(scope); from = scope, scope = scope.parent) {
        const symbol = scope.locals?.get(name);
        if (symbol !== undefined && isSeenFrom(symbol, scope, from)) return true;
        if ((ts.isFunctionExpression(scope) || ts.isClassExpression(scope)) && scope.name?.text === name) return true;
    }
    return false;
}

// Calls found for each use of one of the names that means what is imported, in the order of the text.
export function eachReference(
    file: ts.SourceFile,
    names: ReadonlyMap<string, unknown>,
    found: (node: ts.Identifier) => void,
): void {
    if (names.size === 0) return;
    const uses: ts.Identifier[] = [];
    const visit = (node: ts.Node): void => {
        if (ts.isIdentifier(node)) {
            if (names.has(node.text) && !isOnlyName(node)) uses.push(node);
        } else if (!ts.isImportDeclaration(node) && !ts.isExportDeclaration(node)) {
            ts.forEachChild(node, visit);
        }
    };
    ts.forEachChild(file, visit);
    // Binding a bundle takes a third of the compiler's memory, and is needed only if a name is declared again.
    const isRedeclared = uses.some((node) => (node.parent as ts.NamedDeclaration).name === node && !ts.isShorthandPropertyAssignment(node.parent));
    if (isRedeclared) bind(file);
    for (const node of uses) if (!isRedeclared || !isDeclaredInside(node)) found(node);
}
