/* ACME Renewal Information (ARI, RFC 9773): fetches the suggested renewal window of a certificate.
 * It is polled, because the CA may have to revoke certificates early. */
#ifndef CONTROL_ACME_ACME_ARI_H
#define CONTROL_ACME_ACME_ARI_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/err.h"
#include "core/base/str.h"

struct acme_ari;
struct http_client;
struct loop;

struct acme_ari_result {
    const struct err *error; /* NULL on success */
    bool has_window;         /* the server suggests begins_ms to ends_ms (Unix time) */
    int64_t begins_ms;
    int64_t ends_ms;
    uint64_t retry_after_s; /* when to poll again; 0: not specified */
};

/* All members are borrowed. */
struct acme_ari_options {
    struct loop *loop;
    struct http_client *client;
    struct str directory; /* URL */
    struct str id;        /* certificate ID from certificate_request_renewal_info(); copied */
    void (*done)(void *user, const struct acme_ari_result *result);
    void *user;
};

/* done is called in a later loop iteration. */
struct acme_ari *acme_ari_fetch(const struct acme_ari_options *options);

/* May be called from done. r may be NULL. */
void acme_ari_destroy(struct acme_ari *r);

#endif
