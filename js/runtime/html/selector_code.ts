// Selectors as the host matches them (src/core/codec/html/html_selectors.h). Their bytes depend on the document's charset.

import type { Charset } from "./charset";

export const enum Target {
    Fail,
    Pass,
    Test,
}

export const enum Operator {
    Name,
    Child,
    Type,
    Exists,
    Equals,
    Element,
    Start,
    End,
    Any,
    Hyphen,
}

export const enum Comparison {
    Caseless = 1,
    CaselessInHtml = 2,
    Repaired = 4,
}

export const enum Link {
    None,
    Child,
    Descendant,
}

export const enum Want {
    Text = 1,
    Comments = 2,
    Doctype = 4,
}

export type Test =
    | { readonly operator: Operator; readonly attribute: string; readonly value: string; readonly comparison: number }
    | { readonly operator: Operator.Child | Operator.Type; readonly step: number; readonly offset: number }
    | { readonly noneOf: readonly (readonly Test[])[] };

// A compound selector.
export interface Step {
    readonly tests: readonly Test[];
    readonly link: Link;
}

export interface Rule {
    readonly steps: readonly Step[];
    readonly wants: number;
}

const TEST_CELLS = 6;
const INTEGER_MAX = 2 ** 31 - 1;

const clamp = (n: number): number => Math.max(-INTEGER_MAX, Math.min(n, INTEGER_MAX));

export interface SelectorCode {
    readonly tests: Int32Array;
    readonly steps: Int32Array;
    readonly strings: string;
}

class Encoder {
    readonly cells: number[] = [];
    strings = "";

    constructor(private readonly charset: Charset) {}

    // Returns the target that begins these tests. A test follows its successors, so the last one comes first.
    all(tests: readonly Test[], onPass: number, onFail: number): number {
        for (let i = tests.length - 1; i >= 0; i--) onPass = this.#one(tests[i] as Test, onPass, onFail);
        return onPass;
    }

    #one(test: Test, onPass: number, onFail: number): number {
        if ("noneOf" in test) return test.noneOf.reduceRight((next, tests) => this.all(tests, onFail, next), onPass);
        const target = Target.Test + this.cells.length / TEST_CELLS;
        if ("step" in test) {
            this.cells.push(test.operator, 0, onPass, onFail, clamp(test.step), clamp(test.offset));
            return target;
        }
        const attribute = this.charset.encode(test.attribute);
        const value = this.charset.bytesOf(test.value);
        if (value === undefined) return onFail;
        const comparison = test.comparison | (test.value.includes("\ufffd") ? Comparison.Repaired : 0);
        this.cells.push(test.operator, comparison, onPass, onFail, attribute.length, value.length);
        this.strings += attribute + value;
        return target;
    }
}

// An element's event has the indexes of the rules that it matches.
export function encodeRules(rules: readonly Rule[], charset: Charset): SelectorCode {
    const encoder = new Encoder(charset);
    const steps: number[] = [];
    rules.forEach((rule, index) => {
        for (const { tests, link } of rule.steps) steps.push(encoder.all(tests, Target.Pass, Target.Fail), link, index, rule.wants);
    });
    return { tests: new Int32Array(encoder.cells), steps: new Int32Array(steps), strings: encoder.strings };
}
