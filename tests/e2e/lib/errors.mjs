// Assertions on error responses. Tests identify an error by its code, and an invalid field by its
// path and its own code. They check a message only for the names and limits that it must mention,
// so that it can be reworded.
import assert from 'node:assert/strict';

/** An error with that code. */
export const coded = (code, ...mentions) => ({ code, mentions });

/** An error whose list has an item with that path and code. */
export const invalid = (path, code, ...mentions) => ({ path, code, mentions });

/** Takes a response, or its parsed body. */
export function assertError(response, { path, code, mentions }) {
    const body = response.json ?? response;
    const shown = JSON.stringify(body);
    const found = path === undefined ? body : body.errors?.find((item) => item.path === path && item.code === code);
    assert.equal(found?.code, code, `expected ${code} ${path ?? ''} in ${shown}`);
    for (const text of mentions) assert.ok(found.error.includes(text), `expected a mention of ${text} in ${shown}`);
}
