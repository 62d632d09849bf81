/* Headers policy: sets, adds and removes request and response headers. A backend's changes follow
 * those of the route. */
#include <stdlib.h>

#include "config/model/routes/backends.h"
#include "core/base/mem.h"
#include "core/codec/http/cache_control.h"
#include "proxy/policies/headers/headers_config.h"
#include "proxy/policies/headers/secret_headers.h"
#include "proxy/policies/headers/status_headers.h"
#include "proxy/policies/policy_table.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/request_variable.h"

enum direction { REQUEST, RESPONSE, DIRECTION_COUNT };

/* NULL: no such changes. */
struct row {
    struct headers_config *changes[DIRECTION_COUNT];
    struct status_headers *by_status;
};

/* Row 0 is the route's, and the backends follow. */
struct changes {
    const json_t *secrets; /* headers.request.secrets; NULL: none */
    size_t n;
    struct row rows[];
};

static void *create(const json_t *section, const struct policy_scope *scope)
{
    const size_t n = 1 + backends_count(scope->route);
    struct changes *c = mem_alloc(sizeof(*c) + n * sizeof(c->rows[0]));
    c->n = n;
    c->secrets = json_object_get(json_object_get(section, "request"), "secrets");
    for (size_t i = 0; i < n; i++) {
        const json_t *own =
            i == 0 ? section
                   : json_object_get(backends_at(scope->route, i - 1).policies, "headers");
        c->rows[i].changes[REQUEST] = headers_config_create(json_object_get(own, "request"));
        c->rows[i].changes[RESPONSE] = headers_config_create(json_object_get(own, "response"));
        c->rows[i].by_status =
            status_headers_create(json_object_get(json_object_get(own, "response"), "byStatus"));
    }
    return c;
}

static void destroy(void *config)
{
    struct changes *c = config;
    for (size_t i = 0; i < c->n; i++) {
        headers_config_destroy(c->rows[i].changes[REQUEST]);
        headers_config_destroy(c->rows[i].changes[RESPONSE]);
        status_headers_destroy(c->rows[i].by_status);
    }
    free(c);
}

static bool uses(const void *config, enum policy_hook hook)
{
    const struct changes *c = config;
    for (size_t i = 0; i < c->n; i++) {
        if (c->rows[i].changes[hook == POLICY_RESPONSE_HEADERS ? RESPONSE : REQUEST] != NULL)
            return true;
    }
    return false;
}

static bool apply_row(const struct proxy_request *r, const struct row *row, enum direction d,
                      struct http_headers *fields)
{
    const struct headers_config *h = row->changes[d];
    struct arena *a = &r->down->arena;
    if (h == NULL)
        return true;
    if (d == REQUEST && r->hides_caller) {
        headers_config_remove(h, fields); /* any value may be a credential */
        return true;
    }
    const bool fits = d == RESPONSE && cache_control_is_transient(r->response.head_status, fields)
                          ? headers_config_apply_to_error(h, request_variable_find, r, a, fields)
                          : headers_config_apply(h, request_variable_find, r, a, fields);
    return fits && (d == REQUEST || row->by_status == NULL ||
                    status_headers_apply(row->by_status, r, fields));
}

static bool apply(const struct proxy_request *r, const struct changes *c, enum direction d,
                  struct http_headers *fields)
{
    assert(r->backend < c->n);
    return apply_row(r, &c->rows[0], d, fields) &&
           (r->backend == 0 || apply_row(r, &c->rows[r->backend], d, fields));
}

static enum proxy_action change_request(struct proxy_request *r, const void *config)
{
    const struct changes *c = config;
    if (!apply(r, c, REQUEST, &r->headers))
        return proxy_error_out_of_memory(r);
    return secret_headers_apply(r, c->secrets);
}

static bool change_response(const struct proxy_request *r, const void *config,
                            struct http_headers *fields)
{
    return apply(r, config, RESPONSE, fields);
}

static bool owns_header(const void *config, struct str name)
{
    const struct changes *c = config;
    for (size_t i = 0; i < c->n; i++) {
        if (c->rows[i].changes[REQUEST] != NULL &&
            headers_config_owns(c->rows[i].changes[REQUEST], name))
            return true;
    }
    return secret_headers_owns(c->secrets, name);
}

const struct policy_type headers_policy = {
    .section = "headers",
    .is_stateless = true,
    .create = create,
    .destroy = destroy,
    .uses = uses,
    .phases[POLICY_REQUEST_HEADERS] = change_request,
    .response_headers = change_response,
    .owns_header = owns_header,
};
