#include "config/routing/unknown_variables.h"

#include <stdio.h>
#include <string.h>

#include "config/model/policies/policies.h"
#include "config/model/policies/policies_variables.h"
#include "config/model/routes/backends.h"
#include "config/routing/path_pattern.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"

struct search {
    const struct model_route *route; /* may be NULL */
    char base[32];                   /* the path of the policies */
    bool is_header;
    struct known_mistake *found;
};

static bool has_parameter(const struct model_route *route, struct str name)
{
    bool found = false;
    for (size_t i = 0; route != NULL && i < route->paths.n && !found; i++) {
        struct path_pattern *p = NULL;
        size_t n = 0;
        if (path_pattern_create(str_of(route->paths.v[i]), &p, NULL) != ERR_OK)
            continue;
        const struct path_pattern_part *parts = path_pattern_parts(p, &n);
        for (size_t k = 0; k < n && !found; k++)
            found = parts[k].kind != PATH_PATTERN_LITERAL && str_eq(parts[k].name, name);
        path_pattern_unref(p);
    }
    return found;
}

#define KEEPS_URL                                                                                  \
    "omit it: redirect.scheme, host and prefix and rewrite.prefix keep the rest of the URL"
#define IS_FORWARDED                                                                               \
    "omit it: upstreams get X-Forwarded-For, X-Forwarded-Host and X-Forwarded-Proto"

/* Returns what replaces a variable of nginx, or NULL. Other names, such as OData's $filter, are text. */
static const char *advice_for(struct str name, bool is_header)
{
    static const struct {
        const char *name; /* a final "_" matches any rest */
        const char *in_url;
        const char *in_header; /* NULL: the same */
    } rows[] = {
        {"remote_addr", "write {client}", NULL},
        {"remote_user", "write {caller}", NULL},
        {"uri", "write {request.path}", NULL},
        {"request_uri", KEEPS_URL, "write {request.uri}"},
        {"args", KEEPS_URL, "write {request.query}"},
        {"is_args", KEEPS_URL, "use a module"},
        {"query_string", KEEPS_URL, "write {request.query}"},
        {"host", KEEPS_URL, IS_FORWARDED},
        {"http_host", KEEPS_URL, IS_FORWARDED},
        {"server_name", KEEPS_URL, IS_FORWARDED},
        {"server_port", KEEPS_URL, "write the port"},
        {"scheme", KEEPS_URL, IS_FORWARDED},
        {"proxy_add_x_forwarded_for", IS_FORWARDED, NULL},
        {"ssl_client_", "write {clientCert.subject} or another clientCert variable", NULL},
        {"request_id", "write {request.id}", "omit it: upstreams get X-Request-Id"},
        {"http_", "write {request.header.NAME}", NULL},
        {"arg_", "write {request.query.NAME}", NULL},
        {"cookie_", "write {request.cookie.NAME}", NULL},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        const struct str known = str_of(rows[i].name);
        if (str_ends(known, STR("_")) ? str_starts(name, known) : str_eq(name, known))
            return is_header && rows[i].in_header != NULL ? rows[i].in_header : rows[i].in_url;
    }
    return NULL;
}

/* In a header, $5 may be a price. */
static bool find_nginx_variable(const struct search *s, struct str text)
{
    char *out = s->found->text;
    for (size_t i = str_index(text, '$', 0); i + 1 < text.len; i = str_index(text, '$', i + 1)) {
        const char first = text.p[i + 1];
        size_t end = i + 1;
        while (end < text.len && ((text.p[end] >= 'a' && text.p[end] <= 'z') || text.p[end] == '_'))
            end++;
        const struct str name = str_slice(text, i + 1, end);
        const char *advice = advice_for(name, s->is_header);
        if (advice != NULL) {
            (void)snprintf(out, KNOWN_MISTAKES_TEXT_SIZE, "$%.*s is no variable; %s", STR_ARG(name),
                           advice);
            return true;
        }
        if (first >= '1' && first <= '9' &&
            (!s->is_header || has_parameter(s->route, str_slice(text, i + 1, i + 2)))) {
            (void)snprintf(out, KNOWN_MISTAKES_TEXT_SIZE,
                           "$%c is no variable; for a group of a ~ path, write {%c}", first, first);
            return true;
        }
    }
    return false;
}

static bool find_in_template(const struct search *s, struct str rest)
{
    struct str literal;
    struct str name;
    if (find_nginx_variable(s, rest))
        return true;
    while (policies_variables_next(&rest, &literal, &name)) {
        if (name.len == 0 || policies_variables_find(name).id != VARIABLE_NONE ||
            (s->route != NULL ? has_parameter(s->route, name) : !str_contains(name, STR("."))))
            continue;
        (void)snprintf(s->found->text, KNOWN_MISTAKES_TEXT_SIZE,
                       "unknown variable {%.*s} is always empty; use a parameter of the route's "
                       "path, or a variable such as {request.client}, {request.header.NAME}, "
                       "{request.cookie.NAME}, {request.query.NAME} or {caller}",
                       STR_ARG(name));
        return true;
    }
    return false;
}

/* value is a template, or a map of them. */
static bool find_in_value(const struct search *s, const char *path, json_t *value)
{
    const char *key = NULL;
    bool is_found = find_in_template(s, json_text_str(value));
    for (void *it = json_object_iter(value); it != NULL && !is_found;
         it = json_object_iter_next(value, it)) {
        key = json_object_iter_key(it);
        is_found = find_in_template(s, json_text_str(json_object_iter_value(it)));
    }
    if (is_found) {
        json_auto_t *field = json_sprintf("%s.%s%s%s", s->base, path, key != NULL ? "." : "",
                                          key != NULL ? key : "");
        (void)snprintf(s->found->field, sizeof(s->found->field), "%.*s",
                       STR_ARG(json_text_str(field)));
    }
    return is_found;
}

/* f is a field of the entries of list. */
static bool find_in_entries(const struct search *s, const json_t *policies,
                            const struct policies_field *list, const struct policies_field *f)
{
    const json_t *entries = policies_value_at(policies, list->path);
    const char *member = f->path + strlen(list->path) + 1;
    for (size_t i = 0; i < json_array_size(entries); i++) {
        char path[POLICIES_PATH_SIZE];
        (void)snprintf(path, sizeof(path), "%s[%zu].%s", list->path, i, member);
        if (find_in_value(s, path, policies_value_at(json_array_get(entries, i), member)))
            return true;
    }
    return false;
}

static bool find_in_policies(struct search *s, const json_t *policies)
{
    const struct policies_table table = policies_fields();
    const struct policies_field *list = NULL;
    for (size_t i = 0; i < table.n && json_object_size(policies) > 0; i++) {
        const struct policies_field *f = &table.v[i];
        list = f->type == POLICIES_LIST ? f : list;
        if (!f->has_variables)
            continue;
        s->is_header = str_starts(str_of(f->path), STR("headers."));
        const bool is_in_list = list != NULL && str_starts(str_of(f->path), str_of(list->path)) &&
                                f->path[strlen(list->path)] == '.';
        if (is_in_list ? find_in_entries(s, policies, list, f)
                       : find_in_value(s, f->path, policies_value_at(policies, f->path)))
            return true;
    }
    return false;
}

bool unknown_variables_find(const struct model_route *route, const json_t *policies,
                            struct known_mistake *ret)
{
    struct search s = {.route = route, .base = "policies", .found = ret};
    bool is_found = find_in_policies(&s, policies);
    for (size_t i = 0; route != NULL && i < backends_count(route) && !is_found; i++) {
        (void)snprintf(s.base, sizeof(s.base), "backends[%u].policies", (unsigned)i);
        is_found = find_in_policies(&s, backends_at(route, i).policies);
    }
    return is_found;
}
