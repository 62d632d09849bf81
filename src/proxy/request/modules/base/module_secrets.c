#include "proxy/request/modules/base/module_secrets.h"

#include "core/codec/json/json_access.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/modules/base/handler_cache.h"
#include "proxy/request/proxy_error.h"

enum { STORED_MAX = 1024 * 1024 };

static bool exists(const struct proxy_request *r, const char *name)
{
    const struct proxy_options *o = &r->proxy->options;
    const struct model_ref ref = {
        .kind = MODEL_SECRET, .ns = str_of(r->route->model->ns), .name = str_of(name)};
    struct buf stored;
    buf_init(&stored, STORED_MAX);
    const bool found =
        o->read_resource != NULL && o->read_resource(o->store_user, &ref, &stored) == ERR_OK;
    buf_finish(&stored);
    return found;
}

static enum proxy_action reject(struct proxy_request *r, const char *name)
{
    struct proxy_failure f = {.code = PROXY_CODE_SECRET_UNAVAILABLE,
                              .message = "a secret is unavailable",
                              .skip_error_handler = true};
    if (!arena_printf(&r->down->arena, &f.detail, "the declared secret %s has no value", name))
        return proxy_error_out_of_memory(r);
    return proxy_error_fail(r, &f);
}

/* Each name has the revision of the namespace's secrets at which it last existed. */
enum proxy_action module_secrets_check_declared(struct proxy_request *r)
{
    json_t *names = json_object_get(r->proxy->options.declared_secrets, r->route->model->ns);
    const json_int_t revision = names != NULL ? (json_int_t)handler_cache_revision(r) : 0;
    json_each_member (name, seen, names) {
        if (json_is_integer(seen) && json_integer_value(seen) == revision)
            continue;
        if (!exists(r, name))
            return reject(r, name);
        (void)json_object_iter_set_new(names, json_object_key_to_iter(name),
                                       json_integer(revision));
    }
    return PROXY_NEXT;
}
