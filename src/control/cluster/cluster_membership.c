#include "control/cluster/cluster_membership.h"

#include <unistd.h>

#include "config/file/keys/address.h"
#include "control/cluster/ca_registry.h"
#include "control/cluster/cluster_internal.h"
#include "control/cluster/join/join_client.h"
#include "control/cluster/join/join_survey.h"
#include "control/cluster/node_certs.h"
#include "control/cluster/readmission.h"
#include "control/cluster/revocation.h"
#include "core/base/log.h"
#include "core/codec/json/json_access.h"
#include "state/etcd/managed/etcd_force_new.h"
#include "state/etcd/managed/etcd_members.h"

/* Returns true if this node manages etcd's membership; otherwise sets e. */
static bool manages_members(const struct cluster *c, struct err *e)
{
    if (c->is_removed) {
        (void)err_set(e, ERR_UNAVAILABLE, "%s", cluster_rejection_reason(c));
        return false;
    }
    if (c->members != NULL)
        return true;
    (void)err_set(e, ERR_INVALID,
                  "this cluster uses an external etcd (cluster.endpoints): manage its members with "
                  "etcd's tools");
    return false;
}

/* Rejects a server that could not become a member, before it changes any of its own state. */
static enum err_code validate_new_member(const struct cluster *c, const json_t *request,
                                         struct err *e)
{
    const struct str node = json_text_member(request, "node_id");
    const struct str host = json_text_member(request, "host");
    if (!json_get_bool(request, "is_new"))
        return ERR_OK;
    if (etcd_members_have(c->members, node))
        return err_set(e, ERR_CONFLICT, "the cluster already has a member \"%.*s\"", STR_ARG(node));
    if (c->process != NULL &&
        address_is_loopback(host) != address_is_loopback(str_of(c->config->host))) {
        return err_set(e, ERR_CONFLICT,
                       "nodes with cluster.host %.*s and %s cannot reach each other", STR_ARG(host),
                       c->config->host);
    }
    return ERR_OK;
}

json_t *cluster_membership_admit(struct cluster *c, const json_t *request, bool is_local,
                                 struct err *e)
{
    const struct join_messages identity = cluster_identity(c);
    struct buf urls;
    if (!manages_members(c, e))
        return NULL;
    buf_init(&urls, CLUSTER_TEXT_MAX);
    json_t *response = NULL;
    if (etcd_members_voters(c->members, &urls)) {
        response = join_messages_create_response(&identity, &c->files, buf_str(&urls), request,
                                                 is_local, e);
    } else {
        (void)err_set(e, ERR_UNAVAILABLE, "this node is not in the cluster yet: try again");
    }
    buf_finish(&urls);
    if (response != NULL && readmission_is_request(request)) {
        return readmission_respond(c, ca_registry_view(node_certs_registry(c->certs)), request,
                                   response, e);
    }
    if (response != NULL && validate_new_member(c, request, e) != ERR_OK) {
        json_decref(response);
        return NULL;
    }
    if (response != NULL)
        log_info("cluster", "admitting %s", json_get_string(request, "node_id"));
    return response;
}

json_t *cluster_membership_respond_waiting(const struct cluster *c, const json_t *request,
                                           bool is_local, struct err *e)
{
    const struct join_messages identity = cluster_identity(c);
    if (join_survey_is_request(request)) {
        return join_survey_respond(&identity, request, is_local,
                                   bootstrap_election_state(&c->election), e);
    }
    (void)err_set(e, ERR_UNAVAILABLE, "this node is not in the cluster yet: try again");
    return NULL;
}

enum err_code cluster_membership_check_self(const struct cluster *c, const char *node,
                                            struct err *e)
{
    if (strcmp(node, c->node) == 0)
        return ERR_OK;
    return err_set(e, ERR_INVALID,
                   "this node is \"%s\": to recover the cluster from \"%s\", send the request "
                   "to that node",
                   c->node, node);
}

static void add_member(void *user, const struct etcd_member *m)
{
    char id[ETCD_MEMBERS_ID_SIZE];
    json_t *one = json_pack(
        "{s:o, s:o, s:b, s:b}", "id", json_text_string(etcd_members_name(m, id)), "addr",
        json_text_string(m->peer_url), "learner", (int)m->is_learner, "votes", (int)!m->is_learner);
    json_push(user, one);
}

json_t *cluster_membership_members(const struct cluster *c)
{
    json_t *all = json_array();
    if (c->members != NULL)
        etcd_members_each(c->members, add_member, all);
    return all;
}

void cluster_membership_remove(struct cluster *c, const char *node, cluster_done_fn done,
                               void *user)
{
    struct err e = {0};
    if (manages_members(c, &e))
        revocation_remove(c, node, done, user);
    else
        done(user, &e);
}

void cluster_membership_rotate(struct cluster *c, const char *unused, cluster_done_fn done,
                               void *user)
{
    struct err e = {0};
    (void)unused;
    if (manages_members(c, &e))
        revocation_rotate(c, done, user);
    else
        done(user, &e);
}

void cluster_membership_transfer(struct cluster *c, const char *node, cluster_done_fn done,
                                 void *user)
{
    struct err e = {0};
    if (manages_members(c, &e))
        etcd_members_transfer_leader(c->members, str_of(node), done, user);
    else
        done(user, &e);
}

static void on_recovered(void *user, const struct err *e)
{
    struct cluster *c = user;
    c->force_new = NULL;
    if (e->code == ERR_OK)
        log_warn("cluster", "this node is now the only member: others can join");
    c->done(c->done_user, e);
}

/* Returns true if this node may leave its current members, to recover or to join another
 * cluster. */
static bool may_leave(const struct cluster *c, struct err *e)
{
    if (!manages_members(c, e))
        return false;
    if (c->process == NULL && c->is_rejoining) {
        (void)err_set(e, ERR_CONFLICT,
                      "this node has lost its etcd data: use another member; if there is none, "
                      "remove %s and start this node without cluster.join",
                      c->files.dir);
    } else if (c->successor_check != NULL || timeout_is_set(&c->successor_retry)) {
        (void)err_set(e, ERR_CONFLICT, "this node's etcd member was removed: use another node");
    } else if (c->process != NULL && c->identity.is_learner) {
        (void)err_set(e, ERR_CONFLICT, "this node is still joining: use a voting member");
    } else if (c->process == NULL) {
        (void)err_set(e, ERR_CONFLICT, "this node is non-voting: use a voting member");
    } else if (c->force_new != NULL) {
        (void)err_set(e, ERR_CONFLICT, "this node is already recovering the cluster");
    } else if (c->next.dir != NULL) {
        (void)err_set(e, ERR_CONFLICT, "this node is already joining another cluster");
    }
    return e->code == ERR_OK;
}

void cluster_membership_recover(struct cluster *c, const char *node, cluster_done_fn done,
                                void *user)
{
    struct err e = {0};
    if (!may_leave(c, &e) || cluster_membership_check_self(c, node, &e) != ERR_OK) {
        done(user, &e);
    } else {
        c->done = done;
        c->done_user = user;
        c->force_new =
            etcd_force_new_start(&(struct etcd_force_new_options){.loop = c->options.loop,
                                                                  .client = c->client,
                                                                  .process = c->process,
                                                                  .own_url = str_of(c->client_url),
                                                                  .done = on_recovered,
                                                                  .user = c});
    }
}

static void on_joined(void *user, const struct err *e)
{
    struct cluster *c = user;
    struct err result = *e;
    c->admission = NULL;
    if (e->code != ERR_OK) {
        (void)err_set(&result, ERR_CONFLICT, "cannot join, this server is unchanged: %s", e->msg);
        (void)rmdir(c->next.dir);
        cluster_files_finish(&c->next);
    }
    c->done(c->done_user, &result);
    if (e->code == ERR_OK)
        c->options.on_cluster_changed(c->options.user);
}

void cluster_membership_join(struct cluster *c, const char *address, cluster_done_fn done,
                             void *user)
{
    struct err e = {0};
    struct join_messages identity = cluster_identity(c);
    if (!may_leave(c, &e) ||
        cluster_files_open_next(&c->next, c->options.config->storage_dir, &e) != ERR_OK) {
        done(user, &e);
        return;
    }
    identity.is_new = true;
    c->done = done;
    c->done_user = user;
    c->admission = join_client_start(&(struct join_client_options){.server = &c->options,
                                                                   .self = identity,
                                                                   .files = &c->next,
                                                                   .addresses = address,
                                                                   .retry = JOIN_CLIENT_ONCE,
                                                                   .done = on_joined,
                                                                   .user = c});
}

enum err_code cluster_membership_promote(struct cluster *c, struct err *e)
{
    return manages_members(c, e) ? cluster_become_member(c, e) : e->code;
}
