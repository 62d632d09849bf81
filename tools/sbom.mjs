#!/usr/bin/env node
// Writes a CycloneDX SBOM: the embedded npm packages, and the installed Debian packages of the libraries that the
// programs load. The output has no timestamp or host name.
//
//   tools/sbom.mjs FOLDER-OF-PROGRAMS FOLDER-OF-METAFILES OUTPUT-FILE [MORE-OF-DEBIAN'S-PACKAGES ...]
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { embeddedPackages } from './embedded.mjs';

const [programs, metafiles, out, ...more] = process.argv.slice(2);
if (out === undefined) {
    console.error("usage: tools/sbom.mjs FOLDER-OF-PROGRAMS FOLDER-OF-METAFILES OUTPUT-FILE [MORE-OF-DEBIAN'S-PACKAGES ...]");
    process.exit(2);
}

/** @param {string} text */
const escape = text => encodeURIComponent(text).replace(/%3A/g, ':');
/** @param {string} purl @param {string} name @param {string} version @param {object[]} licenses */
const component = (purl, name, version, licenses) => ({ type: 'library', 'bom-ref': purl, name, version, licenses, purl });

/** @param {string} license */
const npmLicense = license => (/^[\w.-]+$/.test(license) ? { license: { id: license } } : { expression: license });
const npm = embeddedPackages(metafiles).map(p =>
    component(`pkg:npm/${p.name.replace('@', '%40')}@${escape(p.version)}`, p.name, p.version, [npmLicense(p.license)]));

// Returns the license names in Debian's copyright files. For a file that is not machine-readable, it names the file.
/** @param {string} name */
function debianLicenses(name) {
    const file = `/usr/share/doc/${name}/copyright`;
    const names = new Set([...readFileSync(file, 'utf8').matchAll(/^License: *(\S.*)$/gm)].map(match => match[1].trim()));
    return (names.size > 0 ? [...names].sort() : [`see ${file}`]).map(license => ({ license: { name: license } }));
}

const system = Object.fromEntries([...readFileSync('/etc/os-release', 'utf8').matchAll(/^(\w+)="?([^"\n]*)/gm)].map(match => [match[1], match[2]]));
/** @param {string} name */
function debianPackage(name) {
    const format = '${Version}\t${Architecture}\t${source:Package}\t${source:Version}\n';
    const installed = execFileSync('dpkg-query', ['-W', '-f', format, name], { encoding: 'utf8' }).trimEnd().split('\n').map(line => line.split('\t'));
    // A cross build has a library for both architectures.
    const [version, arch, source, sourceVersion] = installed.find(fields => fields[1] === process.env.DGATE_ARCH) ?? installed[0];
    const upstream = sourceVersion === version ? source : `${source}@${sourceVersion}`;
    const purl = `pkg:deb/${system.ID}/${escape(name)}@${escape(version)}?arch=${arch}&distro=${system.ID}-${system.VERSION_ID}&upstream=${encodeURIComponent(upstream)}`;
    return component(purl, name, version, debianLicenses(name));
}

// Returns the sources that a package links statically, as Go programs do.
/** @param {string} name */
function builtUsing(name) {
    const field = execFileSync('dpkg-query', ['-W', '-f', '${Built-Using},${Static-Built-Using},', name], { encoding: 'utf8' });
    return [...new Set(field.split(',').map(text => text.trim()))].sort().flatMap(text => {
        const [, source, version] = /^(\S+) \(= (\S+)\)$/.exec(text) ?? [];
        const licenses = [{ license: { name: `see /usr/share/doc/${name}/built-using/${source}.copyright` } }];
        return source === undefined ? [] : [component(`pkg:deb/${system.ID}/${escape(source)}@${escape(version)}?arch=source`, source, version, licenses)];
    });
}

const lines = execFileSync('tools/libraries', ['dgate-server', 'dgate-runtime', 'dgate-cli'].map(name => join(programs, name)), { encoding: 'utf8' }).trimEnd().split('\n');
const libraries = lines.map(line => line.split(' '));
const debian = [...new Set([...libraries.map(([, name]) => name), ...more])].filter(name => name !== '-').sort().map(debianPackage);
const others = libraries.filter(([, name]) => name === '-').map(([file]) => ({ type: 'library', 'bom-ref': file, name: basename(file) }));

const components = [...debian, ...more.flatMap(builtUsing), ...others, ...npm.sort((a, b) => (a.purl < b.purl ? -1 : 1))];
const version = execFileSync('tools/version', { encoding: 'utf8' }).trim();
const dgate = { type: 'application', 'bom-ref': 'dgate', name: 'dgate', version, licenses: [{ license: { id: 'Apache-2.0' } }] };
writeFileSync(out, `${JSON.stringify({
    $schema: 'http://cyclonedx.org/schema/bom-1.5.schema.json',
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: dgate },
    components,
    dependencies: [{ ref: 'dgate', dependsOn: components.map(c => c['bom-ref']) }],
}, null, 2)}\n`);
