/* Least connections: picks the endpoint with the fewest requests in flight per unit of weight.
 * Endpoints that tie take turns.
 */
#include "upstream/balancer/balancer.h"
#include "upstream/balancer/rotation.h"

static size_t pick(struct balancer *b, const struct balance_set *candidates,
                   const struct balancer_context *context)
{
    const uint32_t *in_flight = context->in_flight;
    if (in_flight == NULL)
        return rotation_next(b->rotation, candidates);

    struct balance_set least = {0};
    size_t best = BALANCE_NONE;
    for (size_t i = 0; i < b->count; i++) {
        if (!balance_set_has(candidates, i))
            continue;
        int64_t order = best == BALANCE_NONE
                            ? -1
                            : in_flight[i] * b->weights[best] - in_flight[best] * b->weights[i];
        if (order < 0) {
            best = i;
            memset(least.bits, 0, (i / 64 + 1) * sizeof(least.bits[0]));
        }
        if (order <= 0)
            balance_set_add(&least, i);
    }
    return rotation_next(b->rotation, &least);
}

const struct balancer_type balancer_least_conn = {.counts_in_flight = true, .pick = pick};
