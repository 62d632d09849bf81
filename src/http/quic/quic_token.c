/* A Retry token is a prefix, the time, the original ID and a MAC. */
#include "http/quic/quic_token.h"

#include <assert.h>
#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <stdlib.h>
#include <string.h>

static const uint8_t retry_prefix[] = {0xd6, 'd', 'g', 1};

enum {
    MAC_SIZE = NGTCP2_STATELESS_RESET_TOKENLEN,
    TIME_AT = sizeof(retry_prefix),
    ID_AT = TIME_AT + sizeof(uint64_t),
    PURPOSE_RETRY = 1, /* the first signed byte */
    PURPOSE_RESET = 2,
};

static_assert(ID_AT + NGTCP2_MAX_CIDLEN + MAC_SIZE == QUIC_TOKEN_RETRY_MAX, "the longest token");

static void sign(const uint8_t *secret, const uint8_t *text, size_t len, uint8_t ret[MAC_SIZE])
{
    uint8_t mac[EVP_MAX_MD_SIZE];
    if (HMAC(EVP_sha256(), secret, QUIC_SERVER_SECRET_SIZE, text, len, mac, NULL) == NULL)
        abort();
    memcpy(ret, mac, MAC_SIZE);
}

static void sign_retry(const struct quic_token_scope *scope, const uint8_t *token, size_t len,
                       uint8_t ret[MAC_SIZE])
{
    enum { CLIENT_AT = 2, SCOPE_ID_AT = CLIENT_AT + sizeof(scope->client) };
    enum { TOKEN_AT = SCOPE_ID_AT + NGTCP2_MAX_CIDLEN };
    uint8_t text[TOKEN_AT + QUIC_TOKEN_RETRY_MAX] = {PURPOSE_RETRY, (uint8_t)scope->id->datalen};
    memcpy(text + CLIENT_AT, &scope->client, sizeof(scope->client));
    memcpy(text + SCOPE_ID_AT, scope->id->data, scope->id->datalen);
    memcpy(text + TOKEN_AT, token, len);
    sign(scope->secret, text, TOKEN_AT + len, ret);
}

size_t quic_token_write_retry(const struct quic_token_scope *scope, const ngtcp2_cid *original,
                              uint8_t ret[QUIC_TOKEN_RETRY_MAX])
{
    const size_t len = ID_AT + original->datalen;
    memcpy(ret, retry_prefix, sizeof(retry_prefix));
    memcpy(ret + TIME_AT, &scope->now_ms, sizeof(scope->now_ms));
    memcpy(ret + ID_AT, original->data, original->datalen);
    sign_retry(scope, ret, len, ret + len);
    return len + MAC_SIZE;
}

enum quic_token_result quic_token_read_retry(const struct quic_token_scope *scope,
                                             const uint8_t *token, size_t len, ngtcp2_cid *original)
{
    uint8_t mac[MAC_SIZE];
    uint64_t issued_ms = 0;
    if (len < ID_AT + MAC_SIZE || len > QUIC_TOKEN_RETRY_MAX ||
        memcmp(token, retry_prefix, sizeof(retry_prefix)) != 0)
        return QUIC_TOKEN_NONE;
    len -= MAC_SIZE;
    sign_retry(scope, token, len, mac);
    memcpy(&issued_ms, token + TIME_AT, sizeof(issued_ms));
    if (CRYPTO_memcmp(mac, token + len, MAC_SIZE) != 0 ||
        scope->now_ms > issued_ms + QUIC_TOKEN_RETRY_MS)
        return QUIC_TOKEN_INVALID;
    ngtcp2_cid_init(original, token + ID_AT, len - ID_AT);
    return QUIC_TOKEN_VALID;
}

void quic_token_for_reset(const uint8_t secret[QUIC_SERVER_SECRET_SIZE],
                          const uint8_t id[QUIC_SERVER_ID_SIZE],
                          uint8_t ret[NGTCP2_STATELESS_RESET_TOKENLEN])
{
    uint8_t text[1 + QUIC_SERVER_ID_SIZE] = {PURPOSE_RESET};
    memcpy(text + 1, id, QUIC_SERVER_ID_SIZE);
    sign(secret, text, sizeof(text), ret);
}
