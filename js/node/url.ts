// The legacy functions of node:url: those of unenv, whose format() lacks the option unicode.

import { builtin } from "./runtime";

declare function require(name: string): { default: { format(url: unknown, options?: object): string } };

const legacy = require("unenv/node/url").default;

function format(url: unknown, options?: { unicode?: unknown }): string {
    const text = legacy.format(url, { ...options, unicode: false });
    if (!(url instanceof URL) || !options?.unicode || !url.hostname.includes("xn--")) return text;
    const { domainToUnicode } = builtin("url") as { domainToUnicode(name: string): string };
    return text.replace(/^([^/]*\/\/(?:[^/?#@]*@)?)([^/?#:]*)/, (_, before: string, name: string) => before + (domainToUnicode(name) || name));
}

export default { ...legacy, format };
