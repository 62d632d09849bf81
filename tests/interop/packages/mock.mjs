// The APIs that the programs call: OpenAI, Anthropic, a JWKS, Sentry, PostgREST, S3, Slack, Stripe, Neon, Upstash,
// an OAuth server and some documents.
import { createPublicKey } from 'node:crypto';
import { gzipSync } from 'node:zlib';

const json = (response, value, status = 200) => response.writeHead(status, { 'Content-Type': 'application/json' }).end(JSON.stringify(value));

function events(response, list) {
    response.writeHead(200, { 'Content-Type': 'text/event-stream' });
    for (const event of list) response.write(`${event.type ? `event: ${event.type}\n` : ''}data: ${typeof event === 'string' ? event : JSON.stringify(event)}\n\n`);
    response.end();
}

function chat(response, { stream, messages }) {
    const base = { id: 'c1', created: 1, model: 'm' };
    const content = `pong to ${messages[0].content}`;
    const usage = { prompt_tokens: 1, completion_tokens: 2, total_tokens: 3 };
    if (!stream) return json(response, { ...base, usage, choices: [{ index: 0, message: { role: 'assistant', content }, finish_reason: 'stop' }] });
    const chunk = (delta, reason = null) => ({ ...base, choices: [{ index: 0, delta, finish_reason: reason }] });
    return events(response, [chunk({ role: 'assistant', content: 'po' }), chunk({ content: 'ng' }), chunk({}, 'stop'), '[DONE]']);
}

function message(response, { stream }) {
    const base = { id: 'm1', type: 'message', role: 'assistant', model: 'm', usage: { input_tokens: 1, output_tokens: 2 } };
    if (!stream) return json(response, { ...base, content: [{ type: 'text', text: 'pong' }], stop_reason: 'end_turn' });
    return events(response, [
        { type: 'message_start', message: { ...base, content: [] } },
        { type: 'content_block_start', index: 0, content_block: { type: 'text', text: '' } },
        ...['po', 'ng'].map((text) => ({ type: 'content_block_delta', index: 0, delta: { type: 'text_delta', text } })),
        { type: 'content_block_stop', index: 0 },
        { type: 'message_delta', delta: { stop_reason: 'end_turn' }, usage: { output_tokens: 2 } },
        { type: 'message_stop' },
    ]);
}

/** Returns a request handler for node:http. publicKey is the PEM text of the key in the JWKS. */
export function mockHandler(publicKey) {
    let lastEvent = null;
    let object = '';
    return async (request, response) => {
        let body = '';
        for await (const chunk of request) body += chunk;
        const { pathname, search } = new URL(request.url, 'http://mock');
        switch (pathname) {
            case '/v1/chat/completions':
                return chat(response, JSON.parse(body));
            case '/v1/messages':
                return message(response, JSON.parse(body));
            case '/v1/files':
                return json(response, { uploaded: /filename="a.txt"[^]*\r\n\r\nsome text\r\n/.test(body) });
            case '/jwks':
                return json(response, { keys: [{ ...createPublicKey(publicKey).export({ format: 'jwk' }), kid: 'k' }] });
            case '/api/1/envelope/': {
                const event = body.split('\n').filter(Boolean).map((line) => JSON.parse(line)).find((item) => item.exception);
                if (event) lastEvent = { tags: event.tags, type: event.exception.values[0].type, value: event.exception.values[0].value };
                return json(response, {});
            }
            case '/last-event':
                json(response, lastEvent);
                return (lastEvent = null);
            case '/rest/v1/users':
                return json(response, [{ name: 'ada', search }]);
            case '/bucket/key':
                if (request.method === 'PUT') object = body;
                return response.end(request.method === 'GET' ? object : '');
            case '/page':
                return response.end(`<html><body>${'<div class="a"><p>some text in a paragraph</p><a href="/o">link</a></div>'.repeat(500)}`);
            case '/ok':
            case '/v1/customers/c':
                return json(response, { ok: true });
            case '/echo':
                return json(response, { method: request.method, type: request.headers['content-type'], body });
            case '/moved':
                return response.writeHead(307, { Location: '/echo' }).end();
            case '/gzip':
                return response.writeHead(200, { 'Content-Encoding': 'gzip' }).end(gzipSync('zipped'));
            case '/soap':
                return response.end(`<s:Envelope xmlns:s="u"><s:Body>${'<item id="1"><name>a product</name><price cur="EUR">12.50</price></item>'.repeat(100)}</s:Body></s:Envelope>`);
            case '/items':
                return json(response, { items: Array.from({ length: 100 }, (_, id) => ({ id, price: id % 7, n: 2 })) });
            case '/neon':
                return json(response, { fields: [{ name: 'n', dataTypeID: 23 }], rows: [['1']] });
            case '/upstash/pipeline':
                return json(response, JSON.parse(body).map(() => ({ result: 1 })));
            case '/slack/chat.postMessage':
                return json(response, { ok: true, body });
            case '/.well-known/openid-configuration':
                return json(response, { issuer: `http://${request.headers.host}`, token_endpoint: `http://${request.headers.host}/token` });
            case '/token':
                return json(response, { access_token: 'granted', token_type: 'bearer' });
            default:
                return json(response, { error: { message: 'not found' } }, 404);
        }
    };
}
