// Control characters in user input never reach a terminal, the server log or the access log.
import assert from 'node:assert/strict';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { until, withGateway } from '../lib/gateway.mjs';

// Names may hold bidirectional controls. Source maps and log lines may hold anything.
const MARK = '\u009b31m\u202e';
const FILE = `x\x1b[31m${MARK}\nforged.ts`;
const hasControl = (text) => ['\x1b[31m', '\u009b', '\u202e', '\nforged'].some((raw) => text.includes(raw));

function moduleSource(body) {
    const map = { version: 3, sources: [FILE], names: [], mappings: 'AAAA' };
    return `${body}\n//# sourceMappingURL=data:application/json;base64,${Buffer.from(JSON.stringify(map)).toString('base64')}\n`;
}

for (const format of ['text', 'json']) {
    const config = { workers: 1, log_json: format === 'json', proxy: { access_log: format } };
    test(`${format} logs and the CLI escape every field`, () => withGateway(config, async (gateway) => {
        const namespace = 'n\u202e';
        const name = 'm\u202e';
        await gateway.put('namespace', { name: namespace });
        await gateway.put('domain', { name, namespace, patterns: ['*'], tags: [name] });
        await gateway.module(name, moduleSource(`export const requestHandler = () => { console.log(${JSON.stringify(FILE)}); throw new Error("${MARK}"); };`),
            { namespace, moduleType: 'javascript' });
        await gateway.put('route', { name, namespace, paths: ['/'], methods: ['GET'], modules: [name], tags: [name] });
        assert.equal((await gateway.proxy('/', { headers: { 'User-Agent': Buffer.from(MARK).toString('latin1') } })).status, 500);
        await gateway.logged('forged.ts');
        await gateway.logged('request_bytes');
        if (format === 'json') {
            await gateway.logged('"component":"proxy"');
            assert.doesNotMatch(gateway.log, /"module":.*"module":/);
        }
        assert.ok(!hasControl(gateway.log), JSON.stringify(gateway.log));

        const run = (line) => cli(gateway.adminUrl, [...line.split(' '), '-n', namespace], { terminal: true });
        await until('the line is in the journal', async () => (await run('logs')).stdout.includes('forged.ts'));
        for (const line of ['logs', 'history', 'stats', 'export', 'route list', 'domain list', `route get ${name}`, `module get ${name}`,
            `module delete ${name}`]) {
            const { stdout } = await run(format === 'json' ? `${line} -o json` : line);
            assert.match(stdout, /\\u202e/, line);
            assert.ok(!hasControl(stdout), `${line}: ${JSON.stringify(stdout)}`);
        }
        const completed = await cli(gateway.adminUrl, ['--complete', 'namespace', 'get', '']);
        assert.ok(!hasControl(completed.stdout), completed.stdout);
    }));
}
