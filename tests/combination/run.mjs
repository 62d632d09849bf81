// The combination test: routes get seeded random combinations of features, and change while clients
// and upstreams stall and disconnect. docs/internals/testing.md describes it.
//
//   [SEED=1] [DURATION=60 | EXCHANGES=N] [ROUTES=0] [CLIENTS=16] [HTTP3=1] node tests/combination/run.mjs
import { readFileSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Bulk, BULK_KINDS } from './bulk.mjs';
import { CHANGES } from './changes.mjs';
import { Clients } from './clients.mjs';
import { FEATURES, GUARDS, SERVICE_OPTIONS, TARGETS } from './features.mjs';
import { count, counts, fault, faults } from './ledger.mjs';
import { SEED, random } from './random.mjs';
import { checkGauges, checkLogs, checkStore, descriptors, eventually, memory } from './rest.mjs';
import { SLOTS, slotNamed } from './slots.mjs';
import { World } from './world.mjs';

const DURATION = Number(process.env.DURATION ?? 60);
const EXCHANGES = Number(process.env.EXCHANGES ?? 0);
const ROUTES = Number(process.env.ROUTES ?? 0);
const CLIENTS = Number(process.env.CLIENTS ?? 16);
const ROUNDS = 3;
// Health checks, exports and files in use vary by this much.
const DESCRIPTOR_MARGIN = 20;

const r = random(2);
const world = await new World().start(r);
const clients = new Clients(world);
const bulk = await new Bulk().start(world);
const acted = {}; // by feature: the exchanges under load in which it had an effect
let exchanges = 0;

function checkPolicyRows() {
    const table = readFileSync(new URL('../../src/proxy/policies/policies.def', import.meta.url), 'utf8');
    for (const [, policy] of table.matchAll(/^POLICY\(\w+, (\w+)\)/gm))
        if (!Object.keys(FEATURES).some((name) => name.toLowerCase().includes(policy.replaceAll('_', '')))) fault('a policy has no row in features.mjs', policy);
}

function expectSuccess(invariant, slot, isRight) {
    return eventually(invariant, async () => {
        const exchange = await clients.exchange(r, slot);
        const { status, headers, body } = exchange.response;
        return !isRight(exchange) && { status, features: world.routes.get(slot.name).features.join(), start: body.toString('latin1', 0, 200), headers, request: exchange.request, route: exchange.route };
    }, 10);
}

// Each row works alone, so no row is without effect, however short the run.
async function tryEachFeature() {
    for (const name of Object.keys(FEATURES)) {
        const isGuard = name in GUARDS;
        const isService = name in SERVICE_OPTIONS;
        const slot = SLOTS.find(({ target }) => target === name) ?? slotNamed(FEATURES[name].aloneOn ?? (isGuard ? 'r2' : 'r1'));
        const features = name in TARGETS ? [name] : [FEATURES[name].aloneWith ?? 'service', ...(isService ? [] : [name])];
        if (slot.guarded && !isGuard) features.push('auth.key');
        if (isService) await world.putService(r, 's0', [name]);
        await world.putRoute(r, slot, features, isService ? { service: 's0' } : {});
        await expectSuccess(`${name} has no effect alone`, slot, (exchange) => exchange.acted.includes(name));
    }
}

async function expectService(invariant, slot) {
    // A handler's subrequest may meet another guard, or a loop.
    if (!world.routes.get(slot.name).features.includes('fetchRoute')) await expectSuccess(invariant, slot, (exchange) => exchange.succeeded);
}

// A rest sees few routes, and timing decides which. This finds the rows that do not work together.
async function tryRoutes() {
    for (let i = 0; i < ROUTES; i++) {
        if (i % 10 === 0) for (const [, change] of [CHANGES.namespace, CHANGES.service]) await change(r, world);
        const slot = r.pick(SLOTS);
        await world.putRoute(r, slot);
        await expectService('a route serves no request', slot);
    }
}

const transfer = async (own, kind) => count(`bulk ${kind} ${await bulk.transfer(own, kind)}`);

async function runClient(own, isOver) {
    while (!isOver()) {
        exchanges++;
        const slot = own.pick(SLOTS);
        if (own.odds(0.04)) await clients[own.pick(['tcp', 'tunnel'])](own);
        else if (own.odds(0.05)) await transfer(own, own.pick(BULK_KINDS));
        else if (own.odds(0.08)) await clients[own.pick(['webSocket', 'messages'])](own, slot);
        else for (const name of (await clients.exchange(own, slot)).acted) count(name, acted);
        await sleep(1); // connections to a deleted listener fail at once
    }
}

async function runChanges(isOver) {
    const deck = Object.values(CHANGES).flatMap(([weight, change]) => Array(weight).fill(change));
    while (!isOver()) {
        await r.pick(deck)(r, world);
        await sleep(r.below(200));
    }
}

async function runRound(round) {
    const end = Date.now() + (DURATION * 1000) / ROUNDS;
    const isOver = () => (EXCHANGES > 0 ? exchanges >= (EXCHANGES * round) / ROUNDS : Date.now() >= end);
    world.upstreams.calm = false;
    await Promise.all([runChanges(isOver), ...Array.from({ length: CLIENTS }, (_, i) => runClient(random(round * 1000 + i), isOver))]);
    world.upstreams.calm = true;
}

async function rest(baseline) {
    for (const slot of SLOTS) await expectService('a route does not recover', slot);
    for (const kind of BULK_KINDS)
        await eventually('a bulk transfer does not recover', async () => await bulk.transfer(r, kind) !== 'whole' && kind, 10);
    clients.closeConnections();
    bulk.closeConnections();
    await checkGauges(world);
    await eventually('descriptors stay open', () => descriptors(world) > baseline + DESCRIPTOR_MARGIN && { baseline, now: descriptors(world) });
    await checkStore(world);
    console.log(`after ${exchanges} exchanges: ${descriptors(world)} descriptors, ${await memory(world)}`);
}

async function stop() {
    const exit = await world.gateway.stop();
    if (exit.code !== 0) fault('the server does not exit cleanly', exit);
    await checkLogs(world);
}

checkPolicyRows();
const baseline = descriptors(world);
await tryEachFeature();
for (const slot of SLOTS) await world.putRoute(r, slot);
await tryRoutes();
for (let round = 1; round <= ROUNDS; round++) {
    await runRound(round);
    await rest(baseline);
}
await stop();

const unused = Object.keys(FEATURES).filter((name) => !acted[name]);
if (EXCHANGES > 0 && unused.length > 0) fault('a feature is left out', unused);
if (EXCHANGES > 0 && !BULK_KINDS.every((kind) => counts[`bulk ${kind} whole`])) fault('a kind of bulk transfer never succeeds', counts);
if (world.hasHttp3 && !counts['HTTP/3 whole']) fault('no exchange uses HTTP/3', counts);
const [rarest] = Object.entries(acted).sort((a, b) => a[1] - b[1]);
console.log(`outcomes: ${JSON.stringify(counts)}`);
console.log(`features with an effect under load: ${Object.keys(acted).length} of ${Object.keys(FEATURES).length}; the rarest: ${rarest}`);

const failed = Object.keys(faults).length > 0;
if (failed) console.log(`broken: ${JSON.stringify(faults)}\nthe logs and the list of changes are in ${world.dir}`);
else for (const dir of [world.dir, world.ca.dir]) rmSync(dir, { recursive: true });
console.log(`combination test: ${failed ? 'FAILED' : 'passed'}, seed ${SEED}, ${exchanges} exchanges`);
process.exit(failed ? 1 : 0);
