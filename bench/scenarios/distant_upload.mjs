// Uploads over TCP with a 50 ms round trip: HTTP/2 beside HTTP/1.1. The measurement runs in its own network namespace,
// where bench/delay_line.c delays the packets.
import { execFile, execFileSync, spawn, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { withGateway, withUpstream } from '../../tests/e2e/lib/gateway.mjs';
import { median, RUNS, spread } from '../lib/measure.mjs';
import { addSkipped, addValue } from '../lib/report.mjs';
import { compile, ENVIRONMENT } from '../lib/sides.mjs';

const SELF = fileURLToPath(import.meta.url);
const SIZES_MB = [2, 20, 200];
const ROUND_TRIP_MS = 50;
const [LOCAL, PEER] = ['10.0.0.1', '10.0.0.2'];

export const names = ['distant-upload'];

// Returns MB/s on a new connection.
async function upload(version, file, url) {
    const args = ['-fsS', '-m', '120', '--noproxy', '*', version, '-H', 'Expect:', '-T', file, '-w', '%{speed_upload}', url];
    return Number((await promisify(execFile)('curl', args)).stdout) / 1e6;
}

async function measure(gateway, url) {
    await gateway.put('service', { name: 'sink', urls: [url] });
    await gateway.put('route', { name: 'sink', paths: ['/sink'], methods: ['PUT'], service: 'sink' });
    const [file, target] = [join(gateway.dir, 'body'), `http://${PEER}:${gateway.proxyPort}/sink`];
    const results = [];
    for (const size of SIZES_MB) {
        writeFileSync(file, Buffer.alloc(size * 1e6));
        const rounds = [];
        while (rounds.length < RUNS) rounds.push({ http1: await upload('--http1.1', file, target), http2: await upload('--http2-prior-knowledge', file, target) });
        results.push({ size, rounds });
    }
    return results;
}

async function inNamespace() {
    const commands = ['link set lo up', 'tuntap add mode tun name far', `address add ${LOCAL} peer ${PEER} dev far`, 'link set far txqueuelen 30000 up'];
    execFileSync('ip', ['-batch', '-'], { input: commands.join('\n') });
    spawn(compile('delay_line'), ['far', String(ROUND_TRIP_MS / 2)], { stdio: 'inherit' }).unref();
    const config = { workers: 1, proxy: { host: '0.0.0.0', enable_h2c: true, access_log: 'off' } };
    await withUpstream((request, response) => request.resume().on('end', () => response.end()), (url) =>
        withGateway(config, async (gateway) => console.log(JSON.stringify(await measure(gateway, url)))));
}

export async function run() {
    const unshare = ['--net', '--pid', '--mount-proc', '--fork', '--kill-child'];
    if (spawnSync('unshare', [...unshare, 'true']).status !== 0) return addSkipped(names, 'needs root');
    const { stdout } = await promisify(execFile)('setpriv', ['--pdeathsig', 'KILL', 'unshare', ...unshare, process.execPath, SELF], { env: ENVIRONMENT });
    for (const { size, rounds } of JSON.parse(stdout)) {
        const ratios = rounds.map(({ http1, http2 }) => http1 / http2);
        const speed = (key) => median(rounds.map((round) => round[key])).toFixed(1);
        const note = `${spread(ratios).map((n) => n.toFixed(2)).join('–')}; ${speed('http2')} and ${speed('http1')} MB/s`;
        addValue('distant-upload', `upload of ${size} MB at a ${ROUND_TRIP_MS} ms round trip: time, HTTP/2 / HTTP/1.1`, median(ratios), '', { target: 1.43, note });
    }
}

if (process.argv[1] === SELF) await inNamespace();
