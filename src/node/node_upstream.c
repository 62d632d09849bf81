#include "node/node_upstream.h"

#include "node/node_segment.h"

uint64_t node_upstream_key(const struct node_segment *s, struct str ns, struct str service,
                           struct str url)
{
    return node_segment_owned_key(s, 'u', ns, service, url);
}
