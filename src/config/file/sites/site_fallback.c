#include "config/file/sites/site_fallback.h"

#include "config/file/sites/site_chain.h"
#include "config/file/sites/site_guards.h"
#include "config/file/sites/site_inherit.h"
#include "config/model/routes/backends.h"
#include "config/model/routes/fallback_route.h"
#include "core/codec/json/json_access.h"

static bool has_destination(const struct site_block *b)
{
    return site_block_has_destination(b) || site_block_responds_by(b, "static");
}

/* A response above the path may be what closes it. */
bool site_fallback_is_wanted(const struct site_tree_path *p)
{
    static const char *const responders[] = {"respond", "redirect", "llm", "mcp", NULL};
    const size_t destination = site_chain_last(p, has_destination);
    for (const char *const *name = responders; *name != NULL; name++) {
        const size_t source = site_chain_source(p, *name);
        if (source != SITE_CHAIN_NONE && site_block_responds_by(p->levels.v[source].block, *name) &&
            site_chain_keeps_response(p, source, *name, true))
            return false;
    }
    return p->route != NULL &&
           site_inherit_target(p) > site_chain_last(p, site_block_has_destination) &&
           has_destination(p->levels.v[destination].block) &&
           site_output_member(site_guards_policy(p->route, "static"), "root", NULL) == NULL;
}

static json_t *secrets_of(json_t *headers)
{
    return site_output_member(site_output_member(headers, "request", NULL), "secrets", NULL);
}

static bool has_any(const struct site_block *b, const char *const *names)
{
    while (*names != NULL && site_block_find(b, *names) == NULL)
        names++;
    return *names != NULL;
}

static bool changes_target(const struct site_block *b)
{
    return site_block_has_destination(b) || site_block_first(b, SITE_BLOCK_SERVICE) != NULL ||
           has_any(b, fallback_route_policies) || has_any(b, backends_service_fields) ||
           site_block_find(b, "preserveHost") != NULL;
}

bool site_fallback_is_as_site(const struct site_tree_path *p)
{
    const size_t module = site_inherit_target(p);
    bool has_secrets = false;
    for (size_t level = 0; level < p->levels.n; level++) {
        const struct site_block_setting *headers = site_chain_at(p, level, "headers");
        has_secrets |= level != module && headers != NULL && secrets_of(headers->value) != NULL;
        if (level > 0 && has_secrets && headers != NULL)
            return false;
    }
    return site_chain_last(p, changes_target) == 0;
}

json_t *site_fallback_policies(json_t *policies)
{
    json_t *secrets = secrets_of(site_output_member(policies, "headers", NULL));
    json_t *kept = secrets != NULL
                       ? json_pack("{s:{s:{s:O}}}", "headers", "request", "secrets", secrets)
                       : json_object();
    for (const char *const *name = fallback_route_policies; *name != NULL; name++) {
        json_t *section = site_output_member(policies, *name, NULL);
        if (section != NULL)
            json_put_shared(kept, *name, section);
    }
    return kept;
}

void site_fallback_tag(const struct site_tree *t)
{
    for (size_t i = 0; i < t->n; i++) {
        const struct site_tree_path *p = t->v[i];
        if (p->fallback == NULL)
            continue;
        json_t *tag =
            json_sprintf(FALLBACK_ROUTE_TAG "%s", json_text_member(p->fallback, "name").p);
        site_output_tag(p->route, json_string_value(tag));
        json_decref(tag);
    }
}

struct str site_fallback_name(json_t *route)
{
    const json_t *tags = site_output_member(route, "tags", NULL);
    json_each (item, tags) {
        const struct str tag = json_text_str(item);
        if (str_starts(tag, STR(FALLBACK_ROUTE_TAG)))
            return str_skip(tag, STR(FALLBACK_ROUTE_TAG).len);
    }
    return STR("");
}
