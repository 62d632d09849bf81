#include "state/change/gaps/stored_mistakes.h"

#include "config/routing/guard_claim.h"
#include "config/routing/path_pattern.h"
#include "core/base/log.h"
#include "state/change/gaps/guard_gaps.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

static void report(const struct model_ref *ref, const char *field, const char *text)
{
    char label[MODEL_LABEL_SIZE];
    model_ref_label(ref, label);
    log_error("change", "%s: after the upgrade, its requests fail: %s: %s", label, field, text);
}

/* Such a path is not served, so a wider route would get its requests, without its guards. */
static bool has_invalid_path(const struct model_route *route, struct err *e)
{
    for (size_t i = 0; i < route->paths.n; i++) {
        struct path_pattern *p = NULL;
        if (path_pattern_create(str_of(route->paths.v[i]), &p, e) != ERR_OK)
            return true;
        path_pattern_unref(p);
    }
    return false;
}

bool stored_mistakes_check_routes(struct gap_scope *s)
{
    bool has_none = true;
    for (size_t i = 0; i < s->n; i++) {
        const struct model_route *route = s->v[i].model;
        const struct model_ref ref = {
            .kind = MODEL_ROUTE, .ns = str_of(route->ns), .name = str_of(route->name)};
        struct known_mistake m;
        struct err e;
        if (has_invalid_path(route, &e))
            report(&ref, "paths", e.msg);
        else if (!guard_claim_is_provided(route) && guard_gaps_find_mistake(s, route, &m))
            report(&ref, m.field, m.text);
        else
            continue;
        has_none = false;
    }
    return has_none;
}

static bool on_resource(void *user, struct str key, struct str value)
{
    bool *has_none = user;
    struct model_ref ref;
    struct known_mistake m;
    struct err e;
    struct model_resource *r = model_key_parse(key, &ref)
                                   ? model_decode_stored(ref.kind, store_value_json(value), &e)
                                   : NULL;
    if (r != NULL && known_mistakes_of_resource(r, &m)) {
        report(&ref, m.field, m.text);
        *has_none = false;
    }
    model_destroy(r);
    return true;
}

bool stored_mistakes_check_others(struct store_read *read)
{
    bool has_none = true;
    stored_resource_each_of_kind(read, MODEL_NAMESPACE, on_resource, &has_none);
    stored_resource_each_of_kind(read, MODEL_SERVICE, on_resource, &has_none);
    return has_none;
}
