// Streaming decoder for a body with a content coding (gzip, …).

import { resume } from "../async_context";
import { currentContext } from "../current";
import { host } from "../host";

// The data does not match its coding.
export class DecodeError extends Error {}

function decoding<T>(step: () => T): T {
    try {
        return step();
    } catch (error) {
        throw new DecodeError((error as Error).message);
    }
}

export class BodyDecoder {
    #needsInput = true; // the decoder needs more input

    constructor(
        private readonly decoder: object,
        private readonly read: () => Promise<ArrayBuffer | Uint8Array | undefined>,
    ) {}

    // Returns the next decoded chunk, or undefined at the end.
    async next(): Promise<ArrayBuffer | undefined> {
        const saved = currentContext();
        for (;;) {
            const chunk = this.#needsInput ? resume(await this.read(), saved) : undefined;
            if (this.#needsInput && chunk === undefined) {
                decoding(() => host.decodeEnd(this.decoder));
                return undefined;
            }
            const decoded = decoding(() => host.decodeNext(this.decoder, chunk));
            this.#needsInput = decoded === undefined;
            if (decoded !== undefined) return decoded;
        }
    }
}
