#include "state/change/gaps/passed_headers.h"

#include "config/model/policies/identity_headers.h"
#include "core/codec/http/http_head.h"
#include "core/codec/json/json_access.h"
#include "state/change/gaps/gap_claims.h"
#include "state/change/gaps/gap_target.h"

static bool passes_identity(struct gap_check *c, struct guard_settings owner)
{
    const char *route = owner.route->name;
    json_t *names = identity_headers_of(owner, route != NULL);
    if (route != NULL)
        identity_headers_add_constant(owner, names);
    json_t *implied = identity_headers_implied(owner);
    for (size_t i = json_array_size(names); i-- > 0;) {
        const struct str name = json_text_str(json_array_get(names, i));
        if (json_text_has_name(implied, name) ||
            identity_headers_has_tag(owner.route, IDENTITY_HEADERS_CLAIM, name))
            (void)json_array_remove(names, i);
    }
    json_decref(implied);
    const char *name = gap_check_first_passed(c, names);
    const bool passes = name != NULL && gap_check_found_identity(c, name, c->route->ns, route);
    json_decref(names);
    return passes;
}

static bool has_malformed_tag(struct gap_check *c, const char *kind)
{
    for (size_t i = 0; i < c->route->tags.n; i++) {
        const char *tag = c->route->tags.v[i];
        if (strncmp(tag, kind, strlen(kind) - 1) == 0 &&
            !http_head_is_token(identity_headers_of_tag(tag, kind))) {
            return gap_check_found(
                c, "tags", "\"%s\" has no effect; name one header, as in %sRemote-User", tag, kind);
        }
    }
    return false;
}

bool passed_headers_identity(struct gap_check *c)
{
    struct route_target targets[2];
    if (gap_scope_is_changed(c->scope, c->index)) {
        if (has_malformed_tag(c, IDENTITY_HEADERS_DROP) ||
            has_malformed_tag(c, IDENTITY_HEADERS_CLAIM))
            return true;
        if (json_object_size(c->route->policies) > 0 && passes_identity(c, gap_check_namespace(c)))
            return true;
    }
    for (size_t i = 0; i < c->guards.n; i++) {
        const struct model_route *other = c->scope->v[c->guards.v[i]].model;
        if (gap_scope_terms(c->scope, c->guards.v[i]).has_identity &&
            passes_identity(c, (struct guard_settings){.route = other}) &&
            gap_target_shared(c->scope, other, c->route, targets) && !targets[0].is_folder)
            return true;
    }
    return (c->scope->v[c->index].inputs & ~(unsigned)GAP_SCOPE_DOMAINS) != 0 &&
           gap_claims_check(c);
}
