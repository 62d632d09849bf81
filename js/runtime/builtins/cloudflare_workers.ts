// import … from "cloudflare:workers"

import { settled } from "../budget";
import { logLine } from "../console";
import { requireCurrent, servedRequest, visitNumber } from "../current";
import { makeEnvironment } from "../environment";
import { describeAll } from "../error_report";
import { moduleOf } from "../errors";
import { host, Level } from "../host";
import { snapshotRequest } from "../request_end";

let environment: object | undefined;
let entry = 0;

// Each VM entry reads the secrets again, so that a changed one takes effect.
function current(): object {
    if (environment === undefined || entry !== visitNumber()) [environment, entry] = [makeEnvironment(), visitNumber()];
    return environment;
}

const env = new Proxy(
    {},
    {
        get: (_target, name) => Reflect.get(current(), name) as unknown,
        has: (_target, name) => Reflect.has(current(), name),
        ownKeys: () => Reflect.ownKeys(current()),
        getOwnPropertyDescriptor: (_target, name) => Reflect.getOwnPropertyDescriptor(current(), name),
        set: () => false,
        defineProperty: () => false,
        deleteProperty: () => false,
    },
);

function waitUntil(promise: unknown): void {
    const handle = requireCurrent("waitUntil()");
    const request = servedRequest();
    const release = (): void => {
        request.waitUntils--;
        host.keep(handle, -1);
    };
    if (request.received !== undefined) snapshotRequest(request.received);
    request.middleware?.snapshot();
    request.waitUntils++;
    host.keep(handle, 1);
    settled(Promise.resolve(promise), release, (error) => {
        logLine(Level.Error, moduleOf(error), `waitUntil(): ${describeAll(error)}`, error);
        release();
    });
}

class WorkerEntrypoint {
    constructor(
        public ctx: unknown,
        public env: unknown,
    ) {}
}

// A module may declare a subclass. Creating an instance fails.
function failing(name: string): () => never {
    return function () {
        throw Object.assign(new Error(`cloudflare:workers.${name} is not supported in DGate modules`), { code: "ERR_NOT_SUPPORTED" });
    };
}

const OTHERS = ["DurableObject", "RpcStub", "RpcTarget", "WorkflowEntrypoint", "withEnv"];

export const workersModule = { ...Object.fromEntries(OTHERS.map((name) => [name, failing(name)])), env, waitUntil, WorkerEntrypoint };
