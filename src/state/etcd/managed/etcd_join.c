/* etcd rejects membership changes for a few seconds after the previous one, and allows one learner
 * at a time. Every failure is therefore retried. */
#include "state/etcd/managed/etcd_join.h"

#include <stdlib.h>

#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/io/timeout.h"
#include "state/etcd/etcd_binary.h"
#include "state/etcd/etcd_client.h"
#include "state/etcd/etcd_keys.h"
#include "state/etcd/etcd_nodes.h"
#include "state/etcd/managed/etcd_cluster_version.h"

enum { TIMEOUT_MS = 5000, PAUSE_MS = 500, TEXT_MAX = 64 * 1024 };

struct etcd_join {
    struct etcd_join_options options;
    char *name;
    char *peer_url;
    struct etcd_request *request;
    struct etcd_cluster_version *version; /* the request for it */
    bool version_fits;
    struct etcd_keys keys;
    bool nodes_fit;
    uint64_t
        silent; /* the member with this node's name and another address, if it did not respond */
    uint64_t probed;
    bool has_twin; /* that member responded */
    struct timeout timer;
    char learner[ERR_MESSAGE_MAX / 2]; /* peer URL of another server that is joining, or "" */
    char problem[ERR_MESSAGE_MAX];     /* the last one logged */
};

static void destroy(struct etcd_join *j)
{
    etcd_client_cancel(j->request);
    etcd_cluster_version_cancel(j->version);
    timeout_finish(&j->timer);
    free(j->name);
    free(j->peer_url);
    free(j);
}

static void finish(struct etcd_join *j, const char *members, const struct err *e)
{
    const struct etcd_join_options o = j->options;
    destroy(j);
    o.done(o.user, members, e);
}

static void retry(struct etcd_join *j, const struct err *e)
{
    if (e->code != ERR_OK && strcmp(j->problem, e->msg) != 0) {
        log_info("cluster", "waiting to join the cluster: %s", e->msg);
        memcpy(j->problem, e->msg, sizeof(j->problem));
    }
    timeout_set(&j->timer, PAUSE_MS);
}

static void send_request(struct etcd_join *j, enum etcd_method method, struct buf *message,
                         etcd_response_fn done)
{
    const struct etcd_request_spec q = {
        .method = method, .message = buf_str(message), .timeout_ms = TIMEOUT_MS};
    j->request = etcd_client_send(j->options.client, &q, done, j);
    buf_finish(message);
}

/* The next member list shows whether the request took effect. */
static void on_changed(void *user, const struct etcd_response *a)
{
    struct etcd_join *j = user;
    j->request = NULL;
    struct err e = a->error;
    if (e.code != ERR_OK && j->learner[0] != '\0')
        err_context(&e, "the server at %s is joining, and is dropped if it has died", j->learner);
    retry(j, &e);
}

static void add(struct etcd_join *j)
{
    struct buf message;
    buf_init(&message, TEXT_MAX);
    etcd_message_add_member(&message, str_of(j->peer_url), true);
    send_request(j, ETCD_ADD_MEMBER, &message, on_changed);
}

static void remove_old(struct etcd_join *j, uint64_t id)
{
    struct buf message;
    log_warn("cluster", "member %s has lost its data: it rejoins as a new member", j->name);
    buf_init(&message, TEXT_MAX);
    etcd_message_member(&message, id);
    send_request(j, ETCD_REMOVE_MEMBER, &message, on_changed);
}

/* Builds the initial cluster. Members that have never started have no name; any name works for
 * them. */
static void finish_with_members(struct etcd_join *j, struct str members)
{
    struct etcd_member m;
    struct buf text;
    buf_init(&text, SIZE_MAX / 8);
    while (etcd_message_next_member(&members, &m)) {
        const bool is_self = str_eq(m.peer_url, str_of(j->peer_url));
        const struct str name = is_self ? str_of(j->name) : m.name;
        (void)!buf_addf(&text, "%s", text.len > 0 ? "," : "");
        if (name.len > 0)
            (void)!buf_addf(&text, "%.*s=%.*s", STR_ARG(name), STR_ARG(m.peer_url));
        else
            (void)!buf_addf(&text, "%llx=%.*s", (unsigned long long)m.id, STR_ARG(m.peer_url));
    }
    char *all = buf_take(&text, NULL);
    buf_finish(&text);
    finish(j, all, &(struct err){0});
    free(all);
}

static void on_probed(void *user, const struct etcd_response *a)
{
    struct etcd_join *j = user;
    j->request = NULL;
    j->has_twin = a->error.code == ERR_OK && etcd_message_responder(a->message) == j->probed;
    j->silent = j->has_twin ? 0 : j->probed;
    timeout_set(&j->timer, 0);
}

/* This node was that member, which has run elsewhere since: as a clone, or before a restore. */
static void replace_if_silent(struct etcd_join *j, const struct etcd_member *m)
{
    const struct etcd_request_spec q = {
        .method = ETCD_MEMBERS, .member = m->client_url, .timeout_ms = TIMEOUT_MS};
    j->probed = m->id;
    if (j->silent == m->id)
        remove_old(j, m->id);
    else
        j->request = etcd_client_send(j->options.client, &q, on_probed, j);
    j->silent = 0;
}

static void on_members(void *user, const struct etcd_response *a)
{
    struct etcd_join *j = user;
    struct etcd_member self = {0};
    struct etcd_member m;
    struct err e = {0};
    struct str rest = a->message;
    j->request = NULL;
    if (a->error.code != ERR_OK) {
        retry(j, &a->error);
        return;
    }
    j->learner[0] = '\0';
    while (etcd_message_next_member(&rest, &m)) {
        const bool same_url = str_eq(m.peer_url, str_of(j->peer_url));
        const bool same_name = str_eq(m.name, str_of(j->name));
        if (m.is_learner && !same_url && m.peer_url.len < sizeof(j->learner)) {
            char *at = j->learner;
            (void)str_copy_to(&at, m.peer_url);
            j->learner[m.peer_url.len] = '\0';
        }
        if (same_url && (same_name || m.name.len == 0)) {
            self = m;
        } else if (same_name && j->options.was_member && !j->has_twin && m.client_url.len > 0) {
            replace_if_silent(j, &m);
            return;
        } else if (same_url || same_name) {
            (void)err_set(&e, ERR_CONFLICT,
                          "the cluster already has a member \"%.*s\" at %.*s: give this node "
                          "another node_id, host or peer_port, or remove that member",
                          STR_ARG(m.name), STR_ARG(m.peer_url));
            finish(j, NULL, &e);
            return;
        }
    }
    if (self.id == 0)
        add(j);
    else if (self.name.len > 0)
        remove_old(j, self.id);
    else
        finish_with_members(j, a->message);
}

static void on_version(void *user, unsigned minor, const struct err *why)
{
    struct etcd_join *j = user;
    struct err e = {0};
    j->version = NULL;
    if (why->code != ERR_OK) {
        retry(j, why);
    } else if (etcd_binary_check_cluster(j->options.binary, minor, &e) != ERR_OK) {
        finish(j, NULL, &e);
    } else {
        j->version_fits = true;
        timeout_set(&j->timer, 0);
    }
}

static void on_nodes(void *user, const struct etcd_response *a)
{
    struct etcd_join *j = user;
    struct etcd_range_response nodes;
    struct err e = a->error;
    j->request = NULL;
    j->nodes_fit = e.code == ERR_OK && etcd_message_read_range(a->message, &nodes) &&
                   etcd_nodes_check_formats(&j->keys, str_of(j->name), nodes.rest, &e) == ERR_OK;
    if (j->nodes_fit)
        timeout_set(&j->timer, 0);
    else
        retry(j, &e);
}

static void request_nodes(struct etcd_join *j)
{
    struct etcd_key key;
    struct etcd_key end;
    struct buf message;
    const struct str prefix = etcd_keys_format(&j->keys, &key, "nodes/");
    buf_init(&message, TEXT_MAX);
    etcd_message_range(
        &message,
        &(struct etcd_range){.key = prefix, .end = etcd_message_prefix_end(prefix, end.text)});
    send_request(j, ETCD_RANGE, &message, on_nodes);
}

static void on_timer(struct timeout *t)
{
    struct etcd_join *j = container_of(t, struct etcd_join, timer);
    struct buf none;
    if (!j->version_fits) {
        j->version = etcd_cluster_version_get(j->options.loop, j->options.client, on_version, j);
        return;
    }
    if (!j->nodes_fit) {
        request_nodes(j);
        return;
    }
    buf_init(&none, 1);
    send_request(j, ETCD_MEMBERS, &none, on_members);
}

struct etcd_join *etcd_join_start(const struct etcd_join_options *options)
{
    struct etcd_join *j = mem_alloc(sizeof(*j));
    j->options = *options;
    j->name = mem_dup(options->name.p, options->name.len);
    j->peer_url = mem_dup(options->peer_url.p, options->peer_url.len);
    etcd_keys_init(&j->keys, options->cluster);
    timeout_init(&j->timer, options->loop, on_timer);
    timeout_set(&j->timer, 0);
    return j;
}

void etcd_join_cancel(struct etcd_join *j)
{
    if (j != NULL)
        destroy(j);
}
