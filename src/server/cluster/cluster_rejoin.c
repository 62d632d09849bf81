#include "server/cluster/cluster_rejoin.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/mem.h"
#include "etcd/etcd_client.h"
#include "etcd/managed/etcd_members.h"
#include "etcd/managed/etcd_process.h"
#include "server/cluster/cluster_internal.h"

static bool set_data_aside(struct cluster *c)
{
    struct err e = {0};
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
