// MIME type parsing (mimesniff.spec.whatwg.org, section 4).

const TOKEN = "[!#$%&'*+.^_`|~0-9A-Za-z-]+";
const SPACE = "[\\t\\n\\r ]*";
const ESSENCE = new RegExp(`^${SPACE}(${TOKEN}/${TOKEN})${SPACE}(?=;|$)`);
export const IS_TOKEN = new RegExp(`^${TOKEN}$`);
// A name and a value: quoted (the closing quote may be missing), or up to the next semicolon.
const PARAMETER = new RegExp(`;${SPACE}([^;=]*)(?:="((?:\\\\[^]|[^"\\\\])*\\\\?)(?:"|$)[^;]*|=([^;]*))?`, "g");
const END = new RegExp(`${SPACE}$`);
export const IS_VALUE = /^[\t\x20-\x7e\x80-\xff]*$/;

// Returns undefined if the MIME type is invalid.
export function parseMime(text: string): { essence: string; parameters: Map<string, string> } | undefined {
    const essence = ESSENCE.exec(text);
    if (essence === null) return undefined;
    const parameters = new Map<string, string>();
    for (const [, given, quoted, plain] of text.slice(essence[0].length).replace(END, "").matchAll(PARAMETER)) {
        const name = (given as string).toLowerCase();
        const value = quoted?.replace(/\\([^])/g, "$1") ?? plain?.replace(END, "");
        const isValue = value !== undefined && IS_VALUE.test(value) && (quoted !== undefined || value !== "");
        if (isValue && IS_TOKEN.test(name) && !parameters.has(name)) parameters.set(name, value);
    }
    return { essence: (essence[1] as string).toLowerCase(), parameters };
}

// Each parameter begins with ";".
export const serializeParameters = (parameters: Iterable<[string, string]>): string =>
    [...parameters].map(([name, value]) => `;${name}=${IS_TOKEN.test(value) ? value : `"${value.replace(/["\\]/g, "\\$&")}"`}`).join("");

export function normalizeMime(text: string): string | undefined {
    const parsed = parseMime(text);
    return parsed && parsed.essence + serializeParameters(parsed.parameters);
}
