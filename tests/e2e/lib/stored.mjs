// Resources that an earlier release has stored.
import assert from 'node:assert/strict';

// Every field of want is in got; later versions may add some.
export function assertHas(got, want, where) {
    if (want === null || typeof want !== 'object') assert.deepEqual(got, want, where);
    else if (Array.isArray(want)) assert.equal(got?.length, want.length, where);
    if (want !== null && typeof want === 'object') for (const key of Object.keys(want)) assertHas(got[key], want[key], `${where}.${key}`);
}
