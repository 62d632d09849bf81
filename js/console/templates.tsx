// Template choice for a new module. The templates load with the editor.
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

/** Shown only while the source is an unchanged template, so that no edit is lost. */
export function TemplateSelect({ text, choose }: { text: string; choose: (text: string) => void }): JSX.Element | null {
    const [templates, setTemplates] = useState<Record<string, string>>({});
    useEffect(() => void import('./editor.js').then(editor => setTemplates(editor.TEMPLATES), () => undefined), []); // Code shows a failure
    const current = Object.keys(templates).find(title => templates[title] === text);
    if (current === undefined) return null;
    return <select class="filter" aria-label="Template" value={current} onChange={e => choose(templates[e.currentTarget.value])}>{Object.keys(templates).map(title => <option>{title}</option>)}</select>;
}
