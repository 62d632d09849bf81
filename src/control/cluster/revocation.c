/* A removal is recorded first and counts once the etcd member is gone. So a crash in between, or a
 * node that removes itself, cannot lose the rotation. */
#include "control/cluster/revocation.h"

#include <stdlib.h>

#include "control/cluster/ca_rotation.h"
#include "control/cluster/cluster_internal.h"
#include "control/cluster/node_certs.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "core/codec/prometheus.h"
#include "core/codec/x509/certificate.h"
#include "core/codec/x509/cluster_ca.h"
#include "state/etcd/managed/etcd_members.h"

struct revocation {
    struct cluster *cluster;
    struct ca_registry *registry;
    char *node;
    bool is_member;
    struct err unrecorded; /* why the registry lacks the removal */
    struct err error;      /* of etcd's member removal */
    cluster_done_fn done;
    void *user;
};

void revocation_destroy(struct revocation *r)
{
    if (r != NULL)
        free(r->node);
    free(r);
}

static void finish(struct revocation *r, const struct err *e)
{
    r->cluster->removal = NULL;
    if (e->code == ERR_OK) {
        log_warn(
            "cluster",
            "%s was removed, and loses access when the CA rotation is complete; it still knows "
            "cluster.token and all secrets: change them then",
            r->node);
    }
    r->done(r->user, e);
    revocation_destroy(r);
}

static void on_withdrawn(void *user, const struct err *e)
{
    struct revocation *r = user;
    (void)e; /* the record has no effect while the member exists */
    finish(r, &r->error);
}

/* The request may have succeeded despite an error. */
static void on_reread(void *user, const struct err *e)
{
    struct revocation *r = user;
    (void)e;
    if (r->error.code == ERR_OK || ca_registry_is_removed(ca_registry_view(r->registry), r->node)) {
        finish(r, &(struct err){0});
        return;
    }
    json_t *changes = json_object();
    ca_registry_change(changes, "removed/", r->node, NULL);
    ca_registry_write(r->registry, changes, true, on_withdrawn, r);
}

static void on_member_removed(void *user, const struct err *e)
{
    struct revocation *r = user;
    r->error = *e;
    if (r->unrecorded.code == ERR_OK) {
        ca_registry_write(r->registry, json_object(), false, on_reread, r);
        return;
    }
    if (e->code == ERR_OK) {
        (void)err_set(&r->error, ERR_CONFLICT,
                      "%s was removed, but keeps its access (%s): repair etcd, then run "
                      "\"dgate cluster rotate\"",
                      r->node, r->unrecorded.msg);
    }
    finish(r, &r->error);
}

/* An etcd with an alarm rejects writes, and its cure can be to remove a member. */
static void on_recorded(void *user, const struct err *e)
{
    struct revocation *r = user;
    r->unrecorded = *e;
    if (!r->is_member || e->code == ERR_UNAVAILABLE || e->code == ERR_TIMEOUT)
        finish(r, e);
    else
        etcd_members_remove(r->cluster->members, str_of(r->node), on_member_removed, r);
}

static void on_read(void *user, const struct err *e)
{
    struct revocation *r = user;
    const struct ca_registry_view *v = ca_registry_view(r->registry);
    const json_t *member = json_object_get(v->members, r->node);
    struct err unknown = {0};
    if (member == NULL)
        member = json_object_get(v->unstarted, r->node);
    r->is_member = member != NULL || etcd_members_have(r->cluster->members, str_of(r->node));
    if (e->code != ERR_OK) {
        on_recorded(r, e);
    } else if (member == NULL && (ca_registry_is_removed(v, r->node) ||
                                  (ca_registry_get(v, "node/", r->node) == NULL &&
                                   json_object_get(v->live, r->node) == NULL))) {
        (void)err_set(&unknown, ERR_NOT_FOUND, "the cluster has no node \"%s\"", r->node);
        finish(r, &unknown);
    } else {
        json_t *changes = json_object();
        r->is_member = member != NULL;
        ca_registry_change(changes, "removed/", r->node,
                           json_pack("{s:s}", "member", json_get_text(member, "id")));
        ca_registry_write(r->registry, changes, false, on_recorded, r);
    }
}

void revocation_remove(struct cluster *c, const char *node, cluster_done_fn done, void *user)
{
    struct err e = {0};
    if (c->removal != NULL) {
        (void)err_set(&e, ERR_CONFLICT, "another membership change is in progress: try again");
        done(user, &e);
        return;
    }
    struct revocation *r = mem_alloc(sizeof(*r));
    *r = (struct revocation){.cluster = c,
                             .registry = node_certs_registry(c->certs),
                             .node = mem_strdup(node),
                             .done = done,
                             .user = user};
    c->removal = r;
    ca_registry_write(r->registry, json_object(), false, on_read, r); /* refreshes the view */
}

void revocation_rotate(struct cluster *c, cluster_done_fn done, void *user)
{
    json_t *changes = json_object();
    ca_registry_change(changes, "request", "", json_object());
    ca_registry_write(node_certs_registry(c->certs), changes, false, done, user);
}

/* --- status --- */

struct expiry {
    struct cluster_ca_fingerprint ca;
    int64_t ca_ms;
    int64_t node_ms;
};

static struct expiry expiry_of(const struct cluster_files *f)
{
    char *ca = cluster_ca_find_issuer(str_of(f->ca_cert), str_of(f->cert));
    struct expiry x = {.ca = cluster_ca_fingerprint(str_of(ca))};
    (void)!certificate_read_expiry(str_of(ca), &x.ca_ms);
    (void)!certificate_read_expiry(str_of(f->cert), &x.node_ms);
    free(ca);
    return x;
}

static const struct ca_registry_view *view_of(const struct cluster *c)
{
    return ca_registry_view(node_certs_registry(c->certs));
}

json_t *revocation_status(const struct cluster *c)
{
    char ca[NOW_RFC3339_SIZE];
    char node[NOW_RFC3339_SIZE];
    if (c->certs == NULL)
        return json_null();
    const struct expiry x = expiry_of(&c->files);
    const char *phase = c->is_removed ? "" : ca_rotation_phase(view_of(c));
    json_t *rotation = phase[0] == '\0' ? json_null()
                                        : json_pack("{s:s, s:o}", "phase", phase, "waiting_for",
                                                    ca_rotation_waiting_for(view_of(c)));
    now_rfc3339(x.ca_ms, ca);
    now_rfc3339(x.node_ms, node);
    return json_pack("{s:s, s:s, s:s, s:o}", "ca_fingerprint", x.ca.text, "ca_expires_at", ca,
                     "node_expires_at", node, "rotation", rotation);
}

bool revocation_write_metrics(const struct cluster *c, struct buf *out)
{
    static const char expiry[] = "dgate_cluster_certificate_expiry_seconds";
    static const char rotating[] = "dgate_cluster_ca_rotating";
    if (c->certs == NULL)
        return true;
    const struct expiry x = expiry_of(&c->files);
    return prometheus_family(
               out, expiry, PROMETHEUS_GAUGE,
               "Expiry time, in Unix seconds, of this node's certificate and of its CA.") &&
           prometheus_sample(out, expiry, &(struct prometheus_label){"certificate", STR("node")},
                             (uint64_t)x.node_ms / MS_PER_S) &&
           prometheus_sample(out, expiry, &(struct prometheus_label){"certificate", STR("ca")},
                             (uint64_t)x.ca_ms / MS_PER_S) &&
           prometheus_family(out, rotating, PROMETHEUS_GAUGE,
                             "1 while a rotation of the cluster CA is due or in progress.") &&
           prometheus_sample(out, rotating, NULL,
                             !c->is_removed && ca_rotation_phase(view_of(c))[0] != '\0');
}
