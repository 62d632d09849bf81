// Conditions of the access policy on client certificates, where there is none. kubernetes/ingress.test.mjs has mTLS.
import assert from 'node:assert/strict';
import test from 'node:test';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { freePort, withGateway } from '../lib/gateway.mjs';

test('clientSubject must compile, needs HTTP, and rejects clients without a certificate', async () => {
    const port = await freePort();
    await withGateway({ workers: 1, proxy: { listener_ports: [String(port)] } }, async (gateway) => {
        const route = (access) => ({ name: 'r', paths: ['/'], methods: ['GET'], policies: { access, respond: { text: 'in' } } });
        assertError(await gateway.admin('PUT', '/api/v1/route', route({ clientSubject: 'CN=(' })), invalid('policies.access.clientSubject', 'invalid_value'));
        await gateway.put('route', route({ clientSubject: '.*' }));
        assertError(await gateway.proxy('/'), coded('client_certificate_required'));
        await gateway.put('route', route({ clientIntermediates: 0 }));
        assert.equal((await gateway.proxy('/')).text, 'in');

        await gateway.put('listener', { name: 'tcp', port, protocol: 'tcp', namespaces: ['default'] });
        await gateway.put('service', { name: 's', urls: [gateway.proxyUrl] });
        const tcp = { name: 'tcp', listeners: ['tcp'], service: 's', policies: { access: { clientIntermediates: 1 } } };
        assertError(await gateway.admin('PUT', '/api/v1/route', tcp), invalid('policies.access', 'invalid_value'));
    });
});
