/* Each poll of the registry compares the node's files with the state, takes the next step, and
 * reports the result in the node's record. So a restart resumes anywhere.
 *
 * etcd reads its certificate at each handshake, but its CA bundle only at its start. For a new
 * bundle the voting nodes restart their etcd one by one, in the order of their names. */
#include "control/cluster/node_certs.h"

#include <stdlib.h>

#include "control/cluster/ca_rotation.h"
#include "control/cluster/cluster_internal.h"
#include "control/cluster/cluster_secrets.h"
#include "control/cluster/readmission.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/base64.h"
#include "core/codec/json/json_access.h"
#include "core/codec/x509/certificate.h"
#include "core/codec/x509/certificate_request.h"
#include "core/codec/x509/cluster_ca.h"
#include "core/io/loop.h"
#include "http/tls/tls_client_config.h"
#include "state/etcd/etcd_client.h"
#include "state/etcd/managed/etcd_process.h"
#include "state/etcd/managed/etcd_restart_check.h"

enum { RENEW_DAYS = CLUSTER_FILES_NODE_DAYS / 3, RECHECK_MS = 60 * 1000, RETRY_MS = 1000 };

static const struct job_failures_subject SUBJECT = {.job = JOB_FAILURES_CLUSTER_CERTIFICATES};

struct node_certs {
    struct cluster *cluster;
    struct cluster_files *files;
    void (*revoked)(struct cluster *c);
    struct ca_registry *registry;
    const struct ca_registry_view *view;
    struct readmission *readmission;
    struct etcd_restart_check *check;
    bool needs_restart;      /* etcd has an outdated CA bundle */
    struct buf new_key;      /* of the certificate that this node asks for; empty: none */
    struct buf csr;          /* base64 */
    uint64_t idle_until_ms;  /* until then, an unchanged view needs no step */
    uint64_t hurry_until_ms; /* until then, unfinished work polls more often */
    struct err problem;      /* what holds up this node's part */
    char phase[16];          /* the last one logged */
};

static const char *state_text(const struct node_certs *n, const char *name)
{
    return json_get_text(ca_registry_get(n->view, "state", ""), name);
}

static bool is_trust_phase(const struct node_certs *n)
{
    return strcmp(state_text(n, "phase"), "trust") == 0;
}

static void set_problem(struct node_certs *n, const struct err *e)
{
    if (n->problem.code == ERR_OK || strcmp(n->problem.msg, e->msg) != 0)
        log_warn("cluster", "this node cannot update its certificates yet: %s", e->msg);
    n->problem = *e;
    job_failures_set(&SUBJECT, RETRY_MS, "this node cannot update its certificates yet: %s",
                     e->msg);
}

static void clear_problem(struct node_certs *n)
{
    n->problem = (struct err){0};
    job_failures_clear(&SUBJECT);
}

static bool is_issued_by(const char *bundle, const char *cert)
{
    char *issuer = cluster_ca_find_issuer(str_of(bundle), str_of(cert));
    const bool found = issuer != NULL;
    free(issuer);
    return found;
}

static bool is_key_of(const char *bundle, const char *key)
{
    char *ca = key != NULL ? cluster_ca_find_by_key(str_of(bundle), str_of(key)) : NULL;
    const bool found = ca != NULL;
    free(ca);
    return found;
}

/* A revoked node presents no certificate, so no member serves it. */
static void update_client(struct node_certs *n)
{
    struct tls_client_config_source pem = {.ca_pem = str_of(n->files->ca_cert)};
    if (!n->files->is_revoked) {
        pem.cert = str_of(n->files->cert);
        pem.key = str_of(n->files->key);
    }
    struct tls_client_config *tls = tls_client_config_create(&pem);
    etcd_client_set_tls(n->cluster->client, tls);
    tls_client_config_release(tls);
}

static bool install(struct node_certs *n, const char *bundle, const char *cert, const char *key)
{
    struct err e = {0};
    const bool is_new_bundle = strcmp(bundle, n->files->ca_cert) != 0;
    const bool is_new_cert = strcmp(cert, n->files->cert) != 0;
    if (cluster_files_replace(n->files, bundle, cert, key, &e) != ERR_OK) {
        set_problem(n, &e);
        return false;
    }
    if (is_new_cert) {
        log_info("cluster", "this node has a new certificate");
        buf_clear(&n->new_key);
        buf_clear(&n->csr);
    }
    n->needs_restart = n->needs_restart || (is_new_bundle && n->cluster->process != NULL);
    update_client(n);
    return true;
}

/* --- the CA bundle --- */

static void restart_etcd(struct node_certs *n)
{
    struct err e = {0};
    if (!n->needs_restart || n->cluster->process == NULL)
        return;
    if (etcd_process_restart(n->cluster->process, &e) != ERR_OK) {
        set_problem(n, &e);
        return;
    }
    log_info("cluster", "restarting etcd with a new CA bundle");
    n->needs_restart = false;
}

static bool install_bundle(struct node_certs *n)
{
    const char *bundle = state_text(n, "trust");
    return is_issued_by(bundle, n->files->cert) &&
           install(n, bundle, n->files->cert, n->files->key);
}

static void on_checked(void *user, const struct err *e)
{
    struct node_certs *n = user;
    n->check = NULL;
    if (e->code != ERR_OK) {
        set_problem(n, e);
    } else if (install_bundle(n)) {
        clear_problem(n);
        restart_etcd(n);
    }
}

static void restart_in_turn(struct node_certs *n)
{
    struct cluster *c = n->cluster;
    bool is_turn = n->check == NULL && c->force_new == NULL;
    struct buf others;
    buf_init(&others, CLUSTER_TEXT_MAX);
    json_each_member (name, member, n->view->members) {
        const int order = strcmp(name, c->node);
        if (order == 0 || !json_get_bool(member, "votes"))
            continue;
        is_turn = is_turn && (order > 0 || ca_rotation_has_applied(n->view, name)) &&
                  buf_addf(&others, "%s,", json_get_text(member, "url"));
    }
    if (is_turn) {
        n->check = etcd_restart_check_start(
            &(struct etcd_restart_check_options){.loop = c->options.loop,
                                                 .client = c->client,
                                                 .own_url = str_of(c->client_url),
                                                 .others = buf_str(&others),
                                                 .done = on_checked,
                                                 .user = n});
    }
    buf_finish(&others);
}

/* Returns true if this node and its etcd use the state's bundle. */
static bool update_bundle(struct node_certs *n)
{
    const struct cluster *c = n->cluster;
    if (strcmp(state_text(n, "trust"), n->files->ca_cert) == 0 && !n->needs_restart)
        return c->process == NULL || !etcd_process_is_restarting(c->process);
    if (!is_issued_by(state_text(n, "trust"), n->files->cert))
        return false;
    if (json_get_bool(json_object_get(n->view->members, c->node), "votes") && c->process != NULL)
        restart_in_turn(n);
    else if (install_bundle(n))
        restart_etcd(n);
    return false;
}

/* --- the certificate --- */

static bool expires_soon(const char *cert)
{
    int64_t expires_ms = 0;
    return !certificate_read_expiry(str_of(cert), &expires_ms) ||
           expires_ms - now_wall_ms() < (int64_t)RENEW_DAYS * MS_PER_DAY;
}

static bool prepare_csr(struct node_certs *n)
{
    const char *name = n->cluster->node;
    struct buf der;
    if (n->csr.len > 0)
        return true;
    buf_init(&der, CLUSTER_TEXT_MAX);
    buf_clear(&n->new_key);
    const bool ok = certificate_request_generate(&name, 1, &n->new_key, &der) &&
                    base64_encode(&n->csr, buf_str(&der));
    buf_finish(&der);
    return ok;
}

static bool issue_to_self(struct node_certs *n)
{
    struct buf der;
    struct err e = {0};
    char *cert = NULL;
    buf_init(&der, CLUSTER_TEXT_MAX);
    const bool ok = prepare_csr(n) && base64_decode(&der, buf_str(&n->csr), NULL) &&
                    cluster_files_sign(n->files, buf_str(&der), n->cluster->node,
                                       n->cluster->config->host, &cert, &e) == ERR_OK &&
                    install(n, n->files->ca_cert, cert, buf_cstr(&n->new_key));
    if (e.code != ERR_OK)
        set_problem(n, &e);
    free(cert);
    buf_finish(&der);
    return ok;
}

/* Needs no quorum. */
static void renew_alone(struct node_certs *n)
{
    if (expires_soon(n->files->cert) && is_key_of(n->files->ca_cert, n->files->ca_key))
        (void)issue_to_self(n);
}

static bool accept_certificate(struct node_certs *n)
{
    const json_t *given = ca_registry_get(n->view, "cert/", n->cluster->node);
    const char *cert = json_get_text(given, "certificate");
    struct certificate *pair = NULL;
    struct err e = {0};
    const bool fits = is_issued_by(state_text(n, "ca"), cert) &&
                      is_issued_by(n->files->ca_cert, cert) &&
                      certificate_read(str_of(cert), buf_str(&n->new_key), &pair, &e) == ERR_OK;
    certificate_unref(pair);
    /* If this node's clock is far ahead, a new certificate looks old too. */
    return fits && !(expires_soon(cert) && is_issued_by(state_text(n, "ca"), n->files->cert)) &&
           install(n, n->files->ca_cert, cert, buf_cstr(&n->new_key));
}

/* Returns true if the certificate is from the state's CA. In the phase "trust" the node keeps its
 * key, because the new CA's key is sealed for it. */
static bool update_certificate(struct node_certs *n)
{
    const bool is_current = is_issued_by(state_text(n, "ca"), n->files->cert);
    if (is_current && (is_trust_phase(n) || !expires_soon(n->files->cert)))
        return true;
    if (is_key_of(state_text(n, "ca"), n->files->ca_key) &&
        is_key_of(n->files->ca_cert, n->files->ca_key))
        return issue_to_self(n) || is_current;
    return (prepare_csr(n) && accept_certificate(n)) || is_current;
}

/* --- the CA key --- */

/* Returns the key of the newest CA, malloc()ed, or NULL. It is saved once that CA issues. */
static char *get_ca_key(struct node_certs *n)
{
    const char *ca = ca_rotation_newest_ca(n->view);
    const json_t *grant = ca_registry_get(n->view, "key/", n->cluster->node);
    const char *plain = json_string_value(n->view->plain_key);
    struct err e = {0};
    if (is_key_of(ca, n->files->ca_key))
        return mem_strdup(n->files->ca_key);
    char *sealed =
        cluster_secrets_decrypt(n->files, n->cluster->node, json_get_text(grant, "sealed"));
    char *key = is_key_of(ca, plain) ? mem_strdup(plain)
                                     : cluster_ca_unseal(str_of(n->files->key), str_of(sealed));
    free(sealed);
    if (is_key_of(ca, key) &&
        (is_trust_phase(n) || cluster_files_save_ca_key(n->files, str_of(key), &e) == ERR_OK))
        return key;
    if (e.code != ERR_OK)
        set_problem(n, &e);
    free(key);
    return NULL;
}

/* --- the record --- */

static json_t *create_record(struct node_certs *n, bool is_applied, bool has_key)
{
    const json_int_t revision = json_get_int(ca_registry_get(n->view, "state", ""), "revision");
    json_t *record = json_pack("{s:I}", "applied", is_applied ? revision : 0);
    if (n->cluster->process != NULL)
        json_put(record, "certificate", json_string(n->files->cert));
    if (has_key) {
        const struct cluster_ca_fingerprint ca =
            cluster_ca_fingerprint(str_of(ca_rotation_newest_ca(n->view)));
        json_put(record, "key", json_string(ca.text));
    }
    if (n->csr.len > 0) {
        json_put_str(record, "csr", buf_str(&n->csr));
        json_put(record, "host", json_string(n->cluster->config->host));
    }
    if (n->problem.code != ERR_OK)
        json_put_str(record, "problem", str_of(n->problem.msg));
    return record;
}

/* Adds the record if it has changed, and deletes what the node has taken from the registry. */
static void publish(struct node_certs *n, json_t *record, json_t *changes)
{
    const char *name = n->cluster->node;
    json_t *stored = json_deep_copy(ca_registry_get(n->view, "node/", name));
    (void)json_object_del(stored, "revision");
    if (!json_equal(stored, record)) {
        if (json_object_get(record, "key") != NULL && !is_trust_phase(n))
            ca_registry_change(changes, "key/", name, NULL);
        if (n->csr.len == 0)
            ca_registry_change(changes, "cert/", name, NULL);
        ca_registry_change(changes, "node/", name, json_incref(record));
    }
    json_decref(stored);
    json_decref(record);
}

/* --- steps --- */

static void log_phase(struct node_certs *n)
{
    const char *phase = ca_rotation_phase(n->view);
    if (strcmp(phase, n->phase) == 0)
        return;
    if (phase[0] != '\0')
        log_info("cluster", "CA rotation: phase \"%s\"", phase);
    else
        log_info("cluster", "CA rotation: complete");
    (void)snprintf(n->phase, sizeof(n->phase), "%s", phase);
}

static void give_up_access(struct node_certs *n)
{
    etcd_restart_check_cancel(n->check);
    n->check = NULL;
    cluster_files_revoke(n->files);
    update_client(n);
    n->revoked(n->cluster);
}

/* A new node takes over the name of a removed one. The rotation that is due remains so. */
static void claim_name(struct node_certs *n, json_t *changes)
{
    const json_t *removal = ca_registry_get(n->view, "removed/", n->cluster->node);
    ca_registry_change(changes, "removed/", n->cluster->node, NULL);
    if (json_object_get(removal, "member") != NULL)
        ca_registry_change(changes, "request", "", json_object());
}

static void create_state(struct node_certs *n, json_t *changes)
{
    char *ca = cluster_ca_find_issuer(str_of(n->files->ca_cert), str_of(n->files->cert));
    if (ca != NULL)
        ca_registry_change(changes, "state", "", ca_rotation_first_state(ca));
    free(ca);
}

/* Returns true if the node has all that it needs. */
static bool follow_state(struct node_certs *n, json_t *changes)
{
    const struct cluster *c = n->cluster;
    const bool runs_etcd = c->process != NULL;
    char *key = runs_etcd ? get_ca_key(n) : NULL;
    const bool has_certificate = update_certificate(n);
    const bool is_applied =
        update_bundle(n) && has_certificate && (key != NULL || !runs_etcd || !is_trust_phase(n));
    const bool is_content = is_applied && n->csr.len == 0 && (key != NULL || !runs_etcd);
    if (is_content)
        clear_problem(n);
    publish(n, create_record(n, is_applied, key != NULL), changes);
    if (json_object_size(changes) == 0 && runs_etcd &&
        json_object_get(n->view->members, c->node) != NULL) {
        const struct ca_rotation_node self = {c->config->name, c->node, n->files, key,
                                              now_wall_ms()};
        (void)json_object_update_new(changes, ca_rotation_step(n->view, &self));
    }
    free(key);
    return is_content;
}

static void step(struct node_certs *n)
{
    const bool is_removed = ca_registry_is_removed(n->view, n->cluster->node);
    bool is_idle = false;
    if (is_removed && !n->files->is_joining) {
        give_up_access(n);
        return;
    }
    json_t *changes = json_object();
    if (is_removed) {
        claim_name(n, changes);
    } else if (ca_registry_get(n->view, "state", "") == NULL) {
        create_state(n, changes);
    } else {
        if (n->files->is_joining)
            cluster_files_end_joining(n->files);
        log_phase(n);
        is_idle = follow_state(n, changes) && n->phase[0] == '\0';
    }
    n->idle_until_ms = 0;
    if (json_object_size(changes) > 0)
        ca_registry_write(n->registry, json_incref(changes), true, NULL, NULL);
    else if (is_idle)
        n->idle_until_ms = loop_now_ms(n->cluster->options.loop) + RECHECK_MS;
    json_decref(changes);
}

/* Progress changes the view. A rotation that is stuck costs no more than one step a second. */
static void on_poll(void *user, bool has_changed, const struct err *e)
{
    enum { HURRY_MS = 5000 };
    struct node_certs *n = user;
    const uint64_t now = loop_now_ms(n->cluster->options.loop);
    if (n->files->is_revoked)
        return;
    readmission_on_poll(n->readmission, e);
    if (e->code != ERR_OK) {
        if (!is_trust_phase(n))
            renew_alone(n);
        return;
    }
    if (has_changed)
        n->hurry_until_ms = now + HURRY_MS;
    if (has_changed || now >= n->idle_until_ms)
        step(n);
    if (n->idle_until_ms == 0 && now < n->hurry_until_ms)
        ca_registry_hurry(n->registry);
}

/* This node's etcd is cut off, so its restart cannot hurt the quorum. */
static void on_readmitted(void *user, const char *bundle, const char *cert, const char *key)
{
    struct node_certs *n = user;
    if (cert == NULL)
        give_up_access(n);
    else if (install(n, bundle, cert, key))
        restart_etcd(n);
}

struct node_certs *node_certs_create(struct cluster *c, void (*revoked)(struct cluster *c))
{
    struct node_certs *n = mem_alloc(sizeof(*n));
    *n = (struct node_certs){.cluster = c, .files = &c->files, .revoked = revoked};
    buf_init(&n->new_key, CLUSTER_TEXT_MAX);
    buf_init(&n->csr, CLUSTER_TEXT_MAX);
    n->registry = ca_registry_create(&(struct ca_registry_options){.loop = c->options.loop,
                                                                   .client = c->client,
                                                                   .cluster = c->config->name,
                                                                   .on_poll = on_poll,
                                                                   .user = n});
    n->view = ca_registry_view(n->registry);
    n->readmission = readmission_create(c, on_readmitted, n);
    if (n->files->is_revoked)
        update_client(n);
    else
        renew_alone(n);
    return n;
}

void node_certs_destroy(struct node_certs *n)
{
    if (n == NULL)
        return;
    etcd_restart_check_cancel(n->check);
    readmission_destroy(n->readmission);
    ca_registry_destroy(n->registry);
    buf_finish(&n->new_key);
    buf_finish(&n->csr);
    free(n);
}

struct ca_registry *node_certs_registry(const struct node_certs *n)
{
    return n->registry;
}

const char *node_certs_problem(const struct node_certs *n)
{
    return n != NULL ? readmission_problem(n->readmission) : NULL;
}
