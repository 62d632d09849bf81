// CPU profile: samples the modules on this node, and shows a flame graph.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { selectedNamespace } from './account.js';
import { call } from './api.js';
import { Chart } from './chart.js';
import { ErrorBox } from './components.js';
import type { Profile } from './flame_graph.js';
import { queryOf } from './use_api.js';

const DURATIONS = [1, 5, 10, 30, 60];

export function ProfilePage(): JSX.Element {
    const [seconds, setSeconds] = useState('10');
    const [{ busy, profile, error }, setState] = useState<{ busy?: boolean; profile?: Profile; error?: unknown }>({});
    const namespace = selectedNamespace.value;
    const record = (event: Event): void => {
        event.preventDefault();
        setState({ busy: true });
        call<Profile>('POST', `profile?${queryOf({ seconds, namespace })}`).then(({ data }) => setState({ profile: data }), e => setState({ error: e }));
    };
    return (
        <>
            <header><h1>Profiler</h1></header>
            <div class="screen">
                <form class="card profiler" onSubmit={record} aria-label="New profile">
                    <p>A profile shows where the modules of {namespace === '*' ? 'your namespaces' : `namespace ${namespace}`} use CPU time on this node.</p>
                    <select aria-label="Duration" value={seconds} onChange={e => setSeconds(e.currentTarget.value)}>
                        {DURATIONS.map(s => <option value={s}>{s} s</option>)}
                    </select>
                    <button class="main" disabled={busy}>{busy ? 'Recording…' : 'Record'}</button>
                </form>
                {error !== undefined && <ErrorBox error={error} />}
                {profile && <Chart name="profile" of={profile} />}
            </div>
        </>
    );
}
