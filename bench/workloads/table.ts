// The workloads, in groups that share their servers.
import type { SideName } from '../../tools/figures/workloads';
import { connectionKib, idleCpu, memoryMib, restartMs, settle, useRoutes } from './footprint';
import { moduleEvents, moduleEventsByPath, moduleRequests } from './module_requests';
import { RUNTIMES } from './module_sides';
import { requests } from './requests';
import { scaled } from './settings';
import type { Side, SideOptions } from './side';
import { chunked, connections, messages, openEvents, openTls, openWebSocket } from './sockets';

export interface Workload {
    name: string;
    title: string;
    /** Returns the value of one round. */
    measure(side: Side): Promise<number>;
    unit: string;
    /** The sides that cannot do this work. */
    without?: SideName[];
    /** The size of the compressed body, by side. */
    sizes?: Record<string, number>;
}

export interface Group extends SideOptions {
    workloads: Workload[];
    /** Replaces the warm-up round. */
    prepare?(side: Side): Promise<void>;
    roundsMax?: number;
}

const row = (name: string, title: string, measure: Workload['measure'], more: Partial<Workload> = {}): Workload => ({ name, title, measure, unit: 'µs', ...more });
const NO_HAPROXY: Partial<Workload> = { without: ['haproxy'] };
const NO_NGINX: Partial<Workload> = { without: ['lua', 'njs'] };
const isUpload = true;
const isMany = true;
const GRPC = ['content-type: application/grpc', 'te: trailers'];

function compression(name: string, title: string, accepted: string): Workload {
    const sizes = {};
    return row(name, title, requests('/gzip/json', 160, { clients: 8, headers: [`Accept-Encoding: ${accepted}`], sizes }), { sizes });
}

const TRAFFIC: Workload[] = [
    row('small', 'GET of 100 B', requests('/up/small', 3000, { clients: 32 })),
    row('new-connection', 'a connection per request', connections(600, 'plain')),
    row('download-100k', '100 KB', requests('/up/100k', 900)),
    row('download-100k-tls', '100 KB over TLS', requests('/up/100k', 600, { via: 'tls', clients: 4 })),
    row('download-100k-h2', '100 KB over HTTP/2', requests('/up/100k', 600, { via: 'h2', clients: 2, streams: 4 })),
    row('download-10m', '10 MB', requests('/up/10m', 16, { clients: 2 })),
    row('download-10m-tls', '10 MB over TLS', requests('/up/10m', 8, { via: 'tls', clients: 2 })),
    row('download-10m-h2', '10 MB over HTTP/2', requests('/up/10m', 8, { via: 'h2', clients: 1, streams: 2 })),
    row('upload-1m', '1 MB', requests('/sink/1m', 60, { isUpload, clients: 4 })),
    row('upload-1m-h2', '1 MB over HTTP/2', requests('/sink/1m', 32, { isUpload, via: 'h2', clients: 2 })),
    row('upload-100k-https', '100 KB to an HTTPS upstream', requests('/secure/100k', 100, { isUpload, clients: 4 })),
    row('post-chunked', '1 KB without a length', chunked('sink', 400)),
    row('post-chunked-https', 'the same to an HTTPS upstream', chunked('secure', 120)),
    row('static-4k', 'one file of 4 KB', requests('/static/4k', 5000), NO_HAPROXY),
    row('static-4k-many', '1,500 such files in turn', requests('/static/4k', 1500, { isMany, clients: 1 }), NO_HAPROXY),
    row('static-1m', 'one file of 1 MB', requests('/static/1m', 600, { clients: 4 }), NO_HAPROXY),
    row('static-1m-many', '50 such files in turn', requests('/static/1m', 150, { isMany, clients: 1 }), NO_HAPROXY),
    row('static-1m-h2', '1 MB over HTTP/2', requests('/static/1m', 80, { via: 'h2', clients: 1, streams: 2 }), NO_HAPROXY),
    row('static-20m', 'one file of 20 MB', requests('/static/20m', 12, { clients: 2 }), NO_HAPROXY),
    row('static-1m-sendfile', '`static-1m` with `sendfile: true`', requests('/sendfile/1m', 600, { clients: 4 }), NO_HAPROXY),
    row('static-1m-many-sendfile', 'the same for `static-1m-many`', requests('/sendfile/1m', 150, { isMany, clients: 1 }), NO_HAPROXY),
    row('static-20m-sendfile', 'the same for `static-20m`', requests('/sendfile/20m', 12, { clients: 2 }), NO_HAPROXY),
    compression('gzip-50k', '50 KB of JSON', 'gzip'),
    compression('browser-50k', "the same with a browser's `Accept-Encoding`", 'gzip, deflate, br, zstd'),
    row('cache-hit-1k', '1 KB', requests('/cache/1k', 4000)),
    row('cache-hit-100k', '100 KB', requests('/cache/100k', 1200)),
    row('websocket', 'a message of 100 B and its echo', messages(openWebSocket, 2000)),
    row('sse', 'an event of 100 B', messages(openEvents, 4000)),
    row('grpc', 'a unary call of 100 B', requests('/grpc/call', 800, { isUpload, via: 'h2', clients: 2, streams: 16, headers: GRPC })),
    row('tcp-bulk', '10 MB over a TCP route', requests('/up/10m', 16, { via: 'tcp', clients: 2 })),
    row('rejected-429', 'a request above a rate limit', requests('/limit/small', 5000)),
    row('forward-auth', 'a request and its authentication', requests('/auth/small', 1500, { headers: ['Cookie: session=good'] }), NO_HAPROXY),
];

const MODULES: Workload[] = [
    row('module-none', '2 KB proxied without a module', moduleRequests('up', 'items-2k'), { without: ['njs'] }),
    row('module-header', 'handlers set a request and a response header', moduleRequests('header', 'items-2k')),
    row('module-middleware-header', 'the same as a middleware', moduleRequests('header', 'items-2k', 'middleware')),
    row('module-program-header', 'the same with `fetch()`', moduleRequests('header', 'items-2k', 'wrap')),
    row('module-middleware-three', 'three middlewares that set two headers each', moduleRequests('three', 'items-2k')),
    row('module-middleware-folder', 'a file of 2 KB behind a middleware', moduleRequests('folder', 'items-2k'), { without: ['bun', 'workerd'] }),
    row('module-guard-store', 'a session lookup', moduleRequests('store', 'items-2k'), { without: ['njs'] }),
    row('module-guard-hmac', 'a signature check', moduleRequests('hmac', 'items-2k')),
    row('module-json-2k', 'a handler edits 2 KB of JSON', moduleRequests('json', 'items-2k')),
    row('module-json-50k', '50 KB', moduleRequests('json', 'items-50k')),
    row('module-json-50k-intl', '50 KB with some characters outside Latin-1', moduleRequests('json', 'items-intl')),
    row('module-json-1m', '1 MB', moduleRequests('json', 'items-1m')),
    row('module-transform-50k', '50 KB with `dgate:transform`', moduleRequests('json', 'items-50k', 'transform')),
    row('module-edit-paths-2k', '`editJson()` by paths in a middleware, 2 KB', moduleRequests('json', 'items-2k', 'paths')),
    row('module-edit-paths-1m', '1 MB', moduleRequests('json', 'items-1m', 'paths')),
    row('module-edit-field-2k', '`editJson()` with a callback that sets one member, 2 KB', moduleRequests('field', 'items-2k')),
    row('module-edit-field-50k', '50 KB', moduleRequests('field', 'items-50k')),
    row('module-edit-field-1m', '1 MB', moduleRequests('field', 'items-1m')),
    row('module-edit-records-50k', '50 KB with a callback that edits every record', moduleRequests('json', 'items-50k', 'records')),
    row('module-validate-2k', 'a POST of 2 KB, validated with zod', moduleRequests('validate', 'items-2k'), NO_NGINX),
    row('module-program-json-50k', '50 KB with `fetch()`', moduleRequests('json', 'items-50k', 'rewrite')),
    row('module-program-fan-out', 'three responses joined', moduleRequests('fan', 'items-2k')),
    row('module-sse', 'an event edited by a `TransformStream`', moduleEvents),
    row('module-stream-short', 'a response of ten such events', moduleRequests('stream', 'chat')),
    row('module-edit-sse', 'an event edited by paths', moduleEventsByPath),
    row('module-hono-proxy', 'Hono as a proxy, with three middlewares', moduleRequests('hono', 'items-2k'), NO_NGINX),
    row('module-html-50k', '`HTMLRewriter` changes 105 links', moduleRequests('html', 'page'), NO_NGINX),
    row('module-html-script', 'it adds a script to `<head>`; Lua replaces a string', moduleRequests('script', 'page'), { without: ['njs'] }),
    row('module-peak-memory', 'the largest process, after these', async (side) => side.peakKib() / 1024, { unit: 'MiB' }),
];

export const GROUPS: Group[] = [
    { isFull: true, workloads: TRAFFIC },
    {
        hasSystemPeers: true,
        workloads: [row('tls-full', 'a full handshake', connections(64, 'full')), row('tls-resumed', 'a resumed session', connections(64, 'resumed'))],
    },
    { hasSystemPeers: true, roundsMax: 3, workloads: [row('memory-tls', 'per idle TLS connection', connectionKib(openTls), { unit: 'KiB' })] },
    { roundsMax: 3, workloads: [row('memory-websocket', 'per idle WebSocket', connectionKib(openWebSocket), { unit: 'KiB' })] },
    {
        workers: scaled(32),
        routes: Array.from({ length: scaled(9998) }, (_, i) => `r${i}`),
        hasAllCores: true,
        prepare: useRoutes,
        roundsMax: 1,
        workloads: [row('memory-32-workers', '10,000 routes; HAProxy has threads', memoryMib, { unit: 'MiB' })],
    },
    {
        prepare: settle,
        roundsMax: 3,
        workloads: [row('memory-idle', 'an idle server', memoryMib, { unit: 'MiB' }), row('idle-cpu', 'an idle server', idleCpu, { unit: 'µs/s' })],
    },
    { hasAllCores: true, workloads: [row('start', 'from a restart to the first response', restartMs, { unit: 'ms' })] },
    { commands: RUNTIMES, workloads: MODULES },
];
