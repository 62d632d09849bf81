/* Resource input: merges what the path, the query and the body give for a resource. */
#ifndef CONTROL_ADMIN_RESOURCES_ADMIN_INPUT_H
#define CONTROL_ADMIN_RESOURCES_ADMIN_INPUT_H

#include "control/admin/admin_request.h"

/* Sets a field of body to value from the path or query, unless value is empty. Adds a problem if
 * the body has a different value. Renames the member to the field's canonical spelling in any
 * case. */
void admin_input_set(const struct admin_request *rq, json_t *body, const char *field,
                     struct str value, struct model_problems *problems);

/* Like admin_input_set(), for the namespace from in_path or the query. An empty namespace in the
 * body, as DGate 1's client sends it, means the default one and not the query's. */
void admin_input_set_ns(const struct admin_request *rq, json_t *body, struct str in_path,
                        struct model_problems *problems);

/* Returns a string field of body, or fallback if it is missing. Adds a problem if it has another
 * type, or if both are empty. */
struct str admin_input_string(const json_t *body, const char *field, struct str fallback,
                              struct model_problems *problems);

/* Returns false after responding if the parsed body has a number that the store cannot keep. */
bool admin_input_keeps_numbers(struct admin_request *rq) __attribute__((warn_unused_result));

/* Decodes body as a resource of rq's kind. If there are problems, including earlier ones, it
 * responds with them and returns NULL. Takes ownership of body and finishes problems. stored
 * supplies the hidden fields; it may be NULL. */
struct model_resource *admin_input_decode(struct admin_request *rq, json_t *body,
                                          const struct model_resource *stored,
                                          struct model_problems *problems)
    __attribute__((warn_unused_result));

/* Like admin_input_decode(), then submits the resource. */
void admin_input_put(struct admin_request *rq, json_t *body, struct model_problems *problems);

/* Deletes ref, or responds with the problems if there are any. Finishes problems. */
void admin_input_delete(struct admin_request *rq, const struct model_ref *ref,
                        struct model_problems *problems);

#endif
