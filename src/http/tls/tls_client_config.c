#include "http/tls/tls_client_config.h"

#include <assert.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "codec/x509/certificate.h"

struct tls_client_config {
    uint32_t refs;
    struct err error; /* ERR_OK: no error so far */
    char *ca_pem;     /* NULL: already parsed */
    char *cert;
    char *key;
    char *name;
    X509_STORE *store;               /* NULL: the system's CA bundle */
    struct certificate *client_cert; /* NULL: none */
    bool has_ca;
    unsigned char id[TLS_CLIENT_CONFIG_ID_SIZE];
};

/* Hashes each length too, so that the boundaries are unambiguous. */
static void make_id(const struct tls_client_config_source *source, unsigned char *id)
{
    const struct str all[] = {source->ca_pem, source->cert, source->key, source->name};
    EVP_MD_CTX *digest = EVP_MD_CTX_new();
    bool ok = digest != NULL && EVP_DigestInit_ex(digest, EVP_sha256(), NULL) == 1;
    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
        ok = ok && EVP_DigestUpdate(digest, &all[i].len, sizeof(all[i].len)) == 1 &&
             EVP_DigestUpdate(digest, all[i].p, all[i].len) == 1;
    ok = ok && EVP_DigestFinal_ex(digest, id, NULL) == 1;
    assert(ok);
    EVP_MD_CTX_free(digest);
}

static char *copy(struct str s)
{
    return mem_dup(s.len > 0 ? s.p : "", s.len);
}

struct tls_client_config *tls_client_config_create(const struct tls_client_config_source *source)
{
    if (source->ca_pem.len + source->cert.len + source->key.len + source->name.len == 0)
        return NULL;
    struct tls_client_config *t = mem_alloc(sizeof(*t));
    t->refs = 1;
    t->ca_pem = copy(source->ca_pem);
    t->cert = copy(source->cert);
    t->key = copy(source->key);
    t->name = copy(source->name);
    t->has_ca = source->ca_pem.len > 0;
    make_id(source, t->id);
    return t;
}

struct tls_client_config *tls_client_config_ref(struct tls_client_config *t)
{
    if (t != NULL)
        t->refs++;
    return t;
}

static void wipe_source(struct tls_client_config *t)
{
    if (t->key != NULL)
        explicit_bzero(t->key, strlen(t->key));
    free(t->ca_pem);
    free(t->cert);
    free(t->key);
    t->ca_pem = NULL;
    t->cert = NULL;
    t->key = NULL;
}

void tls_client_config_release(struct tls_client_config *t)
{
    if (t == NULL || --t->refs > 0)
        return;
    wipe_source(t);
    certificate_free_ca_bundle(t->store);
    certificate_unref(t->client_cert);
    free(t->name);
    free(t);
}

const unsigned char *tls_client_config_id(const struct tls_client_config *t)
{
    return t->id;
}

const char *tls_client_config_name(const struct tls_client_config *t)
{
    return t->name;
}

bool tls_client_config_has_ca(const struct tls_client_config *t)
{
    return t->has_ca;
}

const char *tls_client_config_ca_pem(const struct tls_client_config *t)
{
    assert(t->ca_pem != NULL);
    return t->ca_pem;
}

static void parse_source(struct tls_client_config *t)
{
    enum err_code rc = ERR_OK;
    if (t->has_ca)
        rc = certificate_read_ca_bundle(str_of(t->ca_pem), &t->store, &t->error);
    if (rc == ERR_OK && t->cert[0] != '\0')
        rc = certificate_read(str_of(t->cert), str_of(t->key), &t->client_cert, &t->error);
    t->error.code = rc;
    wipe_source(t);
}

enum err_code tls_client_config_apply(struct tls_client_config *t, struct ssl_st *s, struct err *e)
{
    if (t->ca_pem != NULL)
        parse_source(t);
    if (t->error.code != ERR_OK)
        return err_set(e, t->error.code, "%s", t->error.msg);
    if (t->store != NULL) {
        (void)SSL_set1_verify_cert_store(s, t->store);
        /* A configured CA is a trust anchor, even if it is an intermediate. */
        (void)X509_VERIFY_PARAM_set_flags(SSL_get0_param(s), X509_V_FLAG_PARTIAL_CHAIN);
    }
    if (t->client_cert != NULL &&
        SSL_use_cert_and_key(s, certificate_leaf(t->client_cert), certificate_key(t->client_cert),
                             certificate_intermediates(t->client_cert), 1) != 1)
        return err_set(e, ERR_INVALID, "OpenSSL rejected the client certificate");
    return ERR_OK;
}
