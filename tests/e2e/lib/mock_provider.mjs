// A scriptable OIDC provider, for responses that a conforming one never sends. The code of a login is its nonce.
import assert from 'node:assert/strict';
import { sign } from 'node:crypto';
import http from 'node:http';
import https from 'node:https';
import { keyPair } from './key_pair.mjs';
import { stoppable } from './stoppable.mjs';

const pair = keyPair('ec', { namedCurve: 'P-256' });
export const JWK = { ...pair.publicKey.export({ format: 'jwk' }), kid: 'one' };
const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');

export function signToken(claims, header = { kid: 'one' }) {
    const text = `${encode({ alg: 'ES256', ...header })}.${encode({ sub: 'ada', aud: 'app', exp: Math.floor(Date.now() / 1000) + 864000, ...claims })}`;
    return `${text}.${sign('sha256', Buffer.from(text), { key: pair.privateKey, dsaEncoding: 'ieee-p1363' }).toString('base64url')}`;
}

// Each handler returns [status, body, headers], or a promise of that. A body that is not a string is sent as JSON.
export class MockProvider {
    metadata = {};
    claims = {}; // of ID tokens
    refreshTokens = []; // that it received
    codes = 0; // likewise
    paths = []; // of all requests

    discovery = () => [200, { issuer: this.url, jwks_uri: `${this.url}/keys`, authorization_endpoint: `${this.url}/authorize`, token_endpoint: `${this.url}/token`, userinfo_endpoint: `${this.url}/userinfo`, ...this.metadata }];
    keys = () => [200, { keys: [JWK] }];
    userinfo = () => [200, { sub: 'ada' }];
    code = (nonce) => [200, { access_token: 'a', refresh_token: `r${this.codes}`, id_token: this.token({ nonce }) }];

    // Rotates, and rejects a spent token as Dex does.
    refresh = (token) => this.refreshTokens.indexOf(token) < this.refreshTokens.length - 1
        ? [400, { error: 'invalid_request', error_description: 'Refresh token is invalid or has already been claimed by another client.' }]
        : [200, { access_token: 'a', refresh_token: `${token}+`, id_token: this.token() }];

    token(claims) {
        return signToken({ iss: this.url, ...this.claims, ...claims });
    }

    async route(req) {
        let text = '';
        for await (const chunk of req) text += chunk;
        const form = new URLSearchParams(text);
        this.paths.push(req.url);
        if (req.url.startsWith('/keys')) return this.keys(req.url);
        if (req.url === '/userinfo') return this.userinfo();
        if (req.url !== '/token') return this.discovery();
        if (form.has('code')) {
            this.codes++;
            return this.code(form.get('code'), form, req.headers);
        }
        this.refreshTokens.push(form.get('refresh_token'));
        return this.refresh(form.get('refresh_token'));
    }

    // tls is { cert, key }.
    async start(tls, host = '127.0.0.1', port = 0) {
        const serve = async (req, res) => {
            const [status, body, headers] = await this.route(req);
            if (status === 0) return req.socket.destroy();
            res.writeHead(status, headers).end(typeof body === 'string' || Buffer.isBuffer(body) ? body : JSON.stringify(body));
        };
        this.server = tls ? https.createServer(tls, serve) : http.createServer(serve);
        this.stop = stoppable(this.server);
        await new Promise((done) => this.server.listen(port, host, done));
        this.url = `${tls ? 'https' : 'http'}://${host}:${this.server.address().port}`;
        return this;
    }
}

// A provider that stops when the test t ends.
export async function mockProvider(t, tls) {
    const provider = await new MockProvider().start(tls);
    t.after(() => provider.stop());
    return provider;
}

// An upstream that responds with the request's headers. Returns its URL.
export async function echoUpstream(t) {
    const server = http.createServer((req, res) => res.end(JSON.stringify(req.headers)));
    await new Promise((done) => server.listen(0, '127.0.0.1', done));
    t.after(() => server.close().closeAllConnections());
    return `http://127.0.0.1:${server.address().port}`;
}

// Adds the route /NAME with that auth policy. A namespace other than default is served on NAMESPACE.test.
export async function addGuardedRoute(gateway, name, auth, upstream, namespace = 'default') {
    if (namespace !== 'default') {
        await gateway.put('namespace', { name: namespace });
        await gateway.put('domain', { name: namespace, namespace, patterns: [`${namespace}.test`] });
    }
    await gateway.put('service', { name: 'echo', namespace, urls: [upstream] });
    await gateway.put('route?consistency=all', { name, namespace, paths: [`/${name}`], methods: ['GET'], service: 'echo', policies: { auth } });
}

const firstCookie = (response) => response.headers['set-cookie'][0].split(';')[0];

// Opens the page. Returns a function that sends the authorization response, whose query it may change.
export async function beginLogin(gateway, path, headers = {}) {
    const redirect = await gateway.proxy(path, { headers: { Accept: 'text/html', ...headers } });
    assert.equal(redirect.status, 302, redirect.text);
    const params = new URL(redirect.headers.location).searchParams;
    const query = `code=${params.get('nonce')}&state=${params.get('state')}`;
    return (change = (same) => same) => gateway.proxy(`${new URL(params.get('redirect_uri')).pathname}?${change(query)}`, { headers: { Cookie: firstCookie(redirect), ...headers } });
}

// Returns the request options of a new session.
export async function logIn(gateway, path, headers = {}) {
    const response = await (await beginLogin(gateway, path, headers))();
    assert.equal(response.status, 302, response.text);
    return { headers: { Cookie: firstCookie(response), ...headers } };
}
