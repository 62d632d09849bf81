// The syntax of nginx's files.
import { InputError } from "../report";

export interface Directive {
    name: string;
    args: string[];
    /** FILE:LINE */
    at: string;
    block?: Directive[];
}

export const DEPTH_MAX = 32;
const WORD_MAX = 65_536;
const ESCAPES: Record<string, string> = { t: "\t", r: "\r", n: "\n" };
const LUA_TOKEN = /(?:--)?\[(=*)\[|--.*|"(?:\\[^]|[^"\\\n])*"?|'(?:\\[^]|[^'\\\n])*'?|[{}]/g;

class Parser {
    #position = 0;
    #line = 1;
    #counted = 0;

    constructor(
        readonly text: string,
        readonly file: string,
    ) {}

    #place(): string {
        for (; this.#counted < this.#position; this.#counted++) {
            if (this.text[this.#counted] === "\n") this.#line++;
        }
        return `${this.file}:${this.#line}`;
    }

    #fail(message: string, at = this.#place()): never {
        throw new InputError(`${at}: ${message}`);
    }

    /** Skips white space and comments, and returns the next character. */
    #peek(): string | undefined {
        for (let inComment = false; this.#position < this.text.length; this.#position++) {
            const c = this.text[this.#position];
            inComment = c === "#" || (inComment && c !== "\n");
            if (!inComment && !" \t\r\n".includes(c)) return c;
        }
        return undefined;
    }

    #word(): string {
        const { text } = this;
        const quote = `"'`.includes(text[this.#position]) ? text[this.#position] : "";
        const start = this.#position + quote.length;
        let end = start;
        while (end < text.length && !(quote || " \t\r\n;{").includes(text[end])) {
            end += text[end] === "\\" || (text[end] === "$" && text[end + 1] === "{") ? 2 : 1;
        }
        if (quote && end >= text.length) this.#fail("a quote is not closed");
        if (end - start > WORD_MAX) this.#fail(`a word has over ${WORD_MAX} characters`);
        const word = text.slice(start, end);
        if (word.includes("\0") || word.includes("\ufffd")) this.#fail("not UTF-8; save it as UTF-8");
        this.#position = end + quote.length;
        if (quote && !" \t\r\n;{)".includes(text[this.#position] ?? " ")) this.#fail("a space must follow a quote");
        return word.replace(/\\(["'\\trn])/g, (_, c: string) => ESCAPES[c] ?? c);
    }

    #skipLua(at: string): Directive[] {
        LUA_TOKEN.lastIndex = this.#position;
        for (let depth = 1; depth > 0;) {
            const token = LUA_TOKEN.exec(this.text) ?? this.#fail("a block is not closed", at);
            if (token[1] !== undefined) {
                const end = this.text.indexOf(`]${token[1]}]`, LUA_TOKEN.lastIndex);
                LUA_TOKEN.lastIndex = end < 0 ? this.text.length : end;
            }
            depth += Number(token[0] === "{") - Number(token[0] === "}");
        }
        this.#position = LUA_TOKEN.lastIndex;
        return [];
    }

    #directive(depth: number): Directive {
        const at = this.#place();
        const words: string[] = [];
        let end: string | undefined;
        while ((end = this.#peek()) !== ";" && end !== "{") {
            if (end === undefined || end === "}") this.#fail('the last directive lacks its ";"', at);
            words.push(this.#word());
        }
        const name = words.shift() ?? this.#fail(`"${end}" follows no directive`);
        this.#position++;
        if (end === ";") return { name, args: words, at };
        if (depth === DEPTH_MAX) this.#fail(`blocks are nested over ${DEPTH_MAX} deep`);
        return { name, args: words, at, block: name.endsWith("_by_lua_block") ? this.#skipLua(at) : this.block(depth + 1, at) };
    }

    block(depth: number, at?: string): Directive[] {
        const directives: Directive[] = [];
        let next: string | undefined;
        while ((next = this.#peek()) !== undefined && next !== "}") directives.push(this.#directive(depth));
        if (next === undefined && depth > 0) this.#fail("a block is not closed", at);
        if (next === "}" && depth === 0) this.#fail('"}" closes no block');
        this.#position++;
        return directives;
    }
}

export function parse(text: string, file: string): Directive[] {
    return new Parser(text, file).block(0);
}
