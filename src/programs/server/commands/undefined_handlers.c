#include "programs/server/commands/undefined_handlers.h"

#include "config/model/modules/module_file.h"
#include "core/base/log.h"
#include "core/codec/json/json_access.h"
#include "core/io/loop.h"
#include "programs/server/control/compile_pool.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

struct check {
    struct loop *loop;
    struct compile_pool *trials;
    const struct model_module *module; /* that is being loaded */
    bool ok;
};

/* Other faults, and an inconclusive trial, are nothing new. */
static void on_loaded(void *user, const json_t *problems, const struct err *error)
{
    struct check *c = user;
    const json_t *problem = json_array_get(problems, 0);
    if (error == NULL && str_eq(json_text_member(problem, "code"), STR("undefined_handler"))) {
        log_error("change", "after the upgrade, module %s/%s %s; export a function or null",
                  c->module->ns, module_file_label(c->module), json_get_text(problem, "unusable"));
        c->ok = false;
    }
    loop_stop(c->loop);
}

static bool names_handler(struct str js)
{
    return str_contains(js, STR("Modifier")) || str_contains(js, STR("requestHandler")) ||
           str_contains(js, STR("fetchUpstream"));
}

static bool on_module(void *user, struct str key, struct str value)
{
    struct check *c = user;
    struct err e = {0};
    struct model_resource *r = model_decode_stored(MODEL_MODULE, store_value_json(value), &e);
    (void)key;
    if (r != NULL && names_handler(json_text_member(r->module.compiled, "js"))) {
        c->module = &r->module;
        compile_pool_try_load(c->trials, c->module, on_loaded, c);
        loop_run(c->loop);
    }
    model_destroy(r);
    return true;
}

bool undefined_handlers_check(struct loop *loop, struct store *store, struct compile_pool *trials)
{
    struct store_read *read = NULL;
    struct err e = {0};
    struct check c = {loop, trials, .ok = true};
    enum err_code rc = store_read_begin(store, &read, &e);
    if (rc == ERR_OK) {
        stored_resource_each_of_kind(read, MODEL_MODULE, on_module, &c);
        rc = store_read_end(read, &e);
    }
    if (rc != ERR_OK)
        log_error("state", "%s", e.msg);
    return c.ok && rc == ERR_OK;
}
