// A gateway that two teams share: the namespaces a and b, with an editor's token for each.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Gateway } from './gateway.mjs';

export class Tenants extends Gateway {
    constructor(config = {}) {
        super({ workers: 1, ...config, admin: { auth_method: 'key', key_auth: { keys: ['root-key'] } } });
        this.logins = { root: { 'X-DGate-Key': 'root-key' } };
    }

    async start() {
        await super.start();
        for (const name of ['a', 'b']) {
            await this.ok('root', 'PUT', 'namespace', { name });
            await this.ok('root', 'PUT', 'domain', { name: 'main', namespace: name, patterns: [`${name}.example`] });
            await this.token(name, `${name}:editor`);
        }
        return this;
    }

    async token(name, roles) {
        const { data } = await this.ok('root', 'PUT', 'token', { name, roles });
        this.logins[name] = { Authorization: `Bearer ${data.token}` };
    }

    // who is 'root' or the name of a token.
    call(who, method, path, body, options = {}) {
        return this.admin(method, `/api/v1/${path}`, body, { timeout: 120000, headers: this.logins[who], ...options });
    }

    async ok(who, method, path, body) {
        const response = await this.call(who, method, path, body);
        assert.ok(response.status < 300, `${method} ${path}: ${response.status} ${response.text.slice(0, 300)}`);
        return response.json;
    }

    // Serves a module's requestHandler at /NAME of the namespace's host.
    async serve(ns, name, source) {
        await this.ok(ns, 'PUT', `module/${ns}/${name}`, { payloadRaw: source });
        await this.ok(ns, 'PUT', `route/${ns}/${name}`, { paths: [`/${name}`], methods: ['GET'], modules: [name] });
    }

    get(ns, path) {
        return this.proxy(path, { headers: { Host: `${ns}.example` }, timeout: 60000 });
    }

    // MiB of the control process: field is RssAnon for its heap now, VmHWM for its peak.
    memory(field) {
        const status = readFileSync(`/proc/${this.children('control')[0].pid}/status`, 'utf8');
        return Number(new RegExp(`${field}:\\s+(\\d+)`).exec(status)[1]) / 1024;
    }
}

export async function withTenants(config, fn) {
    const gateway = new Tenants(config);
    try {
        return await fn(await gateway.start());
    } catch (error) {
        error.message += `\n--- log ---\n${gateway.log.slice(-3000)}`;
        throw error;
    } finally {
        await gateway.remove();
    }
}
