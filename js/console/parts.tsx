// Small parts that several screens have.
import { signal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { message, Refusal } from './api.js';

/** What the server refused, with what is not told at a field. */
export function Refused({ error, shown = () => false }: { error: unknown; shown?: (path: string) => boolean }) {
    const others = error instanceof Refusal ? error.problems.filter(p => !shown(p.path)) : [];
    const all = error instanceof Refusal && error.problems.length > 0 && others.length < error.problems.length;
    return (
        <div class="refused" role="alert">
            {all ? <p>{error.problems.length === 1 ? 'One field is not right yet.' : `${error.problems.length} things are not right yet.`}</p> : <p>{message(error)}</p>}
            {others.length > (all ? 0 : 1) && <ul>{others.map(p => <li>{p.path && <code>{p.path}</code>} {p.error}</li>)}</ul>}
        </div>
    );
}

const NO_NOTICE = { text: '', warnings: [] as string[] };
const notice = signal(NO_NOTICE);
let timer: ReturnType<typeof setTimeout> | undefined;

/** Says for a while what was done. With warnings of the server, it stays until it is dismissed. */
export function say(text: string, warnings: string[] = []): void {
    notice.value = { text, warnings };
    clearTimeout(timer);
    if (warnings.length === 0) timer = setTimeout(() => (notice.value = NO_NOTICE), 5000);
}

export function Notice() {
    const { text, warnings } = notice.value;
    return (
        <div class={text ? 'notice' : 'notice gone'} role="status">
            {text}
            {warnings.map(w => <p>Warning: {w}</p>)}
            {warnings.length > 0 && <button type="button" onClick={() => (notice.value = NO_NOTICE)}>Dismiss</button>}
        </div>
    );
}

/** Asks before something is done that cannot be taken back at once. */
export function Ask({ title, text, action, yes, no }: { title: string; text: string; action: string; yes: () => void; no: () => void }) {
    const box = useRef<HTMLDialogElement>(null);
    useEffect(() => box.current?.showModal(), []);
    return (
        <dialog ref={box} aria-label={title} onClose={no}>
            <h2>{title}</h2>
            <p>{text}</p>
            <div class="buttons">
                <button type="button" onClick={no} autoFocus>Cancel</button>
                <button type="button" class="danger" onClick={yes}>{action}</button>
            </div>
        </dialog>
    );
}
