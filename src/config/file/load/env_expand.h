/* Environment variable expansion: the forms of Compose files, in configuration values. */
#ifndef CONFIG_FILE_LOAD_ENV_EXPAND_H
#define CONFIG_FILE_LOAD_ENV_EXPAND_H

#include "core/base/buf.h"
#include "core/base/err.h"

/* Returns the value of an environment variable, or NULL. is_required: it has no default. */
typedef const char *(*env_expand_lookup_fn)(void *user, const char *name, bool is_required);

/* Appends text to out with variables expanded: ${NAME}, ${NAME-default}, ${NAME?message} and
 * ${NAME+replacement}. With a colon before the sign, an empty variable counts as unset. A default or
 * replacement may have variables. $${ and $$( lose one $, and $NAME is text. Fails on any other ${,
 * on a required variable that is unset, or if the result exceeds out's maximum. */
enum err_code env_expand_text(struct str text, env_expand_lookup_fn lookup, void *user,
                              struct buf *out, struct err *e) __attribute__((warn_unused_result));

/* Returns true if text has a $(command) without the escape. */
bool env_expand_has_command(struct str text);

/* Returns true if env_expand_escape() changes text. */
bool env_expand_needs_escape(struct str text);

/* Appends text, escaped so that env_expand_text() restores it. Returns false if it exceeds out's
 * maximum. */
bool env_expand_escape(struct str text, struct buf *out) __attribute__((warn_unused_result));

#endif
