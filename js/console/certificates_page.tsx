// Certificates page: all TLS certificates with their expiry, and a form that gives a domain one.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { selectedNamespace } from './account.js';
import { call, canWriteAnywhere, encodePath, canWrite, type Fields } from './api.js';
import { expiryOf, stateOf, type Certificate } from './certificate_state.js';
import { ErrorBox, notify } from './components.js';
import { SchemaFields } from './form.js';
import { Warnings } from './indicators.js';
import { Attempts, RetryOrder } from './job_failure.js';
import { nameOf, namespaceOf } from './kinds.js';
import { linkTo } from './list_page.js';
import { reload, resources } from './lists.js';
import { EditForm, problemsOf, useEdit } from './editing.js';
import type { Schema } from './schema.js';
import { Table, type Column } from './table.js';
import { queryOf, usePolled } from './use_api.js';

const POLL_MS = 10000;
const pem = (alias: string, description: string): Schema => ({ type: 'string', maxLength: 65536, alias, description });
const UPLOAD: Schema = { required: ['cert', 'key'], properties: { cert: pem('certificateChain', 'PEM, leaf first'), key: pem('privateKey', 'PEM; the API never returns it') } };

function State({ c }: { c: Certificate }): JSX.Element {
    const [text, level] = stateOf(c);
    return <><span class={`tag ${level}`}>{text}</span><div class="faint" title={c.notAfter}>{expiryOf(c)}</div></>;
}

function OrderFailure({ c }: { c: Certificate }): JSX.Element | null {
    if (!c.failure) return null;
    return <><div class="error">{c.failure.error}</div><div class="faint"><Attempts of={c.failure} /> {c.failure.nextAttemptAt && <RetryOrder namespace={c.namespace!} name={c.name} />}</div></>;
}

const columns: Column<Certificate>[] = [
    {
        id: 'owner', label: 'Used by', wraps: true, sortKey: c => `${c.kind} ${c.name}`,
        cell: c => <><span class="name">{c.kind === 'server' ? <b>{c.name}</b> : <a href={linkTo(c.kind, c.namespace ?? '', c.name)}>{c.name}</a>}</span><span class="faint">{c.kind}{c.namespace && c.namespace !== 'default' && ` in ${c.namespace}`}</span><OrderFailure c={c} /></>,
    },
    { id: 'names', label: 'Names', wraps: true, minor: 1, cell: c => <><span class="mono">{c.names?.join(', ') || c.subject}</span>{c.uncoveredHosts?.length ? <div class="error">does not cover {c.uncoveredHosts.join(', ')}</div> : null}</> },
    { id: 'issuer', label: 'Issuer', wraps: true, minor: 2, sortKey: c => c.issuer ?? '', cell: c => <>{c.issuer} {c.acme && <span class="tag">ACME</span>}</> },
    { id: 'date', label: 'Valid until', width: 120, minor: 1, sortKey: c => c.notAfter ?? '', cell: c => c.notAfter?.slice(0, 10) },
    { id: 'state', label: 'State', wraps: true, width: 140, sortKey: c => c.problem ?? 'valid', cell: c => <State c={c} /> },
    { id: 'action', label: 'Action', number: true, cell: c => c.kind === 'domain' && canWrite(c.namespace ?? '*') && <a href={`#/certificates/${encodePath(c.namespace!, c.name)}`} aria-label={`Replace the certificate of ${c.name}`}>Replace</a> },
];

/** domain: NAMESPACE/NAME, percent-encoded. */
function CertificateForm({ domain }: { domain?: string }): JSX.Element {
    const edit = useEdit({
        kind: 'certificate', id: `certificate/${domain}`, initial: { chosen: domain ?? '', acme: false },
        async write({ chosen, acme, ...upload }) {
            if (!chosen) throw new Error('Choose a domain.');
            if (!acme && !(upload.cert && upload.key)) throw new Error('Paste the certificate chain and its private key.');
            return call<Fields>('PATCH', `domain/${String(chosen)}`, acme ? { acme, cert: null, key: null } : { acme, dns01: null, ...upload });
        },
    });
    const value = edit.value!;
    const { chosen, acme } = value as { chosen: string; acme: boolean };
    const setAcme = (next: boolean): void => edit.setValue({ ...value, acme: next });
    const list = resources('domain', domain ? '*' : selectedNamespace.value).value;
    const domains = list.items.filter(d => canWrite(namespaceOf(d)));
    const idOf = (d: Fields): string => encodePath(namespaceOf(d), nameOf(d));
    const submit = async (): Promise<void> => {
        const saved = await edit.save();
        if (saved === undefined) return;
        reload('domain');
        notify('Saved and applied', saved.warnings);
        location.hash = '#/certificates';
    };
    return (
        <>
            <header><h1><a class="up" href="#/certificates">Certificates</a> {domain ? 'Replace' : 'Add'} certificate</h1></header>
            <div class="page">
                <EditForm edit={edit} submit={submit} label="Certificate" action="Save" back="#/certificates" shown={path => !acme && path in UPLOAD.properties!}>
                    <div class="field">
                        <label for="domain">Domain</label>
                        <select id="domain" value={chosen} onChange={e => edit.setValue({ ...value, chosen: e.currentTarget.value })}>
                            <option value="">Choose …</option>
                            {domains.map(d => <option value={idOf(d)}>{nameOf(d)}: {(d.patterns as string[]).join(', ')}{d.cert || d.acme ? ' (has a certificate)' : ''}</option>)}
                        </select>
                        <p class="about">A certificate serves the hosts of a domain. <a href="#/domain/new">Create a domain</a> first if yours is missing.</p>
                    </div>
                    <fieldset class="field targets">
                        <legend>Source</legend>
                        <label><input type="radio" name="source" checked={!acme} onChange={() => setAcme(false)} /> My own certificate</label>
                        <label><input type="radio" name="source" checked={acme} onChange={() => setAcme(true)} /> Automatic (ACME)</label>
                    </fieldset>
                    {acme ? <p class="about">DGate obtains and renews the certificate. The hosts must resolve to this server. An uploaded certificate is removed.</p>
                        : <SchemaFields schema={UPLOAD} value={value} set={edit.setValue} problems={problemsOf(edit.failure)} />}
                </EditForm>
            </div>
        </>
    );
}

function CertificateList(): JSX.Element {
    const [search, setSearch] = useState('');
    const { data, error, warnings } = usePolled<Certificate[]>(`certificates?${queryOf({ namespace: selectedNamespace.value })}`, { pause: POLL_MS });
    const rows = (data ?? []).map((c, index) => ({ ...c, index })).filter(c => JSON.stringify(Object.values(c)).toLowerCase().includes(search.toLowerCase()));
    return (
        <>
            <header>
                <h1>Certificates</h1>
                <input type="search" class="search" placeholder="Search" aria-label="Search certificates" value={search} onInput={e => setSearch(e.currentTarget.value)} />
                {canWriteAnywhere() && <a class="button main" href="#/certificates/new">Add certificate</a>}
            </header>
            {error !== undefined && <ErrorBox error={error} />}
            <Warnings of={warnings} />
            <Table<Certificate & { index: number }> label="Certificates" rows={rows} columns={columns} keyOf={c => String(c.index)} sort="date"
                empty={data === undefined ? 'Loading …' : search ? 'No matches.' : 'No certificates yet. Domains, listeners and services can have one.'} />
        </>
    );
}

export function CertificatesPage({ parts }: { parts: string[] }): JSX.Element {
    return parts.length === 0 ? <CertificateList /> : <CertificateForm key={parts.join('/')} domain={parts.length > 1 ? encodePath(parts[0], parts[1]) : undefined} />;
}
