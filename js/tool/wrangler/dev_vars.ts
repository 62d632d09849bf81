// The secrets of "dgate dev": .dev.vars, or else .env, in the syntax of dotenv.

import { join, type Disk } from "./disk";

const ASSIGNMENT = /^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*(?:=|: )[ \t]*(?:(["'`])((?:\\\2|(?!\2)[^])*)\2[ \t]*(?:#.*)?$|([^#\n]*))/gm;

function parse(text: string): [name: string, value: string][] {
    return [...text.replace(/\r\n?/g, "\n").matchAll(ASSIGNMENT)].map(([, name = "", quote, quoted = "", bare]) => {
        return [name, bare?.trim().replace(/^(["'`])(.*)\1$/, "$2") ?? (quote === '"' ? quoted.replaceAll("\\n", "\n").replaceAll("\\r", "\r") : quoted)];
    });
}

export function readDevVars(disk: Disk, folder: string, environment: string | undefined): Map<string, string> {
    const read = (name: string): string | undefined => disk.read(join(folder, name));
    const vars = (environment === undefined ? undefined : read(`.dev.vars.${environment}`)) ?? read(".dev.vars");
    const others = [".env", ".env.local", ...(environment === undefined ? [] : [`.env.${environment}`, `.env.${environment}.local`])];
    return new Map(vars !== undefined ? parse(vars) : others.flatMap((name) => parse(read(name) ?? "")));
}
