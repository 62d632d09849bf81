#include "proxy/request/modules/body/module_event_stream.h"

#include <stdlib.h>

#include "core/base/mem.h"
#include "proxy/request/modules/base/module_restart.h"
#include "proxy/request/modules/base/module_state.h"
#include "script/host/host_pubsub_events.h"

static void abort_response(struct proxy_request *r)
{
    r->modules->x.stream_ops->disconnect(r);
}

void module_event_stream_track(struct proxy_request *r)
{
    static const struct module_restart_kind kind = {.close = abort_response};
    if (r->run == NULL || !host_pubsub_events_are_open(r->run))
        return;
    r->modules->event_stream = mem_alloc(sizeof(*r->modules->event_stream));
    module_restart_track(r->modules->event_stream, r, &kind);
}

void module_event_stream_finish(struct proxy_request *r)
{
    module_restart_untrack(r->modules->event_stream);
    free(r->modules->event_stream);
    r->modules->event_stream = NULL;
}
