/* Redirect policy: responds to every request with a redirect. */
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "model/policies_fields.h"
#include "policies/policy_table.h"
#include "policy/policy_template.h"
#include "proxy/downstream/proxy_response.h"
#include "proxy/forward/proxy_headers.h"
#include "proxy/proxy_error.h"
#include "proxy/proxy_policy.h"

struct redirect_config {
    uint16_t status;
    struct policy_template location;
};

static void *create(const json_t *section, const struct policy_scope *scope)
{
    struct redirect_config *c = mem_alloc(sizeof(*c));
    (void)scope;
    c->status = (uint16_t)policies_fields_int(section, "redirect.status");
    policy_template_init(&c->location, policies_fields_string(section, "redirect.to"));
    return c;
}

static void destroy(void *config)
{
    struct redirect_config *c = config;
    policy_template_finish(&c->location);
    free(c);
}

/* Prevents an open redirect: a variable must not turn a path into "//host". */
static struct str keep_local(const struct redirect_config *c, struct str location)
{
    const bool is_scheme_relative = str_starts(c->location.source, STR("//"));
    while (!is_scheme_relative && str_starts(location, STR("//")))
        location = str_skip(location, 1);
    return location;
}

/* Appends the request's query unless the target has one. Returns false at the arena's limit. */
static bool make_location(const struct redirect_config *c, const struct proxy_request *r,
                          struct str *ret)
{
    struct arena *memory = &r->down->arena;
    const struct str query = r->query;
    struct str to;
    if (!policy_template_expand_as(&c->location, POLICY_TEMPLATE_TARGET, proxy_policy_variable, r,
                                   memory, &to))
        return false;
    to = keep_local(c, to);
    if (query.len == 0 || str_index(to, '?', 0) < to.len) {
        *ret = to;
        return true;
    }
    char *text = arena_alloc_uninit(memory, to.len + 1 + query.len);
    if (text == NULL)
        return false;
    memcpy(text, to.p, to.len);
    text[to.len] = '?';
    memcpy(text + to.len + 1, query.p, query.len);
    *ret = (struct str){text, to.len + 1 + query.len};
    return true;
}

static enum proxy_action redirect(struct proxy_request *r, const void *config)
{
    const struct redirect_config *c = config;
    struct http_headers own = {0};
    struct http_headers fields;
    struct str location;
    if (!make_location(c, r, &location) ||
        !http_head_add(&own, &r->down->arena, STR("Location"), location) ||
        !proxy_headers_local_response(r, &own, &fields))
        return proxy_error_out_of_memory(r);
    return proxy_response_send_local(r, c->status, &fields, (struct str){0}, (struct str){0});
}

const struct policy_type redirect_policy = {
    .section = "redirect",
    .create = create,
    .destroy = destroy,
    .phases[POLICY_EARLY_RESPONSE] = redirect,
};
