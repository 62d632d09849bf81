/* Scheduled call: one call of a module's scheduled(), or of a DNS provider's function, in a
 * program of its own. The call ends when its promise and those passed to ctx.waitUntil() have settled, within the module's limits. */
#ifndef SCRIPT_RUNS_SCRIPT_SCHEDULED_H
#define SCRIPT_RUNS_SCRIPT_SCHEDULED_H

#include "script/script.h"

struct script_scheduled;

/* All is borrowed for script_scheduled_start() only. */
struct script_scheduled_call {
    const struct model_module *const *modules; /* the scheduled one, then all that it imports */
    size_t count;
    struct str id; /* the request ID of its log lines */
    struct str cron;
    int64_t time_ms;
    /* For a DNS provider, instead of cron and time_ms: */
    struct str function;   /* "present", "propagated" or "cleanup" */
    const json_t *options; /* may be NULL */
    json_t *record;
};

/* Called once, from the loop. error is NULL on success, and lives as long as the call. */
typedef void (*script_scheduled_done_fn)(void *user, const char *error);

/* Returns the route_modules_fingerprint() of the call's program, or 0 if it cannot have one. */
uint64_t script_scheduled_fingerprint(const struct script_scheduled_call *call);

/* Starts the call. Must not be called while JavaScript runs. */
struct script_scheduled *script_scheduled_start(struct script_vm *vm,
                                                const struct script_scheduled_call *call,
                                                script_scheduled_done_fn done, void *user);

/* Returns the result of a DNS provider's function, or NULL. s may be NULL. */
const char *script_scheduled_result(const struct script_scheduled *s);

/* Logs the error of a run as a line of its module. function is as in the call. */
void script_scheduled_log_error(const struct script_vm *vm, struct str ns, struct str module,
                                struct str function, struct str id, struct str text);

/* Frees s, and cancels its work if there is any. Safe inside done. Accepts NULL. */
void script_scheduled_destroy(struct script_scheduled *s);

/* Returns a route for a program that serves none: it has only a namespace, and an empty name. The
 * caller destroys it. Returns NULL and fills e if ns is invalid. */
struct model_resource *script_scheduled_make_route(const char *ns, struct err *e);

#endif
