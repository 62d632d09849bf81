// The Kubernetes object that a resource was made from.
import type { Fields } from './api.js';
import type { Column } from './table.js';

const PREFIX = 'kubernetes:';

/** Returns "HTTPRoute shop/orders", or '' if the resource has no source object. */
export const sourceOf = (resource: Fields): string =>
    ((resource.tags ?? []) as string[]).find(tag => tag.startsWith(PREFIX))?.slice(PREFIX.length).replace('/', ' ') ?? '';

export const sourceColumn: Column<Fields> = {
    id: 'source', label: 'Source', minor: 1, sortKey: sourceOf, cell: r => <span class="cut" title={sourceOf(r)}>{sourceOf(r)}</span>,
};
