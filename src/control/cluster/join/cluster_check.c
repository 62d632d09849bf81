#include "control/cluster/join/cluster_check.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "config/file/config.h"
#include "control/cluster/join/node_identity.h"
#include "control/cluster/join/own_address.h"
#include "core/base/buf.h"
#include "core/base/container.h"
#include "core/base/file.h"
#include "core/base/file_access.h"
#include "core/codec/x509/issued_names.h"
#include "core/io/loop.h"
#include "core/io/resolver.h"
#include "proxy/setup/http_setup.h"
#include "state/etcd/etcd_binary.h"
#include "state/etcd/etcd_client.h"
#include "state/etcd/managed/etcd_data_version.h"

enum { TEXT_MAX = 64 * 1024 };

static const char *path_of(const struct config *config, const char *name, char path[PATH_MAX])
{
    const int len = snprintf(path, PATH_MAX, "%s/cluster%s", config->storage_dir, name);
    return len > 0 && len < PATH_MAX ? path : "";
}

static bool has_file(const struct config *config, const char *name)
{
    char path[PATH_MAX];
    return access(path_of(config, name, path), F_OK) == 0;
}

static bool has_data(const struct config *config)
{
    return has_file(config, "/data/member/wal");
}

/* Returns true if the node's certificate is for another host. */
static bool needs_certificate(const struct config *config)
{
    char path[PATH_MAX];
    struct issued_names names = {0};
    struct err e = {0};
    struct buf text;
    buf_init(&text, TEXT_MAX);
    const bool differs = file_read(path_of(config, "/node.pem", path), &text, &e) == ERR_OK &&
                         issued_names_read(buf_str(&text), &names) &&
                         !issued_names_has_host(&names, config->cluster.host);
    buf_finish(&text);
    return differs;
}

/* A moved node keeps its name, and a renamed one its address. A node that has changed both is a
 * clone, even if its original is down at the moment. */
static enum err_code check_identity(const struct config *config, bool joins_others, struct err *e)
{
    const struct node_identity own = node_identity_of_config(config);
    struct node_identity stored = node_identity_read(config);
    enum err_code code = ERR_OK;
    if (strcmp(own.name, stored.name) != 0 && strcmp(own.peer_url, stored.peer_url) != 0 &&
        (joins_others || node_identity_has_others(&stored, stored.voters))) {
        code = err_set(e, ERR_CONFLICT,
                       "%s/cluster belongs to node \"%s\" at %s, but node_id and cluster.host have "
                       "both changed: if this server is a clone, remove that directory; if it is "
                       "that node, set node_id to \"%s\"",
                       config->storage_dir, stored.name, stored.peer_url, stored.name);
    }
    node_identity_finish(&stored);
    return code;
}

/* An unreadable certificate must not count as a missing one, which would be replaced. */
static enum err_code check_access(const struct config *config, struct err *e)
{
    const enum err_code code = file_access_check(config->storage_dir, "cluster", R_OK, e);
    return code == ERR_OK
               ? file_access_check(config->storage_dir, "cluster/data/member", R_OK | W_OK, e)
               : code;
}

enum err_code cluster_check_config(const struct config *config, int64_t admin_port, struct err *e)
{
    const struct config_cluster *c = &config->cluster;
    const bool joins_others = own_address_has_others(c->join, c->host, admin_port);
    if (config->storage == CONFIG_STORAGE_MEMORY && !config->kubernetes.enabled)
        return err_set(e, ERR_INVALID, "a cluster node requires storage.type file");
    if (check_access(config, e) != ERR_OK)
        return e->code;
    if (c->watch_only && !joins_others && !has_file(config, "/node.pem")) {
        return err_set(
            e, ERR_INVALID,
            "cluster.watch_only: cluster.join must name another server, a voting member");
    }
    if (has_data(config) && check_identity(config, joins_others, e) != ERR_OK)
        return e->code;
    if (needs_certificate(config) && !has_file(config, "/ca.key") &&
        (has_data(config) || !joins_others)) {
        return err_set(e, ERR_INVALID,
                       "cluster.host has changed, and this node cannot renew its certificate: "
                       "remove %s/cluster and name a member in cluster.join",
                       config->storage_dir);
    }
    return ERR_OK;
}

static enum err_code check_external(const struct config *config, struct err *e)
{
    const struct config_cluster *c = &config->cluster;
    const char *const paths[] = {c->ca_file, c->cert_file, c->key_file};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < ARRAY_LEN(paths) && code == ERR_OK; i++) {
        struct buf text;
        buf_init(&text, TEXT_MAX);
        code = paths[i][0] != '\0' ? file_read(paths[i], &text, e) : ERR_OK;
        if (code != ERR_OK)
            err_context(e, "cannot read %s", paths[i]);
        buf_finish(&text);
    }
    struct loop *loop = loop_create();
    struct resolver *resolver = http_setup_resolver(loop, config);
    struct etcd_client *client =
        etcd_client_create(loop, &(struct etcd_client_options){.resolver = resolver});
    if (code == ERR_OK)
        code = etcd_client_set_members(client, str_of(c->endpoints), e);
    etcd_client_destroy(client);
    resolver_destroy(resolver);
    loop_destroy(loop);
    return code;
}

enum err_code cluster_check_all(const struct config *config, struct err *e)
{
    char dir[PATH_MAX];
    struct etcd_binary binary = {0};
    if (config->cluster.endpoints[0] != '\0')
        return check_external(config, e);
    const int64_t port =
        config->kubernetes.enabled ? config->admin.health_port : config->admin.port;
    enum err_code code = cluster_check_config(config, port, e);
    if (code != ERR_OK || (config->cluster.watch_only && !has_data(config)))
        return code;
    code = etcd_binary_find(config->cluster.etcd, &binary, e);
    if (code == ERR_OK)
        code = etcd_data_version_check(&binary, path_of(config, "", dir), e);
    etcd_binary_finish(&binary);
    return code;
}
