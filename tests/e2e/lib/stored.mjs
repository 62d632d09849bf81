// Resources that an earlier release has stored.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';

// Every field of want is in got; later versions may add some.
export function assertHas(got, want, where) {
    if (want === null || typeof want !== 'object') assert.deepEqual(got, want, where);
    else if (Array.isArray(want)) assert.equal(got?.length, want.length, where);
    if (want !== null && typeof want === 'object') for (const key of Object.keys(want)) assertHas(got[key], want[key], `${where}.${key}`);
}

/** Stores what a write rejects: restores the gateway's backup with one text replaced. Resolves to the response. */
export async function restoreWith(gateway, from, to) {
    const { text } = await gateway.admin('GET', '/api/v1/backup');
    assert.ok(text.includes(from), `the backup has ${from}`);
    const backup = { ...JSON.parse(text.replaceAll(from, to)), digest: undefined };
    backup.digest = createHash('sha256').update(JSON.stringify(backup)).digest('hex');
    const response = await gateway.admin('POST', '/api/v1/restore', backup);
    assert.equal(response.status, 200, response.text);
    return response;
}
