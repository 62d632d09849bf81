// A body for the admin API, saved or typed again as people, editors and other languages do: the same comes of it, or the
// answer names the cause.
import assert from 'node:assert/strict';
import test from 'node:test';
import { withGateway } from '../lib/gateway.mjs';

const PLAIN = `{
  "name": "café",
  "paths": ["/a/{id}"],
  "methods": ["GET", "POST"],
  "stripPath": true,
  "rateLimit": 100,
  "ratePeriod": "1m"
}
`;
const BOM = '\ufeff';
const swapped = (text) => Buffer.from(text, 'utf16le').swap16();

const SAME = {
    'with a byte-order mark': BOM + PLAIN,
    'with the line ends of Windows': PLAIN.replaceAll('\n', '\r\n'),
    'with a byte-order mark and the line ends of Windows': BOM + PLAIN.replaceAll('\n', '\r\n'),
    'in one line': JSON.stringify(JSON.parse(PLAIN)),
    'with escapes instead of other letters': PLAIN.replace('é', '\\u00e9'),
    'as Go spells fields': PLAIN.replace(/"(\w)(\w*)":/g, (_, first, rest) => `"${first.toUpperCase()}${rest}":`),
    'in capitals': PLAIN.replace(/"(\w+)":/g, (key) => key.toUpperCase()),
    'in snake_case': PLAIN.replace('stripPath', 'strip_path').replace('rateLimit', 'rate_limit').replace('ratePeriod', 'rate_period'),
    'in kebab-case': PLAIN.replace('stripPath', 'strip-path').replace('rateLimit', 'rate-limit'),
    'with methods in small letters': PLAIN.replace('GET', 'get'),
    'with a whole number as a fraction': PLAIN.replace('100', '100.0'),
    'with a number for the duration': PLAIN.replace('"1m"', '60000000000'),
};

const NAMED = {
    'in UTF-16': [Buffer.from(BOM + PLAIN, 'utf16le'), /line 1 column 1: not UTF-8; save it as UTF-8/],
    'in UTF-16, the other way round': [swapped(BOM + PLAIN), /line 1 column 1: not UTF-8; save it as UTF-8/],
    'in UTF-16 without a mark': [Buffer.from(PLAIN, 'utf16le'), /line 1 column 2: not UTF-8; save it as UTF-8/],
    'in Windows-1252': [Buffer.from(PLAIN, 'latin1'), /line 2 column 15: not UTF-8/],
    'with a comma too many': [PLAIN.replace('"1m"', '"1m",'), /line 8 column 1: .*'}'/],
    'with a comment': [`// a route\n${PLAIN}`, /line 1 column 1/],
    'with a number as text': [PLAIN.replace('100', '"100"'), /rateLimit: expected an integer, got a string/],
    'with a field twice': [PLAIN.replace('{\n', '{\n"Name": "x",'), /is given twice, also as/i],
    'with a misspelt field': [PLAIN.replace('stripPath', 'stripPaht'), /stripPaht: unknown field; did you mean stripPath\?/],
    empty: ['', /name: is required/],
};

test('a body that was saved again', async (t) => {
    await withGateway({ workers: 1 }, async (gateway) => {
        const put = (body) => gateway.admin('PUT', '/api/v1/route', undefined, { body });
        const expected = (await put(PLAIN)).json.data;
        assert.equal(expected.name, 'café');
        for (const [how, body] of Object.entries(SAME))
            await t.test(how, async () => {
                const answer = await put(body);
                assert.equal(answer.status, 200, answer.text);
                assert.deepEqual(answer.json.data, expected);
            });
        for (const [how, [body, cause]] of Object.entries(NAMED))
            await t.test(how, async () => {
                const answer = await put(body);
                assert.equal(answer.status, 400, answer.text);
                assert.match(answer.json.error, cause);
            });
    });
});
