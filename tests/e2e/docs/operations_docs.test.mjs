// The operations and migration guides work as written. Their "$ COMMAND" lines run against the
// server of "make run", with the page's "yaml file=NAME" blocks as files.
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { BIN, freePort, Gateway } from '../lib/gateway.mjs';
import { follow } from '../lib/transcript.mjs';

const TRANSCRIPTS = [
    { page: 'docs/guides/operations/backup.md', section: 'Through the admin API' },
    { page: 'docs/guides/operations/declarative-configuration.md' },
    { page: 'docs/guides/operations/troubleshooting.md' },
    { page: 'docs/guides/modules/versions.md' },
    { page: 'docs/guides/migration/from-kong.md' },
    { page: 'docs/guides/migration/from-nginx.md', section: 'Migrate from nginx' },
    { page: 'docs/guides/migration/from-openapi.md' },
];

for (const { page, section } of TRANSCRIPTS)
    test(`the commands of ${page} give its output`, async () => {
        const gateway = new Gateway({}, { env: { PORT: '0', ADMIN_PORT: '0', TEST_SERVER_PORT: `${await freePort()}` } });
        gateway.file = join(gateway.dir, 'config.dgate.yaml');
        copyFileSync('config.dgate.yaml', gateway.file);
        gateway.config.test_server = {};
        try {
            await gateway.startFile();
            for (const [, name, text] of readFileSync(page, 'utf8').matchAll(/^```(?:yaml|nginx) file=(\S+)\n([^]*?)^```/gm))
                writeFileSync(join(gateway.dir, name), text.replace(':8888', `:${gateway.testPort}`));
            const env = { HOME: gateway.dir, DGATE_ADMIN_API: gateway.adminUrl, PATH: `${BIN}:${process.env.PATH}` };
            const unused = `http://127.0.0.1:${await freePort()}`;
            // One pass over whole ports: a second one would find 3999 in an admin port such as 39991.
            const urls = { 8080: gateway.proxyUrl, 9080: gateway.adminUrl, 3999: unused };
            const rewrite = (command) => command.replace(/http:\/\/127\.0\.0\.1:(\d+)/g, (url, port) => urls[port] ?? url);
            const restore = (printed) => printed.replaceAll(unused, 'http://127.0.0.1:3999');
            await follow(page, { section, cwd: gateway.dir, env, rewrite, restore });
        } catch (error) {
            error.message += `\n--- log ---\n${gateway.log.slice(-3000)}`;
            throw error;
        } finally {
            await gateway.remove();
        }
    });
