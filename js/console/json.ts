// JSON that keeps its numbers. JSON.parse() rounds 64-bit integers, and turns 1.0 into 1.

// Marks a number that is disguised as a string. It is random, so that no stored text contains it.
const MARK = `number-${crypto.getRandomValues(new Uint32Array(3)).join('-')}:`;
const MARKED = new RegExp(`"${MARK}([^"]*)"`, 'g');
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
const DECIMAL = /^\s*(?:\+|(-))?(?=\.?\d)0*(\d*)(?:(\.\d+)|\.)?([eE][+-]?\d+)?\s*$/;

/** A number that JavaScript would write differently. */
export class ExactNumber {
    constructor(readonly text: string) {}

    toString(): string {
        return this.text;
    }

    valueOf(): number {
        return Number(this.text);
    }

    /** Users also type forms that JSON lacks, such as .5 or 007. */
    toJSON(): string {
        const [, sign = '', whole, fraction = '', exponent = ''] = DECIMAL.exec(this.text)!;
        return `${MARK}${sign}${whole || '0'}${fraction}${exponent}`;
    }
}

const isPlain = (text: string): boolean => String(Number(text)) === text;

/** Returns the number that a user typed. Other text stays as it is, for the server to reject. */
export const numberOf = (text: string): number | ExactNumber | string => (!DECIMAL.test(text) ? text : isPlain(text) ? Number(text) : new ExactNumber(text));

export function parseJson<T>(text: string): T {
    const plain = JSON.parse(text) as T; // its errors have positions in the original text
    const marked = text.replace(STRING_OR_NUMBER, token => (token[0] === '"' || isPlain(token) ? token : `"${MARK}${token}"`));
    if (marked.length === text.length) return plain;
    return JSON.parse(marked, (_, v) => (typeof v === 'string' && v.startsWith(MARK) ? new ExactNumber(v.slice(MARK.length)) : v)) as T;
}

/** Like parseJson(), for text from elsewhere than the API. It throws if that would drop a member. */
export function parseTyped<T>(text: string): T {
    const value = parseJson<T>(text);
    const objects: Set<string>[] = [];
    for (const [token, name, colon] of text.matchAll(/("[^"\\]*(?:\\.[^"\\]*)*")\s*(:?)|[{}]/g)) {
        if (token === '{') objects.push(new Set());
        else if (token === '}') objects.pop();
        else if (colon && objects.at(-1)!.size === objects.at(-1)!.add(JSON.parse(name)).size) throw new SyntaxError(`${name} is given twice`);
    }
    return value;
}

export const jsonText = (value: unknown, indent?: number): string => JSON.stringify(value, null, indent)?.replace(MARKED, '$1');

/** Input that has no JSON value yet. It blocks saving, and lets its field show the input again. */
export class InvalidInput<T = unknown> {
    constructor(readonly problem: string, readonly input: T) {}

    toString(): string {
        return this.problem;
    }
}

/** Returns the object with these members, or undefined for none. rows is the input that they come from. */
export function objectOf<V>(members: [string, V][], rows: unknown): Record<string, V> | InvalidInput | undefined {
    const names = members.map(([name]) => name);
    const twice = names.find((name, i) => names.indexOf(name) < i);
    if (names.includes('')) return new InvalidInput('a value has no name', rows);
    if (twice !== undefined) return new InvalidInput(`${twice} is given twice`, rows);
    return members.length > 0 ? Object.fromEntries(members) : undefined;
}
