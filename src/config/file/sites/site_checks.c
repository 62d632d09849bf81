#include "config/file/sites/site_checks.h"

#include <stdio.h>

#include "config/model/policies/policies.h"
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
