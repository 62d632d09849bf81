import { useEffect, useState } from 'preact/hooks';
import { logIn, logoutError, whoAmI } from './account.js';
import { message } from './api.js';
import { clearLists } from './lists.js';
import { encode } from './format.js';
import { readSso, ssoError, startSso, type Sso } from './sso.js';

function SsoButton() {
    const [sso, setSso] = useState<Sso>();
    const [busy, setBusy] = useState(false);
    useEffect(() => void readSso().then(setSso), []);
    if (sso === undefined) return null;
    const start = async () => {
        setBusy(true);
        ssoError.value = '';
        await startSso(sso).catch(e => (ssoError.value = message(e)));
        setBusy(false);
    };
    return (
        <>
            <p class="or">or</p>
            <button type="button" disabled={busy} onClick={start}>{busy ? 'Contacting the provider …' : `Log in with ${sso.label}`}</button>
            {ssoError.value && <p class="error" role="alert">{ssoError.value}</p>}
        </>
    );
}

export function LogIn() {
    const [method, setMethod] = useState<'password' | 'key'>('password');
    const [error, setError] = useState('');
    const [busy, setBusy] = useState(false);
    const show = (e: unknown): void => setError(message(e).replace(/^unauthorized: /, ''));
    // Without a login method, the server says how to get a token.
    useEffect(() => void whoAmI().catch(e => {
        if (e.code !== 'token_required') return;
        setMethod('key');
        show(e);
    }), []);
    const submit = async (event: SubmitEvent) => {
        event.preventDefault();
        const form = new FormData(event.target as HTMLFormElement);
        const text = (name: string) => String(form.get(name) ?? '');
        setBusy(true);
        setError('');
        clearLists();
        try {
            await logIn(method === 'key' ? `Bearer ${text('key').trim()}` : `Basic ${encode(`${text('user')}:${text('password')}`)}`);
        } catch (e) {
            show(e);
            setBusy(false);
        }
    };
    return (
        <main class="login">
            <form onSubmit={submit} aria-label="Log in">
                <h1><img src="icon.svg" alt="" width="28" height="28" /> DGate</h1>
                {logoutError.value && <p class="error" role="alert">{logoutError.value}</p>}
                {method === 'password' ? (
                    <>
                        <label>User<input name="user" autocomplete="username" required autoFocus /></label>
                        <label>Password<input name="password" type="password" autocomplete="current-password" required /></label>
                    </>
                ) : (
                    <label>Key or token<input name="key" type="password" autocomplete="off" required autoFocus /></label>
                )}
                {error && <p class="error" role="alert">{error}</p>}
                <button class="main" disabled={busy}>{busy ? 'Logging in …' : 'Log in'}</button>
                <button type="button" class="plain" onClick={() => setMethod(method === 'key' ? 'password' : 'key')}>
                    {method === 'key' ? 'Use a password' : 'Use a key or token'}
                </button>
                <SsoButton />
            </form>
        </main>
    );
}
