#include "proxy/request/forward/proxy_identity.h"

#include <stdlib.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/utf8.h"
#include "core/codec/http/forwarded.h"
#include "core/codec/http/front_proxy.h"
#include "proxy/catalog/catalog_identity.h"
#include "proxy/policy_api/header_names.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/proxy_backend.h"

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
    return !utf8_is_ascii(value) || str_eq(copy, value) ||
           (str_contains(copy, STR(",")) && str_contains(copy, value));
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

static void drop_copies(const json_t *exposed, const struct catalog_identity_target *to,
                        const struct http_headers *received, struct http_headers *list)
{
    json_t *names = catalog_identity_names(exposed);
    for (void *it = json_object_iter(names); it != NULL; it = json_object_iter_next(names, it)) {
        const struct str name = str_of(json_object_iter_key(it));
        if (!has_name(received, name) || !catalog_identity_is_forgeable(exposed, to, name.p))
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
    const json_t *exposed = catalog_identity_exposed(r->route);
    if (exposed == NULL || r->service == NULL)
        return;
    struct catalog_identity_target to = {.service = r->service,
                                         .service_name = proxy_backend_name(r).p};
    if (r->attempt.url == &r->attempt.module_url)
        to = (struct catalog_identity_target){.url = r->attempt.url->text};
    drop_copies(exposed, &to, received, list);
}

bool proxy_identity_drop_private(struct proxy_request *r)
{
    if (catalog_identity_exposed(r->route) == NULL)
        return true;
    struct arena *a = r->script->arena;
    struct http_head *copy = arena_alloc(a, sizeof(*copy));
    if (copy == NULL ||
        !http_head_copy(a, &(struct http_head){.headers = *r->attempt.private_headers}, copy))
        return false;
    proxy_identity_drop_for_upstream(r, r->script->first_headers, &copy->headers);
    r->attempt.private_headers = &copy->headers;
    return true;
}

void proxy_identity_drop_for_auth(struct proxy_request *r, struct str url)
{
    drop_copies(catalog_identity_exposed(r->route),
                &(struct catalog_identity_target){.url = url, .is_fetch = true},
                &r->down->request->headers, &r->headers);
}

/* Returns true for a header in which the gateway itself describes the client. */
static bool is_own_description(const struct http_header *f, struct str vendor_header)
{
    if (f->id != HTTP_HEADER_OTHER) {
        return f->id == HTTP_HEADER_X_FORWARDED_FOR || f->id == HTTP_HEADER_X_FORWARDED_HOST ||
               f->id == HTTP_HEADER_X_FORWARDED_PROTO || f->id == HTTP_HEADER_X_REAL_IP;
    }
    return forwarded_allowed_sender(f->name) == FORWARDED_GATEWAY ||
           str_eq_nocase(f->name, STR("X-Forwarded-Port")) ||
           str_eq_nocase(f->name, STR("X-Forwarded-Prefix")) ||
           str_eq_nocase(f->name, STR("Client-Cert")) || str_eq_nocase(f->name, vendor_header);
}

void proxy_identity_drop_all(const struct proxy_request *r, struct http_headers *list)
{
    const struct str vendor_header = client_ip_vendor_header(r->proxy, r->down->listener_port);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < list->n; i++) {
        const struct http_header *f = &list->v[i];
        const bool is_of_proxy = f->id == HTTP_HEADER_OTHER &&
                                 front_proxy_classify(f->name) != FRONT_PROXY_NONE &&
                                 is_copy(f, &r->down->request->headers);
        if (!is_of_proxy && !is_own_description(f, vendor_header))
            list->v[kept++] = *f;
    }
    list->n = kept;
}

/* --- fetch() --- */

/* It has its own copies, since a run may outlive its request. */
struct filter {
    struct script_fetch_filter base;
    json_t *exposed;
    struct arena arena;
    struct http_head received;
};

static void filter_apply(struct script_fetch_filter *base, struct str url,
                         struct http_headers *list)
{
    const struct filter *f = container_of(base, struct filter, base);
    drop_copies(f->exposed, &(struct catalog_identity_target){.url = url, .is_fetch = true},
                &f->received.headers, list);
}

static void filter_destroy(struct script_fetch_filter *base)
{
    struct filter *f = container_of(base, struct filter, base);
    json_decref(f->exposed);
    arena_finish(&f->arena);
    free(f);
}

static bool has_any(const struct http_headers *list, json_t *names)
{
    for (void *it = json_object_iter(names); it != NULL; it = json_object_iter_next(names, it)) {
        if (has_name(list, str_of(json_object_iter_key(it))))
            return true;
    }
    return false;
}

static __attribute__((noinline)) bool add_filter(const struct proxy_request *r, json_t *exposed,
                                                 const struct http_headers *received,
                                                 struct script_run *run)
{
    if (!has_any(received, catalog_identity_names(exposed)))
        return true;
    struct filter *f = mem_alloc(sizeof(*f));
    f->base = (struct script_fetch_filter){filter_apply, filter_destroy};
    f->exposed = json_incref(exposed);
    arena_init(&f->arena, r->proxy->options.module_memory);
    const bool ok =
        http_head_copy(&f->arena, &(struct http_head){.headers = *received}, &f->received);
    script_run_set_fetch_filter(run, &f->base);
    return ok;
}

bool proxy_identity_filter_fetches(const struct proxy_request *r,
                                   const struct http_headers *received, struct script_run *run)
{
    json_t *exposed = catalog_identity_exposed(r->route);
    return exposed == NULL || add_filter(r, exposed, received, run);
}
