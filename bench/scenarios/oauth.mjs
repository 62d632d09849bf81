// dgate:introspection and dgate:upstream-auth with a cached token, as a ratio to a plain proxied request.
import { once } from 'node:events';
import http from 'node:http';
import { join } from 'node:path';
import { compare } from '../lib/measure.mjs';
import { addLoad, addRatio, addValue } from '../lib/report.mjs';
import { startGateway, WORKERS } from '../lib/sides.mjs';

const TARGET = 1.3;
const TOKEN = 'mF_9.B5f-4.1JqM-mF_9.B5f-4.1JqM-mF_9.B5f-4.';
const REPLIES = {
    '/introspect': { active: true, sub: 'ada', client_id: 'app', iss: 'https://id.bench.test', aud: 'bench', scope: 'read write', token_type: 'Bearer', exp: 4102444800 },
    '/token': { access_token: TOKEN, token_type: 'Bearer', expires_in: 86400 },
};
const CLIENT = { clientId: 'gateway', clientSecret: 'client', cacheSeconds: 86400 };

const upstreamAuth = (type) => (url) => ({ upstreamModifier: { name: 'dgate:upstream-auth', options: { type, service: 'up', tokenUrl: `${url}/token`, ...CLIENT } } });
const POLICIES = {
    'oauth-introspection': (url) => ({ auth: { module: { name: 'dgate:introspection', options: { url: `${url}/introspect`, audience: 'bench', scopes: ['read'], ...CLIENT } } } }),
    'oauth-client-credentials': upstreamAuth('client_credentials'),
    'oauth-token-exchange': upstreamAuth('token_exchange'),
};

export const names = Object.keys(POLICIES);

export async function run({ dir, upstream, wanted }) {
    let calls;
    const provider = http.createServer((request, response) => {
        calls++;
        response.end(JSON.stringify(REPLIES[request.url]));
    });
    await once(provider.listen(0, '127.0.0.1').unref(), 'listening');
    const { gateway, ...side } = await startGateway(join(dir, 'dgate-oauth'), upstream);
    const route = (name, policies) => gateway.put('route', { name, paths: [`/${name}/**`], methods: ['*'], service: 'up', stripPath: true, tags: ['public'], policies });
    await gateway.put('secret', { name: 'client', data: 'the client secret' });
    await route('oauth-none', {});
    for (const name of names.filter(wanted)) {
        await route(name, POLICIES[name](`http://127.0.0.1:${provider.address().port}`));
        calls = 0;
        const sides = [['with it', name], ['without', 'oauth-none']].map(([title, path]) => ({ ...side, name: title, url: `${side.url}/${path}/small` }));
        const rows = await compare(sides, { args: ['-H', `Authorization: Bearer ${TOKEN}`] }, 'without');
        addLoad(name, `${name}, cached and proxied`, rows);
        addRatio(name, `${name}: CPU, with it / without`, rows[0], 'without', TARGET);
        addValue(name, `${name}: calls to the provider per worker`, calls / WORKERS, '', { target: 1 });
    }
    await side.stop();
}
