// Completion of the module API in the editor. It follows declarations, calls and imports in the
// syntax tree, which needs no type checker in the browser.
import { snippetCompletion, type Completion, type CompletionContext, type CompletionResult } from '@codemirror/autocomplete';
import { ensureSyntaxTree, syntaxTree } from '@codemirror/language';
import type { EditorState } from '@codemirror/state';
import scopes, { type Member } from 'dgate-api-table';

const PARSE_MS = 1000;

type Node = ReturnType<typeof syntaxTree>['topNode'];
/** An expression's type: a scope of the table, or a function or promise that yields one. */
type Value = Partial<Pick<Member, 'type' | 'async' | 'kind'>>;
interface Source { state: EditorState; context: string }

const MAX_DEPTH = 32;
const WORD = /^[\w$]*$/;
const NOT_CODE = ['LineComment', 'BlockComment', 'String', 'TemplateString', 'RegExp', 'VariableDefinition', 'PropertyDefinition'];
const HANDLERS: Record<string, [parameters: string, doc: string]> = {
    requestModifier: ['', 'Runs first, on every request. Changes the request, or responds.'],
    fetchUpstream: ['', 'Returns the URL of the upstream.'],
    responseModifier: ['', "Changes the upstream's response."],
    requestHandler: ['', 'Responds, on routes without a service.'],
    errorHandler: [', error', 'Responds after a failure.'],
    requestFinished: [', outcome', 'Runs after the request has ended.'],
};

const membersOf = (scope: string | undefined): Member[] => (scope !== undefined && Object.hasOwn(scopes, scope) ? scopes[scope]! : []);
const memberOf = (scope: string | undefined, name: string): Value => membersOf(scope).find(m => m.name === name) ?? {};
const textOf = (s: Source, node: Node | null | undefined): string => (node ? s.state.sliceDoc(node.from, node.to) : '');
const isCallable = (v: Value): boolean => v.kind === 'method' || v.kind === 'function';
const scopeOf = (v: Value): string | undefined => (isCallable(v) || v.async ? undefined : v.type);

/** Returns the nearest declaration of a name that is visible at a node. */
function declarationOf(s: Source, name: string, at: Node): Node | undefined {
    const declaredIn = (node: Node): Node[] => {
        const found = node.getChildren('VariableDefinition');
        for (const inner of ['ParamList', 'VariableDeclaration', 'ExportDeclaration', 'ImportDeclaration', 'ImportGroup'])
            found.push(...node.getChildren(inner).flatMap(declaredIn));
        return found;
    };
    for (let node = at.parent; node !== null; node = node.parent) {
        const found = declaredIn(node).find(d => textOf(s, d) === name);
        if (found) return found;
    }
    return undefined;
}

function importedValue(s: Source, definition: Node): Value {
    const isNamed = definition.parent!.name === 'ImportGroup';
    const scope = `module:${textOf(s, (isNamed ? definition.parent!.parent! : definition.parent!).getChild('String')).slice(1, -1)}`;
    const original = definition.prevSibling?.name === 'as' ? definition.prevSibling.prevSibling : definition;
    return isNamed ? memberOf(scope, textOf(s, original)) : { type: scope };
}

/** The first parameter of a handler, and any parameter named ctx, is the context. */
function parameterValue(s: Source, definition: Node): Value {
    const fn = definition.parent!.parent!;
    const owner = textOf(s, (fn.name === 'FunctionDeclaration' ? fn : fn.parent)?.getChild('VariableDefinition'));
    const index = definition.parent!.getChildren('VariableDefinition').findIndex(d => d.from === definition.from);
    const name = textOf(s, definition);
    if (textOf(s, fn.getChild('PropertyDefinition')) === 'fetch') return { type: ['Request', undefined, 'ExecutionContext'][index] };
    if (owner === 'requestFinished' && index === 1) return { type: 'DGateOutcome' };
    return name === 'ctx' || (index === 0 && Object.hasOwn(HANDLERS, owner)) ? { type: s.context } : {};
}

function variableValue(s: Source, node: Node, depth: number): Value {
    const definition = declarationOf(s, textOf(s, node), node);
    if (definition === undefined) return textOf(s, node) === 'ctx' ? { type: s.context } : memberOf('global', textOf(s, node));
    if (definition.parent!.name.startsWith('Import')) return importedValue(s, definition);
    let next = definition.nextSibling;
    if (next?.name === 'TypeAnnotation') {
        const type = /\w+/.exec(textOf(s, next))?.[0];
        if (membersOf(type).length > 0) return { type };
        next = next.nextSibling;
    }
    if (definition.parent!.name === 'ParamList') return parameterValue(s, definition);
    return next?.name === 'Equals' ? valueOf(s, next.nextSibling, depth) : {};
}

function valueOf(s: Source, node: Node | null, depth = 0): Value {
    if (node === null || ++depth > MAX_DEPTH) return {};
    const first = (): Value => valueOf(s, node.firstChild, depth);
    const second = (): Value => valueOf(s, node.firstChild?.nextSibling ?? null, depth);
    switch (node.name) {
    case 'VariableName': return variableValue(s, node, depth);
    case 'MemberExpression': return memberOf(scopeOf(first()), textOf(s, node.getChild('PropertyName')));
    case 'CallExpression': return { ...first(), kind: undefined };
    case 'PostfixExpression': return first();
    case 'ParenthesizedExpression': return second();
    case 'AwaitExpression': return { ...second(), async: false };
    case 'NewExpression': return { type: second().type?.replace('static:', '') };
    default: return {};
    }
}

const optionOf = (m: Member): Completion => ({ label: m.name, type: m.kind, detail: m.detail, info: m.doc });
const result = (from: number, options: Completion[], validFor = WORD): CompletionResult | null => (options.length > 0 ? { from, options, validFor } : null);

/** Completes the names of DGate's modules, and the names in an import from one. */
function completeImport(c: CompletionContext): CompletionResult | null {
    const module = c.matchBefore(/\b(?:from|import)\s*["'][\w/]*/);
    if (module) {
        const names = Object.keys(scopes).filter(n => /^module:[\w/]+$/.test(n) && membersOf(n).length > 0);
        return result(module.from + module.text.search(/["']/) + 1, names.map(n => ({ label: n.slice('module:'.length), type: 'namespace' })), /^[\w/]*$/);
    }
    const from = /^[^{}]*\}\s*from\s*["']([^"']+)/.exec(c.state.sliceDoc(c.pos, c.pos + 500));
    if (from === null || !/\bimport\b[^{};]*\{[^{}]*$/.test(c.state.sliceDoc(Math.max(0, c.pos - 500), c.pos))) return null;
    const word = c.matchBefore(/[\w$]*/)!;
    return word.text || c.explicit ? result(word.from, membersOf(`module:${from[1]}`).map(optionOf)) : null;
}

/** Returns the completion source. A module's ctx has the type of its moduleApi. */
export function completeApi(typescript: boolean, api: string | undefined): (c: CompletionContext) => CompletionResult | null {
    const context = api === 'dgate2' ? 'DGateScriptContext' : 'DGateContext';
    const handlers = Object.entries(HANDLERS).map(([name, [more, info]]) => {
        const parameters = typescript ? `ctx: ${context}${more && `${more}: ${name === 'errorHandler' ? 'Error' : 'DGateOutcome'}`}` : `ctx${more}`;
        return snippetCompletion(`export function ${name}(${parameters}) {\n\t\${}\n}`, { label: name, type: 'function', detail: ' handler', info });
    });
    return c => {
        const imported = completeImport(c);
        // The editor's own tree may end before the cursor: it parses for only some milliseconds at a time.
        const node = (ensureSyntaxTree(c.state, c.state.doc.length, PARSE_MS) ?? syntaxTree(c.state)).resolveInner(c.pos, -1);
        if (imported || NOT_CODE.includes(node.name)) return imported;
        const word = c.matchBefore(/[\w$]*/)!;
        if (node.parent?.name === 'MemberExpression' && ['PropertyName', '.', '?.'].includes(node.name))
            return result(word.from, membersOf(scopeOf(valueOf({ state: c.state, context }, node.parent.firstChild))).filter(m => m.kind !== 'type').map(optionOf));
        if (word.text === '' && !c.explicit) return null;
        const startsLine = word.from === c.state.doc.lineAt(c.pos).from;
        return result(word.from, [...membersOf('global').map(optionOf), ...(startsLine ? handlers : [])]);
    };
}
