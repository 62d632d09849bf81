// A folder with the files and variables that the examples of site settings name.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { TestCa } from './certificates.mjs';
import { temporaryDirectory } from './gateway.mjs';

export const PASSWORD = 'first';
const TOKEN = 'example-token-0123456789';
export const ENV = { HASH: '$apr1$example1$X4h6ZKl2ENvJ4CpP5D4jJ/', API_KEY: TOKEN, CLIENT_SECRET: TOKEN, DNS_TOKEN: TOKEN };

/** Returns the folder, which the caller removes. cert.pem is for host. */
export function exampleProject(host) {
    const dir = temporaryDirectory();
    const ca = new TestCa();
    const { cert, key } = ca.issue([host]);
    rmSync(ca.dir, { recursive: true });
    for (const [name, text] of Object.entries({
        'ca.pem': ca.cert,
        'cert.pem': cert,
        'key.pem': key,
        htpasswd: `admin:${ENV.HASH}\n`,
        'public/index.html': 'index',
        'errors/404.html': 'missing',
        'errors/5xx.html': 'sorry',
        'app.ts': 'export default { fetch: () => new Response("app") };',
        'guard.ts': 'export const requestModifier = () => true;',
        'sign.ts': 'export function upstreamModifier() {}',
    })) {
        mkdirSync(dirname(join(dir, name)), { recursive: true });
        writeFileSync(join(dir, name), text);
    }
    return dir;
}
