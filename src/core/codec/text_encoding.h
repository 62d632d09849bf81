/* Text encoding checks for files from editors and shells: byte-order marks, UTF-16 and code
 * pages. */
#ifndef CORE_CODEC_TEXT_ENCODING_H
#define CORE_CODEC_TEXT_ENCODING_H

#include "core/base/err.h"
#include "core/base/str.h"

/* Returns bytes without a leading UTF-8 byte-order mark. */
struct str text_encoding_strip_bom(struct str bytes);

/* Returns "UTF-16" or "UTF-32" if bytes appear to have that encoding, with or without a byte-order
 * mark. Otherwise returns NULL. */
const char *text_encoding_detect_wide(struct str bytes);

/* Checks that bytes are UTF-8. The error names the detected encoding or the position: "line 2
 * column 25: the byte 0xFC is not UTF-8 ...". The caller prefixes the name of the file or
 * variable. */
enum err_code text_encoding_check(struct str bytes, struct err *e)
    __attribute__((warn_unused_result));

#endif
