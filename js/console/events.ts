// Server-sent events of the admin API. Streams close while the tab is hidden, because browsers allow
// only a few connections per server.
import { send } from './api.js';

export interface LogLine {
    id: number;
    time: string;
    level: 'debug' | 'info' | 'warn' | 'error';
    text: string;
    node?: string;
    module?: string;
    route?: string;
    file?: string;
    line?: number;
    column?: number;
    method?: string;
    path?: string;
    status?: number;
}

const RECONNECT_MS = 2000;

async function read(response: Response, onEvent: (event: string, data: string, id: string) => void): Promise<void> {
    const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
    let text = '';
    for (;;) {
        const { done, value } = await reader.read();
        if (done) return;
        text += value;
        const events = text.split('\n\n');
        text = events.pop()!;
        for (const event of events) {
            const fields = new Map(event.split('\n').map(line => [line.slice(0, line.indexOf(':')), line.slice(line.indexOf(':') + 1).trim()]));
            if (fields.has('data')) onEvent(fields.get('event') ?? '', fields.get('data')!, fields.get('id') ?? '');
        }
    }
}

/** The fields of a change event that pages use. */
interface ChangeEvent { resource?: string; items?: { resource?: string }[]; more?: number }

/** Returns true if a change may affect resources of this kind. */
export function affectsKind(data: unknown, kind: string): boolean {
    const change = data as ChangeEvent;
    // An empty list means that the change log left the items out.
    return change.resource === kind || (change.more ?? 0) > 0 || change.items?.length === 0 || (change.items ?? []).some(i => i.resource === kind);
}

/** Subscribes to the events that match a query, and to 'open'. Returns a function that unsubscribes. */
export function subscribe(query: string, onEvent: (event: string, data: unknown) => void): () => void {
    let lastEventId = '';
    let current: AbortController | undefined;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const stop = () => {
        clearTimeout(timer);
        current?.abort();
        current = undefined;
    };
    const start = async () => {
        stop();
        if (document.hidden) return;
        const controller = (current = new AbortController());
        try {
            const response = await send('GET', `api/v1/events?${query}`, undefined, lastEventId ? { 'Last-Event-ID': lastEventId } : {}, controller.signal);
            if (response.status === 403) return; // the account's roles do not allow this stream
            if (response.ok) onEvent('open', undefined);
            if (response.ok)
                await read(response, (event, data, id) => {
                    if (id) lastEventId = id;
                    onEvent(event, JSON.parse(data));
                });
        } catch {
            // aborted or disconnected; the latter reconnects below
        }
        if (current === controller && !controller.signal.aborted) timer = setTimeout(start, RECONNECT_MS);
    };
    const onVisibilityChange = () => (document.hidden ? stop() : void start());
    document.addEventListener('visibilitychange', onVisibilityChange);
    void start();
    return () => {
        document.removeEventListener('visibilitychange', onVisibilityChange);
        stop();
    };
}
