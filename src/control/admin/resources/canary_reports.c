#include "control/admin/resources/canary_reports.h"

#include <inttypes.h>
#include <stdio.h>

#include "config/model/modules/canary_settings.h"
#include "control/admin/admin_lookup.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "core/shm/node_canaries.h"
#include "core/shm/node_segment.h"
#include "proxy/catalog/stored_module.h"
#include "state/change/kv/kv_value.h"
#include "state/change/kv/system_entries.h"
#include "state/change/stored_resource.h"

enum { KEY_SIZE = 17 };

static const char ROLLED_BACK[] = "rolled_back";

/* A module is large and may have many routes, so it is decoded once. */
struct canary {
    struct model_resource *resource;
    uint64_t digest;
};

struct reader {
    struct store_read *read;
    struct canary_reports reports;
    VEC_OF(struct canary);
};

static struct model_resource *load(const struct reader *r, enum model_kind kind, struct str ns,
                                   struct str name)
{
    const struct model_ref ref = {.kind = kind, .ns = ns, .name = name};
    struct str value = {0};
    struct err e = {0};
    if (!stored_resource_get(r->read, &ref, &value))
        return NULL;
    if (kind == MODEL_MODULE) /* as workers do, or the keys would differ */
        return stored_module_decode(store_value_json(value), &e);
    return admin_lookup_decode(kind, value);
}

static struct canary find_canary(struct reader *r, struct str ns, struct str name)
{
    for (size_t i = 0; i < r->n; i++) {
        const struct model_module *m = &r->v[i].resource->module;
        if (str_eq(ns, str_of(m->ns)) && str_eq(name, str_of(m->name)))
            return r->v[i];
    }
    struct canary c = {.resource = load(r, MODEL_MODULE, ns, name)};
    if (c.resource == NULL)
        return c;
    const struct model_module *m = &c.resource->module;
    struct model_resource *stable = load(r, MODEL_MODULE, ns, str_of(m->version_of));
    c.digest = canary_settings_digest(m, stable != NULL ? &stable->module : NULL);
    model_destroy(stable);
    vec_push(r, c);
    return c;
}

static struct str format_key(uint64_t key, char out[KEY_SIZE])
{
    (void)snprintf(out, KEY_SIZE, "%016" PRIx64, key);
    return str_of(out);
}

/* Returns the canary that the report names, if it still has that key. */
static const struct model_module *current(struct reader *r, struct str key, const json_t *report)
{
    char text[KEY_SIZE];
    const struct str ns = json_text_member(report, "namespace");
    const struct canary c = find_canary(r, ns, json_text_member(report, "module"));
    struct model_resource *route = load(r, MODEL_ROUTE, ns, json_text_member(report, "route"));
    const bool is_current =
        c.resource != NULL && route != NULL &&
        str_eq(key, format_key(canary_settings_key(c.digest, &route->route), text));
    model_destroy(route);
    return is_current ? &c.resource->module : NULL;
}

static bool on_stored(void *user, struct str key, struct str value)
{
    struct reader *r = user;
    if (!system_entries_key_is(key, SYSTEM_ENTRIES_CANARY, &key))
        return true;
    json_t *report = json_text_parse(kv_value_json(value), NULL);
    (void)json_object_setn(r->reports.stored, key.p, key.len,
                           current(r, key, report) != NULL ? report : json_null());
    json_decref(report);
    return true;
}

static void read_stored(struct reader *r, struct store *separate)
{
    struct store_read *read = r->read;
    struct buf prefix;
    if (separate != NULL && store_read_begin(separate, &read, NULL) != ERR_OK)
        return;
    buf_init(&prefix, STORE_KEY_MAX);
    if (system_entries_key(&prefix, SYSTEM_ENTRIES_CANARY, STR("")))
        store_each(read, STORE_ENTRIES, buf_str(&prefix), STR(""), on_stored, r);
    buf_finish(&prefix);
    if (separate != NULL)
        store_read_close(read);
}

static json_t *encode_side(const struct verdict_side *s)
{
    return json_pack("{s:I, s:I, s:I, s:I, s:f, s:f}", "requests", (json_int_t)s->requests,
                     "errors", (json_int_t)s->counts[VERDICT_ERRORS], "clientErrors",
                     (json_int_t)s->counts[VERDICT_CLIENT_ERRORS], "rejections",
                     (json_int_t)s->counts[VERDICT_REJECTIONS], "medianMs", verdict_median_ms(s),
                     "cpuMs", verdict_cpu_us(s) / US_PER_MS);
}

static void set_text(json_t *report, const char *name, const char *text)
{
    if (text[0] != '\0')
        json_put_str(report, name, str_of(text));
}

static void add_verdict(json_t *report, const struct node_canaries_entry *e,
                        const struct model_module *m)
{
    /* Workers act on a bad verdict within the next few requests. */
    static const char *const levels[] = {[VERDICT_PENDING] = "pending",
                                         [VERDICT_OK] = "ok",
                                         [VERDICT_WARNING] = "warning",
                                         [VERDICT_BAD] = "warning"};
    char time[NOW_RFC3339_SIZE];
    struct verdict_input sides;
    const struct verdict_limits limits = canary_settings_limits(m);
    const struct verdict v = canary_window_read(e->window, &limits, &sides);
    const bool is_rolled_back = e->rolled_back_ms != 0;
    set_text(report, "verdict", is_rolled_back ? ROLLED_BACK : levels[v.level]);
    set_text(report, "reason", is_rolled_back ? e->texts.reason : v.text);
    if (is_rolled_back) {
        now_rfc3339((int64_t)e->rolled_back_ms, time);
        set_text(report, "rolledBackAt", time);
    }
    json_put(report, "stable", encode_side(&sides.stable));
    json_put(report, "canary", encode_side(&sides.candidate));
}

static void add_local(struct reader *r, const struct node_canaries_entry *e)
{
    char key[KEY_SIZE];
    (void)format_key(e->key, key);
    if (json_object_get(r->reports.stored, key) != NULL ||
        json_object_get(r->reports.local, key) != NULL)
        return;
    json_t *report = json_object();
    set_text(report, "namespace", e->texts.ns);
    set_text(report, "module", e->texts.module);
    set_text(report, "route", e->texts.route);
    const struct model_module *m = current(r, str_of(key), report);
    if (m != NULL)
        add_verdict(report, e, m);
    json_put_shared(r->reports.local, key, m != NULL ? report : json_null());
    json_decref(report);
}

struct canary_reports canary_reports_read(const struct admin_node_env *env, struct store_read *read,
                                          bool only_rollbacks)
{
    struct reader r = {.read = read, .reports = {json_object(), json_object()}};
    struct node_canaries_entry e;
    read_stored(&r, env->state_store);
    for (size_t i = 0; env->node != NULL && i < NODE_CANARIES_SLOTS; i++) {
        if (node_canaries_read(node_segment_canaries(env->node), i, &e) &&
            (!only_rollbacks || e.rolled_back_ms != 0))
            add_local(&r, &e);
    }
    for (size_t i = 0; i < r.n; i++)
        model_destroy(r.v[i].resource);
    vec_finish(&r);
    return r.reports;
}

void canary_reports_finish(struct canary_reports *r)
{
    json_decref(r->stored);
    json_decref(r->local);
}

json_t *canary_reports_list(const struct admin_node_env *env, struct store_read *read)
{
    json_t *list = json_array();
    if (env == NULL)
        return list;
    struct canary_reports all = canary_reports_read(env, read, false);
    (void)json_object_update(all.stored, all.local);
    json_each_member (key, report, all.stored) {
        if (!json_is_null(report))
            json_push_shared(list, report);
    }
    canary_reports_finish(&all);
    return list;
}

bool canary_reports_is_of(const json_t *report, struct str ns, struct str module)
{
    return str_eq(json_text_member(report, "namespace"), ns) &&
           str_eq(json_text_member(report, "module"), module);
}

bool canary_reports_is_rolled_back(const json_t *report)
{
    return str_eq(json_text_member(report, "verdict"), str_of(ROLLED_BACK));
}
