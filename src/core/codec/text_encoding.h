/* Text encoding of files and bodies: UTF-8, with or without a byte-order mark. */
#ifndef CORE_CODEC_TEXT_ENCODING_H
#define CORE_CODEC_TEXT_ENCODING_H

#include "core/base/err.h"
#include "core/base/str.h"
#include "core/codec/text_fault.h"

/* Returns bytes without a leading UTF-8 byte-order mark. */
struct str text_encoding_strip_bom(struct str bytes);

/* Checks that bytes are UTF-8 without a NUL, which UTF-16 has in every ASCII character. The error
 * has the line and the column, in characters. The caller prefixes the name of the file or
 * variable. */
enum err_code text_encoding_check(struct str bytes, struct err *e)
    __attribute__((warn_unused_result));

/* The same. Returns true after it has filled ret. */
bool text_encoding_find_fault(struct str bytes, struct text_fault *ret);

#endif
