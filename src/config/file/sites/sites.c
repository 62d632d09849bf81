/* This file expands what a site's addresses imply: their domains, listeners and the server's TLS.
 * Sites with one host and different ports share the domain. */
#include "config/file/sites/sites.h"

#include <stdio.h>
#include <stdlib.h>

#include "config/file/sites/site_address.h"
#include "config/file/sites/site_checks.h"
#include "config/file/sites/site_groups.h"
#include "config/file/sites/site_identity.h"
#include "config/file/sites/site_key.h"
#include "config/file/sites/site_modules.h"
#include "config/file/sites/site_shapes.h"
#include "config/model/fields/scalar.h"
#include "config/model/routes/site_wildcard.h"
#include "config/routing/host_pattern.h"
#include "core/base/container.h"
#include "core/base/hmap.h"
#include "core/base/mem.h"
#include "core/codec/ip_address.h"
#include "core/codec/json/json_access.h"
#include "core/codec/x509/local_ca.h"

enum { HTTPS_PORT = 443 };

struct host {
    struct hmap_node node;
    char name[SITE_ADDRESS_HOST_SIZE];
    struct site_output_entry domain;
    char *https_place;  /* of its first HTTPS site; NULL: it has none */
    bool is_redirected; /* it has an HTTPS site on the ports of "proxy" */
    bool serves_http;   /* one of its routes is meant for plain HTTP */
};

struct expansion {
    struct site_output out;
    struct hmap by_name;
    struct {
        VEC_OF(struct host *);
    } hosts;
    json_t *claims;    /* "HOST PORT" -> the key of its site */
    json_t *addresses; /* as in struct sites */
    struct site_listeners listeners;
    sites_substitute_fn substitute;
    char *shared_place; /* of a site with a shared address in "default"; or NULL */
};

static struct host *add_host(struct expansion *x, const char *name, const struct site_block *b)
{
    char domain[SITE_ADDRESS_NAME_SIZE];
    struct host *h = mem_alloc(sizeof(*h));
    memcpy(h->name, name, strlen(name) + 1);
    site_address_name(name, 0, domain);
    h->domain =
        site_output_add(&x->out, "domains", domain, site_block_find(b, "namespace"), b->place);
    site_output_set(&h->domain, "patterns", json_pack("[s]", name), b->place);
    hmap_add(&x->by_name, &h->node, str_of(h->name));
    vec_push(&x->hosts, h);
    return h;
}

static struct host *find_host(const struct expansion *x, const char *name)
{
    struct hmap_node *known = hmap_get(&x->by_name, str_of(name));
    return known != NULL ? container_of(known, struct host, node) : NULL;
}

/* A field of domains must apply to one of the addresses, and mTLS to all. */
static void check_domain_field(struct report *r, const struct site_key *k,
                               const struct site_block_setting *s)
{
    const bool is_priority = str_eq(s->name, STR("priority"));
    const bool orders = str_starts(s->name, STR("dns01")) ||
                        (str_eq(s->name, STR("acme")) && !json_is_false(s->value));
    size_t secure = 0;
    size_t named = 0;
    for (size_t i = 0; i < k->n; i++) {
        secure += k->v[i].is_https;
        named += !site_address_is_any(&k->v[i]) && (is_priority || k->v[i].is_https);
    }
    if (!is_priority && secure < (str_starts(s->name, STR("client")) ? k->n : 1)) {
        report_value(r, s->place, "needs HTTPS: %s",
                     k->n == 1 && !site_address_is_any(&k->v[0])
                         ? "remove http:// from the site"
                         : "start each address with https://");
    } else if ((is_priority || orders) && named == 0) {
        report_problem(r, s->place, "has no effect in a site for any host: name the hosts");
    }
}

static struct host *add_domain(struct expansion *x, const struct site_address *a,
                               const struct site_block *b)
{
    struct host *h = find_host(x, a->host);
    if (h == NULL)
        h = add_host(x, a->host, b);
    const struct site_block_setting *ns = site_block_find(b, "namespace");
    if (!str_eq(json_text_str(ns != NULL ? ns->value : NULL),
                json_text_member(h->domain.fields, "namespace")))
        report_problem(x->out.r, b->place, "all sites of %s need the same namespace", a->host);
    for (size_t i = 0; i < b->n; i++) {
        const struct site_block_setting *s = &b->v[i];
        const json_t *before = json_object_get(h->domain.fields, s->key);
        if (s->owner != SITE_BLOCK_DOMAIN || (!a->is_https && !str_eq(s->name, STR("priority"))))
            continue;
        if (before != NULL && !json_equal(before, s->value))
            report_problem(x->out.r, s->place, "differs from another site of %s", a->host);
        else
            site_output_copy(&h->domain, s);
    }
    if (a->is_https && h->https_place == NULL)
        h->https_place = mem_strdup(b->place);
    return h;
}

static bool domain_has(const struct host *h, const char *field)
{
    return site_output_member(h->domain.fields, field, NULL) != NULL;
}

static json_t *setting_of(const struct site_output *out, const char *section, const char *name)
{
    return site_output_member(site_output_member(out->file, section, NULL), name, NULL);
}

/* No public CA issues a private name, but the file's own ACME server may. */
static bool use_local_ca(struct expansion *x, const struct host *h)
{
    if (!local_ca_is_private(str_of(h->name)) || domain_has(h, "dns01") ||
        json_is_string(setting_of(&x->out, "acme", "directory")))
        return false;
    site_output_set(&h->domain, "tags", json_pack("[s]", LOCAL_CA_TAG), h->https_place);
    if (json_is_true(setting_of(&x->out, "cluster", "enabled"))) {
        report_warning(x->out.r, h->https_place,
                       "each node has its own CA for %s: trust all of them, or set acme.directory, "
                       "or certFile and keyFile",
                       h->name);
    }
    return true;
}

static bool is_below_wildcard(const struct expansion *x, const struct host *h)
{
    char name[SITE_ADDRESS_HOST_SIZE];
    const struct host *above =
        site_wildcard_above(str_of(h->name), name, sizeof(name)) ? find_host(x, name) : NULL;
    return above != NULL && above->https_place != NULL &&
           str_eq(json_text_member(above->domain.fields, "namespace"),
                  json_text_member(h->domain.fields, "namespace"));
}

/* Adds the defaults of a domain, once all of its sites are known. */
static void complete_domain(struct expansion *x, const struct host *h)
{
    struct ip_address address;
    const struct str name = str_of(h->name);
    const bool is_wildcard = str_starts(name, STR("*"));
    /* Between domains only the priority decides, so the more specific host needs the higher one. */
    if (is_wildcard && !domain_has(h, "priority")) {
        json_put_int(h->domain.fields, "priority", (json_int_t)name.len - SITE_ADDRESS_HOST_SIZE);
    }
    if (h->https_place == NULL || local_ca_covers(name) || domain_has(h, "acme") ||
        domain_has(h, "cert") || domain_has(h, "certFile") || use_local_ca(x, h))
        return;
    if (!str_contains(name, STR(".")) || ip_address_parse(name, &address)) {
        report_problem(x->out.r, h->https_place,
                       "ACME supports only public host names: set certFile and keyFile, or start "
                       "the site with http://");
    } else if (is_wildcard && !domain_has(h, "dns01")) {
        report_value(x->out.r, h->https_place,
                     "a wildcard needs a DNS provider for ACME: set dns01, or certFile and "
                     "keyFile, or start the site with http://");
    }
    site_output_set(&h->domain, "acme", json_true(), h->https_place);
    if (!domain_has(h, "dns01") && is_below_wildcard(x, h)) {
        site_output_set(&h->domain, "tags", json_pack("[s]", SITE_WILDCARD_TAG), h->https_place);
    }
}

/* Routes do not tell the schemes apart, so a host and port can be only one site. */
static bool claim_address(struct expansion *x, const struct site_address *a, const char *key,
                          const char *place)
{
    char address[SITE_ADDRESS_HOST_SIZE + sizeof(" 65535")];
    const char *any = a->is_https ? "https://" : "http://";
    (void)snprintf(address, sizeof(address), "%s %u", site_address_is_any(a) ? any : a->host,
                   (unsigned)site_listeners_own_port(&x->out, a));
    const struct str other = json_text_member(x->claims, address);
    if (other.len == 0) {
        json_put(x->claims, address, json_string(key));
    } else if (str_eq(other, str_of(key))) {
        report_problem(x->out.r, place,
                       "has an address twice; for both schemes, keep the one with HTTPS and set "
                       "redirectHttps: false");
    } else {
        report_problem(x->out.r, place, "is the same site as %s: keep one of them", other.p);
    }
    return other.len == 0;
}

static bool pattern_matches(struct str text, const char *host)
{
    struct host_pattern *pattern = NULL;
    struct err e = {0};
    if (host_pattern_create(text, &pattern, &e) != ERR_OK)
        return false;
    const bool matches = host_pattern_match(pattern, str_of(host));
    host_pattern_destroy(pattern);
    return matches;
}

/* Returns true unless the file has its own proxy.redirect_https, without that host. */
static bool wants_redirect(const struct site_output *out, const char *host)
{
    const json_t *given = site_output_proxy_key(out, "redirect_https");
    struct str text = json_text_str(given);
    struct str item = {0};
    bool wants = given == NULL;
    for (size_t i = 0; !wants && i < json_array_size(given); i++)
        wants = pattern_matches(json_text_str(json_array_get(given, i)), host);
    while (!wants && str_next_item(&text, &item))
        wants = pattern_matches(item, host);
    return wants;
}

static void add_address(struct expansion *x, const struct site_address *a,
                        const struct site_block *b, struct site_groups *groups)
{
    char listener[SITE_LISTENERS_NAME_SIZE];
    const uint16_t port = site_listeners_own_port(&x->out, a);
    struct host *h = site_address_is_any(a) ? NULL : add_domain(x, a, b);
    const bool redirects =
        h != NULL && a->is_https && port == 0 && wants_redirect(&x->out, a->host);
    if (a->is_https && (h != NULL || port == 0))
        site_output_need(&x->out, "tls", json_pack("{s:i}", "port", HTTPS_PORT));
    site_listeners_add(&x->listeners, a, b, listener);
    site_groups_add(groups, a, listener, redirects);
    json_push(x->addresses, json_pack("{s:s, s:b, s:i}", "host", a->host, "tls", (int)a->is_https,
                                      "port", (int)port));
    if (redirects)
        h->is_redirected = true;
}

static bool is_default(const json_t *ns)
{
    return ns == NULL || str_eq(json_text_str(ns), STR("default"));
}

/* A domain ends the fallback to "default", which a site with a shared address needs. */
static void keep_other_hosts(struct expansion *x)
{
    bool has_domain = false;
    for (size_t i = 0; x->shared_place != NULL && i < x->hosts.n; i++)
        has_domain |= is_default(json_object_get(x->hosts.v[i]->domain.fields, "namespace"));
    if (!has_domain)
        return;
    const struct site_output_entry e =
        site_output_add(&x->out, "domains", "_any", NULL, x->shared_place);
    site_output_set(&e, "patterns", json_pack("[s]", "*"), x->shared_place);
    site_output_set(&e, "priority", json_integer(-SITE_ADDRESS_HOST_SIZE), x->shared_place);
}

static void expand_site(struct expansion *x, const struct site_key *k, json_t *value,
                        const char *place)
{
    struct site_block block;
    struct site_groups groups = {0};
    char name[SITE_ADDRESS_NAME_SIZE];
    site_block_read(&block, value, place, true, x->out.r);
    for (size_t i = 0; i < block.n; i++) {
        if (block.v[i].owner == SITE_BLOCK_DOMAIN)
            check_domain_field(x->out.r, k, &block.v[i]);
    }
    for (size_t i = 0; i < k->n; i++)
        add_address(x, &k->v[i], &block, &groups);
    if (k->v[0].is_shared && is_default(site_block_value(&block, "namespace")))
        x->shared_place = mem_strdup(place);
    if (site_address_is_any(&k->v[0]))
        site_address_name("any", k->v[0].is_shared ? 0 : site_address_port(&k->v[0]), name);
    else
        site_address_name(k->v[0].host, site_listeners_own_port(&x->out, &k->v[0]), name);
    const struct site_routes_site site = {
        .value = value,
        .block = &block,
        .name = name,
        .has_one_host = k->n == 1 && !site_address_is_any(&k->v[0]),
    };
    const bool has_exception = site_groups_expand(&x->out, &groups, site);
    for (size_t i = 0; i < k->n; i++) {
        struct host *h = find_host(x, k->v[i].host);
        if (h != NULL && (has_exception || !k->v[i].is_https))
            h->serves_http = true;
    }
    site_groups_finish(&groups);
    site_block_finish(&block);
}

static void add_site(struct expansion *x, const char *key, json_t *value, const char *place)
{
    struct site_key k = {0};
    bool is_valid = !site_shapes_report_setting(key, value, place, x->out.r) &&
                    site_key_read(key, place, x->substitute, x->out.r, &k);
    for (size_t i = 0; is_valid && i < k.n; i++)
        is_valid = claim_address(x, &k.v[i], key, place);
    if (is_valid)
        expand_site(x, &k, value, place);
    vec_finish(&k);
}

/* The routes of sites redirect by themselves. The setting adds the other routes and paths of a host.
 * It knows no exceptions, so it must not cover a route that is meant for plain HTTP. */
static void redirect_host(struct expansion *x, const struct host *h)
{
    const struct str name = str_of(h->name);
    bool serves_http = h->serves_http;
    if (!h->is_redirected)
        return;
    for (size_t i = 0; str_starts(name, STR("*")) && !serves_http && i < x->hosts.n; i++) {
        const struct host *other = x->hosts.v[i];
        serves_http = other->serves_http && str_ends(str_of(other->name), str_skip(name, 1));
    }
    if (!serves_http)
        site_output_need_element(&x->out, "redirect_https", json_string(h->name), h->https_place);
    if (serves_http ? site_output_proxy_key(&x->out, "redirect_https") == NULL
                    : x->out.r->is_applied)
        site_checks_note_plain_host(&x->out, h->name,
                                    json_object_get(h->domain.fields, "namespace"), serves_http);
}

static void add_sites(struct expansion *x, json_t *sites)
{
    if (!json_is_object(sites) && !json_is_null(sites)) {
        report_problem(x->out.r, "sites",
                       "expected a map such as \"app.example.com: localhost:3000\", got %s",
                       scalar_type_name(sites));
    }
    json_each_member (key, value, sites) {
        json_t *place = json_sprintf("sites.%s", key);
        add_site(x, key, value, json_string_value(place));
        json_decref(place);
    }
    for (size_t i = 0; i < x->hosts.n; i++) {
        complete_domain(x, x->hosts.v[i]);
        redirect_host(x, x->hosts.v[i]);
    }
    keep_other_hosts(x);
    site_listeners_complete(&x->listeners);
    site_identity_protect(&x->out);
    site_checks_routes(&x->out);
}

struct sites sites_expand(json_t *file, const char *dir, sites_substitute_fn substitute,
                          struct report *r)
{
    json_t *sites = site_output_member(file, "sites", NULL);
    if (sites == NULL)
        return (struct sites){0};
    const size_t problems = r->problems.n;
    struct expansion x = {
        .out = {file, dir, r, .document = json_object(), .origins = json_object(),
                .notes = json_object(), .late_tags = json_array(), .modules = json_object(),
                .named = json_object(), .elements = json_object(), .catch_alls = json_object(),
                .credentials = json_object(), .plain_hosts = json_object()},
        .claims = json_object(),
        .addresses = json_array(),
        .listeners = {&x.out, json_object()},
        .substitute = substitute,
    };
    hmap_init(&x.by_name);
    add_sites(&x, sites);
    for (size_t i = 0; i < x.hosts.n; i++) {
        hmap_remove(&x.by_name, &x.hosts.v[i]->node);
        free(x.hosts.v[i]->https_place);
        free(x.hosts.v[i]);
    }
    hmap_finish(&x.by_name);
    vec_finish(&x.hosts);
    free(x.shared_place);
    json_t *file_tags = site_modules_tags(&x.out);
    json_decref(x.out.modules);
    json_decref(x.out.named);
    json_decref(x.out.elements);
    json_decref(x.out.catch_alls);
    json_decref(x.out.credentials);
    json_decref(x.out.plain_hosts);
    json_decref(x.claims);
    json_decref(x.listeners.ports);
    if (r->problems.n > problems)
        (void)json_object_clear(x.out.document);
    return (struct sites){.document = x.out.document,
                          .origins = x.out.origins,
                          .addresses = x.addresses,
                          .notes = x.out.notes,
                          .late_tags = x.out.late_tags,
                          .file_tags = file_tags};
}

void sites_finish(struct sites *s)
{
    json_decref(s->document);
    json_decref(s->given);
    json_decref(s->origins);
    json_decref(s->lines);
    json_decref(s->notes);
    json_decref(s->late_tags);
    json_decref(s->file_tags);
    json_decref(s->addresses);
    *s = (struct sites){0};
}

void sites_add_late_tags(json_t *file, const struct sites *s)
{
    size_t index = json_array_size(site_output_member(file, "routes", NULL));
    json_each (route, json_object_get(s->document, "routes")) {
        const char *tag = json_string_value(json_array_get(s->late_tags, index++));
        if (tag != NULL)
            site_output_tag(route, tag);
    }
}

/* Values are copied before they change, because YAML aliases share them. A value of the wrong type
 * stays, and its reader reports it. */
static void merge_member(json_t *file, const char *name, json_t *added)
{
    const char *key = name;
    json_t *own = site_output_member(file, name, &key);
    if (own != NULL && !json_is_null(own) && json_typeof(own) != json_typeof(added))
        return;
    json_t *merged = json_copy(own == NULL || json_is_null(own) ? added : own);
    if (json_is_array(own))
        (void)json_array_extend(merged, added);
    for (void *it = json_object_iter(added); it != NULL; it = json_object_iter_next(added, it)) {
        const char *member = json_object_iter_key(it);
        (void)site_output_member(merged, member, &member);
        json_put_shared(merged, member, json_object_iter_value(it));
    }
    json_put(file, key, merged);
}

void sites_merge(json_t *file, const struct sites *s)
{
    const char *name = NULL;
    json_t *added = NULL;
    if (site_output_member(file, "sites", &name) != NULL)
        (void)json_object_del(file, name);
    json_object_foreach(s->document, name, added) merge_member(file, name, added);
}
