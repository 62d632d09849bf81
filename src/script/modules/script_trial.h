/* Trial load: runs the top-level code of one module in a new realm, without I/O, to find out
 * whether it can load. Code that reaches for I/O, state, secrets, the environment or another module
 * is inconclusive, and passes (js/runtime/trial.ts). */
#ifndef SCRIPT_MODULES_SCRIPT_TRIAL_H
#define SCRIPT_MODULES_SCRIPT_TRIAL_H

#include "script/script.h"

struct script_trial_options {
    struct script_limits limits;
    const struct script_bindings *bindings;
    const json_t *environment; /* array of the variable names that modules see; NULL: unknown */
    const struct model_strings *wasm_namespaces; /* as in struct script_host */
};

/* A series of trials with the same limits, bindings and wasm_namespaces. They share a VM, because
 * parsing the runtime library is most of a trial's cost. Zero it before the first. */
struct script_trial {
    struct loop *loop;
    struct script_vm *vm; /* NULL: the next trial creates one */
};

void script_trial_finish(struct script_trial *t); /* leaves it zeroed */

/* An export that looks like a handler, but does not run. */
struct script_trial_export {
    char *why;         /* the caller frees it; NULL: there is none */
    bool is_certain;   /* false: the author may have meant it so */
    bool is_undefined; /* the handler is exported, but has no value */
};

/* Returns ERR_OK if m loads or is inconclusive. Otherwise returns an error as
 * route_modules_create() does; ERR_INTERNAL says nothing about the module. Blocks the thread. */
enum err_code script_trial_run(struct script_trial *t, const struct script_trial_options *options,
                               const struct model_module *m, struct script_trial_export *ret,
                               struct err *e) __attribute__((warn_unused_result));

#endif
