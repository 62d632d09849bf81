// Source code component: loads the editor lazily and mounts it.
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Editor, Diagnostic } from './editor.js';
import { message } from './api.js';

interface Props {
    text: string;
    label: string;
    typescript: boolean;
    api?: string;
    readonly: boolean;
    problems: Diagnostic[];
    changed: (text: string) => void;
    save: () => void;
    /** Receives the editor once it has loaded. */
    ready?: (editor: Editor) => void;
}

export function Code(p: Props) {
    const host = useRef<HTMLDivElement>(null);
    const latest = useRef(p);
    const [editor, setEditor] = useState<Editor>();
    const [error, setError] = useState('');
    latest.current = p;
    useEffect(() => {
        let instance: Editor | undefined;
        let unmounted = false;
        import('./editor.js').then(({ openEditor }) => {
            if (unmounted) return;
            instance = openEditor(host.current!, {
                ...latest.current,
                changed: text => latest.current.changed(text),
                save: () => latest.current.save(),
            });
            setEditor(instance);
            latest.current.ready?.(instance);
        }, e => setError(message(e)));
        return () => {
            unmounted = true;
            instance?.close();
        };
    }, [p.typescript, p.api, p.readonly]);
    useEffect(() => editor?.show(p.problems), [editor, p.problems]);
    return <div class="editor" ref={host}>{error}</div>;
}
