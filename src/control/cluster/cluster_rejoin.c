#include "control/cluster/cluster_rejoin.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "control/cluster/cluster_internal.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "state/etcd/etcd_client.h"
#include "state/etcd/managed/etcd_join.h"
#include "state/etcd/managed/etcd_members.h"
#include "state/etcd/managed/etcd_process.h"

enum { MEMBERS_TIMEOUT_MS = 5000, MEMBERS_RETRY_MS = 1000 };

void cluster_rejoin_cancel(struct cluster *c)
{
    etcd_join_cancel(c->join);
    c->join = NULL;
    etcd_client_cancel(c->successor_check);
    c->successor_check = NULL;
    timeout_clear(&c->successor_retry);
}

static bool set_data_aside(struct cluster *c)
{
    struct err e = {0};
    cluster_rejoin_cancel(c);
    etcd_process_destroy(c->process);
    c->process = NULL;
    c->is_rejoining = true;
    if (cluster_files_set_data_aside(&c->files, &e) == ERR_OK)
        return true;
    c->error = e;
    log_error("cluster", "%s", e.msg);
    return false;
}

void cluster_rejoin_start(struct cluster *c, struct str voters)
{
    char *urls = mem_dup(voters.p, voters.len); /* voters may be the stored list */
    struct err e = {0};
    if (cluster_files_save_members(&c->files, str_of(urls), &e) != ERR_OK ||
        etcd_client_set_members(c->client, str_of(urls), &e) != ERR_OK)
        log_warn("cluster", "%s", e.msg);
    free(urls);
    if (set_data_aside(c))
        cluster_join_etcd(c);
}

void cluster_rejoin_on_damaged(void *user)
{
    struct cluster *c = user;
    const bool has_others = node_identity_has_others(&c->identity, cluster_stored_voters(c));
    log_warn("cluster",
             "etcd cannot continue from %s/data, which is damaged or was restored from an older "
             "snapshot: this node %s",
             c->files.dir,
             has_others ? "rejoins as a new member" : "starts again from its own state");
    if (has_others)
        cluster_rejoin_start(c, str_of(cluster_stored_voters(c)));
    else if (set_data_aside(c))
        c->options.on_cluster_changed(c->options.user);
}

static bool lists_successor(const struct cluster *c, struct str members)
{
    struct etcd_member m;
    while (etcd_message_next_member(&members, &m)) {
        if (m.id != c->resumed_id && str_eq(m.peer_url, str_of(c->peer_url)) &&
            (m.name.len == 0 || str_eq(m.name, str_of(c->node))))
            return true;
    }
    return false;
}

static void on_successor_checked(void *user, const struct etcd_response *a)
{
    struct cluster *c = user;
    c->successor_check = NULL;
    if (a->error.code != ERR_OK) /* members may not respond until they have a quorum */
        timeout_set(&c->successor_retry, MEMBERS_RETRY_MS);
    else if (lists_successor(c, a->message))
        cluster_rejoin_on_damaged(c);
    else
        c->on_no_successor(c);
}

static void on_successor_retry(struct timeout *t)
{
    struct cluster *c = container_of(t, struct cluster, successor_retry);
    cluster_rejoin_if_replaced(c, c->on_no_successor);
}

void cluster_rejoin_init(struct cluster *c)
{
    timeout_init(&c->successor_retry, c->options.loop, on_successor_retry);
}

void cluster_rejoin_if_replaced(struct cluster *c, void (*removed)(struct cluster *c))
{
    const struct etcd_request_spec q = {.method = ETCD_MEMBERS, .timeout_ms = MEMBERS_TIMEOUT_MS};
    if (c->resumed_id == 0) {
        removed(c);
        return;
    }
    c->on_no_successor = removed;
    etcd_client_cancel(c->successor_check);
    c->successor_check = etcd_client_send(c->client, &q, on_successor_checked, c);
}

static void adopt_configured(struct cluster *c, bool is_learner)
{
    const struct node_identity before = c->identity;
    const bool has_moved = strcmp(before.client_url, c->client_url) != 0;
    c->identity = node_identity_of_config(c->options.config);
    memcpy(c->identity.former_url, has_moved ? before.client_url : before.former_url,
           sizeof(before.former_url));
    c->identity.voters = before.voters;
    c->identity.is_learner = is_learner;
}

static void save_identity(struct cluster *c)
{
    struct err e = {0};
    const bool failed = node_identity_write(&c->identity, c->options.config, &e) != ERR_OK;
    if (failed && !c->is_identity_unsaved)
        log_warn("cluster", "%s", e.msg);
    c->is_identity_unsaved = failed;
}

void cluster_rejoin_on_new_member(struct cluster *c, bool is_learner)
{
    adopt_configured(c, is_learner);
    save_identity(c);
}

static void on_member(void *user, const struct etcd_member *m)
{
    struct cluster *c = user;
    if (c->process == NULL || !str_eq(m->name, str_of(c->node)) ||
        !str_eq(m->client_url, str_of(c->client_url)) || !str_eq(m->peer_url, str_of(c->peer_url)))
        return;
    if (c->identity.is_learner && !m->is_learner)
        cluster_files_drop_old_data(&c->files);
    c->is_rejoining = false;
    adopt_configured(c, m->is_learner);
    (void)snprintf(c->identity.member_id, sizeof(c->identity.member_id), "%" PRIx64, m->id);
}

void cluster_rejoin_on_members(struct cluster *c, struct str voters)
{
    free(c->identity.voters);
    c->identity.voters = mem_dup(voters.p, voters.len);
    etcd_members_each(c->members, on_member, c);
    save_identity(c);
}
