#include "server/control/control_certs.h"

#include <string.h>

#include "base/log.h"
#include "codec/json/json.h"
#include "codec/x509/certificate.h"
#include "process/worker_links.h"
#include "server/control/cert_expiry.h"
#include "server/control/control_internal.h"
#include "server/control/file_watch.h"
#include "server/control/job_runner.h"
#include "server/control/jobs.h"
#include "server/server_certs.h"

/* Puts the texts into t, if they are a certificate and its key. */
static enum err_code update(struct control *c, struct config_tls *t, const json_t *texts,
                            struct err *e)
{
    const char *cert = json_string_value(json_object_get(texts, "cert"));
    const char *key = json_string_value(json_object_get(texts, "key"));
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
    /* The workers may have the certificate of a reload that was rolled back. */
    if (proxy->enabled && proxy->cert_file[0] == '\0')
        worker_links_set_certificate(c->links, str_of(proxy->cert), str_of(proxy->key));
}
