#include "acme/acme_queue.h"

#include <stdio.h>
#include <stdlib.h>

#include "acme/acme_failure.h"
#include "acme/acme_schedule.h"
#include "base/container.h"
#include "base/log.h"
#include "base/mem.h"
#include "codec/json/json.h"
#include "codec/x509/local_ca.h"
#include "store/store.h"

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

static void set_due(struct acme_queue *all, struct str key, int64_t due_ms)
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
}

struct scan {
    struct acme_queue *all;
    struct store_read *read;
};

/* Skips parsing for domains without "acme"; there may be thousands. */
static bool on_domain(void *user, struct str key, struct str value)
{
    const struct scan *l = user;
    const struct str text = store_value_json(value);
    json_t *domain = str_contains(text, STR("\"acme\"")) ? json_text_parse(text, NULL) : NULL;
    if (json_is_true(json_object_get(domain, "acme")) &&
        !local_ca_covers_all(json_object_get(domain, "patterns"))) {
        const struct acme_schedule due = acme_schedule_of(l->read, l->all->ca, key, domain);
        set_due(l->all, key, due.order_ms < due.poll_ms ? due.order_ms : due.poll_ms);
        acme_failure_report(l->read, l->all->ca, key, domain, due.order_ms);
    } else {
        remove_entry(l->all, key);
    }
    json_decref(domain);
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
    clear(w);
    if (store_read_begin(w->store, &l.read, &e) != ERR_OK) {
        log_warn("acme", "cannot read domains: %s", e.msg);
        return;
    }
    store_each(l.read, STORE_RESOURCES, ACME_DOMAIN_KEY_PREFIX, (struct str){0}, on_domain, &l);
    store_read_end(l.read);
}

void acme_queue_reload(struct acme_queue *w, struct str key)
{
    struct scan l = {.all = w};
    struct str value = {0};
    if (store_read_begin(w->store, &l.read, NULL) != ERR_OK)
        return;
    if (store_get(l.read, STORE_RESOURCES, key, &value))
        (void)on_domain(&l, key, value);
    else
        remove_entry(w, key);
    store_read_end(l.read);
}

void acme_queue_postpone(struct acme_queue *w, struct str key, int64_t due_ms)
{
    if (hmap_get(&w->all, key) != NULL)
        set_due(w, key, due_ms);
}

const struct acme_queue_entry *acme_queue_first(const struct acme_queue *w)
{
    const struct acme_queue_entry *found = NULL;
    hmap_for_each (n, &w->all) {
        const struct acme_queue_entry *entry = container_of(n, struct acme_queue_entry, node);
        if (found == NULL || entry->due_ms < found->due_ms)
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
            (found == NULL || goes_before(entry, found, str_of(w->last_ns))))
            found = entry;
    }
    if (found != NULL)
        (void)snprintf(w->last_ns, sizeof(w->last_ns), "%.*s", STR_ARG(namespace_of(found)));
    return found;
}

void acme_queue_init(struct acme_queue *w, struct store *store, const struct acme_schedule_ca *ca)
{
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
