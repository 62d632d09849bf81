// A change that takes a worker long to load is atomic, and no hang: the worker and its connections survive.
import assert from 'node:assert/strict';
import test from 'node:test';
import { until, withGateway } from '../lib/gateway.mjs';

test('megabytes of regular expressions do not get the worker killed', () => withGateway({ workers: 1, limits: { hang_cpu_ms: 200, module_cpu_ms: 50 } }, async (gateway) => {
    const [worker] = gateway.children('worker');
    const expression = '(?:[a-c]|x[0-9]+){1,40}'.repeat(4);
    const routes = Array.from({ length: 100 }, (_, r) => ({
        name: `r${r}`,
        methods: ['GET'],
        paths: Array.from({ length: 250 }, (_, p) => `/${r}/${p}/{v:${expression}}`),
        policies: { respond: { text: 'ok' } },
    }));
    const applied = await gateway.admin('POST', '/api/v1/apply', { routes }, { timeout: 120000 });
    assert.equal(applied.status, 200, applied.text.slice(0, 500));
    await until('the last route is served', async () => (await gateway.proxy('/99/249/abcx1')).text === 'ok', 120000);
    assert.deepEqual(gateway.children('worker'), [worker]);
}));

const COUNT = 700; // with three paths each, too many for a change in place
const COUNTER = 'let n = 0; export const requestHandler = (ctx: any) => ctx.response().send(String(++n));';

for (const [title, limits] of [['', {}], [', also past confirm_timeout_ms', { confirm_timeout_ms: 10 }]]) {
    test(`requests see all or nothing of a large change${title}`, () => withGateway({ workers: 1, limits }, async (gateway) => {
        await gateway.module('counter', COUNTER);
        await gateway.put('route', { name: 'counter', paths: ['/counter'], methods: ['GET'], modules: ['counter'] });
        let counted = 0;
        const versionAt = async (/** @type {number} */ i) => {
            const { status, text } = await gateway.proxy(`/p${i}`);
            return status === 404 ? 'none' : text;
        };
        // Each version moves every path to another route, so a mix would also leave paths without one.
        const routesOf = (/** @type {string} */ text, /** @type {number} */ shift) =>
            Array.from({ length: COUNT }, (_, i) => ({
                name: `r${i}`,
                paths: ['p', 'q', 'r'].map((prefix) => `/${prefix}${(i + shift) % COUNT}`),
                methods: ['GET'],
                policies: { respond: { text } },
            }));
        let before = 'none';
        for (const [after, routes] of /** @type {[string, object[]][]} */ ([['one', routesOf('one', 0)], ['two', routesOf('two', COUNT / 2)], ['none', []]])) {
            let isAnswered = false;
            const applying = gateway.admin('POST', '/api/v1/apply', { set: 'many', prune: true, allowEmpty: true, routes }, { timeout: 120000 }).finally(() => (isAnswered = true));
            let hasChanged = false;
            for (let i = 0, left = 5; left > 0; i++) {
                const mustBeNew = hasChanged || isAnswered;
                left -= Number(isAnswered);
                const version = await versionAt((i * 997) % COUNT);
                assert.ok(version === after || (version === before && !mustBeNew), `${version} on the way from ${before} to ${after}`);
                hasChanged = version === after;
                assert.equal((await gateway.proxy('/counter')).text, String(++counted), 'an unchanged route keeps its module instance');
            }
            const { status, text } = await applying;
            assert.equal(status, 200, text.slice(0, 500));
            before = after;
        }
    }));
}
