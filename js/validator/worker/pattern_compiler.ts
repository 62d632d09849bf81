// Pattern compiler: turns the tree of a regular expression into instructions for pattern.ts.

import { PatternParser, type Term } from "./pattern_parser";

export const enum Op {
    Match,
    Run, // min to max code points of the set, as many as possible first
    Split, // next, or else other
    Start,
    End,
    Assert,
    Look, // other is a program; min is 1 if it must match, 0 if it must not
    Mark, // stores the position in the register
    Reset, // stores min in the register
    Count, // increments the register
    Loop, // other is the body and next the exit; the register counts iterations
    Progress, // fails if an iteration beyond min matched nothing; register + 1 has its start
    Reference,
}

const enum Known {
    Nothing,
    Member,
    Stranger,
}

// What a character class, a literal or an assertion matches at one position.
export class Atom {
    private readonly ascii = new Uint8Array(128);
    private readonly native: RegExp;

    constructor(source: string) {
        this.native = new RegExp(source, "uy");
    }

    matchesAt(text: string, at: number): boolean {
        this.native.lastIndex = at;
        return this.native.test(text);
    }

    hasAscii(code: number): boolean {
        const known = (this.ascii[code] ||= this.matchesAt(String.fromCharCode(code), 0) ? Known.Member : Known.Stranger);
        return known === Known.Member;
    }
}

export class Instruction {
    other = 0;
    min = 0;
    max = 0;
    register = 0;
    isGreedy = true;
    isBackward = false;
    ignoresCase = false;
    atom: Atom | undefined = undefined;
    groups: number[] | undefined = undefined;

    constructor(
        readonly op: Op,
        readonly next: number,
    ) {}
}

export interface Program {
    code: Instruction[];
    start: number;
    registerCount: number;
    captureCount: number; // the first registers: the start and end of each group
}

const ATOMS_MAX = 2000;
const atoms = new Map<string, Atom>();

function atomOf(source: string): Atom {
    if (atoms.size >= ATOMS_MAX) atoms.clear();
    const atom = atoms.get(source) ?? new Atom(source);
    atoms.set(source, atom);
    return atom;
}

function mayBeEmpty(term: Term): boolean {
    if (term.kind === "sequence") return term.terms.every(mayBeEmpty);
    if (term.kind === "choice") return term.terms.some(mayBeEmpty);
    if (term.kind === "repeat") return term.min === 0 || mayBeEmpty(term.term);
    return term.kind === "group" ? mayBeEmpty(term.term) : term.kind !== "set";
}

const MATCH = 0;

// Compiles from the end, so that each instruction knows its successor.
class Compiler {
    readonly code = [new Instruction(Op.Match, MATCH)];
    registerCount: number;

    constructor(private readonly parser: PatternParser) {
        this.registerCount = 2 * parser.groupCount;
    }

    private emit(op: Op, next: number, members: Partial<Instruction> = {}): number {
        return this.code.push(Object.assign(new Instruction(op, next), members)) - 1;
    }

    term(term: Term, next: number, isBackward: boolean): number {
        switch (term.kind) {
            case "set":
                return this.emit(Op.Run, next, { atom: atomOf(term.source), min: 1, max: 1, isBackward });
            case "start":
            case "end":
                return this.emit(term.kind === "start" ? Op.Start : Op.End, next);
            case "assertion":
                return this.emit(Op.Assert, next, { atom: atomOf(term.source) });
            case "sequence":
                return (isBackward ? term.terms : [...term.terms].reverse()).reduce((after, t) => this.term(t, after, isBackward), next);
            case "choice":
                return term.terms
                    .map((t) => this.term(t, next, isBackward))
                    .reduceRight((other, first) => this.emit(Op.Split, first, { other }));
            case "repeat":
                return this.repeat(term, next, isBackward);
            case "group": {
                const close = this.emit(Op.Mark, next, { register: 2 * term.group + Number(!isBackward) });
                return this.emit(Op.Mark, this.term(term.term, close, isBackward), { register: 2 * term.group + Number(isBackward) });
            }
            case "look":
                return this.emit(Op.Look, next, { other: this.term(term.term, MATCH, term.isBehind), min: Number(!term.isNegated) });
            case "reference":
                return this.emit(Op.Reference, next, { groups: this.parser.groups.get(term.name) ?? [], ignoresCase: term.ignoresCase, isBackward });
        }
    }

    private repeat({ term, min, max, isGreedy, groups }: Term & { kind: "repeat" }, next: number, isBackward: boolean): number {
        if (term.kind === "set" && isGreedy) return this.emit(Op.Run, next, { atom: atomOf(term.source), min, max, isBackward });
        const register = this.registerCount;
        this.registerCount += 2;
        const loop = this.emit(Op.Loop, next, { min, max, isGreedy, register });
        const isWatched = mayBeEmpty(term);
        let body = this.term(term, isWatched ? this.emit(Op.Progress, loop, { min, register }) : loop, isBackward);
        for (let capture = 2 * groups[0]; capture < 2 * groups[1]; capture++) body = this.emit(Op.Reset, body, { register: capture, min: -1 });
        if (isWatched) body = this.emit(Op.Mark, body, { register: register + 1 });
        // Counting takes stack space, which "*" and "+" can do without.
        const isCounted = isWatched || min > 1 || max < Infinity;
        if (isCounted) body = this.emit(Op.Count, body, { register });
        Object.assign(this.code[loop] as Instruction, { other: body, min: isCounted ? min : 0 });
        if (isCounted) return this.emit(Op.Reset, loop, { register });
        return min === 1 ? body : loop;
    }
}

const NOTHING: Term = { kind: "sequence", terms: [] };

// A search tries every position, so a leading repetition needs only its minimum: ".*a" finds what "a" finds, which takes
// linear time. Groups that a reference may read stay as they are.
function trimStart(term: Term): Term {
    if (term.kind === "choice") return { kind: "choice", terms: term.terms.map(trimStart) };
    if (term.kind === "repeat" && term.groups[0] === term.groups[1]) return term.min === 0 ? NOTHING : { ...term, max: term.min };
    if (term.kind !== "sequence") return term;
    for (const [at, inner] of term.terms.entries()) {
        const first = trimStart(inner);
        if (first !== NOTHING) return { kind: "sequence", terms: [first, ...term.terms.slice(at + 1)] };
    }
    return NOTHING;
}

export function compilePattern(source: string): Program {
    const parser = new PatternParser(source);
    const tree = trimStart(parser.choice());
    const compiler = new Compiler(parser);
    const start = compiler.term(tree, MATCH, false);
    return { code: compiler.code, start, registerCount: compiler.registerCount, captureCount: 2 * parser.groupCount };
}
