/* Respond policy: sends a fixed response. */
#include <stdlib.h>

#include "config/model/policies/policies_fields.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/codec/ip_address.h"
#include "core/codec/json/json_access.h"
#include "proxy/policies/policy_table.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/downstream/early_response.h"
#include "proxy/request/proxy_error.h"

enum { BODY_MAX = 1024 * 1024 };

struct respond_config {
    uint16_t status;
    enum policy_hook phase;
    struct str content_type; /* empty: no body */
    struct buf body;
    uint32_t retry_after_s;
    struct ip_address_list exempt; /* clients that bypass the response */
};

static void *create(const json_t *section, const struct policy_scope *scope)
{
    struct respond_config *c = mem_alloc(sizeof(*c));
    const json_t *json = json_object_get(section, "json");
    const json_t *text = json_object_get(section, "text");
    const json_t *exempt = json_object_get(section, "unless");
    const int64_t retry_ns = policies_fields_duration_ns(section, "respond.retryAfter");
    const struct str type = policies_fields_string(section, "respond.contentType");
    (void)scope;
    c->phase = policies_fields_bool(section, "respond.afterValidation") ? POLICY_CONTENT
                                                                        : POLICY_EARLY_RESPONSE;
    c->status = (uint16_t)policies_fields_int(section, "respond.status");
    c->retry_after_s = (uint32_t)((retry_ns + NS_PER_S - 1) / NS_PER_S);
    buf_init(&c->body, BODY_MAX);
    if (json != NULL && json_text_write(&c->body, json))
        c->content_type = STR("application/json");
    else if (text != NULL && buf_add(&c->body, json_text_str(text)))
        c->content_type = STR("text/plain; charset=utf-8");
    if (type.len > 0)
        c->content_type = type;
    json_each (item, exempt)
        (void)!ip_address_list_add(&c->exempt, json_text_str(item));
    return c;
}

static void destroy(void *config)
{
    struct respond_config *c = config;
    buf_finish(&c->body);
    ip_address_list_finish(&c->exempt);
    free(c);
}

static bool uses(const void *config, enum policy_hook hook)
{
    const struct respond_config *c = config;
    return hook == c->phase;
}

static bool add_retry_after(const struct respond_config *c, struct arena *a,
                            struct http_headers *fields)
{
    struct str seconds;
    return c->retry_after_s == 0 || (arena_printf(a, &seconds, "%u", (unsigned)c->retry_after_s) &&
                                     http_head_add(fields, a, STR("Retry-After"), seconds));
}

static enum proxy_action respond(struct proxy_request *r, const void *config)
{
    const struct respond_config *c = config;
    struct arena *a = &r->down->arena;
    struct http_headers own = {0};
    if (c->exempt.n > 0 && client_ip_is_listed(r, &c->exempt))
        return PROXY_NEXT;
    if ((c->content_type.len > 0 &&
         !http_head_add(&own, a, STR("Content-Type"), c->content_type)) ||
        !add_retry_after(c, a, &own))
        return proxy_error_out_of_memory(r);
    return early_response_send(r, c->status, &own, buf_str(&c->body));
}

const struct policy_type respond_policy = {
    .section = "respond",
    .is_stateless = true,
    .create = create,
    .destroy = destroy,
    .uses = uses,
    .phases[POLICY_EARLY_RESPONSE] = respond,
    .phases[POLICY_CONTENT] = respond,
};
