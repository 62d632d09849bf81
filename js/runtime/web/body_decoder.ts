// Streaming decoder for a body with a content coding (gzip, …).

import { resume } from "../async_context";
import { currentContext } from "../current";
import { host } from "../host";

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
                host.decodeEnd(this.decoder);
                return undefined;
            }
            const decoded = host.decodeNext(this.decoder, chunk);
            this.#needsInput = decoded === undefined;
            if (decoded !== undefined) return decoded;
        }
    }
}
