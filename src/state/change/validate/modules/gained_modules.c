#include "state/change/validate/modules/gained_modules.h"

#include <stdlib.h>
#include <string.h>

#include "config/model/modules/builtin_modules.h"
#include "config/model/modules/guard_modules.h"
#include "config/model/modules/module_middleware.h"
#include "config/model/modules/namespace_modules.h"
#include "config/model/policies/guard_settings.h"
#include "config/model/policies/restrictions.h"
#include "config/model/routes/backends.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "state/change/stored_resource.h"
#include "state/change/validate/modules/change_chain.h"
#include "state/change/validate/validation_cache.h"
#include "state/store/store.h"

#define GAP "local_modules"

/* Beside the bits of enum change_function. */
enum { UNKNOWN = 1 << 16 };

struct upgrade {
    struct store_read *read;
    struct model_resource *ns; /* of the last route; may be NULL */
    json_t *modules;           /* their bits, by namespace and name */
    bool ok;
};

static struct model_resource *read_stored(const struct upgrade *u, const struct model_ref *ref)
{
    struct str value;
    struct err e;
    return stored_resource_get(u->read, ref, &value)
               ? model_decode_stored(ref->kind, store_value_json(value), &e)
               : NULL;
}

/* Middleware has always run around every response. */
static unsigned describe(const struct model_module *m)
{
    struct change_module facts = {0};
    if (m == NULL || module_middleware_is_used(m))
        return 0;
    validation_cache_read_module(m->compiled, &facts);
    const unsigned bits = facts.knows_functions ? facts.functions : UNKNOWN;
    validation_cache_finish_module(&facts);
    return bits;
}

static unsigned bits_of(struct upgrade *u, const char *ns, const char *name)
{
    json_t *known = json_ensure_object(u->modules, ns);
    if (json_object_get(known, name) == NULL) {
        struct model_resource *r = read_stored(
            u, &(struct model_ref){.kind = MODEL_MODULE, .ns = str_of(ns), .name = str_of(name)});
        json_put_int(known, name,
                     describe(r != NULL ? &r->module : builtin_modules_find(str_of(name))));
        model_destroy(r);
    }
    return (unsigned)json_get_int(known, name);
}

static bool has_other_responder(struct upgrade *u, const struct model_route *all, size_t index)
{
    for (size_t i = 0; !backends_has_service(all) && i < all->modules.n; i++) {
        if (i != index && !guard_modules_has(all, all->modules.v[i]) &&
            (bits_of(u, all->ns, all->modules.v[i]) &
             (CHANGE_REQUEST_HANDLER | CHANGE_PROGRAM | UNKNOWN)) != 0)
            return true;
    }
    return false;
}

/* Returns the response that gains that module, or NULL. */
static const char *find_gain(struct upgrade *u, struct guard_settings s, size_t index)
{
    const struct model_route *all = s.route;
    const char *name = all->modules.v[index];
    const unsigned bits = bits_of(u, all->ns, name);
    const bool is_own = index >= all->namespace_module_count && !guard_modules_has(all, name);
    const bool is_layer = is_own && (bits & CHANGE_PROGRAM) != 0 && backends_has_service(all);
    const bool checks = is_own && (bits & (CHANGE_REQUEST_MODIFIER | UNKNOWN)) != 0 &&
                        !json_is_true(guard_settings_section(s, "respond.afterValidation"));
    const bool edits = (bits & CHANGE_RESPONSE_MODIFIER) != 0;
    if (json_is_object(guard_settings_section(s, "respond")) && (is_layer || checks || edits))
        return "respond";
    if (json_is_object(guard_settings_section(s, "redirect")) && (is_layer || checks || edits))
        return "redirect";
    if (edits && guard_settings_section(s, "static.root") != NULL)
        return "its folder";
    return edits && has_other_responder(u, all, index) ? "the response of its module" : NULL;
}

static void check_module(struct upgrade *u, struct guard_settings s, size_t index)
{
    const struct model_route *all = s.route;
    const char *name = all->modules.v[index];
    const char *response = restrictions_accepts(&all->tags, GAP) ? NULL : find_gain(u, s, index);
    if (response == NULL)
        return;
    log_error("change",
              "route %s/%s: after the upgrade, module %s also runs around %s; %s, or add the tag "
              "accept:" GAP " to route %s",
              all->ns, all->name, name, response,
              index < all->namespace_module_count
                  ? "list it in skipModules"
                  : "remove it from the route, as with module: false on its path",
              all->name);
    u->ok = false;
}

static void check_guards(struct upgrade *u, const struct model_route *all)
{
    const size_t n = all->modules.n;
    struct err e = {0};
    if (n < 2)
        return;
    struct model_resource **owned = mem_calloc(n, sizeof(owned[0]));
    const struct model_module **modules = mem_calloc(n, sizeof(modules[0]));
    for (size_t i = 0; i < n; i++) {
        const struct str name = str_of(all->modules.v[i]);
        owned[i] = read_stored(
            u, &(struct model_ref){.kind = MODEL_MODULE, .ns = str_of(all->ns), .name = name});
        modules[i] = owned[i] != NULL ? &owned[i]->module : builtin_modules_find(name);
    }
    if (change_chain_skips_guard(all, modules, &e)) {
        log_error("change", "route %s/%s: after the upgrade, its requests fail: %s", all->ns,
                  all->name, e.msg);
        u->ok = false;
    }
    for (size_t i = 0; i < n; i++)
        model_destroy(owned[i]);
    free(owned);
    free(modules);
}

/* The keys are sorted by namespace. */
static bool on_route(void *user, struct str key, struct str value)
{
    struct upgrade *u = user;
    struct err e;
    struct model_resource *r = model_decode_stored(MODEL_ROUTE, store_value_json(value), &e);
    (void)key;
    if (r == NULL)
        return true;
    if (u->ns == NULL || strcmp(u->ns->namespace.name, r->route.ns) != 0) {
        model_destroy(u->ns);
        u->ns = read_stored(
            u, &(struct model_ref){.kind = MODEL_NAMESPACE, .name = str_of(r->route.ns)});
    }
    const struct model_namespace *ns = u->ns != NULL ? &u->ns->namespace : NULL;
    struct model_route *all = namespace_modules_merge(ns, &r->route, true);
    for (size_t i = 0; i < all->modules.n; i++)
        check_module(u, (struct guard_settings){all, ns}, i);
    check_guards(u, all);
    namespace_modules_destroy(all);
    model_destroy(r);
    return true;
}

bool gained_modules_check_upgrade(struct store *store)
{
    struct upgrade u = {.modules = json_object(), .ok = true};
    struct err e = {0};
    enum err_code rc = store_read_begin(store, &u.read, &e);
    if (rc == ERR_OK) {
        stored_resource_each_of_kind(u.read, MODEL_ROUTE, on_route, &u);
        rc = store_read_end(u.read, &e);
    }
    if (rc != ERR_OK)
        log_error("state", "%s", e.msg);
    model_destroy(u.ns);
    json_decref(u.modules);
    return u.ok && rc == ERR_OK;
}
