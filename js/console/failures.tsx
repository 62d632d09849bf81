// Failure list: recent failed requests, each with its reason.
import type { JSX } from 'preact';
import { Explanation } from './explanation.js';
import { ago, count, ms } from './format.js';
import { StatusCode } from './indicators.js';
import { linkTo } from './list_page.js';
import type { RequestFailure } from './route_status.js';
import { SourceObject } from './source.js';
import { displayName } from './sites.js';

function Source({ f }: { f: RequestFailure }): JSX.Element {
    if (f.source === 'module' && f.name && f.namespace) return <span>module <a href={linkTo('module', f.namespace, f.name)}>{f.moduleFile ?? displayName('module', f.namespace, f.name)}</a></span>;
    return <span>{f.source} {f.source === 'upstream' ? f.upstream : f.name}</span>;
}

function Item({ f, showRoute }: { f: RequestFailure; showRoute: boolean }): JSX.Element {
    return (
        <li>
            <StatusCode status={f.status} />
            <div>
                <p class="what">
                    {showRoute && f.route && <><a href={linkTo('route', f.namespace ?? '', f.route)}>{displayName('route', f.namespace, f.route)}</a>{f.namespace !== 'default' && <span class="faint"> {f.namespace}</span>}: </>}
                    {f.reason}
                </p>
                <p class="details">
                    {f.path && <span class="mono">{f.method} {f.route ? '' : f.host}{f.path}</span>}
                    {showRoute && <SourceObject of={f.sourceObject} />}
                    <Source f={f} />
                    <span class="mono">{f.code}</span>
                    <span>{ms(f.durationMs)}</span>
                    {f.client && <span>from {f.client}</span>}
                    {f.caller && <span>caller {f.caller}</span>}
                    {f.node && <span>node {f.node}</span>}
                    {f.request && <span>ID <span class="mono">{f.request}</span></span>}
                </p>
                {f.source === 'router' && f.host && f.path && <Explanation method={f.method} host={f.host} path={f.path} />}
            </div>
            <span class="when" title={`first: ${f.firstTime}, last: ${f.time}`}>{f.count > 1 && <b>{count(f.count)}× </b>}<time dateTime={f.time}>{ago(f.time)}</time></span>
        </li>
    );
}

export function FailureList({ failures, showRoute = false }: { failures: RequestFailure[]; showRoute?: boolean }): JSX.Element {
    return <ul class="items" aria-label="Failures">{failures.map(f => <Item key={[f.node, f.namespace, f.route, f.firstTime, f.code, f.status, f.caller, f.route ? f.reason : f.path].join('\n')} f={f} showRoute={showRoute} />)}</ul>;
}
