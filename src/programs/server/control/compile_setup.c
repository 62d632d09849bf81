#include "programs/server/control/compile_setup.h"

struct compile_pool_options compile_setup_compilers(const struct config *c)
{
    const struct config_limits *l = &c->limits;
    return (struct compile_pool_options){
        .timeout_ms = (uint64_t)l->compile_timeout_ms,
        .timeout_key = "limits.compile_timeout_ms",
        .idle_ms = (uint64_t)l->compiler_idle_ms,
        .launch_fd = -1,
        .waiting_max = (uint32_t)l->changes_pending,
    };
}

struct compile_pool_options compile_setup_validators(const struct config *c)
{
    struct compile_pool_options options = compile_setup_compilers(c);
    options.timeout_ms = (uint64_t)c->limits.validate_timeout_ms;
    options.timeout_key = "limits.validate_timeout_ms";
    return options;
}

struct compile_pool_options compile_setup_trials(const struct config *c)
{
    struct compile_pool_options options = compile_setup_compilers(c);
    options.trial_config = c;
    return options;
}

void compile_setup_init(struct compile_setup *s, struct loop *loop, const struct config *c,
                        int launch_fd)
{
    struct compile_pool_options pool = compile_setup_compilers(c);
    pool.launch_fd = launch_fd;
    s->compilers = compile_pool_create(loop, &pool);
    pool = compile_setup_trials(c);
    s->trials = compile_pool_create(loop, &pool);
    pool = compile_setup_validators(c);
    pool.launch_fd = launch_fd;
    s->validators = compile_pool_create(loop, &pool);
}

void compile_setup_finish(struct compile_setup *s)
{
    compile_pool_destroy(s->compilers);
    compile_pool_destroy(s->trials);
    compile_pool_destroy(s->validators);
}

static void compile(void *user, const struct model_module *m, struct str source,
                    change_compiled_fn done, void *done_user)
{
    const struct compile_setup *s = user;
    compile_pool_submit(s->compilers, m, source, done, done_user);
}

static void validate(void *user, struct str ns, const char *label, const json_t *schema,
                     const json_t *documents, change_validated_fn done, void *done_user)
{
    const struct compile_setup *s = user;
    compile_pool_validate(s->validators, ns, label, schema, documents, done, done_user);
}

static void check_policy(void *user, struct str ns, const char *label, const json_t *section,
                         change_validated_fn done, void *done_user)
{
    const struct compile_setup *s = user;
    compile_pool_check_policy(s->validators, ns, label, section, done, done_user);
}

static void try_load(void *user, const struct model_module *m, change_validated_fn done,
                     void *done_user)
{
    const struct compile_setup *s = user;
    compile_pool_try_load(s->trials, m, done, done_user);
}

void compile_setup_attach(struct compile_setup *s, struct change_host *host)
{
    host->user = s;
    host->compile = compile;
    host->validate = validate;
    host->check_policy = check_policy;
    host->try_load = try_load;
}
