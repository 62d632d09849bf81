// The properties or items of one value that keywords have evaluated, for unevaluatedProperties and unevaluatedItems.

import { View } from "./tape";
import type { Key } from "./values";
import { spend } from "./work";

// A set of a million members would take too much time and memory.
const isLong = (holder: object): holder is View => holder instanceof View && holder.length > 64;

export class Seen {
    isAll = false;
    prefix = 0; // of the items
    private keys: Set<Key> | undefined;
    private flags: Uint8Array | undefined; // instead of keys, by index

    private flagsFor(length: number): Uint8Array {
        if (this.flags === undefined) spend(length >> 3);
        return (this.flags ??= new Uint8Array(length));
    }

    add(holder: object, key: Key): void {
        spend(4);
        if (isLong(holder)) this.flagsFor(holder.length)[holder.indexOf(key)] = 1;
        else (this.keys ??= new Set()).add(key);
    }

    has(holder: object, key: Key): boolean {
        return isLong(holder) ? this.flags?.[holder.indexOf(key)] === 1 : this.keys?.has(key) === true;
    }

    merge({ isAll, prefix, keys, flags }: Seen): void {
        spend(4 + 4 * (keys?.size ?? 0) + ((flags?.length ?? 0) >> 2));
        this.isAll ||= isAll;
        this.prefix = Math.max(this.prefix, prefix);
        if (keys !== undefined) for (const key of keys) (this.keys ??= new Set()).add(key);
        if (flags === undefined) return;
        const own = this.flagsFor(flags.length);
        for (let i = 0; i < flags.length; i++) if (flags[i] === 1) own[i] = 1;
    }
}
