// A module: its source with errors at their lines, a request to try it with, and what it logs.
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { may, message, type Fields } from './api.js';
import { Activity } from './activity.js';
import { check, exampleOf, isMissing, linkOf, run, withImports, type Asked, type Outcome, type Problem, type Source } from './bench.js';
import { Code } from './code.js';
import type { Editor, Place } from './editor.js';
import { kindOf, nameOf, pathOf, spaceOf } from './kinds.js';
import { home } from './list_page.js';
import { reload, resources } from './lists.js';
import { Log } from './log.js';
import { Refused, say } from './parts.js';
import { problemsOf, Remove, ResourceFields, useResource } from './resource_page.js';
import { decode, encode } from './text.js';

const PAUSE = 700; // after the last key
const SAMPLE = `import type { Context } from "dgate";

export const requestHandler = (ctx: Context) => {
    const name = ctx.query().get("name") || "world";
    ctx.response().json({ message: \`Hello, \${name}!\` });
};
`;

/** "line 2, column 5: text", as uploads are refused. */
function placeOf(text: string): Problem {
    const found = /^line (\d+), column (\d+): (.*)$/s.exec(text);
    return found ? { line: Number(found[1]), column: Number(found[2]), text: found[3] } : { text };
}

function useCheck(namespace: string, modules: Source[], api: string | undefined, wanted: boolean) {
    const [problems, setProblems] = useState<Problem[]>();
    const [state, setState] = useState('');
    const turn = useRef(0);
    const text = JSON.stringify(modules);
    useEffect(() => {
        const own = ++turn.current;
        if (!wanted) return;
        const timer = setTimeout(async () => {
            setState('Checking …');
            try {
                const found = await check(namespace, modules, api);
                if (own !== turn.current) return;
                setProblems(found);
                setState('');
            } catch (error) {
                if (own === turn.current) setState(isMissing(error) ? 'Types are not checked: dgate-runtime is not installed.' : message(error));
            }
        }, PAUSE);
        return () => clearTimeout(timer);
    }, [text, api, wanted]);
    return { problems, state };
}

function Problems({ problems, state, name, go }: { problems?: Problem[]; state: string; name: string; go: (p: Place) => void }) {
    return (
        <div class="problems" role="status">
            {state || (problems?.length === 0 && <span class="fine">No errors</span>)}
            {problems && problems.length > 0 && (
                <ul>
                    {problems.map(p => (
                        <li>
                            {p.line ? <button type="button" class="plain" onClick={() => go({ line: p.line!, column: p.column ?? 1, text: p.text })}>{p.file && p.file.replace(/\.[jt]s$/, '') !== name ? `${p.file}:` : ''}{p.line}:{p.column}</button> : null} {p.text}
                        </li>
                    ))}
                </ul>
            )}
        </div>
    );
}

/** A line of dgate-runtime without what is the same in all. */
const plainLine = (line: string) => line.replace(/^\S+Z (\w+) +runtime \w+: /, '$1 ').replace(/ request_id=\w+ .*$/, '');

function Answer({ outcome }: { outcome: Outcome }) {
    let body = outcome.body ?? (outcome.bodyBase64 ? `${outcome.bodyBase64.length * 3 / 4} bytes` : '');
    try {
        body = JSON.stringify(JSON.parse(body), null, 2);
    } catch {
        // it is no JSON
    }
    return (
        <div class="answer" role="status">
            {outcome.status ? <p><strong class={outcome.status >= 500 ? 'bad' : ''}>{outcome.status}</strong> <span class="faint">{outcome.headers?.find(([n]) => n.toLowerCase() === 'content-type')?.[1]}</span></p> : <p class="error">There was no response.</p>}
            {body && <pre>{body}</pre>}
            {outcome.log.length > 0 && <pre class="log">{outcome.log.map(plainLine).join('\n')}</pre>}
        </div>
    );
}

function Try({ namespace, modules, api, route }: { namespace: string; modules: Source[]; api?: string; route?: Fields }) {
    const [asked, setAsked] = useState<Asked>({ method: 'GET', path: '', headers: '', body: '' });
    const [outcome, setOutcome] = useState<Outcome>();
    const [error, setError] = useState<unknown>();
    const [busy, setBusy] = useState(false);
    const service = resources('service', namespace).value.items.find(s => nameOf(s) === route?.service && spaceOf(s) === namespace);
    const upstream = Array.isArray(service?.urls) ? String(service.urls[0]) : undefined;
    const usual = exampleOf(Array.isArray(route?.paths) ? String(route.paths[0]) : '/');
    const submit = async (event: Event) => {
        event.preventDefault();
        setBusy(true);
        try {
            setOutcome(await run(namespace, modules, { ...asked, path: asked.path || usual }, route, upstream, api));
            setError(undefined);
        } catch (e) {
            setError(e);
        }
        setBusy(false);
    };
    const set = (name: keyof Asked) => (e: { currentTarget: { value: string } }) => setAsked({ ...asked, [name]: e.currentTarget.value });
    return (
        <section aria-label="Try it">
            <h2>Try it</h2>
            <form onSubmit={submit}>
                <div class="line">
                    <select aria-label="Method" value={asked.method} onChange={set('method')}>{['GET', 'POST', 'PUT', 'PATCH', 'DELETE'].map(m => <option>{m}</option>)}</select>
                    <input aria-label="Path of the request" placeholder={usual} spellcheck={false} value={asked.path} onInput={set('path')} />
                    <button disabled={busy}>{busy ? 'Waiting …' : 'Send'}</button>
                </div>
                <details>
                    <summary>Header fields and body</summary>
                    <label>Header fields<textarea rows={2} placeholder="Accept: application/json" spellcheck={false} value={asked.headers} onInput={set('headers')} /></label>
                    <label>Body<textarea rows={3} spellcheck={false} value={asked.body} onInput={set('body')} /></label>
                </details>
            </form>
            <p class="about">What stands in the editor answers, saved or not, in a process of its own{upstream ? `; requests go on to ${upstream}` : ''}.</p>
            {error !== undefined && <Refused error={error} />}
            {outcome && <Answer outcome={outcome} />}
        </section>
    );
}

export function ModulePage({ parts }: { parts: string[] }) {
    const kind = kindOf('module')!;
    const r = useResource(kind, parts, { namespace: home(), payload: encode(SAMPLE) });
    const editor = useRef<Editor | undefined>(undefined);
    const value = r.value;
    const namespace = String(value?.namespace ?? 'default');
    const readonly = !may('editor', namespace);
    const text = useMemo(() => (value ? decode(String(value.payload ?? '')) : ''), [value?.payload]);
    const others = resources('module', namespace).value.items;
    const name = nameOf(value ?? {}) || 'module';
    const own: Source = { name, payloadRaw: text, moduleType: String(value?.moduleType ?? 'typescript') };
    const modules = useMemo(() => withImports(own, others.filter(m => nameOf(m) !== name)), [text, name, own.moduleType, others]);
    const api = typeof value?.moduleApi === 'string' ? value.moduleApi : undefined;
    const checked = useCheck(namespace, modules, api, value !== undefined && !readonly);
    const refused = problemsOf(r.failure).filter(p => p.path === 'payload').map(p => placeOf(p.error));
    const problems = refused.length > 0 ? refused : checked.problems;
    const places = useMemo(() => (problems ?? []).filter(p => p.line && (!p.file || p.file.replace(/\.[jt]s$/, '') === name.replace(/\.[jt]s$/, ''))) as Place[], [problems]);
    const routes = resources('route', namespace).value.items.filter(route => Array.isArray(route.modules) && route.modules.includes(name) && spaceOf(route) === namespace);
    const save = async () => {
        const saved = await r.save();
        if (saved === undefined) return;
        const { data, warnings } = saved;
        reload('module');
        say(r.isNew ? `module ${nameOf(data)} is there` : 'Saved: it is in effect', warnings);
        if (r.isNew) location.hash = `#/${pathOf(kind, data)}`;
    };
    const title = r.isNew ? 'New module' : parts.at(-1)!;
    if (value === undefined || r.schema === undefined)
        return <div class="page">{r.failure ? <Refused error={r.failure.error} /> : 'Loading …'}</div>;
    return (
        <>
            <header>
                <h1><a class="up" href="#/module">Modules</a> {title}</h1>
                {!r.isNew && !readonly && <Remove kind={kind} r={r} />}
                {!readonly && <button type="button" class="main" disabled={r.busy || !r.changed} onClick={save}>{r.isNew ? 'Make module' : 'Save'}</button>}
            </header>
            <div class="bench">
                <div class="source">
                    {r.failure && refused.length === 0 && <Refused error={r.failure.error} shown={p => p !== ''} />}
                    <Code text={text} label={`Source of ${title}`} typescript={own.moduleType !== 'javascript'} readonly={readonly} problems={places}
                        changed={next => { r.setValue({ ...value, payload: encode(next) }); r.setFailure(undefined); }} save={save} ready={e => (editor.current = e)} />
                    <Problems problems={problems} state={checked.state} name={name} go={p => editor.current?.go(p)} />
                </div>
                <aside aria-label="Module">
                    {!r.isNew && <Activity kind={kind} value={value} />}
                    {!r.isNew && <p class="about">{routes.length > 0 ? <>Used by {routes.map((route, i) => <>{i > 0 && ', '}<a href={linkOf(route)}>{nameOf(route)}</a></>)}</> : 'No route uses it yet.'}</p>}
                    {!readonly && <Try namespace={namespace} modules={modules} api={api} route={routes[0]} />}
                    {!r.isNew && <Log query={`namespace=${encodeURIComponent(namespace)}&module=${encodeURIComponent(name)}`} />}
                    <details class="more" open={r.isNew}>
                        <summary>Settings</summary>
                        <form onSubmit={e => { e.preventDefault(); void save(); }} aria-label="Settings">
                            <ResourceFields kind={kind} r={r} readonly={readonly} />
                        </form>
                    </details>
                </aside>
            </div>
        </>
    );
}

