// CSS selectors that a start tag and its ancestors decide. The npm package css-what parses them.

import { parse, type AttributeSelector, type PseudoSelector, type Selector } from "css-what";
import { lowerAscii } from "./charset";
import { Comparison, Link, Operator, type Step, type Test } from "./selector_code";

// Their values match in any case (HTML standard, section 4.16.2).
const CASELESS = new Set(
    (
        "accept accept-charset align alink axis bgcolor charset checked clear codetype color compact declare defer dir direction disabled " +
        "enctype face frame hreflang http-equiv lang language link media method multiple nohref noresize noshade nowrap readonly rel rev " +
        "rules scope scrolling selected shape target text type valign valuetype vlink"
    ).split(" "),
);

const OPERATORS: Record<string, Operator | undefined> = {
    exists: Operator.Exists,
    equals: Operator.Equals,
    element: Operator.Element,
    start: Operator.Start,
    end: Operator.End,
    any: Operator.Any,
    hyphen: Operator.Hyphen,
};

function attributeTest({ name, action, value, ignoreCase }: AttributeSelector): Test {
    const attribute = lowerAscii(name);
    const operator = OPERATORS[action];
    if (operator === undefined) throw new Error("this attribute operator is not supported");
    const comparison = ignoreCase === true ? Comparison.Caseless : ignoreCase === null && CASELESS.has(attribute) ? Comparison.CaselessInHtml : 0;
    return { operator, attribute, value, comparison };
}

// Takes the An+B notation.
function positionTest(formula: string, operator: Operator.Child | Operator.Type): Test {
    const text = formula.trim().toLowerCase();
    const match = /^(?:([+-]?)(\d*)n(?:\s*([+-])\s*(\d+))?|([+-]?\d+))$/.exec(text === "odd" ? "2n+1" : text === "even" ? "2n" : text);
    if (match === null) throw new Error(`"${formula}" is not of the form An+B`);
    const step = match[5] === undefined ? Number(`${match[1]}${match[2] || 1}`) : 0;
    const offset = Number(match[5] ?? `${match[3] ?? ""}${match[4] ?? 0}`);
    return { operator, step, offset };
}

function pseudoTest({ name, data }: PseudoSelector): Test {
    if (name === "not" && Array.isArray(data) && data.length > 0) return { noneOf: data.map((compound) => compound.map(testOf)) };
    const formula = name.startsWith("first-") && data === null ? "1" : name.startsWith("nth-") && typeof data === "string" ? data : undefined;
    if (formula !== undefined && /^\w+-child$/.test(name)) return positionTest(formula, Operator.Child);
    if (formula !== undefined && /^\w+-of-type$/.test(name)) return positionTest(formula, Operator.Type);
    throw new Error(`:${name} is not supported`);
}

function testOf(selector: Selector): Test {
    if ("namespace" in selector && selector.namespace !== null && selector.namespace !== "*") throw new Error("namespaces are not supported");
    if ("action" in selector) return attributeTest(selector);
    const type = selector.type as string;
    if (type === "universal") return { noneOf: [] };
    if (type === "pseudo") return pseudoTest(selector as PseudoSelector);
    if (type !== "tag") throw new Error(type === "pseudo-element" ? "pseudo-elements are not supported" : `the ${type} combinator is not supported here`);
    return { operator: Operator.Name, attribute: "", value: lowerAscii((selector as { name: string }).name), comparison: 0 };
}

function addSteps(steps: Step[], parts: readonly Selector[]): void {
    let tests: Test[] = [];
    for (const part of parts) {
        const type = part.type as string;
        if (type !== "child" && type !== "descendant") tests.push(testOf(part));
        else if (tests.length === 0) throw new Error("it begins with a combinator");
        else {
            steps.push({ tests, link: type === "child" ? Link.Child : Link.Descendant });
            tests = [];
        }
    }
    if (tests.length === 0) throw new Error("it ends with a combinator");
    steps.push({ tests, link: Link.None });
}

// Returns the steps of all selectors in the list.
export function parseSelector(text: string): Step[] {
    try {
        const list = parse(text);
        if (list.length === 0) throw new Error("it is empty");
        const steps: Step[] = [];
        for (const parts of list) addSteps(steps, parts);
        return steps;
    } catch (error) {
        throw new TypeError(`invalid selector "${text}": ${(error as Error).message}`);
    }
}
