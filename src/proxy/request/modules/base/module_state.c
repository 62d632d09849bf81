#include "proxy/request/modules/base/module_state.h"

#include "http/exchange_pipe.h"

struct proxy_request *module_state_inner(const struct proxy_request *r)
{
    const struct exchange *x = r->attempt.up != NULL ? exchange_pipe_peer(r->attempt.up) : NULL;
    return x != NULL && !x->done ? x->user : NULL;
}
