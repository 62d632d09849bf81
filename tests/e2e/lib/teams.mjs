// A gateway that teams share: a key for the operator, and a token for each role that a test names.
import assert from 'node:assert/strict';
import { Gateway } from './gateway.mjs';
import { Raw } from './raw.mjs';

const ROOT_KEY = 'key-of-the-operator';
export const WITH_KEY = { auth_method: 'key', key_auth: { keys: [ROOT_KEY] } };

const pathOf = (path) => (path.startsWith('/') ? path : `/api/v1/${path}`);

export class Teams {
    headers = { root: { 'X-DGate-Key': ROOT_KEY }, anonymous: {} };

    // tokens: roles by caller name.
    static async start(tokens, config = {}) {
        const teams = new Teams();
        teams.gateway = await new Gateway({ workers: 1, ...config, admin: { ...WITH_KEY, ...config.admin } }).start();
        for (const [name, roles] of Object.entries(tokens)) await teams.token(name, roles);
        return teams;
    }

    async token(name, roles) {
        const { data } = await this.ok('root', 'PUT', 'token', { name, roles });
        this.headers[name] = { Authorization: `Bearer ${data.token}` };
    }

    ask(who, method, path, body, headers = {}) {
        return this.gateway.admin(method, pathOf(path), body, { headers: { ...this.headers[who], ...headers } });
    }

    async ok(who, method, path, body, headers) {
        const response = await this.ask(who, method, path, body, headers);
        assert.ok(response.status < 300, `${who}: ${method} ${path}: ${response.status} ${response.text}`);
        return response.json;
    }

    // Returns the error message.
    async forbidden(who, method, path, body, headers) {
        const response = await this.ask(who, method, path, body, headers);
        assert.equal(response.status, 403, `${who}: ${method} ${path}: ${response.text}`);
        return response.json.error;
    }

    // Sends the head of a request whose body has that length, and none of the body.
    async begin(who, method, path, length, headers = {}) {
        const all = { Host: '127.0.0.1', ...(length > 0 && { 'Content-Length': length }), ...this.headers[who], ...headers };
        const lines = Object.entries(all).map(([name, value]) => `${name}: ${value}\r\n`);
        return (await Raw.connect(this.gateway.adminPort)).send(`${method} ${pathOf(path)} HTTP/1.1\r\n${lines.join('')}\r\n`);
    }

    remove() {
        return this.gateway.remove();
    }
}

export async function withTeams(tokens, config, fn) {
    const teams = await Teams.start(tokens, config);
    try {
        await fn(teams);
    } finally {
        await teams.remove();
    }
}

// The status of the first response on a raw connection.
export async function statusOf(raw) {
    await raw.see(/^HTTP\/1\.1 \d{3} /);
    return Number(raw.text.slice(9, 12));
}
