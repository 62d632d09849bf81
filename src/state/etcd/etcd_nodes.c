/* A starting node takes over the key with its id, which usually remains from its previous process.
 * A running node that has lost its key takes it back. So a node that finds the key under the lease
 * that it took it from knows that another node had its id first, and yields. */
#include "state/etcd/etcd_nodes.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/mem.h"
#include "core/base/vec.h"
#include "state/etcd/etcd_client.h"
#include "state/etcd/etcd_keys.h"
#include "state/replication/node_formats.h"

enum { MISSES_MAX = 2, YIELD_POLLS = 4 };
enum { LEASE_S = 5, TIMEOUT_MS = 3000, LEAVE_MS = 300, REQUEST_MAX = 64 * 1024 };

struct node {
    char *id;
    char *description;
};

struct etcd_nodes {
    struct etcd_client *client;
    const struct etcd_keys *keys;
    char *own_id;
    char *description;
    struct etcd_request *request; /* one at a time */
    uint64_t lease;               /* 0: none */
    bool is_registered;           /* etcd has this node's description */
    bool is_vacant;               /* there is no coordinator */
    bool is_coordinator;
    bool is_ineligible;
    bool yields;
    unsigned vacant_polls; /* consecutive ones */
    bool has_registered;   /* at least once */
    uint64_t predecessor;  /* the key's lease before the first registration; 0: none */
    uint64_t taken_at;     /* etcd's revision at the first registration */
    unsigned misses;       /* consecutive polls in which the key was not under this node's lease */
    bool is_duplicate;
    bool is_admitted;    /* an update has shown no outdated node */
    struct err outdated; /* of the last update, until then */
    struct all {
        VEC_OF(struct node);
    } all;
    void (*ended)(void *user);
    void *user;
};

static void free_nodes(struct all *all)
{
    for (size_t i = 0; i < all->n; i++) {
        free(all->v[i].id);
        free(all->v[i].description);
    }
    vec_finish(all);
}

struct etcd_nodes *etcd_nodes_create(struct etcd_client *client, const struct etcd_keys *keys,
                                     struct str node_id, bool yields)
{
    struct etcd_nodes *n = mem_alloc(sizeof(*n));
    char description[32]; /* until etcd_nodes_describe() */
    (void)snprintf(description, sizeof(description), "{\"format\":%d}", NODE_FORMATS_LAST_RELEASE);
    *n = (struct etcd_nodes){.client = client,
                             .keys = keys,
                             .yields = yields,
                             .own_id = mem_dup(node_id.p, node_id.len),
                             .description = mem_strdup(description)};
    return n;
}

void etcd_nodes_destroy(struct etcd_nodes *n)
{
    if (n == NULL)
        return;
    etcd_client_cancel(n->request);
    free_nodes(&n->all);
    free(n->own_id);
    free(n->description);
    free(n);
}

void etcd_nodes_describe(struct etcd_nodes *n, struct str description)
{
    if (str_eq(description, str_of(n->description)))
        return;
    free(n->description);
    n->description = mem_dup(description.p, description.len);
    n->is_registered = false;
}

/* --- the lease --- */

static void send_request(struct etcd_nodes *n, enum etcd_method method, struct buf *message,
                         uint64_t ms, etcd_response_fn done)
{
    const struct etcd_request_spec q = {
        .method = method, .message = buf_str(message), .timeout_ms = ms};
    n->request = etcd_client_send(n->client, &q, done, n);
    buf_finish(message);
}

static void on_lease(void *user, const struct etcd_response *a)
{
    struct etcd_nodes *n = user;
    struct etcd_lease_response lease;
    n->request = NULL;
    if (a->error.code != ERR_OK || !etcd_message_read_lease(a->message, &lease))
        return;
    n->is_registered = n->is_registered && n->lease == lease.id && lease.seconds > 0;
    n->lease = lease.seconds > 0 ? lease.id : 0;
    if (!n->is_registered &&
        !n->is_duplicate) /* register now: other nodes do not wait for an unknown node */
        etcd_nodes_tick(n);
}

static void on_registered(void *user, const struct etcd_response *a)
{
    struct etcd_nodes *n = user;
    n->request = NULL;
    if (a->error.code == ERR_NOT_FOUND)
        n->lease = 0;
    n->is_registered = n->is_registered && a->error.code == ERR_OK;
    struct etcd_txn_response txn;
    struct etcd_range_response before;
    struct etcd_pair pair = {0};
    if (n->has_registered || a->error.code != ERR_OK || !etcd_message_read_txn(a->message, &txn))
        return;
    n->has_registered = true;
    if (etcd_message_next_range(&txn.rest, &before) && etcd_message_next_pair(&before.rest, &pair))
        n->predecessor = pair.lease != n->lease ? pair.lease : 0;
    n->taken_at = txn.revision;
}

static void register_node(struct etcd_nodes *n, struct buf *message)
{
    struct etcd_key key;
    const struct str own = etcd_keys_format(n->keys, &key, "nodes/%s", n->own_id);
    etcd_message_then_range(message, &(struct etcd_range){.key = own});
    etcd_message_then_put(message, own, str_of(n->description), n->lease);
    n->is_registered = true;
    send_request(n, ETCD_TXN, message, TIMEOUT_MS, on_registered);
}

static void on_campaigned(void *user, const struct etcd_response *a)
{
    struct etcd_nodes *n = user;
    (void)a; /* the next poll shows the winner */
    n->request = NULL;
}

static void campaign(struct etcd_nodes *n, struct buf *message)
{
    struct etcd_key key;
    const struct str chosen = etcd_keys_format(n->keys, &key, "chosen");
    etcd_message_if_created(message, chosen, 0);
    etcd_message_then_put(message, chosen, str_of(n->own_id), n->lease);
    n->is_vacant = false;
    send_request(n, ETCD_TXN, message, TIMEOUT_MS, on_campaigned);
}

void etcd_nodes_tick(struct etcd_nodes *n)
{
    struct buf message;
    if (n->request != NULL || n->ended != NULL)
        return;
    buf_init(&message, REQUEST_MAX);
    if (n->lease == 0) {
        etcd_message_grant(&message, LEASE_S);
        send_request(n, ETCD_GRANT, &message, TIMEOUT_MS, on_lease);
    } else if (!n->is_registered && !n->is_duplicate) {
        register_node(n, &message);
    } else if (n->is_vacant && n->is_admitted && !n->is_ineligible && !n->is_duplicate &&
               (!n->yields || n->vacant_polls > YIELD_POLLS)) {
        campaign(n, &message);
    } else {
        etcd_message_lease(&message, n->lease);
        send_request(n, ETCD_KEEP, &message, TIMEOUT_MS, on_lease);
    }
}

static void on_revoked(void *user, const struct etcd_response *a)
{
    struct etcd_nodes *n = user;
    (void)a;
    n->request = NULL;
    n->ended(n->user);
}

void etcd_nodes_leave(struct etcd_nodes *n, void (*ended)(void *user), void *user)
{
    struct buf message;
    etcd_client_cancel(n->request);
    n->ended = ended;
    n->user = user;
    buf_init(&message, REQUEST_MAX);
    etcd_message_lease(&message, n->lease);
    send_request(n, ETCD_REVOKE, &message, LEAVE_MS, on_revoked);
}

/* --- the node list --- */

static bool same(const struct all *a, const struct all *b)
{
    if (a->n != b->n)
        return false;
    for (size_t i = 0; i < a->n; i++) {
        if (strcmp(a->v[i].id, b->v[i].id) != 0 ||
            strcmp(a->v[i].description, b->v[i].description) != 0)
            return false;
    }
    return true;
}

/* Returns an empty string for the key of anything else. */
static struct str node_id_of(const struct etcd_keys *keys, struct str key)
{
    const struct str folder = STR("nodes/");
    const struct str name = etcd_keys_strip_prefix(keys, key);
    return str_starts(name, folder) ? str_skip(name, folder.len) : STR("");
}

static struct all read_nodes(const struct etcd_nodes *n, struct str rest)
{
    struct etcd_pair pair;
    struct all all = {0};
    while (etcd_message_next_pair(&rest, &pair)) {
        const struct str id = node_id_of(n->keys, pair.key);
        if (id.len == 0)
            continue;
        const struct node node = {.id = mem_dup(id.p, id.len),
                                  .description = mem_dup(pair.value.p, pair.value.len)};
        vec_push(&all, node);
    }
    return all;
}

enum err_code etcd_nodes_check_formats(const struct etcd_keys *keys, struct str own_id,
                                       struct str nodes, struct err *e)
{
    struct etcd_pair pair;
    enum err_code code = ERR_OK;
    while (code == ERR_OK && etcd_message_next_pair(&nodes, &pair)) {
        const struct str id = node_id_of(keys, pair.key);
        if (id.len > 0 && !str_eq(id, own_id))
            code = node_formats_check(&(struct shared_log_node){id, pair.value}, e);
    }
    return code;
}

const struct err *etcd_nodes_outdated(const struct etcd_nodes *n)
{
    return !n->is_admitted && n->outdated.code != ERR_OK ? &n->outdated : NULL;
}

/* Returns true if is_duplicate has changed. */
static bool check_own_key(struct etcd_nodes *n, struct str nodes)
{
    struct etcd_key key;
    struct etcd_pair pair;
    struct etcd_pair own = {0};
    const struct str name = etcd_keys_format(n->keys, &key, "nodes/%s", n->own_id);
    const bool was_duplicate = n->is_duplicate;
    while (etcd_message_next_pair(&nodes, &pair)) {
        if (str_eq(pair.key, name))
            own = pair;
    }
    n->is_duplicate =
        n->predecessor != 0 && own.lease == n->predecessor && own.modified > n->taken_at;
    n->misses = own.lease != n->lease ? n->misses + 1 : 0;
    if (n->misses == MISSES_MAX) { /* one poll may be older than the registration */
        n->misses = 0;
        n->is_registered = false;
    }
    return n->is_duplicate != was_duplicate;
}

bool etcd_nodes_update(struct etcd_nodes *n, struct str chosen, struct str nodes)
{
    struct etcd_pair pair = {0};
    struct all all = read_nodes(n, nodes);
    const bool exists = etcd_message_next_pair(&chosen, &pair);
    const bool is_coordinator = exists && n->lease != 0 && pair.lease == n->lease;
    const bool changed =
        check_own_key(n, nodes) || is_coordinator != n->is_coordinator || !same(&all, &n->all);
    n->is_admitted = n->is_admitted || etcd_nodes_check_formats(n->keys, str_of(n->own_id), nodes,
                                                                &n->outdated) == ERR_OK;
    n->is_vacant = !exists;
    n->vacant_polls = exists ? 0 : n->vacant_polls + 1;
    n->is_coordinator = is_coordinator;
    free_nodes(&n->all);
    n->all = all;
    return changed;
}

/* The coordinator's key expires with the abandoned lease. */
void etcd_nodes_set_eligible(struct etcd_nodes *n, bool is_eligible)
{
    n->is_ineligible = !is_eligible;
    if (!is_eligible && n->is_coordinator && n->request == NULL) {
        n->lease = 0;
        n->is_coordinator = false;
    }
}

bool etcd_nodes_is_duplicate(const struct etcd_nodes *n)
{
    return n->is_duplicate;
}

bool etcd_nodes_step_down(struct etcd_nodes *n)
{
    const bool changed = n->is_coordinator;
    n->is_coordinator = false;
    return changed;
}

bool etcd_nodes_is_coordinator(const struct etcd_nodes *n)
{
    return n->is_coordinator;
}

bool etcd_nodes_lack_coordinator(const struct etcd_nodes *n)
{
    return n->is_vacant;
}

void etcd_nodes_each(const struct etcd_nodes *n,
                     bool (*fn)(void *user, const struct shared_log_node *node), void *user)
{
    for (size_t i = 0; i < n->all.n; i++) {
        const struct shared_log_node node = {.id = str_of(n->all.v[i].id),
                                             .description = str_of(n->all.v[i].description)};
        if (!fn(user, &node))
            return;
    }
}
