// Helpers for reloads that change only sites.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import { join } from 'node:path';
import { dgate } from './dgate.mjs';
import { withUpstream } from './gateway.mjs';
import { echoUpgrade, echoes, openTunnel } from './tunnel.mjs';

export const pids = (gateway, role) => gateway.children(role).map((c) => c.pid).sort();

/** Adds, replaces or (with undefined) deletes sites, and runs "dgate reload". Resolves to its output. */
export async function reloadSites(gateway, sites, status = 0) {
    gateway.config.sites = { ...gateway.config.sites, ...sites };
    writeFileSync(gateway.file, JSON.stringify(gateway.config, null, 2));
    const result = await dgate(gateway.dir, ['reload', '-c', gateway.file]);
    assert.equal(result.status, status, result.stderr);
    return result.stdout + result.stderr;
}

/** Creates a folder whose index.html has its name. */
export function folder(dir, name) {
    mkdirSync(join(dir, name));
    writeFileSync(join(dir, name, 'index.html'), name);
    return join(dir, name);
}

/** Calls fn(url, transfers) with an upstream for the site http://x. transfers(gateway) opens a tunnel and a download. */
export function withTransfers(fn) {
    let download;
    return withUpstream((req, res) => (req.url === '/download' ? (download = res).write('first ') : res.end('ok')), (url, upstream) => {
        upstream.on('upgrade', echoUpgrade);
        return fn(url, async (gateway) => {
            const tunnel = await openTunnel(gateway.proxyPort);
            const [response] = await once(http.get(`${gateway.proxyUrl}/download`, { agent: false, headers: { host: 'x' } }).on('error', () => {}), 'response');
            const body = response.toArray().then((chunks) => chunks.join(''), (error) => error.message);
            const source = download;
            let sent = 'first ';
            return {
                body,
                async advance() {
                    await echoes(tunnel, 'still here');
                    source.write('more ');
                    sent += 'more ';
                },
                async finish() {
                    await this.advance();
                    tunnel.close();
                    source.end();
                    assert.equal(await body, sent);
                },
            };
        });
    });
}
