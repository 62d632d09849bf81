/* Expiry parser: accepts a time ("2027-01-31T12:00:00Z"), a date ("2027-01-31", midnight UTC), or a
 * duration from now ("90d", "12h"). */
#ifndef CONFIG_MODEL_FIELDS_EXPIRY_H
#define CONFIG_MODEL_FIELDS_EXPIRY_H

#include "core/base/err.h"
#include "core/base/str.h"

/* Parses text into Unix milliseconds. Durations count from now_ms. */
bool expiry_read(struct str text, int64_t now_ms, int64_t *ret) __attribute__((warn_unused_result));

/* Validates the syntax. */
enum err_code expiry_check(struct str text, struct err *e);

#endif
