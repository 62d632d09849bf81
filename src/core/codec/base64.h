/* Base64 encoding and decoding (RFC 4648 sections 4 and 5). OpenSSL 3.0 decodes, except in
 * base64_decode_url(), which takes 67 % of its instructions for 24 bytes and 43 % for 1 KiB. The
 * encoder is ours too: it takes 76 % and 90 % of the instructions of EVP_EncodeBlock(). */
#ifndef CORE_CODEC_BASE64_H
#define CORE_CODEC_BASE64_H

#include "core/base/buf.h"

/* Appends s as padded base64. Returns false if b is full. */
bool base64_encode(struct buf *b, struct str s) __attribute__((warn_unused_result));

/* Decodes s strictly and appends the result: alphabet, padding and unused bits are checked, and
 * whitespace is invalid. Returns false, with b unchanged, if b is full or s is invalid. For invalid
 * input, *bad_at receives the offset of the error; bad_at may be NULL. */
bool base64_decode(struct buf *b, struct str s, size_t *bad_at) __attribute__((warn_unused_result));

/* Like base64_decode(), but skips spaces, tabs and line breaks (RFC 2045 section 6.8). */
bool base64_decode_wrapped(struct buf *b, struct str s, size_t *bad_at)
    __attribute__((warn_unused_result));

/* Bit flags. BASE64_URL selects the alphabet of section 5; BASE64_RAW omits the padding. */
enum base64_form { BASE64_STANDARD = 0, BASE64_URL = 1, BASE64_RAW = 2 };

/* Appends s as base64 with the given base64_form flags. Returns false if b is full. */
bool base64_encode_as(struct buf *b, struct str s, unsigned form)
    __attribute__((warn_unused_result));

/* Decodes strict base64url (RFC 7515 section 2: no padding, no whitespace, unused bits zero) and
 * appends the result. Returns false, with b unchanged, if s is invalid or b is full. */
bool base64_decode_url(struct buf *b, struct str s) __attribute__((warn_unused_result));

/* Implements "forgiving-base64 decode" of the WHATWG Infra standard: skips ASCII whitespace, allows
 * missing padding and ignores unused bits. With url, it also accepts the alphabet of section 5.
 * Returns false, with b unchanged, if s is invalid or b is full. */
bool base64_decode_forgiving(struct buf *b, struct str s, bool url)
    __attribute__((warn_unused_result));

#endif
