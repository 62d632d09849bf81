#include "control/acme/acme_queue.h"

#include <stdio.h>
#include <stdlib.h>

#include "config/model/routes/site_wildcard.h"
#include "control/acme/acme_failure.h"
#include "control/acme/acme_records.h"
#include "control/acme/acme_schedule.h"
#include "control/acme/acme_wildcard.h"
#include "core/base/container.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/codec/x509/local_ca.h"
#include "state/change/kv/system_entries.h"
#include "state/store/store.h"

static void remove_entry(struct acme_queue *all, struct str key)
{
    struct hmap_node *n = hmap_get(&all->all, key);
    if (n == NULL)
        return;
    struct acme_queue_entry *w = container_of(n, struct acme_queue_entry, node);
    hmap_remove(&all->all, n);
    acme_failure_clear(buf_str(&w->key));
    buf_finish(&w->key);
    free(w);
}

static struct acme_queue_entry *set_due(struct acme_queue *all, struct str key, int64_t due_ms)
{
    struct hmap_node *n = hmap_get(&all->all, key);
    struct acme_queue_entry *w = n != NULL ? container_of(n, struct acme_queue_entry, node) : NULL;
    if (w == NULL) {
        w = mem_calloc(1, sizeof(*w));
        buf_init(&w->key, STORE_KEY_MAX);
        (void)!buf_add(&w->key, key); /* store keys fit */
        hmap_add(&all->all, &w->node, buf_str(&w->key));
    }
    w->due_ms = due_ms;
    return w;
}

struct scan {
    struct acme_queue *all;
    struct store_read *read;
};

/* Skips parsing for domains without "acme"; there may be thousands. value is empty for a deleted
 * domain. */
static bool on_domain(void *user, struct str key, struct str value)
{
    const struct scan *l = user;
    const struct str text = value.len > 0 ? store_value_json(value) : value;
    json_t *domain = str_contains(text, STR("\"acme\"")) ? json_text_parse(text, NULL) : NULL;
    int64_t due_ms = acme_records_due_ms(l->read, key, domain);
    const bool uses_dns = due_ms != INT64_MAX || json_object_get(domain, "dns01") != NULL;
    const int64_t idle_ms = acme_wildcard_of(l->read, l->all->ca, key, domain).idle_until_ms;
    if (idle_ms > 0) {
        set_due(l->all, key, idle_ms < due_ms ? idle_ms : due_ms)->uses_dns = uses_dns;
        acme_failure_clear(key);
    } else if (json_get_bool(domain, "acme") &&
               !local_ca_covers_all(json_object_get(domain, "patterns"))) {
        const struct acme_schedule due = acme_schedule_of(l->read, l->all->ca, key, domain);
        due_ms = due.order_ms < due_ms ? due.order_ms : due_ms;
        set_due(l->all, key, due.poll_ms < due_ms ? due.poll_ms : due_ms)->uses_dns = uses_dns;
        acme_failure_report(l->read, l->all->ca, key, domain, due.order_ms);
    } else {
        remove_entry(l->all, key);
        if (due_ms != INT64_MAX)
            set_due(l->all, key, due_ms)->uses_dns = true;
    }
    json_decref(domain);
    return true;
}

static void load(struct scan *l, struct str key)
{
    struct str value = {0};
    (void)on_domain(l, key, store_get(l->read, STORE_RESOURCES, key, &value) ? value : STR(""));
}

static bool on_records(void *user, struct str key, struct str value)
{
    (void)value;
    if (system_entries_key_is(key, SYSTEM_ENTRIES_ACME_RECORDS, &key))
        load(user, key);
    return true;
}

static void clear(struct acme_queue *w)
{
    struct hmap_node *n = NULL;
    while ((n = hmap_any(&w->all)) != NULL)
        remove_entry(w, n->key);
}

void acme_queue_reload_all(struct acme_queue *w)
{
    struct scan l = {.all = w};
    struct err e = {0};
    struct buf prefix;
    clear(w);
    job_failures_clear_job(JOB_FAILURES_ACME_CLEANUP);
    if (store_read_begin(w->store, &l.read, &e) != ERR_OK) {
        log_warn("acme", "cannot read domains: %s", e.msg);
        return;
    }
    store_each(l.read, STORE_RESOURCES, ACME_DOMAIN_KEY_PREFIX, (struct str){0}, on_domain, &l);
    buf_init(&prefix, STORE_KEY_MAX);
    if (system_entries_key(&prefix, SYSTEM_ENTRIES_ACME_RECORDS, STR("")))
        store_each(l.read, STORE_ENTRIES, buf_str(&prefix), STR(""), on_records, &l);
    buf_finish(&prefix);
    if (store_read_end(l.read, &e) != ERR_OK)
        log_warn("acme", "cannot read domains: %s", e.msg);
}

static bool on_tagged_domain(void *user, struct str key, struct str value)
{
    return !str_contains(value, STR(SITE_WILDCARD_TAG)) || on_domain(user, key, value);
}

void acme_queue_reload_below_wildcards(struct acme_queue *w)
{
    struct scan l = {.all = w};
    if (store_read_begin(w->store, &l.read, NULL) != ERR_OK)
        return;
    store_each(l.read, STORE_RESOURCES, ACME_DOMAIN_KEY_PREFIX, STR(""), on_tagged_domain, &l);
    store_read_close(l.read);
}

void acme_queue_reload(struct acme_queue *w, struct str key)
{
    struct scan l = {.all = w};
    if (store_read_begin(w->store, &l.read, NULL) != ERR_OK)
        return;
    load(&l, key);
    store_read_close(l.read);
}

void acme_queue_postpone(struct acme_queue *w, struct str key, int64_t due_ms)
{
    if (hmap_get(&w->all, key) != NULL)
        (void)set_due(w, key, due_ms);
}

const struct acme_queue_entry *acme_queue_first(const struct acme_queue *w)
{
    const struct acme_queue_entry *found = NULL;
    hmap_for_each (n, &w->all) {
        const struct acme_queue_entry *entry = container_of(n, struct acme_queue_entry, node);
        if ((found == NULL || entry->due_ms < found->due_ms) && !w->is_busy(w->user, entry))
            found = entry;
    }
    return found;
}

static struct str namespace_of(const struct acme_queue_entry *entry)
{
    const struct str rest = str_skip(buf_str(&entry->key), ACME_DOMAIN_KEY_PREFIX.len);
    return str_slice(rest, 0, str_index(rest, '\0', 0));
}

/* Namespaces are ordered by name, starting after the one served last. */
static bool goes_before(const struct acme_queue_entry *a, const struct acme_queue_entry *b,
                        struct str last)
{
    const bool a_wraps = str_cmp(namespace_of(a), last) <= 0;
    const bool b_wraps = str_cmp(namespace_of(b), last) <= 0;
    const int order = str_cmp(namespace_of(a), namespace_of(b));
    if (a_wraps != b_wraps)
        return b_wraps;
    return order != 0 ? order < 0 : a->due_ms < b->due_ms;
}

const struct acme_queue_entry *acme_queue_next_due(struct acme_queue *w, int64_t now_ms)
{
    const struct acme_queue_entry *found = NULL;
    hmap_for_each (n, &w->all) {
        const struct acme_queue_entry *entry = container_of(n, struct acme_queue_entry, node);
        if (entry->due_ms <= now_ms &&
            (found == NULL || goes_before(entry, found, str_of(w->last_ns))) &&
            !w->is_busy(w->user, entry))
            found = entry;
    }
    if (found != NULL)
        (void)snprintf(w->last_ns, sizeof(w->last_ns), "%.*s", STR_ARG(namespace_of(found)));
    return found;
}

void acme_queue_init(struct acme_queue *w, struct store *store, const struct acme_schedule_ca *ca,
                     acme_queue_busy_fn is_busy, void *user)
{
    w->is_busy = is_busy;
    w->user = user;
    w->store = store;
    w->ca = ca;
    w->last_ns[0] = '\0';
    hmap_init(&w->all);
}

void acme_queue_finish(struct acme_queue *w)
{
    clear(w);
    hmap_finish(&w->all);
}
