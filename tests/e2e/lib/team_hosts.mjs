// A gateway that two teams share: namespaces a and b, each with a host, a route and tokens.
import assert from 'node:assert/strict';
import { withGateway } from './gateway.mjs';

const ROOT = 'root-key-of-the-operator';
const ROLES = { a: 'a:editor', b: 'b:editor', adminA: 'a:admin', viewerA: 'a:viewer', both: 'a:editor,b:editor', reader: 'b:editor,a:viewer' };

export const TEAMS_CONFIG = { workers: 1, admin: { auth_method: 'key', key_auth: { keys: [ROOT] } } };

// Returns functions that call the admin API as 'root' or as a key of ROLES.
export function callers(gateway, tokens) {
    const call = (who, method, path, body) => gateway.admin(method, `/api/v1/${path}`, body,
        { headers: who === 'root' ? { 'X-DGate-Key': ROOT } : { Authorization: `Bearer ${tokens[who]}` } });
    const must = async (...args) => {
        const response = await call(...args);
        assert.ok(response.status < 300, `${args[1]} ${args[2]}: ${response.text}`);
        return response.json;
    };
    // The namespace that serves host, or the status.
    const owner = async (host) => {
        const response = await gateway.proxy('/', { headers: { Host: host } });
        return response.status === 200 ? response.text : response.status;
    };
    const serve = (ns) => must('root', 'PUT', `route/${ns}/all`, { paths: ['/**'], methods: ['*'], policies: { respond: { text: ns } } });
    return { gateway, tokens, call, must, owner, serve };
}

export async function addTeams(gateway) {
    const teams = callers(gateway, {});
    for (const ns of ['a', 'b']) {
        await teams.must('root', 'PUT', `namespace/${ns}`, {});
        await teams.must('root', 'PUT', `domain/${ns}/main`, { patterns: [`${ns}.example`] });
        await teams.serve(ns);
    }
    for (const [name, roles] of Object.entries(ROLES))
        teams.tokens[name] = (await teams.must('root', 'PUT', 'token', { name, roles })).data.token;
    return teams;
}

export const withTeams = (fn, config) => withGateway({ ...TEAMS_CONFIG, ...config }, async (gateway) => fn(await addTeams(gateway)));
