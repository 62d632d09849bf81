#!/usr/bin/env node
// Packs a root file system as an OCI image archive with one layer. Its settings are those of the Dockerfile, its tag is
// VERSION or VERSION-VARIANT, and its times are SOURCE_DATE_EPOCH.
//
//   tools/oci.mjs ROOT OUTPUT-FILE [VARIANT]
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';

const [root, out, variant] = process.argv.slice(2);
const epoch = process.env.SOURCE_DATE_EPOCH;
if (out === undefined || !/^\d+$/.test(epoch ?? '')) {
    console.error('usage: SOURCE_DATE_EPOCH=SECONDS tools/oci.mjs ROOT OUTPUT-FILE [VARIANT]');
    process.exit(2);
}

/** @param {string} program @param {string[]} args */
const output = (program, ...args) => execFileSync(program, args, { encoding: 'utf8' }).trim();
/** @param {string[]} args */
const tar = (...args) => execFileSync('tar', ['-c', '--sort=name', '--numeric-owner', `--mtime=@${epoch}`, ...args], { maxBuffer: 2 ** 30 });
/** @param {Buffer} bytes */
const sha256 = bytes => createHash('sha256').update(bytes).digest('hex');

const layout = `${out}.layout`;
rmSync(layout, { recursive: true, force: true });
mkdirSync(join(layout, 'blobs/sha256'), { recursive: true });

/** Stores a blob and returns its descriptor. @param {string} type @param {Buffer | object} content */
function blob(type, content) {
    const bytes = Buffer.isBuffer(content) ? content : Buffer.from(JSON.stringify(content));
    const hash = sha256(bytes);
    writeFileSync(join(layout, 'blobs/sha256', hash), bytes);
    return { mediaType: `application/vnd.oci.image.${type}`, digest: `sha256:${hash}`, size: bytes.length };
}

/** Returns the argument of the Dockerfile's last such instruction. @param {string} name */
function instruction(name) {
    const line = readFileSync('Dockerfile', 'utf8').split('\n').filter(text => text.startsWith(`${name} `)).pop();
    if (line === undefined)
        throw new Error(`Dockerfile has no ${name}`);
    return line.slice(name.length + 1);
}

const version = output('tools/version');
const platform = { architecture: process.env.DGATE_ARCH ?? output('dpkg', '--print-architecture'), os: 'linux' };
const layer = tar('-C', root, '.');
const config = blob('config.v1+json', {
    created: new Date(Number(epoch) * 1000).toISOString(),
    ...platform,
    config: {
        User: instruction('USER'),
        Env: ['PATH=/usr/local/bin:/usr/bin'],
        Entrypoint: JSON.parse(instruction('ENTRYPOINT')),
        WorkingDir: instruction('WORKDIR'),
        Volumes: { [instruction('VOLUME')]: {} },
        ExposedPorts: { [`${instruction('EXPOSE')}/tcp`]: {} },
        Labels: {
            'org.opencontainers.image.title': 'DGate',
            'org.opencontainers.image.version': version,
            'org.opencontainers.image.revision': output('tools/version', '--commit'),
        },
    },
    rootfs: { type: 'layers', diff_ids: [`sha256:${sha256(layer)}`] },
    history: [{ created_by: 'make dist' }],
});
const manifest = blob('manifest.v1+json', {
    schemaVersion: 2,
    mediaType: 'application/vnd.oci.image.manifest.v1+json',
    config,
    layers: [blob('layer.v1.tar+gzip', gzipSync(layer))],
});
const annotations = { 'org.opencontainers.image.ref.name': variant === undefined ? version : `${version}-${variant}` };
writeFileSync(join(layout, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests: [{ ...manifest, platform, annotations }] }));
writeFileSync(join(layout, 'oci-layout'), '{"imageLayoutVersion":"1.0.0"}');
writeFileSync(out, tar('--owner=0', '--group=0', '--mode=go=rX', '-C', layout, 'oci-layout', 'index.json', 'blobs'));
rmSync(layout, { recursive: true });
