#include "proxy/request/modules/call/module_exchange.h"

#include "proxy/request/modules/base/module_state.h"
#include "proxy/request/modules/call/module_websocket.h"

void module_exchange_show_service(struct proxy_request *r)
{
    struct script_exchange *x = &r->modules->x;
    x->service = r->service_model;
}

void module_exchange_reset(struct proxy_request *r)
{
    struct script_exchange *x = &r->modules->x;
    if (r->modules->websocket != NULL)
        module_websocket_finish(r);
    buf_finish(&x->request_body.written);
    buf_finish(&x->upstream_body.written);
    buf_clear(&x->response_body);
    x->request_body = (struct script_body){0};
    x->upstream_body = (struct script_body){0};
    x->watch = (struct script_watch){0};
    x->upstream_url = (struct str){0};
    x->upstream_status = 0;
    x->upstream_trailers = (struct http_headers){0};
    x->path_written = false;
    x->query_written = false;
    x->default_timeout_ms = 0;
    x->first_event_timeout_ms = 0;
    x->fails_fast = false;
    x->hides_client = false;
    x->handles_body_error = false;
    x->used_partial = false;
    x->is_own_error = false;
    x->if_none_match = x->if_modified_since = (struct str){0};
    x->layer = 0;
    x->failure = (struct str){0};
    x->has_failure = false;
    x->response_status = 0;
    x->response_sent = false;
    x->rejection = NULL;
    x->response_headers.n = 0;
    x->private_headers.n = 0;
    r->modules->chosen_url = (struct str){0};
    r->modules->first_targets = NULL;
    module_exchange_show_service(r);
}
