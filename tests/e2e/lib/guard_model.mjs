// The reference model of guards and paths. It states the three rules, and knows nothing of the server.
//
// A world is a list of lines: the site (pattern "/**"), its paths, and routes from the API (isRoute).
// A line has a pattern, perhaps methods, and some of: upstream, respond, auth, allow, deny, guard, module, header.
// auth is the name of a key. access: false ends allow and deny. Lists add up, and false in a list ends what it inherits.
// A request has a path, a method, a key, an address and tokens. With "to", a module changes its path or method.

const baseOf = ({ pattern }) => pattern.replace(/\/\*\*$/, '');
const isWithin = (path, base) => path === base || path.startsWith(`${base}/`);
const isSubtree = ({ pattern }) => pattern.endsWith('/**');
const rankOf = (line) => 4 * baseOf(line).length + (isSubtree(line) ? 0 : 2) + (line.methods ? 1 : 0);
const widestFirst = (lines) => lines.toSorted((a, b) => rankOf(a) - rankOf(b));
const isDenial = (line) => line.respond === 403 || line.respond === 404;
const added = (list, more = []) => [...new Set(more[0] === false ? more.slice(1) : [...list, ...more])];

function matches(line, { path, method }) {
    return (isSubtree(line) ? isWithin(path, baseOf(line)) : path === line.pattern) && (line.methods?.includes(method) ?? true);
}

// Rule 1: a guard covers its path and all below it. Methods limit it only if they lack GET.
function covers(line, { path, method }) {
    return isWithin(path, baseOf(line)) && (line.methods === undefined || line.methods.includes('GET') || line.methods.includes(method));
}

// The guards of a request. Only a line that matches it can say "open".
function guardsOf(lines, request) {
    const guards = { auth: undefined, allow: undefined, deny: [], guard: [] };
    for (const line of widestFirst(lines).filter((each) => covers(each, request))) {
        const opens = matches(line, request);
        if (line.access === false && opens) Object.assign(guards, { allow: undefined, deny: [] });
        if (line.auth === false && opens) guards.auth = undefined;
        guards.auth = line.auth || guards.auth;
        guards.allow = line.allow ?? guards.allow;
        guards.deny = added(guards.deny, line.deny);
        guards.guard = added(guards.guard, opens ? line.guard : line.guard?.filter(Boolean));
    }
    return guards;
}

// Rule 2: a path inherits everything from the wider paths. A denial covers the paths below it too.
function settingsOf(lines, request) {
    const settings = { target: undefined, module: [], header: [] };
    for (const line of widestFirst(lines)) {
        if (isDenial(line) && covers(line, request)) settings.target = line;
        if (!matches(line, request)) continue;
        if (line.upstream ?? line.respond) settings.target = line;
        settings.module = added(settings.module, line.module);
        settings.header = added(settings.header, line.header);
    }
    return settings;
}

// Rule 3: a guard module admits only by saying yes, which those of the test do only for their token.
function admits(guards, { key, address, tokens }) {
    return (guards.auth ?? key) === key && (guards.allow ?? address) === address && !guards.deny.includes(address) &&
        guards.guard.every((name) => tokens.includes(name));
}

// Whether a route has each of those guards, or replaces it. A replacement may not drop a rule.
function has(own, wanted) {
    const keepsOut = (address) => own.deny.includes(address) || (own.allow ?? address) !== address;
    return (!wanted.auth || !!own.auth) && (!wanted.allow || !!own.allow) && wanted.deny.every(keepsOut) &&
        wanted.guard.every((name) => own.guard.includes(name));
}

const routeOf = (world, request) => widestFirst(world).findLast((line) => matches(line, request));
const siteOf = (world) => world.filter((line) => !line.isRoute);

// Returns what must happen to a request:
//   { isRejected: true }   it reaches no target
//   { upstream, module, header } or { respond }   it reaches that target, with those modules and headers
//   and with mayReject, the rules allow a rejection too.
export function expected(world, request) {
    const route = routeOf(world, request);
    const lines = route.isRoute ? [route] : siteOf(world);
    const own = guardsOf(lines, request);
    const { target, module, header } = settingsOf(lines, request);
    const denial = settingsOf(siteOf(world), request).target;
    if (isDenial(target) || !admits(own, request) || !has(own, guardsOf(world, request))) return { isRejected: true };
    // Between two sources, the server may ask for more than the nearest line does.
    const isMixed = world.some((line) => line.isRoute && covers(line, request));
    const mayReject = isMixed && (isDenial(denial) || world.some((line) => covers(line, request) && !has(own, guardsOf([line], { ...request, path: baseOf(line) }))));
    const moves = request.to !== undefined && module.some((name) => name.startsWith('move'));
    if (target.respond) return { respond: target.respond, mayReject: mayReject || moves }; // middleware precedes it
    const result = { upstream: target.upstream, module, header, mayReject };
    if (!moves) return result;

    // Rule 1 again: the new path and method keep their guards.
    const moved = { ...request, ...request.to };
    const other = routeOf(world, moved);
    const isDenied = !other.isRoute && isDenial(settingsOf(siteOf(world), moved).target);
    if (isDenied || !admits(guardsOf(world, moved), request)) return { isRejected: true };
    const staysAlike = other === route && !world.some((line) => covers(line, moved) !== covers(line, request));
    return { ...result, ...request.to, mayReject: mayReject || !staysAlike };
}
