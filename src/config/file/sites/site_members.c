#include "config/file/sites/site_members.h"

#include <stdio.h>

#include "config/file/sites/site_address.h"
#include "config/model/fields/fields.h"
#include "config/model/policies/restrictions.h"
#include "core/codec/json/json_access.h"

enum { HASH_DIGITS = 8 };

bool site_members_is_guarded(const json_t *route)
{
    const json_t *guards = fields_member(route, "guards");
    return json_is_true(guards) || json_array_size(guards) > 0;
}

bool site_members_is_exception(const json_t *route)
{
    json_t *policies = fields_member(route, "policies");
    if (json_is_false(fields_member(policies, "auth")) ||
        json_is_false(fields_member(policies, "access")))
        return true;
    return !site_members_is_guarded(route) &&
           (json_is_false(fields_member(policies, "respond")) ||
            json_text_has_name(fields_member(route, "tags"), STR(RESTRICTIONS_NO_GUARD_TAG)) ||
            json_text_has_name(fields_member(route, "tags"), STR("accept:path_bypass")));
}

/* The hash covers conditions as the file spelled them, so any hash matches. */
static bool is_generated(struct str name, const char *site, struct str pattern)
{
    char made[SITE_ADDRESS_NAME_SIZE];
    site_address_path_name(site, pattern, STR(""), made);
    if (str_eq(name, str_of(made)))
        return true;
    site_address_path_name(site, pattern, STR("any"), made);
    const size_t stem = strlen(made) - HASH_DIGITS;
    return name.len == strlen(made) && memcmp(name.p, made, stem) == 0 &&
           strspn(name.p + stem, "0123456789abcdef") >= HASH_DIGITS;
}

struct str site_members_site_of(const json_t *route)
{
    const struct str name = json_text_member(route, "name");
    const json_t *paths = json_object_get(route, "paths");
    if (json_array_size(paths) != 1 || name.len > MODEL_NAME_MAX)
        return STR("");
    for (size_t n = 1; n <= name.len; n++) {
        char site[SITE_ADDRESS_NAME_SIZE];
        if (n < name.len && name.p[n] != '_' && name.p[n] != '-')
            continue;
        (void)snprintf(site, sizeof(site), "%.*s", (int)n, name.p);
        if (is_generated(name, site, json_text_str(json_array_get(paths, 0))))
            return str_slice(name, 0, n);
    }
    return STR("");
}

const char *site_members_tag_of(const json_t *route)
{
    const json_t *tags = fields_member(route, "tags");
    for (size_t i = json_array_size(tags); i-- > 0;) {
        const struct str tag = json_text_str(json_array_get(tags, i));
        if (str_starts(tag, STR(SITE_MEMBERS_TAG)))
            return tag.p;
    }
    return NULL;
}

static void add_key(json_t *keys, const char *ns, struct str host, const char *type,
                    struct str name)
{
    json_push(keys, json_sprintf("%s\n%.*s\n%s %.*s", ns, STR_ARG(host), type, STR_ARG(name)));
}

json_t *site_members_keys(const json_t *route, const char *ns, const char *tag, bool with_addresses)
{
    const json_t *hosts = fields_member(route, "hosts");
    const struct str site = site_members_site_of(route);
    const json_t *listener = json_array_get(fields_member(route, "listeners"), 0);
    json_t *keys = json_array();
    for (size_t i = 0; i == 0 || i < json_array_size(hosts); i++) {
        const struct str host = json_text_str(json_array_get(hosts, i));
        if (with_addresses && (host.len > 0 || listener != NULL)) /* a shared host is no address */
            add_key(keys, ns, host, "listener", json_text_str(listener));
        if (site.len > 0)
            add_key(keys, ns, host, "name", site);
    }
    if (tag != NULL)
        add_key(keys, ns, STR(""), "tag", str_of(tag));
    if (site.len > 0) /* a site with its own name may change all of its addresses */
        add_key(keys, ns, STR(""), "route", json_text_member(route, "name"));
    return keys;
}

void site_members_tag(struct site_output *out, size_t first, const char *name, const char *address,
                      bool is_late)
{
    char tag[SITE_ADDRESS_NAME_SIZE];
    const json_t *routes = json_object_get(out->document, "routes");
    json_t *full = strcmp(name, address) == 0 ? json_sprintf(SITE_MEMBERS_TAG "%s", address)
                                              : json_sprintf(SITE_MEMBERS_TAG "%s-%08x", address,
                                                             (unsigned)str_hash(str_of(name)));
    site_address_name(json_string_value(full), 0, tag);
    const size_t own = json_array_size(site_output_member(out->file, "routes", NULL));
    for (size_t i = first; i < json_array_size(routes); i++) {
        if (!is_late) {
            site_output_tag(json_array_get(routes, i), tag);
            continue;
        }
        while (json_array_size(out->late_tags) < own + i)
            json_push(out->late_tags, json_null());
        json_push(out->late_tags, json_string(tag));
    }
    json_decref(full);
}
