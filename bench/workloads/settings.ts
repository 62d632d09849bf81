// The variables that size a run.
function positive(name: string, otherwise: number): number {
    const value = Number(process.env[name] ?? otherwise);
    if (value > 0) return value;
    console.error(`${name} must be a number above 0, not "${process.env[name]}"`);
    process.exit(2);
}

/** Many short rounds, because the speed of a virtual machine drifts. */
export const ROUNDS: number = Math.ceil(positive('ROUNDS', 9));
export const SCALE: number = positive('SCALE', 1);

export const scaled = (count: number): number => Math.ceil(count * SCALE);
