// Downloads of large files that change meanwhile, also without RWF_NOWAIT (tmpfs) and with sendfile.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, mkdtempSync, readFileSync, renameSync, rmSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import http2 from 'node:http2';
import test, { after, before } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { Gateway, until } from '../lib/gateway.mjs';
import { Site } from '../lib/static_site.mjs';

const roots = { disk: new Site().dir, tmpfs: mkdtempSync('/dev/shm/dgate-') };
const site = {
    '/disk/**': roots.disk,
    '/tmpfs/**': roots.tmpfs,
    '/kept/**': { folder: roots.disk, static: { revalidate: '1h' } },
    '/direct/**': { folder: roots.disk, static: { sendfile: true }, compress: true },
};
const gateway = new Gateway({ workers: 1, proxy: { enable_h2c: true }, sites: { 'http://*': site } });
const LARGE = randomBytes(12e6); // more than the socket buffers take
const SMALL = LARGE.subarray(0, 700001);
const TIME = 1e9;
const ofWorker = (name) => readFileSync(`/proc/${gateway.children('worker')[0].pid}/${name}`, 'utf8');
const bodyOf = async (stream) => Buffer.concat(await stream.toArray());
let session;
let count = 0;

before(async () => {
    await gateway.start();
    session = http2.connect(gateway.proxyUrl);
});
after(async () => {
    session?.destroy();
    await gateway.remove();
    for (const root of Object.values(roots)) rmSync(root, { recursive: true });
});

function publish(t, route, content) {
    const name = `${++count}.txt`;
    const file = `${roots[route] ?? roots.disk}/${name}`;
    writeFileSync(file, content);
    utimesSync(file, TIME, TIME);
    t.after(() => rmSync(file));
    return { file, path: `/${route}/${name}` };
}

// Both return a response whose first bytes have arrived, and which is not being read.
async function stall1(path, headers) {
    const [response] = await once(http.get(gateway.proxyUrl + path, { agent: false, headers }).on('error', () => {}), 'response');
    await once(response, 'readable');
    return response;
}

async function stall2(path) {
    const stream = session.request({ ':path': path });
    await once(stream, 'readable');
    return stream;
}

// Node.js may end a canceled HTTP/2 stream without an error.
async function assertAborted(download, length) {
    const at = gateway.log.length;
    assert.ok((await bodyOf(download).catch(() => '')).length < length);
    await gateway.logged('it was overwritten during the download', at);
}

const patch = (file) => writeFileSync(file, 'another start', { flag: 'r+' });
const HARMLESS = {
    touch: (file) => utimesSync(file, TIME + 1, TIME + 1),
    append: (file) => appendFileSync(file, 'more'),
    rename(file) {
        writeFileSync(`${file}.new`, 'new');
        renameSync(`${file}.new`, file);
    },
};
const HARMFUL = {
    'a longer file with the same start': (file, content) => writeFileSync(file, Buffer.concat([content.subarray(0, -9), Buffer.alloc(99)]), { flag: 'r+' }),
    'a write that keeps the size and time'(file) {
        patch(file);
        utimesSync(file, TIME, TIME);
    },
};

for (const route of [...Object.keys(roots), 'kept']) {
    for (const [protocol, stall, content] of [['HTTP/1.1', stall1, LARGE], ['HTTP/2', stall2, SMALL]]) {
        for (const [name, change] of Object.entries({ ...HARMLESS, ...HARMFUL })) {
            test(`${route}, ${protocol}: a download ${name in HARMLESS ? 'completes' : 'is aborted'} after ${name}`, async (t) => {
                const { file, path } = publish(t, route, content);
                if (route === 'kept') await bodyOf(await stall(path)); // the file keeps this download's checksum
                const download = await stall(path);
                change(file, content);
                if (name in HARMLESS) assert.ok((await bodyOf(download)).equals(content));
                else await assertAborted(download, content.length);
            });
        }
    }
}

test('a download is aborted if it has read a change that was undone', async (t) => {
    const { file, path } = publish(t, 'kept', LARGE);
    await gateway.proxy(path);
    const download = await stall2(path);
    writeFileSync(file, Buffer.alloc(LARGE.length), { flag: 'r+' });
    await until('the change is sent', () => download.read()?.includes(Buffer.alloc(99)));
    writeFileSync(file, LARGE, { flag: 'r+' });
    await assertAborted(download, LARGE.length);
});

test('all ranges of a response are of one version', async (t) => {
    const { file, path } = publish(t, 'tmpfs', LARGE);
    const range = 'bytes=0-99,200-299,1000-';
    const [touched, patched] = [await stall1(path, { range }), await stall1(path, { range })];
    await until('the first range is sent', () => patched.readableLength > 1000);
    HARMLESS.touch(file);
    const body = await bodyOf(touched);
    assert.ok(body.includes(LARGE.subarray(1000)));
    patch(file);
    await assertAborted(patched, body.length);
});

test('a download that outlives its snapshot continues only from the same content', async (t) => {
    const { file, path } = publish(t, 'kept', SMALL);
    await until('the file has a snapshot', async () => (await gateway.proxy(path)).status === 200 && ofWorker('maps').includes('dgate-body'));
    const [touched, patched] = [await stall2(path), await stall2(path)];
    HARMLESS.touch(file);
    await gateway.proxy(path, { method: 'HEAD' });
    assert.ok((await bodyOf(touched)).equals(SMALL));
    patch(file);
    await assertAborted(patched, SMALL.length);
});

test('more downloads than read buffers each get their own bytes', async (t) => {
    const contents = Array.from({ length: 12 }, (_, i) => SMALL.subarray(i));
    const downloads = await Promise.all(contents.map((content) => stall2(publish(t, 'tmpfs', content).path)));
    downloads.pop().destroy();
    for (const [i, download] of downloads.entries()) assert.ok((await bodyOf(download)).equals(contents[i]));
});

test('sendfile serves files and ranges, and leaves HTTP/2 and compression to copying', async (t) => {
    const { file, path } = publish(t, 'direct', LARGE);
    const written = () => Number(/^wchar: (\d+)/m.exec(ofWorker('io'))[1]); // it counts sendfile(), but not send()
    const began = written();
    assert.ok((await bodyOf(await stall1(path))).equals(LARGE));
    assert.ok(written() - began > LARGE.length / 2);
    const { bytes } = await gateway.proxy(path, { headers: { range: 'bytes=-100000,10-20' } });
    assert.ok(bytes.includes(LARGE.subarray(-100000)) && bytes.includes(LARGE.subarray(10, 21)));
    const cut = await stall1(path);
    truncateSync(file, SMALL.length);
    await assert.rejects(bodyOf(cut));
    assert.ok(gunzipSync((await gateway.proxy(path, { headers: { 'Accept-Encoding': 'gzip' } })).bytes).equals(SMALL));
    assert.ok((await bodyOf(await stall2(path))).equals(SMALL));
});
