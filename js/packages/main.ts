// The npm packages that few modules need, and request validation. Each runs on first use. The build wraps
// this bundle in a function, which js/runtime/node/packages.ts calls.

declare function require(name: string): unknown;

export const events = (): unknown => require("events");
export const stream = (): unknown => require("readable-stream");
export const stringDecoder = (): unknown => require("string_decoder");
export const urlPattern = (): unknown => require("urlpattern-polyfill/urlpattern");
export const util = (): unknown => (require("./util") as { default: unknown }).default;
export const validate = (): unknown => require("../validator/worker/main");
