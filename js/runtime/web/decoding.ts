// A coded body (gzip, …) that comes piece by piece, freed of its coding.

import { resume } from "../async_context";
import { currentContext } from "../current";
import { host } from "../host";

export class Decoding {
    #needsPiece = true; // before more can be decoded

    constructor(
        private readonly decoder: object,
        private readonly read: () => Promise<ArrayBuffer | undefined>,
    ) {}

    // The next piece; undefined at the end.
    async next(): Promise<ArrayBuffer | undefined> {
        const saved = currentContext();
        for (;;) {
            const piece = this.#needsPiece ? resume(await this.read(), saved) : undefined;
            if (this.#needsPiece && piece === undefined) {
                host.decodeEnd(this.decoder);
                return undefined;
            }
            const made = host.decodeNext(this.decoder, piece);
            this.#needsPiece = made === undefined;
            if (made !== undefined) return made;
        }
    }
}
