// Installs the packages of this folder, unless they are current.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

export const PROJECT = resolve('tests/interop/packages');

export function install() {
    const stamp = join(PROJECT, 'node_modules', '.installed');
    const lock = readFileSync(join(PROJECT, 'package-lock.json'), 'utf8');
    if (existsSync(stamp) && readFileSync(stamp, 'utf8') === lock) return;
    execFileSync(resolve('tools/npm'), ['ci', '--ignore-scripts'], { cwd: PROJECT, stdio: 'inherit' });
    writeFileSync(stamp, lock);
}
