// The editor schema agrees with apply --dry-run on the manual's files, and on copies with one key misspelt
// or all keys in another case.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import Ajv from 'ajv';
import { parse } from 'yaml';
import { CLI, cli } from '../lib/cli.mjs';
import { SERVER, withGateway } from '../lib/gateway.mjs';

const printed = (program, argument) => JSON.parse(execFileSync(program, [argument], { encoding: 'utf8', maxBuffer: 1 << 24 }));
const schema = printed(CLI, 'schema');
const validate = new Ajv.default({ strict: false, inlineRefs: false, code: { optimize: false } }).compile(schema);
const RESOURCES = ['sites', 'set', 'exact', ...Object.keys(schema.definitions).map((kind) => `${kind}s`)];
// Other errors, such as a reference to a resource of an earlier example, are beyond a schema.
const MALFORMED = /unknown (field|section|key)|: expected |is required|must be (?!in a directory)/;
const USER_JSON = /\.(schema|optionsSchema|data|options|json|validate\.\w+)$/;

// The resources of each YAML block, as [page, file].
function* manualFiles() {
    const pages = readdirSync('docs', { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.md')).sort();
    for (const page of ['README.md', ...pages.map((name) => join('docs', name))]) {
        if (page.includes('migration')) continue; // files of other products
        for (const [, text] of readFileSync(page, 'utf8').matchAll(/^```yaml\n([^]*?)^```/gm)) {
            if (!new RegExp(`^(${RESOURCES.join('|')}):`, 'm').test(text) || /^\s+image:/m.test(text)) continue;
            const file = parse(text);
            assert.ok(validate(file), `${page}: ${JSON.stringify(validate.errors)}`);
            yield [page, Object.fromEntries(Object.entries(file).filter(([key]) => RESOURCES.includes(key)))];
        }
    }
}

// Yields [path, copy] for each key, with that key misspelt.
function* misspelt(value, path = '') {
    if (value === null || typeof value !== 'object') return;
    for (const [key, member] of Object.entries(value)) {
        const isList = Array.isArray(value);
        const inner = isList ? path : `${path}.${path === '.sites' || /^[/~]/.test(key) ? '*' : key}`;
        if (!isList && !inner.endsWith('*')) yield [inner, Object.fromEntries(Object.entries(value).map(([k, v]) => [k === key ? `${k}q` : k, v]))];
        if (USER_JSON.test(inner)) continue;
        for (const [at, copy] of misspelt(member, inner)) yield [at, isList ? value.with(Number(key), copy) : { ...value, [key]: copy }];
    }
}

// Returns a copy in which stripPath is STRIP_PATH.
function shouted(value, path = '') {
    if (value === null || typeof value !== 'object' || USER_JSON.test(path)) return value;
    if (Array.isArray(value)) return value.map((member) => shouted(member, path));
    const respell = (key) => (path !== '.sites' && /^[a-z]\w*$/.test(key) ? key.replace(/(?<=[a-z])[A-Z]/g, '_$&').toUpperCase() : key);
    return Object.fromEntries(Object.entries(value).map(([key, member]) => [respell(key), shouted(member, `${path}.${key}`)]));
}

test('the server and the CLI print the same schema', () => {
    assert.deepEqual({ ...printed(SERVER, '--schema'), $schema: '' }, { ...schema, $schema: '' });
});

test('it knows the options of built-in modules', () => {
    const route = (name, options) => ({ routes: [{ name: 'r', paths: ['/'], modules: [{ name, options }] }] });
    assert.ok(validate(route('dgate:webhook', { format: 'stripe', secret: 's' })) && validate(route('own', { any: 1 })));
    assert.ok(!validate(route('dgate:webhook', { format: 'strip', secret: 's' })));
    assert.ok(!validate({ namespaces: [{ name: 'n', policies: { upstreamModifier: { name: 'dgate:webhook', options: { any: 1 } } } }] }));
});

test('it takes units, fractions, snake_case and variables in policies', () => {
    const route = (more) => ({ set: 's', exact: true, routes: [{ name: 'r', paths: ['/'], ...more }] });
    const policies = { cors: { origins: ['*'], max_age: '1d' }, compress: { minSize: '1K' }, split: { service: 's', percent: 0.5 }, respond: { status: '${STATUS}' } };
    assert.ok(validate({ ...route({ maxRequestBody: '10MB', ratePeriod: '1d', policies }), limits: { header_max: '1M' } }), JSON.stringify(validate.errors));
    assert.ok(validate({ secrets: [{ name: 's' }] }), 'as export writes it');
    for (const bad of [{ maxRequestBody: '10XB' }, { retries: '1K' }, { policies: { atuh: {} } }]) assert.ok(!validate(route(bad)), JSON.stringify(bad));
});

test("the manual's files and their misspelt copies", () => withGateway({}, async (gateway) => {
    writeFileSync(join(gateway.dir, 'stub.js'), 'export const requestModifier = () => {};');
    writeFileSync(join(gateway.dir, 'htpasswd'), '');
    // Files and variables that an example presumes are replaced, so that apply reaches its fields.
    const stubbed = (key, value) => {
        if (typeof value !== 'string') return value;
        if (/^users_?file$/i.test(key)) return './htpasswd';
        if (/File$/i.test(key) || /^\.\/.*\.[jt]s$/.test(value)) return './stub.js';
        return value.replace(/\$\{\w*HASH\}/g, `{SHA}${'x'.repeat(27)}=`).replace(/\$\{(\w*(?:KEY|TOKEN))\}/g, `$1${'x'.repeat(20)}`).replace(/\$\{\w+\}/g, 'x');
    };
    const dryRun = async (file) => {
        writeFileSync(join(gateway.dir, 'file.json'), JSON.stringify(file, stubbed));
        const { stdout, stderr } = await cli(gateway.adminUrl, 'apply --dry-run -f file.json', { cwd: gateway.dir });
        return stdout + stderr;
    };
    const seen = new Set();
    const disagreements = [];
    const compare = async (what, file) => {
        const output = await dryRun(file);
        if (validate(file) === MALFORMED.test(output)) disagreements.push(`${what}: ${output.slice(0, 300)}`);
    };
    for (const [page, file] of manualFiles()) {
        const declared = file.secrets?.filter((secret) => Object.keys(secret).length === 1) ?? []; // apply needs their values
        for (const { name } of declared) await gateway.put('secret', { name, data: 'x' });
        await compare(page, file);
        await compare(`${page} in upper case`, shouted(file));
        assert.ok(validate(shouted(file)), `${page}: ${JSON.stringify(validate.errors)}`);
        for (const [path, copy] of misspelt(file)) {
            if (!seen.has(path)) await compare(`${page} ${path}`, copy);
            seen.add(path);
        }
    }
    assert.deepEqual(disagreements, []);
    assert.ok(seen.size > 100, `${seen.size} keys`);
}));
