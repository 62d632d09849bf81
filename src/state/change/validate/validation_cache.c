#include "state/change/validate/validation_cache.h"

#include <stdlib.h>

#include "config/model/model.h"
#include "config/model/model_listener.h"
#include "config/model/modules/module_file.h"
#include "config/model/modules/options_schema.h"
#include "config/routing/path_pattern.h"
#include "core/base/hmap.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "state/store/store.h"

enum { FACTS_MAX = 10 * 1000 }; /* about 13 MiB of routes */

struct fact {
    struct hmap_node node; /* by key, which follows */
    uint64_t revision;
    struct model_resource *resource; /* NULL for a module or an undecodable value */
    struct validation_cache_route route;
    struct change_module module;
    char key[];
};

struct validation_cache {
    struct hmap facts;
    size_t listeners; /* of those; a new listener needs them all, and they have their own limit */
};

struct validation_cache *validation_cache_create(void)
{
    struct validation_cache *f = mem_alloc(sizeof(*f));
    hmap_init(&f->facts);
    return f;
}

void validation_cache_finish_module(struct change_module *m)
{
    for (size_t i = 0; i < m->imports.n; i++) {
        free(m->imports.v[i].name);
        model_strings_finish(&m->imports.v[i].names);
    }
    model_strings_finish(&m->guards);
    model_strings_finish(&m->exports);
    vec_finish(&m->imports);
    model_strings_finish(&m->dynamic_imports);
    free(m->file);
    free(m->misspelt);
    free(m->meant);
    free(m->unusable);
    free(m->doubtful);
    free(m->without_result);
    json_decref(m->options_schema);
}

static bool is_listener(const struct fact *fact)
{
    return fact->resource != NULL && fact->resource->kind == MODEL_LISTENER;
}

static void drop(struct validation_cache *f, struct fact *fact)
{
    hmap_remove(&f->facts, &fact->node);
    f->listeners -= is_listener(fact);
    model_destroy(fact->resource);
    model_strings_finish(&fact->route.canonical);
    validation_cache_finish_module(&fact->module);
    free(fact);
}

void validation_cache_evict(struct validation_cache *f, struct str key)
{
    struct hmap_node *n = hmap_get(&f->facts, key);
    if (n != NULL)
        drop(f, container_of(n, struct fact, node));
}

void validation_cache_clear(struct validation_cache *f)
{
    struct hmap_node *n = NULL;
    while ((n = hmap_any(&f->facts)) != NULL)
        drop(f, container_of(n, struct fact, node));
}

void validation_cache_trim(struct validation_cache *f)
{
    if (f->facts.count - f->listeners <= FACTS_MAX && f->listeners <= MODEL_LISTENER_MAX)
        return;
    validation_cache_clear(f);
    hmap_finish(&f->facts);
}

void validation_cache_destroy(struct validation_cache *f)
{
    if (f == NULL)
        return;
    validation_cache_clear(f);
    hmap_finish(&f->facts);
    free(f);
}

static bool exports(const json_t *compiled, const char *name)
{
    const json_t *names = json_object_get(compiled, "exports");
    json_each (item, names)
        if (str_eq(json_text_str(item), str_of(name)))
            return true;
    return false;
}

static unsigned function_of(struct str name)
{
    static const struct {
        const char *name;
        enum change_function bit;
    } known[] = {
        {"fetchUpstream", CHANGE_FETCH_UPSTREAM},
        {"fetchUpstreamUrl", CHANGE_FETCH_UPSTREAM},
        {"requestModifier", CHANGE_REQUEST_MODIFIER},
        {"responseModifier", CHANGE_RESPONSE_MODIFIER},
        {"errorHandler", CHANGE_ERROR_HANDLER},
        {"requestHandler", CHANGE_REQUEST_HANDLER},
        {"requestFinished", CHANGE_REQUEST_FINISHED},
        {"fetch", CHANGE_PROGRAM},
    };
    for (size_t i = 0; i < ARRAY_LEN(known); i++)
        if (str_eq(name, str_of(known[i].name)))
            return known[i].bit;
    return 0;
}

static void read_functions(const json_t *compiled, struct change_module *ret)
{
    const json_t *names = json_object_get(compiled, "handlers");
    const json_t *misspelt = json_object_get(compiled, "misspelt");
    const char *unusable = json_get_string(compiled, "unusable");
    ret->unusable = unusable != NULL ? mem_strdup(unusable) : NULL;
    const char *doubtful = json_get_string(compiled, "doubtful");
    ret->doubtful = doubtful != NULL ? mem_strdup(doubtful) : NULL;
    const char *without_result = json_get_string(compiled, "withoutResult");
    ret->without_result = without_result != NULL ? mem_strdup(without_result) : NULL;
    ret->knows_functions = json_is_array(names);
    if (!ret->knows_functions && json_get_bool(compiled, "middleware"))
        ret->functions = CHANGE_REQUEST_MODIFIER;
    json_each (item, names)
        ret->functions |= function_of(json_text_str(item));
    if (json_array_size(misspelt) != 2)
        return;
    const struct str name = json_text_str(json_array_get(misspelt, 0));
    const struct str meant = json_text_str(json_array_get(misspelt, 1));
    ret->misspelt = mem_dup(name.p, name.len);
    ret->meant = mem_dup(meant.p, meant.len);
}

static void read_strings(const json_t *list, struct model_strings *ret)
{
    json_each (item, list) {
        const struct str text = json_text_str(item);
        vec_push(ret, mem_dup(text.p, text.len));
    }
}

/* js/compiler/linkage.ts defines the special names. */
static void read_imported_names(const json_t *names, struct change_import *ret)
{
    ret->knows_names = json_is_array(names);
    json_each (item, names) {
        const struct str name = json_text_str(item);
        if (str_eq(name, STR("*")))
            ret->knows_names = false;
        else if (str_eq(name, STR("export *")))
            ret->takes_named = true;
        else
            vec_push(&ret->names, mem_dup(name.p, name.len));
    }
}

void validation_cache_read_module(const json_t *compiled, struct change_module *ret)
{
    const json_t *names = json_object_get(compiled, "imports");
    const json_t *positions = json_object_get(compiled, "importPositions");
    *ret = (struct change_module){
        .chooses_upstream =
            exports(compiled, "fetchUpstream") || exports(compiled, "fetchUpstreamUrl"),
        .options_schema = json_incref(options_schema_of(compiled)),
        .exports_all = exports(compiled, "*"),
        .knows_exports = json_is_array(json_object_get(compiled, "exportedNames")),
    };
    read_functions(compiled, ret);
    for (size_t i = 0; i < json_array_size(names); i++) {
        struct str name = json_text_str(json_array_get(names, i));
        const json_t *at = json_array_get(positions, i);
        struct change_import import = {
            .name = mem_dup(name.p, name.len),
            .line = json_integer_value(json_array_get(at, 0)),
            .column = json_integer_value(json_array_get(at, 1)),
        };
        read_imported_names(json_array_get(json_object_get(compiled, "importedNames"), i), &import);
        vec_push(&ret->imports, import);
    }
    read_strings(json_object_get(compiled, "dynamicImports"), &ret->dynamic_imports);
    read_strings(json_object_get(compiled, "exportedNames"), &ret->exports);
    read_strings(json_object_get(compiled, "guardExports"), &ret->guards);
}

void validation_cache_read_file(const json_t *tags, struct change_module *m)
{
    json_each (tag, tags) {
        const struct module_file f = module_file_parse(json_text_str(tag));
        if (m->file == NULL && module_file_is_label(f))
            m->file = mem_dup(f.path.p, f.path.len);
    }
}

const char *validation_cache_label(const struct change_module *m, const char *name)
{
    return m != NULL && m->file != NULL ? m->file : name;
}

static void read_route(struct fact *fact)
{
    const struct model_route *r = &fact->resource->route;
    fact->route.route = r;
    fact->route.terms = gap_terms_classify(r);
    for (size_t i = 0; i < r->paths.n; i++) {
        struct path_pattern *p = NULL;
        struct str canonical = str_of(r->paths.v[i]);
        if (path_pattern_create(canonical, &p, NULL) == ERR_OK)
            canonical = path_pattern_canonical(p);
        vec_push(&fact->route.canonical, mem_dup(canonical.p, canonical.len));
        path_pattern_unref(p);
    }
}

/* Keeps the first character of each text, which shows that it is set. */
static void drop_pem(struct model_listener *l)
{
    char **const texts[] = {&l->cert, &l->key, &l->client_ca};
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        char *text = *texts[i];
        *texts[i] = mem_dup(text, text[0] != '\0' ? 1 : 0);
        free(text);
    }
}

/* Decodes the value. An undecodable one has no route and no imports. */
static void read_fact(struct fact *fact, struct str value)
{
    struct model_ref ref = {0};
    struct err e = {0};
    struct model_problems problems = {0};
    json_t *json = json_text_parse(store_value_json(value), &e);
    if (json == NULL || !model_key_parse(fact->node.key, &ref)) {
        log_error("change", "cannot read a stored resource: %s", e.msg);
    } else if (ref.kind == MODEL_MODULE) {
        validation_cache_read_module(json_object_get(json, "compiled"), &fact->module);
        validation_cache_read_file(json_object_get(json, "tags"), &fact->module);
    } else {
        fact->resource = model_decode(ref.kind, json, MODEL_FROM_STORE, NULL, "", &problems);
        if (fact->resource != NULL && ref.kind == MODEL_ROUTE)
            read_route(fact);
        if (fact->resource != NULL && ref.kind == MODEL_LISTENER)
            drop_pem(&fact->resource->listener);
    }
    model_problems_finish(&problems);
    json_decref(json);
}

static struct fact *get(struct validation_cache *f, struct str key, struct str value)
{
    struct hmap_node *n = hmap_get(&f->facts, key);
    if (n != NULL) {
        struct fact *known = container_of(n, struct fact, node);
        if (known->revision == store_value_revision(value))
            return known;
        drop(f, known);
    }
    struct fact *fact = mem_alloc(sizeof(*fact) + key.len + 1);
    memcpy(fact->key, key.p, key.len);
    fact->revision = store_value_revision(value);
    hmap_add(&f->facts, &fact->node, (struct str){fact->key, key.len});
    read_fact(fact, value);
    f->listeners += is_listener(fact);
    return fact;
}

const struct validation_cache_route *validation_cache_route(struct validation_cache *f,
                                                            struct str key, struct str value)
{
    const struct fact *fact = get(f, key, value);
    return fact->resource != NULL ? &fact->route : NULL;
}

const struct validation_cache_route *validation_cache_peek_route(struct validation_cache *f,
                                                                 struct str key)
{
    struct hmap_node *n = hmap_get(&f->facts, key);
    const struct fact *fact = n != NULL ? container_of(n, struct fact, node) : NULL;
    return fact != NULL && fact->resource != NULL ? &fact->route : NULL;
}

const struct model_resource *validation_cache_service(struct validation_cache *f, struct str key,
                                                      struct str value)
{
    return get(f, key, value)->resource;
}

const struct model_listener *validation_cache_listener(struct validation_cache *f, struct str key,
                                                       struct str value)
{
    const struct fact *fact = get(f, key, value);
    return fact->resource != NULL ? &fact->resource->listener : NULL;
}

const struct change_module *validation_cache_module(struct validation_cache *f, struct str key,
                                                    struct str value)
{
    return &get(f, key, value)->module;
}
