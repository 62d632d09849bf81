#include "proxy/forward/proxy_identity.h"

#include "base/utf8.h"
#include "catalog/catalog_identity.h"
#include "policy/header_names.h"
#include "proxy/proxy_backend.h"

void proxy_identity_drop(const struct proxy_request *r, struct http_headers *list)
{
    json_t *names = catalog_identity_dropped(r->route);
    if (names == NULL)
        return;
    for (void *it = json_object_iter(names); it != NULL; it = json_object_iter_next(names, it))
        header_names_remove(list, str_of(json_object_iter_key(it)));
}

static bool has_name(const struct http_headers *list, struct str name)
{
    for (uint32_t i = 0; i < list->n; i++) {
        if (header_names_equivalent(list->v[i].name, name))
            return true;
    }
    return false;
}

/* A module's copy joins the values of one name with commas, and may re-encode what is not ASCII. */
static bool may_be_copy(struct str copy, struct str value)
{
    return !utf8_is_ascii(value) ||
           (str_starts(copy, value) && (copy.len == value.len || copy.p[value.len] == ','));
}

static bool is_copy(const struct http_header *f, const struct http_headers *received)
{
    for (uint32_t i = 0; i < received->n; i++) {
        if (header_names_equivalent(received->v[i].name, f->name) &&
            may_be_copy(str_trim(f->value), str_trim(received->v[i].value)))
            return true;
    }
    return false;
}

static void drop_copies(struct catalog_route *route, const struct catalog_identity_target *to,
                        const struct http_headers *received, struct http_headers *list)
{
    json_t *names = catalog_identity_names(route);
    for (void *it = json_object_iter(names); it != NULL; it = json_object_iter_next(names, it)) {
        const struct str name = str_of(json_object_iter_key(it));
        if (!has_name(received, name) || !catalog_identity_is_forgeable(route, to, name.p))
            continue;
        uint32_t kept = 0;
        for (uint32_t i = 0; i < list->n; i++) {
            if (!header_names_equivalent(list->v[i].name, name) || !is_copy(&list->v[i], received))
                list->v[kept++] = list->v[i];
        }
        list->n = kept;
    }
}

void proxy_identity_drop_for_upstream(const struct proxy_request *r,
                                      const struct http_headers *received,
                                      struct http_headers *list)
{
    struct catalog_identity_target to = {0};
    if (catalog_identity_names(r->route) == NULL || r->service == NULL)
        return;
    if (r->attempt.url == &r->attempt.module_url)
        to.url = r->attempt.url->text;
    else
        to.service = proxy_backend_name(r).p;
    drop_copies(r->route, &to, received, list);
}

void proxy_identity_drop_for_fetch(void *request, struct str url, struct http_headers *list)
{
    const struct proxy_request *r = request;
    if (r->script == NULL)
        return;
    drop_copies(r->route, &(struct catalog_identity_target){.url = url, .is_fetch = true},
                r->script->first_headers, list);
}
