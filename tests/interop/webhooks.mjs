// make interop: dgate:webhook must accept what the senders' own libraries sign, and reject what they reject.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { withGateway, withUpstream } from '../e2e/lib/gateway.mjs';
import { install, PROJECT } from './packages/install.mjs';

install();
const require = createRequire(join(PROJECT, 'package.json'));
const { webhooks: stripe } = require('stripe');
const { Webhook } = require('standardwebhooks');
const octokit = await import(join(PROJECT, 'node_modules/@octokit/webhooks-methods/dist-node/index.js'));

const keyOf = (text) => `whsec_${Buffer.from(text.repeat(8)).toString('base64')}`;
const [CURRENT, PREVIOUS, OTHER] = ['now', 'old', 'bad'].map(keyOf);
const BODIES = ['{"id":1}', '{ "text": "é 😀",\r\n "n": 9007199254740993 }\n', JSON.stringify({ text: 'x'.repeat(500000) })];

// sign() returns the headers. verify() throws or returns false if the library rejects them.
const SENDERS = {
    github: {
        sign: async (key, body) => ({ 'X-Hub-Signature-256': await octokit.sign(key, body) }),
        verify: (key, body, headers) => octokit.verify(key, body, headers['X-Hub-Signature-256']),
    },
    stripe: {
        sign: (secret, payload, timestamp) => ({ 'Stripe-Signature': stripe.generateTestHeaderString({ payload, secret, timestamp }) }),
        verify: (key, body, headers) => stripe.constructEvent(body, headers['Stripe-Signature'], key),
    },
    standard: {
        sign: (key, body, time) => ({ 'webhook-id': 'msg_1', 'webhook-timestamp': String(time), 'webhook-signature': new Webhook(key).sign('msg_1', new Date(time * 1000), body) }),
        verify: (key, body, headers) => new Webhook(key).verify(body, headers),
    },
};

const accepts = (sender, body, headers) => async (key) => Promise.resolve().then(() => sender.verify(key, body, headers)).then(Boolean, () => false);

await withUpstream((request, response) => request.pipe(response), (url) => withGateway({}, async (gateway) => {
    await gateway.put('service', { name: 'echo', urls: [url] });
    await gateway.put('secret', { name: 'current', data: CURRENT });
    await gateway.put('secret', { name: 'previous', data: PREVIOUS });
    for (const [format, sender] of Object.entries(SENDERS)) {
        const options = { format, secret: 'current', previousSecret: 'previous' };
        await gateway.put('route', { name: format, paths: [`/${format}`], service: 'echo', modules: [{ name: 'dgate:webhook', options }] });
        const counts = { 200: 0, 401: 0 };
        for (const key of [CURRENT, PREVIOUS, OTHER])
            for (const signed of BODIES)
                for (const [age, body] of [[0, signed], [200, signed], [400, signed], [0, `${signed} `]]) {
                    const headers = await sender.sign(key, signed, Math.floor(Date.now() / 1000) - age);
                    const isValid = (await Promise.all([CURRENT, PREVIOUS].map(accepts(sender, body, headers)))).includes(true);
                    const response = await gateway.proxy(`/${format}`, { method: 'POST', headers, body });
                    assert.equal(response.status, isValid ? 200 : 401, `${format}, ${age} s old: ${response.text.slice(0, 200)}`);
                    if (isValid) assert.equal(response.text, body);
                    counts[response.status]++;
                }
        assert.ok(counts[200] > 0 && counts[401] > 0);
        console.log(`${format}: ${counts[200]} accepted and ${counts[401]} rejected, as by its library`);
    }
}));
