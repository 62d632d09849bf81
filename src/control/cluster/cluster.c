/* The first server creates a CA and its own certificate, starts etcd and opens the log. Each other
 * server requests a certificate from a member, uses it to register with etcd, and starts its own
 * etcd, which catches up as a learner and is then promoted.
 *
 * Each step saves its result in a file, so an interrupted start resumes where it stopped. */
#include "control/cluster/cluster.h"

#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "config/file/keys/etcd_login.h"
#include "control/cluster/cluster_internal.h"
#include "control/cluster/cluster_rejoin.h"
#include "control/cluster/cluster_secrets.h"
#include "control/cluster/cluster_start.h"
#include "control/cluster/join/cluster_check.h"
#include "control/cluster/join/join_client.h"
#include "control/cluster/node_certs.h"
#include "control/cluster/revocation.h"
#include "core/base/container.h"
#include "core/base/file.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/io/loop.h"
#include "core/io/signals.h"
#include "http/tls/tls_client_config.h"
#include "process/launch.h"
#include "state/etcd/etcd_auth.h"
#include "state/etcd/etcd_binary.h"
#include "state/etcd/etcd_client.h"
#include "state/etcd/etcd_log.h"
#include "state/etcd/etcd_ownership.h"
#include "state/etcd/managed/etcd_force_new.h"
#include "state/etcd/managed/etcd_join.h"
#include "state/etcd/managed/etcd_members.h"
#include "state/etcd/managed/etcd_move_leader.h"
#include "state/etcd/managed/etcd_process.h"

void cluster_wake(struct cluster *c)
{
    if (c->waiting)
        loop_stop(c->options.loop);
}

static void open_client(struct cluster *c, const struct tls_client_config_source *pem)
{
    struct tls_client_config *tls = tls_client_config_create(pem);
    etcd_client_destroy(c->client);
    c->client = etcd_client_create(
        c->options.loop,
        &(struct etcd_client_options){.resolver = c->options.resolver, .terms = tls});
    tls_client_config_release(tls);
}

/* Joining, step 1: the certificate */

static void on_admitted(void *user, const struct err *e)
{
    struct cluster *c = user;
    c->admission = NULL;
    c->error = *e;
    cluster_wake(c);
}

static void on_term(void *user, int signum)
{
    struct cluster *c = user;
    (void)signum;
    (void)err_set(&c->error, ERR_CANCELED, "the server was stopped before it joined the cluster");
    cluster_wake(c);
}

enum err_code cluster_wait(struct cluster *c, struct err *e)
{
    struct signals *term = signals_watch(c->options.loop, SIGTERM, on_term, c);
    struct signals *retire = signals_watch(c->options.loop, LAUNCH_SIGNAL_RETIRE, on_term, c);
    c->waiting = true;
    loop_run(c->options.loop);
    c->waiting = false;
    if (c->options.has_stopped != NULL && *c->options.has_stopped)
        on_term(c, 0);
    signals_stop(term);
    signals_stop(retire);
    return c->error.code == ERR_OK ? ERR_OK : err_set(e, c->error.code, "%s", c->error.msg);
}

static enum err_code get_certificate(struct cluster *c, struct err *e)
{
    bool bootstraps = false;
    if (cluster_files_is_admitted(&c->files))
        return ERR_OK;
    const enum err_code code = cluster_start_elect(c, &bootstraps, e);
    if (code != ERR_OK)
        return code;
    if (bootstraps) {
        log_info("cluster", "bootstrapping the cluster \"%s\"", c->config->name);
        return cluster_files_bootstrap(&c->files, c->config->name, c->node, c->config->host, e);
    }
    c->admission = join_client_start(&(struct join_client_options){.server = &c->options,
                                                                   .self = cluster_identity(c),
                                                                   .files = &c->files,
                                                                   .addresses = c->config->join,
                                                                   .retry = JOIN_CLIENT_FOREVER,
                                                                   .done = on_admitted,
                                                                   .user = c});
    return cluster_wait(c, e);
}

/* Joining, step 2: etcd */

static void leave(struct cluster *c)
{
    log_error("cluster", "this node was removed from the cluster");
    if (!c->files.is_revoked) /* after the CA rotation, no member may be able to tell it again */
        cluster_files_revoke(&c->files);
    c->is_removed = true;
    c->is_rejoining = false;
    if (c->members != NULL)
        etcd_members_leave(c->members);
    log_error("cluster",
              "this node serves its last state and rejects changes; to rejoin, stop this server, "
              "remove %s and start it",
              c->files.dir);
}

static void on_removed(void *user)
{
    struct cluster *c = user;
    if (c->files.is_revoked) {
        leave(c);
    } else if (c->identity.is_learner) { /* see learner_sweep.h */
        log_warn("cluster", "this node was dropped before it could vote: it joins again");
        cluster_rejoin_start(c, str_of(cluster_stored_voters(c)));
    } else {
        cluster_rejoin_if_replaced(c, leave);
    }
}

/* The registry, or a member, says that an operator removed this node. */
static void on_revoked(struct cluster *c)
{
    cluster_rejoin_cancel(c);
    if (c->force_new == NULL) {
        etcd_process_destroy(c->process);
        c->process = NULL;
    }
    if (!c->is_removed && c->members != NULL)
        leave(c);
    cluster_wake(c);
}

static enum err_code start_etcd(struct cluster *c, const char *members, bool joins, struct err *e)
{
    enum { HEX = 16 };
    c->resumed_id = c->files.has_data ? strtoull(c->identity.member_id, NULL, HEX) : 0;
    if (!c->files.has_data)
        cluster_rejoin_on_new_member(c, joins);
    return etcd_process_start(
        &(struct etcd_process_options){.loop = c->options.loop,
                                       .binary = &c->program,
                                       .self_path = LAUNCH_PROGRAM,
                                       .dir = c->files.dir,
                                       .name = c->node,
                                       .cluster = c->config->name,
                                       .host = c->config->host,
                                       .client_port = (uint16_t)c->config->client_port,
                                       .peer_port = (uint16_t)c->config->peer_port,
                                       .members = members,
                                       .joins = joins,
                                       .removed = on_removed,
                                       .damaged = cluster_rejoin_on_damaged,
                                       .user = c},
        &c->process, e);
}

static void on_joined(void *user, const char *members, const struct err *why)
{
    struct cluster *c = user;
    c->join = NULL;
    c->error = *why;
    if (members != NULL)
        (void)!start_etcd(c, members, true, &c->error);
    if (!c->waiting && c->error.code != ERR_OK)
        log_error("cluster", "this node cannot become a voting member: %s", c->error.msg);
    cluster_wake(c);
}

void cluster_join_etcd(struct cluster *c)
{
    c->join = etcd_join_start(&(struct etcd_join_options){.loop = c->options.loop,
                                                          .client = c->client,
                                                          .cluster = str_of(c->config->name),
                                                          .name = str_of(c->node),
                                                          .peer_url = str_of(c->peer_url),
                                                          .was_member = c->is_rejoining,
                                                          .binary = &c->program,
                                                          .done = on_joined,
                                                          .user = c});
}

/* An existing member stays one regardless of the configuration: the quorum depends on it. */
static bool is_non_voting(const struct cluster *c)
{
    return c->config->watch_only && !c->files.has_data;
}

static enum err_code run_etcd(struct cluster *c, struct err *e)
{
    char initial_cluster[CLUSTER_URL_SIZE * 2];
    if (!c->files.has_data && !cluster_is_bootstrap_node(c)) {
        const enum err_code code = etcd_client_set_members(c->client, str_of(c->files.members), e);
        if (code != ERR_OK || is_non_voting(c))
            return code;
        cluster_join_etcd(c);
        if (c->is_rejoining) /* it has a state to serve meanwhile */
            return ERR_OK;
        c->options.on_waiting(c->options.user, c);
        return cluster_wait(c, e);
    }
    if (c->files.has_data && cluster_start_check_twin(c, e) != ERR_OK)
        return e->code;
    if (c->files.is_revoked) /* it has learned that meanwhile */
        return ERR_OK;
    if (c->config->watch_only)
        log_warn("cluster",
                 "cluster.watch_only has no effect: this node is already a voting member");
    (void)snprintf(initial_cluster, sizeof(initial_cluster), "%s=%s", c->node, c->peer_url);
    /* A member that was stopped as a learner serves no requests, so the others must promote it. */
    char *urls = mem_printf("%s,%s", c->client_url, cluster_stored_voters(c));
    const enum err_code code = etcd_client_set_members(c->client, str_of(urls), e);
    free(urls);
    return code == ERR_OK ? start_etcd(c, initial_cluster, false, e) : code;
}

static enum err_code find_etcd_binary(struct cluster *c, struct err *e)
{
    const enum err_code code = etcd_binary_find(c->config->etcd, &c->program, e);
    if (code != ERR_OK)
        return code;
    const char *problem = etcd_binary_problem(&c->program);
    log_info("cluster", "using %s, version %u.%u.%u", c->program.path, c->program.major,
             c->program.minor, c->program.patch);
    if (problem != NULL)
        log_warn("cluster", "etcd %u.%u.%u: %s", c->program.major, c->program.minor,
                 c->program.patch, problem);
    return ERR_OK;
}

/* Opening and closing */

/* Saves the voters to contact at the next start, in addition to the local etcd. */
static void on_voters(void *user, struct str urls)
{
    struct cluster *c = user;
    struct err e = {0};
    cluster_rejoin_on_members(c, urls);
    if (!cluster_is_bootstrap_node(c) && cluster_files_save_members(&c->files, urls, &e) != ERR_OK)
        log_warn("cluster", "%s", e.msg);
}

static enum err_code open_managed(struct cluster *c, struct err *e)
{
    enum err_code code = cluster_check_config(c->options.config, c->options.admin_port, e);
    if (code == ERR_OK)
        code = cluster_files_open(&c->files, c->options.config->storage_dir, e);
    if (code == ERR_OK)
        cluster_secrets_open(&c->files, c->options.config);
    if (code == ERR_OK && !is_non_voting(c))
        code = find_etcd_binary(c, e);
    if (code == ERR_OK)
        code = cluster_start_prepare(c, e);
    if (code == ERR_OK)
        code = get_certificate(c, e);
    if (code != ERR_OK)
        return code;
    open_client(c, &(struct tls_client_config_source){.ca_pem = str_of(c->files.ca_cert),
                                                      .cert = str_of(c->files.cert),
                                                      .key = str_of(c->files.key)});
    if (is_non_voting(c))
        cluster_files_drop_ca_key(&c->files); /* earlier versions gave it to every node */
    c->certs = node_certs_create(c, on_revoked);
    code = c->files.is_revoked ? ERR_OK : run_etcd(c, e);
    if (code != ERR_OK)
        return code;
    c->members =
        etcd_members_create(&(struct etcd_members_options){.loop = c->options.loop,
                                                           .client = c->client,
                                                           .own_url = str_of(c->client_url),
                                                           .on_voters = on_voters,
                                                           .user = c});
    if (c->files.is_revoked)
        on_revoked(c);
    return ERR_OK;
}

/* Reads a file; an empty path yields an empty string. */
static enum err_code read_file(const char *path, struct buf *text, struct err *e)
{
    buf_init(text, CLUSTER_TEXT_MAX);
    if (path[0] == '\0' || file_read(path, text, e) == ERR_OK)
        return ERR_OK;
    err_context(e, "cannot read %s", path);
    return e->code;
}

static enum err_code get_password(const void *config, struct buf *password, struct err *e)
{
    return etcd_login_password(config, password, e);
}

/* Makes the client log in, if there is a cluster.username. config is borrowed. */
static void set_login(struct etcd_client *client, const struct config_cluster *config)
{
    const struct etcd_auth_login login = {config->username, get_password, config};
    if (config->username[0] != '\0')
        etcd_client_set_login(client, &login);
}

/* A managed etcd is always DGate's own. */
static enum etcd_ownership ownership_of(const struct config_cluster *config)
{
    if (config->endpoints[0] == '\0' || config->compaction == CONFIG_COMPACTION_ALWAYS)
        return ETCD_OWNERSHIP_OURS;
    return config->compaction == CONFIG_COMPACTION_AUTO ? ETCD_OWNERSHIP_BY_KEYS
                                                        : ETCD_OWNERSHIP_THEIRS;
}

/* Connects to an external etcd. */
static enum err_code open_external(struct cluster *c, struct err *e)
{
    const char *const paths[] = {c->config->ca_file, c->config->cert_file, c->config->key_file};
    struct buf pem[ARRAY_LEN(paths)] = {0};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < ARRAY_LEN(paths) && code == ERR_OK; i++)
        code = read_file(paths[i], &pem[i], e);
    if (code == ERR_OK) {
        open_client(c, &(struct tls_client_config_source){.ca_pem = buf_str(&pem[0]),
                                                          .cert = buf_str(&pem[1]),
                                                          .key = buf_str(&pem[2])});
        set_login(c->client, c->config);
        code = etcd_client_set_members(c->client, str_of(c->config->endpoints), e);
    }
    for (size_t i = 0; i < ARRAY_LEN(paths); i++)
        buf_finish(&pem[i]);
    return code;
}

void cluster_set_external_tls(struct cluster *c, const struct tls_client_config_source *pem)
{
    struct tls_client_config *tls = tls_client_config_create(pem);
    etcd_client_set_tls(c->client, tls);
    tls_client_config_release(tls);
}

enum err_code cluster_open(const struct cluster_options *options, struct cluster **ret,
                           struct err *e)
{
    struct cluster *c = mem_alloc(sizeof(*c));
    *c = (struct cluster){.options = *options, .config = &options->config->cluster};
    const struct node_identity own = node_identity_of_config(options->config);
    cluster_rejoin_init(c);
    memcpy(c->node, own.name, sizeof(c->node));
    memcpy(c->client_url, own.client_url, sizeof(c->client_url));
    memcpy(c->peer_url, own.peer_url, sizeof(c->peer_url));
    c->election = (struct bootstrap_election){.self = cluster_identity(c), .knows_cluster = true};
    const enum err_code code =
        c->config->endpoints[0] != '\0' ? open_external(c, e) : open_managed(c, e);
    const char *first_ca = c->files.first_ca != NULL ? c->files.first_ca : c->files.ca_cert;
    (void)snprintf(c->log_name, sizeof(c->log_name), "%s %llx", c->config->name,
                   (unsigned long long)str_hash(str_of(first_ca)));
    if (code == ERR_OK)
        *ret = c;
    else
        cluster_destroy(c);
    return code;
}

struct shared_log *cluster_log(struct cluster *c)
{
    return etcd_log_create(
        &(struct etcd_log_options){.loop = c->options.loop,
                                   .client = c->client,
                                   .name = str_of(c->config->name),
                                   .node_id = str_of(c->node),
                                   .is_non_voting = c->members != NULL && is_non_voting(c),
                                   .ownership = ownership_of(c->config)});
}

bool cluster_is_bootstrap_node(const struct cluster *c)
{
    return c->files.members == NULL || c->files.members[0] == '\0';
}

bool cluster_is_new(const struct cluster *c)
{
    return c->process != NULL && !c->files.has_data && cluster_is_bootstrap_node(c);
}

struct str cluster_log_name(const struct cluster *c)
{
    return str_of(c->log_name);
}

const char *cluster_node_id(const struct cluster *c)
{
    return c->node;
}

static void finish(struct cluster *c)
{
    join_client_cancel(c->admission);
    cluster_rejoin_cancel(c);
    timeout_finish(&c->successor_retry);
    etcd_move_leader_cancel(c->move_leader);
    etcd_force_new_cancel(c->force_new);
    node_certs_destroy(c->certs);
    etcd_members_destroy(c->members);
    revocation_destroy(c->removal);
    etcd_client_destroy(c->client);
    cluster_files_finish(&c->next);
    etcd_binary_finish(&c->program);
    cluster_files_finish(&c->files);
    node_identity_finish(&c->identity);
    free(c);
}

static void on_stopped(void *user)
{
    struct cluster *c = user;
    void (*closed)(void *) = c->closed;
    void *closed_user = c->closed_user;
    finish(c);
    closed(closed_user);
}

/* Closes the client connections first, because etcd would wait for them. */
static void stop_etcd(void *user)
{
    struct cluster *c = user;
    c->move_leader = NULL;
    etcd_client_destroy(c->client);
    c->client = NULL;
    etcd_process_stop(c->process, on_stopped, c);
}

void cluster_close(struct cluster *c, void (*closed)(void *user), void *user)
{
    c->closed = closed;
    c->closed_user = user;
    join_client_cancel(c->admission);
    c->admission = NULL;
    cluster_rejoin_cancel(c);
    etcd_force_new_cancel(c->force_new);
    c->force_new = NULL;
    node_certs_destroy(c->certs);
    c->certs = NULL;
    etcd_members_destroy(c->members);
    c->members = NULL;
    if (c->process == NULL) {
        on_stopped(c);
    } else {
        c->move_leader = etcd_move_leader_start(
            &(struct etcd_move_leader_options){.loop = c->options.loop,
                                               .client = c->client,
                                               .own_url = str_of(c->client_url),
                                               .done = stop_etcd,
                                               .user = c});
    }
}

void cluster_destroy(struct cluster *c)
{
    if (c == NULL)
        return;
    etcd_process_destroy(c->process);
    finish(c);
}

const char *cluster_access_problem(const struct cluster *c)
{
    const char *problem = node_certs_problem(c->certs);
    return problem != NULL ? problem : etcd_client_access_problem(c->client);
}

const char *cluster_rejection_reason(const struct cluster *c)
{
    return c->is_removed ? "this node was removed from the cluster: use another node" : NULL;
}

enum err_code cluster_become_member(struct cluster *c, struct err *e)
{
    if (c->process != NULL || c->join != NULL)
        return ERR_OK;
    const enum err_code code = c->program.path == NULL ? find_etcd_binary(c, e) : ERR_OK;
    if (code == ERR_OK)
        cluster_join_etcd(c);
    return code;
}

bool cluster_is_etcd_unresponsive(const struct cluster *c)
{
    return c->is_rejoining ||
           (c->process != NULL && c->members != NULL && etcd_members_is_local_down(c->members));
}

const char *cluster_stored_voters(const struct cluster *c)
{
    if (!cluster_is_bootstrap_node(c))
        return c->files.members;
    return c->identity.voters != NULL ? c->identity.voters : "";
}

bool cluster_has_moved(const struct cluster *c)
{
    return c->process != NULL && strcmp(c->identity.peer_url, c->peer_url) != 0;
}

const char *cluster_quorum_advice(const struct cluster *c)
{
    if (cluster_has_moved(c)) {
        return "no quorum since cluster.host or cluster.peer_port changed: start all voting nodes "
               "with all new addresses in cluster.join; if some are lost, run dgate cluster "
               "recover NODE";
    }
    return c->is_rejoining
               ? "this node has lost its etcd data, and the others have no quorum to admit it: "
                 "start them, or run dgate cluster recover NODE against one of them"
               : NULL;
}

const char *cluster_member_problem(const struct cluster *c)
{
    return c->process == NULL && c->join == NULL && c->error.code != ERR_OK ? c->error.msg : NULL;
}

const char *cluster_peer_url(const struct cluster *c)
{
    const bool runs = c->process != NULL ? !etcd_process_is_failing(c->process) : c->join != NULL;
    return runs && !c->is_removed ? c->peer_url : "";
}
