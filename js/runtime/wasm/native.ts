// The JavaScript engine's own WebAssembly objects. A module must never get them: they compile code that no limit applies to.
//
// The files of this folder run after modules may have replaced any built-in object. So they pass native objects only
// to what budget.ts has saved, keep them only in objects without a prototype, and use no iterator.

import { saved } from "../budget";

export interface ImportDescriptor {
    module: string;
    name: string;
    kind: string;
}

export type Dictionary<T> = Record<string | number, T | undefined>;
export const dictionary = <T>(): Dictionary<T> => ({ __proto__: null }) as never;

interface Class<Args extends unknown[]> {
    new (...args: Args): object;
    prototype: Dictionary<unknown>;
}

interface Native {
    Module: Class<[bytes: ArrayBuffer]> & {
        imports(module: unknown): ImportDescriptor[];
        exports(module: unknown): unknown[];
        customSections(module: unknown, name: unknown): ArrayBuffer[];
    };
    Instance: Class<[module: object, imports: object]>;
    Memory: Class<[descriptor: object]>;
    Table: Class<[descriptor: object, value?: unknown]>;
    CompileError: ErrorConstructor;
    validate(bytes: unknown): boolean;
    // Ours: the methods that api.ts replaces.
    growMemory?: unknown;
    growTable?: unknown;
}

export const native = saved.setPrototypeOf(saved.webAssembly, null) as Native & Dictionary<unknown>;

class Identity {
    constructor(target: object) {
        return target;
    }
}

// Returns a WeakMap that modules cannot observe or replace.
export function hiddenField<T>(): { get(target: unknown): T | undefined; set(target: object, value: T): void } {
    return class Field extends Identity {
        readonly #value: T;

        constructor(target: object, value: T) {
            super(target);
            this.#value = value;
        }

        static get(target: unknown): T | undefined {
            return typeof target === "object" && target !== null && #value in target ? target.#value : undefined;
        }

        static set(target: object, value: T): void {
            new Field(target, value);
        }
    };
}
