#include "control/cluster/cluster_start.h"

#include <stdlib.h>

#include "control/cluster/cluster.h"
#include "control/cluster/cluster_internal.h"
#include "control/cluster/cluster_secrets.h"
#include "control/cluster/join/own_address.h"
#include "core/base/log.h"
#include "core/codec/ip_address.h"
#include "core/codec/x509/certificate_request.h"
#include "core/codec/x509/issued_names.h"
#include "state/etcd/etcd_client.h"
#include "state/etcd/managed/etcd_twin.h"

static bool joins_others(const struct cluster *c)
{
    return own_address_has_others(c->config->join, c->config->host, c->options.admin_port);
}

static enum err_code forget_admission(struct cluster *c, struct err *e)
{
    const char *dir = c->options.config->storage_dir;
    cluster_files_finish(&c->files);
    (void)cluster_files_leave(dir);
    const enum err_code code = cluster_files_open(&c->files, dir, e);
    if (code == ERR_OK)
        cluster_secrets_open(&c->files, c->options.config);
    return code;
}

/* A node without etcd data creates a cluster only if it knows of no other server. */
static enum err_code prepare_without_data(struct cluster *c, struct err *e)
{
    if (!node_identity_has_others(&c->identity, cluster_stored_voters(c))) {
        return joins_others(c) ? forget_admission(c, e)
                               : cluster_files_save_members(&c->files, STR(""), e);
    }
    return cluster_is_bootstrap_node(c)
               ? cluster_files_save_members(&c->files, str_of(c->identity.voters), e)
               : ERR_OK;
}

static enum err_code issue_certificate(struct cluster *c, struct err *e)
{
    struct cluster_files *f = &c->files;
    const char *name = c->node;
    char *cert = NULL;
    struct buf key;
    struct buf csr;
    buf_init(&key, CLUSTER_TEXT_MAX);
    buf_init(&csr, CLUSTER_TEXT_MAX);
    enum err_code code = certificate_request_generate(&name, 1, &key, &csr)
                             ? cluster_files_sign(f, buf_str(&csr), name, c->config->host, &cert, e)
                             : err_set(e, ERR_INVALID, "cannot create a certificate request");
    if (code == ERR_OK)
        code = cluster_files_replace(f, f->ca_cert, cert, buf_cstr(&key), e);
    buf_finish(&csr);
    buf_finish(&key);
    free(cert);
    return code;
}

/* cluster_check_config() has made sure that a node without the CA key can ask another one. */
static enum err_code fit_certificate(struct cluster *c, struct err *e)
{
    struct issued_names names = {0};
    if (!issued_names_read(str_of(c->files.cert), &names) ||
        issued_names_has_host(&names, c->config->host))
        return ERR_OK;
    log_info("cluster", "cluster.host has changed from %s to %s: renewing this node's certificate",
             names.host, c->config->host);
    return c->files.ca_key != NULL || c->files.has_data ? issue_certificate(c, e)
                                                        : forget_admission(c, e);
}

enum err_code cluster_start_prepare(struct cluster *c, struct err *e)
{
    const struct config *config = c->options.config;
    c->identity = node_identity_read(config);
    if (!cluster_files_is_admitted(&c->files) || c->files.is_revoked)
        return ERR_OK;
    enum err_code code = node_identity_write(&c->identity, config, e); /* before the certificate */
    if (code == ERR_OK && !c->files.has_data)
        code = prepare_without_data(c, e);
    if (code == ERR_OK && cluster_files_is_admitted(&c->files))
        code = fit_certificate(c, e);
    c->is_rejoining = code == ERR_OK && cluster_files_is_admitted(&c->files) &&
                      !c->files.has_data && !cluster_is_bootstrap_node(c) &&
                      !c->config->watch_only && c->options.was_member;
    return code;
}

static void on_elected(void *user, bool bootstraps)
{
    struct cluster *c = user;
    c->is_elected = bootstraps;
    cluster_wake(c);
}

enum err_code cluster_start_elect(struct cluster *c, bool *ret, struct err *e)
{
    *ret = !joins_others(c);
    if (*ret && c->config->watch_only) {
        return err_set(
            e, ERR_INVALID,
            "cluster.watch_only: cluster.join must name another server, a voting member");
    }
    if (*ret)
        return ERR_OK;
    c->election = (struct bootstrap_election){.server = &c->options,
                                              .self = cluster_identity(c),
                                              .knows_cluster = c->options.was_member,
                                              .done = on_elected,
                                              .user = c};
    c->options.on_waiting(c->options.user, c);
    if (c->options.was_member) {
        log_warn(
            "cluster",
            "this node was a member of a cluster, so it waits for cluster.join; if all other "
            "nodes are lost, start it without cluster.join to create a cluster from its state");
    }
    if (!c->config->bootstrap || c->config->watch_only || c->options.was_member)
        return ERR_OK;
    bootstrap_election_start(&c->election);
    const enum err_code code = cluster_wait(c, e);
    bootstrap_election_stop(&c->election);
    *ret = c->is_elected;
    return code;
}

static void on_twin_checked(void *user, enum etcd_twin_verdict verdict, const char *url)
{
    struct cluster *c = user;
    c->twin = NULL;
    if (verdict == ETCD_TWIN_HAS_RUN) {
        (void)err_set(
            &c->error, ERR_CONFLICT,
            "%s is an outdated copy of node \"%s\", which has run at %s since: start that "
            "server instead, or the other voting nodes first",
            c->files.dir, c->identity.name, url);
    } else if (verdict == ETCD_TWIN_RUNS) {
        (void)err_set(&c->error, ERR_CONFLICT,
                      "%s is a copy of node \"%s\", which runs at %s: remove that directory, then "
                      "start this server with a node_id and a cluster.host of its own",
                      c->files.dir, c->identity.name, url);
    }
    cluster_wake(c);
}

/* A server whose workers are serving has run this member until a moment ago. */
enum err_code cluster_start_check_twin(struct cluster *c, struct err *e)
{
    const char *voters = cluster_stored_voters(c);
    struct ip_address address;
    if (c->options.is_serving)
        return ERR_OK;
    const bool has_others = node_identity_has_others(&c->identity, voters) &&
                            etcd_client_set_members(c->client, str_of(voters), NULL) == ERR_OK;
    c->twin = etcd_twin_find(&(struct etcd_twin_options){
        .loop = c->options.loop,
        .client = c->client,
        .cluster = c->config->name,
        .has_others = has_others,
        .name = c->identity.name,
        .last_url = c->identity.client_url,
        .former_url = c->identity.former_url,
        .own_url = c->client_url,
        .is_own_url_local = ip_address_parse(str_of(c->config->host), &address) ||
                            strcmp(c->config->host, "localhost") == 0,
        .done = on_twin_checked,
        .user = c});
    const enum err_code code = c->twin != NULL ? cluster_wait(c, e) : ERR_OK;
    etcd_twin_cancel(c->twin);
    c->twin = NULL;
    return code;
}
