// The modules that import finds without a route's help. Each is made for the module that imports it.

import { Background } from "../background";
import { completeConsole, makeConsole } from "../console";
import { UNSUPPORTED } from "../../shared/builtin_names";
import { addLazily, loadNode } from "../node/library";
import { once } from "../once";
import { makeCrypto } from "./crypto";
import { dgateFunctions } from "./dgate";
import { http } from "./http";
import { makeMetrics } from "./metrics";
import { makeState } from "./state";
import { makeStorage } from "./storage";
import { util } from "./util";
import { tool } from "./tool";

declare function require(name: string): unknown;

export type MakeBuiltin = (module: string, instance?: { readonly background: Background; readonly definition: { readonly id: string } }) => object;

// An ES module whose default export is itself.
export function esModule(members: object): object {
    const out = Object.defineProperties({}, Object.getOwnPropertyDescriptors(members));
    Object.defineProperty(out, "__esModule", { value: true });
    Object.defineProperty(out, "default", { value: out });
    return Object.freeze(out);
}

const ownerless = once(() => new Background("", 0)); // for process.getBuiltinModule()

// A module whose sockets or lookups belong to the importing instance.
function perInstance(load: () => (background: Background) => object): MakeBuiltin {
    const make = (background: Background): object => esModule({ ...background.builtin(load()) });
    return (_module, instance) => (instance?.background ?? ownerless()).builtin(make);
}

const httpModule = once(() => esModule(http));
const toolModule = once(() => esModule(tool));
const dgateUtilModule = once(() => esModule(util));
// For what is tried out before it gets a name of its own: nothing at present.
const experimentalModule = esModule({});
const LEGACY_URL = ["fileURLToPath", "format", "parse", "pathToFileURL", "resolve", "resolveObject", "Url", "urlToHttpOptions"];
let urlModule: object | undefined;
let bufferModule: object | undefined;
const nodeStream = () => require("../node/stream") as typeof import("../node/stream");
const nodeUtil = () => require("../node/util") as typeof import("../node/util");

const builtins: Record<string, MakeBuiltin | undefined> = {
    __proto__: null as never,
    dgate: (module) =>
        esModule({
            ...dgateFunctions,
            http: httpModule(),
            state: esModule(makeState(module)),
            storage: esModule(makeStorage(module)),
            crypto: esModule(makeCrypto()),
            util: dgateUtilModule(),
            x: experimentalModule,
        }),
    "dgate/http": httpModule,
    "dgate/state": (module) => esModule(makeState(module)),
    "dgate/storage": (module) => esModule(makeStorage(module)),
    "dgate/metrics": (module) => esModule(makeMetrics(module)),
    "dgate/quota": once(() => esModule((require("./quota") as typeof import("./quota")).quotaModule)),
    "dgate/pubsub": once(() => esModule((require("./pubsub") as typeof import("./pubsub")).pubsubModule)),
    "dgate/crypto": () => esModule(makeCrypto()),
    "dgate/util": dgateUtilModule,
    "dgate/exp": () => experimentalModule,
    "dgate/x": () => experimentalModule,
    "dgate/tool": toolModule,
    "dgate/policies/validate": () => (require("../node/packages") as typeof import("../node/packages")).loadPackage("validate") as object,
    buffer: () =>
        (bufferModule ??= esModule(addLazily((require("../node/buffer") as typeof import("../node/buffer")).bufferModule, "bufferChecks", ["isAscii", "isUtf8"]))),
    console: (module, instance) => esModule(completeConsole(makeConsole(instance?.definition.id ?? module))),
    url: () =>
        (urlModule ??= esModule(
            addLazily({ ...(require("../web/url") as typeof import("../web/url")), ...(require("./url") as typeof import("./url")) }, "url", LEGACY_URL),
        )),
    async_hooks: once(() => esModule({ ...(require("../node/async_hooks") as typeof import("../node/async_hooks")) })),
    crypto: () => (require("../node/crypto") as typeof import("../node/crypto")).cryptoModule,
    dns: perInstance(() => (require("../node/dns") as typeof import("../node/dns")).makeDns),
    "dns/promises": perInstance(() => (require("../node/dns") as typeof import("../node/dns")).makeDnsPromises),
    net: perInstance(() => (require("../node/net") as typeof import("../node/net")).makeNet),
    tls: perInstance(() => (require("../node/tls") as typeof import("../node/tls")).makeTls),
    "cloudflare:sockets": perInstance(() => (require("../sockets/cloudflare") as typeof import("../sockets/cloudflare")).makeSockets),
    events: () => (require("../node/events") as typeof import("../node/events")).eventsModule,
    process: () => (globalThis as unknown as { process: object }).process,
    stream: () => nodeStream().streamModule,
    "stream/promises": () => nodeStream().streamModule.promises,
    "stream/web": () => nodeStream().webStreamsModule(),
    string_decoder: () => (require("../node/string_decoder") as typeof import("../node/string_decoder")).stringDecoderModule,
    util: () => nodeUtil().utilModule,
    "util/types": () => nodeUtil().utilModule.types,
    assert: () => loadNode("assert"),
    "assert/strict": () => loadNode<{ strict: object }>("assert").strict,
    diagnostics_channel: () => loadNode("diagnosticsChannel"),
    http: () => loadNode<{ http: object }>("http").http,
    https: () => loadNode<{ https: object }>("http").https,
    os: () => loadNode("os"),
    path: () => loadNode("path"),
    "path/posix": () => loadNode("path"),
    perf_hooks: () => loadNode("perfHooks"),
    querystring: () => loadNode("querystring"),
    "stream/consumers": () => loadNode("streamConsumers"),
    timers: () => loadNode<{ timers: object }>("timers").timers,
    "timers/promises": () => loadNode<{ promises: object }>("timers").promises,
    tty: () => loadNode("tty"),
    zlib: () => loadNode("zlib"),
    "cloudflare:workers": once(() => esModule((require("./cloudflare_workers") as typeof import("./cloudflare_workers")).workersModule)),
};

// Only a name with "node:" finds the stub of an unsupported module.
export function builtinNamed(name: string): MakeBuiltin | undefined {
    const bare = name.replace(/^node:/, "");
    const found = builtins[bare];
    if (found !== undefined || bare === name || !UNSUPPORTED.includes(bare)) return found;
    return () => loadNode<typeof import("../../node/unsupported")>("unsupported").unsupportedModule(bare);
}
