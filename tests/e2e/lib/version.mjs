// The version of this source tree, and the commit of the programs under test, which may be an earlier one.
import { execFileSync } from 'node:child_process';
import { SERVER } from './gateway.mjs';

export const VERSION = execFileSync('tools/version', { encoding: 'utf8' }).trim();
export const builtFrom = () => /\(commit (\S+)\)/.exec(execFileSync(SERVER, ['--version'], { encoding: 'utf8' }))[1];
