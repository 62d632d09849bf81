// The operations and migration guides work as written. Their "$ COMMAND" lines run against the
// server of "make run", with the page's "yaml file=NAME" blocks as files.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { withMakeRun } from '../lib/examples.mjs';
import { freePort } from '../lib/gateway.mjs';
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
    test(`the commands of ${page} give its output`, (t) => withMakeRun(t, async (reader, ports) => {
        for (const [, name, text] of readFileSync(page, 'utf8').matchAll(/^```(?:yaml|nginx) file=(\S+)\n([^]*?)^```/gm))
            writeFileSync(join(reader.cwd, name), text.replace(':8888', `:${ports[8888]}`));
        ports[3999] = await freePort(); // an upstream that is down
        await follow(page, { ...reader, section, restore: (printed) => printed.replaceAll(`127.0.0.1:${ports[3999]}`, '127.0.0.1:3999') });
    }));
