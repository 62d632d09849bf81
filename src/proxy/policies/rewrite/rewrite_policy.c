/* Rewrite policy: changes the path, query and host of the upstream request. A backend's changes
 * follow those of the route. */
#include <stdlib.h>

#include "config/model/policies/policies_fields.h"
#include "config/model/routes/backends.h"
#include "core/base/mem.h"
#include "core/codec/url.h"
#include "proxy/policies/policy_table.h"
#include "proxy/policies/rewrite/rewrite_config.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_prefix.h"
#include "proxy/request/request_variable.h"

struct row {
    struct rewrite_config *config; /* NULL: no changes */
    struct str prefix;             /* empty: unchanged */
};

/* Row 0 is the route's, and the backends follow. */
struct rewrites {
    size_t n;
    struct row rows[];
};

static void *create(const json_t *section, const struct policy_scope *scope)
{
    const size_t n = 1 + backends_count(scope->route);
    struct rewrites *w = mem_alloc(sizeof(*w) + n * sizeof(w->rows[0]));
    w->n = n;
    for (size_t i = 0; i < n; i++) {
        const json_t *own =
            i == 0 ? section
                   : json_object_get(backends_at(scope->route, i - 1).policies, "rewrite");
        if (own != NULL) {
            w->rows[i] = (struct row){rewrite_config_create(own),
                                      policies_fields_string(own, "rewrite.prefix")};
        }
    }
    return w;
}

static void destroy(void *config)
{
    struct rewrites *w = config;
    for (size_t i = 0; i < w->n; i++)
        rewrite_config_destroy(w->rows[i].config);
    free(w);
}

/* Starts from the normalized path of the client, so the result always stays below the prefix. */
static bool replace_prefix(struct proxy_request *r, struct str prefix)
{
    const struct str rest = proxy_prefix_rest(r);
    r->stripped_prefix = str_slice(r->path, 0, r->path.len - rest.len);
    r->added_prefix_len = (uint16_t)(prefix.len - (str_ends(prefix, STR("/")) ? 1 : 0));
    return proxy_prefix_join(&r->down->arena, prefix, rest, &r->upstream_path);
}

static bool is_part_of_path(const struct proxy_request *r, const struct policy_template_part *last)
{
    for (uint32_t i = 0; i < r->param_count; i++) {
        if (str_eq(last->text, r->params[i].name))
            return true;
    }
    return last->variable.id == VARIABLE_PATH;
}

/* A path that ends with the end of the client's path, as "/v2/{*}" does, has only replaced a prefix.
 * Records both prefixes, so that the upstream's redirects can be mapped back. */
static void note_prefixes(struct proxy_request *r, const struct policy_template_part *last)
{
    const struct str rest = request_variable_find(r, last->text, &last->variable);
    if (!is_part_of_path(r, last) || !str_ends(r->path, rest) || !str_ends(r->upstream_path, rest))
        return;
    struct str from = str_slice(r->path, 0, r->path.len - rest.len);
    struct str to = str_slice(r->upstream_path, 0, r->upstream_path.len - rest.len);
    if (!str_starts(rest, STR("/"))) {
        const bool is_at_segment = str_ends(from, STR("/")) && str_ends(to, STR("/"));
        if (rest.len > 0 && !is_at_segment)
            return;
        from.len -= str_ends(from, STR("/")) ? 1 : 0;
        to.len -= str_ends(to, STR("/")) ? 1 : 0;
    }
    if (to.len > UINT16_MAX)
        return;
    r->stripped_prefix = from;
    r->added_prefix_len = (uint16_t)to.len;
}

static enum proxy_action apply_row(struct proxy_request *r, const struct row *row)
{
    if (row->config == NULL)
        return PROXY_NEXT;
    if (row->prefix.len > 0 && !replace_prefix(r, row->prefix))
        return proxy_error_out_of_memory(r);
    struct rewrite_config_target t = {
        .path = r->upstream_path,
        .query = r->query,
        .has_query = r->has_query,
        .path_flags = r->proxy->options.path_flags & URL_PATH_BACKSLASH,
    };
    switch (rewrite_config_apply(row->config, request_variable_find, r, &r->down->arena, &t)) {
    case REWRITE_CONFIG_INVALID_PATH:
        return proxy_error_reject(r, PROXY_CODE_INVALID_PATH, "the path is not valid",
                                  (struct str){0});
    case REWRITE_CONFIG_NO_MEMORY:
        return proxy_error_out_of_memory(r);
    case REWRITE_CONFIG_OK:
        break;
    }
    if (r->added_prefix_len > 0 && !str_eq(t.path, r->upstream_path)) {
        r->added_prefix_len = 0; /* a backend's path has replaced the route's prefix */
        r->stripped_prefix.len = 0;
    }
    r->upstream_path = t.path;
    const struct policy_template_part *last = rewrite_config_last_variable(row->config);
    if (last != NULL)
        note_prefixes(r, last);
    r->query = t.query;
    r->has_query = t.has_query;
    if (t.host.len > 0)
        r->upstream_host = t.host;
    return PROXY_NEXT;
}

static enum proxy_action rewrite(struct proxy_request *r, const void *config)
{
    const struct rewrites *w = config;
    assert(r->backend < w->n);
    const enum proxy_action action = apply_row(r, &w->rows[0]);
    return action != PROXY_NEXT || r->backend == 0 ? action : apply_row(r, &w->rows[r->backend]);
}

const struct policy_type rewrite_policy = {
    .section = "rewrite",
    .is_stateless = true,
    .create = create,
    .destroy = destroy,
    .phases[POLICY_REWRITE] = rewrite,
};
