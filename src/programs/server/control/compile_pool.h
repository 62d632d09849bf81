/* Compiler process manager, in the control process: starts a compiler on demand, stops it when
 * idle, and kills it when a job exceeds its time or memory limit. Modules, their trial loads and
 * JSON Schema use separate pools, so that none blocks another. The queue is round-robin across namespaces. */
#ifndef PROGRAMS_SERVER_CONTROL_COMPILE_POOL_H
#define PROGRAMS_SERVER_CONTROL_COMPILE_POOL_H

#include "state/change/pipeline/change.h"

struct compile_pool;
struct config;
struct loop;

struct compile_pool_options {
    /* Per job (core/io/work_limit.h). The first job's time includes loading the compiler. */
    uint64_t timeout_ms;
    const char *timeout_key; /* configuration key of the timeout, for messages */
    uint64_t idle_ms;
    int launch_fd; /* inherited by the compiler as LAUNCH_FD_SETTINGS */
    uint32_t waiting_max;
    /* If set, the process is dgate-runtime and serves only compile_pool_try_load(). Borrowed. */
    const struct config *trial_config;
};

struct compile_pool *compile_pool_create(struct loop *loop,
                                         const struct compile_pool_options *options);

/* Fails the pending jobs and kills the process. */
void compile_pool_destroy(struct compile_pool *p);

/* Compiles a module. done is as in state/change/pipeline/change.h, and is never called
 * synchronously. */
void compile_pool_submit(struct compile_pool *p, const struct model_module *m, struct str source,
                         change_compiled_fn done, void *user);

/* Validates documents against a schema. done is never called synchronously. */
void compile_pool_validate(struct compile_pool *p, struct str ns, const char *label,
                           const json_t *schema, const json_t *documents, change_validated_fn done,
                           void *user);

/* Checks the schemas of a policy section. done is never called synchronously. */
void compile_pool_check_policy(struct compile_pool *p, struct str ns, const char *label,
                               const json_t *section, change_validated_fn done, void *user);

/* Runs a module's top-level code (programs/runtime/trial_load.h). done is never called
 * synchronously. */
void compile_pool_try_load(struct compile_pool *p, const struct model_module *m,
                           change_validated_fn done, void *user);

#endif
