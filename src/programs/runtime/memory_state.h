/* In-memory state: collections, documents, secrets and key-value storage for modules that run
 * without a server. Data is decoded and validated as in the admin API, and lost on exit. The only
 * namespace is server_mode_namespace(). For module-run, it holds the changes to the server's collections and documents, with null for a deleted one. */
#ifndef PROGRAMS_RUNTIME_MEMORY_STATE_H
#define PROGRAMS_RUNTIME_MEMORY_STATE_H

#include <jansson.h>

#include "programs/runtime/memory_schema.h"
#include "programs/runtime/memory_storage.h"
#include "script/script.h"
#include "script/vm/script_clock.h"

struct memory_state {
    json_t *collections;       /* by name, in API format */
    json_t *documents;         /* by collection, then by id */
    json_t *secrets;           /* secret data by name */
    uint64_t secrets_revision; /* rises when they change */
    struct memory_storage storage;
    const struct script_clock *clock; /* supplies the time while it is stopped; NULL: real time */
    struct memory_schema schema;      /* no validator until the owner sets one */
    size_t document_max;              /* maximum size of a document's data as JSON */
};

void memory_state_init(struct memory_state *s, size_t document_max,
                       const struct kv_store_options *storage);
void memory_state_finish(struct memory_state *s);
void memory_state_clear(struct memory_state *s);

/* Sets the value that getSecret(name) returns. Returns false and fills e if the admin API would
 * reject it. */
bool memory_state_put_secret(struct memory_state *s, struct str name, struct str data,
                             struct err *e) __attribute__((warn_unused_result));

/* Executes a state request and appends its result. Returns false and fills e on error. */
bool memory_state_execute(struct memory_state *s, const struct script_state_request *request,
                          struct buf *out, struct err *e) __attribute__((warn_unused_result));

/* Like memory_state_execute(), for script_host.state: calls done before returning. */
void memory_state_request(struct memory_state *s, const struct script_state_request *request,
                          script_state_done done, void *user);

#endif
