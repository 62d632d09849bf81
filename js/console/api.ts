// Admin API client. Requests carry the session of the logged-in user.
import { signal } from '@preact/signals';
import { jsonText, parseJson, type ExactNumber, type InvalidInput } from './json.js';

export interface Problem { path: string; error: string; code?: string }
export type Json = null | boolean | number | ExactNumber | InvalidInput | string | Json[] | { [name: string]: Json };
export type Fields = { [name: string]: Json };
/** The configuration file that owns a resource. Of another node's file, only the node is known. */
export interface FileSource { file?: string; line?: number; site?: string; fields?: Record<string, number>; node?: string }
export interface ApiResponse<T> { data: T; count?: number; warnings?: string[]; source?: FileSource }
export interface Me { author: string; authenticated: boolean; readOnly?: boolean; sharesState?: boolean; roles: { [namespace: string]: string } }

/** An error response of the admin API. */
export class ApiError extends Error {
    constructor(readonly status: number, readonly code: string, message: string, readonly problems: Problem[], readonly data?: Json) {
        super(message);
    }
}

// The page is at …/ui/. The API URL is relative to it, so a reverse proxy may add a path prefix.
const root = new URL('../', location.href.replace(/#.*/, ''));
export const SESSION_KEY = 'dgate-session';
/** The key of a session that the server has yet to end. */
export const ENDING_KEY = 'dgate-ending';

/** The logged-in account: undefined until known, null if logged out. */
export const me = signal<Me | null | undefined>(undefined);
/** Error message while the server is unreachable, otherwise empty. */
export const offline = signal('');

const sessionHeader = () => ({ 'X-DGate-Session': localStorage.getItem(SESSION_KEY) ?? 'none' });

export async function send(method: string, path: string, body?: BodyInit, headers: Record<string, string> = {}, abort?: AbortSignal): Promise<Response> {
    let response;
    try {
        // An ETag covers a resource, but not its source.
        response = await fetch(new URL(path, root), { method, body, headers: { ...sessionHeader(), ...headers }, signal: abort, cache: 'no-store' });
    } catch (error) {
        if (!abort?.aborted) offline.value = 'Cannot reach the server.';
        throw error;
    }
    offline.value = '';
    if (response.status === 401 && !('X-DGate-Session' in headers)) me.value = null;
    return response;
}

async function errorOf(response: Response): Promise<ApiError> {
    const text = await response.text();
    try {
        const { error, code, errors, data } = JSON.parse(text);
        return new ApiError(response.status, code ?? '', error ?? text, errors ?? [], data);
    } catch {
        return new ApiError(response.status, '', text || `status ${response.status}`, []);
    }
}

// Responses with stored values, whose numbers must stay as they are. Others hold measurements.
const STORED = /^(collection|document|domain|history|listener|module|namespace|rollback|route|service)([/?]|$)|^route-status\//;

/** A string body is sent as it is. */
export async function call<T>(method: string, path: string, body?: unknown, headers?: Record<string, string>, abort?: AbortSignal): Promise<ApiResponse<T> & { etag: string }> {
    // A browser would resolve such a segment, and so address another resource.
    if (/^[^?]*\/\.\.?([/?]|$)/.test(path)) throw new Error('A browser cannot address the names "." and "..". Use another name, or the CLI.');
    const response = await send(method, `api/v1/${path}`, body === undefined || typeof body === 'string' ? body : jsonText(body), headers, abort);
    if (!response.ok) throw await errorOf(response);
    const text = await response.text();
    return { ...(STORED.test(path) ? parseJson<ApiResponse<T>>(text) : JSON.parse(text)), etag: response.headers.get('ETag') ?? '' };
}

export const get = <T>(path: string) => call<T>('GET', path);

/** Joins percent-encoded path segments. A literal "new" is the address of a new resource. */
export const encodePath = (...parts: string[]) => parts.map(part => (part === 'new' ? '%6Eew' : encodeURIComponent(part))).join('/');

/** Creates a session at an endpoint, and keeps its key. */
export async function openSession(path: string, headers: Record<string, string>): Promise<void> {
    const response = await call<{ key: string }>('POST', path, undefined, headers);
    localStorage.setItem(SESSION_KEY, response.data.key);
    localStorage.removeItem(ENDING_KEY); // its cookie is replaced
}

const RANKS = ['viewer', 'editor', 'admin'];

/** Returns true if the account has at least this role in the namespace ('*': in all namespaces). */
export function hasRole(role: 'viewer' | 'editor' | 'admin', namespace = '*'): boolean {
    const { roles } = me.value ?? { roles: {} as Me['roles'] };
    const granted = namespace === '*' ? Object.values(roles) : [roles[namespace] ?? roles['*']];
    return (namespace !== '*' || '*' in roles) && granted.every(r => RANKS.indexOf(r) >= RANKS.indexOf(role));
}

/** Returns true if the server rejects all changes, whatever the account's roles. */
export const isReadOnly = (): boolean => me.value?.readOnly === true;

/** Returns true if the account may change the resources of a namespace. */
export const canWrite = (namespace: string): boolean => !isReadOnly() && hasRole('editor', namespace);

/** Returns true if the account may change a namespace's state, such as quota counts. Pods that share it allow that. */
export const canWriteState = (namespace: string): boolean => (!isReadOnly() || me.value?.sharesState === true) && hasRole('editor', namespace);

/** Returns true if the account may write in any namespace. */
export const canWriteAnywhere = () => !isReadOnly() && isEditorAnywhere();

export const isEditorAnywhere = (): boolean => Object.values(me.value?.roles ?? {}).some(r => r !== 'viewer');

export const message = (error: unknown) => (error instanceof Error ? error.message : String(error));
