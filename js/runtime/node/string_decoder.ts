// node:string_decoder: the package string_decoder, which would print a Uint8Array as a list of numbers.

import { asBuffer } from "../web/buffer";
import { loadPackage } from "./packages";

export const stringDecoderModule = loadPackage("stringDecoder") as { StringDecoder: { prototype: { write: (data: unknown) => string } } };

const { prototype } = stringDecoderModule.StringDecoder;
const { write } = prototype;
prototype.write = function (this: unknown, data) {
    return typeof data === "string" ? data : write.call(this, asBuffer(data));
};
