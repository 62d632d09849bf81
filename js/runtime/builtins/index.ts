// The modules that import finds without a route's help. Each is made for the module that imports it.

import { makeConsole } from "../console";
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

export type MakeBuiltin = (module: string) => object;

// An ES module whose default export is itself.
function esModule(members: Record<string, unknown>): object {
    const out = { ...members };
    Object.defineProperty(out, "__esModule", { value: true });
    Object.defineProperty(out, "default", { value: out });
    return Object.freeze(out);
}

const httpModule = once(() => esModule(http));
const toolModule = once(() => esModule(tool));
const dgateUtilModule = once(() => esModule(util));
// For what is tried out before it gets a name of its own: nothing at present.
const experimentalModule = esModule({});
let urlModule: object | undefined;
let bufferModule: object | undefined;
const nodeStream = () => require("../node/stream") as typeof import("../node/stream");
const nodeUtil = () => require("../node/util") as typeof import("../node/util");

export const builtins: Record<string, MakeBuiltin | undefined> = {
    __proto__: null as never,
    dgate: (module) =>
        esModule({
            ...dgateFunctions,
            http: httpModule(),
            state: esModule(makeState(module)),
            storage: esModule(makeStorage(module)),
            crypto: esModule(makeCrypto(module)),
            util: dgateUtilModule(),
            x: experimentalModule,
        }),
    "dgate/http": httpModule,
    "dgate/state": (module) => esModule(makeState(module)),
    "dgate/storage": (module) => esModule(makeStorage(module)),
    "dgate/metrics": (module) => esModule(makeMetrics(module)),
    "dgate/quota": once(() => esModule((require("./quota") as typeof import("./quota")).quotaModule)),
    "dgate/crypto": (module) => esModule(makeCrypto(module)),
    "dgate/util": dgateUtilModule,
    "dgate/exp": () => experimentalModule,
    "dgate/x": () => experimentalModule,
    "dgate/tool": toolModule,
    "dgate/policies/validate": () => (require("../node/packages") as typeof import("../node/packages")).loadPackage("validate") as object,
    buffer: () =>
        (bufferModule ??= esModule((require("../web/buffer") as typeof import("../web/buffer")).bufferModule)),
    console: (module) => esModule({ ...makeConsole(module) }),
    url: () =>
        (urlModule ??= esModule({
            ...(require("../web/url") as typeof import("../web/url")),
            ...(require("./url") as typeof import("./url")),
        })),
    async_hooks: once(() => esModule({ ...(require("../node/async_hooks") as typeof import("../node/async_hooks")) })),
    crypto: () => (require("../node/crypto") as typeof import("../node/crypto")).cryptoModule,
    events: () => (require("../node/events") as typeof import("../node/events")).eventsModule,
    process: () => (globalThis as unknown as { process: object }).process,
    stream: () => nodeStream().streamModule,
    "stream/promises": () => nodeStream().streamModule.promises,
    "stream/web": () => nodeStream().webStreamsModule(),
    string_decoder: () => (require("../node/packages") as typeof import("../node/packages")).loadPackage("stringDecoder") as object,
    util: () => nodeUtil().utilModule,
    "util/types": () => nodeUtil().utilModule.types,
};
