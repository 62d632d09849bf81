// A site with one worker, whose upstream reports what it receives, and sessions that close with the test.
import { createHash } from 'node:crypto';
import { until } from '../e2e/lib/gateway.mjs';
import { metrics } from '../e2e/lib/metrics.mjs';
import { connect } from './client.mjs';
import { ca, withSite } from './site.mjs';

// A body in which a shifted or repeated part shows.
export const pattern = (size) => createHash('shake128', { outputLength: size }).digest();

const HANDLERS = {
    echo: (req, res) => req.pipe(res),
    bytes: (req, res, size) => res.end(pattern(Number(size))),
    held: (req, res, rest, site) => site.held.push(res),
    report(req, res) {
        let size = 0;
        req.on('data', (chunk) => (size += chunk.length));
        req.on('end', () => res.end(JSON.stringify({ headers: req.headers, trailers: req.trailers, size })));
    },
};

export function withOrigin(config, fn) {
    return withSite({ workers: 1, ...config }, async (site) => {
        const sessions = [];
        site.respond = (req, res) => {
            const [, name, rest] = req.url.split('/');
            (HANDLERS[name] ?? HANDLERS.report)(req.on('error', () => {}), res, rest, site);
        };
        site.connect = (options) => {
            sessions.push(connect({ port: site.port, servername: 'localhost', ca: ca.cert, ...options }));
            return sessions.at(-1);
        };
        // Resolves with the upstream's response to the next request for /held.
        site.nextHeld = () => until('the upstream has the request', () => site.held.shift());
        site.metric = async (name, labels) => (await metrics(site.gateway)).value(name, labels);
        site.gauge = async (name) => (await metrics(site.gateway)).sum(name);
        site.counts = (name, labels, n = 1) => until(`${name}{${labels}} is at least ${n}`, async () => await site.metric(name, labels) >= n);
        try {
            await fn(site);
            const crash = /ended with (signal|status [^0]).*|Assertion.*/.exec(site.gateway.log);
            if (crash) throw new Error(`a process crashed: ${crash[0]}`);
        } finally {
            for (const session of sessions) session.destroy();
        }
    });
}
