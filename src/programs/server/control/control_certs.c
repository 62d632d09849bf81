#include "programs/server/control/control_certs.h"

#include <string.h>

#include "control/cluster/cluster.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/codec/json/json_access.h"
#include "core/codec/x509/certificate.h"
#include "http/tls/tls_client_config.h"
#include "process/worker_links.h"
#include "programs/server/control/control_internal.h"
#include "programs/server/control/job_runner.h"
#include "programs/server/control/jobs.h"
#include "programs/server/jobs/cert_expiry.h"
#include "programs/server/jobs/file_watch.h"
#include "programs/server/server_certs.h"

/* Puts the texts into t, if they are a certificate and its key. */
static enum err_code update(struct control *c, struct config_tls *t, const json_t *texts,
                            struct err *e)
{
    const char *cert = json_get_string(texts, "cert");
    const char *key = json_get_string(texts, "key");
    struct certificate *read = NULL;
    if (strcmp(cert, t->cert) == 0 && strcmp(key, t->key) == 0)
        return ERR_OK;
    const enum err_code rc = certificate_read(str_of(cert), str_of(key), &read, e);
    certificate_unref(read);
    if (rc != ERR_OK)
        return rc;
    config_set_certificate(t, cert, key);
    log_info("tls", "loaded the changed certificate file %s", t->cert_file);
    struct cert_expiry *expiry = job_runner_find(c->jobs, &cert_expiry_job);
    if (expiry != NULL)
        cert_expiry_applied(expiry, &(struct engine_applied){.reset = true});
    return ERR_OK;
}

static enum err_code on_proxy_files(void *user, json_t *texts, struct err *e)
{
    struct control *c = user;
    struct config_tls *t = &c->launch->config->proxy.tls;
    const enum err_code rc = update(c, t, texts, e);
    if (rc == ERR_OK)
        worker_links_set_certificate(c->links, str_of(t->cert), str_of(t->key));
    return rc;
}

static enum err_code on_admin_files(void *user, json_t *texts, struct err *e)
{
    struct control *c = user;
    struct config_tls *t = &c->launch->config->admin.tls;
    const enum err_code rc = update(c, t, texts, e);
    if (rc == ERR_OK)
        server_certs_set_default(c->certs, str_of(t->cert), str_of(t->key));
    return rc;
}

static enum err_code on_etcd_files(void *user, json_t *texts, struct err *e)
{
    const struct control *c = user;
    const struct tls_client_config_source pem = {.ca_pem = json_text_member(texts, "ca"),
                                                 .cert = json_text_member(texts, "cert"),
                                                 .key = json_text_member(texts, "key")};
    struct x509_store_st *ca = NULL;
    struct certificate *cert = NULL;
    enum err_code rc = pem.ca_pem.len > 0 ? certificate_read_ca_bundle(pem.ca_pem, &ca, e) : ERR_OK;
    if (rc == ERR_OK && pem.cert.len > 0)
        rc = certificate_read(pem.cert, pem.key, &cert, e);
    certificate_free_ca_bundle(ca);
    certificate_unref(cert);
    if (rc != ERR_OK)
        return rc;
    if (c->cluster != NULL)
        cluster_set_external_tls(c->cluster, &pem);
    log_info("tls", "loaded the certificate files for etcd");
    return ERR_OK;
}

static void watch_etcd(struct control *c)
{
    const struct config_cluster *cluster = &c->launch->config->cluster;
    const char *const files[][2] = {
        {"ca", cluster->ca_file}, {"cert", cluster->cert_file}, {"key", cluster->key_file}};
    json_t *paths = json_object();
    for (size_t i = 0; i < ARRAY_LEN(files); i++) {
        if (files[i][1][0] != '\0')
            json_put_str(paths, files[i][0], str_of(files[i][1]));
    }
    if (cluster->enabled && cluster->endpoints[0] != '\0' && json_object_size(paths) > 0)
        file_watch_add(c->cert_files, "the etcd client", paths, on_etcd_files, c);
    json_decref(paths);
}

static void watch(struct control *c, const char *label, const struct config_tls *t,
                  file_watch_fn fn)
{
    if (!t->enabled || t->cert_file[0] == '\0')
        return;
    json_t *paths = json_pack("{s:o, s:o}", "cert", json_text_string(str_of(t->cert_file)), "key",
                              json_text_string(str_of(t->key_file)));
    file_watch_add(c->cert_files, label, paths, fn, c);
    json_decref(paths);
}

void control_certs_watch(struct control *c)
{
    const struct config_tls *proxy = &c->launch->config->proxy.tls;
    c->cert_files = file_watch_create(c->loop);
    watch(c, "proxy.tls", proxy, on_proxy_files);
    watch(c, "admin.tls", &c->launch->config->admin.tls, on_admin_files);
    watch_etcd(c);
    /* The workers may have the certificate of a reload that was rolled back. */
    if (proxy->enabled && proxy->cert_file[0] == '\0')
        worker_links_set_certificate(c->links, str_of(proxy->cert), str_of(proxy->key));
}
