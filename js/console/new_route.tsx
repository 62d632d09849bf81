// Quick form for a new route: a path, an upstream URL or a few lines of JavaScript, and policies.
import { useEffect, useRef, useState } from 'preact/hooks';
import { call, ApiError, type Fields } from './api.js';
import { targetNamespace } from './list_page.js';
import { reload, resources } from './lists.js';
import { nameOf, namespaceOf } from './kinds.js';
import { ErrorBox, notify } from './components.js';
import { RATE_FIELDS } from './policies.js';
import { PolicyCards } from './policy_cards.js';
import { suggesterFor, useFirstProblem, type Failure } from './resource_page.js';
import { withoutEmpty, type Schema } from './schema.js';
import { linkTo } from './list_page.js';

const SAMPLE_PATH = '/hello';
const SAMPLE = `export const requestHandler = (ctx: any) => {
    const name = ctx.query().get("name") || "world";
    ctx.response().json({ message: \`Hello, \${name}!\` });
};
`;

/** Derives an unused resource name from a path. */
function nameFor(path: string, namespace: string): string {
    const base = path.replace(/[^A-Za-z0-9]+/g, '-').replace(/^-|-$/g, '').toLowerCase() || 'home';
    const taken = new Set(['route', 'service', 'module'].flatMap(k => resources(k).value.items.filter(r => namespaceOf(r) === namespace).map(nameOf)));
    let name = base;
    for (let i = 2; taken.has(name); i++) name = `${base}-${i}`;
    return name;
}

/** Maps the paths of the API's validation errors to this form's fields. */
const FIELDS: [RegExp, string][] = [[/^paths/, 'path'], [/^urls/, 'url'], [/^payload/, 'code']];

/** 'routes[0].paths[0]' becomes 'paths[0]'. */
const withinResource = (path: string) => path.replace(/^\w+\[0\]\./, '');

export function NewRoute({ schema, showAll }: { schema?: Schema; showAll: (typed: Fields) => void }) {
    const namespace = targetNamespace();
    const [path, setPath] = useState(SAMPLE_PATH);
    const [target, setTarget] = useState<'module' | 'service'>('module');
    const [url, setUrl] = useState('http://');
    const [code, setCode] = useState(SAMPLE);
    const [guards, setGuards] = useState<Fields>({}); // policies and rate limit
    const [failure, setFailure] = useState<Failure>();
    const [busy, setBusy] = useState(false);
    const pathInput = useRef<HTMLInputElement>(null);
    useEffect(() => pathInput.current?.focus(), []); // browsers honour autofocus only during page load
    const problems = failure?.error instanceof ApiError ? failure.error.problems.map(p => ({ ...p, path: withinResource(p.path) })) : [];
    const form = useFirstProblem(failure);
    const isShown = (at: string) => at.startsWith('policies') || RATE_FIELDS.includes(at) || FIELDS.some(([pattern]) => pattern.test(at));
    const errorsOf = (field: string) => problems.filter(p => FIELDS.find(([pattern]) => pattern.test(p.path))?.[1] === field).map(p => p.error);
    const errors = (field: string) => errorsOf(field).map(text => <p class="error" role="alert" id={`${field}-error`}>{text}</p>);
    const submit = async (event: Event) => {
        event.preventDefault();
        const name = nameFor(path, namespace);
        setBusy(true);
        try {
            const route: Fields = { name, namespace, paths: [path], methods: ['*'], ...withoutEmpty(guards, schema), ...(target === 'module' ? { modules: [name] } : { service: name }) };
            const body = target === 'module'
                ? { modules: [{ name, namespace, payloadRaw: code }], routes: [route] }
                : { services: [{ name, namespace, urls: [url] }], routes: [route] };
            const plan = (await call<{ plan: string; update: number }>('POST', 'plan', body)).data;
            if (plan.update > 0) throw new Error(`A resource named ${name} already exists.`);
            await call('POST', 'apply', { ...body, plan: plan.plan });
            for (const kind of ['route', 'service', 'module']) reload(kind);
            notify(`Created route for ${path}`);
            location.hash = linkTo('route', namespace, name);
        } catch (error) {
            setFailure({ error });
            setBusy(false);
        }
    };
    return (
        <form ref={form} onSubmit={submit} noValidate aria-label="New route">
            {failure && <ErrorBox error={failure.error} shown={p => isShown(withinResource(p))} />}
            <div class="field">
                <label for="path">Path</label>
                <input id="path" value={path} spellcheck={false} autocomplete="off" ref={pathInput} aria-invalid={errorsOf('path').length > 0} aria-describedby="path-about path-error" onInput={e => setPath(e.currentTarget.value)} />
                {errors('path')}
                <p class="about" id="path-about">The request path to match. <code>{'/users/{id}'}</code> matches one segment, <code>/files/**</code> matches everything below /files.</p>
            </div>
            <fieldset class="field targets">
                <legend>Target</legend>
                <label><input type="radio" name="target" checked={target === 'module'} onChange={() => setTarget('module')} /> JavaScript module</label>
                <label><input type="radio" name="target" checked={target === 'service'} onChange={() => setTarget('service')} /> Upstream server</label>
            </fieldset>
            {target === 'service' ? (
                <div class="field">
                    <label for="url">Upstream URL</label>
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
            {schema && (
                <fieldset>
                    <legend>Policies</legend>
                    <p class="about lead">The route is live as soon as it exists, so add authentication and limits now.</p>
                    <PolicyCards schema={schema} value={guards} set={setGuards} problems={problems} namespace={namespace} suggest={suggesterFor(namespace)} />
                </fieldset>
            )}
            <div class="buttons">
                <button class="main" disabled={busy}>{busy ? 'Creating …' : 'Create route'}</button>
                <a class="button" href="#/route">Cancel</a>
                <button type="button" class="plain" onClick={() => showAll({ ...guards, ...(path !== SAMPLE_PATH && { paths: [path] }) })}>Show all settings</button>
            </div>
        </form>
    );
}
