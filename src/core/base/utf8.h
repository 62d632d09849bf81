/* UTF-8 per RFC 3629: no overlong forms, no surrogates, nothing above U+10FFFF. */
#ifndef CORE_BASE_UTF8_H
#define CORE_BASE_UTF8_H

#include "core/base/str.h"

/* Returns the length of the first character (1 to 4), or 0 if s is empty or starts with invalid
 * UTF-8. */
size_t utf8_length(struct str s);

#define UTF8_INVALID UINT32_MAX

/* Returns the first code point of s, which must not be empty, and its length in *ret_len. An
 * invalid byte gives UTF8_INVALID and length 1. */
uint32_t utf8_decode(struct str s, size_t *ret_len);

/* Returns true if s is empty or well-formed. */
bool utf8_is_valid(struct str s);

/* Returns true if s is empty or all ASCII. */
bool utf8_is_ascii(struct str s);

/* Truncates s to at most max bytes, at a character boundary. */
struct str utf8_cut(struct str s, size_t max);

#endif
