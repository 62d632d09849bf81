// The names of generated resources.
const LENGTH_MAX = 80;

/** FNV-1a. */
function hashOf(text: string): string {
    let hash = 0x811c9dc5;
    for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
    return (hash >>> 0).toString(16);
}

/** Hands out valid names that differ. They leave space for a prefix or a suffix. */
export class Names {
    readonly #taken = new Set<string>();

    take(wanted: string): string {
        const plain = wanted.replace(/[^\w.@-]/g, "_");
        const base = plain.length <= LENGTH_MAX ? plain : `${plain.slice(0, LENGTH_MAX - 9)}@${hashOf(wanted)}`;
        let name = base;
        for (let n = 2; this.#taken.has(name); n++) name = `${base}-${n}`;
        this.#taken.add(name);
        return name;
    }
}
