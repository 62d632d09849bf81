// publicEncrypt() and privateDecrypt() of node:crypto, with OAEP padding.

import { host } from "../host";
import type { Params } from "../web/subtle/algorithms";
import { bufferOf, bytesOf, hashNamed, nodeError, type NodeBuffer } from "./bytes";
import { privateKeyOf, publicKeyOf } from "./keys";

const RSA_PKCS1_OAEP_PADDING = 4;

export function oaep(isEncrypt: boolean, given: unknown, data: unknown): NodeBuffer {
    const { padding = RSA_PKCS1_OAEP_PADDING, oaepHash = "sha1", oaepLabel = "" } = given as Params;
    if (padding !== RSA_PKCS1_OAEP_PADDING) throw nodeError(Error, "ERR_OSSL_UNSUPPORTED", "only RSA_PKCS1_OAEP_PADDING is supported");
    const { key } = isEncrypt ? publicKeyOf(given) : privateKeyOf(given);
    const result = host.keyOaep(key, isEncrypt, hashNamed(oaepHash), bytesOf(oaepLabel), bytesOf(data));
    if (result !== undefined) return bufferOf(result);
    throw nodeError(Error, "ERR_CRYPTO_OPERATION_FAILED", isEncrypt ? "the data is too long, or the key is not RSA" : "decryption failed: wrong key, parameters or data");
}
