/* Exact numbers: finds the numbers of a JSON text that parsing and writing would alter. */
#ifndef CORE_CODEC_JSON_JSON_EXACT_H
#define CORE_CODEC_JSON_JSON_EXACT_H

#include <jansson.h>

#include "core/base/err.h"
#include "core/base/str.h"
#include "core/codec/text_fault.h"

/* Fails at the first number with a fraction or an exponent whose significant digits json_text_write()
 * would not keep ("line 3 column 7: ..."). json_text_parse() must have accepted text. */
enum err_code json_exact_check(struct str text, struct err *e) __attribute__((warn_unused_result));

/* json_text_parse(), followed by that check. */
json_t *json_exact_parse(struct str text, struct err *e) __attribute__((warn_unused_result));

/* Returns true if json_exact_parse() rejects text, after it has filled ret. */
bool json_exact_find_fault(struct str text, struct text_fault *ret);

/* Returns true if value, written as JSON, has the significant digits of a decimal number. */
bool json_exact_keeps(struct str number, const json_t *value);

#endif
