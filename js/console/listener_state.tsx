// Listener state: whether the port of a listener is bound on this node.
import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import { get } from './api.js';
import { poll } from './lists.js';

interface Status { name: string; state: 'pending' | 'listening' | 'failed'; error: string; http3?: string; http3Error?: string }

const statuses = signal(new Map<string, Status>());

/** Returns a function that stops polling. */
export const pollListeners = (): (() => void) => poll(async () => {
    statuses.value = new Map((await get<Status[]>('listener-status')).data.map(s => [s.name, s]));
});

export function ListenerState({ name }: { name: string }): JSX.Element {
    const status = statuses.value.get(name);
    if (status === undefined) return <span class="faint">–</span>;
    const lacksHttp3 = status.state === 'listening' && status.http3 === 'failed';
    const level = lacksHttp3 ? 'poor' : { pending: 'poor', listening: 'good', failed: 'bad' }[status.state];
    const error = lacksHttp3 ? `no HTTP/3: ${status.http3Error}` : status.error;
    return <span class="name" title={error}><span class={`dot ${level}`} /><span class="cut">{error || status.state}</span></span>;
}
