// The containers of a Docker engine, kept current by its events.
import { call, type DockerResponse, Outage } from "./host";

/** An item of GET /containers/json. */
interface Listed {
    Id: string;
    Names: string[] | null;
    ImageID: string;
    Created: number;
    State: string;
    Status: string;
    Labels: Record<string, string> | null;
    Ports: { PrivatePort: number; PublicPort?: number; Type: string }[] | null;
    HostConfig?: { NetworkMode?: string };
    NetworkSettings?: { Networks: Record<string, { IPAddress: string; GlobalIPv6Address?: string; Gateway?: string }> | null };
}

interface Inspected {
    Config: { StopSignal?: string; ExposedPorts?: Record<string, unknown> | null };
    State: { StartedAt: string };
}

interface Event {
    Type: string;
    Action: string;
    Actor: { ID: string; Attributes: Record<string, string> };
    timeNano: number;
}

/** A change makes a new object. */
export interface Container {
    id: string;
    name: string;
    created: number;
    /** Of Compose, or empty. */
    project: string;
    /** Of Compose, or the name. */
    service: string;
    /** Changes with its image, or its settings in Compose. */
    version: string;
    labels: [string, string][];
    /** "ready", or the words for another state. */
    state: string;
    exposed: number[];
    published: number[];
    networkMode: string;
    networks: { name: string; address: string; hostAddress?: string }[];
}

const ACTIONS = [
    "create",
    "start",
    "kill",
    "die",
    "destroy",
    "pause",
    "unpause",
    "rename",
    "health_status",
    "connect",
    "disconnect",
];
/** Events from before the subscription tell which containers are stopping. */
const REPLAY_S = 120;
const FILTERED_MAX = 50;
const SETTLE_MS = 200;
const SIGNALS: Record<string, string> = {
    HUP: "1",
    INT: "2",
    QUIT: "3",
    USR1: "10",
    USR2: "12",
    WINCH: "28",
    PWR: "30",
    "RTMIN+3": "37",
};
const STOP_SIGNALS = ["9", "15"];

function stateOf({ State, Status }: Listed, isStopping: boolean): string {
    if (State !== "running") return { created: "starting", exited: "stopped" }[State] ?? State;
    return isStopping ? "stopping" : (/(starting|unhealthy)\)/.exec(Status)?.[1] ?? "ready");
}

/** The admin API rejects a whole request for such characters. */
function storable(text: string): string {
    return text.toWellFormed().replaceAll("\0", "\ufffd");
}

function containerOf(item: Listed, isStopping: boolean): Container {
    // "docker compose run" copies the labels of a service, but makes no replica.
    const labels = item.Labels?.["com.docker.compose.oneoff"] === "True" ? {} : (item.Labels ?? {});
    // An image that Compose has built passes the project and the service on to any container.
    const compose = (key: string): string | undefined =>
        "com.docker.compose.container-number" in labels ? labels[`com.docker.compose.${key}`] : undefined;
    const name = item.Names?.find((path) => path.lastIndexOf("/") === 0)?.slice(1) ?? item.Id.slice(0, 12);
    const ports = (item.Ports ?? []).filter((port) => port.Type === "tcp");
    const own = Object.keys(labels).filter((key) => /^(traefik|dgate)\./i.test(key));
    return {
        id: item.Id,
        name,
        created: item.Created,
        project: storable(compose("project") ?? ""),
        service: storable(compose("service") ?? name),
        version: [item.ImageID, compose("config-hash")].join(),
        labels: own.sort().map((key) => [storable(key), storable(labels[key])]),
        state: stateOf(item, isStopping),
        exposed: ports.map((port) => port.PrivatePort).sort((a, b) => a - b),
        published: ports.flatMap((port) => port.PublicPort ?? []).sort(),
        networkMode: item.HostConfig?.NetworkMode ?? "",
        networks: Object.entries(item.NetworkSettings?.Networks ?? {}).flatMap(([network, settings]) => {
            const address = settings.IPAddress || settings.GlobalIPv6Address;
            return address ? [{ name: network, address, hostAddress: settings.Gateway }] : [];
        }),
    };
}

function accepted(path: string, response: DockerResponse): DockerResponse {
    if (response.status < 300) return response;
    throw new Outage(`Docker responds ${response.status} to GET ${path.split("?")[0]} ${response.text.slice(0, 200)}`.trim());
}

function parse<T>(text: string): T {
    try {
        return JSON.parse(text);
    } catch {
        throw new Outage("Docker's response is not JSON");
    }
}

function filters(values: Record<string, string[]>): string {
    return `filters=${encodeURIComponent(JSON.stringify(values))}`;
}

export class Engine {
    /** In the order of their creation. */
    readonly containers = new Map<string, Container>();
    /** When each got its stop signal. */
    readonly #stopping = new Map<string, number>();
    /** An event can precede its effect on the list, so these are read once more. */
    #unsettled: string[] = [];
    /** The results of #declaredPorts(). */
    readonly #ports = new Map<string, number[]>();
    #prefix = "";

    /** Subscribes first, so that no change gets lost. */
    connect(): void {
        const { version } = accepted("/_ping", call("get", { path: "/_ping" }));
        this.#prefix = /^\d+\.\d+$/.test(version) ? `/v${version}` : "";
        const since = Math.floor(Date.now() / 1000) - REPLAY_S;
        const path = `${this.#prefix}/events?since=${since}&${filters({ type: ["container", "network"], event: ACTIONS })}`;
        accepted(path, call("subscribe", { path }));
        this.#readEvents(SETTLE_MS);
        this.listAll();
    }

    listAll(): void {
        for (const [id, time] of this.#stopping) {
            const inspected = this.#inspect(id);
            if (inspected === undefined || Date.parse(inspected.State.StartedAt) > time) this.#stopping.delete(id);
        }
        this.#list();
    }

    /** Waits for events. Returns whether a container has changed. */
    wait(ms: number): boolean {
        const touched = this.#readEvents(this.#unsettled.length > 0 ? Math.min(ms, SETTLE_MS) : ms);
        const ids = [...new Set([...touched, ...this.#unsettled])];
        this.#unsettled = touched;
        return ids.length > 0 && this.#list(ids.length <= FILTERED_MAX ? ids : undefined);
    }

    /** The response has the container's environment: never log or keep it. */
    #inspect(id: string): Inspected | undefined {
        const path = `${this.#prefix}/containers/${id}/json`;
        const response = call("get", { path });
        return response.status === 404 ? undefined : parse(accepted(path, response).text);
    }

    /** The list has no ports for a container that is only in internal networks. */
    #declaredPorts(id: string): number[] {
        if (!this.#ports.has(id)) {
            const names = Object.keys(this.#inspect(id)?.Config.ExposedPorts ?? {});
            const ports = names.filter((name) => name.endsWith("/tcp")).map((name) => parseInt(name, 10));
            ports.sort((a, b) => a - b);
            this.#ports.set(id, ports);
        }
        return this.#ports.get(id)!;
    }

    #stops(id: string, signal: string): boolean {
        if (STOP_SIGNALS.includes(signal)) return true;
        const own = this.#inspect(id)?.Config.StopSignal?.toUpperCase().replace(/^SIG/, "") ?? "";
        return signal === (SIGNALS[own] ?? own);
    }

    /** Returns the IDs of their containers. */
    #readEvents(ms: number): string[] {
        const lines = accepted("/events", call("read", { ms })).text.split("\n");
        return lines.filter(Boolean).map((line) => {
            const { Type, Action, Actor, timeNano } = parse<Event>(line);
            if (Type === "network") return Actor.Attributes.container ?? Actor.ID;
            if (Action === "kill" && this.#stops(Actor.ID, Actor.Attributes.signal)) this.#stopping.set(Actor.ID, timeNano / 1e6);
            else if (Action === "start" || Action === "destroy") this.#stopping.delete(Actor.ID);
            return Actor.ID;
        });
    }

    #list(ids?: string[]): boolean {
        const path = `${this.#prefix}/containers/json?all=1${ids ? `&${filters({ id: ids })}` : ""}`;
        const items = parse<Listed[]>(accepted(path, call("get", { path })).text);
        if (!Array.isArray(items)) throw new Outage("Docker's response is not a list of containers");
        const missing = new Set(ids ?? this.containers.keys());
        let hasChanged = false;
        for (const item of items.reverse()) {
            if (item.State === "exited") this.#stopping.delete(item.Id);
            const container = containerOf(item, this.#stopping.has(item.Id));
            if (container.exposed.length === 0 && container.labels.length > 0 && container.networks.length > 0)
                container.exposed = this.#declaredPorts(item.Id);
            missing.delete(item.Id);
            if (JSON.stringify(container) === JSON.stringify(this.containers.get(item.Id))) continue;
            this.containers.set(item.Id, container);
            hasChanged = true;
        }
        for (const id of missing) {
            this.#ports.delete(id);
            hasChanged = this.containers.delete(id) || hasChanged;
        }
        return hasChanged;
    }
}
