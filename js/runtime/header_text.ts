// Header text: the headers of a received message, as one string from host.fieldText(). It never changes, so a Headers object
// and all its copies share it (docs/internals/design/module-runtime.md).

export type Entry = [name: string, value: string];

const NEWLINE = 10;
const COLON = 58;

// Without class fields, for the same reason as RequestState. Each key is a valid name in lower case.
export class HeaderText {
    declare readonly handle: number; // the request that received it
    declare readonly source: string;
    declare private starts: number[] | undefined; // of each header's line, and of the empty line
    declare private initials: number; // a bit for the first character of each of those names, modulo 32
    declare private parsed: Entry[] | undefined;

    constructor(handle: number, source: string) {
        this.handle = handle;
        this.source = source;
        this.starts = undefined;
        this.initials = 0;
        this.parsed = undefined;
    }

    private index(): number[] {
        const { source } = this;
        const starts = [1];
        for (let at = 1; source.charCodeAt(at) !== NEWLINE; starts.push(at)) {
            this.initials |= 1 << source.charCodeAt(at);
            at = source.indexOf("\n", at) + 1;
        }
        return (this.starts = starts);
    }

    // Returns the number of the next line with that name, or -1.
    private find(key: string, from: number): number {
        const { source } = this;
        const starts = this.starts ?? this.index();
        const initial = key.charCodeAt(0);
        if ((this.initials & (1 << initial)) === 0) return -1;
        for (let i = from; i + 1 < starts.length; i++) {
            const at = starts[i] as number;
            const colon = at + key.length;
            if (source.charCodeAt(at) === initial && colon < source.length && source.charCodeAt(colon) === COLON && source.startsWith(key, at)) return i;
        }
        return -1;
    }

    private valueAt(line: number, key: string): string {
        const starts = this.starts as number[];
        return this.source.slice((starts[line] as number) + key.length + 1, (starts[line + 1] as number) - 1);
    }

    has(key: string): boolean {
        return this.find(key, 0) >= 0;
    }

    // Returns the combined values.
    get(key: string): string | undefined {
        let found: string | undefined;
        for (let i = this.find(key, 0); i >= 0; i = this.find(key, i + 1)) found = found === undefined ? this.valueAt(i, key) : `${found}, ${this.valueAt(i, key)}`;
        return found;
    }

    // Adds the entries of that name to a list.
    collect(key: string, list: Entry[]): void {
        for (let i = this.find(key, 0); i >= 0; i = this.find(key, i + 1)) list.push([key, this.valueAt(i, key)]);
    }

    // Returns Host or Content-Length, which the message has outside its headers. No other method sees them.
    implied(key: string): string | undefined {
        if (key !== "host" && key !== "content-length") return undefined;
        const { source } = this;
        const at = source.indexOf(`\n${key}:`, (this.starts ?? this.index()).at(-1));
        return at < 0 ? undefined : source.slice(at + key.length + 2, source.indexOf("\n", at + 1));
    }

    entries(): readonly Entry[] {
        if (this.parsed !== undefined) return this.parsed;
        const { source } = this;
        const starts = this.starts ?? this.index();
        const entries: Entry[] = [];
        for (let i = 0; i + 1 < starts.length; i++) {
            const key = source.slice(starts[i], source.indexOf(":", starts[i]));
            entries.push([key, this.valueAt(i, key)]);
        }
        return (this.parsed = entries);
    }

    // Returns true if a name has more than letters, digits and dashes (header_spellings.ts).
    hasUnusualName(): boolean {
        return this.source.charCodeAt(0) !== NEWLINE;
    }
}
