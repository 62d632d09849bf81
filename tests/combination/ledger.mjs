// The results of a run: counts of outcomes, and the invariants that broke.
const EXAMPLES = 3;

export const counts = {};
export const faults = {};

export function count(what, table = counts) {
    table[what] = (table[what] ?? 0) + 1;
}

export function fault(invariant, detail) {
    count(invariant, faults);
    if (faults[invariant] <= EXAMPLES) console.log(`BROKEN ${new Date().toISOString()} ${invariant}: ${JSON.stringify(detail)}`);
}
