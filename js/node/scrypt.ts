// scrypt (RFC 7914). A password hash takes about as long as the CPU limit of one run, and OpenSSL's
// function cannot pause. This one does, so the worker serves other requests in between.

import { callBack, hashNamed, integerIn, sleep } from "./crypto_links";
import { bufferOf, bytesOf, host, nodeError, type Options } from "./runtime";

const WORDS = 16; // of a Salsa20 block
const BLOCKS_PER_STEP = 1024;
const RUN_MS = 10; // by the clock, because code that is not yet optimized is many times slower
const STALLED_MS = 1000;
const DEFAULT_MEMORY_MAX = 32 * 1024 * 1024;

const rotate = (x: number, n: number): number => (x << n) | (x >>> (32 - n));

// Sets state to Salsa20/8(state xor the block of input at that offset).
function salsa(state: Int32Array, input: Int32Array, at: number): void {
    for (let i = 0; i < WORDS; i++) (state[i] as number) ^= input[at + i] as number;
    const s = state as unknown as Record<0 | 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8 | 9 | 10 | 11 | 12 | 13 | 14 | 15, number>;
    let a = s[0], b = s[1], c = s[2], d = s[3], e = s[4], f = s[5], g = s[6], h = s[7];
    let i = s[8], j = s[9], k = s[10], l = s[11], m = s[12], n = s[13], o = s[14], p = s[15];
    for (let round = 0; round < 8; round += 2) {
        e ^= rotate((a + m) | 0, 7); i ^= rotate((e + a) | 0, 9); m ^= rotate((i + e) | 0, 13); a ^= rotate((m + i) | 0, 18);
        j ^= rotate((f + b) | 0, 7); n ^= rotate((j + f) | 0, 9); b ^= rotate((n + j) | 0, 13); f ^= rotate((b + n) | 0, 18);
        o ^= rotate((k + g) | 0, 7); c ^= rotate((o + k) | 0, 9); g ^= rotate((c + o) | 0, 13); k ^= rotate((g + c) | 0, 18);
        d ^= rotate((p + l) | 0, 7); h ^= rotate((d + p) | 0, 9); l ^= rotate((h + d) | 0, 13); p ^= rotate((l + h) | 0, 18);
        b ^= rotate((a + d) | 0, 7); c ^= rotate((b + a) | 0, 9); d ^= rotate((c + b) | 0, 13); a ^= rotate((d + c) | 0, 18);
        g ^= rotate((f + e) | 0, 7); h ^= rotate((g + f) | 0, 9); e ^= rotate((h + g) | 0, 13); f ^= rotate((e + h) | 0, 18);
        l ^= rotate((k + j) | 0, 7); i ^= rotate((l + k) | 0, 9); j ^= rotate((i + l) | 0, 13); k ^= rotate((j + i) | 0, 18);
        m ^= rotate((p + o) | 0, 7); n ^= rotate((m + p) | 0, 9); o ^= rotate((n + m) | 0, 13); p ^= rotate((o + n) | 0, 18);
    }
    s[0] += a; s[1] += b; s[2] += c; s[3] += d; s[4] += e; s[5] += f; s[6] += g; s[7] += h;
    s[8] += i; s[9] += j; s[10] += k; s[11] += l; s[12] += m; s[13] += n; s[14] += o; s[15] += p;
}

// scryptBlockMix: fills out from the equally long part of input at that offset.
function blockMix(out: Int32Array, input: Int32Array, at: number, state: Int32Array): void {
    const blocks = out.length / WORDS;
    for (let w = 0; w < WORDS; w++) state[w] = input[at + out.length - WORDS + w] as number;
    for (let i = 0; i < blocks; i++) {
        salsa(state, input, at + i * WORDS);
        const to = ((i >> 1) + (i & 1) * (blocks >> 1)) * WORDS;
        for (let w = 0; w < WORDS; w++) out[to + w] = state[w] as number;
    }
}

function xor(out: Int32Array, x: Int32Array, table: Int32Array, at: number): void {
    for (let w = 0; w < out.length; w++) out[w] = (x[w] as number) ^ (table[at + w] as number);
}

// scryptROMix, in place. Yields after each step.
function* roMix(x: Int32Array, table: Int32Array): Generator<void, void> {
    const cost = table.length / x.length;
    const step = Math.ceil((BLOCKS_PER_STEP * WORDS) / x.length);
    const state = new Int32Array(WORDS);
    const mixed = new Int32Array(x.length);
    for (let i = 0; i < 2 * cost; i++) {
        if (i < cost) table.set(x, i * x.length);
        else xor(mixed, x, table, ((x[x.length - WORDS] as number) & (cost - 1)) * x.length);
        blockMix(x, i < cost ? table : mixed, i < cost ? i * x.length : 0, state);
        if (i % step === 0) yield;
    }
}

function pbkdf2(password: Uint8Array, salt: Uint8Array | Int32Array, length: number): ArrayBuffer {
    const bytes = length === 0 ? new ArrayBuffer(0) : host.pbkdf2(hashNamed("sha256"), password, salt, 1, length);
    if (bytes === undefined) throw nodeError(RangeError, "ERR_CRYPTO_INVALID_SCRYPT_PARAMS", "the key length, or r * p, is too large");
    return bytes;
}

// Validates the arguments at once, and returns the steps of the work.
function derive(password: unknown, salt: unknown, length: unknown, options: Options = {}): Generator<void, Uint8Array> {
    for (const [short, long] of Object.entries({ N: "cost", r: "blockSize", p: "parallelization" }))
        if (options[short] !== undefined && options[long] !== undefined) throw nodeError(RangeError, "ERR_CRYPTO_SCRYPT_INVALID_PARAMETER", `${short} and ${long} are the same option`);
    const cost = integerIn(options.N ?? options.cost ?? 16384, "N", 2, 2 ** 30);
    const r = integerIn(options.r ?? options.blockSize ?? 8, "r", 1, 2 ** 16);
    const p = integerIn(options.p ?? options.parallelization ?? 1, "p", 1, 2 ** 16);
    const size = integerIn(length, "the key length", 0, 2 ** 31 - 1);
    if ((cost & (cost - 1)) !== 0 || !(128 * r * (cost + p + 2) <= Number(options.maxmem ?? DEFAULT_MEMORY_MAX)))
        throw nodeError(RangeError, "ERR_CRYPTO_INVALID_SCRYPT_PARAMS", "N must be a power of 2, and 128 * N * r must be less than maxmem");
    const secret = new Uint8Array(bytesOf(password));
    const blocks = new Int32Array(pbkdf2(secret, bytesOf(salt), 128 * r * p));
    return (function* () {
        const words = 2 * r * WORDS;
        const table = new Int32Array(cost * words);
        for (let i = 0; i < p; i++) yield* roMix(blocks.subarray(i * words, (i + 1) * words), table);
        return bufferOf(pbkdf2(secret, blocks, size));
    })();
}

export function scryptSync(password: unknown, salt: unknown, length: unknown, options?: Options): Uint8Array {
    const steps = derive(password, salt, length, options);
    for (;;) {
        const step = steps.next();
        if (step.done === true) return step.value;
    }
}

// Each hash holds its table while it pauses, so they take turns: many sign-ins need the memory of one.
let previous: Promise<unknown> = Promise.resolve();
let stepsDone = 0;

function ignore(): void {}

// A limit can stop a hash without settling it. Its successor goes ahead once no hash makes progress.
function waitForTurn(): Promise<unknown> {
    return new Promise((resolve, reject) => {
        let isWaiting = true;
        const watch = (seen: number): void => {
            const check = (): void => {
                if (isWaiting && stepsDone !== seen) return watch(stepsDone);
                if (isWaiting) stepsDone++; // the others keep waiting
                resolve(undefined);
            };
            sleep(STALLED_MS).then(check, reject);
        };
        void previous.then(() => resolve((isWaiting = false)));
        watch(stepsDone);
    });
}

export function scrypt(password: unknown, salt: unknown, length: unknown, ...rest: unknown[]): void {
    const steps = derive(password, salt, length, rest.length > 1 ? (rest[0] as Options) : undefined);
    const run = (): unknown[] | Promise<unknown[]> => {
        const end = host.now() + RUN_MS;
        let step = steps.next();
        while (step.done !== true && host.now() < end) step = steps.next();
        stepsDone++;
        return step.done === true ? [step.value] : sleep(0).then(run);
    };
    callBack(rest.at(-1), () => {
        const result = waitForTurn().then(run);
        previous = result.then(ignore, ignore);
        return result;
    });
}
