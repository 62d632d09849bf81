// docs/reference/cli.md is followed from top to bottom on the server that "make run" starts.
import test from 'node:test';
import { withMakeRun } from '../lib/examples.mjs';
import { follow } from '../lib/transcript.mjs';

test('docs/reference/cli.md', (t) => withMakeRun(t, (reader) => follow('docs/reference/cli.md', reader)));
