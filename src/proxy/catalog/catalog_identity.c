/* The rule stops at the namespace. Otherwise a team could remove any header from the requests of
 * another, by naming the same upstream. */
#include "proxy/catalog/catalog_identity.h"

#include "config/model/policies/identity_headers.h"
#include "config/model/policies/policies.h"
#include "config/model/routes/backends.h"
#include "config/model/services/service_url.h"
#include "core/codec/json/json_access.h"
#include "proxy/catalog/catalog_backends.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/catalog/catalog_service.h"

void catalog_identity_finish(struct catalog_identity *x)
{
    json_decref(x->by_name);
    json_decref(x->by_service);
    json_decref(x->by_endpoint);
}

struct listing {
    const char *ns;
    json_t *services;
    json_t *value;
};

static void add_service(void *user, enum model_kind kind, const char *name, const char *path)
{
    const struct listing *l = user;
    (void)path;
    if (kind == MODEL_SERVICE)
        json_put_shared(l->services, backends_short_name(l->ns, str_of(name)).p, l->value);
}

/* Returns a new object that has value for each service of the route, such as a mirror. */
static json_t *services_of(struct guard_settings s, json_t *value)
{
    struct listing l = {s.route->ns, json_object(), value};
    backends_each_service(s.route, add_service, &l);
    policies_each_reference(s.route->policies, add_service, &l);
    policies_each_reference(s.ns != NULL ? s.ns->policies : NULL, add_service, &l);
    return l.services;
}

/* Sets each header that a tag of that kind names. *names is created for the first one. */
static void add_tagged(json_t **names, const struct model_route *route, const char *kind)
{
    for (size_t i = 0; i < route->tags.n; i++) {
        const struct str name = identity_headers_of_tag(route->tags.v[i], kind);
        if (name.len > 0 && *names == NULL)
            *names = json_object();
        if (name.len > 0)
            json_put_int(*names, name.p, 1);
    }
}

/* The same for the headers that the settings take from the caller. */
static void add_implied(json_t **names, struct guard_settings s)
{
    json_t *implied = identity_headers_implied(s);
    json_each (name, implied) {
        if (*names == NULL)
            *names = json_object();
        json_put_int(*names, json_string_value(name), 1);
    }
    json_decref(implied);
}

json_t *catalog_identity_claims(const struct model_route *route)
{
    json_t *names = NULL;
    add_tagged(&names, route, IDENTITY_HEADERS_CLAIM);
    if (route->policies != NULL || backends_count(route) > 0)
        add_implied(&names, (struct guard_settings){.route = route});
    json_t *claims =
        names != NULL ? services_of((struct guard_settings){.route = route}, names) : NULL;
    json_decref(names);
    return claims;
}

/* --- counts --- */

static void add_sums(json_t *sums, json_t *counts, int sign)
{
    json_each_member (name, count, counts) {
        const json_int_t sum = json_get_int(sums, name) + sign * json_integer_value(count);
        if (sum > 0)
            json_put_int(sums, name, sum);
        else
            (void)json_object_del(sums, name);
    }
}

static void add_counts(json_t *map, const char *key, json_t *counts, int sign)
{
    if (json_object_get(map, key) == NULL)
        (void)json_object_set_new_nocheck(map, key, json_object());
    json_t *sums = json_object_get(map, key);
    add_sums(sums, counts, sign);
    if (json_object_size(sums) == 0)
        (void)json_object_del(map, key);
}

/* Sets key to an endpoint of the service, which may be NULL. Returns false after the last one. */
static bool endpoint_at(const struct catalog_service *service, size_t i,
                        char key[SERVICE_URL_ENDPOINT_SIZE])
{
    if (service == NULL)
        return false;
    const struct model_strings *urls = &service->model->urls;
    const struct model_strings *backups = &service->model->upstream.backup_urls;
    if (i >= urls->n + backups->n)
        return false;
    (void)service_url_endpoint(str_of(i < urls->n ? urls->v[i] : backups->v[i - urls->n]), key);
    return true;
}

static const struct catalog_service *find_service(const struct catalog_identity *x,
                                                  const char *name)
{
    return catalog_backends_resolve(x->catalog, x->ns, name).service;
}

static void count_endpoints(struct catalog_identity *x, const char *name, json_t *counts, int sign)
{
    const struct catalog_service *service = counts != NULL ? find_service(x, name) : NULL;
    char key[SERVICE_URL_ENDPOINT_SIZE];
    for (size_t i = 0; endpoint_at(service, i, key); i++)
        add_counts(x->by_endpoint, key, counts, sign);
    x->version++;
}

void catalog_identity_count_claims(struct catalog_identity *x, json_t *claims, int sign)
{
    if (claims != NULL && x->by_service == NULL) {
        x->by_name = json_object();
        x->by_service = json_object();
        x->by_endpoint = json_object();
    }
    json_each_member (service, counts, claims) {
        add_sums(x->by_name, counts, sign);
        add_counts(x->by_service, service, counts, sign);
        count_endpoints(x, service, counts, sign);
    }
}

void catalog_identity_count_service(struct catalog_identity *x, const char *name, int sign)
{
    if (json_object_size(x->by_service) > 0)
        count_endpoints(x, name, json_object_get(x->by_service, name), sign);
}

/* --- the headers of one route --- */

static void add_trusted(const struct catalog_identity *x, const char *name, json_t *names)
{
    char key[SERVICE_URL_ENDPOINT_SIZE];
    const struct catalog_service *service = find_service(x, name);
    (void)json_object_update(names, json_object_get(x->by_service, name));
    for (size_t i = 0; endpoint_at(service, i, key); i++)
        (void)json_object_update(names, json_object_get(x->by_endpoint, key));
}

/* The other routes of the namespace may have the same upstream. */
static bool replaces_namespace(struct guard_settings s)
{
    return s.ns != NULL && json_object_size(s.ns->policies) > 0 &&
           json_object_size(s.route->policies) > 0;
}

/* Returns a new object. It omits what the route's own policies replace, since they may read it first. */
static json_t *trusted_by_upstreams(const struct catalog_identity *x, struct guard_settings s)
{
    static const struct model_route plain;
    const char *name = NULL;
    json_t *value = NULL;
    void *next = NULL;
    json_t *names = json_object();
    json_t *services = services_of(s, json_true());
    json_object_foreach(services, name, value)
    {
        add_trusted(x, name, names);
    }
    json_decref(services);
    add_tagged(&names, s.route, IDENTITY_HEADERS_CLAIM);
    if (replaces_namespace(s))
        add_implied(&names, (struct guard_settings){&plain, s.ns});
    json_object_foreach_safe(names, next, name, value)
    {
        if (identity_headers_is_dropped(s, str_of(name)))
            (void)json_object_del(names, name);
    }
    return names;
}

static __attribute__((noinline)) void update(struct catalog_route *r)
{
    const struct catalog_identity *x = r->identity.of_namespace;
    json_t *names = NULL;
    if ((json_object_size(x->by_service) > 0 || identity_headers_has_claim(r->model) ||
         replaces_namespace((struct guard_settings){r->model, r->ns})) &&
        !model_strings_has(&r->model->tags, IDENTITY_HEADERS_ACCEPT))
        names = trusted_by_upstreams(x, (struct guard_settings){r->model, r->ns});
    add_tagged(&names, r->model, IDENTITY_HEADERS_DROP);
    json_decref(r->identity.dropped);
    r->identity.dropped = json_object_size(names) > 0 ? json_incref(names) : NULL;
    json_decref(r->identity.exposed);
    r->identity.exposed = NULL;
    r->identity.version = x->version;
    json_decref(names);
}

json_t *catalog_identity_dropped(struct catalog_route *r)
{
    const struct catalog_identity *x = r->identity.of_namespace;
    if (x != NULL && x->version != r->identity.version)
        update(r);
    return r->identity.dropped;
}

/* --- upstreams that modules choose --- */

/* A name is true unless the headers policy removes it, which does not apply to fetch(). The maps
 * are shared, so they stay current. */
static __attribute__((noinline)) json_t *find_exposed(const struct catalog_route *r)
{
    const struct catalog_identity *x = r->identity.of_namespace;
    const struct guard_settings s = {r->model, r->ns};
    if (json_object_size(x->by_name) == 0 ||
        model_strings_has(&r->model->tags, IDENTITY_HEADERS_ACCEPT))
        return json_null();
    json_t *names = json_object();
    json_t *replaced = identity_headers_of(s, false);
    for (void *it = json_object_iter(x->by_name); it != NULL;
         it = json_object_iter_next(x->by_name, it)) {
        const struct str name = str_of(json_object_iter_key(it));
        if (!json_text_has_name(r->identity.dropped, name) && !json_text_has_name(replaced, name))
            json_put_shared(names, name.p, json_boolean(!identity_headers_is_dropped(s, name)));
    }
    json_decref(replaced);
    return json_pack("{sosOsO}", "names", names, "services", x->by_service, "endpoints",
                     x->by_endpoint);
}

json_t *catalog_identity_exposed(struct catalog_route *r)
{
    const struct catalog_identity *x = r->identity.of_namespace;
    if (x != NULL && x->by_name == NULL)
        return NULL;
    (void)catalog_identity_dropped(r);
    if (r->identity.exposed == NULL && x != NULL)
        r->identity.exposed = find_exposed(r);
    return json_is_object(r->identity.exposed) ? r->identity.exposed : NULL;
}

json_t *catalog_identity_names(const json_t *exposed)
{
    return json_object_get(exposed, "names");
}

/* The client may choose the rest of the URL, and make it unparsable. */
static struct str origin_of(struct str url)
{
    return str_slice(url, 0, str_index(url, '/', str_index(url, ':', 0) + strlen("://")));
}

static bool trusts(const json_t *map, const char *key, const char *name)
{
    return json_object_get(json_object_get(map, key), name) != NULL;
}

bool catalog_identity_is_forgeable(const json_t *exposed, const struct catalog_identity_target *to,
                                   const char *name)
{
    const json_t *endpoints = json_object_get(exposed, "endpoints");
    char key[SERVICE_URL_ENDPOINT_SIZE];
    if (!to->is_fetch && json_is_false(json_object_get(catalog_identity_names(exposed), name)))
        return false;
    if (to->service == NULL) {
        (void)service_url_endpoint(origin_of(to->url), key);
        return trusts(endpoints, key, name);
    }
    for (size_t i = 0; endpoint_at(to->service, i, key); i++) {
        if (trusts(endpoints, key, name))
            return true;
    }
    return trusts(json_object_get(exposed, "services"), to->service_name, name);
}
