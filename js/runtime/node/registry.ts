// Links from the Node.js modules back to the core, which imports them. main.ts sets both.

export const registry = {} as {
    builtin: (name: string) => ((module: string) => object) | undefined;
    entry: () => number; // numbers the VM entries
};

export const findBuiltin = (name: string): unknown => registry.builtin(name)?.("");
