// Runs Wrangler projects on Miniflare, with the options that Wrangler reads from their files.
import { File } from 'node:buffer';
import { dirname, join } from 'node:path';
import { buildSync } from 'esbuild';
import './well_formed.mjs';

// Their undici needs File and toWellFormed(), which Debian 12's Node.js 18 lacks.
globalThis.File ??= File;

Object.assign(process.env, { WRANGLER_SEND_METRICS: 'false', WRANGLER_WRITE_LOGS: 'false', WRANGLER_LOG: 'error' });
const { Miniflare } = await import('miniflare');
const wrangler = await import('wrangler');

function workerOf(file, env) {
    const config = wrangler.unstable_readConfig({ config: file, env });
    const { workerOptions, define, main } = wrangler.unstable_getMiniflareWorkerOptions(config, env);
    const { outputFiles } = buildSync({
        entryPoints: [main], absWorkingDir: dirname(file), bundle: true, write: false, format: 'esm',
        define, alias: config.alias, external: ['cloudflare:*', '*.md', '*.dat'],
    });
    const script = outputFiles[0].text;
    return { ...workerOptions, name: config.name, script, scriptPath: join(dirname(main), 'bundle.js'), modulesRoot: dirname(main), modules: /^export /m.test(script) };
}

/** Resolves to the origin of the first Worker, which stops after the test t. */
export async function startMiniflare(t, files, env) {
    const miniflare = new Miniflare({ cf: false, host: '127.0.0.1', port: 0, workers: files.map((file) => workerOf(file, env)) });
    t.after(() => miniflare.dispose());
    return (await miniflare.ready).origin;
}
