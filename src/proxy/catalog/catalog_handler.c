#include "proxy/catalog/catalog_handler.h"

#include <stdlib.h>

#include "core/base/container.h"
#include "core/base/hash.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "proxy/catalog/catalog_lookup.h"
#include "script/modules/script_reload.h"

enum { DOUBLINGS_MAX = 6, OPTIONS_MAX = 1024 * 1024 };

void catalog_handler_init(struct catalog_handler *h, enum script_function function,
                          const json_t *section)
{
    *h = (struct catalog_handler){.function = function,
                                  .module = json_text_member(section, "name"),
                                  .options = json_object_get(section, "options")};
}

void catalog_handler_finish(struct catalog_handler *h)
{
    struct route_modules *program = h->program;
    ilist_remove(&h->node);
    free(h->ns);
    free(h->link_error);
    h->ns = NULL;
    h->link_error = NULL;
    h->program = NULL;
    h->identity = 0;
    h->start_retries = 0;
    route_modules_unref(program);
}

void catalog_handler_unlink(struct ilist *handlers, struct str ns, struct str module)
{
    ilist_for_each_safe (n, next, handlers) {
        struct catalog_handler *h = container_of(n, struct catalog_handler, node);
        if ((module.len == 0 || str_eq(module, h->module)) &&
            (ns.len == 0 || str_eq(ns, str_of(h->ns))))
            catalog_handler_finish(h);
    }
}

/* Drops a failed start after a pause, which doubles each time. */
static void retry_failed_start(struct catalog_handler *h)
{
    const uint32_t retries = h->start_retries;
    const uint64_t failed_ns =
        h->program != NULL ? script_start_failed_ns(h->program) : h->link_failed_ns;
    if (now_mono_ns() - failed_ns < (uint64_t)NS_PER_S << retries)
        return;
    catalog_handler_finish(h);
    h->start_retries = retries < DOUBLINGS_MAX ? retries + 1 : retries;
}

static uint64_t identity_of(const struct catalog_handler *h, const char *ns,
                            const struct model_module *module)
{
    static struct hash_key key;
    if (key.k0 == 0)
        key = hash_make_key();
    struct buf options;
    buf_init(&options, OPTIONS_MAX);
    const bool is_complete = h->options == NULL || json_text_write(&options, h->options);
    const struct str code = module->payload != NULL ? str_of(module->payload)
                                                    : json_text_member(module->compiled, "js");
    const struct str parts[] = {str_of(ns), h->module, code, buf_str(&options)};
    const uint64_t hash = hash_keyed_parts(&key, (uint8_t)h->function, parts, ARRAY_LEN(parts));
    buf_finish(&options);
    return is_complete ? hash : 0;
}

/* Creates or reloads the program. The route may also list the module, with other options. */
static struct route_modules *load(struct catalog_handler *h, struct script_vm *vm,
                                  const struct model_route *route,
                                  const struct model_module *stored, struct err *e)
{
    struct model_route plain = *route;
    struct model_module module = *stored;
    const struct model_module *list = &module;
    plain.module_options = NULL;
    module.compiled = json_copy(stored->compiled);
    json_put_str(module.compiled, "handler", script_function_name(h->function));
    if (h->options != NULL)
        json_put_shared(module.compiled, "options", h->options);
    struct route_modules *program =
        h->program != NULL ? script_reload_step(&h->program, &plain, &list, 1) : NULL;
    if (program == NULL && route_modules_create(vm, &plain, &list, 1, &h->program, e) == ERR_OK) {
        program = h->program;
        h->fingerprint = route_modules_fingerprint(&plain, &list, 1);
        h->identity = identity_of(h, route->ns, stored);
    }
    json_decref(module.compiled);
    return program;
}

struct route_modules *catalog_handler_link(struct catalog_handler *h, struct catalog *c,
                                           const struct model_route *route, struct err *e)
{
    if (h->program != NULL ? script_start_error(h->program) != NULL : h->link_error != NULL)
        retry_failed_start(h);
    if (h->program != NULL && !script_reload_is_needed(h->program))
        return h->program;
    if (h->link_error != NULL) {
        *e = *h->link_error;
        return NULL;
    }
    const struct model_module *module = catalog_lookup_module(c, str_of(route->ns), h->module);
    struct route_modules *program =
        module != NULL ? load(h, catalog_lookup_vm(c), route, module, e) : NULL;
    if (module == NULL)
        (void)err_set(e, ERR_NOT_FOUND, "module %.*s does not exist", STR_ARG(h->module));
    if (h->ns == NULL) {
        h->ns = mem_strdup(route->ns);
        ilist_push(catalog_lookup_handlers(c), &h->node);
    }
    if (program == NULL) {
        log_error("proxy", "route %s/%s: %s", route->ns, route->name, e->msg);
        h->link_error = mem_alloc(sizeof(*h->link_error));
        *h->link_error = *e;
        h->link_failed_ns = now_mono_ns();
    }
    return program;
}
