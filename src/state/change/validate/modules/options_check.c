/* Each module that has a schema gets batches of uses, which go to the host one at a time. */
#include "state/change/validate/modules/options_check.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/model/modules/builtin_modules.h"
#include "config/model/modules/module_file.h"
#include "config/model/modules/module_uses.h"
#include "config/model/modules/options_schema.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "state/change/validate/change_check.h"
#include "state/change/validate/domains/change_dns01.h"

enum { BATCH_BYTES = 1024 * 1024, BATCH_USES = 1000, FIELD_SIZE = MODULE_USES_FIELD_SIZE + 16 };

/* A copy of what messages need of a struct module_use. */
struct use {
    const struct change_part *part; /* NULL: the request does not change the owner */
    char *owner;
    char field[MODULE_USES_FIELD_SIZE];
};

struct batch {
    const struct change_part *part; /* NULL: the request does not change the module */
    char *ns;
    char *module;
    char *label; /* what people see in place of its name */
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
    bool lists_builtins; /* a part of the request does */
    bool puts_domains;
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
                               const struct model_module *m, const char *label)
{
    struct batch *b = mem_alloc(sizeof(*b));
    *b = (struct batch){
        .part = part,
        .ns = mem_strdup(m->ns),
        .module = mem_strdup(m->name),
        .label = mem_strdup(label),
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
    for (size_t i = 0; i < b->uses.n; i++)
        free(b->uses.v[i].owner);
    vec_finish(&b->uses);
    json_decref(b->schema);
    json_decref(b->options);
    free(b->ns);
    free(b->module);
    free(b->label);
    free(b->version_of);
    free(b);
}

/* Decodes a stored resource if its text has that key. Returns NULL otherwise. */
static struct model_resource *decode_with(enum model_kind kind, struct str value, struct str key)
{
    struct err e;
    return str_contains(value, key) ? model_decode_stored(kind, store_value_json(value), &e) : NULL;
}

/* schema may be NULL. */
static void add_schema(struct options_check *c, const struct change_part *part,
                       struct model_module m, json_t *schema)
{
    if (schema == NULL)
        return;
    m.options_schema = schema;
    (void)add_batch(c, part, &m, module_file_label(&m));
    c->has_changed_module = c->has_changed_module || part != NULL;
}

static bool on_module(void *user, const struct change_view_item *item)
{
    struct options_check *c = user;
    struct model_resource *stored =
        item->part == NULL ? decode_with(MODEL_MODULE, item->value, STR("\"optionsSchema\":"))
                           : NULL;
    const struct model_resource *r = item->part != NULL ? item->part->resource : stored;
    if (r != NULL) {
        add_schema(c, if_changed(item->part), r->module, r->module.options_schema);
        add_schema(c, if_changed(item->part), r->module, options_schema_of(r->module.compiled));
    }
    model_destroy(stored);
    return true;
}

static void add_builtins(struct options_check *c, struct change_view *v, struct str ns)
{
    char *ns_name = mem_dup(ns.p, ns.len);
    for (const struct builtin_modules_file *f = builtin_modules_files; f->name != NULL; f++) {
        const struct model_ref ref = {.kind = MODEL_MODULE, .ns = ns, .name = str_of(f->name)};
        struct model_module m = *builtin_modules_find(ref.name);
        m.ns = ns_name;
        if (!change_view_exists(v, &ref))
            add_schema(c, NULL, m, options_schema_of(m.compiled));
    }
    free(ns_name);
}

static void add_use(struct options_check *c, struct batch *first, struct use use, json_t *options)
{
    const size_t bytes = options != NULL ? json_dumpb(options, NULL, 0, JSON_COMPACT) : 0;
    if (first->open->uses.n == BATCH_USES || first->open->bytes + bytes > BATCH_BYTES) {
        const struct model_module m = {.ns = first->ns,
                                       .name = first->module,
                                       .version_of = first->version_of,
                                       .options_schema = first->schema};
        first->open = add_batch(c, first->part, &m, first->label);
    }
    struct batch *b = first->open;
    vec_push(&b->uses, use);
    json_push(b->options, options != NULL ? json_incref(options) : json_object());
    b->bytes += bytes;
}

/* A canary runs with the options of its stable module, so its schema applies to them too. */
static void add_uses(struct options_check *c, const struct change_part *part,
                     const struct model_resource *r)
{
    struct module_uses uses = module_uses_of(r);
    for (size_t i = 0; i < uses.n; i++) {
        const struct module_use *u = &uses.v[i];
        for (size_t k = c->first; k < c->end; k++) {
            struct batch *b = c->batches.v[k];
            if ((part == NULL && b->part == NULL) ||
                (strcmp(u->module, b->module) != 0 && strcmp(u->module, b->version_of) != 0))
                continue;
            char owner[MODEL_LABEL_SIZE];
            model_ref_label(&u->owner, owner);
            struct use use = {.part = part, .owner = mem_strdup(owner)};
            memcpy(use.field, u->field, sizeof(use.field));
            add_use(c, b, use, u->options);
        }
    }
    vec_finish(&uses);
}

static void add_namespace(struct options_check *c, struct change_view *v, struct str ns)
{
    const struct model_ref ref = {.kind = MODEL_NAMESPACE, .name = ns};
    const struct change_part *part = if_changed(change_view_entry(v, &ref));
    struct model_resource *stored = NULL;
    const struct model_resource *r =
        part != NULL || c->has_changed_module ? change_view_find(v, &ref, &stored) : NULL;
    if (r != NULL)
        add_uses(c, part, r);
    model_destroy(stored);
}

static bool on_route(void *user, const struct change_view_item *item)
{
    struct options_check *c = user;
    if (item->part != NULL) {
        add_uses(c, if_changed(item->part), item->part->resource);
    } else if (c->has_changed_module) {
        struct model_resource *r =
            model_decode_stored(MODEL_ROUTE, store_value_json(item->value), NULL);
        if (r != NULL)
            add_uses(c, NULL, r);
        model_destroy(r);
    }
    return true;
}

static void on_domain(void *user, const struct change_part *part, const struct model_resource *r)
{
    add_uses(user, if_changed(part), r);
}

static void collect_namespace(struct options_check *c, struct change_view *v, struct str ns)
{
    c->first = c->batches.n;
    c->has_changed_module = false;
    change_view_each(v, &(struct model_ref){.kind = MODEL_MODULE, .ns = ns}, on_module, c);
    if (c->lists_builtins)
        add_builtins(c, v, ns);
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
        add_namespace(c, v, ns);
        if (c->has_changed_module || c->puts_domains)
            change_dns01_each(v, ns, on_domain, c);
    }
    vec_finish(&users);
}

static bool needs_check(const struct change_part *e)
{
    if (e->command != CHANGE_PUT || e->same)
        return false;
    struct module_uses uses = module_uses_of(e->resource);
    const bool uses_modules = uses.n > 0;
    vec_finish(&uses);
    if (e->ref.kind != MODEL_MODULE)
        return uses_modules;
    return e->resource->module.options_schema != NULL ||
           options_schema_of(e->resource->module.compiled) != NULL;
}

static bool lists_builtins(const struct change_part *e)
{
    return e->command == CHANGE_PUT && builtin_modules_are_used(e->resource);
}

struct options_check *options_check_collect(struct change_view *v, const struct change_part *parts,
                                            size_t n)
{
    struct options_check *c = mem_alloc(sizeof(*c));
    json_t *seen = json_object();
    for (size_t i = 0; i < n && !c->lists_builtins; i++)
        c->lists_builtins = lists_builtins(&parts[i]);
    for (size_t i = 0; i < n && !c->puts_domains; i++)
        c->puts_domains = change_part_is(&parts[i], CHANGE_PUT, MODEL_DOMAIN);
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

/* Blames the owner if the request changes it, and otherwise the module. */
static void add_problem(const struct options_check *c, const struct batch *b, const json_t *problem)
{
    struct str text = json_text_member(problem, "text");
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
    assert(blamed != NULL); /* add_uses() skips a use of which neither side changes */
    const bool has_root = is_of_options && str_starts(text, STR("data"));
    char field[FIELD_SIZE] = "optionsSchema";
    if (has_root)
        text = str_skip(text, STR("data").len);
    if (use->part != NULL)
        (void)snprintf(field, sizeof(field), "%s.options", use->field);
    CHANGE_CHECK_PROBLEM_AS(c->problems, MODEL_PROBLEM_SCHEMA_VIOLATION, blamed->path, field,
                            "%s, module %s: %s%.*s", use->owner, b->label,
                            has_root ? "options" : "", STR_ARG(text));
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
