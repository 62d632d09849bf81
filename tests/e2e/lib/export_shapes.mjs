// Ways to export a guard that responds 403, by what DGate does with them.
const NO = 'new Response("no", { status: 403 })';
const BODY = `() { return ${NO}; }`;
const OWN = `() { return new Response("no", { status: this.status }); }`;
const ARROW = `() => ${NO}`;
const ROUTER = `const Router = () => Object({ use() {}, fetch: ${ARROW} }); const app = Router(); app.use();`;

export const RUNNING = [
    `export default class { fetch${BODY} }`,
    `export default class Guard { status = 403; async fetch${OWN} }`,
    `class Base { requestModifier${OWN} } export default class extends Base { status: number = 403; }`,
    `class Guard { constructor() { this.fetch = this.fetch.bind(this); } fetch${BODY} } export { Guard as default };`,
    `export default class { static status = 403; static fetch${OWN} }`,
    `export default class { static requestModifier = ${ARROW}; }`,
    `export default class { constructor() { this.requestModifier = this.requestModifier.bind(this); } requestModifier${BODY} }`,
    `${ROUTER} export { app }; export const requestModifier = () => app.fetch();`,
    `export default new (class { status = 403; fetch${OWN} })();`,
    `export default new (class { requestModifier = ${ARROW}; })();`,
    `function Guard() { this.status = 403; } Guard.prototype.fetch = function ${OWN}; export default Guard;`,
    `export default Object.create({ fetch${BODY} });`,
    `export default { get fetch() { return ${ARROW}; } };`,
    `function requestModifier() {} export default { requestModifier: () => requestModifier() ?? ${NO} };`,
    `function requestModifier() {} const guarded = (_: unknown) => ({ requestModifier${BODY} }); export default guarded(requestModifier);`,
    `let requestModifier: unknown = 0; requestModifier = ${ARROW}; export { requestModifier };`,
    `export function requestModifiers${BODY} export const responseModifier = () => {}; export const requestModifier = () => requestModifiers();`,
    `export class Room { fetch() {} } export default { fetch${BODY} };`,
    `export const middleware = ${ARROW}; export const requestModifier = () => middleware();`,
    `export function responseModifier${BODY} export default responseModifier;`,
    `module.exports = { status: 403, fetch${OWN} };`,
    `exports.fetch = ${ARROW};`,
    `exports.default = { fetch${BODY} };`,
    `module.exports = class { status = 403; fetch${OWN} };`,
    `module.exports = new (class { status = 403; requestModifier${OWN} })();`,
    `module.exports = new (class { errorHandler = 1; fetch${BODY} })();`,
    `class Guard { fetch${BODY} } export = Guard;`,
];

// Rejected when a route calls the module.
export const REJECTED = [
    [`\nexport default class { fetch = ${ARROW}; }`, /\(line 2\) has fetch as a field of the exported class/],
    [`export async function fetch${BODY}`, /exports fetch by name/],
    [`const app = { fetch${BODY} }; export const { fetch } = app; export const responseModifier = () => {};`, /exports fetch by name/],
    [`module.exports = { fetch${BODY}, responseModifier() {} };`, /exports fetch beside responseModifier/],
    [`export default function (request) { return ${NO}; }`, /exports a function as its default/],
    [`module.exports = (ctx) => ${NO};`, /exports a function as its default/],
    [`export class Guard { fetch${BODY} }`, /has fetch only inside Guard/],
    [`export const guard = { requestModifier${BODY} };`, /has requestModifier only inside guard/],
    [`const guard = { fetch${BODY} }; export default { guard };`, /has fetch only inside guard/],
    [`export const requestModifier = { handle${BODY} };`, /exports an object as requestModifier, which must be a function/],
    [`export default { fetch: [${ARROW}] };`, /exports an array as fetch/],
    ['exports.requestFinished = "yes";', /exports a constant as requestFinished/],
    ['export class requestModifier {}', /exports a class as requestModifier/],
    [`export function* requestModifier${BODY}`, /exports a generator function as requestModifier/],
    [`export function requestModifer${BODY} export function responseModifier() {}`, /exports requestModifer, .* did you mean requestModifier\?/],
    [`export default class { RequestModifier${BODY} }`, /did you mean requestModifier\?/],
];

// Only the trial load rejects these, because a worker has another handler to run.
const LATER = 'export function requestFinished() {}';
export const BESIDE = [
    [`const app = Object({ fetch: ${ARROW} }); export default app.fetch; ${LATER}`, /the default export is a function/],
    [`export const onRequest = [${ARROW}]; export function responseModifier() {}`, /onRequest is not a handler/],
    [`export function middleware${BODY} export function errorHandler() {}`, /middleware is not a handler/],
    [`class Base { requestModifier = ${ARROW}; } export default class extends Base { responseModifier() {} }`, /requestModifier is a field/],
];

// The write warns, because the author may have meant it.
export const DOUBTFUL = [
    [`export const app = Object({ fetch: ${ARROW} }); ${LATER}`, /fetch is only inside app/],
    [`export const handler = ${ARROW}; ${LATER}`, /handler is not a handler/],
    [`export default [${ARROW}];`, /exports no handler/],
    [`export function requestModifier() {} export default { requestModifier${BODY} };`, /the named export takes precedence/],
    [`export const guard = { requestModifier${BODY} }; ${LATER}`, /requestModifier is only inside guard/],
    [`export namespace Guard { export function requestModifier${BODY} } ${LATER}`, /requestModifier is only inside Guard/],
    [`export default { hooks: { requestModifier${BODY} }, responseModifier() {} };`, /requestModifier is only inside hooks/],
    [`${ROUTER} export { app }; export function requestModifier() {}`, /never calls the application app/],
    [`exports.requestModifier = ${ARROW}; module.exports = { responseModifier() {} };`, /loses requestModifier/],
];

// After an inconclusive trial load, these still get a warning at the write.
export const UNTRIED = [
    [`${ROUTER} export default app.fetch; ${LATER}`, /exports only the fetch function/],
    [`export default function guard${BODY} ${LATER}`, /exports a function as its default/],
    [`export const onRequest = [${ARROW}]; ${LATER}`, /exports onRequest, which is not a handler name/],
    [`export default { GET${BODY}, responseModifier() {} };`, /exports GET, which is not a handler name/],
    [`export default class { constructor() { this.requestModifier = ${ARROW}; } responseModifier() {} }`, /sets requestModifier only in instances/],
    [`export const guard = { requestModifier${BODY} }; ${LATER}`, /has requestModifier only inside guard/],
    [`${ROUTER} export default { app, requestFinished() {} };`, /has fetch only inside app/],
    [`${ROUTER.replaceAll('Router', 'n')} export { app }; ${LATER}`, /has fetch only inside app/],
    [`${ROUTER} ${LATER}`, /never calls the application app/],
];

export const SERVICE_WORKER = `addEventListener("fetch", (event) => event.respondWith(${NO}));`;

// The source does not reveal the fault. The trial load does, or else requests fail.
export const FAILING = [
    ['const lib = Object({}); export const requestModifier = lib.guard;', /requestModifier is exported but has no value/],
    ['const make = () => {}; export default { requestModifier: make(), responseModifier() {} };', /requestModifier is exported but has no value/],
    ['const lib = Object({}); export const responseModifier = lib.redact;', /responseModifier is exported but has no value/],
    ['const app = Object({}); export default { fetch: app.fetch };', /fetch of the default export is not a function/],
    [`export default (async () => ({ fetch${BODY} }))();`, /the default export is a promise/],
    [`const base = () => class { fetch = ${ARROW}; }; export default class extends base() {}`, /fetch is a field of the exported class/],
    [`export default Object({ async *fetch${BODY} });`, /fetch is a generator function/],
    [`const app = Object({ fetch: ${ARROW} }); export default app.fetch;`, /the default export is a function, so the module would never run/],
    [`export default function (c) { return ${NO}; }`, /the default export is a function/],
    [`export const app = Object({ fetch: ${ARROW} });`, /fetch is only inside app/],
    [`const site = Object({ fetch: ${ARROW} }); export default { site };`, /fetch is only inside site/],
    [`export const onRequest = ${ARROW};`, /onRequest is not a handler/],
];
