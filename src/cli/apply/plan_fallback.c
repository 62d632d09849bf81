#include "cli/apply/plan_fallback.h"

#include "cli/term/diag.h"
#include "codec/json/json.h"
#include "codec/url.h"

enum { PATH_SIZE = 2048 };

/* Returns the first three resources of a kind as a new list, or NULL. */
static json_t *first_of(struct client *c, const char *kind, struct str ns)
{
    struct client_response response = {0};
    struct buf path;
    buf_init(&path, PATH_SIZE);
    const bool fits =
        buf_addf(&path, "/api/v1/%s?limit=3%s", kind, ns.len > 0 ? "&namespace=" : "") &&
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
    json_t *list = first_of(c, kind, ns);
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

bool plan_fallback_check(struct client *c, const json_t *body)
{
    const struct str own =
        json_text_member(json_array_get(json_object_get(body, "domains"), 0), "namespace");
    json_t *namespaces = first_of(c, "namespace", STR(""));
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
    return !is_lost;
}
