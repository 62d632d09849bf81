// Helpers for the tests of encryption at rest.
import { createHmac, randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { until } from './gateway.mjs';

export function newKey() {
    const bytes = randomBytes(32);
    return { text: bytes.toString('base64'), id: createHmac('sha256', bytes).update('dgate key id').digest('hex').slice(0, 16) };
}

// The files under dir that contain text.
export function filesWith(dir, text, root = dir) {
    return readdirSync(dir).flatMap((name) => {
        const path = join(dir, name);
        const stat = statSync(path, { throwIfNoEntry: false });
        if (stat?.isDirectory()) return filesWith(path, text, root);
        return stat?.isFile() && readFileSync(path).includes(text) ? [relative(root, path)] : [];
    });
}

// The storage section of a gateway in dir, with these keys in a file.
export function storageWith(dir, keys, more = {}) {
    const file = join(dir, 'keys');
    writeFileSync(file, `# newest first\n${keys.map((key) => `${key.text}\n`).join('')}`);
    return { dir: join(dir, 'data'), ...(keys.length > 0 && { encryption_key_file: file }), ...more };
}

// Reloads the gateway with these keys, and waits for the result.
export async function reloadKeys(gateway, keys, more, result = 'reloaded: control') {
    const from = gateway.log.length;
    gateway.config.storage = storageWith(gateway.dir, keys, more);
    writeFileSync(gateway.file, JSON.stringify(gateway.config));
    gateway.child.kill('SIGHUP');
    await until(`the log has ${result}`, () => gateway.log.includes(result, from), 60000);
}

export const encryption = async (gateway) => (await gateway.admin('GET', '/api/v1/encryption')).json.data;

// Waits until every node uses the key; undefined: none.
export const usesKey = (gateway, key) => until(`the active key is ${key?.id}`, async () => {
    const { state, nodes } = await encryption(gateway);
    return state !== 'pending' && nodes.every((node) => node.keyId === (key?.id ?? null));
}, 60000, 100);

// A route /secret that responds with the secret s.
export const SECRET_ROUTE = {
    modules: [{ name: 'reveal', payloadRaw: 'import { getSecret } from "dgate/state"; export const requestHandler = (ctx) => ctx.response().send(getSecret("s"));' }],
    routes: [{ name: 'reveal', paths: ['/secret'], methods: ['GET'], modules: ['reveal'] }],
};
