// Type check and test run of an unsaved module on the server.
import { call, ApiError, type Fields } from './api.js';
import { nameOf, pathOf, kindOf } from './kinds.js';
import { decode } from './format.js';
import { importsOf } from './imports.js';
import { hostsOf } from './sites.js';

export interface Problem { file?: string; line?: number; column?: number; text: string }
export interface RunResult { status?: number; headers?: [string, string][]; body?: string; bodyBase64?: string; skippedPolicies?: string[]; notRouted?: string; log: string[] }
export interface Source { name: string; payloadRaw: string; moduleType: string }

const withoutExtension = (name: string) => name.replace(/\.[jt]s$/, '');

export const sourceOf = (r: Fields): Source => ({ name: nameOf(r), payloadRaw: decode(String(r.payload ?? '')), moduleType: String(r.moduleType ?? 'typescript') });

/** Returns modules and their transitive imports, skipping those that do not exist. */
export function withImports(first: Source[], others: Fields[]): Source[] {
    const all = new Map(others.map(r => [withoutExtension(nameOf(r)), r]));
    const found = [...first];
    for (let i = 0; i < found.length; i++)
        for (const name of importsOf(found[i].payloadRaw)) {
            const folder = found[i].name.split('/').slice(0, -1).join('/');
            const path = name.startsWith('.') ? new URL(name, `file:///${folder ? `${folder}/` : ''}`).pathname.slice(1) : name;
            const r = all.get(withoutExtension(path));
            if (r !== undefined && !found.some(s => s.name === nameOf(r))) found.push(sourceOf(r));
        }
    return found;
}

export const check = async (namespace: string, modules: Source[], moduleApi: string | undefined, abort: AbortSignal) =>
    (await call<{ problems: Problem[] }>('POST', `module-check?namespace=${encodeURIComponent(namespace)}`, { modules, moduleApi }, {}, abort)).data.problems;

export interface TestRequest { method: string; path: string; headers: string; body: string }

/** Without an upstream, an echo stands for it. */
export async function run(namespace: string, modules: Source[], input: TestRequest, route?: Fields, upstream?: string, moduleApi?: string, background?: boolean): Promise<RunResult> {
    const headers = Object.fromEntries(input.headers.split('\n').filter(l => l.includes(':')).map(l => [l.slice(0, l.indexOf(':')).trim(), l.slice(l.indexOf(':') + 1).trim()]));
    const host = route && hostsOf(route)[0]?.replace('*', 'www');
    if (host && !/^\s*host\s*:/im.test(input.headers)) headers.Host = host;
    const request = { method: input.method, path: input.path, headers, body: input.body || undefined };
    const body = { modules, request, upstream, echo: !upstream, route: route && nameOf(route), moduleApi, background };
    return (await call<RunResult>('POST', `module-run?namespace=${encodeURIComponent(namespace)}`, body)).data;
}

/** Returns an example path that matches the pattern. */
export const examplePath = (pattern: string) => pattern.replace(/\{\w+(?::[^}]*)?\}/g, '1').replace(/\*+$/, '') || '/';

export const isBusy = (error: unknown): boolean => error instanceof ApiError && error.code === 'busy';
export const isRuntimeMissing = (error: unknown) => error instanceof ApiError && error.code === 'runtime_not_installed';
export const routeLink = (r: Fields) => `#/${pathOf(kindOf('route')!, r)}`;
