/* DGate 1 and 2 nodes used only the admin port, and nodes on one machine differ in nothing else.
 * The etcd ports are therefore derived from it. */
#include "config/file/load/legacy_cluster.h"

#include <stdio.h>
#include <string.h>

#include "config/file/keys/key_names.h"
#include "config/file/keys/keys.h"
#include "config/file/keys/legacy_keys.h"
#include "config/model/fields/scalar.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"

enum { PORT_STEP = 10000, JOIN_MAX = 64 * 1024, DNS_PORT = 9090 };

#define REPLICATION(name) "admin.replication." name

struct translator {
    json_t *tree;
    struct report *r;
    struct buf join;
};

/* Sets path unless the file does. Takes ownership of value. Problems are reported at from, the
 * legacy key in the file. */
static void set(struct translator *d, const char *path, json_t *value, const char *from)
{
    const struct keys_key *k = keys_find(str_of(path));
    struct err e = {0};
    if (keys_value_at(d->tree, "cluster") == NULL)
        json_put(d->tree, "cluster", json_object());
    if (keys_value_at(d->tree, path) != NULL)
        ; /* the file sets it explicitly */
    else if (k->check != NULL && k->check(json_text_str(value), &e) != ERR_OK)
        report_problem(d->r, from, "%s", e.msg);
    else
        json_put_shared(keys_map_of(d->tree, path), keys_last_name(path), value);
    json_decref(value);
}

static void report_type(struct translator *d, const char *path, const char *what,
                        const json_t *value)
{
    report_problem(d->r, path, "expected %s, got %s", what, scalar_type_name(value));
}

static struct str string_at(struct translator *d, const char *path)
{
    const json_t *value = keys_value_at(d->tree, path);
    if (value != NULL && !json_is_string(value))
        report_type(d, path, "a string", value);
    return json_text_str(value);
}

static const json_t *list_at(struct translator *d, const char *path)
{
    const json_t *value = keys_value_at(d->tree, path);
    if (value != NULL && !json_is_array(value))
        report_type(d, path, "a list", value);
    return value;
}

static int64_t number_at(struct translator *d, const char *path, int64_t fallback)
{
    const json_t *value = keys_value_at(d->tree, path);
    int64_t n = fallback;
    if (value != NULL && !scalar_int(value, true, &n))
        report_type(d, path, "an integer", value);
    return n;
}

static bool is_on(const struct translator *d, const char *path)
{
    bool on = false;
    return scalar_bool(keys_value_at(d->tree, path), true, &on) && on;
}

/* Splits "host:port"; an IPv6 host keeps its brackets. */
static bool split(struct translator *d, const char *path, struct str address, struct str *host,
                  int64_t *port)
{
    const size_t at = str_after_last(address, ':');
    uint64_t n = 0;
    if (at < 2 || !str_to_u64(str_skip(address, at), UINT16_MAX, &n)) {
        report_problem(d->r, path, "expected an address such as 10.0.0.1:9080, got \"%.*s\"",
                       STR_ARG(address));
        return false;
    }
    *host = str_slice(address, 0, at - 1);
    *port = (int64_t)n;
    return true;
}

static void set_advertised_address(struct translator *d, const char *from, struct str host,
                                   int64_t port)
{
    const int64_t step = port > UINT16_MAX - 2 * PORT_STEP ? -PORT_STEP : PORT_STEP;
    if (str_starts(host, STR("[")) && str_ends(host, STR("]")))
        host = str_slice(host, 1, host.len - 1);
    if (host.len > 0 && !str_eq(host, STR("0.0.0.0")) && !str_eq(host, STR("::")))
        set(d, "cluster.host", json_text_string(host), from);
    set(d, "cluster.client_port", json_integer(port + step), from);
    set(d, "cluster.peer_port", json_integer(port + 2 * step), from);
}

/* Returns false if the file has no such address. */
static bool read_advertised_address(struct translator *d, const char *path)
{
    const struct str address = string_at(d, path);
    struct str host;
    int64_t port = 0;
    if (address.len > 0 && split(d, path, address, &host, &port))
        set_advertised_address(d, path, host, port);
    return address.len > 0;
}

/* Truncation is harmless: such a list is far too long for cluster.join. */
static void add_member(struct translator *d, bool secure, struct str host, int64_t port)
{
    (void)!buf_addf(&d->join, "%s%s%.*s:%lld", d->join.len > 0 ? "," : "", secure ? "https://" : "",
                    STR_ARG(host), (long long)port);
}

/* --- DGate 1 --- */

static void check_replication(struct translator *d, json_t *map)
{
    static const char *const known[] = {"id",
                                        "bootstrap_cluster",
                                        "shared_key",
                                        "discovery_domain",
                                        "cluster_address",
                                        "advert_address",
                                        "advert_scheme",
                                        "raft_config"};
    const json_t *bootstrap = json_object_get(map, "bootstrap_cluster");
    bool on = false;
    json_each_member (name, value, map) {
        char path[KEY_NAMES_PATH_SIZE];
        size_t i = 0;
        while (i < ARRAY_LEN(known) && strcmp(known[i], name) != 0)
            i++;
        (void)key_names_join(path, "admin.replication", str_of(name));
        if (i == ARRAY_LEN(known))
            report_unknown_key(d->r, path, NULL,
                               ": remove it; unknown keys are not allowed under admin");
    }
    if (bootstrap != NULL && !scalar_bool(bootstrap, true, &on))
        report_type(d, REPLICATION("bootstrap_cluster"), "true or false", bootstrap);
    if (json_object_get(map, "raft_config") != NULL)
        report_warning(d->r, REPLICATION("raft_config"),
                       "has no effect: the server sets up etcd itself");
}

static void read_addresses(struct translator *d)
{
    const json_t *list = list_at(d, REPLICATION("cluster_address"));
    const struct str domain = string_at(d, REPLICATION("discovery_domain"));
    const struct str scheme = string_at(d, REPLICATION("advert_scheme"));
    const bool secure =
        scheme.len > 0 ? str_eq(scheme, STR("https")) : keys_value_at(d->tree, "admin.tls") != NULL;
    const char *port_key = secure ? "admin.tls.port" : "admin.port";
    const int64_t own_port = number_at(d, port_key, keys_find(str_of(port_key))->default_int);
    if (scheme.len > 0 && !secure && !str_eq(scheme, STR("http")))
        report_problem(d->r, REPLICATION("advert_scheme"), "must be http or https");
    if (!read_advertised_address(d, REPLICATION("advert_address")))
        set_advertised_address(d, "admin.host", json_text_str(keys_value_at(d->tree, "admin.host")),
                               own_port);
    if (domain.len > 0)
        add_member(d, secure, domain, own_port);
    json_each (item, list) {
        struct str host;
        int64_t port = 0;
        if (split(d, REPLICATION("cluster_address"), json_text_str(item), &host, &port))
            add_member(d, secure, host, port);
    }
}

static void read_dgate1(struct translator *d, json_t *map)
{
    const char *from = "admin.replication";
    const bool bootstraps = is_on(d, REPLICATION("bootstrap_cluster"));
    const json_t *id = json_object_get(map, "id");
    check_replication(d, map);
    read_addresses(d);
    json_t *name = json_is_integer(id) ? json_sprintf("%lld", json_integer_value(id))
                                       : json_text_string(string_at(d, REPLICATION("id")));
    if (json_string_length(name) > 0) /* id, not node_id, identified DGate 1's nodes */
        (void)json_object_del(d->tree, "node_id");
    set(d, "node_id", name, REPLICATION("id"));
    set(d, "cluster.enabled", json_true(), from);
    set(d, "cluster.token", json_text_string(string_at(d, REPLICATION("shared_key"))),
        REPLICATION("shared_key"));
    set(d, "cluster.bootstrap", json_boolean(bootstraps), from);
    set(d, "cluster.watch_only", json_boolean(!bootstraps && is_on(d, "admin.watch_only")), from);
    if (!bootstraps && d->join.len == 0 && keys_value_at(d->tree, "cluster.join") == NULL) {
        report_problem(d->r, from,
                       "needs bootstrap_cluster: true on the first server, and cluster_address or "
                       "discovery_domain on the others");
    }
}

/* --- DGate 2 --- */

/* Returns true if there are members and none has a lower id than this node. */
static bool read_members(struct translator *d, int64_t own_id, bool is_raft)
{
    const json_t *list = list_at(d, "cluster.initial_members");
    bool is_first = json_array_size(list) > 0;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *member = json_array_get(list, i);
        const json_t *admin_port = is_raft ? NULL : json_object_get(member, "admin_port");
        char path[KEY_NAMES_PATH_SIZE];
        struct str host;
        int64_t id = 0;
        int64_t port = 0;
        (void)snprintf(path, sizeof(path), "cluster.initial_members[%zu]", i);
        if (!split(d, path, json_text_member(member, "addr"), &host, &port))
            continue;
        if (!scalar_int(json_object_get(member, "id"), true, &id) ||
            (admin_port != NULL && !scalar_int(admin_port, true, &port)))
            report_problem(d->r, path, "id and the optional admin_port must be integers");
        else if (id == own_id)
            set_advertised_address(d, path, host, port);
        else
            add_member(d, false, host, port);
        is_first = is_first && id >= own_id;
    }
    return is_first;
}

static void read_discovery(struct translator *d)
{
    const struct str type = string_at(d, "cluster.discovery.type");
    const struct str name = string_at(d, "cluster.discovery.dns_name");
    if (str_eq(type, STR("dns")) && name.len > 0)
        add_member(d, false, name, number_at(d, "cluster.discovery.dns_port", DNS_PORT));
    else if (type.len > 0 && !str_eq(type, STR("static")))
        report_problem(d->r, "cluster.discovery", "type must be static, or dns with a dns_name");
}

/* All DGate 2 members could start at once. Here one bootstraps the cluster: the one with the lowest
 * id, and in mode raft only if it sets bootstrap. */
static void read_dgate2(struct translator *d)
{
    const int64_t id = number_at(d, "cluster.node_id", 1);
    const bool is_raft = str_eq(json_text_str(keys_value_at(d->tree, "cluster.mode")), STR("raft"));
    json_t *map = keys_value_at(d->tree, "cluster");
    (void)read_advertised_address(d, "cluster.advertise_addr");
    const bool is_first = read_members(d, id, is_raft);
    if (is_first || json_object_get(map, "node_id") != NULL)
        set(d, "node_id", json_sprintf("%lld", (long long)id), "cluster.node_id");
    if (is_first && !is_raft) {
        json_put_bool(map, "bootstrap", true);
    } else if (!is_first && d->join.len > 0 && is_on(d, "cluster.bootstrap")) {
        report_warning(
            d->r, "cluster.bootstrap",
            "has no effect: only the member with the lowest id can bootstrap the cluster");
        (void)json_object_del(map, "bootstrap");
    }
    read_discovery(d);
}

static void warn_if_cluster_disabled(struct translator *d)
{
    for (size_t i = 0; i < keys_count; i++) {
        const struct keys_key *k = &keys_all[i];
        if (k->type == KEYS_TRANSLATED && str_starts(str_of(k->path), STR("cluster.")) &&
            legacy_keys_is_set(keys_value_at(d->tree, k->path)))
            report_warning(d->r, k->path, "has no effect without cluster.enabled");
    }
}

void legacy_cluster_translate(json_t *tree, struct report *r)
{
    struct translator d = {.tree = tree, .r = r};
    json_t *replication = keys_value_at(tree, "admin.replication");
    buf_init(&d.join, JOIN_MAX);
    if (legacy_keys_is_set(replication) && !json_is_object(replication))
        report_type(&d, "admin.replication", "a map", replication);
    else if (legacy_keys_is_set(replication))
        read_dgate1(&d, replication);
    else if (is_on(&d, "cluster.enabled"))
        read_dgate2(&d);
    else
        warn_if_cluster_disabled(&d);
    if (d.join.len > 0)
        set(&d, "cluster.join", json_text_string(buf_str(&d.join)), "cluster");
    buf_finish(&d.join);
}
