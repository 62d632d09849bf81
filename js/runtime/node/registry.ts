// Links from the Node.js modules back to the core, which imports them. main.ts sets the first two.

export const registry = {} as {
    builtin: (name: string) => ((module: string) => object) | undefined;
    entry: () => number; // numbers the VM entries
    crypto: () => object; // the internals of node:crypto, once it has loaded
};

export const findBuiltin = (name: string): unknown => registry.builtin(name)?.("");
