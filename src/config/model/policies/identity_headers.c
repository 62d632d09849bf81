#include "config/model/policies/identity_headers.h"

#include "config/model/policies/policies.h"
#include "config/model/policies/policies_variables.h"
#include "config/model/policies/restrictions.h"
#include "config/model/routes/backends.h"
#include "core/codec/json/json_access.h"

struct str identity_headers_of_tag(const char *tag, const char *kind)
{
    const size_t len = strlen(kind);
    return strncmp(tag, kind, len) == 0 ? str_of(tag + len) : STR("");
}

bool identity_headers_has_tag(const struct model_route *route, const char *kind, struct str name)
{
    for (size_t i = 0; i < route->tags.n; i++) {
        if (str_eq_nocase(identity_headers_of_tag(route->tags.v[i], kind), name))
            return true;
    }
    return false;
}

bool identity_headers_has_claim(const struct model_route *route)
{
    for (size_t i = 0; i < route->tags.n; i++) {
        if (identity_headers_of_tag(route->tags.v[i], IDENTITY_HEADERS_CLAIM).len > 0)
            return true;
    }
    return false;
}

static json_t *value_of(struct guard_settings s, const char *path)
{
    return json_text_unconst(guard_settings_section(s, path));
}

bool identity_headers_has_caller(struct str template)
{
    return policies_variables_has(template, VARIABLE_IDENTITY);
}

static void add_from_caller(json_t *templates, json_t *names)
{
    json_each_member (name, template, templates) {
        if (identity_headers_has_caller(json_text_str(template)))
            json_push(names, json_string(name));
    }
}

json_t *identity_headers_of(struct guard_settings s, bool with_set)
{
    json_t *names = json_array();
    for (const struct policies_field *const *f = guard_settings_rows(); *f != NULL; f++) {
        json_t *value = (*f)->guard == POLICIES_IDENTITY ? value_of(s, (*f)->path) : NULL;
        if (json_is_string(value))
            json_push_shared(names, value);
        (void)json_array_extend(names, value);
        json_each_member (name, member, value) {
            json_push(names, json_string(name));
        }
    }
    if (with_set) {
        add_from_caller(value_of(s, "headers.request.set"), names);
        add_from_caller(value_of(s, "headers.request.add"), names);
    }
    return names;
}

json_t *identity_headers_implied(struct guard_settings s)
{
    json_t *names = identity_headers_of(s, true);
    for (size_t i = 0; i < backends_count(s.route); i++) {
        const json_t *policies = backends_at(s.route, i).policies;
        add_from_caller(policies_value_at(policies, "headers.request.set"), names);
        add_from_caller(policies_value_at(policies, "headers.request.add"), names);
    }
    for (size_t i = json_array_size(names); i-- > 0;) {
        if (str_has_item(STR("Authorization, Cookie"), json_text_str(json_array_get(names, i))))
            (void)json_array_remove(names, i);
    }
    return names;
}

static bool suggests_identity(struct str name)
{
    return str_has_item(
               STR("admin, authenticated, email, group, groups, role, roles, user, username"),
               str_skip(name, str_after_last(name, '-'))) ||
           str_ends_nocase(name, STR("user-id"));
}

void identity_headers_add_constant(struct guard_settings s, json_t *names)
{
    json_t *set = value_of(s, "headers.request.set");
    json_each_member (name, value, set) {
        if (suggests_identity(str_of(name)) && restrictions_any(s))
            json_push(names, json_string(name));
    }
}

bool identity_headers_is_dropped(struct guard_settings s, struct str name)
{
    const json_t *secrets = value_of(s, "headers.request.secrets");
    json_t *own = identity_headers_of(s, false);
    bool is_dropped = json_text_has_name(own, name) ||
                      json_text_has_name(value_of(s, "headers.request.set"), name) ||
                      json_text_has_name(value_of(s, "headers.request.remove"), name);
    json_decref(own);
    json_each (secret, secrets)
        is_dropped |= str_eq_nocase(json_text_member(secret, "name"), name);
    return is_dropped || identity_headers_has_tag(s.route, IDENTITY_HEADERS_DROP, name);
}
