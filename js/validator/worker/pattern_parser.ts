// Pattern parser: turns a regular expression into a tree. The syntax is ECMAScript's with the flag "u", and it was
// checked when the schema was stored. JavaScriptCore evaluates whatever concerns a single position.

export type Term =
    | { kind: "set"; source: string } // one code point
    | { kind: "start" | "end" }
    | { kind: "assertion"; source: string }
    | { kind: "sequence" | "choice"; terms: Term[] }
    | { kind: "repeat"; term: Term; min: number; max: number; isGreedy: boolean; groups: [from: number, to: number] }
    | { kind: "group"; term: Term; group: number }
    | { kind: "look"; term: Term; isBehind: boolean; isNegated: boolean }
    | { kind: "reference"; name: string; ignoresCase: boolean };

const QUANTIFIER = /(?:([*+?])|\{(\d+)(,(\d*))?\})(\??)/y;
const OPENING = /\((?:\?(?:(<?)([=!])|<([^>]+)>|([ims]*)(?:-([ims]*))?:))?/y;
const REFERENCE = /\\(?:([1-9]\d*)|k<([^>]+)>)/y;
const ESCAPE = /\\(?:[pPu]\{[^}]*\}|u[dD][89abAB]\w\w\\u[dD][c-fC-F]\w\w|u\w{4}|x\w\w|c\w|[^])|[^]/uy;

export class PatternParser {
    // The groups that a number or a name refers to.
    readonly groups = new Map<string, number[]>();
    groupCount = 0;
    private at = 0;
    private flags = "";
    private readonly keepsGroups: boolean;

    constructor(private readonly source: string) {
        this.keepsGroups = /\\[1-9k]/.test(source);
    }

    choice(): Term {
        const terms = [this.sequence()];
        while (this.source[this.at] === "|") {
            this.at++;
            terms.push(this.sequence());
        }
        if (terms.length === 1) return terms[0] as Term;
        const sets = terms.flatMap((term) => (term.kind === "set" ? [term.source] : []));
        return sets.length === terms.length ? { kind: "set", source: `(?:${sets.join("|")})` } : { kind: "choice", terms };
    }

    private take(token: RegExp): RegExpExecArray | null {
        token.lastIndex = this.at;
        const found = token.exec(this.source);
        if (found !== null) this.at = token.lastIndex;
        return found;
    }

    private sequence(): Term {
        const terms: Term[] = [];
        while (!"|)".includes(this.source[this.at] ?? ")")) terms.push(this.repeat());
        return terms.length === 1 ? (terms[0] as Term) : { kind: "sequence", terms };
    }

    private repeat(): Term {
        const from = this.groupCount;
        const term = this.atom();
        const found = this.take(QUANTIFIER);
        if (found === null) return term;
        const [, sign, least, comma, most, lazy] = found;
        const min = sign === undefined ? Number(least) : Number(sign === "+");
        let max = sign === "?" ? 1 : Infinity;
        if (sign === undefined && most !== "") max = comma === undefined ? min : Number(most);
        return { kind: "repeat", term, min, max, isGreedy: lazy === "", groups: [from, this.groupCount] };
    }

    private flagged(source: string): string {
        return this.flags === "" ? source : `(?${this.flags}:${source})`;
    }

    private atom(): Term {
        const first = this.source[this.at];
        if (first === "(") return this.group();
        if (first === "[") return { kind: "set", source: this.flagged(this.characterClass()) };
        const reference = this.take(REFERENCE);
        if (reference !== null)
            return { kind: "reference", name: (reference[1] ?? reference[2]) as string, ignoresCase: this.flags.includes("i") };
        const [text] = this.take(ESCAPE) as RegExpExecArray;
        if ((text === "^" || text === "$") && !this.flags.includes("m")) return { kind: text === "^" ? "start" : "end" };
        return { kind: /^(?:[$^]|\\[bB])$/.test(text) ? "assertion" : "set", source: this.flagged(text) };
    }

    private characterClass(): string {
        const from = this.at;
        while (this.at < this.source.length && this.source[this.at] !== "]") this.at += this.source[this.at] === "\\" ? 2 : 1;
        return this.source.slice(from, ++this.at);
    }

    private addGroup(name: string | undefined): number {
        const group = this.groupCount++;
        this.groups.set(String(group + 1), [group]);
        if (name !== undefined) this.groups.set(name, [...(this.groups.get(name) ?? []), group]);
        return group;
    }

    private group(): Term {
        const [, behind, look, name, added, removed = ""] = this.take(OPENING) as RegExpExecArray;
        const group = this.keepsGroups && look === undefined && added === undefined ? this.addGroup(name) : undefined;
        const outer = this.flags;
        this.flags = [...new Set(outer + (added ?? ""))].filter((flag) => !removed.includes(flag)).join("");
        const term = this.choice();
        this.flags = outer;
        this.at++;
        if (look !== undefined) return { kind: "look", term, isBehind: behind === "<", isNegated: look === "!" };
        return group === undefined ? term : { kind: "group", term, group };
    }
}
