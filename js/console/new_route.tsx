// Quick form for a new route: a path, an upstream URL or a few lines of JavaScript, and policies.
import { useEffect, useRef } from 'preact/hooks';
import { call, encodePath, get, type Fields } from './api.js';
import { linkTo, targetNamespace } from './list_page.js';
import { keyOf, reload, resources } from './lists.js';
import { nameOf } from './kinds.js';
import { notify } from './components.js';
import { EditForm, problemsOf, useEdit, type Version } from './editing.js';
import { RATE_FIELDS } from './policies.js';
import { PolicyCards } from './policy_cards.js';
import { suggesterFor } from './resource_page.js';
import { pollRouteStatuses, routeStatuses } from './route_status.js';
import { withoutEmpty, type Schema } from './schema.js';
import { isTargetOnly, siteOf } from './sites.js';

/** Marks a service or module that is deleted with the route of its name. */
export const OF_ROUTE_TAG = 'created-with-route';
const KINDS = ['route', 'service', 'module'];
const SAMPLE_PATH = '/hello';
const SAMPLE = `export const requestHandler = (ctx: any) => {
    const name = ctx.query().get("name") || "world";
    ctx.response().json({ message: \`Hello, \${name}!\` });
};
`;

/** Derives an unused resource name from a path. */
async function nameFor(path: string, namespace: string): Promise<string> {
    const base = path.replace(/[^A-Za-z0-9]+/g, '-').replace(/^-|-$/g, '').toLowerCase() || 'home';
    const exists = (kind: string, name: string): Promise<boolean> => get(encodePath(kind, namespace, name)).then(() => true, e => (e.status === 404 ? false : Promise.reject(e)));
    for (let i = 1; ; i++) {
        const name = i > 1 ? `${base}-${i}` : base;
        if (!(await Promise.all(KINDS.map(kind => exists(kind, name)))).includes(true)) return name;
    }
}

/** Returns the sites of a namespace by title, with the fields that put a route there. */
function useSites(namespace: string): Map<string, { address: Fields; isOfFile: boolean }> {
    useEffect(() => pollRouteStatuses(namespace), [namespace]);
    const sites = new Map<string, { address: Fields; isOfFile: boolean }>();
    for (const route of resources('route', namespace).value.items.filter(r => !isTargetOnly(r))) {
        const { hosts, listeners, defaultPorts } = route;
        const isOfFile = routeStatuses.value.get(keyOf(namespace, nameOf(route)))?.site !== undefined;
        if (siteOf(route) && (isOfFile || !sites.has(siteOf(route)))) sites.set(siteOf(route), { address: withoutEmpty({ hosts, listeners, defaultPorts }), isOfFile });
    }
    return sites;
}

/** Maps the paths of the API's validation errors to this form's fields. */
const FIELDS: [RegExp, string][] = [[/^paths/, 'path'], [/^urls/, 'url'], [/^payload/, 'code']];

/** 'routes[0].paths[0]' becomes 'paths[0]'. */
const withinResource = (path: string) => path.replace(/^\w+\[0\]\./, '');

interface Input { namespace: string; site?: string; path: string; target: string; url: string; code: string; guards: Fields }

export function NewRoute({ schema, showAll }: { schema?: Schema; showAll: (typed: Fields) => void }) {
    const edit = useEdit({ kind: 'route', id: 'quick route', initial: { namespace: targetNamespace(), path: SAMPLE_PATH, target: 'module', url: 'http://', code: SAMPLE, guards: {} }, write: create });
    const { namespace, path, target, url, code, guards, ...rest } = edit.value as unknown as Input;
    const set = (fields: Fields): void => edit.setValue({ ...edit.value, ...fields });
    const sites = useSites(namespace);
    const site = rest.site ?? [...sites.keys()][0] ?? '';
    const pathInput = useRef<HTMLInputElement>(null);
    useEffect(() => pathInput.current?.focus(), []); // browsers honour autofocus only during page load
    const problems = problemsOf(edit.failure).map(p => ({ ...p, path: withinResource(p.path) }));
    const isShown = (at: string) => at.startsWith('policies') || RATE_FIELDS.includes(at) || FIELDS.some(([pattern]) => pattern.test(at));
    const errorsOf = (field: string) => problems.filter(p => FIELDS.find(([pattern]) => pattern.test(p.path))?.[1] === field).map(p => p.error);
    const errors = (field: string) => errorsOf(field).map(text => <p class="error" role="alert" id={`${field}-error`}>{text}</p>);
    const bodyFor = (name: string): Fields => ({
        [`${target}s`]: [{ name, namespace, tags: [OF_ROUTE_TAG], ...target === 'module' ? { payloadRaw: code } : { urls: [url] } }],
        routes: [{ name, namespace, ...sites.get(site)?.address, paths: [path], methods: ['*'], ...withoutEmpty(guards, schema), ...target === 'module' ? { modules: [name] } : { service: name } }],
    });
    async function create(): Promise<Version> {
        const name = await nameFor(path, namespace);
        const plan = (await call<{ plan: string; update: number }>('POST', 'plan', bodyFor(name))).data;
        if (plan.update > 0) throw new Error(`A resource named ${name} was just created. Try again.`);
        return { ...await call('POST', 'apply', { ...bodyFor(name), plan: plan.plan }), data: { name } };
    }
    const submit = async () => {
        const saved = await edit.save();
        if (saved === undefined) return;
        KINDS.forEach(reload);
        notify(`Created route for ${path}`, saved.warnings);
        location.hash = linkTo('route', namespace, nameOf(saved.data));
    };
    // The full form has no field for a URL or code, so a target that was typed is created first.
    const expand = async () => {
        const typed: Fields = { namespace, ...sites.get(site)?.address, ...guards, ...path !== SAMPLE_PATH && { paths: [path] } };
        if (target === 'service' ? url !== 'http://' : code !== SAMPLE) {
            const name = await nameFor(path, namespace);
            await call('POST', 'apply', { ...bodyFor(name), routes: undefined });
            Object.assign(typed, { name }, target === 'module' ? { modules: [name] } : { service: name });
            notify(`Created ${target} ${name} for this route`);
        }
        edit.discard();
        showAll(typed);
    };
    return (
        <EditForm edit={edit} submit={submit} label="New route" action="Create route" back="#/route" shown={p => isShown(withinResource(p))}
            more={<button type="button" class="plain" onClick={() => expand().catch(error => edit.setFailure({ error }))}>Show all settings</button>}>
            {sites.size > 0 && (
                <div class="field">
                    <label for="site">Site</label>
                    <select id="site" value={site} onChange={e => set({ site: e.currentTarget.value })}>{[...sites.keys()].map(s => <option>{s}</option>)}<option value="">Any other host</option></select>
                    {sites.get(site)?.isOfFile && <p class="about">The server's file owns this site. The route is stored beside the file, and inherits none of the site's settings.</p>}
                </div>
            )}
            <div class="field">
                <label for="path">Path</label>
                <input id="path" value={path} spellcheck={false} autocomplete="off" ref={pathInput} aria-invalid={errorsOf('path').length > 0} aria-describedby="path-about path-error" onInput={e => set({ path: e.currentTarget.value })} />
                {errors('path')}
                <p class="about" id="path-about">The request path to match. <code>{'/users/{id}'}</code> matches one segment, <code>/files/**</code> matches everything below /files.</p>
            </div>
            <fieldset class="field targets">
                <legend>Target</legend>
                <label><input type="radio" name="target" checked={target === 'module'} onChange={() => set({ target: 'module' })} /> JavaScript module</label>
                <label><input type="radio" name="target" checked={target === 'service'} onChange={() => set({ target: 'service' })} /> Upstream server</label>
            </fieldset>
            {target === 'service' ? (
                <div class="field">
                    <label for="url">Upstream URL</label>
                    <input id="url" type="url" value={url} spellcheck={false} autocomplete="off" aria-invalid={errorsOf('url').length > 0} aria-describedby="url-error" onInput={e => set({ url: e.currentTarget.value })} />
                    {errors('url')}
                </div>
            ) : (
                <div class="field">
                    <label for="code">JavaScript or TypeScript</label>
                    <textarea id="code" class="code" rows={8} spellcheck={false} value={code} aria-invalid={errorsOf('code').length > 0} aria-describedby="code-error" onInput={e => set({ code: e.currentTarget.value })} />
                    {errors('code')}
                </div>
            )}
            {schema && (
                <fieldset>
                    <legend>Policies</legend>
                    <p class="about lead">The route is live as soon as it exists, so add authentication and limits now.</p>
                    <PolicyCards schema={schema} value={guards} set={next => set({ guards: next })} problems={problems} namespace={namespace} suggest={suggesterFor(namespace)} />
                </fieldset>
            )}
        </EditForm>
    );
}
