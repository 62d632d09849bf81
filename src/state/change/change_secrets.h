/* Stored secrets: decides which values encryption at rest covers, and keeps them out of messages. */
#ifndef STATE_CHANGE_CHANGE_SECRETS_H
#define STATE_CHANGE_CHANGE_SECRETS_H

#include <jansson.h>

#include "config/model/model.h"

struct change_part;
struct change_result;

/* Returns true if the resource, in its stored form, has a field that responses redact. With NULL,
 * returns true if the kind can have one. */
bool change_secrets_has_redacted(enum model_kind kind, const json_t *resource);

/* Returns true for a caller's password hash. If document is NULL: if it may be one. */
bool change_secrets_in_document(const struct model_ref *ref, const json_t *document);

/* Returns true if it has such a field, or a hidden one. */
bool change_secrets_in_resource(enum model_kind kind, const json_t *resource);

/* A store_secret_fn (state/store/store.h). */
bool change_secrets_in_value(struct str key, struct str text);

/* Masks the marked strings of the parts (hidden_fields.h) in the problems and warnings. */
void change_secrets_mask(const struct change_part *parts, size_t n, struct change_result *result);

#endif
