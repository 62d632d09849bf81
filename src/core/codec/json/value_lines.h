/* Line number index of a parsed document, keyed by paths such as
 * "proxy.init_resources.routes[0].name". */
#ifndef CORE_CODEC_JSON_VALUE_LINES_H
#define CORE_CODEC_JSON_VALUE_LINES_H

#include "core/base/err.h"
#include "core/base/str.h"

struct value_lines;

/* Called for every scalar value (not for keys) before its type is resolved. To replace the text,
 * set *ret (initially NULL) to a malloc()ed string; the parser frees it. Return false with e set to
 * abort the parse. */
typedef bool (*value_scalar_fn)(void *user, const char *path, int line, struct str text, char **ret,
                                struct err *e);

struct value_lines *value_lines_create(void);
void value_lines_destroy(struct value_lines *lines); /* lines may be NULL */

/* Records the line on which the value or key at path begins. For duplicates, the first line
 * wins. */
void value_lines_add(struct value_lines *lines, struct str path, int line);

/* Must be called after the last value_lines_add(). */
void value_lines_sort(struct value_lines *lines);

/* Returns the line of path, or 0 if unknown. Ignores case and underscores, because keys have
 * several spellings; the exact one is preferred. */
int value_lines_get(const struct value_lines *lines, const char *path);

#endif
