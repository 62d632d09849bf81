/* Site values: puts what a user wrote for a guessed key into the lines of its example
 * (config/file/sites/site_examples.h). It never repeats a credential. */
#ifndef CONFIG_FILE_SITES_SITE_VALUES_H
#define CONFIG_FILE_SITES_SITE_VALUES_H

#include <jansson.h>

#include "core/base/str.h"

/* Returns a copy of lines, in which the settings that takes names have the guess's values. A plain
 * value goes to the first of them, unless key names another. *is_whole says whether the copy has all
 * of value. takes may be NULL. The caller frees the result. */
char *site_values_fill(const char *lines, const char *takes, struct str key, json_t *value,
                       bool *is_whole) __attribute__((warn_unused_result));

#endif
