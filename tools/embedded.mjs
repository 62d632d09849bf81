// Lists the npm packages embedded in the programs, from esbuild's metafiles.
import { readdirSync, readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';

/** @param {string} metafiles the folder of esbuild's lists @returns {{ folder: string, name: string, version: string, license: string }[]} */
export function embeddedPackages(metafiles) {
    const folders = new Set();
    for (const file of readdirSync(metafiles).filter(name => name.endsWith('.meta.json')))
        for (const input of Object.keys(JSON.parse(readFileSync(join(metafiles, file), 'utf8')).inputs)) {
            const found = /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(input);
            if (found !== null)
                folders.add(realpathSync(found[0])); // node_modules may be a link
        }
    if (folders.size === 0)
        throw new Error(`no metafile under ${metafiles} names a package`);
    return [...folders].map(folder => ({ folder, ...JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) }));
}
