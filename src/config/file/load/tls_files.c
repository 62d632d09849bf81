#include "config/file/load/tls_files.h"

#include <stdio.h>

#include "core/base/file.h"
#include "core/codec/x509/certificate.h"

enum { PEM_MAX = 1024 * 1024, PATH_BYTES = 64 };

/* map: "proxy.tls" */
static bool read_file(const char *map, const char *key, const char *path, struct buf *text,
                      struct report *r)
{
    struct err e = {0};
    char where[PATH_BYTES];
    if (file_read(path, text, &e) == ERR_OK)
        return true;
    (void)snprintf(where, sizeof(where), "%s.%s", map, key);
    report_problem(r, where, "cannot read %s: %s", path, e.msg);
    return false;
}

static void read_pair(struct config_tls *t, const char *map, struct report *r)
{
    struct buf cert;
    struct buf key;
    struct err e = {0};
    struct certificate *read = NULL;
    buf_init(&cert, PEM_MAX);
    buf_init(&key, PEM_MAX);
    if (read_file(map, "cert_file", t->cert_file, &cert, r) &&
        read_file(map, "key_file", t->key_file, &key, r)) {
        if (certificate_read(buf_str(&cert), buf_str(&key), &read, &e) == ERR_OK)
            config_set_certificate(t, buf_cstr(&cert), buf_cstr(&key));
        else
            report_problem(r, map, "%s", e.msg);
    }
    certificate_unref(read);
    buf_finish(&cert);
    buf_finish(&key);
}

/* Returns false if TLS is enabled without a certificate or auto_generate. */
static bool read_tls(struct config_tls *t, const char *map, struct report *r)
{
    const bool has_cert = t->cert_file[0] != '\0';
    const bool has_key = t->key_file[0] != '\0';
    config_set_certificate(t, "", "");
    if (!t->enabled)
        return true;
    if (has_cert && has_key)
        read_pair(t, map, r);
    else if (has_cert || has_key)
        report_problem(r, map, "cert_file and key_file go together: %s is missing",
                       has_cert ? "key_file" : "cert_file");
    return has_cert || has_key || t->auto_generate;
}

void tls_files_read(struct config *c, struct report *r)
{
    const bool no_problems = r->problems.n == 0; /* otherwise an invalid key may be the cause */
    const bool has_sites = r->origins != NULL;   /* each of them has its own certificate */
    if (!read_tls(&c->proxy.tls, "proxy.tls", r) && no_problems && !has_sites) {
        report_warning(r, "proxy.tls",
                       "without cert_file only clients whose SNI matches a domain with its own "
                       "certificate are served");
    }
    if (!read_tls(&c->admin.tls, "admin.tls", r) && no_problems)
        report_problem(r, "admin.tls", "needs cert_file and key_file, or auto_generate");
}
