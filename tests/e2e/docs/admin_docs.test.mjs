// Each admin API page is followed from top to bottom on the server that "make run" starts.
import test from 'node:test';
import { withMakeRun } from '../lib/examples.mjs';
import { follow } from '../lib/transcript.mjs';

for (const page of ['admin-api', 'admin-api-resources', 'admin-api-state']) test(`docs/reference/${page}.md`, (t) => withMakeRun(t, ({ cwd, env }) =>
    follow(`docs/reference/${page}.md`, { cwd, env: { A: env.DGATE_ADMIN_API }, rewrite: (command) => command.replace(/\bcurl /g, 'curl -sS ') })));
