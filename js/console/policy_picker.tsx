// Policy picker: a dialog that lists the policies by category, with a search.
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { CATEGORIES, type Choice } from './policies.js';

interface Props {
    choices: Choice[];
    isAdded: (id: string) => boolean;
    /** Receives undefined if the user cancels. */
    onClose: (id?: string) => void;
}

export function PolicyPicker({ choices, isAdded, onClose }: Props): JSX.Element {
    const box = useRef<HTMLDialogElement>(null);
    const [text, setText] = useState('');
    useEffect(() => box.current?.showModal(), []);
    const words = text.toLowerCase().split(/\s+/);
    const matches = (about: string): boolean => words.every(w => about.toLowerCase().includes(w));
    const found = choices.filter(c => matches(`${c.id} ${c.title} ${c.description}`));
    const onKey = (event: KeyboardEvent): void => {
        if (event.key !== 'Enter') return;
        event.preventDefault(); // the dialog is inside a form
        const open = found.filter(c => !isAdded(c.id));
        const best = open.find(c => matches(c.title)) ?? open[0];
        if (best && text !== '') box.current?.close(best.id);
    };
    return (
        <dialog ref={box} class="picker" aria-label="Add a policy" onClose={() => onClose(box.current?.returnValue || undefined)}>
            <div class="sub">
                <h2>Add a policy</h2>
                <button type="button" class="plain" onClick={() => box.current?.close()}>Cancel</button>
            </div>
            <input type="search" autoFocus placeholder="Search" aria-label="Search policies" value={text} onInput={e => setText(e.currentTarget.value)} onKeyDown={onKey} />
            {found.length === 0 && <p class="empty">No matches.</p>}
            {CATEGORIES.filter(category => found.some(c => c.category === category)).map(category => (
                <section key={category}>
                    <h3>{category}</h3>
                    <div class="choices">
                        {found.filter(c => c.category === category).map(c => (
                            <button key={c.id} type="button" value={c.id} disabled={isAdded(c.id)} title={c.description} onClick={() => box.current?.close(c.id)}>
                                <b>{c.title}</b> <span>{isAdded(c.id) ? 'already added' : c.description}</span>
                            </button>
                        ))}
                    </div>
                </section>
            ))}
        </dialog>
    );
}
