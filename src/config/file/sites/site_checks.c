#include "config/file/sites/site_checks.h"

#include <stdio.h>

#include "config/file/sites/site_inherit.h"
#include "config/model/policies/restrictions.h"
#include "config/routing/path_pattern.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"

enum { TEXT_SIZE = 64 };

json_t *site_checks_read_policies(json_t *policies)
{
    struct model_problems ignored = {0};
    const struct policies_input in = {
        .base = "policies", .loose = true, .of_route = true, .problems = &ignored};
    json_t *stored = json_object_size(policies) > 0 ? policies_read(policies, &in) : NULL;
    model_problems_finish(&ignored);
    return stored;
}

json_t *site_checks_read_policy(const char *name, json_t *section)
{
    json_t *given = json_pack("{s:O*}", name, section);
    json_t *stored = site_checks_read_policies(given);
    json_decref(given);
    return stored;
}

static bool has_all(json_t *group, json_t *wanted)
{
    json_each (item, wanted) {
        if (!json_text_has_name(group, json_text_str(item)))
            return false;
    }
    json_each_member (name, value, wanted) {
        if (!json_text_has_name(group, str_of(name)))
            return false;
    }
    return true;
}

struct replacement {
    const struct site_block *site;
    const struct site_block *above;
    const struct site_block *path;
    struct report *r;
};

static void report_replaced(const struct replacement *x, struct restrictions_lack lack,
                            const char *gap)
{
    char text[RESTRICTIONS_TEXT_SIZE];
    if (site_block_accepts(x->path, x->site, gap))
        return;
    report_warning(
        x->r,
        site_block_find(x->path,
                        site_block_find(x->path, lack.policy) != NULL ? lack.policy : "policies")
            ->place,
        "%s replaces that of %s, without its %s: repeat that here, or add the tag accept:%s",
        lack.policy, x->above == x->site ? "the site" : "a path above",
        restrictions_describe(lack, text) + strlen(lack.policy) + 1, gap);
}

static void check_policy(const struct replacement *x, const char *name)
{
    static const char *const header_rules[] = {"headers.request.remove", "headers.request.set",
                                               "headers.response.remove", "headers.response.set",
                                               "headers.response.add"};
    const struct model_route path = {
        .policies = site_checks_read_policy(name, site_block_policy(x->path, name))};
    const bool is_replaced = json_is_object(json_object_get(path.policies, name));
    const struct model_route site = {
        .policies =
            is_replaced ? site_checks_read_policy(name, site_block_policy(x->above, name)) : NULL};
    const struct restrictions_lack lack =
        restrictions_lacking(&(struct restrictions_query){.a.route = &site, .b.route = &path});
    if (lack.field != NULL)
        report_replaced(x, lack, restrictions_gap(name));
    for (size_t i = 0; i < ARRAY_LEN(header_rules); i++) {
        if (!has_all(policies_value_at(path.policies, header_rules[i]),
                     policies_value_at(site.policies, header_rules[i])))
            report_replaced(x, (struct restrictions_lack){name, .field = header_rules[i]},
                            "headers_replaced");
    }
    json_decref(site.policies);
    json_decref(path.policies);
}

static void check_rewrite(const struct site_tree *t, const struct site_tree_path *p)
{
    const struct site_block *own = &p->block;
    if (site_inherit_has_responder(own) || site_block_find(own, "modules") != NULL)
        return;
    for (size_t level = p->above.n + 1; level-- > 0;) {
        const struct site_block *b = site_tree_level(t, p, level);
        const char *pattern = level > 0 ? p->above.v[level - 1]->text : PATH_PATTERN_ALL;
        if (level > 0 && site_block_has_target(b))
            return;
        if (json_is_object(site_block_value(b, "rewrite")) &&
            site_block_policy(own, "rewrite") == NULL && strcmp(pattern, p->text) != 0) {
            report_warning(t->out->r, own->place,
                           "does not inherit the rewrite of %s: write its own, or rewrite: false",
                           pattern);
            return;
        }
        if (site_inherit_has_responder(b))
            return;
    }
}

/* A path with only methods looks like a restriction, but only selects requests. */
static void check_methods(const struct site_tree *t, const struct site_tree_path *p)
{
    if (p->block.n != 1 || site_block_find(&p->block, "methods") == NULL || p->above.n > 0 ||
        p->near.n > 0 || site_block_find(t->site, "methods") != NULL)
        return;
    report_warning(t->out->r, p->block.place,
                   "other methods still reach this path through the site: to reject them, make it "
                   "a list with the second entry {respond: 405}");
}

void site_checks_path(const struct site_tree *t, const struct site_tree_path *p, bool has_own_route)
{
    struct replacement x = {t->site, t->site, &p->block, t->out->r};
    check_rewrite(t, p);
    if (has_own_route)
        check_methods(t, p);
    for (const struct policies_field *const *f = guard_settings_rows();
         !has_own_route && *f != NULL; f++) {
        if ((*f)->guard < POLICIES_SHIELDS && site_block_find(t->site, (*f)->path) == NULL)
            check_policy(&x, (*f)->path);
    }
    for (size_t level = 0; site_block_find(x.path, "headers") == NULL && level <= p->above.n;
         level++) {
        x.above = site_tree_level(t, p, level);
        if (level == 0 || site_block_find(x.above, "headers") != NULL)
            check_policy(&x, "headers");
    }
}

static struct str namespace_of(const json_t *value)
{
    return json_string_length(value) > 0 ? json_text_str(value) : STR("default");
}

void site_checks_note_catch_all(struct site_output *out, const char *host,
                                const struct site_block_setting *ns)
{
    const struct str name = namespace_of(ns != NULL ? ns->value : NULL);
    (void)json_object_setn_new(out->catch_alls, name.p, name.len, json_string(host));
}

void site_checks_note_plain_host(struct site_output *out, const char *host, const json_t *ns,
                                 bool is_by_site)
{
    const struct str name = namespace_of(ns);
    if (json_object_getn(out->plain_hosts, name.p, name.len) == NULL)
        (void)json_object_setn_new(out->plain_hosts, name.p, name.len, json_object());
    json_put_bool(json_object_getn(out->plain_hosts, name.p, name.len), host, is_by_site);
}

static void check_shadowed(const struct site_output *out, json_t *route, struct str ns,
                           const char *place)
{
    const bool has_settings = site_output_member(route, "policies", NULL) != NULL ||
                              site_output_member(route, "modules", NULL) != NULL;
    const char *host = json_string_value(json_object_getn(out->catch_alls, ns.p, ns.len));
    if (!has_settings || host == NULL || site_output_member(route, "hosts", NULL) != NULL ||
        site_output_member(route, "order", NULL) != NULL ||
        site_output_member(route, "paths", NULL) == NULL)
        return;
    report_warning(out->r, place,
                   "has no hosts, so the site %s takes its requests for that host: set hosts, or "
                   "move the route into the site",
                   host);
}

static bool names_host(json_t *hosts, struct str host)
{
    json_each (item, hosts) {
        const struct str name = json_text_str(item);
        const bool is_wildcard = str_starts(name, STR("*")) && host.len >= name.len;
        if (is_wildcard ? str_eq_nocase(str_skip(host, host.len - name.len + 1), str_skip(name, 1))
                        : str_eq_nocase(host, name))
            return true;
    }
    return false;
}

static void check_plain(const struct site_output *out, json_t *route, struct str ns,
                        const char *place)
{
    json_t *plain = json_object_getn(out->plain_hosts, ns.p, ns.len);
    json_t *hosts = site_output_member(route, "hosts", NULL);
    const struct str shadowed = json_text_str(json_object_getn(out->catch_alls, ns.p, ns.len));
    if (site_output_member(route, "redirectHttps", NULL) != NULL ||
        (site_output_member(route, "listeners", NULL) != NULL &&
         !json_is_true(site_output_member(route, "defaultPorts", NULL))))
        return;
    json_each_member (host, value, plain) {
        const bool is_by_site = json_is_true(value);
        if (hosts != NULL ? !names_host(hosts, str_of(host)) : !is_by_site && shadowed.len > 0)
            continue;
        report_warning(out->r, place,
                       "serves %s over plain HTTP too%s: set redirectHttps to true or false", host,
                       is_by_site ? ", because a site does" : " if this file is applied");
        return;
    }
}

void site_checks_routes(const struct site_output *out)
{
    json_t *routes = site_output_member(out->file, "routes", NULL);
    for (size_t i = 0; i < json_array_size(routes); i++) {
        char place[TEXT_SIZE];
        json_t *route = json_array_get(routes, i);
        const struct str ns = namespace_of(site_output_member(route, "namespace", NULL));
        (void)snprintf(place, sizeof(place), "routes[%zu]", i);
        check_plain(out, route, ns, place);
        check_shadowed(out, route, ns, place);
    }
}
