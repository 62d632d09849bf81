// make interop: the real MCP clients and the MCP conformance suite, through both forms of the mcp policy.
// They need Node.js 22, which npm installs with them.
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

const PROJECT = resolve('tests/interop/mcp');
const stamp = join(PROJECT, 'node_modules', '.installed');
const lock = readFileSync(join(PROJECT, 'package-lock.json'), 'utf8');
if (!existsSync(stamp) || readFileSync(stamp, 'utf8') !== lock) {
    execFileSync(resolve('tools/npm'), ['ci', '--ignore-scripts', '--no-bin-links'], { cwd: PROJECT, stdio: 'inherit' });
    writeFileSync(stamp, lock);
}
const node = join(PROJECT, `node_modules/node-linux-${process.arch}/bin/node`);
if (existsSync(node)) process.exitCode = spawnSync(node, [join(PROJECT, 'run.mjs')], { stdio: 'inherit' }).status ?? 1;
else console.log(`skipped: npm has no Node.js 22 for ${process.arch}`);
