#include "http/tls/tls_tickets.h"

#include <assert.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <string.h>

/* Accepted periods around the current one. Another process's clock may be ahead. */
enum { AHEAD = 1, BEHIND = 2 };

static_assert(AHEAD + 1 + BEHIND == TLS_TICKETS_ACCEPTED, "each period needs its own cache slot");

static void derive(const struct tls_tickets *t, int64_t period, struct tls_ticket_key *ret)
{
    unsigned char out[96];
    for (unsigned char part = 0; part < 3; part++) {
        unsigned char text[9] = {part};
        memcpy(text + 1, &period, sizeof(period));
        const void *done = HMAC(EVP_sha256(), t->secret, (int)t->len, text, sizeof(text),
                                out + (size_t)part * 32, NULL);
        assert(done != NULL);
        (void)done;
    }
    memcpy(ret->name, out, sizeof(ret->name));
    memcpy(ret->cipher, out + 32, sizeof(ret->cipher));
    memcpy(ret->mac, out + 64, sizeof(ret->mac));
    OPENSSL_cleanse(out, sizeof(out));
}

/* Caches the keys: deriving one costs 5% of a handshake. */
static const struct tls_ticket_key *key_of(struct tls_tickets *t, int64_t period)
{
    const size_t at = (size_t)period % TLS_TICKETS_ACCEPTED;
    if (t->cache[at].period != period) {
        derive(t, period, &t->cache[at].key);
        t->cache[at].period = period;
    }
    return &t->cache[at].key;
}

void tls_tickets_branch(const struct tls_tickets *t, struct str purpose, struct tls_tickets *ret)
{
    unsigned int len = 0;
    *ret = (struct tls_tickets){0};
    const void *done = HMAC(EVP_sha256(), t->secret, (int)t->len, (const unsigned char *)purpose.p,
                            purpose.len, (unsigned char *)ret->secret, &len);
    assert(done != NULL);
    (void)done;
    ret->len = len;
}

void tls_tickets_current(struct tls_tickets *t, int64_t now_s, struct tls_ticket_key *ret)
{
    *ret = *key_of(t, now_s / TLS_TICKETS_PERIOD_S);
}

bool tls_tickets_find(struct tls_tickets *t, int64_t now_s, const unsigned char name[16],
                      struct tls_ticket_key *ret, bool *old)
{
    const int64_t current = now_s / TLS_TICKETS_PERIOD_S;
    for (int64_t p = current + AHEAD; p >= current - BEHIND; p--) {
        const struct tls_ticket_key *key = key_of(t, p);
        if (memcmp(key->name, name, sizeof(key->name)) == 0) {
            *ret = *key;
            *old = p < current;
            return true;
        }
    }
    return false;
}
