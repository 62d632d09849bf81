// Helpers for the tests of quotas.
import assert from 'node:assert/strict';
import http from 'node:http';
import { Clock } from './clock.mjs';

/** A clock for gateways that shows the given time, so that no period ends during a test. */
export function clockAt(time) {
    const clock = new Clock();
    clock.set = (to) => clock.advance(Math.ceil((Date.parse(to) - Date.now()) / 1000) - clock.offset[0]);
    clock.set(time);
    return clock;
}

/** Returns the rows of a usage report. */
export async function usage(gateway, query = '', options = {}) {
    const response = await gateway.admin('GET', `/api/v1/usage?${query}`, undefined, options);
    assert.equal(response.status, 200, response.text);
    assert.equal(response.json.count, response.json.data.length);
    return response.json.data;
}

/** Sends requests from concurrent clients, which take turns among the gateways. Returns their number by status. */
export async function burst(gateways, path, total, clients = 64) {
    const agent = new http.Agent({ keepAlive: true });
    const counts = {};
    let left = total;
    await Promise.all(Array.from({ length: clients }, async (_, i) => {
        while (left-- > 0) {
            const { status } = await gateways[i % gateways.length].proxy(path, { agent });
            counts[status] = (counts[status] ?? 0) + 1;
        }
    }));
    agent.destroy();
    return counts;
}

/** A route without a handler: a request that its quota admits gets 501. */
export const quotaRoute = (name, quota, more = {}) => ({ name, paths: [`/${name}`], methods: ['*'], ...more, policies: { quota, ...more.policies } });
