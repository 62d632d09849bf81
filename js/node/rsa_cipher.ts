// publicEncrypt() and privateDecrypt() of node:crypto, with OAEP padding.

import { hashNamed, privateKeyOf, publicKeyOf } from "./crypto_links";
import { bufferOf, bytesOf, host, nodeError, type Options } from "./runtime";

const RSA_PKCS1_OAEP_PADDING = 4;

function oaep(isEncrypt: boolean, given: unknown, data: unknown): Uint8Array {
    const { padding = RSA_PKCS1_OAEP_PADDING, oaepHash = "sha1", oaepLabel = "", encoding } = given as Options;
    if (padding !== RSA_PKCS1_OAEP_PADDING) throw nodeError(Error, "ERR_OSSL_UNSUPPORTED", "only RSA_PKCS1_OAEP_PADDING is supported");
    const { key } = isEncrypt ? publicKeyOf(given) : privateKeyOf(given);
    const result = host.keyOaep(key, isEncrypt, hashNamed(oaepHash), bytesOf(oaepLabel, encoding), bytesOf(data, encoding));
    if (result !== undefined) return bufferOf(result);
    throw nodeError(Error, "ERR_CRYPTO_OPERATION_FAILED", isEncrypt ? "the data is too long, or the key is not RSA" : "decryption failed: wrong key, parameters or data");
}

export const publicEncrypt = (key: unknown, data: unknown): Uint8Array => oaep(true, key, data);
export const privateDecrypt = (key: unknown, data: unknown): Uint8Array => oaep(false, key, data);
