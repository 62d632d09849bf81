// Extracts the members of the module API from js/types, in the format of api_table.d.ts.
//     node js/console/api_table.mjs OUT
import { readFileSync, writeFileSync } from 'node:fs';
import ts from 'typescript';

const scopes = {};
const parents = [];
const oneLine = (text) => text.replace(/\/\*\*.*?\*\//gs, '').replace(/\s+/g, ' ').trim();
const hasModifier = (node, kind) => node.modifiers?.some((m) => m.kind === kind) ?? false;

function add(scope, member) {
    scopes[scope] ??= [];
    if (!scopes[scope].some((m) => m.name === member.name)) scopes[scope].push(member); // the first overload
}

// Returns the scope that a type refers to. A type literal gets a scope of its own.
function resolve(type, scope, name) {
    if (type === undefined) return {};
    if (ts.isUnionTypeNode(type)) return type.types.map((t) => resolve(t, scope, name)).find((t) => t.type) ?? {};
    if (ts.isThisTypeNode(type)) return { type: scope };
    if (ts.isImportTypeNode(type)) return { type: `module:${type.argument.literal.text}` };
    if (ts.isTypeLiteralNode(type)) {
        for (const member of type.members) addMember(`${scope}.${name}`, member);
        return { type: `${scope}.${name}` };
    }
    if (!ts.isTypeReferenceNode(type)) return {};
    const target = type.typeName.getText();
    if (target === 'Promise') return { ...resolve(type.typeArguments[0], scope, name), async: true };
    return target === 'Readonly' ? resolve(type.typeArguments[0], scope, name) : { type: target };
}

function describe(node, kind, scope, documented = node) {
    const name = node.name.getText();
    const parameters = ts.isFunctionLike(node) && !ts.isAccessor(node) ? `(${node.parameters.map((p) => p.getText()).join(', ')})` : '';
    const doc = oneLine(ts.getTextOfJSDocComment(documented.jsDoc?.at(-1)?.comment) ?? '') || undefined;
    const detail = node.type && !ts.isTypeLiteralNode(node.type) ? `${parameters}: ${node.type.getText()}` : parameters;
    return { name, kind, detail: oneLine(detail), doc, ...resolve(node.type, scope, name) };
}

function addMember(scope, node) {
    if (node.name === undefined || !ts.isIdentifier(node.name)) return;
    const kind = ts.isMethodSignature(node) || ts.isMethodDeclaration(node) ? 'method' : 'property';
    add(hasModifier(node, ts.SyntaxKind.StaticKeyword) ? `static:${scope}` : scope, describe(node, kind, scope));
}

function addStatement(scope, node, siblings) {
    const isVisible = scope === 'global' || hasModifier(node, ts.SyntaxKind.ExportKeyword);
    const name = node.name?.text;
    if (ts.isModuleDeclaration(node) && name.startsWith('dgate')) {
        for (const inner of node.body.statements) addStatement(`module:${name}`, inner, node.body.statements);
    } else if (ts.isInterfaceDeclaration(node) || ts.isClassDeclaration(node)) {
        for (const member of node.members) addMember(name, member);
        for (const clause of node.heritageClauses ?? []) parents.push(...clause.types.map((t) => [name, t.expression.getText()]));
        if (ts.isClassDeclaration(node)) add(scope, { ...describe(node, 'class', scope), type: `static:${name}` });
        else if (isVisible && scope !== 'global') add(scope, describe(node, 'type', scope));
    } else if (ts.isTypeAliasDeclaration(node) && isVisible && scope !== 'global') {
        const member = describe(node, 'type', scope);
        add(scope, { ...member, detail: '' });
        parents.push([name, member.type]);
    } else if (ts.isFunctionDeclaration(node) && isVisible) {
        add(scope, describe(node, 'function', scope));
    } else if (ts.isVariableStatement(node) && isVisible) {
        for (const d of node.declarationList.declarations) add(scope, describe(d, 'constant', scope, node));
    } else if (ts.isExportDeclaration(node)) {
        for (const e of node.exportClause?.elements ?? []) {
            const original = siblings.find((s) => ts.isFunctionDeclaration(s) && s.name.text === e.propertyName?.text);
            if (original) add(scope, { ...describe(original, 'function', scope), name: e.name.text });
        }
    }
}

for (const file of ['dgate.d.ts', 'web.d.ts', 'imports.d.ts']) {
    const text = readFileSync(new URL(`../types/${file}`, import.meta.url), 'utf8');
    const { statements } = ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true);
    for (const statement of statements) addStatement('global', statement, statements);
}
for (const [name, parent] of parents) for (const member of scopes[parent] ?? []) add(name, member);
writeFileSync(process.argv[2], JSON.stringify(scopes));
