#include "core/shm/node_upstream.h"

#include <stdio.h>

#include "core/base/now.h"
#include "core/shm/node_failures.h"
#include "core/shm/node_segment.h"

uint64_t node_upstream_key(const struct node_segment *s, struct str ns, struct str service,
                           struct str url)
{
    return node_segment_owned_key(s, 'u', ns, service, url);
}

void node_upstream_add_error(struct node_segment *s, uint64_t key, bool is_check, const char *code,
                             const char *why, const char *detail)
{
    char reason[NODE_FAILURES_TEXT_MAX];
    (void)snprintf(reason, sizeof(reason), "%s%s%s", why, detail != NULL ? ": " : "",
                   detail != NULL ? detail : "");
    const struct node_failures_entry e = {.time_ms = now_wall_ms(),
                                          .code = str_of(code),
                                          .source = is_check ? STR("check") : STR("request"),
                                          .reason = str_of(reason)};
    node_failures_add(node_segment_failures(s), key, &e);
}
