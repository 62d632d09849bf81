/* The store may be ahead of the messages. Reading only the keys of one change from such a snapshot
 * would serve a part of a later change. So a batch is all changes up to the snapshot's revision, and
 * it starts when the last of them is queued. */
#include "programs/server/worker/catalog_loader.h"

#include <malloc.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/container.h"
#include "core/base/ilist.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/paused_time.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "core/io/loop.h"
#include "core/shm/node_breakers.h"
#include "core/shm/node_segment.h"
#include "process/scoreboard.h"
#include "proxy/catalog/catalog.h"
#include "proxy/catalog/catalog_stage.h"
#include "proxy/catalog/stored_module.h"
#include "state/change/kv/system_entries.h"
#include "state/store/store.h"
#include "state/store/store_checksum.h"

/* A slice lasts as long as the other work since the previous one, within these limits. */
enum { SLICE_MIN_NS = NS_PER_MS / 2, SLICE_MAX_NS = 8 * NS_PER_MS };

struct change {
    struct ilist_node node;
    uint64_t revision;
    struct ipc_reader unread; /* the end of keys that is not staged yet */
    size_t len;
    char keys[]; /* empty if none of them affects the catalog */
};

struct spent_stage {
    struct catalog_stage *stage;
};

struct catalog_loader {
    struct loop *loop;
    struct catalog_loader_options options;
    struct loop_task slice;
    uint64_t slice_end_ns; /* of the previous slice, if it left work */
    uint64_t last_revision;
    uint64_t damaged_ns; /* when the store was last found damaged; 0: it is intact */
    bool has_gap;        /* a batch was dropped */
    struct ilist queued;
    struct ilist staged;         /* the changes whose keys are in stage */
    struct store_read *read;     /* of the current batch; NULL: there is none */
    uint64_t batch_revision;     /* its last change */
    struct catalog_stage *stage; /* NULL until the batch is complete */
    json_t *compiled_forms;      /* of the batch, for stored_module_share() */
    VEC_OF(struct spent_stage);  /* to be released */
};

/* --- resources --- */

/* Adds the domain's ACME certificate, if one has been issued. */
static void add_certificate(struct store_read *read, struct model_domain *d, struct str key)
{
    json_t *c = system_entries_get(read, SYSTEM_ENTRIES_CERTIFICATE, key, NULL);
    if (c != NULL) {
        free(d->cert);
        free(d->key);
        d->cert = mem_strdup(json_get_string(c, "cert"));
        d->key = mem_strdup(json_get_string(c, "key"));
    }
    json_decref(c);
}

/* Decodes a stored resource into the stage, or else into the catalog. Logs and skips an intact
 * one that this release cannot read. */
static void put_value(struct catalog_loader *l, const struct model_ref *ref, struct str key,
                      struct str value)
{
    struct err e = {0};
    char label[MODEL_LABEL_SIZE];
    struct str json = store_value_json(value);
    struct model_resource *resource = ref->kind == MODEL_MODULE
                                          ? stored_module_decode(json, &e)
                                          : model_decode_stored(ref->kind, json, &e);
    if (resource == NULL) {
        model_ref_label(ref, label);
        log_error("state", "cannot decode %s from the store: %s", label, e.msg);
        return;
    }
    if (ref->kind == MODEL_MODULE)
        stored_module_share(&resource->module, &l->compiled_forms);
    if (ref->kind == MODEL_DOMAIN && resource->domain.acme)
        add_certificate(l->read, &resource->domain, key);
    if (ref->kind == MODEL_ROUTE && str_contains(json, STR("\"" MODEL_UNUSED_FIELD "\":{")))
        json = STR(""); /* it is larger than the decoded route */
    if (l->stage != NULL)
        catalog_stage_put(l->stage, resource, json);
    else
        catalog_put_stored(l->options.catalog, resource, json);
}

static bool affects_catalog(enum model_kind kind)
{
    return kind == MODEL_NAMESPACE || kind == MODEL_DOMAIN || kind == MODEL_SERVICE ||
           kind == MODEL_ROUTE || kind == MODEL_MODULE || kind == MODEL_LISTENER;
}

/* Reads one key. Returns true if it stands for a resource of the catalog, as that of a certificate
 * does for its domain. */
static bool read_key(struct ipc_reader *in, struct str *key, struct model_ref *ref)
{
    const uint64_t table = ipc_read_u64(in);
    *key = ipc_read_bytes(in);
    return (table == STORE_RESOURCES ||
            (table == STORE_ENTRIES &&
             system_entries_key_is(*key, SYSTEM_ENTRIES_CERTIFICATE, key))) &&
           model_key_parse(*key, ref) && affects_catalog(ref->kind);
}

static void stage_key(struct catalog_loader *l, struct ipc_reader *in)
{
    struct model_ref ref;
    struct str key = {0};
    struct str value = {0};
    if (!read_key(in, &key, &ref))
        return;
    struct err e = {0};
    if (store_checksum_is_damaged(l->read, STORE_RESOURCES, key)) {
        store_checksum_report(&e, STORE_RESOURCES, key);
        log_error("state", "%s: this worker keeps the previous version", e.msg);
    } else if (store_get(l->read, STORE_RESOURCES, key, &value)) {
        put_value(l, &ref, key, value);
    } else {
        catalog_stage_remove(l->stage, &ref);
    }
}

static void reset_breaker(struct node_breakers *s, const struct model_ref *ref)
{
    char route[NODE_BREAKERS_ROUTE_SIZE];
    char cron[NODE_BREAKERS_ROUTE_SIZE];
    const struct str name =
        ref->kind == MODEL_ROUTE ? ref->name : node_breakers_format_cron(ref->name, cron);
    (void)node_breakers_enable(s, node_breakers_format_route(ref->ns, name, route), 0,
                               (uint64_t)now_wall_ms());
}

/* A large change takes seconds to load, which must not look like a hang. Returns the time. */
static uint64_t update_heartbeat(const struct catalog_loader *l)
{
    const uint64_t now = now_mono_ns();
    if (atomic_load(&l->options.page->heartbeat_ns) != 0)
        atomic_store(&l->options.page->heartbeat_ns, now + paused_time_ns());
    return now;
}

/* Resets the breakers of the routes and modules that c deleted. Each reset scans all breakers. */
static void reset_breakers(const struct catalog_loader *l, const struct change *c)
{
    struct node_breakers *s =
        l->options.node != NULL ? node_segment_breakers(l->options.node) : NULL;
    struct ipc_reader in = {.rest = {c->keys, c->len}};
    while (s != NULL && in.rest.len > 0 && node_breakers_any_tripped(s)) {
        struct model_ref ref;
        struct str key = {0};
        struct str value = {0};
        if (read_key(&in, &key, &ref) && (ref.kind == MODEL_ROUTE || ref.kind == MODEL_MODULE) &&
            !store_get(l->read, STORE_RESOURCES, key, &value) &&
            store_read_error(l->read, NULL) == ERR_OK)
            reset_breaker(s, &ref);
        (void)update_heartbeat(l);
    }
}

/* --- batches --- */

static uint64_t revision_of(struct store_read *read)
{
    struct str value = {0};
    return store_get(read, STORE_META, STR("revision"), &value) ? store_u64_of(value) : 0;
}

static void drop_changes(struct ilist *changes)
{
    struct ilist_node *n = NULL;
    while ((n = ilist_pop(changes)) != NULL)
        free(container_of(n, struct change, node));
}

static void end_batch(struct catalog_loader *l)
{
    if (l->stage != NULL)
        vec_push(l, (struct spent_stage){l->stage});
    l->stage = NULL;
    json_decref(l->compiled_forms);
    l->compiled_forms = NULL;
    drop_changes(&l->staged);
    store_read_close(l->read);
    l->read = NULL;
}

static void commit(struct catalog_loader *l)
{
    catalog_stage_commit(l->stage);
    ilist_for_each (n, &l->staged)
        reset_breakers(l, container_of(n, struct change, node));
    end_batch(l);
    l->options.on_served(l->options.user, l->batch_revision);
}

/* Later changes build on this batch, so they wait until the whole store is loaded. */
static void drop_batch(struct catalog_loader *l)
{
    end_batch(l);
    l->has_gap = true;
    l->options.on_failed(l->options.user);
}

/* Returns false if there is no snapshot. */
static bool begin_batch(struct catalog_loader *l, const struct change *first)
{
    l->read = l->options.begin_snapshot(l->options.user);
    if (l->read == NULL)
        return false;
    const uint64_t stored = revision_of(l->read);
    l->batch_revision = stored > first->revision ? stored : first->revision;
    return true;
}

/* Does one short step of loading. Returns false if there is none to do now. */
static bool load_step(struct catalog_loader *l)
{
    struct change *c =
        ilist_empty(&l->queued) ? NULL : container_of(l->queued.head.next, struct change, node);
    if (l->has_gap) {
        drop_changes(&l->queued);
        return false;
    }
    if (l->read == NULL) {
        if (c == NULL || c->len > 0)
            return c != NULL && begin_batch(l, c);
        ilist_remove(&c->node);
        l->options.on_served(l->options.user, c->revision);
        free(c);
    } else if (store_read_error(l->read, NULL) != ERR_OK) {
        drop_batch(l);
    } else if (l->last_revision < l->batch_revision) {
        return false;
    } else if (l->stage == NULL) {
        l->stage = catalog_stage_create(l->options.catalog);
    } else if (c == NULL || c->revision > l->batch_revision) {
        if (catalog_stage_prepare(l->stage))
            commit(l);
    } else if (c->unread.rest.len > 0) {
        stage_key(l, &c->unread);
    } else {
        ilist_remove(&c->node);
        ilist_push(&l->staged, &c->node);
    }
    return true;
}

static bool release_step(struct catalog_loader *l)
{
    if (l->n == 0)
        return false;
    l->n -= catalog_stage_release(l->v[l->n - 1].stage);
    return true;
}

/* Releasing keeps pace with loading, so a stream of changes cannot pile up old states. */
static bool step(struct catalog_loader *l)
{
    const bool has_loaded = load_step(l);
    return release_step(l) || has_loaded;
}

/* glibc keeps small freed blocks in its fast bins, and later merges all of them in one call. After
 * 30,000 routes that takes 25 ms. */
static void set_fast_bins(bool is_enabled)
{
    enum { DEFAULT_BYTES = 16 * sizeof(size_t) };
    (void)mallopt(M_MXFAST, is_enabled ? DEFAULT_BYTES : 0);
}

static void on_slice(struct loop_task *t)
{
    struct catalog_loader *l = container_of(t, struct catalog_loader, slice);
    uint64_t now = now_mono_ns();
    const uint64_t gap = l->slice_end_ns != 0 ? now - l->slice_end_ns : 0;
    const uint64_t length = gap < SLICE_MIN_NS ? SLICE_MIN_NS : gap;
    const uint64_t deadline = now + (length < SLICE_MAX_NS ? length : SLICE_MAX_NS);
    const bool frees_much = l->slice_end_ns != 0 && l->n > 0;
    if (frees_much)
        set_fast_bins(false);
    l->slice_end_ns = 0;
    while (l->slice_end_ns == 0 && step(l)) {
        now = now_mono_ns();
        l->slice_end_ns = now >= deadline ? now : 0;
    }
    if (frees_much)
        set_fast_bins(true);
    if (l->slice_end_ns == 0)
        return;
    (void)update_heartbeat(l);
    loop_invalidate_clock(l->loop);
    loop_schedule(l->loop, &l->slice);
}

void catalog_loader_add(struct catalog_loader *l, uint64_t revision, struct ipc_reader keys,
                        uint64_t count)
{
    struct ipc_reader in = keys;
    bool affects = false;
    for (uint64_t i = 0; i < count; i++) {
        struct model_ref ref;
        struct str key = {0};
        if (affects) {
            (void)ipc_read_u64(&in);
            (void)ipc_read_bytes(&in);
        } else {
            affects = read_key(&in, &key, &ref);
        }
    }
    const size_t len = affects ? keys.rest.len - in.rest.len : 0;
    struct change *c = mem_alloc(sizeof(*c) + len);
    c->revision = revision;
    c->len = len;
    c->unread.rest = (struct str){c->keys, len};
    if (len > 0)
        memcpy(c->keys, keys.rest.p, len);
    ilist_push(&l->queued, &c->node);
    l->last_revision = revision;
    if (!ilist_linked(&l->slice.node))
        on_slice(&l->slice);
}

void catalog_loader_complete(struct catalog_loader *l)
{
    while (load_step(l))
        (void)update_heartbeat(l);
    loop_schedule(l->loop, &l->slice);
}

uint64_t catalog_loader_last_revision(const struct catalog_loader *l)
{
    return l->last_revision;
}

/* --- the whole store --- */

static bool load_one(void *user, struct str key, struct str value)
{
    struct catalog_loader *l = user;
    struct model_ref ref;
    (void)update_heartbeat(l);
    if (model_key_parse(key, &ref) && affects_catalog(ref.kind))
        put_value(l, &ref, key, value);
    return true;
}

static void cancel(struct catalog_loader *l)
{
    end_batch(l);
    drop_changes(&l->queued);
    while (release_step(l))
        (void)update_heartbeat(l);
    loop_unschedule(&l->slice);
    l->slice_end_ns = 0;
}

static bool read_certificate(void *user, struct str key, struct str value)
{
    if (str_starts(key, STR("domain\0")) && str_contains(value, STR("\"acme\"")))
        json_decref(system_entries_get(user, SYSTEM_ENTRIES_CERTIFICATE, key, NULL));
    return true;
}

/* Reads all that a load needs, since a load cannot be undone. Checks a damaged store again at most once a second. */
static bool is_intact(struct catalog_loader *l, struct store_read *read)
{
    struct err e = {0};
    if (l->damaged_ns != 0 && now_mono_ns() - l->damaged_ns < NS_PER_S)
        return false;
    store_each(read, STORE_RESOURCES, STR(""), STR(""), read_certificate, read);
    (void)revision_of(read);
    const bool ok = store_checksum_check_table(read, STORE_RESOURCES, &e) == ERR_OK;
    if (!ok && l->damaged_ns == 0)
        log_error("state", "%s: this worker does not load the store", e.msg);
    l->damaged_ns = ok ? 0 : now_mono_ns();
    return ok;
}

bool catalog_loader_load_all(struct catalog_loader *l)
{
    struct store_read *read = l->options.begin_snapshot(l->options.user);
    if (read == NULL || !is_intact(l, read)) {
        store_read_close(read);
        return false;
    }
    cancel(l);
    l->read = read;
    l->last_revision = revision_of(read);
    catalog_clear(l->options.catalog);
    store_each(read, STORE_RESOURCES, (struct str){0}, (struct str){0}, load_one, l);
    l->has_gap = store_read_error(read, NULL) != ERR_OK;
    end_batch(l);
    if (l->has_gap)
        return false;
    l->options.on_served(l->options.user, l->last_revision);
    return true;
}

struct catalog_loader *catalog_loader_create(struct loop *loop,
                                             const struct catalog_loader_options *options)
{
    struct catalog_loader *l = mem_alloc(sizeof(*l));
    l->loop = loop;
    l->options = *options;
    l->slice.run = on_slice;
    ilist_init(&l->queued);
    ilist_init(&l->staged);
    return l;
}

void catalog_loader_destroy(struct catalog_loader *l)
{
    cancel(l);
    vec_finish(l);
    free(l);
}
