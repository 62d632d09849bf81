#include "core/shm/node_recoveries.h"

#include "core/base/now.h"
#include "core/shm/node_failures.h"
#include "core/shm/node_segment.h"
#include "core/shm/node_upstream.h"

struct str node_recoveries_origin(struct str url)
{
    const size_t host = str_index(url, ':', 0) + STR("://").len;
    const bool has_host =
        host < url.len && url.p[host - 1] == '/' && url.p[host - 2] == '/' && url.p[host] != '/';
    return has_host ? str_slice(url, 0, str_index(url, '/', host)) : url;
}

static uint64_t key_of(const struct node_segment *s, struct str url)
{
    return node_upstream_key(s, STR(""), STR(""), node_recoveries_origin(url));
}

void node_recoveries_add(struct node_segment *s, struct str url)
{
    const struct node_failures_entry e = {.time_ms = now_wall_ms(), .source = STR("recovery")};
    node_failures_add(node_segment_failures(s), key_of(s, url), &e);
}

bool node_recoveries_since(struct node_segment *s, struct str url, int64_t time_ms)
{
    char text[NODE_FAILURES_TEXT_MAX];
    struct node_failures_entry e;
    return url.len > 0 &&
           node_failures_newest(node_segment_failures(s), key_of(s, url), false, text, &e) &&
           e.time_ms >= time_ms;
}
