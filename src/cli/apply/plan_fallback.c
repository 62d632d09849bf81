#include "cli/apply/plan_fallback.h"

#include "cli/term/diag.h"
#include "codec/json/json.h"
#include "codec/url.h"

enum { PATH_SIZE = 2048, FEW = 3, PAGE = 1000 };

/* Returns resources of a kind as a new list, or NULL. */
static json_t *page_of(struct client *c, const char *kind, struct str ns, size_t offset, int limit)
{
    struct client_response response = {0};
    struct buf path;
    buf_init(&path, PATH_SIZE);
    const bool fits = buf_addf(&path, "/api/v1/%s?offset=%zu&limit=%d%s", kind, offset, limit,
                               ns.len > 0 ? "&namespace=" : "") &&
                      url_encode(&path, ns);
    const struct client_request get = {.method = "GET", .path = buf_cstr(&path)};
    const bool ok = fits && client_send(c, &get, &response) == EXIT_STATUS_OK;
    json_t *list = ok ? json_incref(json_object_get(response.json, "data")) : NULL;
    client_response_finish(&response);
    buf_finish(&path);
    return list;
}

static bool has_any(struct client *c, const char *kind, struct str ns)
{
    json_t *list = page_of(c, kind, ns, 0, 1);
    const bool found = json_array_size(list) > 0;
    json_decref(list);
    return found;
}

/* Returns the namespace beside default, if there is exactly one. */
static struct str only_other(const json_t *namespaces)
{
    struct str found = {0};
    for (size_t i = 0; i < json_array_size(namespaces); i++) {
        const struct str name = json_text_member(json_array_get(namespaces, i), "name");
        if (str_eq(name, STR("default")))
            continue;
        if (found.len > 0)
            return STR("");
        found = name;
    }
    return found;
}

/* Reports an error and returns true if a domain of the body has a pattern of stored. */
static bool competes_with(const json_t *body, const json_t *stored)
{
    const json_t *domains = json_object_get(body, "domains");
    const struct str owner = json_text_member(stored, "namespace");
    for (size_t i = 0; i < json_array_size(domains); i++) {
        const json_t *domain = json_array_get(domains, i);
        const struct str ns = json_text_member(domain, "namespace");
        const struct str host =
            json_text_str(json_array_get(json_object_get(domain, "patterns"), 0));
        if (ns.len == 0 || str_eq(ns, owner) ||
            !json_text_has_name(json_object_get(stored, "patterns"), host))
            continue;
        diag_error("namespace %s serves %s, and two namespaces cannot share a host", owner.p,
                   host.p);
        diag_hint("nothing was changed; name the wrangler file in the site of that host, or use "
                  "another --host");
        return true;
    }
    return false;
}

static bool takes_host(struct client *c, const json_t *body)
{
    bool takes = false;
    for (size_t offset = 0, n = PAGE; n > 0 && !takes; offset += n) {
        json_t *page = page_of(c, "domain", STR("*"), offset, PAGE);
        n = json_array_size(page);
        for (size_t i = 0; i < n && !takes; i++)
            takes = competes_with(body, json_array_get(page, i));
        json_decref(page);
    }
    return takes;
}

bool plan_fallback_check(struct client *c, const json_t *body)
{
    const struct str own =
        json_text_member(json_array_get(json_object_get(body, "domains"), 0), "namespace");
    json_t *namespaces = page_of(c, "namespace", STR(""), 0, FEW);
    const bool is_default = has_any(c, "route", STR("default"));
    const struct str ns = is_default ? STR("default") : only_other(namespaces);
    const bool is_lost = is_default ? str_eq(own, ns) && !has_any(c, "domain", ns)
                                    : ns.len > 0 && own.len > 0 && has_any(c, "route", ns) &&
                                          !has_any(c, "domain", STR("*"));
    if (is_lost) {
        diag_error("namespace %s has no domain, and would no longer serve the other hosts", ns.p);
        diag_hint("nothing was changed; first run: dgate domain create any -n %s 'patterns=*' "
                  "priority=-1000",
                  ns.p);
    }
    json_decref(namespaces);
    return !is_lost && !takes_host(c, body);
}
