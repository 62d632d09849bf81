// A chat for any number of nodes. A Redis stream orders and keeps the messages. Each instance of this module follows
// the stream, and publishes it to its own clients.
import type { Program } from "dgate";
import { publish, subscribe } from "dgate/pubsub";
import { getSecret } from "dgate/state";
import Redis from "ioredis";
import page from "./page";

interface Entry {
    id: string; // its position in the stream
    key: string; // chosen by the sender, who may send it again
    json: string;
}

const STREAM = "chat";
const HISTORY = 500;

// Every worker has its own instance. With a common topic, a client would get one copy from each.
const topic = `chat:${crypto.randomUUID()}`;
const history: Entry[] = [];
let position = "0-0";

const redis = new Redis(getSecret("redis-url") ?? "", { maxRetriesPerRequest: 3 });
const listener = redis.duplicate({ maxRetriesPerRequest: null, autoResubscribe: false });
const warn = (error: Error): void => console.warn(`Redis: ${error.message}`);

function isAfter(id: string, other: string): boolean {
    const [ms = 0, sequence = 0] = id.split("-").map(Number);
    const [otherMs = 0, otherSequence = 0] = other.split("-").map(Number);
    return ms > otherMs || (ms === otherMs && sequence > otherSequence);
}

// Calls may overlap: the position lets each entry pass once.
async function catchUp(): Promise<void> {
    for (const [id, [, stored = ""]] of await redis.xrange(STREAM, `(${position}`, "+")) {
        if (!isAfter(id, position)) continue;
        position = id;
        const message = JSON.parse(stored) as { key: string };
        if (history.some((entry) => entry.key === message.key)) continue;
        const json = JSON.stringify({ id, ...message });
        if (history.push({ id, key: message.key, json }) > HISTORY) history.shift();
        publish(topic, json);
    }
}

// A notification only says that there is news, so the next one makes up for one that was lost.
const follow = (): void => void catchUp().catch(warn);
listener.on("ready", () => void listener.subscribe(STREAM).then(follow, warn));
listener.on("message", follow).on("error", warn);
redis.on("ready", follow).on("error", warn);

function parse(data: unknown): object | undefined {
    const isText = (value: unknown, max: number): boolean => typeof value === "string" && value !== "" && value.length <= max;
    try {
        const { key, name, text } = JSON.parse(data as string) as Record<string, unknown>;
        return isText(key, 64) && isText(name, 32) && isText(text, 500) ? { key, name, text } : undefined;
    } catch {
        return undefined;
    }
}

async function store(socket: WebSocket, data: unknown): Promise<void> {
    const message = parse(data);
    if (message === undefined) return socket.close(1008, "expected {key, name, text}");
    try {
        await redis.multi().xadd(STREAM, "MAXLEN", "~", HISTORY, "*", "json", JSON.stringify(message)).publish(STREAM, "").exec();
    } catch (error) {
        warn(error as Error);
        socket.close(1011, "cannot store the message"); // the page reconnects, and sends it again
    }
}

export default {
    async fetch(request) {
        const url = new URL(request.url);
        if (url.pathname === "/") return new Response(page, { headers: { "Content-Type": "text/html; charset=utf-8" } });
        if (request.headers.get("upgrade")?.toLowerCase() !== "websocket") return new Response("use a WebSocket\n", { status: 426 });
        await catchUp(); // another node may have shown the client newer messages

        // No "await" separates the history from the subscription, so they neither overlap nor leave a gap.
        const { 0: client, 1: server } = new WebSocketPair();
        const after = url.searchParams.get("after") ?? "0-0";
        server.accept();
        for (const entry of history) if (isAfter(entry.id, after)) server.send(entry.json);
        subscribe(server, topic);
        server.addEventListener("message", (event) => void store(server, event.data));
        return new Response(null, { status: 101, webSocket: client });
    },
} satisfies Program;
