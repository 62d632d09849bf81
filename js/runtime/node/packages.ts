// The npm packages of js/packages/main.ts, linked to the runtime library.

import { host } from "../host";
import { bufferModule } from "../web/buffer";

type Packages = typeof import("../../packages/main");

function external(name: string): unknown {
    if (name.startsWith("buffer")) return bufferModule;
    // The other one is abort-controller, whose classes are globals here.
    return name.startsWith("process") ? (globalThis as unknown as { process: unknown }).process : globalThis;
}

function load(): Packages {
    const module = { exports: {} };
    host.packages()(module, external);
    return module.exports as Packages;
}

export const packages: Packages = load();
