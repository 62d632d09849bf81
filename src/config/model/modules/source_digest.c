#include "config/model/modules/source_digest.h"

#include <inttypes.h>
#include <stdlib.h>

#include "core/base/hash.h"
#include "core/base/mem.h"

#define MARK "#" /* base64 does not have it */

void source_digest_replace(struct model_module *m)
{
    char *text = mem_printf(MARK "%" PRIu64, source_digest_of(m));
    free(m->payload);
    m->payload = text;
}

uint64_t source_digest_of(const struct model_module *m)
{
    const struct str payload = str_of(m->payload);
    uint64_t digest = 0;
    return str_starts(payload, STR(MARK)) && str_to_u64(str_skip(payload, 1), UINT64_MAX, &digest)
               ? digest
               : hash_bytes(0, payload);
}
