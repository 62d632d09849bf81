// Single sign-on: sends the browser to the identity provider, and relays its response to the admin API.
import { signal } from '@preact/signals';
import { logOut } from './account.js';
import { ApiError, call, get, me, message, openSession } from './api.js';

export interface Sso { label: string; consoleUrl: string; logoutUrl?: string }

// In sessionStorage, which only this tab can read: the attempt's secret, and the page to return to.
const ATTEMPT_KEY = 'dgate-sso-attempt';
// In localStorage after a logout or a rejected user. The provider then asks who logs in, instead of reusing its session.
const PROMPT_KEY = 'dgate-sso-prompt';

/** Why the last login failed, otherwise empty. */
export const ssoError = signal('');

/** Returns undefined if the server has no single sign-on. */
export const readSso = (): Promise<Sso | undefined> => get<Sso>('sso').then(response => response.data, () => undefined);

async function leaveForProvider(): Promise<void> {
    const query = localStorage.getItem(PROMPT_KEY) === null ? '' : '?prompt=login';
    const { url, attempt } = (await call<{ url: string; attempt: string }>('POST', `sso/login${query}`)).data;
    sessionStorage.setItem(ATTEMPT_KEY, JSON.stringify({ attempt, hash: location.hash }));
    location.assign(url);
}

/** Starts a login. The provider returns to consoleUrl, so a page of another origin first moves there. */
export async function startSso(sso: Sso): Promise<void> {
    if (new URL(sso.consoleUrl).origin === location.origin) return leaveForProvider();
    location.assign(`${sso.consoleUrl}?sso${location.hash}`);
}

async function relayResponse(query: string): Promise<void> {
    const stored = sessionStorage.getItem(ATTEMPT_KEY);
    const { attempt = '', hash = '' } = JSON.parse(stored ?? '{}') as { attempt?: string; hash?: string };
    sessionStorage.removeItem(ATTEMPT_KEY);
    history.replaceState(null, '', location.pathname + hash);
    await openSession(`sso/session${query}`, { 'X-DGate-Login': attempt });
    localStorage.removeItem(PROMPT_KEY);
}

/** Continues the login that led to this page, if there is one. It removes the query from the address. */
export async function resumeSso(): Promise<void> {
    const query = location.search;
    const parameters = new URLSearchParams(query);
    try {
        if (parameters.has('state')) {
            await relayResponse(query);
        } else if (parameters.has('sso')) {
            history.replaceState(null, '', location.pathname + location.hash);
            await leaveForProvider();
        }
    } catch (error) {
        if (error instanceof ApiError && error.code === 'sso_no_role') localStorage.setItem(PROMPT_KEY, '');
        ssoError.value = message(error);
    }
}

/** Logs out a local account or an SSO user. */
export async function endSession(): Promise<void> {
    const isSso = me.value?.author.startsWith('sso:') === true;
    ssoError.value = '';
    if (isSso) localStorage.setItem(PROMPT_KEY, '');
    await logOut(async () => (isSso ? (await readSso())?.logoutUrl : undefined));
}
