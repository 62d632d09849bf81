/* Rewrite policy: changes the path, query and host of the upstream request. */
#include "policies/policy_table.h"
#include "policies/rewrite/rewrite_config.h"
#include "proxy/proxy_error.h"
#include "proxy/proxy_policy.h"

static void *create(const json_t *section, const struct policy_scope *scope)
{
    (void)scope;
    return rewrite_config_create(section);
}

static void destroy(void *config)
{
    rewrite_config_destroy(config);
}

static enum proxy_action rewrite(struct proxy_request *r, const void *config)
{
    struct rewrite_config_target t = {
        .path = r->upstream_path,
        .query = r->query,
        .has_query = r->has_query,
        .path_flags = proxy_options_path_flags(&r->proxy->options) & URL_PATH_BACKSLASH,
    };
    switch (rewrite_config_apply(config, proxy_policy_variable, r, &r->down->arena, &t)) {
    case REWRITE_CONFIG_INVALID_PATH:
        return proxy_error_reject(r, PROXY_CODE_INVALID_PATH, "the path is not valid",
                                  (struct str){0});
    case REWRITE_CONFIG_NO_MEMORY:
        return proxy_error_out_of_memory(r);
    case REWRITE_CONFIG_OK:
        break;
    }
    r->upstream_path = t.path;
    r->query = t.query;
    r->has_query = t.has_query;
    r->upstream_host = t.host;
    return PROXY_NEXT;
}

const struct policy_type rewrite_policy = {
    .section = "rewrite",
    .create = create,
    .destroy = destroy,
    .phases[POLICY_REWRITE] = rewrite,
};
