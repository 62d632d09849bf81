/* Keys are not cut out; the blocks that are known to be public are copied. So a key that is
 * indented, truncated or printed as text (openssl pkey -text) does not survive either.
 */
#include "core/codec/x509/certificate_pem.h"

#include <assert.h>
#include <limits.h>
#include <openssl/asn1.h>
#include <openssl/pem.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/codec/text_encoding.h"

static bool mentions_key(struct str text)
{
    const size_t len = STR("private key").len;
    for (size_t i = 0; i + len <= text.len; i++) {
        if (str_lower(text.p[i]) != 'p')
            continue;
        const struct str word = str_slice(text, i, i + len);
        if (str_eq_nocase(word, STR("private key")) || str_eq_nocase(word, STR("private-key")))
            return true;
    }
    return false;
}

/* Returns whether line is the BEGIN or END line of a certificate or CRL. */
static bool is_public_marker(struct str line, struct str marker)
{
    static const char *const labels[] = {"CERTIFICATE-----", "X509 CRL-----",
                                         "TRUSTED CERTIFICATE-----", "X509 CERTIFICATE-----"};
    if (!str_starts(line, marker))
        return false;
    line = str_skip(line, marker.len);
    while (line.len > 0 && (unsigned char)line.p[line.len - 1] <= ' ')
        line.len--;
    for (size_t i = 0; i < ARRAY_LEN(labels); i++) {
        if (str_eq(line, str_of(labels[i])))
            return true;
    }
    return false;
}

char *certificate_pem_without_keys(struct str text)
{
    if (!mentions_key(text))
        return NULL;
    char *out = mem_alloc(text.len + 1);
    size_t len = 0;       /* bytes written */
    size_t committed = 0; /* bytes written up to the end of the last complete block */
    bool inside = false;
    while (text.len > 0) {
        text = text_encoding_strip_bom(text);
        const size_t end = str_index(text, '\n', 0);
        const struct str line = str_slice(text, 0, end < text.len ? end + 1 : end);
        const bool closes = inside && is_public_marker(line, STR("-----END "));
        text = str_skip(text, line.len);
        if (!closes && (str_contains(line, STR("-----")) || mentions_key(line))) {
            inside = is_public_marker(line, STR("-----BEGIN "));
            len = committed;
        }
        if (inside) {
            memcpy(out + len, line.p, line.len);
            len += line.len;
        }
        if (closes) {
            committed = len;
            inside = false;
        }
    }
    char *result = committed > 0 ? mem_dup(out, committed) : mem_strdup("(no certificate)");
    free(out);
    return result;
}

struct bio_st *certificate_pem_open(struct str text)
{
    BIO *b = BIO_new_mem_buf(text.p != NULL ? text.p : "", text.len > INT_MAX ? 0 : (int)text.len);
    assert(b != NULL);
    return b;
}

char *certificate_pem_take_text(struct bio_st *b, bool ok)
{
    char *p = NULL;
    const long n = BIO_get_mem_data(b, &p);
    char *text = ok && n > 0 ? mem_dup(p, (size_t)n) : NULL;
    (void)BIO_free(b);
    return text;
}

char *certificate_pem_take(struct x509_st *x)
{
    BIO *out = BIO_new(BIO_s_mem());
    const bool ok = x != NULL && PEM_write_bio_X509(out, x) == 1;
    X509_free(x);
    return certificate_pem_take_text(out, ok);
}

int64_t certificate_pem_time_ms(const struct asn1_string_st *time)
{
    struct tm t = {0};
    if (time == NULL || ASN1_TIME_to_tm(time, &t) != 1)
        return INT64_MAX;
    return (int64_t)timegm(&t) * MS_PER_S;
}
