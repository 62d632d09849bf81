// Effective defaults. A stored default such as 0 often stands for another value, which the help text names
// ("0: limits.connect_timeout_ms"), and sites turn some settings on. Both are read from the programs.
import { code, prose } from './markdown';
import { type Field, type Key, qualified, type Setting, settings } from './settings';
import { printed } from './sources.mjs';

type Units = [size: number, unit: string][];

const DURATIONS: Units = [[3600e9, 'h'], [60e9, 'm'], [1e9, 's'], [1e6, 'ms'], [1, 'ns']];
const SIZES: Units = [[2 ** 40, 'TiB'], [2 ** 30, 'GiB'], [2 ** 20, 'MiB'], [2 ** 10, 'KiB']];

function inUnits(value: number, units: Units): string {
    const [size, unit] = units.find(([each]) => value >= each && value % each === 0) ?? [1, ''];
    return `${value / size}${unit}`;
}

export const duration = (ns: number) => (ns === 0 ? '0s' : inUnits(ns, DURATIONS));
export const size = (bytes: number) => inUnits(bytes, SIZES);

// Sites that "dgate expand" is asked about, from the most general to the most special.
const SAMPLE_SITES = {
    'in a site': { 'http://example.com': 'localhost:3000' },
    'in an HTTPS site': { 'app.localhost': 'localhost:3000' },
    'in an HTTPS site with a public name': { 'example.com': 'localhost:3000' },
    'for a wildcard path with only a `folder`': { 'http://example.com': { '/docs/**': './docs' } },
};

// For each boolean that a site turns on, the first sample that does so.
function findSiteDefaults(): Map<string, string> {
    const found = new Map<string, string>();
    for (const [where, sites] of Object.entries(SAMPLE_SITES).reverse()) {
        const { routes, services = [], domains, proxy = {} } = printed(['expand', '-f', '-', '-o', 'json'], JSON.stringify({ sites }));
        for (const [kind, list] of Object.entries<object[]>({ route: routes, service: services, domain: domains, proxy: [proxy] }))
            for (const [name, value] of list.flatMap(Object.entries)) if (value === true) found.set(`${kind}.${name}`, where);
    }
    return found;
}

let siteDefaults: Map<string, string> | undefined;

const storedDefault = (source: Field | Key) => String(source.default ?? '').replaceAll('`', '');

function literal(source: Field | Key): string {
    const value = storedDefault(source);
    const [type] = source.type.split(',');
    if (!/^\d+$/.test(value)) return value && code(value);
    if (type === 'duration') return code(duration(Number(value) * ('path' in source ? 1e6 : 1)));
    return code(type === 'size' ? size(Number(value)) : value);
}

// What the help text says that the stored default means.
function clauseOf({ source }: Setting): RegExpExecArray | null {
    const value = storedDefault(source);
    if (!['', '0', '-1'].includes(value)) return null;
    return new RegExp(`; (?:${value || 'empty|absent'}): ([^;]+)`).exec(source.help);
}

const meaningOf = (setting: Setting) => clauseOf(setting)?.[1];

// The setting whose value this one takes by default.
function parentOf(setting: Setting): Setting | undefined {
    const meaning = meaningOf(setting) ?? '';
    const [kind, name] = meaning.startsWith("the service's") ? ['service', setting.name] : ['configuration', meaning];
    return settings().find((other) => other.kind === kind && other.name === name);
}

function effective(setting: Setting): string {
    const parent = parentOf(setting);
    if (parent !== undefined) return effective(parent);
    const meaning = meaningOf(setting);
    return meaning === undefined ? literal(setting.source) : prose(meaning);
}

// The clause of the help text that the default's cell takes over.
export function ownClause(setting: Setting): string | undefined {
    return parentOf(setting) === undefined ? clauseOf(setting)?.[0] : undefined;
}

export function defaultCell(setting: Setting): string {
    const { source, kind, name } = setting;
    if ('required' in source && source.required) return 'required';
    if (kind === 'policy' && / |^(none|all|never|generated)$/.test(storedDefault(source))) return prose(storedDefault(source));
    if (ownClause(setting) !== undefined) return `${literal(source) || 'empty'}: ${effective(setting)}`;
    const where = source.type === 'boolean' && (siteDefaults ??= findSiteDefaults()).get(qualified(kind, name));
    return where ? `${code('true')} ${where}, otherwise ${effective(setting)}` : effective(setting);
}
