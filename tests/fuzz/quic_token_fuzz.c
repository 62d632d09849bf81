#include <stdlib.h>

#include "http/quic/quic_token.h"

/* Fuzzes Retry tokens: no input passes as one, and a token that carries the input is read back. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint8_t secret[QUIC_SERVER_SECRET_SIZE] = {1};
    static const ngtcp2_cid id = {.datalen = QUIC_SERVER_ID_SIZE};
    const struct quic_token_scope scope = {.secret = secret, .id = &id, .now_ms = 1};
    uint8_t token[QUIC_TOKEN_RETRY_MAX];
    ngtcp2_cid original;
    ngtcp2_cid found;
    if (quic_token_read_retry(&scope, data, size, &found) == QUIC_TOKEN_VALID)
        abort();
    ngtcp2_cid_init(&original, data, size < NGTCP2_MAX_CIDLEN ? size : NGTCP2_MAX_CIDLEN);
    const size_t len = quic_token_write_retry(&scope, &original, token);
    if (quic_token_read_retry(&scope, token, len, &found) != QUIC_TOKEN_VALID ||
        ngtcp2_cid_eq(&found, &original) == 0)
        abort();
    return 0;
}
