// The shortest way to a route that answers: a path, and a server or a few lines of JavaScript.
import { useEffect, useRef, useState } from 'preact/hooks';
import { call, Refusal, type Fields } from './api.js';
import { home } from './list_page.js';
import { reload, resources } from './lists.js';
import { nameOf, spaceOf } from './kinds.js';
import { Refused, say } from './parts.js';
import type { Failure } from './resource_page.js';
import { linkTo } from './list_page.js';

const SAMPLE = `export const requestHandler = (ctx: any) => {
    const name = ctx.query().get("name") || "world";
    ctx.response().json({ message: \`Hello, \${name}!\` });
};
`;

/** A name for what is at a path, that nothing has yet. */
function nameFor(path: string, namespace: string): string {
    const base = path.replace(/[^A-Za-z0-9]+/g, '-').replace(/^-|-$/g, '').toLowerCase() || 'home';
    const taken = new Set(['route', 'service', 'module'].flatMap(k => resources(k).value.items.filter(r => spaceOf(r) === namespace).map(nameOf)));
    let name = base;
    for (let i = 2; taken.has(name); i++) name = `${base}-${i}`;
    return name;
}

/** Where the API's words about a list of resources belong on this page. */
const FIELDS: [RegExp, string][] = [[/paths/, 'path'], [/urls/, 'url'], [/payload/, 'code']];

export function NewRoute({ other }: { other: () => void }) {
    const namespace = home();
    const [path, setPath] = useState('/hello');
    const [way, setWay] = useState<'module' | 'service'>('module');
    const [url, setUrl] = useState('http://');
    const [code, setCode] = useState(SAMPLE);
    const [failure, setFailure] = useState<Failure>();
    const [busy, setBusy] = useState(false);
    const first = useRef<HTMLInputElement>(null);
    useEffect(() => first.current?.focus(), []); // browsers heed autofocus only while a page loads
    const problems = failure?.error instanceof Refusal ? failure.error.problems : [];
    const errorsOf = (field: string) => problems.filter(p => FIELDS.find(([pattern]) => pattern.test(p.path))?.[1] === field).map(p => p.error);
    const errors = (field: string) => errorsOf(field).map(text => <p class="error" role="alert" id={`${field}-error`}>{text}</p>);
    const submit = async (event: Event) => {
        event.preventDefault();
        const name = nameFor(path, namespace);
        const route: Fields = { name, namespace, paths: [path], methods: ['*'], ...(way === 'module' ? { modules: [name] } : { service: name }) };
        const body = way === 'module'
            ? { modules: [{ name, namespace, payloadRaw: code }], routes: [route] }
            : { services: [{ name, namespace, urls: [url] }], routes: [route] };
        setBusy(true);
        try {
            const plan = (await call<{ plan: string; update: number }>('POST', 'plan', body)).data;
            if (plan.update > 0) throw new Error(`There is a ${name} already.`);
            await call('POST', 'apply', { ...body, plan: plan.plan });
            for (const kind of ['route', 'service', 'module']) reload(kind);
            say(`${path} answers from now on`);
            location.hash = linkTo('route', namespace, name);
        } catch (error) {
            setFailure({ error });
            setBusy(false);
        }
    };
    return (
        <form onSubmit={submit} noValidate aria-label="New route">
            {failure && <Refused error={failure.error} shown={p => FIELDS.some(([pattern]) => pattern.test(p))} />}
            <div class="field">
                <label for="path">Path</label>
                <input id="path" value={path} spellcheck={false} autocomplete="off" ref={first} aria-invalid={errorsOf('path').length > 0} aria-describedby="path-about path-error" onInput={e => setPath(e.currentTarget.value)} />
                {errors('path')}
                <p class="about" id="path-about">What is asked for. <code>{'/users/{id}'}</code> takes any one part, <code>/files/**</code> all that is below.</p>
            </div>
            <fieldset class="field ways">
                <legend>What answers</legend>
                <label><input type="radio" name="way" checked={way === 'module'} onChange={() => setWay('module')} /> JavaScript, here</label>
                <label><input type="radio" name="way" checked={way === 'service'} onChange={() => setWay('service')} /> A server</label>
            </fieldset>
            {way === 'service' ? (
                <div class="field">
                    <label for="url">URL of the server</label>
                    <input id="url" type="url" value={url} spellcheck={false} autocomplete="off" aria-invalid={errorsOf('url').length > 0} aria-describedby="url-error" onInput={e => setUrl(e.currentTarget.value)} />
                    {errors('url')}
                </div>
            ) : (
                <div class="field">
                    <label for="code">JavaScript or TypeScript</label>
                    <textarea id="code" class="code" rows={8} spellcheck={false} value={code} aria-invalid={errorsOf('code').length > 0} aria-describedby="code-error" onInput={e => setCode(e.currentTarget.value)} />
                    {errors('code')}
                </div>
            )}
            <div class="buttons">
                <button class="main" disabled={busy}>{busy ? 'Making …' : 'Make route'}</button>
                <a class="button" href="#/route">Cancel</a>
                <button type="button" class="plain" onClick={other}>With all settings, or what is there already</button>
            </div>
        </form>
    );
}
