#include "config/file/keys/kubernetes_keys.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "config/file/keys/keys.h"
#include "config/model/model_listener.h"
#include "core/base/container.h"
#include "core/base/file.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url.h"

enum { LABEL_MAX = 63, FILE_MAX = 1024 * 1024 };

static bool is_label(struct str text)
{
    for (size_t i = 0; i < text.len; i++) {
        const char c = text.p[i];
        const bool is_inner = i > 0 && i + 1 < text.len;
        if (!(c >= 'a' && c <= 'z') && !(c >= '0' && c <= '9') && !(c == '-' && is_inner))
            return false;
    }
    return text.len > 0 && text.len <= LABEL_MAX;
}

enum err_code kubernetes_keys_check_server(struct str text, struct err *e)
{
    struct url url = {0};
    if (text.len == 0 || (url_parse(text, &url, NULL) == ERR_OK &&
                          str_eq(url.scheme, STR("https")) && url.path.len <= 1 && !url.has_query))
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be an https URL without a path");
}

enum err_code kubernetes_keys_check_name(struct str text, struct err *e)
{
    if (is_label(text))
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be 1 to %d lower-case letters, digits and inner \"-\"",
                   LABEL_MAX);
}

enum err_code kubernetes_keys_check_optional_name(struct str text, struct err *e)
{
    return text.len == 0 ? ERR_OK : kubernetes_keys_check_name(text, e);
}

enum err_code kubernetes_keys_check_namespace_rule(struct str text, struct err *e)
{
    return str_eq(text, STR("*")) ? ERR_OK : kubernetes_keys_check_name(text, e);
}

enum err_code kubernetes_keys_check_reference(struct str text, struct err *e)
{
    const size_t slash = str_index(text, '/', 0);
    if (text.len == 0 || (slash + 1 < text.len && is_label(str_slice(text, 0, slash)) &&
                          str_index(text, '/', slash + 1) == text.len && !str_has_control(text)))
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be NAMESPACE/NAME");
}

enum err_code kubernetes_keys_check_shared_host(struct str text, struct err *e)
{
    const size_t at = str_index(text, '=', 0);
    const struct str host = str_slice(text, 0, at);
    const struct str names = str_skip(text, at < text.len ? at + 1 : at);
    struct str rest = names;
    struct str name = {0};
    size_t count = 0;
    bool are_labels = true;
    for (; str_next_item(&rest, &name); count++)
        are_labels = are_labels && is_label(name);
    if ((str_eq(host, STR("*")) || model_listener_check_host(host, NULL) == ERR_OK) &&
        (str_eq(names, STR("*")) || (are_labels && count >= 2)))
        return ERR_OK;
    return err_set(e, ERR_INVALID,
                   "must be HOST=NAMESPACE,NAMESPACE with two or more namespaces, or HOST=*; HOST "
                   "is a name in lower case, *.suffix or *");
}

enum err_code kubernetes_keys_check_selector(struct str text, struct err *e)
{
    struct str item = {0};
    while (str_next_item(&text, &item)) {
        const size_t at = str_index(item, '=', 0);
        if (at == 0 || at == item.len || str_index(item, '=', at + 1) < item.len ||
            str_has_control(item) || str_contains(item, STR("!")) || str_contains(item, STR(" ")))
            return err_set(e, ERR_INVALID, "must be KEY=VALUE pairs, separated by commas");
    }
    return ERR_OK;
}

enum err_code kubernetes_keys_check_controller(struct str text, struct err *e)
{
    const size_t slash = str_index(text, '/', 0);
    if (slash > 0 && slash + 1 < text.len && !str_has_control(text) &&
        !str_contains(text, STR(" ")))
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be a domain and a path, such as example.com/gateway");
}

struct kubernetes_keys_ports kubernetes_keys_gateway_ports(const struct config_kubernetes *k)
{
    const struct str text = str_of(k->gateway_ports);
    const size_t dash = str_index(text, '-', 0);
    uint64_t first = 0;
    uint64_t last = 0;
    if (!str_to_u64(str_slice(text, 0, dash), UINT16_MAX, &first) ||
        !str_to_u64(dash < text.len ? str_skip(text, dash + 1) : text, UINT16_MAX, &last))
        return (struct kubernetes_keys_ports){0, 0};
    return (struct kubernetes_keys_ports){(uint16_t)first, (uint16_t)last};
}

json_t *kubernetes_keys_pod_selector(const struct config_kubernetes *k)
{
    struct str rest = str_of(k->pod_selector);
    struct str item = {0};
    json_t *labels = NULL;
    while (str_next_item(&rest, &item)) {
        const size_t at = str_index(item, '=', 0);
        labels = labels != NULL ? labels : json_object();
        (void)json_object_setn_new(labels, item.p, at, json_text_string(str_skip(item, at + 1)));
    }
    return labels;
}

bool kubernetes_keys_shares_state(const struct config *c)
{
    return c->kubernetes.enabled && c->cluster.enabled;
}

json_t *kubernetes_keys_shared_hosts(const struct config_kubernetes *k)
{
    json_t *hosts = json_object();
    for (size_t i = 0; i < k->ingress_shared_hosts.n; i++) {
        const struct str entry = str_of(k->ingress_shared_hosts.v[i]);
        const size_t at = str_index(entry, '=', 0);
        struct str rest = str_skip(entry, at + 1);
        struct str name = {0};
        json_t *group = json_array();
        while (str_next_item(&rest, &name))
            json_push(group, json_text_string(name));
        if (json_object_getn(hosts, entry.p, at) == NULL)
            (void)json_object_setn_new(hosts, entry.p, at, json_array());
        json_push(json_object_getn(hosts, entry.p, at), group);
    }
    return hosts;
}

static void replace(char **slot, struct str text)
{
    free(*slot);
    *slot = mem_dup(text.p, text.len);
}

static void resolve_server(struct config_kubernetes *k, struct report *r)
{
    const struct str host = str_of(getenv("KUBERNETES_SERVICE_HOST"));
    const struct str port = str_of(getenv("KUBERNETES_SERVICE_PORT"));
    const bool is_ipv6 = str_contains(host, STR(":"));
    char *url = mem_printf("https://%s%.*s%s:%.*s", is_ipv6 ? "[" : "", STR_ARG(host),
                           is_ipv6 ? "]" : "", STR_ARG(port));
    if (host.len > 0 && kubernetes_keys_check_server(str_of(url), NULL) == ERR_OK) {
        replace(&k->api_server, str_of(url));
    } else {
        report_problem(r, "kubernetes.api_server",
                       "is required outside a pod: $KUBERNETES_SERVICE_HOST and "
                       "$KUBERNETES_SERVICE_PORT name no server");
    }
    free(url);
}

static void resolve_namespace(struct config_kubernetes *k, struct report *r)
{
    const char *slash = strrchr(k->token_file, '/');
    const int dir_len = slash != NULL ? (int)(slash + 1 - k->token_file) : 0;
    char *path = mem_printf("%.*snamespace", dir_len, k->token_file);
    struct buf text;
    buf_init(&text, FILE_MAX);
    const bool exists = file_read(path, &text, NULL) == ERR_OK;
    const struct str name = str_slice(buf_str(&text), 0, str_index(buf_str(&text), '\n', 0));
    if (exists && is_label(name))
        replace(&k->namespace, name);
    else
        report_problem(r, "kubernetes.namespace", "is required: %s names none", path);
    free(path);
    buf_finish(&text);
}

static void check_file(const char *key, const char *path, struct report *r)
{
    struct buf text;
    struct err e = {0};
    buf_init(&text, FILE_MAX);
    if (file_read(path, &text, &e) != ERR_OK)
        report_problem(r, key, "cannot read %s: %s", path, e.msg);
    else if (text.len == 0)
        report_problem(r, key, "%s is empty", path);
    buf_finish(&text);
}

/* Reports a port of the pod that a Gateway or an Ingress could get, too. */
static void check_port(const struct config *c, const char *key, int64_t port, struct report *r)
{
    const struct config_kubernetes *k = &c->kubernetes;
    const struct kubernetes_keys_ports range = kubernetes_keys_gateway_ports(k);
    const bool is_http = strcmp(key, "kubernetes.ingress_http_port") == 0;
    const bool is_https = strcmp(key, "kubernetes.ingress_https_port") == 0;
    if (port > 0 && port >= range.first && port <= range.last)
        report_problem(r, key, "%" PRId64 " is in kubernetes.gateway_ports", port);
    else if (k->ingress_class[0] != '\0' && !is_http && port == k->ingress_http_port)
        report_problem(r, key, "is kubernetes.ingress_http_port");
    else if (k->ingress_class[0] != '\0' && !is_http && !is_https && port == k->ingress_https_port)
        report_problem(r, key, "is kubernetes.ingress_https_port");
}

static void allow_ingress_port(struct config *c, const char *key, int64_t port, struct report *r)
{
    char space[STR_DIGITS_MAX];
    const struct str digits = str_from_u64((uint64_t)port, space);
    check_port(c, key, port, r);
    vec_push(&c->proxy.listener_ports, mem_dup(digits.p, digits.len));
}

static void allow_ports(struct config *c, struct report *r)
{
    const struct config_kubernetes *k = &c->kubernetes;
    check_port(c, "proxy.port", c->proxy.port, r);
    check_port(c, "proxy.tls.port", c->proxy.tls.enabled ? c->proxy.tls.port : 0, r);
    check_port(c, "admin.port", c->admin.enabled ? c->admin.port : 0, r);
    check_port(c, "admin.health_port", c->admin.health_port, r);
    if (c->cluster.enabled && c->cluster.endpoints[0] == '\0') {
        check_port(c, "cluster.client_port", c->cluster.client_port, r);
        check_port(c, "cluster.peer_port", c->cluster.peer_port, r);
        if (c->cluster.join[0] != '\0' && c->admin.health_port <= 0)
            report_problem(r, "cluster.join", "needs admin.health_port, through which pods join");
    }
    vec_push(&c->proxy.listener_ports, mem_strdup(k->gateway_ports));
    if (k->ingress_class[0] == '\0')
        return;
    allow_ingress_port(c, "kubernetes.ingress_http_port", k->ingress_http_port, r);
    allow_ingress_port(c, "kubernetes.ingress_https_port", k->ingress_https_port, r);
}

/* A key that contradicts an implied setting is a problem, so that none is silently ignored. */
static void imply(json_t *tree, struct config *c, struct report *r)
{
    const struct {
        const char *key;
        bool differs;
        const char *value;
    } implied[] = {
        {"storage.type", c->storage != CONFIG_STORAGE_MEMORY, "memory"},
        {"admin.read_only", !c->admin.read_only && !kubernetes_keys_shares_state(c), "true"},
        {"limits.history_bytes", c->limits.history_bytes != 0, "0"},
    };
    for (size_t i = 0; i < ARRAY_LEN(implied); i++) {
        if (implied[i].differs && keys_value_at(tree, implied[i].key) != NULL) {
            report_problem(r, implied[i].key, "must be %s with kubernetes.enabled",
                           implied[i].value);
        }
    }
    c->storage = CONFIG_STORAGE_MEMORY;
    c->limits.history_bytes = 0;
    /* Ingress and the Gateway API tell such paths apart. */
    if (keys_value_at(tree, "proxy.guard_letter_case") == NULL)
        c->proxy.guard_letter_case = false;
    if (keys_value_at(tree, "proxy.guard_trailing_slash") == NULL)
        c->proxy.guard_trailing_slash = false;
}

/* Each replica would order its own certificates, and fail the challenges of the others. */
void kubernetes_keys_check_resources(json_t *tree, const struct config *c, struct report *r)
{
    if (!c->kubernetes.enabled)
        return;
    const json_t *domains = json_object_get(c->init_resources, "domains");
    bool is_used = keys_value_at(tree, "acme") != NULL;
    json_each (domain, domains)
        is_used = is_used || json_get_bool(domain, "acme");
    if (is_used)
        report_problem(r, "acme", "is not available on Kubernetes: use cert-manager");
}

void kubernetes_keys_resolve(json_t *tree, struct config *c, struct report *r)
{
    struct config_kubernetes *k = &c->kubernetes;
    if (!k->enabled)
        return;
    imply(tree, c, r);
    allow_ports(c, r);
    check_file("kubernetes.token_file", k->token_file, r);
    check_file("kubernetes.ca_file", k->ca_file, r);
    if (k->api_server[0] == '\0')
        resolve_server(k, r);
    if (k->namespace[0] == '\0')
        resolve_namespace(k, r);
    if (keys_value_at(tree, "kubernetes.module_namespaces") == NULL)
        vec_push(&k->module_namespaces, mem_strdup(k->namespace));
    if (k->services == CONFIG_SERVICES_OWN_NAMESPACE && k->pod_selector[0] == '\0')
        report_problem(r, "kubernetes.services", "own_namespace needs kubernetes.pod_selector");
    if (strcmp(c->proxy.init_set, "kubernetes") == 0)
        report_problem(r, "proxy.init_set", "must not be kubernetes: the controller owns that set");
}
