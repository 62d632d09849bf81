/* Redirect policy: responds with a redirect to a given URL, or to the request's URL with some parts
 * replaced. */
#include <stdlib.h>
#include <string.h>

#include "config/model/policies/policies_fields.h"
#include "config/model/routes/backends.h"
#include "core/base/mem.h"
#include "core/codec/url.h"
#include "proxy/policies/policy_table.h"
#include "proxy/policy_api/policy_template.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/downstream/early_response.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_listener.h"
#include "proxy/request/proxy_prefix.h"
#include "proxy/request/request_variable.h"

enum { HTTP_PORT = 80, HTTPS_PORT = 443 };

/* Empty parts, and port 0, come from the request. */
struct redirect_config {
    uint16_t status;
    struct policy_template target; /* "to" or "path" */
    struct str prefix;
    struct str scheme;
    struct str host;
    uint16_t port;
    bool drops_query;
    bool skips_own_url; /* a request that is already at the target goes on */
};

struct origin {
    bool secure;
    struct str host; /* an IPv6 address has its brackets; empty: unknown */
    uint16_t port;
};

/* Returns true if nothing but the redirect could respond. */
static bool is_only_response(const struct policy_scope *scope)
{
    const struct model_route *route = scope->route;
    return !scope->is_inherited && !backends_has_service(route) && route->modules.n == 0 &&
           json_object_size(route->policies) == 1;
}

static void *create(const json_t *section, const struct policy_scope *scope)
{
    struct redirect_config *c = mem_alloc(sizeof(*c));
    const struct str to = policies_fields_string(section, "redirect.to");
    c->status = (uint16_t)policies_fields_int(section, "redirect.status");
    policy_template_init(&c->target,
                         to.len > 0 ? to : policies_fields_string(section, "redirect.path"));
    c->prefix = policies_fields_string(section, "redirect.prefix");
    c->scheme = policies_fields_string(section, "redirect.scheme");
    c->host = policies_fields_string(section, "redirect.host");
    c->port = (uint16_t)policies_fields_int(section, "redirect.port");
    c->drops_query = policies_fields_bool(section, "redirect.dropQuery");
    c->skips_own_url = to.len == 0 && !is_only_response(scope);
    return c;
}

static void destroy(void *config)
{
    struct redirect_config *c = config;
    policy_template_finish(&c->target);
    free(c);
}

static uint16_t default_port(bool secure)
{
    return secure ? HTTPS_PORT : HTTP_PORT;
}

static struct origin request_origin(const struct proxy_request *r)
{
    const struct str authority = client_ip_host(r);
    struct origin o = {.secure = client_ip_secure(r)};
    struct str host = {0};
    if (url_split_authority(authority, &host, &o.port))
        o.host = str_slice(authority, 0, host.len + (str_starts(authority, STR("[")) ? 2 : 0));
    const uint16_t public_port = proxy_listener_public_port(r);
    if (public_port != 0 && o.secure == r->down->secure) /* else a proxy has terminated TLS */
        o.port = public_port;
    if (o.port == 0)
        o.port = default_port(o.secure);
    return o;
}

static struct origin target_origin(const struct redirect_config *c, struct origin o)
{
    if (c->scheme.len > 0) {
        o.secure = str_eq(c->scheme, STR("https"));
        o.port = default_port(o.secure);
    }
    if (c->host.len > 0)
        o.host = c->host;
    if (c->port != 0)
        o.port = c->port;
    return o;
}

static bool is_same_origin(const struct origin *a, const struct origin *b)
{
    return a->secure == b->secure && a->port == b->port && str_eq_nocase(a->host, b->host);
}

/* Returns the path, or the whole URL of "to". */
static bool make_target(const struct redirect_config *c, const struct proxy_request *r,
                        struct str *ret)
{
    struct arena *memory = &r->down->arena;
    if (c->target.n > 0) {
        return policy_template_expand_as(&c->target, POLICY_TEMPLATE_TARGET, request_variable_find,
                                         r, memory, ret);
    }
    *ret = r->path;
    return c->prefix.len == 0 || proxy_prefix_join(memory, c->prefix, proxy_prefix_rest(r), ret);
}

/* Percent-encodes the octets beyond ASCII, which a URL cannot contain. */
static bool add_ascii(struct buf *b, struct str text)
{
    static const struct url_class ascii = {.last = INT8_MAX};
    return url_encode_as(b, text, &ascii);
}

/* origin is NULL for a relative location. Adds query, before a fragment, unless the target has one.
 * Returns false at the arena's limit. */
static bool make_location(const struct proxy_request *r, const struct origin *origin,
                          struct str target, struct str query, struct str *ret)
{
    const struct str fragment = str_skip(target, str_index(target, '#', 0));
    target.len -= fragment.len;
    struct buf b;
    bool ok = true;
    buf_init(&b, r->down->arena.limit);
    if (origin != NULL) {
        ok = buf_addf(&b, "%s://%.*s", origin->secure ? "https" : "http", STR_ARG(origin->host)) &&
             (origin->port == default_port(origin->secure) ||
              buf_addf(&b, ":%u", (unsigned)origin->port));
    }
    ok = ok && add_ascii(&b, origin != NULL ? target : url_keep_local(target));
    if (query.len > 0 && !str_contains(target, STR("?")))
        ok = ok && buf_add(&b, STR("?")) && add_ascii(&b, query);
    ok = ok && add_ascii(&b, fragment) && arena_copy(&r->down->arena, buf_str(&b), ret);
    buf_finish(&b);
    return ok;
}

static enum proxy_action redirect(struct proxy_request *r, const void *config)
{
    const struct redirect_config *c = config;
    const bool is_absolute = c->scheme.len > 0 || c->host.len > 0 || c->port != 0;
    const struct origin from = request_origin(r);
    const struct origin to = target_origin(c, from);
    struct http_headers own = {0};
    struct str target;
    struct str location;
    if (!make_target(c, r, &target))
        return proxy_error_out_of_memory(r);
    if (c->skips_own_url && is_same_origin(&from, &to) && str_eq(target, r->path))
        return PROXY_NEXT;
    if (is_absolute && to.host.len == 0) {
        return proxy_error_reject(r, PROXY_CODE_HOST_REQUIRED, "the redirect needs a Host header",
                                  (struct str){0});
    }
    if (r->has_raw_path && c->target.n == 0 && c->prefix.len == 0)
        target = r->upstream_path;
    const struct str query = c->drops_query ? STR("") : r->query;
    if (!make_location(r, is_absolute ? &to : NULL, target, query, &location) ||
        !http_head_add(&own, &r->down->arena, STR("Location"), location))
        return proxy_error_out_of_memory(r);
    if (!from.secure && to.secure && c->target.n == 0 && c->prefix.len == 0)
        return early_response_send_upgrade(r, c->status, &own);
    return early_response_send(r, c->status, &own, (struct str){0});
}

const struct policy_type redirect_policy = {
    .section = "redirect",
    .is_stateless = true,
    .create = create,
    .destroy = destroy,
    .phases[POLICY_EARLY_RESPONSE] = redirect,
};
