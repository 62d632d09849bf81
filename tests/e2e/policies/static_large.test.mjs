// Static files above 128 KiB: open files, snapshots, and changes during a download.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, renameSync, rmSync, symlinkSync, truncateSync, utimesSync } from 'node:fs';
import http from 'node:http';
import http2 from 'node:http2';
import test, { after, before } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { Gateway, until } from '../lib/gateway.mjs';
import { Site } from '../lib/static_site.mjs';

const site = new Site();
const gateway = new Gateway({ workers: 1, proxy: { static_dirs: [`default:${site.dir}`], enable_h2c: true } });
const get = (name, headers) => gateway.proxy(`/${name}`, { headers });
const stall = async (name) => (await once(http.get(`${gateway.proxyUrl}/${name}`, { agent: false }).on('error', () => {}), 'response'))[0];
const snapshots = () => readFileSync(`/proc/${gateway.children('worker')[0].pid}/maps`, 'utf8').match(/dgate-body/g)?.length ?? 0;

async function hasSnapshotAfterBurst(name, content) {
    for (let i = 0; i < 3; i++) assert.ok((await get(name)).bytes.equals(content));
    return snapshots() === 1;
}

async function makePopular(name, content) {
    site.write({ [name]: content });
    await until('the file has a snapshot', () => hasSnapshotAfterBurst(name, content));
}

async function remove(name) {
    rmSync(site.path(name));
    assert.equal((await get(name)).status, 404);
    assert.equal(snapshots(), 0);
}

before(async () => {
    await gateway.start();
    await gateway.put('route', { name: 'all', paths: ['/**'], methods: ['GET'], policies: { static: { root: site.dir, revalidate: '1h' }, compress: {} } });
});
after(async () => {
    await gateway.remove();
    site.remove();
});

test('a snapshot serves ranges, HTTP/2 and compression', async (t) => {
    const content = randomBytes(700001);
    await makePopular('a.txt', content);
    assert.ok((await get('a.txt')).bytes.equals(content));
    assert.ok((await get('a.txt', { Range: 'bytes=70001-600000' })).bytes.equals(content.subarray(70001, 600001)));
    const several = (await get('a.txt', { Range: 'bytes=-100000,10-200000' })).bytes;
    assert.ok(several.includes(content.subarray(-100000)) && several.includes(content.subarray(10, 200001)));
    assert.ok(gunzipSync((await get('a.txt', { 'Accept-Encoding': 'gzip' })).bytes).equals(content));
    const session = http2.connect(gateway.proxyUrl);
    t.after(() => session.destroy());
    assert.ok(Buffer.concat(await session.request({ ':path': '/a.txt' }).toArray()).equals(content));
    session.close();
    await remove('a.txt');
});

test('a deleted file is closed without a further request', async () => {
    await makePopular('gone.bin', randomBytes(200000));
    rmSync(site.path('gone.bin'));
    await until('its snapshot is gone', () => snapshots() === 0);
});

test('a download keeps the file that was replaced, and the next request gets the new one', async () => {
    const [old, fresh] = [randomBytes(8e6), randomBytes(8e6)];
    await makePopular('b.bin', old);
    const [download, abandoned] = [await stall('b.bin'), await stall('b.bin')];
    abandoned.destroy();
    site.write({ 'b.new': fresh });
    renameSync(site.path('b.new'), site.path('b.bin'));
    assert.ok((await get('b.bin')).bytes.equals(fresh));
    assert.equal(snapshots(), 0);
    assert.ok(Buffer.concat(await download.toArray()).equals(old));
    await remove('b.bin');
});

test('truncation does not change what a snapshot sends', async () => {
    const content = randomBytes(8e6);
    await makePopular('c.bin', content);
    const download = await stall('c.bin');
    truncateSync(site.path('c.bin'), 200001);
    const chunks = [];
    await download.forEach((chunk) => chunks.push(chunk)).catch(async () => {
        // A timer drops the snapshot of a changed file, and may fire at any moment.
        await gateway.logged('cannot read the file for /c.bin: it became shorter');
        assert.equal(snapshots(), 0);
    });
    const received = Buffer.concat(chunks);
    assert.ok(received.equals(download.complete ? content : content.subarray(0, received.length)));
    assert.ok((await get('c.bin')).bytes.equals(content.subarray(0, 200001)));
    await remove('c.bin');
});

test('an open file that left the page cache is read again', async () => {
    const content = randomBytes(3e6);
    site.write({ 'd.bin': content });
    assert.ok((await get('d.bin')).bytes.equals(content));
    execFileSync('dd', [`of=${site.path('d.bin')}`, 'oflag=nocache', 'conv=notrunc,fdatasync', 'count=0', 'status=none']);
    assert.ok((await get('d.bin')).bytes.equals(content));
});

test('a snapshot outlasts the default revalidate, until the name leads to another file', async () => {
    await gateway.put('route', { name: 'short', paths: ['/short/**'], methods: ['GET'], policies: { static: { root: site.dir } } });
    const [old, fresh] = [randomBytes(200000), randomBytes(200000)];
    site.write({ 'short/old.bin': old, 'short/fresh.bin': fresh });
    symlinkSync('old.bin', site.path('short/e.bin'));
    // The file expires after 250 ms, so in each pause. Three requests are too few for a snapshot, unless the next ones renew it.
    await until('the file has a snapshot', () => hasSnapshotAfterBurst('short/e.bin', old), undefined, 300);
    symlinkSync('fresh.bin', site.path('short/e.new'));
    renameSync(site.path('short/e.new'), site.path('short/e.bin'));
    await until('the new file is sent', async () => (await get('short/e.bin')).bytes.equals(fresh));
    assert.equal(snapshots(), 0);
});

test('a new version with the fixed time of a reproducible build is not taken for the old one', async () => {
    for (const time of [1, 315532801, 499162500, 1262304000]) {
        let conditions = {};
        for (const content of [randomBytes(200000), randomBytes(200000)]) {
            site.write({ 'f.new': content });
            utimesSync(site.path('f.new'), time, time);
            renameSync(site.path('f.new'), site.path('f.bin'));
            const { bytes, headers } = await get('f.bin', conditions);
            assert.ok(bytes.equals(content), `time ${time}`);
            assert.equal(headers['last-modified'], undefined);
            conditions = { 'If-None-Match': headers.etag };
        }
    }
});
