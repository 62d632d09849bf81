/* A rejected certificate and a lost quorum look alike. So the node asks in both cases, and ignores
 * a response that is no better than what it has. */
#include "control/cluster/readmission.h"

#include <stdlib.h>

#include "control/cluster/ca_registry.h"
#include "control/cluster/cluster_internal.h"
#include "control/cluster/join/join_keys.h"
#include "control/cluster/join/join_request.h"
#include "control/cluster/join/own_address.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/codec/json/json_access.h"
#include "core/codec/x509/certificate.h"
#include "core/codec/x509/certificate_request.h"
#include "core/codec/x509/cluster_ca.h"
#include "http/client/http_client.h"
#include "proxy/setup/http_setup.h"
#include "state/etcd/etcd_client.h"

enum { HTTP_UNAVAILABLE = 503 };

/* The "members" of a response to a removed node. The HMAC covers it. */
static const char removed[] = "removed";

struct readmission {
    const struct cluster *cluster;
    readmission_fn done;
    void *user;
    struct http_client *http;
    struct join_request *request;
    json_t *body;
    struct buf key;
    struct str rest; /* of cluster.join, in this round */
    struct err problem;
};

static struct cluster_ca_fingerprint issuer_of(const char *bundle, const char *cert)
{
    char *issuer = cluster_ca_find_issuer(str_of(bundle), str_of(cert));
    const struct cluster_ca_fingerprint fingerprint = cluster_ca_fingerprint(str_of(issuer));
    free(issuer);
    return fingerprint;
}

static bool has_expired(const char *cert)
{
    int64_t expires_ms = 0;
    return certificate_read_expiry(str_of(cert), &expires_ms) && expires_ms <= now_wall_ms();
}

static void set_problem(struct readmission *r, const char *why)
{
    struct err e = {0};
    (void)err_set(&e, ERR_UNAVAILABLE, "this node cannot renew its cluster certificate: %s", why);
    if (r->problem.code == ERR_OK)
        log_error("cluster", "%s", e.msg);
    r->problem = e;
}

/* A member that is behind in a rotation must not take this node back. */
static bool is_improvement(const struct cluster_files *f, const char *bundle, const char *cert)
{
    if (has_expired(f->cert))
        return !has_expired(cert);
    return issuer_of(bundle, f->cert).text[0] == '\0' ||
           issuer_of(f->ca_cert, cert).text[0] == '\0';
}

static void ask_next(struct readmission *r);

static void on_response(void *user, const json_t *response, const struct err *e)
{
    struct readmission *r = user;
    const bool is_temporary = join_request_status(r->request) == HTTP_UNAVAILABLE;
    const struct join_messages self = cluster_identity(r->cluster);
    const char *bundle = json_get_text(response, "authority");
    const char *cert = json_get_text(response, "certificate");
    r->request = NULL;
    if (response == NULL || !join_messages_verify_response(&self, r->body, response)) {
        if (e->code == ERR_INVALID && !is_temporary)
            set_problem(r, e->msg);
        ask_next(r);
    } else if (strcmp(json_get_text(response, "members"), removed) == 0) {
        r->done(r->user, NULL, NULL, NULL);
    } else if (is_improvement(&r->cluster->files, bundle, cert)) {
        r->problem = (struct err){0};
        r->done(r->user, bundle, cert, buf_cstr(&r->key));
    }
}

static void ask_next(struct readmission *r)
{
    const struct cluster *c = r->cluster;
    struct str item;
    while (r->request == NULL && str_next_item(&r->rest, &item)) {
        char *address = mem_dup(item.p, item.len);
        if (!own_address_is(address, c->config->host, c->options.admin_port)) {
            r->request =
                join_request_start(c->options.loop, r->http, address, r->body, on_response, r);
        }
        free(address);
    }
}

static void begin_round(struct readmission *r)
{
    const struct cluster *c = r->cluster;
    const struct join_messages self = cluster_identity(c);
    const struct cluster_ca_fingerprint ca = issuer_of(c->files.ca_cert, c->files.cert);
    struct buf csr;
    buf_init(&csr, CLUSTER_TEXT_MAX);
    buf_clear(&r->key);
    if (certificate_request_generate(&self.node, 1, &r->key, &csr)) {
        json_decref(r->body);
        r->body = join_messages_create_request(&self, buf_str(&csr));
        join_keys_add(r->body, c->options.config);
        json_put(r->body, "authority", json_string(ca.text));
        json_put_bool(r->body, "joining", c->files.is_joining);
        r->rest = str_of(c->config->join);
        ask_next(r);
    }
    buf_finish(&csr);
}

void readmission_on_poll(struct readmission *r, const struct err *e)
{
    const struct cluster *c = r->cluster;
    if (e->code == ERR_OK) {
        join_request_cancel(r->request);
        r->request = NULL;
        r->problem = (struct err){0};
        return;
    }
    if (r->request != NULL)
        return;
    begin_round(r);
    if (has_expired(c->files.ca_cert))
        set_problem(r, "the cluster CA has expired: check the clock, then see the cluster runbook");
    else if (r->request == NULL && etcd_client_is_locked_out(c->client))
        set_problem(r, "the members reject it: list their admin addresses in cluster.join");
}

const char *readmission_problem(const struct readmission *r)
{
    return r->problem.code != ERR_OK ? r->problem.msg : NULL;
}

struct readmission *readmission_create(const struct cluster *c, readmission_fn done, void *user)
{
    struct readmission *r = mem_alloc(sizeof(*r));
    const struct http_client_options http =
        http_setup_client(&c->options.config->limits, c->options.resolver);
    *r = (struct readmission){.cluster = c,
                              .done = done,
                              .user = user,
                              .http = http_client_create(c->options.loop, &http)};
    buf_init(&r->key, CLUSTER_TEXT_MAX);
    return r;
}

void readmission_destroy(struct readmission *r)
{
    join_request_cancel(r->request);
    http_client_destroy(r->http);
    json_decref(r->body);
    buf_finish(&r->key);
    free(r);
}

/* --- the member's side --- */

bool readmission_is_request(const json_t *request)
{
    return json_object_get(request, "authority") != NULL;
}

static bool was_ours(const json_t *state, const char *fingerprint)
{
    const json_t *retired = json_object_get(state, "retired");
    const struct cluster_ca_fingerprint ca =
        cluster_ca_fingerprint(str_of(json_get_text(state, "ca")));
    json_each (item, retired)
        if (str_eq(str_of(json_string_value(item)), str_of(fingerprint)))
            return true;
    return strcmp(ca.text, fingerprint) == 0;
}

json_t *readmission_respond(const struct cluster *c, const struct ca_registry_view *v,
                            const json_t *request, json_t *response, struct err *e)
{
    const json_t *state = ca_registry_get(v, "state", "");
    const struct join_messages self = cluster_identity(c);
    if (state == NULL || strcmp(json_get_text(state, "trust"), c->files.ca_cert) != 0) {
        (void)err_set(e, ERR_UNAVAILABLE, "this node does not have the current CA yet: try again");
    } else if (!was_ours(state, json_get_text(request, "authority"))) {
        (void)err_set(e, ERR_CONFLICT,
                      "the node's certificate is from another cluster: to join this one, stop the "
                      "node and delete cluster/ in its storage directory");
    } else if (ca_registry_is_removed(v, json_get_text(request, "node_id")) &&
               !json_get_bool(request, "joining")) {
        json_decref(response);
        response = json_pack("{s:s}", "members", removed);
        join_messages_sign_response(&self, request, response);
        return response;
    } else {
        return response;
    }
    json_decref(response);
    return NULL;
}
