// The tables that need no knowledge of other pages: commands, metrics, options of built-in modules, and the like.
import { code, prose, sentence, table } from './markdown';
import { builtinModules, describe, observe } from './sources.mjs';

// The first group whose pattern matches takes a metric.
export const METRIC_GROUPS = {
    kubernetes: /^dgate_kubernetes_/,
    resources: /^dgate_(service|route)_|^dgate_module_(duration|errors|processor)_/,
    caches: /^dgate_(http_)?cache_/,
    modules: /^dgate_(module|routes)_/,
    connections: /^dgate_(connections|listener|tls|client|grpc|websockets|http2)_/,
    cluster: /^dgate_cluster_/,
    requests: /request|response|duration|error|retries|limit|attempts/,
    server: /^/,
};

// --- Configuration ---

export function configTable(section) {
    const { keys, oldKeys } = describe('dgate-server');
    if (section === 'legacy')
        return table(['Key', 'Original meaning', 'Effect'], oldKeys.map((k) => [code(k.path), prose(k.help), prose(k.effect)]));
    if (section === 'restart')
        return keys.filter((k) => k.restart).map((k) => `- ${code(k.path)}${k.type === 'map' ? ' (adding or removing it)' : ''}`).join('\n');
    throw new Error('must end in restart or legacy');
}

// --- Policies ---

export function mainFieldTable() {
    const rows = describe('dgate-server').policies.filter((f) => f.main).map((f) => [...f.name.split(/\.(?=\w+$)/).map(code), f.type]);
    return table(['Section', 'Main field', 'Type'], rows);
}

export function variableTable() {
    const exceptions = (v) => [v.afterAuth && 'redirect', !v.inPages && 'errorPages'].filter(Boolean).map(code).join(', ');
    const row = (v) => [code(`{${v.name.replace(/\.$/, '.NAME')}}`), prose(v.help), exceptions(v)];
    return table(['Variable', 'Value', 'Not in'], describe('dgate-server').policies.find((f) => f.variables).variables.map(row));
}

// --- Built-in modules ---

function optionType(schema) {
    if (schema.enum) return schema.enum.map(code).join(', ');
    if (schema['x-reference']) return `name of a ${schema['x-reference']}`;
    if (schema.type === 'array') return `list: ${optionType(schema.items ?? {})}`;
    const type = [schema.type ?? 'any'].flat().join(' or ');
    return schema.minimum === undefined ? type : `${type}, ${schema.minimum} ${schema.maximum === undefined ? 'or more' : `to ${schema.maximum}`}`;
}

function optionRows(schema, prefix = '') {
    return Object.entries(schema.properties ?? {}).flatMap(([name, option]) => {
        const given = option.default === undefined ? '' : code(typeof option.default === 'string' && option.default !== '' ? option.default : JSON.stringify(option.default));
        const buffers = option['x-buffers'] ? `; buffers the ${[option['x-buffers']].flat().join(' and ')} body` : '';
        const row = [code(prefix + name), optionType(option), schema.required?.includes(name) ? 'required' : given, prose((option.description ?? '') + buffers)];
        return [row, ...optionRows(option, `${prefix}${name}.`), ...optionRows(option.items ?? {}, `${prefix}${name}[].`)];
    });
}

export function moduleSection(name) {
    const schema = builtinModules().get(name);
    if (schema === undefined) throw new Error('is not a built-in module');
    const rows = optionRows(schema);
    const buffers = schema['x-buffers'] ? ` It buffers the ${[schema['x-buffers']].flat().join(' and ')} body.` : '';
    return `${prose(schema.description)}${buffers}\n\n${rows.length > 0 ? table(['Option', 'Type', 'Default', 'Description'], rows) : 'It has no options.'}`;
}

// --- Command lines ---

function optionTable(options) {
    const names = (o) => [o.alias, `${o.name} ${o.value}`.trim()].filter(Boolean).map(code).join(', ');
    return options.length === 0 ? '' : table(['Option', 'Description'], options.map((o) => [names(o), prose(o.help)]));
}

// A command goes by its name in dgate. One that only another program has in this form keeps that program's name.
function commandSection(c) {
    const [program, verb] = c.name.split(' ');
    const inDgate = program !== 'dgate-runtime' && describe('dgate').programs.some((p) => p.name === `dgate ${verb}` && p.summary === c.summary);
    return [
        `### ${inDgate ? verb : c.name}`,
        `\`\`\`text\n${`${inDgate ? 'dgate' : program} ${verb} ${c.synopsis}`.trim()}\n\`\`\``,
        prose([c.summary, c.text, c.status && `Exit status: ${c.status}`].filter(Boolean).map(sentence).join(' ')),
        optionTable(c.options),
    ].filter(Boolean).join('\n\n');
}

export function commandLine(program, part) {
    const [top, ...all] = describe(program).programs;
    const actions = all.filter((p) => p.name.split(' ').length === 3);
    const kinds = all.filter((p) => actions.some((a) => a.name.startsWith(`${p.name} `)));
    if (part === 'options') return optionTable(top.options);
    // A command that two programs have in the same form is listed once.
    const other = { dgate: 'dgate-cli', 'dgate-runtime': 'dgate' }[program];
    const shared = other === undefined ? [] : describe(other).programs.map((p) => p.summary);
    if (part === 'commands') return all.filter((p) => !actions.includes(p) && !kinds.includes(p) && !shared.includes(p.summary)).map(commandSection).join('\n\n');
    if (part === 'kinds') return table(['Kind', 'Description'], kinds.map((k) => [code(k.name.split(' ')[1]), prose(k.summary)]));
    if (part !== 'actions') throw new Error('must end in options, commands, kinds or actions');
    const verbOf = (action) => action.name.split(' ')[2];
    return table(['Action', 'Kinds', 'Description'], [...new Set(actions.map(verbOf))].map((verb) => {
        const same = actions.filter((a) => verbOf(a) === verb);
        const of = same.length === kinds.length ? 'all' : same.map((a) => code(a.name.split(' ')[1])).join(', ');
        return [code(verb), of, prose([same[0].summary, same[0].text].filter(Boolean).map(sentence).join(' '))];
    }));
}

// --- Metrics and admin operations ---

export async function metricTable(group) {
    const groupOf = (m) => Object.keys(METRIC_GROUPS).find((name) => METRIC_GROUPS[name].test(m.name));
    const label = ([name, values]) => (values.length > 0 ? `${code(name)}: ${values.join(', ')}` : code(name));
    const rows = (await observe()).metrics.filter((m) => groupOf(m) === group)
        .map((m) => [code(m.name), m.type, Object.entries(m.labels).map(label).join('; '), prose(m.help)]);
    return table(['Metric', 'Type', 'Labels', 'Description'], rows);
}

// Operations without a summary are those that all kinds of resources have.
export async function operationTable() {
    const { paths } = (await observe()).openapi;
    const rows = Object.entries(paths).sort(([a], [b]) => (a < b ? -1 : 1)).flatMap(([path, item]) =>
        Object.entries(item).filter(([, op]) => op.summary).map(([method, op]) => [code(`${method.toUpperCase()} ${path}`), prose(op.summary)]));
    return table(['Operation', 'Description'], rows);
}
