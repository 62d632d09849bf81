// The npm packages of js/packages/main.ts, linked to the runtime library.

import { host } from "../host";
import { bufferModule } from "./buffer";

type Packages = typeof import("../../packages/main");

function external(name: string): unknown {
    if (name === "dgate:host") return { jsonDecoded: host.jsonDecoded, jsonTape: host.jsonTape };
    if (name.startsWith("buffer")) return bufferModule;
    // The other one is abort-controller, whose classes are globals here.
    return name.startsWith("process") ? (globalThis as unknown as { process: unknown }).process : globalThis;
}

function load(): Packages {
    const module = { exports: {} };
    host.packages()(module, external);
    return module.exports as Packages;
}

let packages: Packages | undefined;
let isLoading = false;

export function loadPackage(name: keyof Packages): unknown {
    // A limit has stopped an earlier load, and the bundle has cached the incomplete package.
    if (isLoading) packages = undefined;
    isLoading = true;
    const exports = (packages ??= load())[name]();
    isLoading = false;
    return exports;
}
