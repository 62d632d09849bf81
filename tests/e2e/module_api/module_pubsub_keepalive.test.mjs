// The keepalive comments of event streams (docs/guides/modules/pubsub.md). The first takes 15 seconds.
import assert from 'node:assert/strict';
import http2 from 'node:http2';
import test from 'node:test';
import { until, withGateway } from '../lib/gateway.mjs';
import { addNamespace } from '../lib/namespaces.mjs';
import { SOURCE, listen, publish } from '../lib/pubsub.mjs';

const config = { workers: 1, proxy: { enable_h2c: true }, limits: { module_idle_ms: 2000 } };

test('a silent event stream gets comments and stays open, over HTTP/1.1 and HTTP/2', () => withGateway(config, async (gateway) => {
    await addNamespace(gateway, 'a', SOURCE);
    const session = http2.connect(gateway.proxyUrl);
    try {
        const clients = [];
        for (const path of ['/events?topic=x', '/wrapped?topic=x']) {
            const client = { text: '' };
            const stream = session.request({ ':authority': 'a.test', ':path': path });
            stream.setEncoding('utf8').on('data', (chunk) => (client.text += chunk)).on('error', () => {});
            clients.push(client, await listen(gateway, path));
        }
        await until('a second comment', () => clients.every((client) => client.text.startsWith(':\n\n:\n\n')), 40000);
        await publish(gateway, { topic: 'x', data: 'news' });
        await until('the event', () => clients.every((client) => client.text.includes('data')));
        for (const client of clients) assert.match(client.text, /^(:\n\n)+data: news\n\n/);
    } finally {
        session.destroy();
    }
}));
