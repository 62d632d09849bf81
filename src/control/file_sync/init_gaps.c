#include "control/file_sync/init_gaps.h"

#include <stdio.h>
#include <stdlib.h>

#include "config/file/origins.h"
#include "config/model/fields/fields.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/codec/json/json.h"
#include "proxy/setup/change_setup.h"
#include "state/change/gaps/gap_claims.h"
#include "state/change/gaps/guard_gaps.h"
#include "state/change/stored_resource.h"

enum { WARNINGS_MAX = 50, OTHER_ROUTES_MAX = 1000, TEXT_SIZE = 2048 };

struct job {
    const struct config *config;
    struct store_read *read;
    json_t *keys;       /* the store keys of the file's resources, as a set */
    json_t *namespaces; /* the enum gap_scope_input that the file sets, by name */
    json_t *claims;
    size_t warnings;
    /* Of the current namespace: */
    struct gap_scope scope;
    unsigned inputs;
    size_t other_routes;
    VEC_OF(struct model_resource *);
};

static bool warn(void *user, const struct guard_gaps_finding *f)
{
    struct job *j = user;
    char label[MODEL_LABEL_SIZE];
    char text[TEXT_SIZE];
    char lines[ORIGINS_LINES_SIZE];
    json_auto_t *routes = guard_gaps_routes(f);
    model_ref_label(&f->subject, label);
    (void)snprintf(text, sizeof(text), "%s: %s: %s", label, f->field, f->text);
    if (j->warnings < WARNINGS_MAX)
        log_warn("change", "%s%s", origins_lines(j->config->origins, routes, lines), text);
    else if (j->warnings == WARNINGS_MAX)
        log_warn("change", "there are more guard gaps; see dgate doctor");
    return ++j->warnings <= WARNINGS_MAX;
}

static void note_entries(struct job *j, const char *list, enum model_kind kind, unsigned inputs)
{
    const json_t *entries = json_object_get(j->config->init_resources, list);
    struct buf key;
    buf_init(&key, STORE_KEY_MAX);
    for (size_t i = 0; i < json_array_size(entries); i++) {
        json_t *entry = json_array_get(entries, i);
        const struct str name = json_text_str(fields_member(entry, "name"));
        struct str ns =
            kind == MODEL_NAMESPACE ? name : json_text_str(fields_member(entry, "namespace"));
        ns = ns.len > 0 ? ns : STR("default");
        const json_int_t known = json_integer_value(json_object_getn(j->namespaces, ns.p, ns.len));
        (void)json_object_setn_new(j->namespaces, ns.p, ns.len, json_integer(known | inputs));
        buf_clear(&key);
        if (kind != MODEL_NAMESPACE &&
            model_key(&key, &(struct model_ref){.kind = kind, .ns = ns, .name = name}))
            (void)json_object_setn_new_nocheck(j->keys, buf_str(&key).p, key.len, json_true());
    }
    buf_finish(&key);
}

static const struct model_resource *decode(struct job *j, enum model_kind kind, struct str value)
{
    struct err e;
    struct model_resource *r = model_decode_stored(kind, store_value_json(value), &e);
    vec_push(j, r);
    return r;
}

static bool on_stored(void *user, struct str key, struct str value)
{
    struct job *j = user;
    const bool is_in_file = json_object_getn(j->keys, key.p, key.len) != NULL;
    const struct model_resource *r = NULL;
    struct model_ref ref;
    if (!model_key_parse(key, &ref))
        return true;
    if (ref.kind == MODEL_DOMAIN)
        gap_scope_add_stored_domain(&j->scope, ref.name, store_value_json(value));
    else if (is_in_file || (ref.kind == MODEL_ROUTE && j->other_routes++ < OTHER_ROUTES_MAX))
        r = decode(j, ref.kind, value);
    if (r != NULL && r->kind == MODEL_ROUTE) {
        vec_push(&j->scope, ((struct gap_scope_route){
                                &r->route, .inputs = is_in_file ? GAP_SCOPE_ALL : j->inputs}));
    } else if (r != NULL) {
        guard_gaps_check_resource(r, warn, j);
    }
    return true;
}

static void check_namespace(struct job *j, struct str name)
{
    static const enum model_kind kinds[] = {MODEL_SERVICE, MODEL_DOMAIN, MODEL_ROUTE};
    const struct model_resource *ns = NULL;
    struct str value = {0};
    if (stored_resource_get(j->read, &(struct model_ref){.kind = MODEL_NAMESPACE, .name = name},
                            &value))
        ns = decode(j, MODEL_NAMESPACE, value);
    if (ns != NULL && (j->inputs & GAP_SCOPE_NAMESPACE) != 0)
        guard_gaps_check_resource(ns, warn, j);
    j->other_routes = 0;
    j->scope = (struct gap_scope){.ns = ns != NULL ? &ns->namespace : NULL,
                                  .read = j->read,
                                  .claims = j->claims,
                                  .server = change_setup_server(j->config)};
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        stored_resource_each(j->read, &(struct model_ref){.kind = kinds[i], .ns = name}, on_stored,
                             j);
    }
    guard_gaps_check_routes(&j->scope, warn, j);
    gap_scope_finish(&j->scope);
    for (size_t i = 0; i < j->n; i++)
        model_destroy(j->v[i]);
    vec_finish(j);
}

void init_gaps_log(struct store *store, const struct config *config)
{
    struct job j = {.config = config};
    struct err e = {0};
    const char *name = NULL;
    json_t *inputs = NULL;
    if (store_read_begin(store, &j.read, &e) != ERR_OK)
        return;
    j.keys = json_object();
    j.namespaces = json_object();
    note_entries(&j, "namespaces", MODEL_NAMESPACE, GAP_SCOPE_NAMESPACE);
    note_entries(&j, "domains", MODEL_DOMAIN, GAP_SCOPE_DOMAINS);
    note_entries(&j, "services", MODEL_SERVICE, GAP_SCOPE_SERVICE);
    note_entries(&j, "routes", MODEL_ROUTE, 0);
    j.claims = json_object_size(j.namespaces) > 0 ? gap_claims_of_store(j.read, NULL) : NULL;
    json_object_foreach(j.namespaces, name, inputs)
    {
        j.inputs = (unsigned)json_integer_value(inputs);
        check_namespace(&j, str_of(name));
    }
    json_decref(j.claims);
    json_decref(j.keys);
    json_decref(j.namespaces);
    store_read_close(j.read);
}
