// The servers that are one gateway together. Only there where the server is one of several.
import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { get } from './api.js';
import { watch } from './lists.js';

interface Node {
    id: string;
    addr: string;
    votes: boolean;
    learner: boolean;
    is_leader: boolean;
    alive: boolean | null; // null: not known without a majority
    version?: string;
    problem?: string;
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

/** undefined: not asked yet, or there is no cluster. */
export const cluster = signal<Status | undefined>(undefined);

export async function lookAtCluster(): Promise<void> {
    const { data } = await get<Status>('cluster/status');
    cluster.value = data.enabled ? data : undefined;
}

function Member({ n, of }: { n: Node; of: Status }) {
    const isThis = n.id === of.node_id;
    const behind = isThis ? (of.commit_index ?? 0) - (of.last_applied_log ?? 0) : 0;
    const role = n.is_leader ? 'leads' : n.learner ? 'learns' : n.votes ? 'votes' : 'watches';
    const trouble = n.alive === false ? 'down' : n.alive && n.problem;
    return (
        <li>
            <b class="mono">{n.id}</b>
            <span>{[role, isThis && 'this one', behind > 0 && 'catching up'].filter(Boolean).join(', ')}</span>
            {trouble && <b class="bad">{trouble}</b>}
            <span class="faint mono">{[n.addr, n.version].filter(Boolean).join(' · ')}</span>
        </li>
    );
}

export function ClusterPage() {
    useEffect(() => watch(lookAtCluster, 3000), []);
    const c = cluster.value;
    if (c === undefined) return <div class="page"><p>This server is no part of a cluster.</p></div>;
    return (
        <>
            <header><h1>Cluster</h1></header>
            <div class="stats">
                {c.problem && <p class="trouble bad" role="status">{c.problem}</p>}
                <p>{c.can_write ? 'Changes are taken here.' : 'Changes are not taken here for now.'}</p>
                <ul class="nodes">
                    {c.members?.map(n => <Member key={n.id} n={n} of={c} />)}
                </ul>
            </div>
        </>
    );
}
