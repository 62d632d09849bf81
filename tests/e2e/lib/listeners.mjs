// Helpers for the tests of listeners.
import { request } from './gateway.mjs';

// The ports that freePort() hands out.
export const LISTENER_PORTS = ['13000-19999'];

// A route that responds with text on those listeners.
export const textRoute = (name, listeners, text, more = {}) =>
    ({ name, listeners, paths: ['/**'], methods: ['GET'], policies: { respond: { text } }, ...more });

// Returns the text of a 200 response, the status and code of another, or the code of a connection error.
export async function outcomeOf(url, host, options = {}) {
    try {
        const response = await request(url, { ...options, headers: { ...(host && { Host: host }), ...options.headers } });
        return response.status === 200 ? response.text : `${response.status} ${/"code":"(\w+)"/.exec(response.text)?.[1] ?? ''}`.trim();
    } catch (error) {
        return error.code;
    }
}
