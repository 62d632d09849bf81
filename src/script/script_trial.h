/* Trial load: runs the top-level code of one module in a VM of its own, without I/O, to find out
 * whether it can load. Code that reaches for I/O, state, secrets, the environment or another module
 * is inconclusive, and passes (js/runtime/trial.ts). */
#ifndef SCRIPT_SCRIPT_TRIAL_H
#define SCRIPT_SCRIPT_TRIAL_H

#include "script/script.h"

struct script_trial_options {
    struct script_limits limits;
    const struct script_bindings *bindings;
    const json_t *environment; /* array of the variable names that modules see; NULL: unknown */
};

/* Returns ERR_OK if m loads or is inconclusive. Otherwise returns an error as
 * script_program_create() does; ERR_INTERNAL says nothing about the module. Blocks the thread.
 * *ret_unusable says why an export that looks like a handler cannot run, or is NULL. The caller
 * frees it. */
enum err_code script_trial_run(const struct script_trial_options *options,
                               const struct model_module *m, char **ret_unusable, struct err *e)
    __attribute__((warn_unused_result));

#endif
