/* Each module that has a schema gets batches of uses, which go to the host one at a time. */
#include "change/validate/options_check.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "change/validate/change_check.h"
#include "change/validate/change_policies.h"
#include "codec/json/json.h"
#include "model/policies_module.h"

enum { BATCH_BYTES = 1024 * 1024, BATCH_USES = 1000, FIELD_SIZE = 48 };

/* An entry of a route's modules, or a module that a policy selects. */
struct use {
    const struct change_part *part; /* NULL: the request does not change the route */
    char *route;                    /* "": the namespace's policy */
    size_t index;
    char *section; /* of the policy; NULL: the entry at index */
};

struct batch {
    const struct change_part *part; /* NULL: the request does not change the module */
    char *ns;
    char *module;
    char *version_of;
    json_t *schema;
    json_t *options; /* an array, with one element for each use */
    struct {
        VEC_OF(struct use);
    } uses;
    size_t bytes;
    struct batch *open; /* in a module's first batch: the one that is being filled */
};

struct options_check {
    struct {
        VEC_OF(struct batch *);
    } batches;
    /* While collecting: the range of the first batches of the namespace's modules. */
    size_t first;
    size_t end;
    bool has_changed_module;
    size_t at; /* index of the running batch */
    const struct change_host *host;
    struct model_problems *problems;
    void (*done)(void *user, const struct err *error);
    void *user;
};

static const struct change_part *if_changed(const struct change_part *part)
{
    return part != NULL && !part->same ? part : NULL;
}

static struct batch *add_batch(struct options_check *c, const struct change_part *part,
                               const struct model_module *m)
{
    struct batch *b = mem_alloc(sizeof(*b));
    *b = (struct batch){
        .part = part,
        .ns = mem_strdup(m->ns),
        .module = mem_strdup(m->name),
        .version_of = mem_strdup(m->version_of),
        .schema = json_incref(m->options_schema),
        .options = json_array(),
        .open = b,
    };
    vec_push(&c->batches, b);
    return b;
}

static void destroy_batch(struct batch *b)
{
    for (size_t i = 0; i < b->uses.n; i++) {
        free(b->uses.v[i].route);
        free(b->uses.v[i].section);
    }
    vec_finish(&b->uses);
    json_decref(b->schema);
    json_decref(b->options);
    free(b->ns);
    free(b->module);
    free(b->version_of);
    free(b);
}

/* Decodes a stored resource if its text has that key. Returns NULL otherwise. */
static struct model_resource *decode_with(enum model_kind kind, struct str value, struct str key)
{
    struct err e;
    return str_contains(value, key) ? model_decode_stored(kind, store_value_json(value), &e) : NULL;
}

static bool on_module(void *user, const struct change_view_item *item)
{
    struct options_check *c = user;
    struct model_resource *stored =
        item->part == NULL ? decode_with(MODEL_MODULE, item->value, STR("\"optionsSchema\":"))
                           : NULL;
    const struct model_resource *r = item->part != NULL ? item->part->resource : stored;
    if (r != NULL && r->module.options_schema != NULL) {
        const struct batch *b = add_batch(c, if_changed(item->part), &r->module);
        c->has_changed_module = c->has_changed_module || b->part != NULL;
    }
    model_destroy(stored);
    return true;
}

static void add_use(struct options_check *c, struct batch *first, struct use use, json_t *options)
{
    const size_t bytes = options != NULL ? json_dumpb(options, NULL, 0, JSON_COMPACT) : 0;
    if (first->open->uses.n == BATCH_USES || first->open->bytes + bytes > BATCH_BYTES) {
        const struct model_module m = {.ns = first->ns,
                                       .name = first->module,
                                       .version_of = first->version_of,
                                       .options_schema = first->schema};
        first->open = add_batch(c, first->part, &m);
    }
    struct batch *b = first->open;
    vec_push(&b->uses, use);
    (void)json_array_append_new(b->options, options != NULL ? json_incref(options) : json_object());
    b->bytes += bytes;
}

struct selection {
    struct options_check *check;
    const struct change_part *part;
    const char *route;
};

static void add_selected(void *user, const char *section, const char *name, json_t *options)
{
    const struct selection *s = user;
    struct options_check *c = s->check;
    for (size_t k = c->first; k < c->end; k++) {
        struct batch *b = c->batches.v[k];
        if ((s->part != NULL || b->part != NULL) && strcmp(name, b->module) == 0)
            add_use(c, b, (struct use){s->part, mem_strdup(s->route), 0, mem_strdup(section)},
                    options);
    }
}

static void add_namespace_policies(struct options_check *c, struct change_view *v, struct str ns)
{
    const struct model_ref ref = {.kind = MODEL_NAMESPACE, .name = ns};
    struct selection s = {c, if_changed(change_view_entry(v, &ref)), ""};
    json_t *policies = s.part != NULL || c->has_changed_module ? change_policies_of(v, ns) : NULL;
    policies_module_each(policies, add_selected, &s);
    json_decref(policies);
}

/* A canary runs with the options of its stable module, so its schema applies to them too. */
static void add_route(struct options_check *c, const struct change_part *part,
                      const struct model_route *r)
{
    policies_module_each(r->policies, add_selected, &(struct selection){c, part, r->name});
    for (size_t i = 0; i < r->modules.n; i++) {
        const char *name = r->modules.v[i];
        for (size_t k = c->first; k < c->end; k++) {
            struct batch *b = c->batches.v[k];
            if ((part != NULL || b->part != NULL) &&
                (strcmp(name, b->module) == 0 || strcmp(name, b->version_of) == 0)) {
                add_use(c, b, (struct use){part, mem_strdup(r->name), i, NULL},
                        json_object_get(r->module_options, name));
            }
        }
    }
}

static bool on_route(void *user, const struct change_view_item *item)
{
    struct options_check *c = user;
    if (item->part != NULL) {
        add_route(c, if_changed(item->part), &item->part->resource->route);
    } else if (c->has_changed_module) {
        struct err e;
        struct model_resource *r =
            model_decode_stored(MODEL_ROUTE, store_value_json(item->value), &e);
        if (r != NULL)
            add_route(c, NULL, &r->route);
        model_destroy(r);
    }
    return true;
}

static void collect_namespace(struct options_check *c, struct change_view *v, struct str ns)
{
    c->first = c->batches.n;
    c->has_changed_module = false;
    change_view_each(v, &(struct model_ref){.kind = MODEL_MODULE, .ns = ns}, on_module, c);
    c->end = c->batches.n;
    struct route_index_terms users = {0};
    for (size_t i = c->first; i < c->end; i++) {
        const struct batch *b = c->batches.v[i];
        if (b->part != NULL)
            route_index_add_users(&users, ns, MODEL_MODULE, str_of(b->module));
        if (b->part != NULL && b->version_of[0] != '\0')
            route_index_add_users(&users, ns, MODEL_MODULE, str_of(b->version_of));
    }
    if (c->end > c->first) {
        change_view_each_route(v, ns, &users, on_route, c);
        add_namespace_policies(c, v, ns);
    }
    vec_finish(&users);
}

static bool selects_module(const struct change_part *e)
{
    json_t **policies = e->command == CHANGE_PUT && !e->same ? policies_of(e->resource) : NULL;
    return policies != NULL && policies_module_any(*policies);
}

static bool needs_check(const struct change_part *e)
{
    if (selects_module(e))
        return true;
    if (change_part_is(e, CHANGE_PUT, MODEL_ROUTE))
        return !e->same && e->resource->route.modules.n > 0;
    return change_part_is(e, CHANGE_PUT, MODEL_MODULE) && !e->same &&
           e->resource->module.options_schema != NULL;
}

struct options_check *options_check_collect(struct change_view *v, const struct change_part *parts,
                                            size_t n)
{
    struct options_check *c = mem_alloc(sizeof(*c));
    json_t *seen = json_object();
    for (size_t i = 0; i < n; i++) {
        const struct str ns =
            parts[i].ref.kind == MODEL_NAMESPACE ? parts[i].ref.name : parts[i].ref.ns;
        if (!needs_check(&parts[i]) || json_object_getn(seen, ns.p, ns.len) != NULL)
            continue;
        (void)json_object_setn_new(seen, ns.p, ns.len, json_true());
        collect_namespace(c, v, ns);
    }
    json_decref(seen);
    size_t kept = 0;
    for (size_t i = 0; i < c->batches.n; i++) {
        struct batch *b = c->batches.v[i];
        if (b->part != NULL || b->uses.n > 0)
            c->batches.v[kept++] = b;
        else
            destroy_batch(b);
    }
    c->batches.n = kept;
    if (kept > 0)
        return c;
    options_check_destroy(c);
    return NULL;
}

void options_check_destroy(struct options_check *c)
{
    if (c == NULL)
        return;
    for (size_t i = 0; i < c->batches.n; i++)
        destroy_batch(c->batches.v[i]);
    vec_finish(&c->batches);
    free(c);
}

/* Blames the route if the request changes it, and otherwise the module. */
static void add_problem(const struct options_check *c, const struct batch *b, const json_t *problem)
{
    struct str text = json_text_str(json_object_get(problem, "text"));
    const json_t *index = json_object_get(problem, "document");
    const size_t i = (size_t)json_integer_value(index);
    const bool is_of_options = json_is_integer(index) && i < b->uses.n;
    if (!is_of_options && b->part != NULL) {
        CHANGE_CHECK_PROBLEM_AS(c->problems, MODEL_PROBLEM_SCHEMA_VIOLATION, b->part->path,
                                "optionsSchema", "%.*s", STR_ARG(text));
        return;
    }
    const struct use *use = &b->uses.v[is_of_options ? i : 0];
    const struct change_part *blamed = use->part != NULL ? use->part : b->part;
    assert(blamed != NULL); /* add_route() skips a use of which neither side changes */
    const bool has_root = is_of_options && str_starts(text, STR("data"));
    const bool is_route = use->route[0] != '\0';
    char field[FIELD_SIZE] = "optionsSchema";
    if (has_root)
        text = str_skip(text, STR("data").len);
    if (use->part != NULL && use->section != NULL)
        (void)snprintf(field, sizeof(field), "policies.%s.options", use->section);
    else if (use->part != NULL)
        (void)snprintf(field, sizeof(field), "modules[%zu].options", use->index);
    CHANGE_CHECK_PROBLEM_AS(c->problems, MODEL_PROBLEM_SCHEMA_VIOLATION, blamed->path, field,
                            "%s %s%s%s, module %s: %s%.*s", is_route ? "route" : "namespace", b->ns,
                            is_route ? "/" : "", use->route, b->module, has_root ? "options" : "",
                            STR_ARG(text));
}

static void next(struct options_check *c);

static void on_validated(void *user, const json_t *problems, const struct err *error)
{
    struct options_check *c = user;
    for (size_t i = 0; i < json_array_size(problems); i++)
        add_problem(c, c->batches.v[c->at], json_array_get(problems, i));
    c->at++;
    if (error != NULL || c->at == c->batches.n)
        c->done(c->user, error);
    else
        next(c);
}

static void next(struct options_check *c)
{
    const struct batch *b = c->batches.v[c->at];
    const struct model_ref ref = {
        .kind = MODEL_MODULE, .ns = str_of(b->ns), .name = str_of(b->module)};
    char label[MODEL_LABEL_SIZE];
    model_ref_label(&ref, label);
    c->host->validate(c->host->user, ref.ns, label, b->schema, b->options, on_validated, c);
}

void options_check_run(struct options_check *c, const struct change_host *host,
                       struct model_problems *problems,
                       void (*done)(void *user, const struct err *error), void *user)
{
    c->host = host;
    c->problems = problems;
    c->done = done;
    c->user = user;
    c->at = 0;
    next(c);
}
