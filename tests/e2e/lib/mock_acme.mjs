// An ACME server that validates nothing, for behavior that Pebble does not have.
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import https from 'node:https';
import { join } from 'node:path';
import { TestCa } from './certificates.mjs';

export const problem = (status, type, more = {}, headers = {}) => ({ status, headers, body: { type: `urn:ietf:params:acme:error:${type}`, detail: type, ...more } });

export class MockAcme {
    issuer = new TestCa();
    directory = ''; // its URL, once it listens
    requests = []; // { path, payload, account, at }
    issued = []; // the names of each certificate
    accounts = 0;
    orders = []; // { authorizations, chain }
    days = 90; // until a certificate expires, by the real clock
    // Returns a response to send instead of the usual one: { status, headers, body }.
    intercept = () => undefined;
    // Returns the error of a validation. As with step-ca, the authorization then stays pending.
    validate = () => undefined;

    // The given CA issues the certificate of the server itself.
    static async listen(ca, port = 0) {
        const acme = new MockAcme();
        acme.server = https.createServer(ca.issue(['127.0.0.1']), (req, res) => {
            let text = '';
            req.on('data', (chunk) => (text += chunk)).on('end', () => acme.handle(req.url, text, res));
        });
        await new Promise((done) => acme.server.listen(port, '127.0.0.1', done));
        acme.url = `https://127.0.0.1:${acme.server.address().port}`;
        acme.directory = `${acme.url}/directory`;
        return acme;
    }

    close() {
        this.server.closeAllConnections();
        this.server.close();
    }

    sentTo(path) {
        return this.requests.filter((r) => r.path.startsWith(path));
    }

    handle(path, text, res) {
        const decode = (part) => (part ? JSON.parse(Buffer.from(part, 'base64url')) : undefined);
        const jws = text ? JSON.parse(text) : {};
        const [resource, order] = path.split('?');
        const request = { path: resource, order, payload: decode(jws.payload), account: decode(jws.protected)?.kid, at: Date.now() };
        this.requests.push(request);
        const { status = 200, headers, body = '' } = this.intercept(request) ?? this.respond(request);
        const nonce = path === '/directory' ? {} : { 'Replay-Nonce': randomUUID() };
        res.writeHead(status, { ...nonce, ...headers }).end(typeof body === 'string' ? body : JSON.stringify(body));
    }

    respond({ path, payload, order: id = this.orders.length }) {
        const { url } = this;
        const [, kind, host, type] = path.split('/');
        const order = this.orders[id] ?? {};
        const authorization = order.authorizations?.[host];
        switch (kind) {
            case 'directory':
                return { body: { newNonce: `${url}/nonce`, newAccount: `${url}/new-account`, newOrder: `${url}/new-order`, renewalInfo: `${url}/renewal` } };
            case 'nonce':
                return {};
            case 'new-account':
                return { status: 201, headers: { Location: `${url}/account/${++this.accounts}` }, body: { status: 'valid' } };
            case 'account':
                return { body: { status: 'valid' } };
            case 'new-order':
                this.orders.push(order);
                order.authorizations = Object.fromEntries(payload.identifiers.map((identifier) => [identifier.value, {
                    identifier,
                    status: 'pending',
                    challenges: ['http-01', 'tls-alpn-01', 'dns-01'].map((t) => ({ type: t, status: 'pending', token: 't'.repeat(43), url: `${url}/challenge/${identifier.value}/${t}?${id}` })),
                }]));
                return { ...this.order(id), status: 201 };
            case 'authorization':
                return { body: authorization };
            case 'challenge': {
                const challenge = authorization.challenges.find((c) => c.type === type);
                const detail = this.validate(host, type);
                if (detail) challenge.error = { type: 'urn:ietf:params:acme:error:connection', detail };
                else challenge.status = authorization.status = 'valid';
                return { body: challenge };
            }
            case 'finalize':
                writeFileSync(join(this.issuer.dir, 'order.csr'), Buffer.from(payload.csr, 'base64url'));
                this.issued.push(Object.keys(order.authorizations));
                order.chain = this.issuer.run('x509', '-req', '-inform', 'DER', '-in', 'order.csr', '-CA', 'ca.pem', '-CAkey', 'ca.key', '-days', String(this.days),
                    '-set_serial', String(this.issued.length), '-subj', '/CN=ordered', '-copy_extensions', 'copy');
                return this.order(id);
            case 'order':
                return this.order(id);
            case 'certificate':
                return { body: order.chain };
            default:
                return problem(404, 'malformed');
        }
    }

    order(id) {
        const order = this.orders[id];
        const { url } = this;
        const ready = Object.values(order.authorizations).every((a) => a.status === 'valid');
        const status = ready ? 'ready' : 'pending';
        const authorizations = Object.keys(order.authorizations).map((host) => `${url}/authorization/${host}?${id}`);
        return { headers: { Location: `${url}/order?${id}` }, body: { status: order.chain ? 'valid' : status, authorizations, finalize: `${url}/finalize?${id}`, certificate: `${url}/certificate?${id}` } };
    }
}
