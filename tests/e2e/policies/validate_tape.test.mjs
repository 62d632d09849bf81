// The validate policy gives a large body, which it reads from a tape, the same result as a small one.
import assert from 'node:assert/strict';
import test from 'node:test';
import { withGateway } from '../lib/gateway.mjs';

const PADDING = Buffer.alloc(256 * 1024, ' ');
const $schema = 'https://json-schema.org/draft/2020-12/schema';
const range = (count, make) => Array.from({ length: count }, (_, i) => make(i));
const wide = (prefix, count) => range(count, (i) => `"${prefix}${i}":${i}`);

/** Calls fn with a function that checks a text in both sizes against one of the schemas, and returns the error or "valid". */
const withSchemas = (schemas, fn) => withGateway({ workers: 1 }, async (gateway) => {
    await gateway.module('ok', 'export const requestHandler = (ctx) => ctx.response().send("valid");');
    for (const [name, body] of Object.entries(schemas)) await gateway.put('route', { name, paths: [`/${name}`], methods: ['POST'], modules: ['ok'], policies: { validate: { body } } });
    const post = async (name, body) => {
        const response = await gateway.proxy(`/${name}`, { method: 'POST', body, headers: { 'Content-Type': 'application/json' } });
        return response.status === 200 ? response.text : response.json.error.replace(/^body is not JSON: .*/s, 'not JSON');
    };
    await fn(async (name, text) => {
        const small = await post(name, Buffer.from(text));
        assert.equal(await post(name, Buffer.concat([Buffer.from(text), PADDING])), small, `${name}: ${text.slice(0, 200)}`);
        return small;
    });
});

test('syntax', () => withSchemas({ any: { minItems: 0 } }, async (check) => {
    const valid = ['0', '-0', '1E+2', '1e-999', 'null', '""', '\ufeff[]', ' \t\r\n{ "" : [ 1 , { } ] }', '"\\ud800\\/\x7f😀"'];
    const invalid = [' ', '01', '-', '1.', '.1', '1e', '+1', '1e+-1', 'nul', 'truefalse', 'NaN', '[', '[1,]', '[,1]', '[1 2]', '[}', '{]', '[]]', '{"a"}', '{"a":}', '{"a":1,}', '{1:1}', '{"a":1]',
        '"a', '"\n"', '"\\x"', '"\\u12g4"', '"\\', '[]\0', '\u00a0[]', ' \ufeff[]', ...['ff', 'c080', 'eda080', 'e282'].map((hex) => Buffer.from(`22${hex}22`, 'hex'))];
    for (const text of valid) assert.equal(await check('any', text), 'valid', text);
    for (const text of invalid) assert.equal(await check('any', text), 'not JSON', String(text));
}));

test('values', () => {
    const texts = ['0', '-1', '268435455', '268435456', '-268435456', '0.1', '19.99', '-1.5e-7', '1e22', '1e23', '123456789012345', '9007199254740991', '0.30000000000000004', '5e-324',
        `0.${'3'.repeat(80)}`, 'true', 'false', 'null', '""', '"é€😀"', '"\\"\\\\\\/\\b\\f\\n\\r\\t\\u00E9\\ud83d\\ude00"', '[]', '{}', '[[1],{"a":[]}]', '{"":1,"é":2,"__proto__":3}'];
    return withSchemas({ same: { items: texts.map((text) => ({ const: JSON.parse(text) })) }, unique: { uniqueItems: true } }, async (check) => {
        assert.equal(await check('same', `[${texts}]`), 'valid');
        assert.equal(await check('unique', `[${texts}]`), 'valid');
        for (const [i, text] of texts.entries()) {
            assert.match(await check('same', `[${texts.with(i, texts.at(i - 1))}]`), new RegExp(`^body/${i} must be equal`));
            assert.match(await check('unique', `[${texts},${text}]`), new RegExp(`## ${i} and`));
        }
        for (const pair of ['0,-0', '1,1.0', '100,1e2', '"a","\\u0061"', '{"a":1,"b":2},{"b":2,"a":1,"a":1}', `{${wide('k', 2000)}},{${wide('k', 2000).reverse()}}`])
            assert.match(await check('unique', `[${pair}]`), /## 0 and 1/);
    });
});

test('members', () => withSchemas({
    record: { required: ['a'], properties: { a: { type: 'integer' }, b: { $ref: '#' } }, additionalProperties: false, maxProperties: 2 },
    wide: { $schema, required: ['k1999'], anyOf: [{ patternProperties: { '^k': { type: 'integer' } } }], properties: { x: true }, unevaluatedProperties: false },
    list: { $schema, prefixItems: [true], allOf: [{ contains: { type: 'integer' } }], unevaluatedItems: false },
}, async (check) => {
    for (const [name, text, result] of [
        ['record', '{"a":1,"b":{"a":2,"a":2},"\\u0061":1}', 'valid'],
        ['record', '{"a":1,"\\u0061":"x"}', 'body must NOT have duplicate members: "a"'],
        ['record', '{"a":1,"b":{}}', "body/b must have required property 'a'"],
        ['record', '{"a":1,"__proto__":{}}', 'body must NOT have additional properties: "__proto__"'],
        ['wide', `{${wide('k', 2000)[7]},"x":{${wide('k', 2000).reverse()}},${wide('k', 2000)}}`, 'valid'],
        ['wide', `{${wide('k', 2000).with(1500, '"k1500":"x"')}}`, 'body/k1500 must be integer, or match another alternative'],
        ['wide', `{${wide('k', 1999)},"x":{"k1999":1}}`, "body must have required property 'k1999'"],
        ['wide', `{${wide('k', 2000)},"y":1}`, 'body must NOT have unevaluated properties: "y"'],
        ['list', `["a",${range(100, Number)}]`, 'valid'],
        ['list', `["a",${range(100, Number)},"b"]`, 'body must NOT have more than 101 items'],
    ])
        assert.equal(await check(name, text), result);
}));
