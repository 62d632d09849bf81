#include "control/file_sync/init_sites.h"

#include <stdio.h>
#include <stdlib.h>

#include "config/file/origins.h"
#include "config/file/sites/site_members.h"
#include "config/file/sites/site_modules.h"
#include "config/file/sites/sites.h"
#include "config/model/fields/fields.h"
#include "config/model/modules/module_file.h"
#include "config/model/policies/policies.h"
#include "config/model/policies/restrictions.h"
#include "config/model/site_credentials.h"
#include "control/file_sync/init_hash.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "state/change/apply/change_restored.h"
#include "state/change/stored_resource.h"

enum { PATH_SIZE = 48 };

struct search {
    const struct init_sites *in;
    struct buf init_key;
    json_t *sites; /* the site_members_keys() of the file's sites, once needed; a set */
    init_sites_credential_fn fn;
    void *user;
};

static bool is_listed(struct search *s, struct str key)
{
    buf_clear(&s->init_key);
    const bool fits = init_hash_key(&s->init_key, key);
    assert(fits);
    return init_missing_contains(s->in->file, buf_str(&s->init_key));
}

static void search_resources(struct search *s, struct str prefix, store_each_fn fn)
{
    buf_init(&s->init_key, (size_t)2 * STORE_KEY_MAX);
    store_each(s->in->writer->read, STORE_RESOURCES, prefix, STR(""), fn, s);
    buf_finish(&s->init_key);
    json_decref(s->sites);
}

/* --- values --- */

static bool is_guard_policy(const char *name)
{
    const struct policies_field *f = policies_field_at(name);
    return f != NULL && (f->guard == POLICIES_FILTERS || f->guard == POLICIES_AUTHENTICATES);
}

static bool is_exception(const struct model_route *route, struct str name)
{
    if (!str_starts(name, STR("policies.")))
        return str_eq(name, STR("skipModules"));
    name = str_skip(name, strlen("policies."));
    return json_is_false(json_object_getn(route->policies, name.p, name.len)) &&
           is_guard_policy(name.p);
}

static bool is_tagged(const struct model_resource *r)
{
    for (size_t i = 0; r->kind == MODEL_ROUTE && i < r->route.tags.n; i++) {
        if (str_starts(str_of(r->route.tags.v[i]), STR(SITE_MEMBERS_TAG)))
            return true;
    }
    return false;
}

static json_t *find_surplus(const struct model_resource *entry, change_merge_mask stated,
                            const struct model_resource *stored, const json_t *restored,
                            bool is_site)
{
    if (!is_site && restored == NULL)
        return NULL;
    json_t *present = change_merge_fields(stored, CHANGE_MERGE_ALL);
    json_t *given = NULL;
    json_t *derived = NULL;
    json_t *surplus = NULL;
    json_each_member (name, hash, present) {
        if (!json_equal(hash, json_object_get(restored, name)) &&
            !(is_site && is_exception(&stored->route, str_of(name))))
            continue;
        if (given == NULL) {
            given = change_merge_fields(entry, stated);
            derived = change_merge_fields(entry, CHANGE_MERGE_ALL);
        }
        if (json_object_get(given, name) != NULL ||
            json_equal(hash, json_object_get(derived, name)))
            continue;
        surplus = surplus != NULL ? surplus : json_object();
        json_put_shared(surplus, name, hash);
    }
    json_decref(present);
    json_decref(given);
    json_decref(derived);
    return surplus;
}

json_t *init_sites_surplus(const struct model_resource *entry, change_merge_mask stated,
                           const struct model_resource *stored, const json_t *restored)
{
    return find_surplus(entry, stated, stored, restored, is_tagged(entry) || is_tagged(stored));
}

/* --- late tags --- */

const char *init_sites_late_tag(const struct config *c, enum model_kind kind, size_t index)
{
    const size_t first = (size_t)json_get_int(c->top_level.first, "routes");
    if (kind == MODEL_MODULE) {
        return site_modules_tag_of(
            json_object_get(c->origins, SITES_FILE_TAGS),
            json_array_get(json_object_get(c->init_resources, "modules"), index));
    }
    if (kind != MODEL_ROUTE || index < first)
        return NULL;
    return json_string_value(
        json_array_get(json_object_get(c->origins, SITES_LATE_TAGS), index - first));
}

bool init_sites_has_tag(const struct model_resource *r, const char *tag)
{
    return model_strings_has(r->kind == MODEL_MODULE ? &r->module.tags : &r->route.tags, tag);
}

static bool is_late_tag(enum model_kind kind, struct str tag)
{
    return kind == MODEL_MODULE ? module_file_parse(tag).use != MODULE_FILE_NONE
                                : str_starts(tag, STR(SITE_MEMBERS_TAG));
}

void init_sites_set_tag(struct model_resource *r, const char *tag)
{
    struct model_strings *tags = r->kind == MODEL_MODULE ? &r->module.tags : &r->route.tags;
    size_t kept = 0;
    if (tag != NULL && model_strings_has(tags, tag))
        return;
    for (size_t i = 0; i < tags->n; i++) {
        if (is_late_tag(r->kind, str_of(tags->v[i])))
            free(tags->v[i]);
        else
            tags->v[kept++] = tags->v[i];
    }
    tags->n = kept;
    if (tag != NULL && kept < FIELDS_LIST_MAX) /* the store could not decode a longer list */
        vec_push(tags, mem_strdup(tag));
}

bool init_sites_tag_ends_exception(const struct model_resource *entry, change_merge_mask stated,
                                   const struct model_resource *stored)
{
    const bool becomes_site = stored->kind == MODEL_ROUTE && !is_tagged(stored);
    json_t *exceptions = find_surplus(entry, stated, stored, NULL, becomes_site);
    const bool found = exceptions != NULL;
    json_decref(exceptions);
    return found;
}

/* --- routes --- */

/* late_tag may be NULL. */
static json_t *keys_of(const json_t *route, const char *late_tag)
{
    const struct str ns = json_text_str(fields_member(route, "namespace"));
    return site_members_keys(route, ns.len > 0 ? ns.p : "default",
                             late_tag != NULL ? late_tag : site_members_tag_of(route), true);
}

static json_t *index_sites(const struct config *c)
{
    const json_t *routes = json_object_get(c->init_resources, "routes");
    const size_t first = (size_t)json_get_int(c->top_level.first, "routes");
    json_t *sites = json_object();
    for (size_t i = first; i < json_array_size(routes); i++) {
        char path[PATH_SIZE];
        (void)snprintf(path, sizeof(path), "routes[%zu]", i - first);
        char *place = origins_translate(c->origins, str_of(path)); /* only sites have one */
        json_t *keys = place != NULL ? keys_of(json_array_get(routes, i),
                                               init_sites_late_tag(c, MODEL_ROUTE, i))
                                     : NULL;
        json_each (item, keys)
            json_put_bool(sites, json_string_value(item), true);
        json_decref(keys);
        free(place);
    }
    return sites;
}

static bool is_of_listed_site(struct search *s, const json_t *route)
{
    json_t *keys = keys_of(route, NULL);
    bool found = false;
    if (s->sites == NULL)
        s->sites = index_sites(s->in->config);
    for (size_t i = 0; i < json_array_size(keys) && !found; i++)
        found = json_object_get(s->sites, json_string_value(json_array_get(keys, i))) != NULL;
    json_decref(keys);
    return found;
}

/* Any module in front of an upstream or a folder may reject requests. */
static bool has_module_in_front(const struct model_route *route)
{
    return route->modules.n > 0 &&
           (route->service[0] != '\0' || json_object_get(route->policies, "static") != NULL);
}

static bool is_guard(const json_t *route)
{
    struct model_problems problems = {0};
    struct model_resource *r =
        model_decode(MODEL_ROUTE, route, MODEL_FROM_STORE, NULL, "", &problems);
    const struct guard_settings s = {.route = r != NULL ? &r->route : NULL};
    const bool guards = r == NULL || has_module_in_front(s.route) || restrictions_any(s) ||
                        restrictions_responder(s, POLICIES_REJECTS) != NULL;
    model_problems_finish(&problems);
    model_destroy(r);
    return guards && !site_members_is_exception(route);
}

static bool is_restored(const struct search *s, struct str key)
{
    json_t *fields = change_restored_fields(s->in->writer->read, key);
    const bool found = fields != NULL;
    json_decref(fields);
    return found;
}

/* Returns true if neither an entry nor a file's record decides about the resource. */
static bool is_unclaimed(struct search *s, struct str key)
{
    const struct change_writer *w = s->in->writer;
    return !is_listed(s, key) && !change_writer_owns(w, key) &&
           !(s->in->spares_other_files && change_writer_is_owned(w->read, key));
}

static void adopt(const struct search *s, struct str key)
{
    struct change_writer *w = s->in->writer;
    if (w->adopted == NULL)
        w->adopted = json_object();
    (void)json_object_setn_new_nocheck(w->adopted, key.p, key.len, json_true());
}

static void adopt_part(struct search *s, enum model_kind kind, struct str ns, const json_t *name)
{
    const struct model_ref ref = {.kind = kind,
                                  .ns = ns,
                                  .name = json_is_object(name) ? json_text_member(name, "name")
                                                               : json_text_str(name)};
    struct buf key;
    buf_init(&key, STORE_KEY_MAX);
    if (ref.name.len > 0 && model_key(&key, &ref) && is_restored(s, buf_str(&key)) &&
        is_unclaimed(s, buf_str(&key)))
        adopt(s, buf_str(&key));
    buf_finish(&key);
}

/* Adopts what the same restore has brought back for a route. */
static void adopt_parts(struct search *s, struct str ns, const json_t *route)
{
    static const char *const lists[] = {"modules", "guards"};
    const json_t *auth = json_object_get(json_object_get(route, "policies"), "auth");
    adopt_part(s, MODEL_SERVICE, ns, json_object_get(route, "service"));
    adopt_part(s, MODEL_COLLECTION, ns, json_object_get(auth, "credentials"));
    for (size_t l = 0; l < ARRAY_LEN(lists); l++) {
        const json_t *modules = json_object_get(route, lists[l]);
        for (size_t i = 0; i < json_array_size(modules); i++)
            adopt_part(s, MODEL_MODULE, ns, json_array_get(modules, i));
    }
}

static void add_stray(struct search *s, struct str key, const json_t *route, bool is_from_file)
{
    char label[MODEL_LABEL_SIZE];
    struct model_ref ref;
    const struct str path = json_text_str(json_array_get(json_object_get(route, "paths"), 0));
    if (!model_key_parse(key, &ref))
        return;
    model_ref_label(&ref, label);
    if (!is_from_file && is_guard(route)) {
        model_problems_add(s->in->guards, "", "%s guards the path %.*s, which the file lacks",
                           label, STR_ARG(path));
    } else if (s->in->report != NULL) {
        model_problems_add(s->in->report, "", "%s serves the path %.*s, which the file lacks",
                           label, STR_ARG(path));
    } else {
        adopt(s, key);
        adopt_parts(s, ref.ns, route);
    }
}

static bool on_route(void *user, struct str key, struct str value)
{
    struct search *s = user;
    if (!is_unclaimed(s, key))
        return true;
    const bool is_from_file = is_restored(s, key);
    if (!is_from_file && !str_contains(value, STR(SITE_MEMBERS_TAG)))
        return true;
    json_t *route = json_text_parse(store_value_json(value), NULL);
    if ((is_from_file || site_members_tag_of(route) != NULL) && is_of_listed_site(s, route))
        add_stray(s, key, route, is_from_file);
    json_decref(route);
    return true;
}

void init_sites_find_routes(const struct init_sites *s)
{
    search_resources(&(struct search){.in = s}, STR("route\0"), on_route);
}

/* --- users and keys --- */

static bool on_document(void *user, struct str key, struct str value)
{
    struct search *s = user;
    if (!is_listed(s, key))
        s->fn(s->user, buf_str(&s->init_key), value);
    return true;
}

static bool on_collection(void *user, struct str key, struct str value)
{
    struct search *s = user;
    const struct change_writer *w = s->in->writer;
    struct model_ref ref;
    (void)value;
    if (!model_key_parse(key, &ref) || !site_credentials_is_collection(&ref) ||
        (!is_listed(s, key) && !change_writer_owns(w, key)))
        return true;
    stored_resource_each(w->read,
                         &(struct model_ref){MODEL_DOCUMENT, ref.ns, .collection = ref.name},
                         on_document, s);
    return true;
}

void init_sites_each_credential(const struct init_sites *s, init_sites_credential_fn fn, void *user)
{
    search_resources(&(struct search){.in = s, .fn = fn, .user = user}, STR("collection\0"),
                     on_collection);
}
