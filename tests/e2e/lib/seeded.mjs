// A seeded random source for property tests (Lehmer generator, as MINSTD).
export function seeded(seed) {
    let state = (seed * 7919 + 104729) % 0x7fffffff;
    const below = (n) => {
        state = (state * 48271) % 0x7fffffff;
        return Math.floor((state / 0x7fffffff) * n);
    };
    return { below, pick: (list) => list[below(list.length)] };
}
