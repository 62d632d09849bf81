// Imported APIs whose names collide: apply updates an API's own resources, and never those of another.
import assert from 'node:assert/strict';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { withGateway } from '../lib/gateway.mjs';

const spec = (title, port, ...paths) => JSON.stringify({
    openapi: '3.0.3',
    info: { title, version: '1' },
    servers: [{ url: `http://127.0.0.1:${port}` }],
    security: [{ key: [] }],
    components: { securitySchemes: { key: { type: 'apiKey', in: 'header', name: 'X-Key' } } },
    paths: Object.fromEntries(paths.map((path) => [path, { get: {} }])),
});

test('names of imported APIs', (t) => withGateway({ workers: 1 }, async (gateway) => {
    const run = (args, input) => cli(gateway.adminUrl, args, { input });
    const convert = async (text, options = '') => (await run(`import -o json ${options} -`, text)).stdout;
    // c44c59c wrote the same, without tags.
    const untagged = (text) => JSON.stringify(JSON.parse(text), (key, value) => (key === 'tags' ? undefined : value));
    let count = 0;
    // Returns a function that runs a command on a file in a new namespace.
    const fresh = async () => {
        const name = `n${count++}`;
        await gateway.put('namespace', { name });
        return async (file, status = 0, command = 'apply') => {
            const result = await run(`${command} -n ${name} -f -`, file);
            assert.equal(result.status, status, result.stdout + result.stderr);
            return result;
        };
    };

    for (const [what, first, second] of [
        ['Cyrillic titles', spec('Заказы API', 1, '/orders'), spec('Платежи API', 2, '/payments')],
        ['CJK titles on one server', spec('订单', 1, '/orders'), spec('支払い', 1, '/payments')],
        ['titles that differ in punctuation', spec('C++ API', 1, '/a'), spec('C# API', 2, '/b')],
        ['long titles', spec(`${'long '.repeat(30)}1`, 1, '/a'), spec(`${'long '.repeat(30)}2`, 1, '/b')],
        ['one title, and one common operation', spec('FastAPI', 1, '/health', '/a'), spec('FastAPI', 2, '/health', '/b')],
        ['no titles', spec(undefined, 1, '/a'), spec(undefined, 2, '/b')],
        ['a route name that two titles give', spec('a', 1, '/get/b'), spec('a get', 2, '/b')],
    ])
        await t.test(`the second API does not replace the first: ${what}`, async () => {
            const [one, two] = [await convert(first), await convert(second)];
            for (const stored of [one, untagged(one)]) {
                const apply = await fresh();
                await apply(stored);
                assert.match((await apply(two, 1)).stderr, /does not belong to the imported API[^]*--name/);
                assert.match((await apply(stored)).stdout, /^0 to create, 0 to change/);
            }
        });

    const orders = await convert(spec('Заказы API', 1, '/orders', '/health'));
    const payments = spec('Платежи API', 2, '/payments');

    await t.test('--name keeps APIs apart, and --adopt or the pruned set replaces one', async () => {
        const apply = await fresh();
        const other = await convert(payments);
        await apply(orders);
        await apply(other, 6, 'diff');
        await apply(other, 1, 'plan');
        await apply(other, 1, 'apply --set new --prune');
        assert.match((await apply(await convert(payments, '--name платежи'))).stdout, /3 to create, 0 to change/);
        const adopting = await fresh();
        await adopting(orders);
        await adopting(other, 0, 'apply --set new --adopt');
        const inSet = await fresh();
        await inSet(orders, 0, 'apply --set shop');
        await inSet(other, 1, 'apply --set shop');
        await inSet(other, 0, 'apply --set shop --prune');
    });

    await t.test('an API updates its own resources, also those that an earlier release imported', async () => {
        const names = Object.values(JSON.parse(orders)).flat().map((r) => r.name);
        assert.deepEqual(names, ['api-callers', 'api', 'api-get-orders', 'api-get-health']);
        for (const stored of [orders, untagged(orders)])
            for (const [next, created] of [
                [spec('Заказы API', 1, '/orders', '/health'), 0],
                [spec('Заказы API', 2, '/orders', '/health', '/new'), 1],
                [spec('Заказы API', 1, '/orders', '/a', '/b', '/c'), 3],
                [spec('Покупки API', 1, '/orders', '/health'), 0],
            ]) {
                const apply = await fresh();
                await apply(stored);
                assert.match((await apply(await convert(next))).stdout, new RegExp(`^${created} to create`, 'm'));
            }
    });

    await t.test('the import says when a name is not the one that the file chose', async () => {
        const notes = async (text, options = '') => (await run(`import ${options} -`, text)).stderr;
        for (const title of ['Заказы API', '订单', 'Café', 'long '.repeat(8), '', 'a\nб']) assert.match(await notes(spec(title, 1, '/a')), /--name/, title);
        assert.doesNotMatch(await notes(spec('Books API', 1, '/a')), /--name/);
        assert.doesNotMatch(await notes(payments, '--name pay'), /--name/);
        const kong = (name) => JSON.stringify({ _format_version: '3.0', services: [{ name, url: 'http://127.0.0.1:1', routes: [{ paths: ['/a'] }] }] });
        for (const name of [undefined, 'x'.repeat(101)]) assert.match(await notes(kong(name)), /may get the same name/);
        assert.doesNotMatch(await notes(kong('заказы')), /same name/);
    });
}));
