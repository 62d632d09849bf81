// The production workload: its users and requests, and DGate's configuration for it. docs/internals/benchmarks.md describes it.
import { createHash, generateKeyPairSync, sign } from 'node:crypto';
import { promisify } from 'node:util';

export const ROUTES = 1000;
export const ISSUER = 'https://id.example';
export const AUDIENCE = 'shop';
export const BODY = 'x'.repeat(1024);
export const REQUEST_HEADERS = { 'X-Env': 'production', 'X-Zone': 'a' };
export const RESPONSE_HEADERS = { 'Strict-Transport-Security': 'max-age=31536000', 'X-Content-Type-Options': 'nosniff', 'X-Frame-Options': 'DENY' };
export const PREFIXES = Array.from({ length: ROUTES }, (_, i) => `/api/r${i}/`);

const BROWSER = {
    'user-agent': 'Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36',
    accept: 'application/json, text/plain, */*',
    'accept-encoding': 'gzip, deflate, br, zstd',
    'accept-language': 'en-US,en;q=0.9',
    'sec-ch-ua': '"Chromium";v="140", "Not=A?Brand";v="24"',
    'sec-ch-ua-mobile': '?0',
    'sec-ch-ua-platform': '"Linux"',
    'sec-fetch-dest': 'empty',
    'sec-fetch-mode': 'cors',
    'sec-fetch-site': 'same-site',
    priority: 'u=1, i',
    origin: 'https://shop.example',
    referer: 'https://shop.example/account/orders?page=2',
};

// Looks random, and is the same in every run.
const noise = (seed, bytes) => createHash('shake128', { outputLength: bytes }).update(seed).digest();
const hex = (seed, bytes) => noise(seed, bytes).toString('hex');
const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');

// An access token with Keycloak's claims.
async function token(key, user) {
    const claims = {
        exp: 4102444800, iat: 1767225600, jti: hex(`jti${user}`, 18), iss: ISSUER, aud: AUDIENCE, sub: hex(`sub${user}`, 18), typ: 'Bearer', azp: 'web',
        sid: hex(`sid${user}`, 18), acr: '1', realm_access: { roles: ['offline_access', 'customer', 'default-roles'] },
        resource_access: { account: { roles: ['manage-account', 'view-profile'] } }, scope: 'openid profile email', email_verified: true,
        preferred_username: `user${user}`, email: `user${user}@shop.example`,
    };
    const text = `${encode({ alg: 'RS256', typ: 'JWT', kid: 'k' })}.${encode(claims)}`;
    return `${text}.${(await promisify(sign)('sha256', Buffer.from(text), key)).toString('base64url')}`;
}

// Returns the request headers of each user, and the public key of their tokens.
export async function makeUsers(count) {
    const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    const users = await Promise.all(Array.from({ length: count }, async (_, user) => ({
        ...BROWSER,
        cookie: Array.from({ length: 8 }, (_, i) => `cookie${i}=${hex(`cookie${user}/${i}`, 50)}`).join('; '),
        'x-user': `user${user}`,
        authorization: `Bearer ${await token(privateKey, user)}`,
    })));
    const jwks = JSON.stringify({ keys: [{ ...publicKey.export({ format: 'jwk' }), kid: 'k', alg: 'RS256', use: 'sig' }] });
    return { users, jwks, pem: publicKey.export({ type: 'spki', format: 'pem' }) };
}

export const pathOf = (request) => `${PREFIXES[noise(`route${request}`, 4).readUInt32LE() % ROUTES]}orders?page=2`;

// upstream: the URL of an HTTPS server with the same certificate. Without jwksUri, tokens are not verified.
export function gatewayConfig({ upstream, certificate, jwksUri }) {
    const policies = { headers: { request: { set: REQUEST_HEADERS, remove: ['X-Debug'] }, response: { set: RESPONSE_HEADERS, remove: ['X-Powered-By'] } } };
    if (jwksUri) policies.auth = { jwt: { issuer: ISSUER, audience: AUDIENCE, jwksUri }, headers: { 'X-Sub': 'sub' } };
    return {
        workers: 1,
        limits: { upstream_keepalive_ms: 300000 }, // connections outlast the other sides' turns
        proxy: {
            tls: { port: 0, cert_file: certificate.certFile, key_file: certificate.keyFile },
            access_log: 'json',
            init_resources: {
                namespaces: [{ name: 'default', policies, rateLimits: { user: { windows: ['10000/1s'], limitBy: 'header:X-User' } } }],
                services: [{ name: 'up', urls: [upstream], tlsCaFile: certificate.caFile, tlsServerName: 'localhost' }],
                routes: PREFIXES.map((prefix, i) => ({ name: `r${i}`, paths: [`${prefix}*`], methods: ['*'], service: 'up', sharedLimits: ['user'] })),
            },
        },
    };
}
