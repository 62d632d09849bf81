// Prints a token for an hour: node token.mjs TENANT PLAN, with JWT_SECRET in the environment.
import { createHmac } from 'node:crypto';

const [tenant, plan] = process.argv.slice(2);
const claims = { tenant, plan, aud: 'api', exp: Math.floor(Date.now() / 1000) + 3600 };
const signed = [{ alg: 'HS256' }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
console.log(`${signed}.${createHmac('sha256', process.env.JWT_SECRET).update(signed).digest('base64url')}`);
