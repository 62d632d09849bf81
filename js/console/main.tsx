// Console entry point: login state, hash routing and navigation.
import { render, type JSX } from 'preact';
import { effect, signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import { logOut, hasRole, me, message, offline, whoAmI } from './api.js';
import { kindOf, kinds, nameOf } from './kinds.js';
import { cluster, ClusterPage, refreshCluster } from './cluster_page.js';
import { HistoryPage } from './history_page.js';
import { ListPage, selectedNamespace } from './list_page.js';
import { clearLists, resources } from './lists.js';
import { LogIn } from './login.js';
import { DocumentPage } from './documents.js';
import { ModulePage } from './module_page.js';
import { Notice } from './components.js';
import { ResourcePage } from './resource_page.js';
import { StatsPage } from './stats_page.js';

const currentHash = signal(location.hash);
addEventListener('hashchange', () => (currentHash.value = location.hash));

/** '#/route/default/a%2Fb' is ['route', 'default', 'a/b']. */
const partsOf = (hash: string) => hash.replace(/^#\/?/, '').split('/').filter(Boolean).map(decodeURIComponent);

/** Pages other than resource lists. */
const otherPages: Record<string, { title: string; page: () => JSX.Element }> = {
    stats: { title: 'Statistics', page: StatsPage },
    history: { title: 'History', page: HistoryPage },
    cluster: { title: 'Cluster', page: ClusterPage },
};

function Screen({ parts }: { parts: string[] }) {
    const Other = otherPages[parts[0]]?.page;
    if (Other !== undefined) return <Other />;
    if (parts[0] === 'document' && parts.length === 4) return <DocumentPage key={parts.join('/')} parts={parts.slice(1)} />;
    if (parts[0] === 'module' && parts.length > 1) return <ModulePage key={parts.join('/')} parts={parts.slice(1)} />;
    const kind = kindOf(parts[0] ?? 'route');
    if (kind === undefined) return <div class="page"><p>Page not found.</p></div>;
    return parts.length > 1 ? <ResourcePage key={parts.join('/')} kind={kind} parts={parts.slice(1)} /> : <ListPage key={kind.name} kind={kind} />;
}

function NamespaceSelect() {
    const names = resources('namespace').value.items.map(nameOf);
    if (names.length < 2) return null;
    return (
        <select aria-label="Namespace" value={selectedNamespace.value} onChange={e => {
            selectedNamespace.value = e.currentTarget.value;
            localStorage.setItem('dgate-namespace', selectedNamespace.value);
        }}>
            <option value="*">All namespaces</option>
            {names.map(n => <option value={n}>{n}</option>)}
        </select>
    );
}

const MAIN_KINDS = 3; // the number of kinds in the first navigation group

function Navigation({ here }: { here: string }) {
    const [open, setOpen] = useState(false);
    useEffect(() => void refreshCluster().catch(() => undefined), []);
    const link = (name: string, text: string) => <li key={name}><a href={`#/${name}`} aria-current={name === here ? 'page' : undefined} onClick={() => setOpen(false)}>{text}</a></li>;
    return (
        <nav aria-label="Console" class={open ? 'open' : ''}>
            <div class="brand">
                <a href="#/route"><img src="icon.svg" alt="" width="22" height="22" /> DGate</a>
                <button type="button" class="menu" aria-expanded={open} onClick={() => setOpen(!open)}>Menu</button>
            </div>
            <NamespaceSelect />
            <ul>
                {kinds.slice(0, MAIN_KINDS).map(k => link(k.name, k.plural))}
                {Object.entries(otherPages).filter(([name]) => name !== 'cluster' || cluster.value).map(([name, o]) => link(name, o.title))}
            </ul>
            <ul>
                {kinds.slice(MAIN_KINDS).filter(k => hasRole('admin') || (k.name === 'listener' ? hasRole('viewer') : k.name !== 'user' && k.name !== 'token')).map(k => link(k.name, k.plural))}
            </ul>
            {me.value?.authenticated && (
                <div class="account"><span title={me.value.author}>{me.value.author}</span> <button type="button" class="plain" onClick={() => { clearLists(); void logOut(); }}>Log out</button></div>
            )}
        </nav>
    );
}

function App() {
    const [error, setError] = useState('');
    const parts = partsOf(currentHash.value);
    useEffect(() => {
        // Request the first page's data in parallel with whoami.
        resources('namespace');
        if (parts.length < 2 && kindOf(parts[0] ?? 'route')) resources(parts[0] ?? 'route', selectedNamespace.value);
        whoAmI().catch(e => me.value === undefined && setError(message(e)));
    }, []);
    if (me.value === null) return <LogIn />;
    if (me.value === undefined) return <main class="login">{error && <p class="error" role="alert">{error}</p>}</main>;
    return (
        <>
            <Navigation here={parts[0] ?? 'route'} />
            <main>
                {offline.value && <p class="offline" role="alert">{offline.value}</p>}
                <Screen parts={parts} />
            </main>
            <Notice />
        </>
    );
}

effect(() => {
    const [kind, ...rest] = partsOf(currentHash.value);
    document.title = `${[rest.at(-1), kindOf(kind ?? 'route')?.plural ?? otherPages[kind]?.title, 'DGate'].filter(Boolean).join(' · ')}`;
});
render(<App />, document.getElementById('app')!);
