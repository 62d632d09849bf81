#include "programs/cli/import/openapi/openapi_route.h"

#include <ctype.h>
#include <stdio.h>

#include "config/model/fields/fields.h"
#include "core/base/container.h"
#include "core/base/utf8.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/import/openapi/openapi_mock.h"
#include "programs/cli/import/openapi/openapi_security.h"
#include "programs/cli/import/openapi/openapi_server.h"
#include "programs/cli/import/openapi/openapi_validate.h"

enum { SHOWN_MAX = 200, HASH_LENGTH = 9, UNAVAILABLE = 503 };

static const struct {
    const char *field;
    const char *method;
} METHODS[] = {
    {"get", "GET"},       {"put", "PUT"},         {"post", "POST"},
    {"delete", "DELETE"}, {"options", "OPTIONS"}, {"head", "HEAD"},
    {"patch", "PATCH"},   {"trace", "TRACE"},     {"x-amazon-apigateway-any-method", "*"}};

static const char ITEM_FIELDS[] = "$ref summary description servers parameters get put post delete "
                                  "options head patch trace x-amazon-apigateway-any-method";
static const char OPERATION_FIELDS[] =
    "tags summary description externalDocs operationId "
    "parameters requestBody responses deprecated security servers";

bool openapi_route_check_fields(struct openapi_pass *pass, const char *where, json_t *object,
                                const char *known)
{
    bool is_safe = true;
    json_each_member (field, value, object) {
        const struct str shown = utf8_cut(str_of(field), SHOWN_MAX);
        pass->work += SHOWN_MAX;
        if (openapi_operation_is_among(str_of(field), known))
            continue;
        if (!pass->options->no_auth && openapi_security_is_suspect(field)) {
            import_report_unsupported(&pass->report, where,
                                      "%.*s may be a guard and is not translated", STR_ARG(shown));
            is_safe = false;
        } else if (str_starts(shown, STR("x-"))) {
            import_report_differs(&pass->report, "extensions", "%.*s is ignored", STR_ARG(shown));
        } else if (openapi_operation_is_among(shown, "callbacks webhooks")) {
            import_report_differs(&pass->report, where, "%s get no routes: the API sends them",
                                  field);
        } else {
            import_report_unsupported(&pass->report, where, "unknown field %.*s", STR_ARG(shown));
        }
    }
    return is_safe;
}

/* --- name and tags --- */

void openapi_route_slug(const char *text, char *out, size_t size)
{
    size_t n = 0;
    for (; *text != '\0' && n + 1 < size; text++) {
        if (isalnum((unsigned char)*text) || *text == '_')
            out[n++] = *text;
        else if (n > 0 && out[n - 1] != '-')
            out[n++] = '-';
    }
    out[n > 0 && out[n - 1] == '-' ? n - 1 : n] = '\0';
}

/* A name that is taken or too long ends with a hash of method and path. */
static json_t *make_name(const struct openapi_operation *op, const char *key)
{
    char slug[2 * MODEL_NAME_MAX];
    char name[3 * MODEL_NAME_MAX + 2];
    openapi_route_slug(json_get_text(op->node.json, "operationId"), slug, sizeof(slug));
    if (*slug == '\0') {
        openapi_route_slug(op->where, slug, sizeof(slug));
        for (size_t i = 0; i < strlen(op->method) && slug[i] != '\0'; i++)
            slug[i] = str_lower(slug[i]);
    }
    (void)snprintf(name, sizeof(name), "%s%s%s", op->pass->name, *slug != '\0' ? "-" : "", slug);
    const size_t length = strlen(name);
    const size_t end =
        length < MODEL_NAME_MAX - HASH_LENGTH ? length : MODEL_NAME_MAX - HASH_LENGTH;
    uint32_t hash = (uint32_t)str_hash(str_of(key));
    while (strlen(name) > MODEL_NAME_MAX || json_object_get(op->pass->names, name) != NULL)
        (void)snprintf(name + end, sizeof(name) - end, "-%08x", (unsigned)hash++);
    json_put_bool(op->pass->names, name, true);
    return json_string(name);
}

/* A specification's tags only group its operations. On a route, these would change its guards. */
static bool has_effect(struct str tag)
{
    const size_t colon = str_index(tag, ':', 0);
    return str_eq(tag, STR("public")) ||
           (colon < tag.len &&
            openapi_operation_is_among(
                str_slice(tag, 0, colon),
                "accept application-modules docker drop-header fallback-route from-site guard "
                "guard-source identity-header kubernetes openapi"));
}

static void add_tags(struct openapi_operation *op)
{
    const json_t *given = json_object_get(op->node.json, "tags");
    json_t *seen = json_object();
    json_t *tags = json_array();
    const json_t *auth = json_object_get(op->policies, "auth");
    /* The groups only tell the schemes apart, and the operation is meant to be open. */
    if (json_get_bool(auth, "optional") && json_object_get(auth, "groups") != NULL)
        json_push(tags, json_string("accept:groups_optional"));
    json_put_bool(seen, json_string_value(op->pass->tag), true);
    if (json_get_bool(op->node.json, "deprecated")) {
        json_put_bool(seen, "deprecated", true);
        json_push(tags, json_string("deprecated"));
    }
    for (size_t i = 0; i < json_array_size(given); i++, op->pass->work++) {
        json_t *tag = json_array_get(given, i);
        if (!model_name_valid(json_text_str(tag), MODEL_NAME_MAX) ||
            json_array_size(tags) == FIELDS_LIST_MAX - 2) {
            import_report_differs(&op->pass->report, op->where, "a tag is invalid and is left out");
        } else if (has_effect(json_text_str(tag))) {
            import_report_differs(&op->pass->report, op->where,
                                  "the tag %s has a meaning in DGate, and is left out",
                                  json_string_value(tag));
        } else if (json_object_get(seen, json_string_value(tag)) == NULL) {
            json_put_bool(seen, json_string_value(tag), true);
            json_push_shared(tags, tag);
        }
    }
    json_push_shared(tags, op->pass->tag);
    json_push_shared(tags, op->pass->source);
    json_put(op->route, "tags", tags);
    json_decref(seen);
}

/* --- one route --- */

/* A closed route stays, or its requests would go to another route, which may be open. */
static void close_route(struct openapi_pass *pass, json_t *route)
{
    json_t *policies = json_object_get(route, "policies");
    const json_t *respond = json_object_get(policies, "respond");
    if (respond == NULL || json_object_get(respond, "afterValidation") != NULL)
        import_report_closed(&pass->report, json_get_text(route, "name"));
    json_put(policies, "respond",
             json_pack("{s:i,s:{s:s}}", "status", UNAVAILABLE, "json", "error",
                       "this route was not imported completely"));
}

static bool is_same(const json_t *a, const json_t *b, const char *key)
{
    return json_object_get(a, key) == json_object_get(b, key) ||
           json_equal(json_object_get(a, key), json_object_get(b, key));
}

/* Two operations match the same requests, so the first one's route serves both. */
static void merge_into(struct openapi_operation *op, json_t *first)
{
    json_t *policies = json_object_get(first, "policies");
    const bool is_alike = is_same(policies, op->policies, "validate");
    import_report_unsupported(&op->pass->report, op->where,
                              "it matches the same requests as route %s, which serves both%s",
                              json_get_text(first, "name"), is_alike ? "" : " without validation");
    if (!is_alike)
        (void)json_object_del(policies, "validate");
    if (op->is_closed || !is_same(policies, op->policies, "auth") ||
        !is_same(first, op->route, "service"))
        close_route(op->pass, first);
}

static void convert(struct openapi_operation *op, const struct openapi_path *path)
{
    if (!json_is_object(op->node.json)) {
        add_tags(op);
        if (!op->is_closed)
            openapi_operation_close(op, "an operation must be an object");
        return;
    }
    if (!openapi_route_check_fields(op->pass, op->where, op->node.json, OPERATION_FIELDS))
        op->is_closed = true;
    struct openapi_parameters parameters = openapi_parameters_read(op, path);
    if (!op->pass->options->mock)
        openapi_server_add(op);
    openapi_parameters_describe(op, &parameters);
    openapi_security_add(op);
    add_tags(op);
    openapi_validate_add(op, &parameters);
    if (op->pass->options->mock)
        openapi_mock_add(op);
    vec_finish(&parameters);
}

/* Keeps of an invalid route only what it matches. Returns false if that is invalid too. */
static bool check(struct openapi_operation *op)
{
    if (import_report_check(&op->pass->report, op->where, MODEL_ROUTE, op->route))
        return true;
    op->is_closed = true;
    (void)json_object_clear(op->policies);
    (void)json_object_del(op->route, "parameters");
    (void)json_object_del(op->route, "summary");
    (void)json_object_del(op->route, "description");
    return import_report_check(&op->pass->report, op->where, MODEL_ROUTE, op->route);
}

static void add_route(struct openapi_operation *op, const struct openapi_path *path)
{
    struct openapi_pass *pass = op->pass;
    json_t *key = json_sprintf("%s %s", op->method, json_string_value(path->key));
    json_t *first = json_object_get(pass->matches, json_string_value(key));
    json_t *name = first != NULL ? json_incref(json_object_get(first, "name"))
                                 : make_name(op, json_string_value(key));
    op->policies = json_object();
    op->route =
        json_pack("{s:o,s:[O],s:[s]}", "name", name, "paths", path->pattern, "methods", op->method);
    if (json_object_size(path->query) > 0)
        json_put(op->route, "when", json_pack("{s:O}", "query", path->query));
    convert(op, path);
    json_put(op->route, "policies", op->policies);
    const bool is_valid = check(op);
    if (is_valid && first != NULL) {
        merge_into(op, first);
    } else if (is_valid) {
        if (op->is_closed)
            close_route(pass, op->route);
        json_put_shared(pass->matches, json_string_value(key), op->route);
        json_push_shared(pass->routes, op->route);
    }
    pass->size += json_dumpb(op->route, NULL, 0, JSON_COMPACT);
    json_decref(op->route);
    json_decref(key);
}

/* --- a path item --- */

/* Fields beside a $ref would need their own file for references, and are rare. */
static struct openapi_node resolve_alone(struct openapi_operation *op, struct openapi_node node)
{
    json_t *beside = json_object_get(node.json, "$ref") != NULL ? node.json : NULL;
    json_each_member (field, value, beside) {
        op->pass->work++;
        if (!openapi_operation_is_among(str_of(field), "$ref summary description"))
            openapi_operation_close(op, "%.*s beside $ref is not supported",
                                    STR_ARG(utf8_cut(str_of(field), SHOWN_MAX)));
    }
    return openapi_operation_resolve(op, node);
}

static void add_operations(const struct openapi_operation *item, const struct openapi_path *path)
{
    for (size_t i = 0; i < ARRAY_LEN(METHODS); i++) {
        struct openapi_operation op = *item;
        const struct openapi_node given = openapi_file_member(item->item, METHODS[i].field);
        op.method = METHODS[i].method;
        /* An item that is not understood may have any operation. */
        const bool stands_in = item->is_closed && !item->pass->is_closed && *op.method == '*';
        if (given.json == NULL && !stands_in)
            continue;
        (void)snprintf(op.where, sizeof(op.where), "%s %.*s", op.method, SHOWN_MAX, item->where);
        op.node = resolve_alone(&op, given);
        add_route(&op, path);
    }
}

/* The conditions keep other OPTIONS requests, which the specification does not describe, from
 * reaching the upstream without a credential. */
static json_t *preflight_like(const struct openapi_pass *pass, const json_t *other)
{
    json_t *when = json_pack("{s:{s:{s:b},s:{s:b}}}", "headers", "Origin", "present", 1,
                             "Access-Control-Request-Method", "present", 1);
    (void)json_object_update(when, json_object_get(other, "when"));
    return json_pack("{s:O,s:[s],s:o,s:O,s:[O,O],s:{}}", "paths", json_object_get(other, "paths"),
                     "methods", "OPTIONS", "when", when, "service",
                     json_object_get(other, "service"), "tags", pass->tag, pass->source,
                     "policies");
}

/* Specifications rarely list OPTIONS, so no operation matches CORS preflights. Returns a new route
 * without a name, which forwards them for the path whose routes start at the index first. Returns
 * NULL if the path needs none, and reports if preflights get 405 instead. */
static json_t *preflight_route(struct openapi_pass *pass, size_t first)
{
    const json_t *open = NULL;
    for (size_t i = first; i < json_array_size(pass->routes); i++) {
        const json_t *route = json_array_get(pass->routes, i);
        const json_t *method = json_array_get(json_object_get(route, "methods"), 0);
        const json_t *respond = json_object_get(json_object_get(route, "policies"), "respond");
        if (openapi_operation_is_among(json_text_str(method), "OPTIONS *"))
            return NULL;
        if (open == NULL && (respond == NULL || pass->options->mock))
            open = route;
    }
    if (open == NULL)
        return NULL;
    if (pass->options->forwards_preflights)
        return preflight_like(pass, open);
    import_report_differs(
        &pass->report, "CORS",
        "browsers' preflights get 405 unless the namespace has a cors policy%s",
        pass->options->mock ? "" : "; if the upstream handles CORS, use --forward-preflights");
    return NULL;
}

static void add_preflight(const struct openapi_operation *item, const struct openapi_path *path,
                          size_t first)
{
    struct openapi_pass *pass = item->pass;
    struct openapi_operation op = {.pass = pass, .method = ""};
    json_t *key = json_sprintf("preflight %s", json_string_value(path->key));
    json_t *route = json_object_get(pass->matches, json_string_value(key)) == NULL
                        ? preflight_route(pass, first)
                        : NULL;
    if (route != NULL) {
        (void)snprintf(op.where, sizeof(op.where), "preflight %.*s", SHOWN_MAX, item->where);
        op.route = json_pack("{s:o}", "name", make_name(&op, json_string_value(key)));
        (void)json_object_update(op.route, route);
        if (import_report_check(&pass->report, op.where, MODEL_ROUTE, op.route)) {
            json_put_shared(pass->matches, json_string_value(key), op.route);
            json_push_shared(pass->routes, op.route);
        }
        pass->size += json_dumpb(op.route, NULL, 0, JSON_COMPACT);
    }
    json_decref(op.route);
    json_decref(route);
    json_decref(key);
}

static void add_path(const struct openapi_operation *item, const struct openapi_path *path)
{
    struct import_report *report = &item->pass->report;
    const size_t first = json_array_size(item->pass->routes);
    if (path->has_inner_stars) {
        import_report_unsupported(
            report, item->where,
            "** matches only within one segment, unless it is the last segment");
    } else if (path->has_star) {
        import_report_differs(
            report, item->where,
            "* matches within one segment; a final /** matches the rest of the path");
    }
    if (path->has_inner_name) {
        import_report_differs(report, item->where,
                              "a parameter of --wildcard matches only one segment here, because it "
                              "does not end the path");
    }
    add_operations(item, path);
    add_preflight(item, path, first);
}

void openapi_route_add_all(struct openapi_pass *pass, const char *template,
                           struct openapi_node item)
{
    struct openapi_operation op = {.pass = pass, .is_closed = pass->is_closed};
    struct openapi_path path;
    struct err e = {0};
    (void)snprintf(op.where, sizeof(op.where), "%.*s",
                   STR_ARG(utf8_cut(str_of(template), SHOWN_MAX)));
    op.item = resolve_alone(&op, item);
    if (op.item.json != NULL && !json_is_object(op.item.json) && !json_is_null(op.item.json))
        openapi_operation_close(&op, "a path item must be an object");
    if (!openapi_route_check_fields(pass, op.where, op.item.json, ITEM_FIELDS))
        op.is_closed = true;
    if (openapi_path_convert(str_of(template), pass->wildcards, &path, &e) == ERR_OK)
        add_path(&op, &path);
    else
        import_report_unsupported(&pass->report, op.where, "the path gets no route: %s", e.msg);
    openapi_path_finish(&path);
}
