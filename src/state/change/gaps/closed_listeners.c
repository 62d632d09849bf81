#include "state/change/gaps/closed_listeners.h"

#include "config/model/model_listener.h"
#include "core/base/log.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

static bool on_listener(void *user, struct str key, struct str value)
{
    bool *has_none = user;
    struct err e;
    struct model_resource *r = model_decode_stored(MODEL_LISTENER, store_value_json(value), &e);
    (void)key;
    if (r != NULL && model_listener_needs_server_proxies(&r->listener)) {
        log_error("state",
                  "listener %s would accept no PROXY header: list your load balancers in its "
                  "trustedProxies, or in proxy.trusted_proxies",
                  r->listener.name);
        *has_none = false;
    }
    model_destroy(r);
    return true;
}

bool closed_listeners_check_upgrade(struct store *store)
{
    struct store_read *read = NULL;
    struct err e = {0};
    bool has_none = true;
    if (store_read_begin(store, &read, &e) == ERR_OK) {
        stored_resource_each_of_kind(read, MODEL_LISTENER, on_listener, &has_none);
        if (store_read_end(read, &e) == ERR_OK)
            return has_none;
    }
    log_error("state", "%s", e.msg);
    return false;
}
