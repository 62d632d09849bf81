/* Nested head: what a nested request (module_next.h) has received. Cache keys, sticky sessions and
 * address rules must see the client's headers there, whatever middleware has changed. */
#ifndef PROXY_REQUEST_MODULES_BASE_NESTED_HEAD_H
#define PROXY_REQUEST_MODULES_BASE_NESTED_HEAD_H

#include "script/script.h"

/* Moves the headers of head, which middleware has passed on, to *given, and gives it the client's.
 * The result borrows from client. outer has the trace. Returns false at the arena's limit. */
bool nested_head_build(struct arena *a, struct http_head *head, const struct http_head *client,
                       const struct script_exchange *outer, struct http_headers *given)
    __attribute__((warn_unused_result));

/* A further next() has a parsed URL. This gives back the bytes of the outer request's path and
 * query, if the module has not changed them. Returns false at the arena's limit. */
bool nested_head_restore_target(struct arena *a, struct http_head *head, struct str path,
                                struct str query) __attribute__((warn_unused_result));

#endif
