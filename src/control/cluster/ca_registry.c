/* A poll reads the keys, which needs a quorum, and then the member list. */
#include "control/cluster/ca_registry.h"

#include <stdlib.h>

#include "core/base/container.h"
#include "core/base/ilist.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/io/timeout.h"
#include "state/etcd/etcd_client.h"
#include "state/etcd/etcd_folder.h"
#include "state/etcd/etcd_keys.h"
#include "state/etcd/managed/etcd_members.h"

enum {
    POLL_INTERVAL_MS = 1000,
    POLL_SOON_MS = 100,
    TIMEOUT_MS = 4000,
    REQUEST_MAX = 1024 * 1024,
    KEY_SIZE = 320,
};

struct ca_registry {
    struct ca_registry_options options;
    struct etcd_keys keys;
    struct etcd_folder entries;
    struct etcd_folder live;
    struct ca_registry_view view;
    struct ca_registry_view next; /* being read */
    bool has_changed;             /* since the last on_poll */
    struct etcd_request *poll;
    struct timeout timer;
    struct ilist sent;     /* writes */
    struct ilist answered; /* writes that wait for the next poll */
};

struct write {
    struct ilist_node node;
    struct ca_registry *registry;
    struct etcd_request *request;
    struct err error;
    ca_registry_done_fn done;
    void *user;
};

/* --- the view --- */

static void finish_view(struct ca_registry_view *v)
{
    json_t *const all[] = {v->entries, v->members, v->unstarted, v->live, v->plain_key};
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        json_decref(all[i]);
    *v = (struct ca_registry_view){0};
}

static bool are_equal(const struct ca_registry_view *a, const struct ca_registry_view *b)
{
    return json_equal(a->entries, b->entries) && json_equal(a->members, b->members) &&
           json_equal(a->unstarted, b->unstarted) && json_equal(a->live, b->live) &&
           json_equal(a->plain_key, b->plain_key);
}

const struct ca_registry_view *ca_registry_view(const struct ca_registry *r)
{
    return &r->view;
}

const json_t *ca_registry_get(const struct ca_registry_view *v, const char *folder,
                              const char *name)
{
    char key[KEY_SIZE];
    (void)snprintf(key, sizeof(key), "%s%s", folder, name);
    return json_object_get(v->entries, key);
}

const char *ca_registry_name_in(const char *key, const char *folder)
{
    return str_starts(str_of(key), str_of(folder)) ? key + strlen(folder) : NULL;
}

bool ca_registry_is_removed(const struct ca_registry_view *v, const char *name)
{
    const json_t *removal = ca_registry_get(v, "removed/", name);
    const char *id = json_get_text(removal, "member");
    return removal != NULL &&
           (id[0] == '\0' ||
            (json_object_get(v->unstarted, id) == NULL &&
             strcmp(id, json_get_text(json_object_get(v->members, name), "id")) != 0));
}

/* --- polling --- */

static void end_poll(struct ca_registry *r, const struct err *e)
{
    struct ilist_node *n = NULL;
    finish_view(&r->next);
    timeout_set(&r->timer, POLL_INTERVAL_MS);
    while ((n = ilist_pop(&r->answered)) != NULL) {
        struct write *w = container_of(n, struct write, node);
        if (w->done != NULL)
            w->done(w->user, &w->error);
        free(w);
    }
    if (!ilist_empty(&r->sent))
        return;
    const bool has_changed = r->has_changed;
    r->has_changed = has_changed && e->code != ERR_OK;
    r->options.on_poll(r->options.user, has_changed, e);
}

static void add_member(struct ca_registry_view *v, const struct etcd_member *m)
{
    char id[ETCD_MEMBERS_ID_SIZE];
    const struct str name = etcd_members_name(m, id);
    (void)json_object_setn_new(m->name.len > 0 ? v->members : v->unstarted, name.p, name.len,
                               json_pack("{s:s, s:o, s:b}", "id", id, "url",
                                         json_text_string(m->client_url), "votes", !m->is_learner));
}

static void on_members(void *user, const struct etcd_response *a)
{
    struct ca_registry *r = user;
    struct str rest = a->message;
    struct etcd_member m;
    r->poll = NULL;
    if (a->error.code == ERR_OK) {
        r->next.members = json_object();
        r->next.unstarted = json_object();
        while (etcd_message_next_member(&rest, &m))
            add_member(&r->next, &m);
        const struct ca_registry_view old = r->view;
        r->has_changed = r->has_changed || !are_equal(&old, &r->next);
        r->view = r->next;
        r->next = old;
    }
    end_poll(r, &a->error);
}

/* Returns the keys of a range without their first skip bytes, each with its value. */
static json_t *read_entries(const struct ca_registry *r, struct str rest, size_t skip)
{
    json_t *all = json_object();
    struct etcd_pair pair;
    while (etcd_message_next_pair(&rest, &pair)) {
        const struct str key = etcd_keys_strip_prefix(&r->keys, pair.key);
        json_t *value = pair.value.len > 0 ? json_text_parse(pair.value, NULL) : NULL;
        if (!json_is_object(value)) {
            json_decref(value);
            value = json_object();
        }
        json_put_int(value, "revision", (json_int_t)pair.modified);
        if (key.len > skip && key.len < KEY_SIZE)
            (void)json_object_setn(all, key.p + skip, key.len - skip, value);
        json_decref(value);
    }
    return all;
}

static void drop_folders(struct ca_registry *r)
{
    etcd_folder_finish(&r->entries);
    etcd_folder_finish(&r->live);
}

static void on_timer(struct timeout *t);

static void on_entries(void *user, const struct etcd_response *a)
{
    struct ca_registry *r = user;
    struct etcd_txn_response txn;
    struct etcd_range_response entries;
    struct etcd_range_response live;
    struct etcd_range_response plain;
    struct etcd_pair pair;
    struct err e = a->error;
    r->poll = NULL;
    if (e.code != ERR_OK || !etcd_message_read_txn(a->message, &txn) ||
        !etcd_message_next_range(&txn.rest, &entries) ||
        !etcd_message_next_range(&txn.rest, &live) || !etcd_message_next_range(&txn.rest, &plain)) {
        if (e.code == ERR_OK)
            (void)err_set(&e, ERR_UNAVAILABLE, "malformed response from etcd");
        drop_folders(r);
        end_poll(r, &e);
        return;
    }
    if (!etcd_folder_update(&r->entries, &entries) || !etcd_folder_update(&r->live, &live)) {
        drop_folders(r);
        on_timer(&r->timer);
        return;
    }
    r->next.entries = read_entries(r, r->entries.pairs, STR("ca/").len);
    r->next.live = read_entries(r, r->live.pairs, STR("nodes/").len);
    r->next.plain_key =
        etcd_message_next_pair(&plain.rest, &pair) ? json_text_string(pair.value) : json_null();
    const struct etcd_request_spec q = {.method = ETCD_MEMBERS, .timeout_ms = TIMEOUT_MS};
    r->poll = etcd_client_send(r->options.client, &q, on_members, r);
}

static struct str key_of(const struct ca_registry *r, struct etcd_key *to, const char *key)
{
    return strcmp(key, CA_REGISTRY_PLAIN_KEY) == 0 ? etcd_keys_format(&r->keys, to, "authority")
                                                   : etcd_keys_format(&r->keys, to, "ca/%s", key);
}

static void on_timer(struct timeout *t)
{
    struct ca_registry *r = container_of(t, struct ca_registry, timer);
    struct etcd_key key;
    struct buf message;
    buf_init(&message, REQUEST_MAX);
    etcd_folder_poll(&r->entries, &message, etcd_keys_format(&r->keys, &key, "ca/"), false);
    etcd_folder_poll(&r->live, &message, etcd_keys_format(&r->keys, &key, "nodes/"), true);
    etcd_message_then_range(&message,
                            &(struct etcd_range){.key = key_of(r, &key, CA_REGISTRY_PLAIN_KEY)});
    const struct etcd_request_spec q = {
        .method = ETCD_TXN, .message = buf_str(&message), .timeout_ms = TIMEOUT_MS};
    r->poll = etcd_client_send(r->options.client, &q, on_entries, r);
    buf_finish(&message);
}

void ca_registry_hurry(struct ca_registry *r)
{
    if (r->poll == NULL)
        timeout_set(&r->timer, POLL_SOON_MS);
}

/* --- writing --- */

void ca_registry_change(json_t *changes, const char *folder, const char *name, json_t *value)
{
    char key[KEY_SIZE];
    (void)snprintf(key, sizeof(key), "%s%s", folder, name);
    json_put(changes, key, value != NULL ? value : json_null());
}

/* A poll that began before the write could miss it. */
static void on_written(void *user, const struct etcd_response *a)
{
    struct write *w = user;
    struct ca_registry *r = w->registry;
    w->request = NULL;
    w->error = a->error;
    ilist_remove(&w->node);
    ilist_push(&r->answered, &w->node);
    etcd_client_cancel(r->poll);
    r->poll = NULL;
    finish_view(&r->next);
    timeout_set(&r->timer, a->error.code == ERR_OK ? 0 : POLL_INTERVAL_MS);
}

static void add_compare(const struct ca_registry *r, struct buf *message, const char *key)
{
    struct etcd_key full;
    const json_int_t revision = json_get_int(ca_registry_get(&r->view, key, ""), "revision");
    if (strcmp(key, CA_REGISTRY_PLAIN_KEY) != 0)
        etcd_message_if_modified(message, key_of(r, &full, key), (uint64_t)revision);
}

static void add_change(const struct ca_registry *r, struct buf *message, const char *key,
                       const json_t *value)
{
    struct etcd_key full;
    struct buf text;
    buf_init(&text, REQUEST_MAX / 4);
    if (json_is_null(value))
        etcd_message_then_delete(message, key_of(r, &full, key), STR(""));
    else if (json_text_write(&text, value))
        etcd_message_then_put(message, key_of(r, &full, key), buf_str(&text), 0);
    buf_finish(&text);
}

void ca_registry_write(struct ca_registry *r, json_t *changes, bool if_unchanged,
                       ca_registry_done_fn done, void *user)
{
    struct write *w = mem_alloc(sizeof(*w));
    struct buf message;
    *w = (struct write){.registry = r, .done = done, .user = user};
    buf_init(&message, REQUEST_MAX);
    if (if_unchanged)
        add_compare(r, &message, "state");
    json_each_member (key, value, changes) {
        if (if_unchanged)
            add_compare(r, &message, key);
        add_change(r, &message, key, value);
    }
    const struct etcd_request_spec q = {
        .method = ETCD_TXN, .message = buf_str(&message), .timeout_ms = TIMEOUT_MS};
    ilist_push(&r->sent, &w->node);
    w->request = etcd_client_send(r->options.client, &q, on_written, w);
    buf_finish(&message);
    json_decref(changes);
}

/* --- lifecycle --- */

struct ca_registry *ca_registry_create(const struct ca_registry_options *options)
{
    struct ca_registry *r = mem_alloc(sizeof(*r));
    r->options = *options;
    etcd_keys_init(&r->keys, str_of(options->cluster));
    ilist_init(&r->sent);
    ilist_init(&r->answered);
    timeout_init(&r->timer, options->loop, on_timer);
    timeout_set(&r->timer, 0);
    return r;
}

static void drop_writes(struct ilist *writes)
{
    struct ilist_node *n = NULL;
    while ((n = ilist_pop(writes)) != NULL) {
        struct write *w = container_of(n, struct write, node);
        etcd_client_cancel(w->request);
        free(w);
    }
}

void ca_registry_destroy(struct ca_registry *r)
{
    if (r == NULL)
        return;
    drop_writes(&r->sent);
    drop_writes(&r->answered);
    etcd_client_cancel(r->poll);
    timeout_finish(&r->timer);
    drop_folders(r);
    finish_view(&r->view);
    finish_view(&r->next);
    free(r);
}
