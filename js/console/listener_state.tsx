// Listener state: whether the port of a listener is bound on this node.
import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import { get } from './api.js';
import { poll } from './lists.js';

interface Status { name: string; state: 'pending' | 'listening' | 'failed'; error: string }

const statuses = signal(new Map<string, Status>());

/** Returns a function that stops polling. */
export const pollListeners = (): (() => void) => poll(async () => {
    statuses.value = new Map((await get<Status[]>('listener-status')).data.map(s => [s.name, s]));
});

export function ListenerState({ name }: { name: string }): JSX.Element {
    const status = statuses.value.get(name);
    if (status === undefined) return <span class="faint">–</span>;
    const level = { pending: 'poor', listening: 'good', failed: 'bad' }[status.state];
    return <span class="name" title={status.error}><span class={`dot ${level}`} /><span class="cut">{status.error || status.state}</span></span>;
}
