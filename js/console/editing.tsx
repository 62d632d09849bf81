// What all forms share: drafts, saving, Cancel, conflicts and errors.
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { drafts } from './account.js';
import { ApiError, type ApiResponse, type Fields, type FileSource, type Problem } from './api.js';
import { ErrorBox } from './components.js';
import { Differences, type Difference } from './differences.js';
import { jsonText } from './json.js';
import { versionOf } from './lists.js';

/** isGone: another client has deleted what the draft edits. */
export type Failure = { error: unknown; isGone?: boolean } | undefined;
export type Version = ApiResponse<Fields> & { etag: string };

export interface Subject {
    kind: string;
    /** Names the draft. */
    id: string;
    /** A new thing has initial, and a stored one has read. */
    initial?: Fields;
    read?: () => Promise<Version>;
    /** Returns the stored version. base is the one that the edit replaces. */
    write: (value: Fields, precondition: Record<string, string>, base: Fields) => Promise<Version>;
}

export interface Edit {
    kind: string;
    isNew: boolean;
    value?: Fields;
    stored?: Fields;
    source?: FileSource;
    etag: string;
    /** Grows when the value is replaced. Fields with a state of their own must then restart. */
    loads: number;
    changed: boolean;
    busy: boolean;
    failure: Failure;
    setFailure: (failure: Failure) => void;
    setValue: (value: Fields) => void;
    discard: () => void;
    /** Makes the edit replace the version that is stored now, or create a deleted one again. */
    rebase: () => void;
    save: () => Promise<Version | undefined>;
}

/** Stands for the ETag of a deleted thing. */
const GONE = 'gone';

const isMissing = (error: unknown): boolean => error instanceof ApiError && error.status === 404;
const isConflict = (error: unknown): boolean => error instanceof ApiError && error.code === 'revision_conflict';

/** The state of a form. Its draft outlives the page, and the stored version follows other clients' changes. */
export function useEdit({ kind, id, initial, read, write }: Subject): Edit {
    const isNew = read === undefined;
    const s = useRef<{ stored?: Version; loads: number; turn: number; busy: boolean; failure?: Failure }>({ stored: initial && { data: initial, etag: '' }, loads: 0, turn: 0, busy: false }).current;
    const [, render] = useState({});
    const update = (next: Partial<typeof s>): void => render({ ...Object.assign(s, next) });
    const setDraft = (value: Fields, etag: string): void => void (jsonText(value) === jsonText(s.stored!.data) ? drafts.delete(id) : drafts.set(id, { etag, value }));
    const refresh = async (): Promise<void> => {
        const turn = ++s.turn;
        try {
            const stored = await read!();
            if (turn === s.turn) update({ stored, loads: s.loads + Number(stored.etag !== s.stored?.etag && !drafts.has(id)), failure: drafts.has(id) && s.stored ? s.failure : undefined });
        } catch (error) {
            if (!s.stored && error instanceof ApiError && [403, 404].includes(error.status)) drafts.delete(id);
            if (turn === s.turn) update({ failure: { error, isGone: isMissing(error) && drafts.has(id) } });
        }
    };
    useEffect(() => void (!isNew && !s.busy && refresh()), [versionOf(kind)]);
    const save = async (): Promise<Version | undefined> => {
        const { value, etag } = drafts.get(id) ?? { value: s.stored!.data, etag: s.stored!.etag };
        if (s.busy) return undefined;
        update({ busy: true, turn: s.turn + 1 });
        try {
            const saved = await write(value, isNew || etag === GONE ? { 'If-None-Match': '*' } : etag ? { 'If-Match': etag } : {}, s.stored!.data);
            const typed = drafts.get(id)?.value ?? value;
            drafts.delete(id);
            update({ stored: isNew ? { data: value, etag } : { source: s.stored!.source, ...saved }, failure: undefined, busy: false });
            if (typed !== value && !isNew) setDraft(typed, saved.etag);
            return saved;
        } catch (error) {
            const taken = `this ${kind} exists already`;
            update({ busy: false, failure: { error: isNew && isConflict(error) ? new ApiError(412, '', taken, [{ path: kind === 'document' ? 'id' : 'name', error: taken }]) : error } });
            if (!isNew && (isConflict(error) || (isMissing(error) && etag !== GONE))) await refresh();
            return undefined;
        }
    };
    return {
        kind, isNew, save, value: s.stored && (drafts.get(id)?.value ?? s.stored.data), stored: isNew ? undefined : s.stored?.data, source: s.stored?.source, etag: s.stored?.etag ?? '',
        loads: s.loads, busy: s.busy, changed: isNew || drafts.has(id), failure: s.failure,
        setFailure: failure => update({ failure }),
        setValue: value => (setDraft(value, drafts.get(id)?.etag ?? s.stored!.etag), update({})),
        discard: () => (drafts.delete(id), update({ loads: s.loads + 1, failure: undefined })),
        rebase: () => void (drafts.has(id) && setDraft(drafts.get(id)!.value, s.failure?.isGone ? GONE : s.stored!.etag)),
    };
}

export const problemsOf = (failure: Failure): Problem[] => (failure?.error instanceof ApiError ? failure.error.problems : []);

/** After a failure, focuses the first invalid field, or else the error. */
export function useFirstProblem<T extends HTMLElement = HTMLFormElement>(failure: Failure): { current: T | null } {
    const form = useRef<T | null>(null);
    useEffect(() => {
        if (failure) (form.current?.querySelector<HTMLElement>('[aria-invalid=true]') ?? form.current?.querySelector<HTMLElement>('.error-box'))?.focus();
    }, [failure]);
    return form;
}

interface Props { edit: Edit; submit: () => unknown; shown?: (path: string) => boolean }

/** The error of a form, or both versions after a conflict. shown selects the errors that its fields show. */
export function EditFailure({ edit, submit, shown }: Props): JSX.Element | null {
    if (!edit.failure) return null;
    const saveMine = <button type="button" onClick={() => { edit.rebase(); void submit(); }}>Save my version</button>;
    if (edit.failure.isGone) return <div class="error-box" role="alert" tabIndex={-1}><p>This {edit.kind} was deleted after you opened it.</p><div class="buttons">{saveMine}</div></div>;
    if (!isConflict(edit.failure.error)) return <ErrorBox error={edit.failure.error} shown={shown} />;
    const [theirs, mine] = [edit.stored ?? {}, edit.value!];
    const fields: Difference[] = Object.keys({ ...theirs, ...mine }).filter(name => !name.endsWith('edAt') && jsonText(theirs[name]) !== jsonText(mine[name]))
        .map(path => (['data', 'password', 'key'].includes(path) && edit.kind !== 'document' ? { path, before: '(hidden)', after: '(as you typed it)' } : { path, before: theirs[path], after: mine[path] }));
    return (
        <div class="error-box" role="alert" tabIndex={-1}>
            <p>This {edit.kind} was changed after you opened it. − marks the current version, and + yours.</p>
            <Differences kind={edit.kind} fields={fields} />
            <div class="buttons">
                {saveMine}
                <button type="button" onClick={edit.discard}>Load the current version</button>
            </div>
        </div>
    );
}

export const CancelLink = ({ edit, back }: { edit: Edit; back: string }): JSX.Element => <a class="button" href={back} onClick={edit.discard}>{edit.changed ? 'Cancel' : 'Back'}</a>;

/** action is the label of the main button. Without it, the form is read-only. */
export function EditForm({ label, action, back, more, children, ...p }: Props & { label: string; action?: string; back: string; more?: ComponentChildren; children: ComponentChildren }): JSX.Element {
    const { edit } = p;
    return (
        <form ref={useFirstProblem(edit.failure)} onSubmit={event => { event.preventDefault(); void p.submit(); }} noValidate aria-label={label}>
            <EditFailure {...p} />
            {children}
            {action && edit.value && <div class="buttons"><button class="main" disabled={edit.busy || !edit.changed}>{action}</button><CancelLink edit={edit} back={back} />{more}</div>}
        </form>
    );
}
