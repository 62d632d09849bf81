// Cluster page: the nodes and their state. Shown only if clustering is enabled.
import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { get } from './api.js';
import { poll } from './lists.js';

interface Node {
    id: string;
    addr: string;
    votes: boolean;
    learner: boolean;
    is_leader: boolean;
    alive: boolean | null; // null: there is no quorum, or the node did not respond in time
    version?: string;
    problem?: string;
    warning?: string;
}
interface Status {
    enabled: boolean;
    node_id: string | null;
    can_write: boolean;
    last_applied_log: number | null;
    commit_index: number | null;
    problem?: string;
    members?: Node[];
}

/** undefined until loaded, and without a cluster. */
export const cluster = signal<Status | undefined>(undefined);

export async function refreshCluster(): Promise<void> {
    const { data } = await get<Status>('cluster/status');
    cluster.value = data.enabled ? data : undefined;
}

function Member({ n, of }: { n: Node; of: Status }) {
    const isThis = n.id === of.node_id;
    const lag = isThis ? (of.commit_index ?? 0) - (of.last_applied_log ?? 0) : 0;
    const role = n.is_leader ? 'leader' : n.learner ? 'learner' : n.votes ? 'voter' : 'non-voting';
    const fault = n.alive === false ? 'down' : n.alive === null && !isThis ? 'unknown' : n.alive && (n.problem ?? n.warning);
    return (
        <li>
            <b class="mono">{n.id}</b>
            <span>{[role, isThis && 'this node', lag > 0 && 'catching up'].filter(Boolean).join(', ')}</span>
            {fault && <b class="bad">{fault}</b>}
            <span class="faint mono">{[n.addr, n.version].filter(Boolean).join(' · ')}</span>
        </li>
    );
}

export function ClusterPage() {
    useEffect(() => poll(refreshCluster, 3000), []);
    const c = cluster.value;
    if (c === undefined) return <div class="page"><p>This server is not part of a cluster.</p></div>;
    return (
        <>
            <header><h1>Cluster</h1></header>
            <div class="stats">
                {c.problem && <p class="fault bad" role="status">{c.problem}</p>}
                <p>{c.can_write ? 'This node accepts writes.' : 'This node cannot accept writes at the moment.'}</p>
                <ul class="nodes">
                    {c.members?.map(n => <Member key={n.id} n={n} of={c} />)}
                </ul>
            </div>
        </>
    );
}
