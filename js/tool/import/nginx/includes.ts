// Resolves includes, from the disk or from the output of "nginx -T". One that is not found stays in the tree.
import { escapeRegExp } from "../../../shared/escape_regexp";
import { InputError } from "../report";
import { DEPTH_MAX, type Directive, parse } from "./parser";

/** The files that match a pattern, in order. Null if the file, or the folder of a wildcard, is missing. */
export type Found = { path: string; text: string }[] | null;

const DIRECTIVES_MAX = 1_000_000;
const WILDCARD = /[*?[]/;
const PROXY_PARAMS = "proxy_set_header Host $host;";
/** Stock files without an effect here. */
const STOCK =
    /(^|\/)(mime\.types|(fastcgi|uwsgi|scgi)_params|fastcgi(-php)?\.conf|options-ssl-nginx\.conf|modules(-enabled)?\/\*\.conf)$/;

export function absolute(folder: string, path: string): string {
    const segments: string[] = [];
    for (const segment of (path.startsWith("/") ? path : `${folder}/${path}`).split("/")) {
        if (segment === "..") segments.pop();
        else if (segment !== "" && segment !== ".") segments.push(segment);
    }
    return `/${segments.join("/")}`;
}

/** A file may have such a comment too, but a dump has only messages before the first. */
function splitDump(text: string): Map<string, string> | undefined {
    const [before, ...parts] = text.split(/^# configuration file (.+):\r?\n/m);
    if (parts.length === 0 || !before.split("\n").every((line) => /^(nginx: |\d{4}\/|\s*$)/.test(line))) return undefined;
    const files = new Map<string, string>();
    for (let i = 0; i < parts.length; i += 2) {
        const path = absolute("", parts[i]);
        if (files.has(path)) throw new InputError(`${path} is in the dump twice: import the files themselves`);
        files.set(path, parts[i + 1].replace(/^\ufeff/, "").replace(/^nginx: .*/gm, "")); // the dump has each file's byte-order mark
    }
    return files;
}

export class Sources {
    /** The patterns that the next call of read() needs. */
    readonly needs = new Set<string>();
    /** The folder of nginx.conf, to which paths are relative. */
    folder = "";
    readonly #found = new Map<string, Found>();
    readonly #parsed = new Map<string, Directive[]>();
    #dump?: Map<string, string>;
    #count = 0;

    constructor(readonly input: { path: string; folder: string; text: string }) {}

    read(files: Record<string, Found>): Directive[] {
        for (const [pattern, found] of Object.entries(files)) this.#found.set(pattern, found);
        this.needs.clear();
        this.#count = 0;
        this.#dump = splitDump(this.input.text);
        const [[path, text]] = this.#dump ?? [[this.input.path, this.input.text]];
        this.folder = this.#dump ? absolute(path, "..") : this.input.folder.replace(/\/(conf\.d|http\.d|sites-\w+)$/, "");
        return this.#expand(this.#parse(path, text), [], 0, []);
    }

    #parse(path: string, text: string): Directive[] {
        const name = path.startsWith(`${this.folder}/`) ? path.slice(this.folder.length + 1) : path;
        if (!this.#parsed.has(path)) this.#parsed.set(path, parse(text, name));
        return this.#parsed.get(path)!;
    }

    #findInDump(pattern: string, dump: Map<string, string>): Found {
        if (!WILDCARD.test(pattern)) return dump.has(pattern) ? [{ path: pattern, text: dump.get(pattern)! }] : null;
        if (pattern.includes("[") || pattern.split("*").length > 5) return null;
        const regex = new RegExp(`^${escapeRegExp(pattern).replaceAll("\\*", "[^/]*").replaceAll("\\?", "[^/]")}$`);
        const paths = [...dump.keys()].filter((path) => regex.test(path));
        return paths.sort().map((path) => ({ path, text: dump.get(path)! }));
    }

    #find(given: string): Found {
        const pattern = absolute(this.folder, given);
        if (this.#dump && !this.#found.has(pattern)) this.#found.set(pattern, this.#findInDump(pattern, this.#dump));
        const found = this.#found.get(pattern);
        if (found === undefined) this.needs.add(pattern);
        if (found !== null) return found ?? [];
        if (pattern.endsWith("/proxy_params")) return [{ path: pattern, text: PROXY_PARAMS }];
        return STOCK.test(pattern) ? [] : null;
    }

    #expand(directives: Directive[], open: string[], depth: number, result: Directive[]): Directive[] {
        for (const directive of directives) {
            const { name, args, at, block } = directive;
            if (depth > DEPTH_MAX) throw new InputError(`${at}: blocks and includes are nested over ${DEPTH_MAX} deep`);
            const found = name === "include" && args.length === 1 && !block ? this.#find(args[0]) : null;
            this.#count += 1 + (found?.length ?? 0);
            if (this.#count > DIRECTIVES_MAX)
                throw new InputError(`${at}: the configuration has over ${DIRECTIVES_MAX} directives`);
            if (found === null)
                result.push(block ? { ...directive, block: this.#expand(block, open, depth + 1, []) } : directive);
            for (const { path, text } of found ?? []) {
                if (open.includes(path)) throw new InputError(`${at}: include cycle: ${path} includes itself`);
                this.#expand(this.#parse(path, text), [...open, path], depth + 1, result);
            }
        }
        return result;
    }
}
