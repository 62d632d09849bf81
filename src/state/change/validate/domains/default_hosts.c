#include "state/change/validate/domains/default_hosts.h"

#include "config/routing/host_index.h"
#include "core/codec/json/json_access.h"
#include "state/change/stored_resource.h"

struct scan {
    struct host_index *index;
    json_t *seen; /* a set of hosts */
    bool is_fallback;
};

static void add_host(struct scan *s, char *host)
{
    static char name[] = "default";
    const struct model_domain d = {.name = name, .ns = name, .patterns = {.v = &host, .n = 1}};
    if (json_object_get(s->seen, host) != NULL)
        return;
    json_put_bool(s->seen, host, true);
    host_index_add(s->index, str_of(host), &d);
}

/* A route that cannot be decoded may be for any host. A TCP route without hosts is for a port. */
static bool on_route(void *user, struct str key, struct str value)
{
    static char any[] = "*";
    struct scan *s = user;
    struct err e = {0};
    (void)key;
    struct model_resource *r = model_decode_stored(MODEL_ROUTE, store_value_json(value), &e);
    const bool counts = r == NULL || s->is_fallback || r->route.listeners.n > 0;
    const bool is_for_any =
        counts && (r == NULL || (r->route.match.hosts.n == 0 && r->route.paths.n > 0));
    if (is_for_any)
        add_host(s, any);
    for (size_t i = 0; counts && r != NULL && i < r->route.match.hosts.n; i++)
        add_host(s, r->route.match.hosts.v[i]);
    model_destroy(r);
    return !is_for_any;
}

struct host_index *default_hosts_index(struct store_read *read, bool is_fallback)
{
    const struct model_ref routes = {.kind = MODEL_ROUTE, .ns = STR("default")};
    struct scan s = {host_index_create(), json_object(), is_fallback};
    stored_resource_each(read, &routes, on_route, &s);
    json_decref(s.seen);
    return s.index;
}
