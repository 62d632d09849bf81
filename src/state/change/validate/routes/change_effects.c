#include "state/change/validate/routes/change_effects.h"

#include <stdio.h>

#include "config/model/fields/checks.h"
#include "config/model/policies/policies.h"
#include "config/model/policies/policies_variables.h"
#include "config/model/routes/backends.h"
#include "config/routing/path_pattern.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "state/change/validate/change_check.h"

/* One policy field of a part. */
struct place {
    const struct change_hosts_request *request;
    const struct change_part *part;
    json_t *parameters; /* the path parameters, as keys; NULL until needed */
    char base[32];      /* the path of the policies */
    char field[POLICIES_PATH_SIZE];
};

static void warn(const struct place *at, const char *text)
{
    change_check_problem(&at->request->result->warnings, at->part->path, at->field, "%s: %s: %s",
                         at->part->label.p, at->field, text);
}

static void check_new(const struct place *at, const struct policies_field *f, const json_t *value)
{
    const struct change_part *part = at->part;
    struct err e;
    if (f->check_new(json_text_str(value), &e) == ERR_OK)
        return;
    const json_t *before =
        part->before != NULL ? policies_value_at(*policies_of(part->before), f->path) : NULL;
    if (!change_part_is_new(part, CHANGE_FROM_FILE) || json_equal(value, before))
        warn(at, e.msg);
    else
        change_check_problem(&at->request->result->problems, part->path, at->field, "%s", e.msg);
}

static void add_parameters(json_t *names, const struct model_route *route)
{
    for (size_t i = 0; i < route->paths.n; i++) {
        struct path_pattern *p = NULL;
        size_t n = 0;
        if (path_pattern_create(str_of(route->paths.v[i]), &p, NULL) != ERR_OK)
            continue;
        const struct path_pattern_part *parts = path_pattern_parts(p, &n);
        for (size_t k = 0; k < n; k++) {
            if (parts[k].kind != PATH_PATTERN_LITERAL && parts[k].name.len > 0)
                (void)json_object_setn_new(names, parts[k].name.p, parts[k].name.len, json_true());
        }
        path_pattern_unref(p);
    }
}

/* A change_view_fn. */
static bool add_parameters_of(void *names, const struct change_view_item *item)
{
    struct err e;
    if (item->part != NULL) {
        add_parameters(names, &item->part->resource->route);
        return true;
    }
    struct model_resource *r = model_decode_stored(MODEL_ROUTE, store_value_json(item->value), &e);
    if (r != NULL)
        add_parameters(names, &r->route);
    model_destroy(r);
    return true;
}

/* Returns true if a path of the route, or of any route of the namespace, has the parameter. */
static bool has_parameter(struct place *at, struct str name)
{
    const struct change_part *part = at->part;
    if (at->parameters == NULL) {
        const struct model_ref routes = {.kind = MODEL_ROUTE, .ns = part->ref.name};
        at->parameters = json_object();
        if (part->ref.kind == MODEL_ROUTE)
            add_parameters(at->parameters, &part->resource->route);
        else
            change_view_each(at->request->view, &routes, add_parameters_of, at->parameters);
    }
    return json_object_getn(at->parameters, name.p, name.len) != NULL;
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

/* Reports only the first one of a value. In a header, $5 may be a price. */
static void check_nginx_variables(struct place *at, struct str text)
{
    const bool is_header = str_contains(str_of(at->field), STR("policies.headers."));
    for (size_t i = str_index(text, '$', 0); i + 1 < text.len; i = str_index(text, '$', i + 1)) {
        const char first = text.p[i + 1];
        size_t end = i + 1;
        struct err e;
        while (end < text.len && ((text.p[end] >= 'a' && text.p[end] <= 'z') || text.p[end] == '_'))
            end++;
        const struct str name = str_slice(text, i + 1, end);
        const char *advice = advice_for(name, is_header);
        if (advice != NULL) {
            (void)err_set(&e, ERR_INVALID, "$%.*s is sent as it is; %s", STR_ARG(name), advice);
        } else if (first >= '1' && first <= '9' &&
                   (!is_header || has_parameter(at, str_slice(text, i + 1, i + 2)))) {
            (void)err_set(&e, ERR_INVALID,
                          "$%c is sent as it is; for a group of a ~ path, write {%c}", first,
                          first);
        } else {
            continue;
        }
        warn(at, e.msg);
        return;
    }
}

/* Reports only the first unknown variable of a value. */
static void check_template(struct place *at, struct str rest)
{
    struct str literal;
    struct str name;
    struct err e;
    check_nginx_variables(at, rest);
    while (policies_variables_next(&rest, &literal, &name)) {
        if (name.len == 0 || policies_variables_find(name).id != VARIABLE_NONE ||
            has_parameter(at, name))
            continue;
        (void)err_set(&e, ERR_INVALID,
                      "unknown variable {%.*s} is always empty; use a parameter of a route's "
                      "path, or a variable such as {request.client}, {request.header.NAME}, "
                      "{request.cookie.NAME}, {request.query.NAME} or {caller}",
                      STR_ARG(name));
        warn(at, e.msg);
        return;
    }
}

static void check_variables(struct place *at, const char *path, json_t *value)
{
    if (json_is_string(value))
        check_template(at, json_text_str(value));
    json_each_member (key, member, value) {
        (void)snprintf(at->field, sizeof(at->field), "%s.%s.%s", at->base, path, key);
        check_template(at, json_text_str(member));
    }
}

/* f is a field of the entries of list. */
static void check_entries(struct place *at, const json_t *policies,
                          const struct policies_field *list, const struct policies_field *f)
{
    const json_t *entries = policies_value_at(policies, list->path);
    const char *member = f->path + strlen(list->path) + 1;
    for (size_t i = 0; i < json_array_size(entries); i++) {
        char path[POLICIES_PATH_SIZE];
        (void)snprintf(path, sizeof(path), "%s[%zu].%s", list->path, i, member);
        (void)snprintf(at->field, sizeof(at->field), "%s.%s", at->base, path);
        check_variables(at, path, policies_value_at(json_array_get(entries, i), member));
    }
}

static void check_policies(struct place *at, const json_t *policies)
{
    const struct policies_table table = policies_fields();
    const struct policies_field *list = NULL;
    for (size_t i = 0; i < table.n && json_object_size(policies) > 0; i++) {
        const struct policies_field *f = &table.v[i];
        list = f->type == POLICIES_LIST ? f : list;
        if (f->has_variables && list != NULL && str_starts(str_of(f->path), str_of(list->path)) &&
            f->path[strlen(list->path)] == '.')
            check_entries(at, policies, list, f);
        json_t *value =
            f->check_new != NULL || f->has_variables ? policies_value_at(policies, f->path) : NULL;
        if (value == NULL)
            continue;
        (void)snprintf(at->field, sizeof(at->field), "%s.%s", at->base, f->path);
        if (f->check_new != NULL)
            check_new(at, f, value);
        if (f->has_variables)
            check_variables(at, f->path, value);
    }
}

struct route_lookup {
    struct place *at;
    struct model_resource *stored; /* the last result, if it was decoded */
    bool is_new;                   /* of the section that is checked */
};

static const struct model_route *find_route(void *user, const char *name)
{
    struct route_lookup *l = user;
    const struct model_ref ref = {
        .kind = MODEL_ROUTE, .ns = l->at->part->ref.ns, .name = str_of(name)};
    const struct change_part *part = NULL;
    struct str value = {0};
    struct err e;
    if (!change_view_get(l->at->request->view, &ref, &part, &value))
        return NULL;
    if (part != NULL)
        return &part->resource->route;
    model_destroy(l->stored);
    l->stored = model_decode_stored(MODEL_ROUTE, store_value_json(value), &e);
    return l->stored != NULL ? &l->stored->route : NULL;
}

/* The other route may have been deleted since the section was stored, so that only warns. */
static void report_route_problem(void *user, const char *path, const char *text)
{
    const struct route_lookup *l = user;
    struct place *at = l->at;
    (void)snprintf(at->field, sizeof(at->field), "policies.%s", path);
    if (l->is_new)
        change_check_problem(&at->request->result->problems, at->part->path, at->field, "%s", text);
    else
        warn(at, text);
}

static void warn_of_route(void *user, const char *path, const char *text)
{
    struct place *at = ((const struct route_lookup *)user)->at;
    (void)snprintf(at->field, sizeof(at->field), "policies.%s", path);
    warn(at, text);
}

static void check_route_rules(struct place *at)
{
    const struct change_part *part = at->part;
    const json_t *before = part->before != NULL ? part->before->route.policies : NULL;
    struct route_lookup l = {.at = at};
    const struct policies_route_check c = {&part->resource->route, find_route, report_route_problem,
                                           warn_of_route, &l};
    for (const struct policy_schema *const *s = policy_schemas; *s != NULL; s++) {
        const json_t *section = json_object_get(c.route->policies, (*s)->fields[0].path);
        if ((*s)->check_route == NULL || !json_is_object(section))
            continue;
        l.is_new = change_part_is_new(part, CHANGE_FROM_FILE) &&
                   !json_equal(section, json_object_get(before, (*s)->fields[0].path));
        (*s)->check_route(&c, section);
    }
    model_destroy(l.stored);
}

static void check_backends(struct place *at, const struct model_route *route)
{
    for (size_t i = 0; i < backends_count(route); i++) {
        (void)snprintf(at->base, sizeof(at->base), "backends[%u].policies", (unsigned)i);
        check_policies(at, backends_at(route, i).policies);
    }
}

static void check_methods(struct place *at, const struct model_strings *methods)
{
    for (size_t i = 0; i < methods->n; i++) {
        struct err e;
        if (checks_method_is_known(str_of(methods->v[i])))
            continue;
        (void)snprintf(at->field, sizeof(at->field), "methods[%zu]", i);
        (void)err_set(&e, ERR_INVALID, "%s is not a registered HTTP method; check the spelling",
                      methods->v[i]);
        warn(at, e.msg);
    }
}

void change_effects_check(const struct change_hosts_request *r)
{
    for (size_t i = 0; i < r->n; i++) {
        const struct change_part *part = &r->parts[i];
        if (part->command != CHANGE_PUT || policies_of(part->resource) == NULL)
            continue;
        struct place at = {.request = r, .part = part, .base = "policies"};
        check_policies(&at, *policies_of(part->resource));
        if (part->ref.kind == MODEL_ROUTE) {
            check_route_rules(&at);
            check_backends(&at, &part->resource->route);
            check_methods(&at, &part->resource->route.methods);
        }
        json_decref(at.parameters);
    }
}
