// The Kubernetes object that a resource was made from.
import type { JSX } from 'preact';
import type { Fields } from './api.js';
import type { Column } from './table.js';

const PREFIX = 'kubernetes:';

/** Returns "HTTPRoute shop/orders", or '' if the resource has no source object. */
export const sourceOf = (resource: Fields): string =>
    ((resource.tags ?? []) as string[]).find(tag => tag.startsWith(PREFIX))?.slice(PREFIX.length).replace('/', ' ') ?? '';

/** of is "HTTPRoute/shop/orders", or what sourceOf() returns. */
export const SourceObject = ({ of }: { of?: string }): JSX.Element | null => (of ? <span class="tag" title="Source object">{of.replace(/^(\w+)\//, '$1 ')}</span> : null);

export const sourceColumn: Column<Fields> = {
    id: 'source', label: 'Source', minor: 1, sortKey: sourceOf, cell: r => <span class="cut" title={sourceOf(r)}>{sourceOf(r)}</span>,
};
