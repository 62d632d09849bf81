#include "kube/client/api_backoff.h"

#include "base/hash.h"
#include "base/time_units.h"
#include "codec/http/http_head.h"

enum { FIRST_MS = 200, LONGEST_MS = 5 * 1000, RETRY_AFTER_MAX_S = 300 };

uint64_t api_backoff_jitter(uint64_t ms)
{
    return ms - hash_make_seed() % (ms / 2 + 1);
}

uint64_t api_backoff_ms(uint32_t failures, uint64_t retry_after_ms)
{
    uint64_t ms = FIRST_MS;
    for (uint32_t i = 1; i < failures && ms < LONGEST_MS; i++)
        ms *= 2;
    return retry_after_ms + api_backoff_jitter(ms < LONGEST_MS ? ms : LONGEST_MS);
}

uint64_t api_backoff_retry_after_ms(const struct http_head *head)
{
    const struct http_header *h = http_head_find_name(&head->headers, STR("retry-after"));
    uint64_t seconds = 0;
    if (h == NULL || !str_to_u64(h->value, UINT32_MAX, &seconds))
        return 0;
    return (seconds < RETRY_AFTER_MAX_S ? seconds : RETRY_AFTER_MAX_S) * MS_PER_S;
}
