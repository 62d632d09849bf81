/** Caches results from one round to the next, so that a change translates only what it touches. */
export class Memo<T> {
    #previous = new Map<string, T>();
    #current = new Map<string, T>();

    get(inputs: unknown, compute: () => T): T {
        const key = JSON.stringify(inputs);
        const value = this.#current.get(key) ?? this.#previous.get(key) ?? compute();
        this.#current.set(key, value);
        return value;
    }

    /** Evicts what this round has not used. */
    endRound(): void {
        this.#previous = this.#current;
        this.#current = new Map();
    }
}
