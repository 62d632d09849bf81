#include "state/change/gaps/removed_guards.h"

#include <string.h>

#include "config/model/fields/fields.h"
#include "config/model/model_listener.h"
#include "config/model/policies/restrictions.h"
#include "config/routing/path_pattern.h"
#include "config/routing/path_sets.h"
#include "core/base/log.h"
#include "core/codec/json/json.h"
#include "state/change/gaps/gap_terms.h"

enum { WARNINGS_MAX = 50 };

struct routes {
    VEC_OF(struct model_resource *);
};

struct job {
    json_t *after;
    struct routes remaining; /* decoded on demand */
    bool has_remaining;
    size_t warnings;
};

static bool copy_text(void *user, struct str key, struct str value)
{
    struct model_ref ref;
    const struct str text = store_value_json(value);
    if (model_key_parse(key, &ref) && ref.kind != MODEL_MODULE && ref.kind != MODEL_SECRET)
        (void)json_object_setn_new_nocheck(user, key.p, key.len,
                                           json_stringn_nocheck(text.p, text.len));
    return true;
}

json_t *removed_guards_snapshot(struct store *store)
{
    struct store_read *read = NULL;
    struct err e = {0};
    json_t *texts = json_object();
    if (store_read_begin(store, &read, &e) == ERR_OK)
        store_each(read, STORE_RESOURCES, STR(""), STR(""), copy_text, texts);
    if (read == NULL || store_read_end(read, &e) != ERR_OK) {
        log_warn("state", "cannot compare the guards: %s", e.msg);
        (void)json_object_clear(texts);
    }
    return texts;
}

static struct str key_at(void *it)
{
    return (struct str){json_object_iter_key(it), json_object_iter_key_len(it)};
}

static struct model_resource *decode_at(void *it)
{
    struct model_ref ref;
    struct err e = {0};
    if (!model_key_parse(key_at(it), &ref))
        return NULL;
    return model_decode_stored(ref.kind, json_text_str(json_object_iter_value(it)), &e);
}

/* --- removed fields --- */

bool removed_guards_is_guard(const struct model_resource *r, struct str name)
{
    if (!str_starts(name, STR("policies."))) {
        const struct fields_field *f = fields_find(r->kind, name, MODEL_FROM_STORE);
        return f == NULL || (f->role & ~(unsigned)(FIELDS_NEUTRAL | FIELDS_EJECTS)) != 0;
    }
    const struct str policy = str_skip(name, strlen("policies."));
    const json_t *all = r->kind == MODEL_ROUTE ? r->route.policies : r->namespace.policies;
    const struct model_route alone = {.policies = json_object()};
    (void)json_object_setn(alone.policies, policy.p, policy.len,
                           json_object_getn(all, policy.p, policy.len));
    const bool is_guard = guard_settings_any((struct guard_settings){.route = &alone});
    json_decref(alone.policies);
    return is_guard;
}

static void check_fields(struct job *j, const struct model_resource *r, const char *label,
                         struct str names)
{
    struct str name;
    while (str_next_item(&names, &name)) {
        if (!removed_guards_is_guard(r, name))
            continue;
        log_warn("state", "removing %.*s from %s may weaken a guard", STR_ARG(name), label);
        j->warnings++;
        return;
    }
}

/* --- deleted routes --- */

static bool contains_paths(const struct model_route *outer, const struct model_route *inner)
{
    struct path_pattern *a = NULL;
    struct path_pattern *b = NULL;
    struct err e = {0};
    const bool contains = outer->paths.n == 1 && inner->paths.n == 1 &&
                          path_pattern_create(str_of(outer->paths.v[0]), &a, &e) == ERR_OK &&
                          path_pattern_create(str_of(inner->paths.v[0]), &b, &e) == ERR_OK &&
                          path_sets_contains(a, b);
    path_pattern_unref(a);
    path_pattern_unref(b);
    return contains;
}

static bool has_same_conditions(const struct model_resource *a, const struct model_resource *b)
{
    const struct fields_field *f = NULL;
    json_t *of_a = model_encode(a, MODEL_TO_STORE);
    json_t *of_b = model_encode(b, MODEL_TO_STORE);
    bool is_same = true;
    while (is_same && fields_next(MODEL_ROUTE, FIELDS_MATCHES, &f)) {
        const json_t *x = policies_value_at(of_a, f->name);
        const json_t *y = policies_value_at(of_b, f->name);
        is_same = strcmp(f->name, "paths") == 0 || x == y || json_equal(x, y) != 0;
    }
    json_decref(of_a);
    json_decref(of_b);
    return is_same;
}

/* Returns true if a route between the two takes all requests of gone before open can. */
static bool is_shielded(const struct routes *near, const struct model_resource *gone,
                        const struct model_resource *open)
{
    for (size_t i = 0; i < near->n; i++) {
        const struct model_resource *r = near->v[i];
        if (contains_paths(&r->route, &gone->route) && contains_paths(&open->route, &r->route) &&
            !contains_paths(&r->route, &open->route) && has_same_conditions(r, open))
            return true;
    }
    return false;
}

static void read_remaining(struct job *j)
{
    for (void *it = json_object_iter(j->after); it != NULL && !j->has_remaining;
         it = json_object_iter_next(j->after, it)) {
        struct model_resource *r = str_starts(key_at(it), STR("route\0")) ? decode_at(it) : NULL;
        if (r != NULL)
            vec_push(&j->remaining, r);
    }
    j->has_remaining = true;
}

/* Returns a route that may get requests of gone, and lacks one of its guards; or NULL. */
static const char *find_open_heir(struct job *j, const struct model_resource *gone)
{
    const struct guard_settings guards = {.route = &gone->route};
    struct routes near = {0};
    const char *found = NULL;
    if (!guard_settings_any(guards))
        return NULL;
    read_remaining(j);
    for (size_t i = 0; i < j->remaining.n; i++) {
        const struct model_route *r = &j->remaining.v[i]->route;
        if (strcmp(r->ns, gone->route.ns) == 0 &&
            model_listener_hosts_overlap(&r->match.hosts, &gone->route.match.hosts) &&
            gap_terms_may_overlap(r, &gone->route))
            vec_push(&near, j->remaining.v[i]);
    }
    for (size_t i = 0; i < near.n && found == NULL; i++) {
        const struct guard_settings heir = {.route = &near.v[i]->route};
        if (!guard_settings_include(heir, guards, NULL) && !restrictions_turns_away(heir, guards) &&
            !is_shielded(&near, gone, near.v[i]))
            found = heir.route->name;
    }
    vec_finish(&near);
    return found;
}

static void check_deletion(struct job *j, const struct model_resource *r, const char *label)
{
    const char *heir = r->kind == MODEL_ROUTE ? find_open_heir(j, r) : NULL;
    if (heir != NULL)
        log_warn("state", "deleting %s may weaken a guard: route %s lacks it", label, heir);
    else if (r->kind == MODEL_DOMAIN && r->domain.client_ca[0] != '\0')
        log_warn("state", "deleting %s may weaken a guard: it has a clientCa", label);
    else
        return;
    j->warnings++;
}

/* A fixed response guards only if it is an error, or has exceptions. */
static void drop_fixed_response(struct model_resource *r)
{
    if (r->kind != MODEL_ROUTE)
        return;
    (void)json_object_del(r->route.policies, "redirect");
    if (policies_value_at(r->route.policies, "respond.unless") == NULL &&
        json_integer_value(policies_value_at(r->route.policies, "respond.status")) < 400)
        (void)json_object_del(r->route.policies, "respond");
}

void removed_guards_log(struct store *store, json_t *before, const json_t *removed)
{
    struct job j = {.after = json_object_size(before) > 0 ? removed_guards_snapshot(store) : NULL};
    for (void *it = json_object_iter(before); it != NULL && j.warnings < WARNINGS_MAX;
         it = json_object_iter_next(before, it)) {
        char label[MODEL_LABEL_SIZE];
        const struct str key = key_at(it);
        const json_t *names = json_object_getn(removed, key.p, key.len);
        const bool is_deleted = json_object_getn(j.after, key.p, key.len) == NULL;
        struct model_resource *r = is_deleted || names != NULL ? decode_at(it) : NULL;
        if (r == NULL)
            continue;
        const struct model_ref ref = model_ref_of(r);
        model_ref_label(&ref, label);
        drop_fixed_response(r);
        if (is_deleted)
            check_deletion(&j, r, label);
        else
            check_fields(&j, r, label, json_text_str(names));
        model_destroy(r);
    }
    for (size_t i = 0; i < j.remaining.n; i++)
        model_destroy(j.remaining.v[i]);
    vec_finish(&j.remaining);
    json_decref(j.after);
}
