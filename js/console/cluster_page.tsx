// Cluster page: the nodes and their state. Shown only if clustering is enabled.
import { useEffect, useState } from 'preact/hooks';
import { poll } from './lists.js';
import { cluster, refreshCluster, type Node, type Status } from './nodes.js';

function Member({ n, of, isBehind }: { n: Node; of: Status; isBehind: boolean }) {
    const isThis = n.id === of.node_id;
    const role = n.is_leader ? 'leader' : n.learner ? 'learner' : n.votes ? 'voter' : 'non-voting';
    const fault = n.alive === false ? 'down' : n.alive === null && !isThis ? 'unknown' : n.alive && (n.problem ?? n.warning);
    return (
        <li>
            <b class="mono">{n.id}</b>
            <span>{[role, isThis && 'this node', isThis && isBehind && 'catching up'].filter(Boolean).join(', ')}</span>
            {fault && <b class="bad">{fault}</b>}
            <span class="faint mono">{[n.addr, n.version].filter(Boolean).join(' · ')}</span>
        </li>
    );
}

export function ClusterPage() {
    const [isBehind, setBehind] = useState(false);
    // The status request itself writes to the log, so a node is behind only if it lacks what the previous poll saw.
    useEffect(() => {
        let committed = 0;
        return poll(async () => {
            await refreshCluster();
            setBehind((cluster.value?.last_applied_log ?? 0) < committed);
            committed = cluster.value?.commit_index ?? 0;
        });
    }, []);
    const c = cluster.value;
    if (c === undefined) return <><header><h1>Cluster</h1></header><p class="page">This server is not part of a cluster.</p></>;
    return (
        <>
            <header><h1>Cluster</h1></header>
            <div class="stats">
                {c.problem && <p class="fault bad" role="status">{c.problem}</p>}
                <p>{c.can_write ? 'This node accepts writes.' : 'This node cannot accept writes at the moment.'}</p>
                <ul class="nodes">
                    {c.members?.map(n => <Member key={n.id} n={n} of={c} isBehind={isBehind} />)}
                </ul>
            </div>
        </>
    );
}
