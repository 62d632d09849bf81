// Live view of module logs.
import { useEffect, useState } from 'preact/hooks';
import { subscribe, type LogLine } from './events.js';

const MAX_LINES = 200;

export function Log({ query }: { query: string }) {
    const [lines, setLines] = useState<LogLine[]>([]);
    const [warnings, setWarnings] = useState<string[]>([]);
    useEffect(() => {
        setLines([]);
        return subscribe(`topics=logs&limit=50&${query}`, (event, data) => {
            if (event === 'log') setLines(all => [...all, data as LogLine].sort((a, b) => a.time.localeCompare(b.time)).slice(-MAX_LINES));
            if (event === 'nodes') setWarnings((data as { warnings?: string[] }).warnings ?? []);
        });
    }, [query]);
    return (
        <section aria-label="Log">
            <h2>Log</h2>
            {warnings.map(text => <p key={text} class="faint" role="status">Warning: {text}</p>)}
            <div class="lines" tabIndex={0} role="log" aria-label="Log">
                {lines.length === 0 && <p class="faint">Output of console.log() and errors appear here.</p>}
                {lines.toReversed().map(l => (
                    <div key={`${l.node} ${l.id}`} class={l.level}>
                        <time dateTime={l.time} title={l.time}>{new Date(l.time).toLocaleTimeString('en-GB')}</time> {l.node && <span class="faint">{l.node} </span>}{l.level !== 'info' && <b>{l.level}</b>} {l.line && <span class="faint">{l.file && `${l.file}:`}{l.line}:{l.column}</span>} {l.text}
                        {l.path && <span class="faint"> {l.method} {l.path} {l.status}</span>}
                    </div>
                ))}
            </div>
        </section>
    );
}
