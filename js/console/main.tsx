// Console entry point: login state, hash routing and navigation.
import { render, type JSX } from 'preact';
import { effect, signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import { finishLogout, selectedNamespace, whoAmI } from './account.js';
import { canWriteAnywhere, hasRole, isEditorAnywhere, me, message, offline } from './api.js';
import './focus.js';
import { kindOf, nameOf } from './kinds.js';
import { OverviewPage } from './overview_page.js';
import { cluster, refreshCluster } from './nodes.js';
import { ListPage } from './list_page.js';
import { followChanges, reload, resources } from './lists.js';
import { LogIn } from './login.js';
import { Notice } from './components.js';
import { endSession, resumeSso } from './sso.js';

const currentHash = signal(location.hash);
addEventListener('hashchange', () => {
    currentHash.value = location.hash;
    document.querySelector('main')?.scrollTo(0, 0);
});

function decoded(part: string): string {
    try {
        return decodeURIComponent(part);
    } catch {
        return part; // typed by hand, as in "50%"
    }
}

/** '#/route/default/a%2Fb' is ['route', 'default', 'a/b']. */
const partsOf = (hash: string) => (hash.replace(/^#?\/*/, '') || 'overview').split('/').filter(Boolean).map(decoded);

/** Pages other than resource lists. */
const otherPages: Record<string, { title: string; isOffered?: () => boolean }> = {
    overview: { title: 'Overview' },
    callers: { title: 'Callers', isOffered: canWriteAnywhere },
    certificates: { title: 'Certificates' },
    failures: { title: 'Failures' },
    traces: { title: 'Traces', isOffered: isEditorAnywhere },
    profiler: { title: 'Profiler' },
    stats: { title: 'Statistics' },
    usage: { title: 'Usage' },
    history: { title: 'History' },
    cluster: { title: 'Cluster', isOffered: () => cluster.value !== undefined },
};

const Later = signal<((p: { parts: string[] }) => JSX.Element) | undefined>(undefined);

function Screen({ parts }: { parts: string[] }) {
    // At once, so that an upgrade of the server cannot come between the parts of the bundle.
    useEffect(() => void import('./pages.js').then(m => (Later.value = m.Page), () => (Later.value = () => <p class="page">Reload to see this page.</p>)), []);
    const kind = kindOf(parts[0]);
    if (parts[0] === 'overview') return <OverviewPage />;
    if (kind && parts.length === 1) return <ListPage key={kind.name} kind={kind} />;
    return Later.value ? <Later.value parts={parts} /> : null;
}

function NamespaceSelect() {
    const { items, state } = resources('namespace').value;
    const names = items.map(nameOf);
    useEffect(() => void (state === 'complete' && !names.includes(selectedNamespace.value) && (selectedNamespace.value = '*')), [items]);
    if (names.length < 2) return null;
    return (
        <select aria-label="Namespace" value={selectedNamespace.value} onChange={e => (selectedNamespace.value = e.currentTarget.value)}>
            <option value="*">All namespaces</option>
            {names.map(n => <option value={n}>{n}</option>)}
        </select>
    );
}

/** The navigation, by heading. */
const GROUPS: Record<string, string[]> = {
    '': ['overview'],
    Sites: ['route', 'service', 'module', 'domain', 'certificates', 'listener'],
    Monitor: ['stats', 'failures', 'traces', 'profiler', 'usage', 'history'],
    Data: ['callers', 'collection', 'secret'],
    Server: ['cluster', 'namespace', 'user', 'token'],
};

const titleOf = (name: string) => kindOf(name)?.plural ?? otherPages[name]?.title;

function isOffered(name: string): boolean {
    if (name === 'user' || name === 'token') return hasRole('admin');
    if (name === 'secret') return isEditorAnywhere();
    return name === 'listener' ? hasRole('viewer') : otherPages[name]?.isOffered?.() ?? true;
}

function Navigation({ here }: { here: string }) {
    const [open, setOpen] = useState(false);
    useEffect(() => void refreshCluster('nodes=local').catch(() => undefined), []);
    useEffect(followChanges, []);
    const link = (name: string, text: string) => <li key={name}><a href={`#/${name}`} aria-current={name === here ? 'page' : undefined} onClick={() => { setOpen(false); document.querySelector('main')!.focus({ preventScroll: true }); }}>{text}</a></li>;
    return (
        <nav aria-label="Console" class={open ? 'open' : ''}>
            <a class="skip button" href="#/" onClick={e => { e.preventDefault(); document.querySelector('main')!.focus(); }}>Skip to the page</a>
            <div class="brand">
                <a href="#/"><img src="icon.svg" alt="" width="22" height="22" /> DGate</a>
                <button type="button" class="menu" aria-expanded={open} onClick={() => setOpen(!open)}>Menu</button>
            </div>
            <NamespaceSelect />
            {Object.entries(GROUPS).map(([heading, names]) => <ul>{heading && <li class="caption">{heading}</li>}{names.filter(isOffered).map(name => link(name, titleOf(name)))}</ul>)}
            {me.value?.authenticated && (
                <div class="account"><span title={me.value.author}>{me.value.author}</span> <button type="button" class="plain" onClick={endSession}>Log out</button></div>
            )}
        </nav>
    );
}

function App() {
    const [error, setError] = useState('');
    const parts = partsOf(currentHash.value);
    useEffect(() => {
        // Request the first page's data in parallel with whoami. A restricted account must ask again.
        resources('namespace');
        if (parts.length < 2 && kindOf(parts[0])) resources(parts[0], selectedNamespace.value);
        whoAmI().then(() => hasRole('viewer') || reload(parts[0]), e => me.value === undefined && setError(message(e)));
    }, []);
    if (me.value === null) return <LogIn />;
    if (me.value === undefined) return <main class="login">{error && <p class="error" role="alert">{error}</p>}</main>;
    return (
        <>
            <Navigation here={parts[0]} />
            <main tabIndex={-1}>
                {offline.value && <p class="offline" role="alert">{offline.value}</p>}
                <Screen parts={parts} />
            </main>
            <Notice />
        </>
    );
}

effect(() => {
    const [kind, ...rest] = partsOf(currentHash.value);
    document.title = `${[kind === 'route' ? rest[1] ?? rest[0] : rest.at(-1), titleOf(kind), 'DGate'].filter(Boolean).join(' · ')}`;
});
void resumeSso().then(() => {
    void finishLogout();
    currentHash.value = location.hash;
    render(<App />, document.getElementById('app')!);
});
