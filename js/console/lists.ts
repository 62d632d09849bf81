// Client-side cache of resource lists, loaded page by page, and polling.
import { signal, type Signal } from '@preact/signals';
import { get, me, type Fields } from './api.js';
import { affectsKind, subscribe } from './events.js';
import { kindOf, kinds, nameOf } from './kinds.js';

const FIRST_PAGE_SIZE = 100;
const PAGE_SIZE = 1000;
const RENDER_PAUSE_MS = 50;
const RELOAD_PAUSE_MS = 300; // changes within this time cause one reload

export interface List {
    items: Fields[];
    count: number;
    state: 'loading' | 'complete' | 'failed';
    error?: unknown;
}

interface Entry { list: Signal<List>; generation: number; isStale?: boolean }

const lists = new Map<string, Entry>();

/** namespace=* needs a role in all namespaces. Other accounts get one path for each of theirs that exists. */
export async function permittedPaths(path: string): Promise<string[]> {
    const roles = me.value?.roles;
    if (!roles || '*' in roles || !path.includes('namespace=*') || kindOf(path.split('?')[0])?.global) return [path];
    return (await readAll<Fields>('namespace')).map(nameOf).filter(name => name in roles).map(name => path.replace('namespace=*', `namespace=${encodeURIComponent(name)}`));
}

/** Reads all pages of a list. If there are several, preview gets a short first one. */
export async function readAll<T>(query: string, preview?: (items: T[], count: number) => Promise<unknown>, isStale?: () => boolean): Promise<T[]> {
    const parts = await Promise.all((await permittedPaths(query)).map(async path => {
        const items: T[] = [];
        for (let isShort = preview !== undefined; ; isShort = false) {
            const { data, count = 0 } = await get<T[]>(`${path}${path.includes('?') ? '&' : '?'}limit=${isShort ? FIRST_PAGE_SIZE : PAGE_SIZE}&offset=${items.length}`);
            items.push(...data);
            if (data.length === 0 || items.length >= count || isStale?.()) return items;
            if (isShort) await preview!(data, count);
        }
    }));
    return parts.flat();
}

async function load(query: string, entry: Entry) {
    entry.isStale = false;
    const generation = ++entry.generation;
    const show = (items: Fields[], count: number, state: List['state']): void => {
        if (generation === entry.generation) entry.list.value = { items, count, state };
    };
    // Let the first rows render before requesting the rest. An old list stays until the new one is complete.
    const preview = (items: Fields[], count: number): Promise<unknown> => {
        show(items, count, 'loading');
        return new Promise(done => setTimeout(done, RENDER_PAUSE_MS));
    };
    try {
        const items = await readAll(query, entry.list.peek().items.length === 0 ? preview : undefined, () => generation !== entry.generation);
        show(items, items.length, 'complete');
    } catch (error) {
        if (generation === entry.generation) entry.list.value = { ...entry.list.value, state: 'failed', error };
    }
}

/** Returns the list at an API path, loading it on first use and after a change. */
export function listOf(query: string): Signal<List> {
    let entry = lists.get(query);
    if (entry === undefined) {
        entry = { list: signal<List>({ items: [], count: 0, state: 'loading' }), generation: 0, isStale: true };
        lists.set(query, entry);
    }
    if (entry.isStale) void load(query, entry);
    return entry.list;
}

const versions = new Map([...kinds.map(k => k.name), 'document', 'credential'].map(kind => [kind, signal(0)]));

/** Grows with each change of a kind. */
export const versionOf = (kind: string): number => versions.get(kind)?.value ?? 0;

/** Outdates the lists of a kind. Those on the screen render again, and so reload. */
export function reload(kind: string): void {
    for (const [query, entry] of lists) {
        if (query.split(/[?/]/)[0] !== kind) continue;
        entry.isStale = true;
        entry.list.value = { ...entry.list.peek() };
    }
    if (versions.has(kind)) versions.get(kind)!.value++;
}

/** Follows the changes of all clients. Returns a function that stops it. */
export function followChanges(): () => void {
    const changed = new Set<string>();
    return subscribe('topics=changes', (event, data) => {
        if (changed.size === 0) setTimeout(() => changed.forEach(kind => changed.delete(kind) && reload(kind)), RELOAD_PAUSE_MS);
        // Changes before the stream opened are unknown.
        for (const kind of versions.keys())
            if (event === 'open' || (event === 'change' && affectsKind(data, kind === 'credential' ? 'document' : kind))) changed.add(kind);
    });
}

export function clearLists(): void {
    for (const entry of lists.values()) entry.generation++;
    lists.clear();
}

export const resources = (kind: string, namespace = '*') => listOf(`${kind}?namespace=${encodeURIComponent(namespace)}`);

export const keyOf = (namespace: string, name: string) => `${namespace}\n${name}`;

/**
 * Calls refresh repeatedly while the tab is visible. The pause is at least three times as long as
 * the call took. Returns a function that stops polling.
 */
export function poll(refresh: (abort: AbortSignal) => Promise<unknown>, pause = 3000): () => void {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const stopped = new AbortController();
    let isFirst = true;
    const tick = async () => {
        const begin = performance.now();
        if (!document.hidden) await refresh(stopped.signal).catch(() => undefined);
        if (!stopped.signal.aborted) timer = setTimeout(tick, Math.max(isFirst ? pause / 2 : pause, 3 * (performance.now() - begin)));
        isFirst = false;
    };
    void tick();
    return () => {
        stopped.abort();
        clearTimeout(timer);
    };
}
