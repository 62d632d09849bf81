// The validate policy with integers that a double would round.
import assert from 'node:assert/strict';
import test from 'node:test';
import { withGateway } from '../lib/gateway.mjs';

const [ID, NEXT] = ['1234567890123456789', '1234567890123456790'];

// A schema, valid values, and invalid ones.
const CASES = [
    ['{"uniqueItems":true}', [`[${ID},${NEXT}]`, `[{"a":${ID}},{"a":${NEXT}}]`, `[${ID},"${ID}"]`, `[${2n ** 127n},${2n ** 127n + 1n}]`], [`[${ID},${ID}]`, '[1000000000000000000,1e18]']],
    ['{"type":"integer","format":"int64","maximum":9007199254740992}', ['9007199254740992', `-${ID}`, '1'], ['9007199254740993', '1e16']],
    ['{"minimum":-9223372036854775808,"maximum":9223372036854775807}', ['9223372036854775807', '-9223372036854775808', '0.5'], ['9223372036854775808', '-9223372036854775809']],
    [`{"exclusiveMinimum":${ID}}`, [NEXT], [ID, '0']],
    ['{"maximum":1e23}', [`1${'0'.repeat(23)}`], [`2${'0'.repeat(23)}`, '9'.repeat(100)]],
    [`{"const":{"a":[${ID}]}}`, [`{"a":[${ID}]}`, `{"a":[${ID}.0]}`], [`{"a":[${NEXT}]}`, `{"a":["${ID}"]}`]],
    [`{"enum":[${ID},1e20]}`, [ID, `${ID}.0`, `1${'0'.repeat(20)}`], [NEXT, '1']],
    ['{"multipleOf":10}', [NEXT], [ID]],
    ['{"multipleOf":0.5,"format":"double"}', [ID], []],
    [`{"multipleOf":${ID}}`, [ID, '0'], [NEXT]],
    ['{"format":"int32"}', [], [ID]],
    [`{"minLength":${ID},"maxItems":${ID},"maxProperties":${ID}}`, ['[1]', '{"a":1}'], ['"a"']],
];

const withPolicy = (fn) => withGateway({ workers: 1 }, async (gateway) => {
    await gateway.module('ok', 'export const requestHandler = (ctx) => ctx.response().send("valid");');
    const store = async (name, section) => {
        const body = `{"name":"${name}","paths":["/${name}"],"methods":["*"],"modules":["ok"],"policies":{"validate":${section}}}`;
        const response = await gateway.admin('PUT', '/api/v1/route', body);
        assert.ok(response.status < 300, response.text);
    };
    await fn(store, gateway);
});

test('bodies', () => withPolicy(async (store, gateway) => {
    const post = (name, body) => gateway.proxy(`/${name}`, { method: 'POST', body, headers: { 'Content-Type': 'application/json' } });
    for (const [i, [schema, valid, invalid]] of CASES.entries()) {
        await store(`r${i}`, `{"body":${schema}}`);
        for (const text of [...valid, ...invalid]) assert.equal((await post(`r${i}`, text)).status, valid.includes(text) ? 200 : 400, `${schema}: ${text}`);
    }
    await store('id', `{"body":{"const":${ID}}}`);
    assert.equal((await post('id', NEXT)).json.error, `body must be equal to constant: ${ID}`);
    await store('ids', '{"body":{"uniqueItems":true}}');
    assert.equal((await post('ids', `[${Array.from({ length: 50000 }, (_, i) => BigInt(ID) + BigInt(i))}]`)).status, 200);
}));

test('parameters', () => withPolicy(async (store, gateway) => {
    await store('q', `{"query":{"properties":{"id":{"type":"array","uniqueItems":true,"items":{"type":"integer","minimum":${ID}}}}}}`);
    for (const [query, status] of [[`id=${ID}&id=${NEXT}`, 200], [`id=${ID}&id=${ID}`, 400], [`id=${BigInt(ID) - 1n}`, 400]])
        assert.equal((await gateway.proxy(`/q?${query}`)).status, status, query);
}));
