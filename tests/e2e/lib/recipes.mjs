// The recipes of docs/guides/security/identity-providers.md.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { cli } from './cli.mjs';

const page = readFileSync('docs/guides/security/identity-providers.md', 'utf8');
export const RECIPES = Object.fromEntries([...page.matchAll(/^###? ([^\n]+)\n[^#]*?^```yaml recipe\n([^]*?)^```$/gm)].map((match) => match.slice(1)));

// Makes the recipe the policies of the route /app, with each key of urls replaced by its value. Returns the stored auth policy.
export async function applyRecipe(gateway, name, upstream, urls) {
    const policies = Object.entries(urls).reduce((text, [from, to]) => text.replaceAll(from, to), RECIPES[name]);
    const input = `secrets: [{ name: login, data: the secret }]
services: [{ name: s, urls: ["${upstream}"] }]
routes:
  - name: app
    paths: [/app]
    methods: [GET]
    service: s
    policies:
${policies.replace(/^(?=.)/gm, '      ')}`;
    const { status, stderr } = await cli(gateway.adminUrl, '-y apply -f -', { input });
    assert.equal(status, 0, stderr);
    return (await gateway.admin('GET', '/api/v1/route/app')).json.data.policies.auth;
}
