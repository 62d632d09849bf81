// A gateway into which Kong files are imported, and an upstream that reports what it got.
import assert from 'node:assert/strict';
import { cli } from './cli.mjs';
import { withGateway, withUpstream } from './gateway.mjs';

function report(req, res) {
    res.setHeader('X-Url', req.url);
    res.end(JSON.stringify(req.headers));
}

// fn gets {upstream, server, load, send}. load(file, 'FLAGS ') replaces the previous file and returns the import's {status, stdout, stderr}.
export function withKong(fn) {
    return withUpstream(report, (upstream, server) => withGateway({}, (gateway) => fn({
        upstream,
        server,
        send: (path, options) => gateway.proxy(path, options),
        async load(file, flags = '') {
            const input = JSON.stringify({ _format_version: '3.0', ...file });
            const imported = await cli(gateway.adminUrl, `import ${flags}-`, { input });
            assert.ok(imported.status <= 1, `${imported.stderr}${input}`);
            const applied = await cli(gateway.adminUrl, '-y apply -f - --set kong --prune --allow-empty --max-deletes 9999', { input: imported.stdout });
            assert.equal(applied.status, 0, `${applied.stderr}${imported.stdout}${input}`);
            return imported;
        },
    })));
}
