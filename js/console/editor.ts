// Module editor (CodeMirror): a separate bundle, loaded when the first module is opened. The
// Content-Security-Policy forbids style elements; in a shadow root CodeMirror needs none.
import { autocompletion, closeBrackets, closeBracketsKeymap, completionKeymap } from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap, indentWithTab } from '@codemirror/commands';
import { javascript, javascriptLanguage } from '@codemirror/lang-javascript';
import { bracketMatching, HighlightStyle, indentOnInput, indentUnit, syntaxHighlighting } from '@codemirror/language';
import { lintGutter, lintKeymap, setDiagnostics } from '@codemirror/lint';
import { highlightSelectionMatches, searchKeymap } from '@codemirror/search';
import { EditorState } from '@codemirror/state';
import { drawSelection, EditorView, highlightActiveLine, highlightActiveLineGutter, highlightSpecialChars, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import { completeApi } from './completion.js';

export { TEMPLATES } from './template_sources.js';

export interface Diagnostic { line: number; column: number; text: string }
export interface Editor {
    show(problems: Diagnostic[]): void;
    goTo(diagnostic: Diagnostic): void;
    replace(text: string): void;
    close(): void;
}
export interface Options {
    text: string;
    label: string;
    typescript: boolean;
    /** The module's moduleApi. */
    api?: string;
    readonly: boolean;
    changed: (text: string) => void;
    save: () => void;
}

const colours = HighlightStyle.define([
    { tag: [tags.keyword, tags.operatorKeyword], color: 'light-dark(#8b2fa8, #d7a0ee)' },
    { tag: [tags.string, tags.special(tags.string), tags.regexp], color: 'light-dark(#9a4a00, #f0b27a)' },
    { tag: [tags.number, tags.bool, tags.null], color: 'light-dark(#1557b0, #8fbcf5)' },
    { tag: [tags.typeName, tags.className, tags.namespace], color: 'light-dark(#0f6f66, #67d3c4)' },
    { tag: [tags.function(tags.variableName), tags.function(tags.propertyName)], color: 'light-dark(#1557b0, #9cc6f7)' },
    { tag: tags.comment, color: 'var(--faint)', fontStyle: 'italic' },
    { tag: tags.invalid, color: 'var(--bad)' },
]);

const theme = EditorView.theme({
    '&': { height: '100%', color: 'var(--text)', backgroundColor: 'var(--panel)', fontSize: '13px' },
    '&.cm-focused': { outline: '2px solid var(--accent)', outlineOffset: '-2px' },
    '.cm-scroller': { fontFamily: 'var(--mono)', lineHeight: '1.55' },
    '.cm-content': { caretColor: 'var(--text)' },
    '.cm-cursor': { borderLeftColor: 'var(--text)' },
    '.cm-gutters': { backgroundColor: 'var(--panel)', color: 'var(--faint)', border: 'none' },
    '.cm-activeLine, .cm-activeLineGutter': { backgroundColor: 'color-mix(in srgb, var(--raised) 55%, transparent)' },
    '&.cm-focused > .cm-scroller > .cm-selectionLayer .cm-selectionBackground, .cm-selectionBackground': { backgroundColor: 'light-dark(#cde8e4, #24514c)' },
    '.cm-tooltip, .cm-panels': { backgroundColor: 'var(--panel)', color: 'var(--text)', border: '1px solid var(--line)' },
    '.cm-completionDetail': { fontStyle: 'normal', margin: '0', opacity: '.8' },
    '.cm-completionIcon': { display: 'none' },
    '.cm-tooltip.cm-tooltip-autocomplete > ul': { fontFamily: 'var(--mono)', maxWidth: 'min(440px, 90vw)', maxHeight: '16em' },
    '.cm-tooltip-autocomplete > ul > li[aria-selected]': { backgroundColor: 'var(--accent)', color: 'var(--on-accent)' },
});

export function openEditor(host: HTMLElement, o: Options): Editor {
    const root = host.shadowRoot ?? host.attachShadow({ mode: 'open' });
    const view = new EditorView({
        parent: root,
        root,
        state: EditorState.create({
            doc: o.text,
            extensions: [
                lineNumbers(), lintGutter(), highlightActiveLineGutter(), highlightActiveLine(), highlightSpecialChars(), history(), drawSelection(), indentOnInput(),
                indentUnit.of('    '), bracketMatching(), closeBrackets(), autocompletion(), highlightSelectionMatches(), javascript({ typescript: o.typescript }),
                javascriptLanguage.data.of({ autocomplete: completeApi(o.typescript, o.api) }),
                syntaxHighlighting(colours), theme, EditorState.readOnly.of(o.readonly), EditorView.contentAttributes.of({ 'aria-label': o.label }),
                keymap.of([
                    { key: 'Mod-s', preventDefault: true, run: () => (o.save(), true) },
                    ...closeBracketsKeymap, ...defaultKeymap, ...searchKeymap, ...historyKeymap, ...completionKeymap, ...lintKeymap, indentWithTab,
                ]),
                EditorView.updateListener.of(u => u.docChanged && o.changed(u.state.doc.toString())),
            ],
        }),
    });
    const offset = (p: Diagnostic) => {
        const line = view.state.doc.line(Math.max(1, Math.min(p.line, view.state.doc.lines)));
        return Math.min(line.from + Math.max(0, p.column - 1), line.to);
    };
    return {
        show(problems) {
            view.dispatch(setDiagnostics(view.state, problems.map(p => {
                const from = offset(p);
                const word = view.state.wordAt(from);
                return { from, to: Math.max(word?.to ?? from, from), severity: 'error' as const, message: p.text };
            })));
        },
        goTo(diagnostic) {
            const at = offset(diagnostic);
            view.dispatch({ selection: { anchor: at }, scrollIntoView: true });
            view.focus();
        },
        replace: text => view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: text } }),
        close: () => view.destroy(),
    };
}
