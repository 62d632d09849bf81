#include "proxy/request/modules/steps/module_file.h"

#include "proxy/request/modules/body/module_buffer.h"
#include "proxy/request/modules/body/module_events.h"
#include "proxy/request/modules/steps/module_stream.h"
#include "proxy/request/proxy_policy.h"

static bool is_read(const struct proxy_request *r)
{
    return r->step != PROXY_CLOSED && r->step != PROXY_ABORT && !r->attempt.ended &&
           (r->response.buffering || r->flow.feeds_upstream || r->flow.is_watched);
}

static void on_data(struct proxy_request *r, struct proxy_filter *reader, struct str data)
{
    struct proxy_attempt *a = &r->attempt;
    (void)reader;
    a->credit -= data.len < a->credit ? data.len : a->credit;
    if (r->response.buffering)
        module_buffer_response_data(r, data);
    else if (r->flow.feeds_upstream)
        module_stream_upstream_data(r, data);
    else if (r->flow.is_watched)
        module_events_data(r, data);
}

void module_file_feed(struct proxy_request *r)
{
    static struct proxy_filter reader = {.write = on_data};
    struct proxy_file_source *file = r->response.file_source;
    if (!is_read(r) || file->read(r, file, &reader) != PROXY_NEXT)
        return;
    r->attempt.ended = true;
    module_stream_upstream_end(r, NULL);
}
