// The owner and the replica of each task: in a stored record, or else sealed in its ID
// (docs/internals/design/llm-and-mcp.md).

import { sha256 } from "dgate/crypto";
import storage, { getCache, setCache } from "dgate/storage";
import type { Ctx } from "./options";
import type { OpenSession } from "./sessions";
import { bindsSessions, ensureSalt, ownerOf, seal, SEALED_SESSION, SESSION, unseal } from "./sessions";

export type Task = OpenSession;

interface TaskRecord {
    owner: string; // a hash; "": the route has no auth
    endpoint?: string | undefined;
    ttl: number;
    at: number;
}

const UNRECORDED = "mcp/unrecorded-tasks"; // exists once a task with an owner has got no record
const DAY_S = 86_400;
const UNLIMITED_S = 30 * DAY_S;
const TTL_MAX_S = 365 * DAY_S;
const STORE_SHARE = 0.5; // of the namespace's limits, above which no record is added
// A UUID of version 4 or 7, or 128 bits in hex, that is not a padded counter. It may have a prefix such as "task_".
const RANDOM_ID = /^(?!.*0{8})([a-z]+[_-])?([\da-f]{8}-[\da-f]{4}-[47][\da-f]{3}-[\da-f]{4}-[\da-f]{12}|[\da-f]{32,128})$/i;

// A server may accept other spellings of a UUID.
const taskKey = (id: string): string => `mcp/task/${sha256(id.toLowerCase().replace(/urn:|uuid:|[\s{}-]/g, ""), "hex") as string}`;
const ownerHash = (ctx: Ctx): string => (bindsSessions(ctx) ? (sha256(ownerOf(ctx), "hex") as string) : "");
const needsOwner = (ctx: Ctx): boolean => ctx.options.rejectUnknownTasks !== false && bindsSessions(ctx);
const isCallers = (ctx: Ctx, { owner }: TaskRecord): boolean => (owner === "" ? !needsOwner(ctx) : owner === ownerHash(ctx));

/** A session has an owner and a replica itself, and its GET stream names tasks by the server's IDs. */
const isInSession = (ctx: Ctx): boolean => Boolean(ctx.get(SESSION));
const sealsAll = (ctx: Ctx): boolean => ctx.options.sessionSalt !== undefined && !isInSession(ctx);

/** Some servers number the tasks of each session, so a taken ID gets a second record. */
function keysOf(ctx: Ctx, id: string): string[] {
    const session = ctx.get<OpenSession>(SESSION);
    return session ? [taskKey(id), taskKey(`${id}/${session.id}`)] : [taskKey(id)];
}

/** Servers delete a task at some time after its TTL. */
const lifetimeOf = (ttlMs: unknown): number => (typeof ttlMs === "number" && ttlMs >= 0 ? Math.min(ttlMs / 1000 + DAY_S, TTL_MAX_S) : UNLIMITED_S);

function warnUnstored(error: Error): false {
    console.warn(`a task's owner cannot be stored: ${error.message}`);
    return false;
}

async function isFilling(): Promise<boolean> {
    const { entries, maxEntries, bytes, maxBytes } = await storage.usage();
    return Math.max(entries / maxEntries, bytes / maxBytes) >= STORE_SHARE;
}

/** Eviction would open a task to all callers, so a filling store gets no further records. */
async function addRecord(keys: string[], record: TaskRecord): Promise<boolean> {
    if (await isFilling()) return false;
    for (const key of keys) if (await storage.compareAndSet(key, null, record, { ttl: record.ttl })) return true;
    return false;
}

const hasUnrecorded = (): boolean => (storage.get(UNRECORDED) ?? getCache(UNRECORDED)) !== null;

/** The node's cache stands in while the store cannot be written. */
async function markUnrecorded(ctx: Ctx): Promise<void> {
    if (sealsAll(ctx) || !bindsSessions(ctx) || storage.get(UNRECORDED) !== null) return;
    await storage.put(UNRECORDED, true).catch(() => setCache(UNRECORDED, true));
}

/** Gives a new task to the caller. The salt is stored first, because sealing must work when the store does not. */
export async function createTask(ctx: Ctx, id: string, endpoint: string | undefined, ttlMs: unknown): Promise<Task> {
    if (!isInSession(ctx)) await ensureSalt(ctx);
    const record = { owner: ownerHash(ctx), endpoint, ttl: lifetimeOf(ttlMs), at: Date.now() };
    const isStored = !sealsAll(ctx) && (await addRecord(keysOf(ctx, id), record).catch(warnUnstored));
    if (!isStored) await markUnrecorded(ctx);
    if (!isStored && isInSession(ctx) && needsOwner(ctx)) throw new Error("a task in a session needs a record; raise limits.storage_entries if the store is half full");
    return { id, endpoint, shown: isStored || isInSession(ctx) ? id : await seal(ctx, { id, endpoint, isTask: true }) };
}

/** Another node may have stored it a moment ago. Without auth, a failed read loses only the replica. */
async function readRecord(ctx: Ctx, key: string): Promise<TaskRecord | null> {
    try {
        return storage.get<TaskRecord>(key) ?? (await storage.read<TaskRecord>(key));
    } catch (error) {
        if (bindsSessions(ctx)) throw error;
        return null;
    }
}

/** A resumed stream may repeat a task, even another caller's, so a record that exists keeps its owner. */
export async function adoptStreamedTask(ctx: Ctx, id: string, endpoint: string | undefined, ttlMs: unknown): Promise<Task> {
    const records = await Promise.all(keysOf(ctx, id).map((key) => readRecord(ctx, key)));
    const isKnown = records.every((record) => record !== null) || records.some((record) => record !== null && isCallers(ctx, record));
    return isKnown ? { id, endpoint, shown: id } : createTask(ctx, id, endpoint, ttlMs);
}

/** The server may extend a task's TTL, so a record lives as long as it is used. */
async function extendRecord(key: string, record: TaskRecord): Promise<void> {
    if (Date.now() - record.at < (record.ttl * 1000) / 2) return;
    await storage.put(key, { ...record, at: Date.now() }, { ttl: record.ttl }).catch(warnUnstored);
}

/** A full store has no room for the marker, and other nodes do not see this one's cache. */
async function mayBeSealed(ctx: Ctx): Promise<boolean> {
    return sealsAll(ctx) || hasUnrecorded() || (await storage.read(UNRECORDED)) !== null || isFilling();
}

/** Such an ID is from an earlier release, or a guess at what another caller has sealed. */
async function findUnrecorded(ctx: Ctx, id: string): Promise<Task | undefined> {
    if (needsOwner(ctx)) return undefined;
    const passes = !bindsSessions(ctx) || isInSession(ctx) || RANDOM_ID.test(id) || !(await mayBeSealed(ctx));
    return passes ? { id, shown: id } : undefined;
}

/** Returns undefined unless the caller may use the task. */
export async function findTask(ctx: Ctx, shown: string): Promise<Task | undefined> {
    const sealed = await unseal(ctx, shown);
    if (sealed?.isTask) {
        if (!RANDOM_ID.test(sealed.id)) await markUnrecorded(ctx); // the first write may have failed
        return { ...sealed, shown };
    }
    if (SEALED_SESSION.test(shown) && storage.get(taskKey(shown)) === null) return undefined; // with a record, the server is a gateway
    if (sealsAll(ctx) && storage.get(taskKey(shown)) === null) return findUnrecorded(ctx, shown);
    let isTaken = false;
    for (const key of keysOf(ctx, shown)) {
        const record = await readRecord(ctx, key);
        if (record === null) break;
        isTaken = true;
        if (!isCallers(ctx, record)) continue;
        await extendRecord(key, record);
        return { id: shown, endpoint: record.endpoint, shown };
    }
    return isTaken ? undefined : findUnrecorded(ctx, shown);
}

/** Only its secret ID protects a task without a record, and some servers list the tasks of all sessions. */
export function isListed(ctx: Ctx, id: unknown): boolean {
    const records = keysOf(ctx, String(id)).flatMap((key) => storage.get<TaskRecord>(key) ?? []);
    return records.length === 0 ? isInSession(ctx) && !needsOwner(ctx) && !hasUnrecorded() : records.some((record) => isCallers(ctx, record));
}
