#include "control/admin/diagnose/route_targets.h"

#include "config/model/policies/guard_settings.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"

enum { ALL_PERCENT = 100 };

/* A policy's values may be hidden from the caller, so only its name is given. */
static void add_policy(json_t *targets, struct guard_settings s, const char *name)
{
    const bool is_inherited = json_object_get(s.route->policies, name) == NULL;
    json_push(targets, json_pack("{s:s, s:b}", "policy", name, "inherited", (int)is_inherited));
}

/* Returns true if no request gets further. */
static bool add_fixed_responses(json_t *targets, struct guard_settings s)
{
    const json_t *redirect = guard_settings_section(s, "redirect");
    const json_t *respond = guard_settings_section(s, "respond");
    if (redirect != NULL) {
        add_policy(targets, s, "redirect");
        /* Any other redirect passes the requests that have its scheme and host. */
        if (json_object_get(redirect, "to") != NULL || json_object_get(redirect, "path") != NULL)
            return true;
    }
    if (respond == NULL)
        return false;
    const json_int_t status = json_get_int(respond, "status");
    json_push(targets, json_pack("{s:I}", "status", status != 0 ? status : 200));
    return json_object_get(respond, "unless") == NULL;
}

static void add_modules(json_t *targets, const json_t *holder)
{
    json_each (module, json_object_get(holder, "modules")) {
        json_t *name = json_is_string(module) ? module : json_object_get(module, "name");
        json_push(targets, json_pack("{s:O*}", "module", name));
    }
}

static void add_services(json_t *targets, const json_t *route, struct guard_settings s)
{
    const json_t *split = guard_settings_section(s, "split");
    const double percent = json_number_value(json_object_get(split, "share"));
    if (split != NULL) {
        json_push(targets, json_pack("{s:O*, s:f}", "service", json_object_get(split, "service"),
                                     "percent", percent));
    }
    if (percent >= ALL_PERCENT)
        return;
    if (json_text_member(route, "service").len > 0)
        json_push(targets, json_pack("{s:O}", "service", json_object_get(route, "service")));
    json_each (b, json_object_get(route, "backends")) {
        json_push(targets, json_pack("{s:O*, s:O*, s:O*}", "service", json_object_get(b, "service"),
                                     "status", json_object_get(b, "status"), "weight",
                                     json_object_get(b, "weight")));
    }
}

json_t *route_targets_of(const json_t *route, const json_t *namespace)
{
    static const char *const responders[] = {"llm", "mcp"};
    const struct model_route own = {.policies = json_object_get(route, "policies")};
    const struct model_namespace declared = {.policies = json_object_get(namespace, "policies")};
    const struct guard_settings s = {&own, &declared};
    json_t *targets = json_array();
    if (add_fixed_responses(targets, s))
        return targets;
    add_modules(targets, route);
    if (json_object_get(guard_settings_section(s, "static"), "root") != NULL)
        add_policy(targets, s, "static");
    for (size_t i = 0; i < ARRAY_LEN(responders); i++) {
        if (guard_settings_section(s, responders[i]) != NULL)
            add_policy(targets, s, responders[i]);
    }
    add_services(targets, route, s);
    if (json_array_size(targets) == 0)
        add_modules(targets, namespace);
    return targets;
}
