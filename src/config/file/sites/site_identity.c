/* A rule in the headers policy cannot do this: it would remove
 * what the route's modules set. A claim reaches the routes of other files, and a drop tag the
 * file's sites in other namespaces. */
#include "config/file/sites/site_identity.h"

#include "config/file/sites/site_checks.h"
#include "config/file/sites/site_fallback.h"
#include "config/model/policies/identity_headers.h"
#include "config/model/services/service_url.h"
#include "core/codec/http/http_head.h"
#include "core/codec/json/json_access.h"

struct job {
    json_t *urls;    /* of the file's services, by "NAMESPACE/NAME" */
    json_t *headers; /* sets of names, by endpoint and by site */
    json_t *routes;  /* of the sites, by "NAMESPACE/NAME" */
};

/* Returns "NAMESPACE/NAME" for a service that the resource names, as a new string. */
static json_t *full_name(json_t *resource, struct str name)
{
    const struct str ns = json_text_str(site_output_member(resource, "namespace", NULL));
    return json_sprintf("%s/%.*s", ns.len > 0 ? ns.p : "default", STR_ARG(name));
}

static void add_services(const struct job *j, const json_t *services)
{
    for (size_t i = 0; i < json_array_size(services); i++) {
        json_t *service = json_array_get(services, i);
        json_t *name = full_name(service, json_text_str(site_output_member(service, "name", NULL)));
        json_put_shared(j->urls, json_string_value(name),
                        site_output_member(service, "urls", NULL));
        json_decref(name);
    }
}

/* owner is the route, or a part of it that names a service. */
static void add_endpoints(const struct job *j, json_t *route, json_t *owner, json_t *endpoints)
{
    const struct str service = json_text_str(site_output_member(owner, "service", NULL));
    if (service.len == 0)
        return;
    json_t *name = full_name(route, service);
    const json_t *urls = json_object_get(j->urls, json_string_value(name));
    json_each (item, urls) {
        char key[SERVICE_URL_ENDPOINT_SIZE];
        (void)service_url_endpoint(json_text_str(item), key);
        (void)json_object_set_new_nocheck(endpoints, key, json_true());
    }
    json_put_bool(endpoints, json_string_value(name), true);
    json_decref(name);
}

/* Returns the set under key, with names (may be NULL) added. */
static json_t *add_to_set(const struct job *j, const char *key, const json_t *names)
{
    if (json_object_get(j->headers, key) == NULL)
        (void)json_object_set_new_nocheck(j->headers, key, json_object());
    json_t *set = json_object_get(j->headers, key);
    json_each (name, names)
        json_put_bool(set, json_string_value(name), true);
    return set;
}

/* Returns the route that has the services of this one. */
static json_t *target_of(const struct job *j, json_t *route)
{
    if (site_fallback_name(route).len == 0)
        return route;
    json_t *name = full_name(route, site_fallback_name(route));
    json_t *target = json_object_get(j->routes, json_string_value(name));
    json_decref(name);
    return target != NULL ? target : route;
}

/* Adds names (may be NULL) to each endpoint of the route. Returns a new set of all that those have. */
static json_t *exchange(const struct job *j, json_t *route, const json_t *names)
{
    json_t *target = target_of(j, route);
    const json_t *backends = site_output_member(target, "backends", NULL);
    json_t *endpoints = json_object();
    json_t *all = json_object();
    add_endpoints(j, route, target, endpoints);
    add_endpoints(j, route, site_output_member(json_object_get(target, "policies"), "split", NULL),
                  endpoints);
    for (size_t i = 0; i < json_array_size(backends); i++)
        add_endpoints(j, route, json_array_get(backends, i), endpoints);
    json_each_member (name, value, endpoints) {
        (void)json_object_update(all, add_to_set(j, name, names));
    }
    /* An application may trust the headers itself, or pass them to any upstream at any time. */
    json_t *site =
        full_name(route, json_text_str(json_array_get(json_object_get(route, "hosts"), 0)));
    json_t *key = json_sprintf("site %s", json_string_value(site));
    json_t *of_site = add_to_set(j, json_string_value(key), names);
    if ((json_object_size(endpoints) == 0 || target != route) &&
        json_array_size(site_output_member(route, "modules", NULL)) > 0)
        (void)json_object_update(all, of_site);
    json_decref(key);
    json_decref(site);
    json_decref(endpoints);
    return all;
}

/* The upstream's own login may need Authorization and Cookie. */
static void add_tag(json_t *route, const char *kind, struct str name)
{
    json_t *tag = json_sprintf("%s%.*s", kind, STR_ARG(name));
    if (!str_has_item(STR("Authorization, Cookie"), name) &&
        json_string_length(tag) <= MODEL_NAME_MAX)
        site_output_tag(route, json_string_value(tag));
    json_decref(tag);
}

/* owner is a route or one of its backends. */
static void add_names(json_t *owner, json_t *names)
{
    const struct model_route model = {
        .policies = site_checks_read_policies(site_output_member(owner, "policies", NULL))};
    json_t *own = identity_headers_of((struct guard_settings){.route = &model}, true);
    (void)json_array_extend(names, own);
    json_decref(own);
    json_decref(model.policies);
}

/* Adds the names in the user's own tags. A claim counts for the services of its route, so the
 * fallback route needs it too, even for a header that add_tag() omits. */
static void add_claimed(json_t *route, json_t *target, json_t *names)
{
    const json_t *tags = site_output_member(route, "tags", NULL);
    json_each (item, tags) {
        const char *tag = json_is_string(item) ? json_string_value(item) : "";
        const struct str name = identity_headers_of_tag(tag, IDENTITY_HEADERS_CLAIM);
        if (!http_head_is_token(name))
            continue;
        json_push(names, json_text_string(name));
        if (target != route)
            site_output_tag(target, tag);
    }
}

static void collect(const struct job *j, json_t *route)
{
    const json_t *backends = site_output_member(route, "backends", NULL);
    json_t *names = json_array();
    add_claimed(route, target_of(j, route), names);
    add_names(route, names);
    for (size_t i = 0; i < json_array_size(backends); i++)
        add_names(json_array_get(backends, i), names);
    json_t *trusted = json_array_size(names) > 0 ? exchange(j, route, names) : NULL;
    for (size_t i = 0; json_object_size(trusted) > 0 && i < json_array_size(names); i++) {
        const struct str name = json_text_str(json_array_get(names, i));
        add_tag(route, IDENTITY_HEADERS_CLAIM, name);
        add_tag(target_of(j, route), IDENTITY_HEADERS_CLAIM, name);
    }
    json_decref(trusted);
    json_decref(names);
}

static void protect(const struct job *j, json_t *route)
{
    json_t *tags = site_output_member(route, "tags", NULL);
    const struct model_route model = {
        .policies = site_checks_read_policies(json_object_get(route, "policies"))};
    json_t *names =
        json_text_has_name(tags, STR(IDENTITY_HEADERS_ACCEPT)) ? NULL : exchange(j, route, NULL);
    json_each_member (key, value, names) {
        const struct str name = str_of(key);
        if (!identity_headers_is_dropped((struct guard_settings){.route = &model}, name))
            add_tag(route, IDENTITY_HEADERS_DROP, name);
    }
    json_decref(names);
    json_decref(model.policies);
}

void site_identity_protect(struct site_output *out)
{
    const json_t *routes = json_object_get(out->document, "routes");
    const struct job j = {json_object(), json_object(), json_object()};
    for (size_t i = 0; i < json_array_size(routes); i++) {
        json_t *route = json_array_get(routes, i);
        json_t *name = full_name(route, json_text_member(route, "name"));
        json_put_shared(j.routes, json_string_value(name), route);
        json_decref(name);
    }
    add_services(&j, site_output_member(out->file, "services", NULL));
    add_services(&j, json_object_get(out->document, "services"));
    for (size_t i = 0; i < json_array_size(routes); i++)
        collect(&j, json_array_get(routes, i));
    for (size_t i = 0; json_object_size(j.headers) > 0 && i < json_array_size(routes); i++)
        protect(&j, json_array_get(routes, i));
    json_decref(j.headers);
    json_decref(j.routes);
    json_decref(j.urls);
}
