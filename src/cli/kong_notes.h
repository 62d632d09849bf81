/* What an import from Kong has to say: what has no counterpart here, and what works in another way. Each is said once, however many
 * routes it concerns.
 */
#ifndef CLI_KONG_NOTES_H
#define CLI_KONG_NOTES_H

#include <jansson.h>
#include <stdbool.h>

#include "model/model.h"

/* Zeroed at first. */
struct kong_notes {
    json_t *lines;
    json_t *said;
    json_t *closed; /* names of the routes that are closed as a whole */
    size_t missing;
};

void kong_notes_finish(struct kong_notes *n);

/* where: "route orders: plugin cors". */
void kong_notes_missing(struct kong_notes *n, const char *where, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void kong_notes_differs(struct kong_notes *n, const char *where, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

void kong_notes_closed(struct kong_notes *n, const char *route);

/* Whether the server would accept a resource. Notes each problem as missing. */
bool kong_notes_check(struct kong_notes *n, const char *where, enum model_kind kind,
                      const json_t *resource) __attribute__((warn_unused_result));

#endif
