#include "control/cluster/join/node_identity.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "config/file/config.h"
#include "core/base/buf.h"
#include "core/base/file.h"
#include "core/base/mem.h"
#include "core/base/private_file.h"
#include "core/codec/json/json.h"
#include "core/codec/x509/issued_names.h"

enum { TEXT_MAX = 128 * 1024 };

static void write_url(char to[NODE_IDENTITY_URL_SIZE], const char *host, int64_t port)
{
    const bool is_v6 = strchr(host, ':') != NULL;
    (void)snprintf(to, NODE_IDENTITY_URL_SIZE, "https://%s%s%s:%u", is_v6 ? "[" : "", host,
                   is_v6 ? "]" : "", (unsigned)port);
}

static void set_host(struct node_identity *n, const struct config *config, const char *host)
{
    write_url(n->client_url, host, config->cluster.client_port);
    write_url(n->peer_url, host, config->cluster.peer_port);
}

/* Falls back to the host name, which is always a valid node name. */
struct node_identity node_identity_of_config(const struct config *config)
{
    struct node_identity n = {0};
    if (config->node_id[0] != '\0')
        (void)snprintf(n.name, sizeof(n.name), "%s", config->node_id);
    else if (gethostname(n.name, sizeof(n.name) - 1) != 0 || n.name[0] == '\0')
        (void)snprintf(n.name, sizeof(n.name), "node");
    set_host(&n, config, config->cluster.host);
    return n;
}

static bool format_path(const struct config *config, const char *name, char path[PATH_MAX])
{
    const int len = snprintf(path, PATH_MAX, "%s/cluster/%s", config->storage_dir, name);
    return len > 0 && len < PATH_MAX;
}

static bool read_file(const struct config *config, const char *name, struct buf *text)
{
    char path[PATH_MAX];
    struct err e = {0};
    buf_clear(text);
    return format_path(config, name, path) && file_read(path, text, &e) == ERR_OK;
}

static bool parse(struct str text, struct node_identity *n)
{
    json_t *json = json_text_parse(text, NULL);
    const char *name = NULL;
    const char *client = NULL;
    const char *peer = NULL;
    const char *voters = NULL;
    const char *former = "";
    const char *id = "";
    int is_learner = 0;
    const bool ok = json != NULL &&
                    json_unpack(json, "{s:s, s:s, s:s, s:b, s?s, s?s, s?s}", "node_id", &name,
                                "client_url", &client, "peer_url", &peer, "learner", &is_learner,
                                "voters", &voters, "former_url", &former, "member_id", &id) == 0;
    if (ok) {
        (void)snprintf(n->name, sizeof(n->name), "%s", name);
        (void)snprintf(n->client_url, sizeof(n->client_url), "%s", client);
        (void)snprintf(n->peer_url, sizeof(n->peer_url), "%s", peer);
        (void)snprintf(n->former_url, sizeof(n->former_url), "%s", former);
        (void)snprintf(n->member_id, sizeof(n->member_id), "%s", id);
        n->is_learner = is_learner != 0;
        n->voters = voters != NULL ? mem_strdup(voters) : NULL;
    }
    json_decref(json);
    return ok;
}

struct node_identity node_identity_read(const struct config *config)
{
    struct node_identity n = node_identity_of_config(config);
    struct issued_names names;
    struct buf text;
    buf_init(&text, TEXT_MAX);
    const bool is_stored = read_file(config, "identity.json", &text) && parse(buf_str(&text), &n);
    if (!is_stored && read_file(config, "node.pem", &text) &&
        issued_names_read(buf_str(&text), &names) &&
        !issued_names_has_host(&names, config->cluster.host)) {
        (void)snprintf(n.name, sizeof(n.name), "%.*s", (int)sizeof(n.name) - 1, names.common_name);
        set_host(&n, config, names.host);
    }
    buf_finish(&text);
    return n;
}

enum err_code node_identity_write(const struct node_identity *n, const struct config *config,
                                  struct err *e)
{
    char path[PATH_MAX] = "";
    struct buf text;
    struct buf before;
    json_t *json =
        json_pack("{s:s, s:s, s:s, s:b, s:s*, s:s, s:s}", "node_id", n->name, "client_url",
                  n->client_url, "peer_url", n->peer_url, "learner", (int)n->is_learner, "voters",
                  n->voters, "former_url", n->former_url, "member_id", n->member_id);
    buf_init(&text, TEXT_MAX);
    buf_init(&before, TEXT_MAX);
    bool ok =
        json != NULL && json_text_write(&text, json) && format_path(config, "identity.json", path);
    if (ok &&
        (!read_file(config, "identity.json", &before) || !str_eq(buf_str(&before), buf_str(&text))))
        ok = private_file_write(path, buf_str(&text));
    const enum err_code code =
        ok ? ERR_OK
           : err_set(e, err_from_errno(errno), "cannot write %s: %s", path, strerror(errno));
    buf_finish(&before);
    buf_finish(&text);
    json_decref(json);
    return code;
}

void node_identity_finish(struct node_identity *n)
{
    free(n->voters);
    n->voters = NULL;
}

bool node_identity_has_others(const struct node_identity *n, const char *urls)
{
    struct str rest = str_of(urls);
    struct str url;
    while (str_next_item(&rest, &url)) {
        if (!str_eq(url, str_of(n->client_url)))
            return true;
    }
    return false;
}
