#include "programs/server/commands/silent_guards.h"

#include "config/model/modules/guard_modules.h"
#include "config/model/modules/module_file.h"
#include "core/base/log.h"
#include "core/codec/base64.h"
#include "core/codec/json/json_access.h"
#include "core/io/loop.h"
#include "programs/server/control/compile_pool.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

struct check {
    struct loop *loop;
    struct compile_pool *compilers;
    json_t *guards;                    /* by namespace, a set of names */
    const struct model_module *module; /* that is being compiled */
    bool ok;
};

static bool on_route(void *user, struct str key, struct str value)
{
    const struct check *c = user;
    struct err e = {0};
    struct model_resource *r = model_decode_stored(MODEL_ROUTE, store_value_json(value), &e);
    (void)key;
    for (size_t i = 0; r != NULL && i < guard_modules_count(&r->route); i++)
        json_put_bool(json_ensure_object(c->guards, r->route.ns), guard_modules_name(&r->route, i),
                      true);
    model_destroy(r);
    return true;
}

/* A module that no longer compiles keeps its code, of which nothing is known. */
static void on_compiled(void *user, json_t *compiled, struct model_problems *problems,
                        const struct err *error)
{
    struct check *c = user;
    const char *text = json_get_string(compiled, "withoutResult");
    (void)problems;
    if (text != NULL || error != NULL) {
        log_error("change", "module %s/%s %s%s", c->module->ns, module_file_label(c->module),
                  text != NULL ? "" : "cannot be checked: ", text != NULL ? text : error->msg);
        c->ok = false;
    }
    json_decref(compiled);
    loop_stop(c->loop);
}

static bool is_guard(const struct check *c, const struct model_module *m)
{
    const json_t *names = json_object_get(c->guards, m->ns);
    return json_object_get(names, m->name) != NULL || json_object_get(names, m->version_of) != NULL;
}

static bool on_module(void *user, struct str key, struct str value)
{
    struct check *c = user;
    struct err e = {0};
    struct buf source;
    struct model_resource *r = model_decode_stored(MODEL_MODULE, store_value_json(value), &e);
    (void)key;
    buf_init(&source, MODEL_SOURCE_MAX);
    if (r != NULL && is_guard(c, &r->module) &&
        base64_decode(&source, str_of(r->module.payload), NULL)) {
        c->module = &r->module;
        compile_pool_submit(c->compilers, c->module, buf_str(&source), on_compiled, c);
        loop_run(c->loop);
    }
    buf_finish(&source);
    model_destroy(r);
    return true;
}

bool silent_guards_check(struct loop *loop, struct store *store, struct compile_pool *compilers)
{
    struct store_read *read = NULL;
    struct err e = {0};
    struct check c = {loop, compilers, json_object(), .ok = true};
    enum err_code rc = store_read_begin(store, &read, &e);
    if (rc == ERR_OK) {
        stored_resource_each_of_kind(read, MODEL_ROUTE, on_route, &c);
        if (json_object_size(c.guards) > 0)
            stored_resource_each_of_kind(read, MODEL_MODULE, on_module, &c);
        rc = store_read_end(read, &e);
    }
    if (rc != ERR_OK)
        log_error("state", "%s", e.msg);
    json_decref(c.guards);
    return c.ok && rc == ERR_OK;
}
