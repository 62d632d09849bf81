/* Server mode: dgate-server starts dgate-runtime for module-run and module-check, and names the
 * directory with the modules in DGATE_SANDBOX_DIR. The process is then sandboxed like a worker.
 * For module-run, DGATE_SANDBOX_NAMESPACE names the namespace. */
#ifndef PROGRAMS_RUNTIME_SERVER_MODE_H
#define PROGRAMS_RUNTIME_SERVER_MODE_H

#include "config/file/config.h"
#include "core/base/buf.h"
#include "core/base/err.h"

struct model_ref;

bool server_mode_is_on(void);

/* In server mode, starts the compiler processes and enters the sandbox. Call it before the first
 * compiler client or thread. After an error the caller must exit. */
enum err_code server_mode_enter(const struct config *c, struct err *e)
    __attribute__((warn_unused_result));

/* For proxy_options.read_resource in a run on a stored route. It queries the server through
 * standard input (control/admin/ops/admin_workbench_lookup.h), and blocks until the response. */
enum err_code server_mode_read_resource(void *user, const struct model_ref *ref, struct buf *out);

/* Returns the namespace of the modules: that of module-run, or else "default". */
const char *server_mode_namespace(void);

/* Returns true for module-run, which can read the server's documents. */
bool server_mode_has_documents(void);

/* Sends a query for documents in the same way, and takes ownership of it. Returns the result, or
 * NULL with e filled. */
json_t *server_mode_read_documents(json_t *query, struct err *e)
    __attribute__((warn_unused_result));

/* For module-run, logs once that the modules do not get the stored key-value data. */
void server_mode_note_empty_storage(void);

/* In server mode, logs that the module does not get this stored secret. NULL: all, as in env. */
void server_mode_note_withheld(const char *secret);

#endif
