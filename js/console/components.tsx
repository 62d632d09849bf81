// Shared components: error box, notification and confirmation dialog.
import { signal } from '@preact/signals';
import { useEffect, useRef, useState } from 'preact/hooks';
import { message, ApiError } from './api.js';
import { displayText } from './sites.js';

/** Shows an error, with the validation errors that no form field displays. */
export function ErrorBox({ error, shown = () => false }: { error: unknown; shown?: (path: string) => boolean }) {
    const others = error instanceof ApiError ? error.problems.filter(p => !shown(p.path)) : [];
    const someAtFields = error instanceof ApiError && error.problems.length > 0 && others.length < error.problems.length;
    return (
        <div class="error-box" role="alert" tabIndex={-1}>
            {someAtFields ? <p>{error.problems.length === 1 ? 'One field is invalid.' : `${error.problems.length} validation errors.`}</p> : <p>{displayText(message(error))}</p>}
            {others.length > (someAtFields ? 0 : 1) && <ul>{others.map(p => <li>{p.path && <code>{p.path}</code>} {displayText(p.error)}</li>)}</ul>}
        </div>
    );
}

const NO_NOTICE = { text: '', warnings: [] as string[] };
const notice = signal(NO_NOTICE);
let timer: ReturnType<typeof setTimeout> | undefined;

/** Shows a notification for a few seconds, or until dismissed if it has server warnings. */
export function notify(text: string, warnings: string[] = []): void {
    notice.value = { text, warnings: warnings.map(w => displayText(w)) };
    clearTimeout(timer);
    if (warnings.length === 0) timer = setTimeout(() => (notice.value = NO_NOTICE), 5000);
}

export function Notice() {
    const { text, warnings } = notice.value;
    return (
        <div class={text ? 'notice' : 'notice closed'} role="status">
            {text}
            {warnings.map(w => <p>Warning: {w}</p>)}
            {warnings.length > 0 && <button type="button" onClick={() => (notice.value = NO_NOTICE)}>Dismiss</button>}
        </div>
    );
}

/** Links to the views of a page. Each tab is the part after base, and a title. */
export function Tabs({ base, here, tabs }: { base: string; here: string; tabs: string[][] }) {
    return <nav class="tabs" aria-label="Views">{tabs.map(([id, title]) => <a href={id ? `${base}/${id}` : base} aria-current={id === here ? 'page' : undefined}>{title}</a>)}</nav>;
}

/** A new token or key, which the server returns only once. */
export function ShownOnce({ what, secret, back }: { what: string; secret: string; back: string }) {
    const [copied, setCopied] = useState('');
    // Browsers offer the clipboard only to pages on HTTPS or localhost.
    const copy = () => navigator.clipboard.writeText(secret).then(() => setCopied('Copied'), e => setCopied(message(e)));
    return (
        <section class="new-token">
            <h2>{what} created</h2>
            <p>Copy it now. It will not be shown again.</p>
            <p><code class="secret">{secret}</code></p>
            <div class="buttons">{isSecureContext && <button class="main" onClick={copy}>Copy</button>} <a class="button" href={back}>Done</a> <span role="status">{copied}</span></div>
        </section>
    );
}

/** Confirmation dialog for a destructive action. */
export function ConfirmDialog({ title, text, action, onConfirm, onCancel }: { title: string; text: string; action: string; onConfirm: () => void; onCancel: () => void }) {
    const box = useRef<HTMLDialogElement>(null);
    useEffect(() => box.current?.showModal(), []);
    return (
        <dialog ref={box} aria-label={title} onClose={onCancel}>
            <h2>{title}</h2>
            <p>{text}</p>
            <div class="buttons">
                <button type="button" onClick={onCancel} autoFocus>Cancel</button>
                <button type="button" class="danger" onClick={onConfirm}>{action}</button>
            </div>
        </dialog>
    );
}
