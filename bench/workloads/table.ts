// The workloads, in groups that share their servers.
import { connectionKib, idleCpu, memoryMib, restartMs, settle, useRoutes } from './footprint';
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
    lacksHaproxy?: boolean;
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
const lacksHaproxy = true;
const isUpload = true;
const isMany = true;
const sizes = {};
const GRPC = ['content-type: application/grpc', 'te: trailers'];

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
    row('static-4k', 'one file of 4 KB', requests('/static/4k', 5000), { lacksHaproxy }),
    row('static-4k-many', '1,500 such files in turn', requests('/static/4k', 1500, { isMany, clients: 1 }), { lacksHaproxy }),
    row('static-1m', 'one file of 1 MB', requests('/static/1m', 600, { clients: 4 }), { lacksHaproxy }),
    row('static-1m-many', '50 such files in turn', requests('/static/1m', 150, { isMany, clients: 1 }), { lacksHaproxy }),
    row('static-1m-h2', '1 MB over HTTP/2', requests('/static/1m', 80, { via: 'h2', clients: 1, streams: 2 }), { lacksHaproxy }),
    row('static-20m', 'one file of 20 MB', requests('/static/20m', 12, { clients: 2 }), { lacksHaproxy }),
    row('gzip-50k', '50 KB of JSON', requests('/gzip/json', 160, { clients: 8, headers: ['Accept-Encoding: gzip'], sizes }), { sizes }),
    row('cache-hit-1k', '1 KB', requests('/cache/1k', 4000)),
    row('cache-hit-100k', '100 KB', requests('/cache/100k', 1200)),
    row('websocket', 'a message of 100 B and its echo', messages(openWebSocket, 2000)),
    row('sse', 'an event of 100 B', messages(openEvents, 4000)),
    row('grpc', 'a unary call of 100 B', requests('/grpc/call', 800, { isUpload, via: 'h2', clients: 2, streams: 16, headers: GRPC })),
    row('tcp-bulk', '10 MB over a TCP route', requests('/up/10m', 16, { via: 'tcp', clients: 2 })),
    row('rejected-429', 'a request above a rate limit', requests('/limit/small', 5000)),
    row('forward-auth', 'a request and its authentication', requests('/auth/small', 1500, { headers: ['Cookie: session=good'] }), { lacksHaproxy }),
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
];
