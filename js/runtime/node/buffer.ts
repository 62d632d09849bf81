// node:buffer. The global Buffer loads without it.

import * as feross from "buffer/";
import { atob, btoa } from "../base64";
import { Blob, File } from "../web/blob";
import { Buffer } from "../web/buffer";

const { INSPECT_MAX_BYTES, kMaxLength, SlowBuffer } = feross as unknown as Record<string, unknown>;

export const bufferModule = {
    Buffer,
    SlowBuffer,
    INSPECT_MAX_BYTES,
    kMaxLength,
    constants: { MAX_LENGTH: kMaxLength, MAX_STRING_LENGTH: 2 ** 31 - 1 },
    atob,
    btoa,
    Blob,
    File,
};
