/* Control characters, which must not reach a terminal or a log from user input: C0, DEL, C1, line
 * separators, and the invisible characters that reorder or hide text. */
#ifndef BASE_CONTROL_CHAR_H
#define BASE_CONTROL_CHAR_H

#include "base/str.h"

/* Whether the code point is one. UTF8_INVALID (base/utf8.h) counts as one. */
bool control_char_is(uint32_t code);

/* Whether text has one, other than the ASCII characters in allowed. */
bool control_char_is_in(struct str text, const char *allowed);

enum { CONTROL_CHAR_ESCAPE_SIZE = sizeof("\\udb40\\udc01") };

/* The JSON escape of the code point, in out. UTF8_INVALID becomes the replacement character. */
struct str control_char_escape(uint32_t code, char out[CONTROL_CHAR_ESCAPE_SIZE]);

#endif
