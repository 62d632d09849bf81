// Module page: editor with inline errors, test requests and logs.
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { canWrite, canWriteAnywhere, message, type Fields } from './api.js';
import { Activity } from './activity.js';
import { check, examplePath, isBusy, isRuntimeMissing, routeLink, run, withImports, type TestRequest, type RunResult, type Problem, type Source } from './module_test.js';
import { Code } from './code.js';
import type { Editor, Diagnostic } from './editor.js';
import { CancelLink, EditFailure, problemsOf, useFirstProblem } from './editing.js';
import { kindOf, nameOf, namespaceOf } from './kinds.js';
import { targetNamespace } from './list_page.js';
import { resources } from './lists.js';
import { Log } from './log.js';
import { ErrorBox } from './components.js';
import { DeleteButton, ResourceFields, useResource } from './resource_page.js';
import { FileNotice } from './source.js';
import { decode, encode } from './format.js';
import { jsonText, parseTyped } from './json.js';
import { titleOf } from './policies.js';
import { displayName, fileOf, routeTitle, runsModule } from './sites.js';
import { FIRST_TEMPLATE } from './template_sources.js';
import { TemplateSelect } from './templates.js';

const CHECK_DELAY_MS = 700; // after the last keystroke

/** Parses an upload error of the form "line 2, column 5: text". */
function parseProblem(text: string): Problem {
    const found = /^line (\d+), column (\d+): (.*)$/s.exec(text);
    return found ? { line: Number(found[1]), column: Number(found[2]), text: found[3] } : { text };
}

function useCheck(namespace: string, modules: Source[], api: string | undefined, enabled: boolean) {
    const [problems, setProblems] = useState<Problem[]>();
    const [state, setState] = useState('');
    const text = JSON.stringify(modules);
    useEffect(() => {
        if (!enabled) return;
        // The server runs only two checks at once, so an outdated one must make room.
        const outdated = new AbortController();
        const attempt = async (): Promise<void> => {
            setState('Checking …');
            try {
                setProblems(await check(namespace, modules, api, outdated.signal));
                setState('');
            } catch (error) {
                if (outdated.signal.aborted) return;
                if (isBusy(error)) timer = setTimeout(attempt, CHECK_DELAY_MS);
                else setState(isRuntimeMissing(error) ? 'Type checking is unavailable: dgate-runtime is not installed.' : message(error));
            }
        };
        let timer = setTimeout(attempt, CHECK_DELAY_MS);
        return () => {
            clearTimeout(timer);
            outdated.abort();
        };
    }, [text, api, enabled]);
    return { problems, state };
}

const isOwn = (p: Problem, name: string): boolean => !p.file || p.file.replace(/\.[jt]s$/, '') === name.replace(/\.[jt]s$/, '');

function Problems({ problems, state, name, go }: { problems?: Problem[]; state: string; name: string; go: (p: Diagnostic) => void }) {
    return (
        <div class="problems" role="status">
            {state || (problems?.length === 0 && <span class="ok">No errors</span>)}
            {problems && problems.length > 0 && (
                <ul>
                    {problems.map(p => (
                        <li>
                            {p.line ? isOwn(p, name) ? <button type="button" class="plain" onClick={() => go({ line: p.line!, column: p.column ?? 1, text: p.text })}>{p.line}:{p.column}</button> : <code>{p.file}:{p.line}:{p.column}</code> : null} {p.text}
                        </li>
                    ))}
                </ul>
            )}
        </div>
    );
}

/** Strips the timestamp, prefix and request fields from a dgate-runtime log line. */
const shortLogLine = (line: string) => line.replace(/^\S+Z (\w+) +runtime \w+: /, '$1 ').replace(/ request_id=\w+ .*$/, '');

function TestResponse({ result }: { result: RunResult }) {
    let body = result.body ?? (result.bodyBase64 ? `${result.bodyBase64.length * 3 / 4} bytes` : '');
    try {
        body = jsonText(parseTyped(body), 2);
    } catch {
        // not JSON: show it as it is
    }
    return (
        <div class="test-response" role="status">
            {result.notRouted && <p class="error">{result.notRouted} No client gets the response below.</p>}
            {result.status ? <p><strong class={result.status >= 500 ? 'bad' : ''}>{result.status}</strong></p> : <p class="error">No response.</p>}
            {result.skippedPolicies && <p class="about">A test cannot run these policies of the route: {result.skippedPolicies.map(id => (id.includes('.') ? id : titleOf(id))).join(', ')}.</p>}
            {result.headers?.length ? <pre class="faint">{result.headers.map(h => h.join(': ')).join('\n')}</pre> : null}
            {body && <pre>{body}</pre>}
            {result.log.length > 0 && <pre class="log">{result.log.map(shortLogLine).join('\n')}</pre>}
        </div>
    );
}

function TestRequestForm({ namespace, modules, api, background, routes }: { namespace: string; modules: Source[]; api?: string; background: boolean; routes: Fields[] }) {
    const [chosen, choose] = useState<string>();
    const route = chosen === undefined ? routes[0] : routes.find(r => nameOf(r) === chosen);
    const [request, setRequest] = useState<TestRequest>({ method: 'GET', path: '', headers: '', body: '' });
    const [result, setResult] = useState<RunResult>();
    const [error, setError] = useState<unknown>();
    const [busy, setBusy] = useState(false);
    const service = resources('service', namespace).value.items.find(s => nameOf(s) === route?.service && namespaceOf(s) === namespace);
    const upstream = Array.isArray(service?.urls) && service.urls.length > 0 ? String(service.urls[0]) : undefined;
    const defaultPath = examplePath(Array.isArray(route?.paths) ? String(route.paths[0]) : '/');
    const submit = async (event: Event) => {
        event.preventDefault();
        setBusy(true);
        try {
            setResult(await run(namespace, modules, { ...request, path: request.path || defaultPath }, route, upstream, api, background));
            setError(undefined);
        } catch (e) {
            setResult(undefined);
            setError(e);
        }
        setBusy(false);
    };
    const set = (name: keyof TestRequest) => (e: { currentTarget: { value: string } }) => setRequest({ ...request, [name]: e.currentTarget.value });
    return (
        <section aria-label="Test request">
            <h2>Test request</h2>
            <form onSubmit={submit}>
                {routes.length > 0 && (
                    <select aria-label="Route" value={route ? nameOf(route) : ''} onChange={e => choose(e.currentTarget.value)}>
                        {routes.map(r => <option value={nameOf(r)}>On route {routeTitle(r)}</option>)}
                        <option value="">Without a route</option>
                    </select>
                )}
                <div class="line">
                    <select aria-label="Method" value={request.method} onChange={set('method')}>{['GET', 'POST', 'PUT', 'PATCH', 'DELETE'].map(m => <option>{m}</option>)}</select>
                    <input aria-label="Request path" placeholder={defaultPath} spellcheck={false} value={request.path} onInput={set('path')} />
                    <button disabled={busy}>{busy ? 'Sending …' : 'Send'}</button>
                </div>
                <details>
                    <summary>Headers and body</summary>
                    <label>Headers<textarea rows={2} placeholder="Accept: application/json" spellcheck={false} value={request.headers} onInput={set('headers')} /></label>
                    <label>Body<textarea rows={3} spellcheck={false} value={request.body} onInput={set('body')} /></label>
                </details>
            </form>
            <p class="about">Runs the code in the editor, saved or not, in a separate process{upstream ? `; requests are proxied to ${upstream}` : '; an echo stands for the upstream'}. Its limits, cache and storage start empty, and its writes are discarded.</p>
            {error !== undefined && <ErrorBox error={error} />}
            {result && <TestResponse result={result} />}
        </section>
    );
}

export function ModulePage({ parts }: { parts: string[] }) {
    const kind = kindOf('module')!;
    const r = useResource(kind, parts, { namespace: targetNamespace(), payload: encode(FIRST_TEMPLATE), scope: 'namespace' });
    const editor = useRef<Editor | undefined>(undefined);
    const value = r.value;
    const typed = String(value?.namespace || 'default');
    const namespace = !r.isNew || (canWrite(typed) && resources('namespace').value.items.some(n => nameOf(n) === typed)) ? typed : targetNamespace(); // a name may be half typed
    const readonly = r.isNew ? !canWriteAnywhere() : !canWrite(namespace);
    const bench = useFirstProblem<HTMLDivElement>(r.failure);
    const text = useMemo(() => (value ? decode(String(value.payload ?? '')) : ''), [value?.payload]);
    const others = resources('module', namespace).value.items;
    const name = nameOf(value ?? {}) || 'module';
    const edited: Source = { name, payloadRaw: text, moduleType: String(value?.moduleType ?? 'typescript') };
    const modules = useMemo(() => withImports([edited], others.filter(m => nameOf(m) !== name)), [text, name, edited.moduleType, others]);
    const api = typeof value?.moduleApi === 'string' ? value.moduleApi : undefined;
    const checked = useCheck(namespace, modules, api, value !== undefined && !readonly);
    const uploadErrors = problemsOf(r.failure).filter(p => p.path === 'payload').map(p => parseProblem(p.error));
    const problems = uploadErrors.length > 0 ? uploadErrors : checked.problems;
    const diagnostics = useMemo(() => (problems ?? []).filter(p => p.line && isOwn(p, name)) as Diagnostic[], [problems]);
    const home = resources('namespace').value.items.find(n => nameOf(n) === namespace);
    const routes = resources('route', namespace).value.items.filter(route => namespaceOf(route) === namespace && runsModule(route, home, name));
    const save = r.submit;
    const title = r.isNew ? 'New module' : fileOf(r.stored ?? {}) ?? displayName('module', parts[0], parts.at(-1)!);
    if (value === undefined || r.schema === undefined)
        return <div class="page">{r.failure ? <ErrorBox error={r.failure.error} /> : 'Loading …'}</div>;
    return (
        <>
            <header>
                <h1><a class="up" href="#/module">Modules</a> {title}</h1>
                {r.isNew && <TemplateSelect text={text} choose={source => editor.current?.replace(source)} />}
                {!r.isNew && !readonly && <DeleteButton kind={kind} r={r} />}
                {!readonly && r.changed && <CancelLink edit={r} back="#/module" />}
                {!readonly && <button type="button" class="main" disabled={r.busy || !r.changed} onClick={save}>{r.isNew ? 'Create module' : 'Save'}</button>}
            </header>
            <div class="workbench" ref={bench}>
                <div class="source">
                    {uploadErrors.length === 0 && <EditFailure edit={r} submit={save} shown={p => p !== ''} />}
                    <Code key={r.loads} text={text} label={`Source of ${title}`} typescript={edited.moduleType !== 'javascript'} api={api} readonly={readonly} problems={diagnostics}
                        changed={next => { r.setValue({ ...value, payload: encode(next) }); r.setFailure(undefined); }} save={save} ready={e => (editor.current = e)} />
                    <Problems problems={problems} state={checked.state} name={name} go={p => editor.current?.goTo(p)} />
                </div>
                <aside aria-label="Module">
                    <FileNotice of={r.source} />
                    {!r.isNew && <Activity kind={kind} value={r.stored!} />}
                    {!r.isNew && <p class="about">{routes.length > 0 ? <>Used by {routes.map((route, i) => <>{i > 0 && ', '}<a href={routeLink(route)}>{routeTitle(route)}</a></>)}</> : resources('route', namespace).value.state === 'complete' && 'No route uses this module.'}</p>}
                    {!readonly && <TestRequestForm namespace={namespace} modules={modules} api={api} background={value?.background === true} routes={routes} />}
                    {!r.isNew && <Log query={`namespace=${encodeURIComponent(namespace)}&module=${encodeURIComponent(name)}`} />}
                    <details class="more" open={r.isNew || problemsOf(r.failure).length > uploadErrors.length || undefined}>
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

