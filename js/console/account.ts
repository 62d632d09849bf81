// The account that owns the page. All state is in the page's memory, so a reload separates two accounts.
import { effect, signal } from '@preact/signals';
import { call, get, hasRole, me, message, openSession, ApiError, ENDING_KEY, SESSION_KEY, type Fields, type Me } from './api.js';

const NAMESPACE_KEY = 'dgate-namespace';
const PATIENCE_MS = 5000;
const RETRY_MS = 2000;

/** Unsaved edits by form, with the ETag that they are based on. */
export const drafts = new Map<string, { etag: string; value: Fields }>();
addEventListener('beforeunload', event => drafts.size > 0 && event.preventDefault());

/** The namespace that lists show; '*' selects all. */
export const selectedNamespace = signal(localStorage.getItem(NAMESPACE_KEY) ?? '*');
effect(() => (selectedNamespace.value === '*' ? localStorage.removeItem(NAMESPACE_KEY) : localStorage.setItem(NAMESPACE_KEY, selectedNamespace.value)));

/** Why the last session has not ended yet, otherwise empty. */
export const logoutError = signal('');

/** undefined before the first login, and null after a logout. An expiry keeps it. */
let owner: string | null | undefined;

function restart(): void {
    me.value = undefined;
    drafts.clear();
    location.reload();
}

export async function whoAmI(): Promise<void> {
    const { data } = await get<Me>('whoami');
    if (owner !== undefined && owner !== data.author) return restart();
    owner = data.author;
    me.value = data;
    if (!hasRole('viewer', selectedNamespace.value)) selectedNamespace.value = '*';
}

/** Logs in with the value of an Authorization header. */
export async function logIn(credential: string): Promise<void> {
    await openSession('session', { Authorization: credential });
    await whoAmI();
}

/** Ends the session of the last logout. Returns false if it has to try again later. */
export async function finishLogout(): Promise<boolean> {
    const key = localStorage.getItem(ENDING_KEY);
    try {
        if (key !== null) await call('DELETE', 'session', undefined, { 'X-DGate-Session': key }, AbortSignal.timeout(PATIENCE_MS));
    } catch (error) {
        if (!(error instanceof ApiError && error.status === 401)) {
            logoutError.value = `Logging out failed, so the session is still valid: ${message(error)}. Trying again …`;
            setTimeout(finishLogout, RETRY_MS);
            return false;
        }
    }
    localStorage.removeItem(ENDING_KEY);
    logoutError.value = '';
    return true;
}

/** Logs out, and continues at the URL that next() returns, if any. */
export async function logOut(next: () => Promise<string | undefined>): Promise<void> {
    [owner, me.value, selectedNamespace.value] = [null, undefined, '*'];
    drafts.clear();
    history.replaceState(null, '', location.pathname);
    localStorage.setItem(ENDING_KEY, localStorage.getItem(SESSION_KEY) ?? 'none');
    localStorage.removeItem(SESSION_KEY);
    if (!await finishLogout()) return void (me.value = null);
    const url = await next();
    if (url === undefined) restart();
    else location.replace(url);
}

// Tabs share the session.
addEventListener('storage', ({ key, newValue }) => {
    if (key === SESSION_KEY) void (newValue === null ? restart() : whoAmI().catch(() => undefined));
});
