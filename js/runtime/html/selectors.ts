// CSS selectors that a start tag and its ancestors decide. The npm package css-what parses them.

import { parse, type AttributeSelector, type PseudoSelector, type Selector } from "css-what";
import { Namespace, type StartTag } from "./markup";
import { lowerAscii } from "./tokenizer";

type Test = (tag: StartTag) => boolean;

// A compound selector, and the rest of the selector after it.
export interface Step {
    readonly tests: Test[];
    readonly rule: number;
    next: Step | undefined;
    isNextChild: boolean; // else any descendant
}

// Their values match in any case (HTML standard, section 4.16.2).
const CASELESS = new Set(
    (
        "accept accept-charset align alink axis bgcolor charset checked clear codetype color compact declare defer dir direction disabled " +
        "enctype face frame hreflang http-equiv lang language link media method multiple nohref noresize noshade nowrap readonly rel rev " +
        "rules scope scrolling selected shape target text type valign valuetype vlink"
    ).split(" "),
);

const COMPARISONS: Record<string, ((value: string, wanted: string) => boolean) | undefined> = {
    equals: (value, wanted) => value === wanted,
    element: (value, wanted) => wanted !== "" && value.includes(wanted) && value.split(/[\t\n\f\r ]/).includes(wanted),
    start: (value, wanted) => wanted !== "" && value.startsWith(wanted),
    end: (value, wanted) => wanted !== "" && value.endsWith(wanted),
    any: (value, wanted) => wanted !== "" && value.includes(wanted),
    hyphen: (value, wanted) => value === wanted || value.startsWith(`${wanted}-`),
};

function attributeTest({ name: spelling, action, value: wanted, ignoreCase }: AttributeSelector): Test {
    const name = lowerAscii(spelling);
    if ((action as string) === "exists") return (tag) => tag.find(tag.charset.encode(name)) !== undefined;
    const compare = COMPARISONS[action];
    if (compare === undefined) throw new Error("this attribute operator is not supported");
    const isCaselessInHtml = ignoreCase === null && CASELESS.has(name);
    return (tag) => {
        const attribute = tag.find(tag.charset.encode(name));
        if (attribute === undefined) return false;
        const value = tag.charset.decodeLoosely(attribute.value);
        const isCaseless = ignoreCase === true || (isCaselessInHtml && tag.namespace === Namespace.Html);
        return isCaseless ? compare(lowerAscii(value), lowerAscii(wanted)) : compare(value, wanted);
    };
}

// Takes the An+B notation.
function positionTest(formula: string, positionOf: (tag: StartTag) => number): Test {
    const text = formula.trim().toLowerCase();
    const match = /^(?:([+-]?)(\d*)n(?:\s*([+-])\s*(\d+))?|([+-]?\d+))$/.exec(text === "odd" ? "2n+1" : text === "even" ? "2n" : text);
    if (match === null) throw new Error(`"${formula}" is not of the form An+B`);
    const step = match[5] === undefined ? Number(`${match[1]}${match[2] || 1}`) : 0;
    const offset = Number(match[5] ?? `${match[3] ?? ""}${match[4] ?? 0}`);
    return (tag) => {
        const distance = positionOf(tag) - offset;
        return step === 0 ? distance === 0 : distance % step === 0 && distance / step >= 0;
    };
}

function pseudoTest({ name, data }: PseudoSelector): Test {
    if (name === "not" && Array.isArray(data) && data.length > 0) {
        const compounds = data.map((compound) => compound.map(testOf));
        return (tag) => !compounds.some((tests) => passes(tests, tag));
    }
    const formula = name.startsWith("first-") && data === null ? "1" : name.startsWith("nth-") && typeof data === "string" ? data : undefined;
    if (formula !== undefined && /^\w+-child$/.test(name)) return positionTest(formula, (tag) => tag.position);
    if (formula !== undefined && /^\w+-of-type$/.test(name)) return positionTest(formula, (tag) => tag.typePosition);
    throw new Error(`:${name} is not supported`);
}

function testOf(selector: Selector): Test {
    if ("namespace" in selector && selector.namespace !== null && selector.namespace !== "*") throw new Error("namespaces are not supported");
    if ("action" in selector) return attributeTest(selector);
    const type = selector.type as string;
    if (type === "universal") return () => true;
    if (type === "pseudo") return pseudoTest(selector as PseudoSelector);
    if (type !== "tag") throw new Error(type === "pseudo-element" ? "pseudo-elements are not supported" : `the ${type} combinator is not supported here`);
    const name = lowerAscii((selector as { name: string }).name);
    return /[^\0-\x7f]/.test(name) ? (tag) => tag.charset.decodeLoosely(tag.name) === name : (tag) => tag.name === name;
}

function passes(tests: readonly Test[], tag: StartTag): boolean {
    for (let i = 0; i < tests.length; i++) if (!(tests[i] as Test)(tag)) return false;
    return true;
}

function stepsOf(parts: readonly Selector[], rule: number): Step {
    const first: Step = { tests: [], rule, next: undefined, isNextChild: false };
    let last = first;
    for (const part of parts) {
        const type = part.type as string;
        if (type !== "child" && type !== "descendant") last.tests.push(testOf(part));
        else if (last.tests.length === 0) throw new Error("it begins with a combinator");
        else {
            last.isNextChild = type === "child";
            last = last.next = { tests: [], rule, next: undefined, isNextChild: false };
        }
    }
    if (last.tests.length === 0) throw new Error("it ends with a combinator");
    return first;
}

// Returns the first step of each selector in the list.
export function compileSelector(text: string, rule: number): Step[] {
    try {
        const list = parse(text);
        if (list.length === 0) throw new Error("it is empty");
        return list.map((parts) => stepsOf(parts, rule));
    } catch (error) {
        throw new TypeError(`invalid selector "${text}": ${(error as Error).message}`);
    }
}

const NONE: readonly never[] = [];

// The state of all selectors within an element, or within the document.
export class Scope {
    rules: readonly number[] = NONE; // that the element matches, in ascending order
    #forChildren: readonly Step[] = NONE;
    #children = 0;
    #childrenByName: Map<string, number> | undefined;

    constructor(private forDescendants: readonly Step[]) {}

    // Matches the next child, and returns its scope.
    enter(tag: StartTag, countsNames: boolean): Scope {
        tag.position = ++this.#children;
        if (countsNames) {
            this.#childrenByName ??= new Map();
            this.#childrenByName.set(tag.name, (tag.typePosition = (this.#childrenByName.get(tag.name) ?? 0) + 1));
        }
        const scope = new Scope(this.forDescendants);
        scope.#advance(this.forDescendants, tag);
        scope.#advance(this.#forChildren, tag);
        return scope;
    }

    #advance(steps: readonly Step[], tag: StartTag): void {
        for (let i = 0; i < steps.length; i++) {
            const { tests, rule, next, isNextChild } = steps[i] as Step;
            if (!passes(tests, tag)) continue;
            if (next === undefined) {
                if (!this.rules.includes(rule)) this.rules = this.rules.length === 0 ? [rule] : [...this.rules, rule].sort((a, b) => a - b);
            } else if (isNextChild) this.#forChildren = [...this.#forChildren, next];
            else if (!this.forDescendants.includes(next)) this.forDescendants = [...this.forDescendants, next];
        }
    }
}
