// The Node.js library: the node: modules that are built on others. Each runs on first use. The build wraps
// this bundle in a function, which js/runtime/node/library.ts calls.
//
// Use then() here, never "await": nothing instruments it, and node-inspect-extracted does not survive lowering.

declare function require(name: string): { default: unknown };

export const assert = (): unknown => require("./assert").default;
export const bufferChecks = (): unknown => require("./buffer_checks");
export const certificate = (): unknown => require("./certificate");
export const ciphers = (): unknown => require("./ciphers");
export const comparisons = (): unknown => require("./comparisons").default;
export const console = (): unknown => require("./console");
export const diagnosticsChannel = (): unknown => require("./diagnostics_channel").default;
export const dnsRecords = (): unknown => require("./dns_records");
export const eventsOn = (): unknown => require("./events_on");
export const http = (): unknown => require("./http/index");
export const inspect = (): unknown => require("./inspect").default;
export const keyAgreement = (): unknown => require("./key_agreement");
export const mime = (): unknown => require("./mime");
export const os = (): unknown => require("./os").default;
export const path = (): unknown => require("./path").default;
export const perfHooks = (): unknown => require("./perf_hooks").default;
export const querystring = (): unknown => require("unenv/node/querystring").default;
export const rsaCipher = (): unknown => require("./rsa_cipher");
export const scrypt = (): unknown => require("./scrypt");
export const streamConsumers = (): unknown => require("./stream_consumers").default;
export const timers = (): unknown => require("./timers");
export const tty = (): unknown => require("./tty").default;
export const unsupported = (): unknown => require("./unsupported");
export const url = (): unknown => require("./url").default;
export const userTiming = (): unknown => require("./user_timing");
export const zlib = (): unknown => require("./zlib").default;
