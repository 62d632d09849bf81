#include "programs/server/ca_bundle.h"

#include <stdlib.h>

#include "core/base/file.h"
#include "core/base/log.h"
#include "core/codec/x509/certificate.h"
#include "http/tls/tls_system_ca.h"

enum { FILE_MAX = 16 * 1024 * 1024 };

/* The system's bundle is only scanned: parsing it would delay every start by 30 ms. */
static enum err_code check_file(const char *path, bool parse, struct err *e)
{
    struct x509_store_st *store = NULL;
    struct buf text;
    buf_init(&text, FILE_MAX);
    enum err_code rc = file_read(path, &text, e);
    if (rc == ERR_OK && parse)
        rc = certificate_read_ca_bundle(buf_str(&text), &store, e);
    else if (rc == ERR_OK)
        rc = certificate_scan_ca_bundle(buf_str(&text), e);
    certificate_free_ca_bundle(store);
    buf_finish(&text);
    return rc;
}

void ca_bundle_check(void)
{
    const char *variable = getenv("SSL_CERT_FILE");
    const bool is_set = variable != NULL && *variable != '\0';
    const char *path = tls_system_ca_file();
    struct err e = {0};
    if (check_file(path, is_set, &e) == ERR_OK)
        return;
    if (is_set) {
        log_warn("server", "SSL_CERT_FILE: %s: %s; https upstreams may not be trusted", path,
                 e.msg);
        return;
    }
    log_warn("server",
             "no CA certificates load from %s: %s; HTTPS upstreams, fetch(), ACME and OIDC may "
             "fail. Install ca-certificates, or set SSL_CERT_FILE",
             path, e.msg);
}
