/* Consistent hashing: weighted rendezvous hashing of the request's hash key. When an endpoint is
 * removed, only its keys move, and they spread in proportion to the weights.
 *
 * A pick depends only on the key, the URLs and the weights. All workers, nodes and releases must
 * agree on it, so the arithmetic here must not change. */
#include <math.h>
#include <stdlib.h>

#include "base/hash.h"
#include "base/hmap.h"
#include "base/mem.h"
#include "upstream/balancer/balancer.h"

/* Mixes the bits of h: Stafford's variant 13 of the MurmurHash3 finalizer. */
static uint64_t mix(uint64_t h)
{
    h = (h ^ h >> 30) * 0xbf58476d1ce4e5b9u;
    h = (h ^ h >> 27) * 0x94d049bb133111ebu;
    return h ^ h >> 31;
}

/* The state is one hash per URL. Each duplicate of a URL gets a different hash. */
static void *create_state(const struct str *urls, size_t count)
{
    uint64_t *hashes = mem_calloc(count + 1, sizeof(*hashes));
    struct hmap_node *nodes = mem_calloc(count + 1, sizeof(*nodes));
    uint64_t *duplicates = mem_calloc(count + 1, sizeof(*duplicates));
    struct hmap seen = {0};
    for (size_t i = 0; i < count; i++) {
        const struct hmap_node *first = hmap_get(&seen, urls[i]);
        if (first == NULL)
            hmap_add(&seen, &nodes[i], urls[i]);
        hashes[i] = mix(hash_bytes(first != NULL ? ++duplicates[first - nodes] : 0, urls[i]));
    }
    hmap_finish(&seen);
    free(duplicates);
    free(nodes);
    return hashes;
}

/* Scores -ln(u) / weight, where u in (0, 1) is pseudo-random for this URL and key. The lowest score
 * wins, with a probability in proportion to the weight. */
static double score(uint64_t url_hash, uint64_t key_hash, int64_t weight)
{
    uint64_t h = mix(url_hash ^ key_hash);
    double u = ((double)(h >> 11) + 0.5) / 9007199254740992.0; /* 2^53 */
    return -log(u) / (double)weight;
}

static size_t pick(struct balancer *b, const struct balance_set *candidates,
                   const struct balancer_context *context)
{
    const uint64_t *hashes = b->state;
    const uint64_t key_hash = mix(hash_bytes(0, context->hash_key));
    size_t best = BALANCE_NONE;
    double lowest = 0;
    for (size_t i = 0; i < b->count; i++) {
        if (!balance_set_has(candidates, i))
            continue;
        const double current = score(hashes[i], key_hash, b->weights[i]);
        if (best == BALANCE_NONE || current < lowest) {
            best = i;
            lowest = current;
        }
    }
    return best;
}

const struct balancer_type balancer_hash = {.create_state = create_state, .pick = pick};
