/* Trial load in dgate-runtime (script/modules/script_trial.h), for "check" and for a server's uploads.
 *
 * A server starts "dgate-runtime --trial-load" with a socket as descriptor 4, and sends frames as to
 * the compiler (script/compiler/compiler.h). The process enters a sandbox without network
 * access before it runs the first module.
 *   Request:  {"id": n, "config": as config_to_json(), "environment": ["NAME"], "module": {"name",
 *              "namespace", "cpu": nanoseconds, "compiled"}}
 *   Response: {"id": n, "ok": true, "problems": [{"file", "line", "column", "text"}]}
 * There is at most one problem. It has no line if that is unknown, and a file only in a bundle.
 * A module that loads may have the problem {"unusable": text} or {"doubtful": text}, as in its
 * compiled form. With a handler that is undefined, it also has "code": "undefined_handler". */
#ifndef PROGRAMS_RUNTIME_TRIAL_LOAD_H
#define PROGRAMS_RUNTIME_TRIAL_LOAD_H

#include "config/file/config.h"
#include "config/model/model.h"
#include "script/modules/script_trial.h"

/* Returns the problem of m's top-level code, or NULL if it has none. environment: see struct
 * script_trial_options. Exits the process if the code hangs (programs/runtime/hang_guard.h). */
json_t *trial_load_run(struct script_trial *trial, const struct config *c,
                       const json_t *environment, const struct model_module *m);

/* Serves requests until EOF. Returns the exit status of the process. */
int trial_load_serve(char **args);

#endif
