// The examples of the logging and monitoring guides are followed from top to bottom on the server that "make run" starts.
import test from 'node:test';
import { withMakeRun } from '../lib/examples.mjs';
import { follow } from '../lib/transcript.mjs';

for (const page of ['docs/guides/operations/logging.md', 'docs/guides/operations/monitoring.md']) test(page, (t) => withMakeRun(t, (reader) => follow(page, reader)));
