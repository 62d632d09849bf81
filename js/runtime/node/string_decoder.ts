// node:string_decoder: the package string_decoder, which would print a Uint8Array as a list of numbers.

import { asBuffer } from "../web/buffer_package";
import { loadPackage } from "./packages";

type Write = (this: unknown, data: unknown) => string;
interface Decoder {
    write: Write;
}

const Base = (loadPackage("stringDecoder") as { StringDecoder: { (this: Decoder, encoding: unknown): void; prototype: Decoder } }).StringDecoder;

const withBuffers = (write: Write): Write =>
    function (data) {
        return typeof data === "string" ? data : write.call(this, asBuffer(data));
    };

// For an encoding without state, the package gives the decoder a write() of its own.
function StringDecoder(this: Decoder, encoding: unknown): void {
    Base.call(this, encoding);
    if (Object.hasOwn(this, "write")) this.write = withBuffers(this.write);
}
StringDecoder.prototype = Object.assign(Base.prototype, { constructor: StringDecoder, write: withBuffers(Base.prototype.write) });

export const stringDecoderModule = { StringDecoder };
