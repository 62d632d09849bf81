#include "state/change/apply/change_kept.h"

#include <stdlib.h>

#include "config/model/operations/hidden_fields.h"
#include "config/model/operations/hidden_input.h"
#include "config/model/operations/hidden_walk.h"
#include "config/model/services/service_sharing.h"
#include "config/model/services/service_url.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "state/change/stored_resource.h"

static void add_note(const struct change_kept *k, const char *label, const char *path)
{
    model_problems_add(k->owners->notes, "", "%s keeps its current value%s%s", label,
                       path[0] != '\0' ? " at " : "", path);
}

static void ask(const struct change_kept *k, const char *label)
{
    model_problems_add_as(k->problems, MODEL_PROBLEM_REQUIRED, "secrets",
                          "the rollback would send the current secret value of %s to another "
                          "destination: choose --secrets keep to send it there, or --secrets "
                          "restore to bring back the old value",
                          label);
}

/* --- hidden fields --- */

struct merge {
    const struct change_kept *kept;
    const char *label;
    const json_t *current;
    const json_t *marks[2];
    bool is_sent; /* a kept value is */
};

static json_t *keep_string(void *user, const struct hidden_walk_string *s)
{
    struct merge *m = user;
    const bool is_hidden = s->is_credential || (json_object_get(m->marks[0], s->path) != NULL &&
                                                json_object_get(m->marks[1], s->path) != NULL);
    json_t *value = is_hidden && !s->is_destination && !s->is_element
                        ? hidden_walk_at(m->current, str_of(s->path))
                        : NULL;
    if (!json_is_string(value) || str_eq(json_text_str(value), s->text))
        return NULL;
    add_note(m->kept, m->label, s->path);
    m->is_sent |= s->is_sent;
    return json_incref(value);
}

static struct model_resource *keep_fields(const struct change_kept *k,
                                          struct model_resource *former,
                                          const struct model_resource *stored, const char *label)
{
    json_t *old = model_encode(former, MODEL_TO_STORE);
    json_t *current = model_encode(stored, MODEL_TO_STORE);
    struct merge m = {
        k, label, current, {hidden_fields_marks(former), hidden_fields_marks(stored)}, false};
    json_t *merged = hidden_walk_map(former->kind, old, keep_string, &m);
    struct model_resource *r = merged != old ? model_decode(former->kind, merged, MODEL_FROM_STORE,
                                                            NULL, label, k->problems)
                                             : NULL;
    if (r != NULL && m.is_sent && k->mode == CHANGE_APPLY_SECRETS_AUTO &&
        hidden_input_has_new_destination(r->kind, current, merged))
        ask(k, label);
    json_decref(merged);
    json_decref(current);
    json_decref(old);
    if (r == NULL)
        return former;
    model_destroy(former);
    return r;
}

static void keep_data(struct change_kept *k, struct model_secret *former,
                      const struct model_secret *stored, const char *label)
{
    if (strcmp(former->data, stored->data) == 0)
        return;
    free(former->data);
    former->data = mem_strdup(stored->data);
    add_note(k, label, "");
    if (k->secrets == NULL)
        k->secrets = json_object();
    json_put_bool(json_ensure_object(k->secrets, former->ns), former->name, true);
}

struct model_resource *change_kept_merge(struct change_kept *k, struct str key,
                                         struct model_resource *former, const char *label)
{
    struct str value = {0};
    struct err e = {0};
    if (k->mode == CHANGE_APPLY_SECRETS_RESTORE ||
        (former->kind != MODEL_SECRET && !hidden_fields_has(former)) ||
        !store_get(k->owners->differences->read, STORE_RESOURCES, key, &value))
        return former;
    struct model_resource *stored = model_decode_stored(former->kind, store_value_json(value), &e);
    if (stored != NULL && former->kind == MODEL_SECRET)
        keep_data(k, &former->secret, &stored->secret, label);
    else if (stored != NULL)
        former = keep_fields(k, former, stored, label);
    model_destroy(stored);
    return former;
}

/* --- the destinations of secrets --- */

/* Finds where the kept secrets of one namespace go, today or after the rollback. */
struct scan {
    struct store_read *read;
    const json_t *changed; /* the stored form by key, or null if it is deleted; NULL: today */
    struct str ns;
    const json_t *names; /* of the secrets */
    json_t *found;       /* a set of destinations, by secret */
    json_t *used;        /* by the resource at hand: the secrets, as a set */
    json_t *targets;     /* likewise, its destinations */
};

/* Returns a new reference to the stored form, or NULL. */
static json_t *read_json(const struct scan *s, const struct model_ref *ref)
{
    struct buf key;
    struct str value = {0};
    buf_init(&key, STORE_KEY_MAX);
    json_t *json =
        model_key(&key, ref) ? json_object_getn(s->changed, buf_str(&key).p, key.len) : NULL;
    buf_finish(&key);
    if (json != NULL)
        return json_is_null(json) ? NULL : json_incref(json);
    return stored_resource_get(s->read, ref, &value)
               ? json_text_parse(store_value_json(value), NULL)
               : NULL;
}

static json_t *add_endpoint(void *user, const struct hidden_walk_string *string)
{
    char endpoint[SERVICE_URL_ENDPOINT_SIZE];
    if (string->is_destination && !string->is_name) {
        (void)service_url_endpoint(string->text, endpoint);
        json_put_bool(user, endpoint, true);
    }
    return NULL;
}

static json_t *add_target(void *user, const struct hidden_walk_string *string)
{
    const struct scan *s = user;
    struct model_ref ref = {.kind = MODEL_SERVICE, .ns = s->ns, .name = string->text};
    if (!string->is_destination)
        return NULL;
    json_t *service = read_json(s, &ref);
    if (service == NULL && service_sharing_split(string->text, &ref.ns, &ref.name))
        service = read_json(s, &ref);
    if (service != NULL)
        hidden_walk_each(MODEL_SERVICE, service, add_endpoint, s->targets);
    else
        (void)add_endpoint(s->targets, string);
    json_decref(service);
    return NULL;
}

/* Any setting or option may name a secret. The key of auth.jwt only verifies, and is never sent. */
static json_t *add_use(void *user, const struct hidden_walk_string *string)
{
    const struct scan *s = user;
    if (!string->is_name && !str_starts(str_of(string->path), STR("/policies/auth/jwt/")) &&
        json_object_getn(s->names, string->text.p, string->text.len) != NULL)
        (void)json_object_setn_new(s->used, string->text.p, string->text.len, json_true());
    return NULL;
}

static void add_resource(struct scan *s, enum model_kind kind, const json_t *resource)
{
    s->used = json_object();
    s->targets = json_object();
    hidden_walk_each(kind, resource, add_use, s);
    if (json_object_size(s->used) > 0)
        hidden_walk_each(kind, resource, add_target, s);
    json_each_member (name, is_used, s->used)
        (void)json_object_update(json_ensure_object(s->found, name), s->targets);
    json_decref(s->targets);
    json_decref(s->used);
}

static bool on_stored(void *user, struct str key, struct str value)
{
    struct scan *s = user;
    struct model_ref ref;
    if (json_object_getn(s->changed, key.p, key.len) != NULL || !model_key_parse(key, &ref))
        return true;
    json_t *resource = json_text_parse(store_value_json(value), NULL);
    add_resource(s, ref.kind, resource);
    json_decref(resource);
    return true;
}

/* written has the changed routes and domains of the namespace, by kind; it may be NULL. */
static json_t *destinations_of(struct scan s, const json_t *written)
{
    static const enum model_kind kinds[] = {MODEL_ROUTE, MODEL_DOMAIN};
    s.found = json_object();
    json_t *ns = read_json(&s, &(struct model_ref){.kind = MODEL_NAMESPACE, .name = s.ns});
    add_resource(&s, MODEL_NAMESPACE, ns);
    json_decref(ns);
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        stored_resource_each(s.read, &(struct model_ref){.kind = kinds[i], .ns = s.ns}, on_stored,
                             &s);
        json_each (resource, json_object_get(written, model_kind_name(kinds[i])))
            add_resource(&s, kinds[i], resource);
    }
    return s.found;
}

static bool has_all(const json_t *set, const json_t *members)
{
    json_each_member (name, member, members) {
        if (json_object_get(set, name) == NULL)
            return false;
    }
    return true;
}

static void check_namespace(const struct change_kept *k, struct scan s, const json_t *written)
{
    json_t *after = destinations_of(s, written);
    s.changed = NULL;
    json_t *today = destinations_of(s, NULL);
    json_each_member (name, destinations, after) {
        char label[MODEL_LABEL_SIZE];
        model_ref_label(&(struct model_ref){MODEL_SECRET, s.ns, .name = str_of(name)}, label);
        if (!has_all(json_object_get(today, name), destinations))
            ask(k, label);
    }
    json_decref(today);
    json_decref(after);
}

static void check_destinations(const struct change_kept *k)
{
    const struct change_differences *d = k->owners->differences;
    json_t *changed = json_object();
    json_t *written = json_object(); /* by namespace */
    for (size_t i = 0; i < d->n; i++) {
        const struct model_resource *r = d->v[i].item.resource;
        json_t *json = r != NULL ? model_encode(r, MODEL_TO_STORE) : json_null();
        json_t *kinds = json_ensure_object(written, json_get_text(json, "namespace"));
        if (r != NULL)
            json_push_shared(json_ensure_array(kinds, model_kind_name(r->kind)), json);
        (void)json_object_setn_new_nocheck(changed, d->v[i].key, d->v[i].key_len, json);
    }
    json_each_member (ns, names, k->secrets) {
        check_namespace(
            k, (struct scan){.read = d->read, .changed = changed, .ns = str_of(ns), .names = names},
            json_object_get(written, ns));
    }
    json_decref(written);
    json_decref(changed);
}

void change_kept_end(struct change_kept *k)
{
    if (k->secrets != NULL && k->mode == CHANGE_APPLY_SECRETS_AUTO)
        check_destinations(k);
    json_decref(k->secrets);
    k->secrets = NULL;
}
