#include "state/change/gaps/gap_check.h"

#include <stdarg.h>
#include <stdio.h>

#include "config/model/policies/identity_headers.h"
#include "config/model/policies/restrictions.h"
#include "config/model/routes/backends.h"
#include "config/model/routes/route_match.h"
#include "core/codec/json/json_access.h"

bool gap_check_found(struct gap_check *c, const char *field, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    (void)snprintf(c->field, sizeof(c->field), "%s", field);
    (void)vsnprintf(c->text, sizeof(c->text), fmt, args);
    va_end(args);
    c->other = (struct model_ref){0};
    return true;
}

bool gap_check_name_other(struct gap_check *c, const char *ns, const char *route)
{
    c->other = (struct model_ref){.kind = MODEL_ROUTE, .ns = str_of(ns), .name = str_of(route)};
    return true;
}

struct guard_settings gap_check_namespace(const struct gap_check *c)
{
    static const struct model_route plain;
    return (struct guard_settings){&plain, c->scope->ns};
}

bool gap_check_is_public(const struct model_route *route)
{
    return model_strings_has(&route->tags, "public") ||
           route_match_clients(route->match.when) != NULL;
}

bool gap_check_found_identity(struct gap_check *c, const char *header, const char *ns,
                              const char *route)
{
    return gap_check_found(c, "policies.auth",
                           "a client can send its own %s to the upstream, which trusts it from "
                           "%s %s%s%s; add the tag " IDENTITY_HEADERS_DROP "%s",
                           header, route != NULL ? "route" : "namespace", ns,
                           route != NULL ? "/" : "", route != NULL ? route : "", header) &&
           gap_check_name_other(c, ns, route);
}

bool gap_check_forwards(const struct gap_check *c)
{
    return backends_has_service(c->route) &&
           restrictions_responder(c->settings, POLICIES_RESPONDS_EARLY) == NULL &&
           restrictions_responder(c->settings, POLICIES_REJECTS) == NULL;
}

const char *gap_check_first_passed(const struct gap_check *c, const json_t *names)
{
    if (json_array_size(names) == 0 || c->route->modules.n > 0 || !gap_check_forwards(c))
        return NULL;
    json_each (name, names) {
        if (!identity_headers_is_dropped(c->settings, json_text_str(name)))
            return json_string_value(name);
    }
    return NULL;
}
