// What the module workloads and the instruction counts share: modules from bench/configs/module-workloads, and an event stream.
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { CONFIGS } from './sides.mjs';

export function bundle(contents, constants = {}) {
    const define = Object.fromEntries(Object.entries(constants).map(([name, value]) => [name, JSON.stringify(value)]));
    const stdin = { contents, resolveDir: join(CONFIGS, 'module-workloads') };
    return buildSync({ stdin, define, bundle: true, write: false, format: 'esm', external: ['node:*', 'dgate'] }).outputFiles[0].text;
}

const handlers = (names) => `export { ${names} } from './handlers';`;
const jsonEdit = (name) => `export { ${name} as default } from './json_edits';`;
const program = (name, file = 'programs') => `import { ${name} } from './${file}'; export default { fetch: ${name} };`;

// The entry points of DGate's modules, by route.
export const ENTRIES = {
    header: handlers('setUser as requestModifier, denyFrames as responseModifier'),
    login: handlers('logIn as requestModifier'),
    store: handlers('checkSession as requestModifier'),
    hmac: handlers('checkSignature as requestModifier'),
    json: handlers('rewriteJson as responseModifier'),
    stream: handlers('rewriteEvents as responseModifier'),
    events: handlers('rewriteEvents as responseModifier'),
    middleware: "export { default } from './middleware';",
    field: jsonEdit('field'),
    records: jsonEdit('records'),
    paths: jsonEdit('paths'),
    'event-paths': jsonEdit('eventPaths'),
    validate: program('validate', 'validate'),
    wrap: program('wrap'),
    rewrite: program('rewrite'),
    fan: program('fan'),
    html: program('html'),
    script: program('script'),
    hono: program('hono', 'hono'),
};

// The modules of the route with three middlewares.
export const LAYERS = Object.fromEntries(['user', 'tenant', 'region'].map((name) => [name, `export { ${name} as default } from './layers';`]));

export const EVENTS = Array.from({ length: 10 }, (_, i) => {
    const data = { id: 'chat-81f3', object: 'chunk', created: 1790000000, model: 'internal-7b', choices: [{ index: 0, delta: { content: `word ${i}` } }] };
    return `data: ${JSON.stringify(data)}\n\n`;
});
