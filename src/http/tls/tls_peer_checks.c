#include "http/tls/tls_peer_checks.h"

#include <arpa/inet.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "codec/base64.h"
#include "codec/json/json.h"
#include "http/tls/tls.h"

enum { TEXT_MAX = 256 * 1024 };

void tls_peer_checks_apply(struct tls *t, const struct tls_peer_checks *checks)
{
    if (checks->allows_unverified) {
        SSL_set_verify(t->ssl, SSL_VERIFY_NONE, NULL);
        t->verify = false;
    }
    if (checks->skips_name) {
        (void)SSL_set1_host(t->ssl, NULL);
        (void)X509_VERIFY_PARAM_set1_ip(SSL_get0_param(t->ssl), NULL, 0);
    }
    if (checks->needs_tls13)
        (void)SSL_set_min_proto_version(t->ssl, TLS1_3_VERSION);
    if (checks->forbids_tls13)
        (void)SSL_set_max_proto_version(t->ssl, TLS1_2_VERSION);
    if (checks->protocols.len > 0 &&
        SSL_set_alpn_protos(t->ssl, (const unsigned char *)checks->protocols.p,
                            (unsigned)checks->protocols.len) != 0)
        t->broken = true;
}

const char *tls_peer_checks_error(const struct tls *t)
{
    switch (SSL_get_verify_result(t->ssl)) {
    case X509_V_OK:
        return NULL;
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
        return "ERR_TLS_CERT_ALTNAME_INVALID";
#define CODE(name)                                                                                 \
    case X509_V_ERR_##name:                                                                        \
        return #name;
        CODE(CERT_HAS_EXPIRED)
        CODE(CERT_NOT_YET_VALID)
        CODE(CERT_REVOKED)
        CODE(DEPTH_ZERO_SELF_SIGNED_CERT)
        CODE(SELF_SIGNED_CERT_IN_CHAIN)
        CODE(UNABLE_TO_GET_ISSUER_CERT)
        CODE(UNABLE_TO_GET_ISSUER_CERT_LOCALLY)
        CODE(UNABLE_TO_VERIFY_LEAF_SIGNATURE)
#undef CODE
    default:
        return "CERT_UNTRUSTED";
    }
}

/* Returns [[attribute, value], ...]. */
static json_t *name_of(const X509_NAME *name)
{
    json_t *list = json_array();
    for (int i = 0; i < X509_NAME_entry_count(name); i++) {
        const X509_NAME_ENTRY *entry = X509_NAME_get_entry(name, i);
        unsigned char *text = NULL;
        const int len = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(entry));
        if (len >= 0) {
            (void)json_array_append_new(
                list,
                json_pack("[s, o]", OBJ_nid2sn(OBJ_obj2nid(X509_NAME_ENTRY_get_object(entry))),
                          json_text_string((struct str){(const char *)text, (size_t)len})));
        }
        OPENSSL_free(text);
    }
    return list;
}

static json_t *alternative_name(const GENERAL_NAME *name)
{
    char address[INET6_ADDRSTRLEN];
    if (name->type != GEN_DNS && name->type != GEN_URI && name->type != GEN_IPADD)
        return NULL;
    const struct str value = {(const char *)ASN1_STRING_get0_data(name->d.ia5),
                              (size_t)ASN1_STRING_length(name->d.ia5)};
    if (name->type != GEN_IPADD)
        return json_pack("[s, o]", name->type == GEN_DNS ? "DNS" : "URI", json_text_string(value));
    const bool is_v4 = value.len == sizeof(struct in_addr);
    if ((!is_v4 && value.len != sizeof(struct in6_addr)) ||
        inet_ntop(is_v4 ? AF_INET : AF_INET6, value.p, address, sizeof(address)) == NULL)
        return NULL;
    return json_pack("[s, s]", "IP Address", address);
}

static json_t *alternative_names(const X509 *cert)
{
    GENERAL_NAMES *names = X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL);
    json_t *list = json_array();
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++)
        (void)json_array_append_new(list, alternative_name(sk_GENERAL_NAME_value(names, i)));
    GENERAL_NAMES_free(names);
    return list;
}

static json_t *time_of(const ASN1_TIME *time)
{
    BIO *out = BIO_new(BIO_s_mem());
    char *text = NULL;
    const long len =
        out != NULL && ASN1_TIME_print(out, time) == 1 ? BIO_get_mem_data(out, &text) : 0;
    json_t *value = json_text_string(len > 0 ? (struct str){text, (size_t)len} : STR(""));
    BIO_free(out);
    return value;
}

static json_t *serial_of(const X509 *cert)
{
    BIGNUM *number = ASN1_INTEGER_to_BN(X509_get0_serialNumber(cert), NULL);
    char *hex = number != NULL ? BN_bn2hex(number) : NULL;
    json_t *value = json_string(hex != NULL ? hex : "");
    OPENSSL_free(hex);
    BN_free(number);
    return value;
}

static json_t *der_of(const X509 *cert)
{
    unsigned char *der = NULL;
    struct buf text;
    const int len = i2d_X509(cert, &der);
    buf_init(&text, TEXT_MAX);
    const bool ok = len > 0 && base64_encode(&text, (struct str){(const char *)der, (size_t)len});
    json_t *value = json_text_string(ok ? buf_str(&text) : STR(""));
    buf_finish(&text);
    OPENSSL_free(der);
    return value;
}

static json_t *certificate_of(const X509 *cert)
{
    if (cert == NULL)
        return NULL;
    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "subject",
                     name_of(X509_get_subject_name(cert)), "issuer",
                     name_of(X509_get_issuer_name(cert)), "names", alternative_names(cert), "from",
                     time_of(X509_get0_notBefore(cert)), "to", time_of(X509_get0_notAfter(cert)),
                     "serial", serial_of(cert), "der", der_of(cert));
}

json_t *tls_peer_checks_describe(const struct tls *t)
{
    const struct str protocol = tls_negotiated_protocol(t);
    const SSL_CIPHER *cipher = SSL_get_current_cipher(t->ssl);
    return json_pack("{s:s?, s:o?, s:s, s:s, s:s?, s:o?}", "error", tls_peer_checks_error(t),
                     "alpn", protocol.len > 0 ? json_text_string(protocol) : NULL, "version",
                     SSL_get_version(t->ssl), "cipher", SSL_CIPHER_get_name(cipher),
                     "standardCipher", SSL_CIPHER_standard_name(cipher), "certificate",
                     certificate_of(SSL_get0_peer_certificate(t->ssl)));
}
