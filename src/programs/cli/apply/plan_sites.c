#include "programs/cli/apply/plan_sites.h"

#include <stdio.h>

#include "config/file/sites/site_address.h"
#include "config/file/sites/site_members.h"
#include "config/model/fields/fields.h"
#include "config/model/site_credentials.h"
#include "config/routing/path_pattern.h"
#include "config/routing/path_sets.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/term/diag.h"

enum { KEY_SIZE = 1024, PAGE = 1000, SHOWN_MAX = 20, HTTP_OK = 200, HTTP_NOT_FOUND = 404 };

struct job {
    struct plan_sites *p;
    json_t *routes;      /* by name_key(): those of the files */
    json_t *collections; /* likewise, and those to delete */
    json_t *sites;       /* by site_members_keys() of the files' sites: the site's tag */
    json_t *namespaces;  /* of those sites; a set */
    json_t *stored;      /* the routes of one namespace that may belong to them */
    json_t *replaced;    /* by the tags of its replaced sites: the tag of the site that follows */
    json_t *untagged;    /* by the tags of the files' sites: true if it is stored without tags */
    json_t *losses;      /* what those would lose without the option for it; a list of texts */
};

static const char *namespace_of(const struct plan_sites *p, json_t *route)
{
    const struct str ns = json_text_str(fields_member(route, "namespace"));
    return ns.len > 0 ? ns.p : p->ns != NULL ? p->ns : "default";
}

static struct str first_of(json_t *route, const char *list)
{
    return json_text_str(json_array_get(fields_member(route, list), 0));
}

static struct str address_of(json_t *route)
{
    return first_of(route, first_of(route, "hosts").len > 0 ? "hosts" : "listeners");
}

static const char *name_key(const struct plan_sites *p, json_t *route, char out[KEY_SIZE])
{
    (void)snprintf(out, KEY_SIZE, "%s/%.*s", namespace_of(p, route),
                   STR_ARG(json_text_str(fields_member(route, "name"))));
    return out;
}

static const char *tag_key(const struct plan_sites *p, json_t *route, char out[KEY_SIZE])
{
    (void)snprintf(out, KEY_SIZE, "%s/%s", namespace_of(p, route), site_members_tag_of(route));
    return out;
}

/* --- finding the stored sites --- */

static json_t *keys_of(const struct job *j, json_t *route, bool with_addresses)
{
    return site_members_keys(route, namespace_of(j->p, route), site_members_tag_of(route),
                             with_addresses);
}

/* Returns the tag of the files' site that the route belongs to, or NULL. */
static const char *find_site(const struct job *j, json_t *route, bool with_addresses)
{
    json_t *keys = keys_of(j, route, with_addresses);
    const char *found = NULL;
    for (size_t i = 0; i < json_array_size(keys) && found == NULL; i++)
        found = json_get_string(j->sites, json_string_value(json_array_get(keys, i)));
    json_decref(keys);
    return found;
}

static void note_site(const struct job *j, json_t *route)
{
    json_t *keys = keys_of(j, route, true);
    json_each (item, keys)
        json_put_string(j->sites, json_string_value(item), site_members_tag_of(route));
    json_put_bool(j->namespaces, namespace_of(j->p, route), true);
    json_decref(keys);
}

static void read_input(const struct job *j)
{
    char key[KEY_SIZE];
    size_t i = 0;
    json_t *each = NULL;
    json_array_foreach(json_object_get(j->p->body, "routes"), i, each)
    {
        json_put_shared(j->routes, name_key(j->p, each, key), each);
        (void)snprintf(key, sizeof(key), "routes[%zu].paths", i); /* only a site has its origin */
        if (json_object_get(j->p->origins, key) == NULL || site_members_tag_of(each) == NULL)
            continue;
        note_site(j, each);
        if (site_members_is_guarded(each))
            json_put_shared(j->p->new_guards, name_key(j->p, each, key), each);
    }
    json_array_foreach(json_object_get(j->p->body, "collections"), i, each)
    {
        json_put_shared(j->collections, name_key(j->p, each, key), each);
    }
}

/* Sets *n to the number of routes in the page. The namespace may not exist yet. */
static enum exit_status read_page(const struct job *j, struct client *c, const char *ns,
                                  size_t offset, size_t *n)
{
    struct client_response response = {0};
    struct buf path;
    buf_init(&path, KEY_SIZE);
    const bool fits =
        buf_addf(&path, "/api/v1/route?limit=%d&offset=%zu&namespace=", PAGE, offset) &&
        url_encode(&path, str_of(ns));
    const struct client_request get = {.method = "GET", .path = buf_cstr(&path)};
    enum exit_status status =
        fits ? client_send(c, &get, &response) : diag_usage("the namespace name is too long");
    if (status == EXIT_STATUS_OK && response.status != HTTP_OK && response.status != HTTP_NOT_FOUND)
        status = api_call_report_error(&response);
    const json_t *routes =
        response.status == HTTP_OK ? json_object_get(response.json, "data") : NULL;
    *n = json_array_size(routes);
    for (size_t i = 0; i < *n; i++) {
        json_t *route = json_array_get(routes, i);
        if (site_members_tag_of(route) != NULL || find_site(j, route, true) != NULL)
            json_push_shared(j->stored, route);
    }
    client_response_finish(&response);
    buf_finish(&path);
    return status;
}

/* Returns true if a site gave the route its name. */
static bool has_generated_name(const struct job *j, json_t *route)
{
    char name[SITE_ADDRESS_NAME_SIZE] = "";
    uint64_t port = 0;
    const struct str listener = first_of(route, "listeners");
    const size_t dash = str_index(listener, '-', 0);
    if (dash < listener.len)
        (void)!str_to_u64(str_skip(listener, dash + 1), UINT16_MAX, &port);
    if (first_of(route, "hosts").len > 0)
        site_address_name(first_of(route, "hosts").p, (uint16_t)port, name);
    return find_site(j, route, false) != NULL ||
           (name[0] != '\0' && str_eq(site_members_site_of(route), str_of(name)));
}

/* --- replacing them --- */

static void add_deletion(json_t *body, const char *kind, const char *ns, json_t *name)
{
    if (json_object_get(body, "delete") == NULL)
        json_put(body, "delete", json_array());
    json_push(json_object_get(body, "delete"),
              json_pack("{s:s, s:s, s:O}", "resource", kind, "namespace", ns, "name", name));
}

static void delete_credentials(const struct job *j, json_t *stored)
{
    char key[KEY_SIZE];
    const char *ns = namespace_of(j->p, stored);
    json_t *name = json_object_get(json_object_get(json_object_get(stored, "policies"), "auth"),
                                   "credentials");
    if (!str_starts(json_text_str(name), STR(SITE_CREDENTIALS_PREFIX)))
        return;
    (void)snprintf(key, sizeof(key), "%s/%s", ns, json_string_value(name));
    if (json_object_get(j->collections, key) == NULL)
        add_deletion(j->p->body, "collection", ns, name);
    json_put_bool(j->collections, key, true);
}

/* apply keeps some fields if a route omits them, so a deleted line would stay in effect. */
static void clear_omitted(const struct job *j, json_t *listed, json_t *stored, bool is_untagged)
{
    char key[KEY_SIZE];
    const struct fields_table table = fields_of(MODEL_ROUTE);
    for (const struct fields_field *f = table.v; f < table.v + table.n; f++) {
        const json_t *value = json_object_get(stored, f->name);
        if (value == NULL || fields_key_in(MODEL_ROUTE, listed, f) != NULL ||
            (f->type != FIELDS_POLICIES && (f->flags & FIELDS_KEEP_IF_OMITTED) == 0))
            continue;
        json_t *reset = f->type == FIELDS_POLICIES ? json_object() : fields_reset_value(f);
        if (is_untagged && !json_equal(value, reset) && !json_get_bool(j->p->body, "exact")) {
            json_push(j->losses, json_sprintf("route %s has %s, which the files lack: add that to "
                                              "them, or remove it with --exact",
                                              name_key(j->p, stored, key), f->name));
        }
        json_put(listed, f->name, reset);
    }
}

static void delete_route(const struct job *j, json_t *stored, bool is_untagged)
{
    char key[KEY_SIZE];
    if (is_untagged && !json_get_bool(j->p->body, "prune")) {
        json_push(j->losses,
                  json_sprintf("route %s serves %.*s of the site %.*s, which the files lack: add "
                               "that path to them, or delete it with --set NAME --prune",
                               name_key(j->p, stored, key), STR_ARG(first_of(stored, "paths")),
                               STR_ARG(address_of(stored))));
    }
    add_deletion(j->p->body, "route", namespace_of(j->p, stored), json_object_get(stored, "name"));
}

static bool guards_same_requests(json_t *stored, json_t *listed)
{
    return site_members_is_guarded(stored) &&
           json_equal(fields_member(stored, "paths"), fields_member(listed, "paths")) &&
           json_equal(fields_member(stored, "hosts"), fields_member(listed, "hosts"));
}

/* Returns the tag of the files' site that replaces a stored route, or NULL. listed may be NULL. */
static const char *successor_of(const struct job *j, json_t *stored, json_t *listed)
{
    const char *tag = site_members_tag_of(stored);
    if (tag != NULL)
        return json_get_string(j->replaced, tag);
    return site_members_tag_of(listed) != NULL || has_generated_name(j, stored)
               ? find_site(j, stored, true)
               : NULL;
}

/* One listed route with a tag shows that the site has been applied as a whole. */
static void note_stored(const struct job *j, json_t *stored)
{
    char key[KEY_SIZE];
    json_t *listed = json_object_get(j->routes, name_key(j->p, stored, key));
    const char *tag = site_members_tag_of(stored);
    const char *site = tag != NULL ? find_site(j, stored, true) : successor_of(j, stored, listed);
    if (site == NULL)
        return;
    if (tag != NULL)
        json_put_string(j->replaced, tag, site);
    if (tag != NULL ? listed != NULL : json_object_get(j->untagged, site) == NULL)
        json_put_bool(j->untagged, site, tag == NULL);
}

static void close_route(const struct job *j, json_t *stored)
{
    char key[KEY_SIZE];
    json_t *listed = json_object_get(j->routes, name_key(j->p, stored, key));
    const char *tag = site_members_tag_of(stored);
    const char *site = successor_of(j, stored, listed);
    if (guards_same_requests(stored, listed))
        (void)json_object_del(j->p->new_guards, key);
    if (site == NULL) {
        if (listed == NULL)
            json_put_shared(tag == NULL ? j->p->strays : j->p->others, key, stored);
        else if (tag != NULL && find_site(j, listed, true) != NULL)
            json_put_shared(j->p->taken, tag_key(j->p, stored, key), stored);
        return;
    }
    delete_credentials(j, stored);
    if (listed != NULL)
        clear_omitted(j, listed, stored, json_get_bool(j->untagged, site));
    else
        delete_route(j, stored, json_get_bool(j->untagged, site));
}

static enum exit_status close_namespace(const struct job *j, struct client *c, const char *ns)
{
    enum exit_status status = EXIT_STATUS_OK;
    (void)json_array_clear(j->stored);
    (void)json_object_clear(j->replaced);
    (void)json_object_clear(j->untagged);
    for (size_t offset = 0, n = 1; n > 0 && status == EXIT_STATUS_OK; offset += n)
        status = read_page(j, c, ns, offset, &n);
    json_each (route, j->stored)
        note_stored(j, route);
    json_each (route, j->stored)
        close_route(j, route);
    return status;
}

static enum exit_status report_losses(const json_t *losses)
{
    const size_t n = json_array_size(losses);
    for (size_t i = 0; i < n && i < SHOWN_MAX; i++)
        diag_error("%s", json_string_value(json_array_get(losses, i)));
    if (n > SHOWN_MAX)
        diag_error("the files lack %zu more paths and settings", n - SHOWN_MAX);
    if (n > 0)
        diag_hint("nothing was changed; apply replaces a site as a whole, and the stored site has "
                  "no tag, so other files may have added to it");
    return n > 0 ? EXIT_STATUS_FAILED : EXIT_STATUS_OK;
}

enum exit_status plan_sites_close(struct client *c, struct plan_sites *p)
{
    enum exit_status status = EXIT_STATUS_OK;
    const struct job j = {
        .p = p,
        .routes = json_object(),
        .collections = json_object(),
        .sites = json_object(),
        .namespaces = json_object(),
        .stored = json_array(),
        .replaced = json_object(),
        .untagged = json_object(),
        .losses = json_array(),
    };
    p->strays = json_object();
    p->new_guards = json_object();
    p->others = json_object();
    p->taken = json_object();
    read_input(&j);
    for (void *it = json_object_iter(j.namespaces); it != NULL && status == EXIT_STATUS_OK;
         it = json_object_iter_next(j.namespaces, it))
        status = close_namespace(&j, c, json_object_iter_key(it));
    if (status == EXIT_STATUS_OK)
        status = report_losses(j.losses);
    json_decref(j.routes);
    json_decref(j.collections);
    json_decref(j.sites);
    json_decref(j.namespaces);
    json_decref(j.stored);
    json_decref(j.replaced);
    json_decref(j.untagged);
    json_decref(j.losses);
    return status;
}

void plan_sites_finish(struct plan_sites *p)
{
    json_decref(p->strays);
    json_decref(p->new_guards);
    json_decref(p->others);
    json_decref(p->taken);
}

/* --- strays --- */

/* A wider pattern takes no request of a narrower one, unless it is an expression or has an order. */
static bool takes_paths(json_t *stray, json_t *guarded)
{
    struct path_sets_query both = {.n = 2, .matching = 2};
    struct err e = {0};
    const struct str text = first_of(stray, "paths");
    bool takes = path_pattern_create(text, &both.v[0], &e) == ERR_OK &&
                 path_pattern_create(first_of(guarded, "paths"), &both.v[1], &e) == ERR_OK &&
                 !path_sets_is_empty(&both);
    if (takes && str_starts(text, STR("/")) && fields_member(stray, "order") == NULL) {
        takes =
            !path_sets_contains(both.v[0], both.v[1]) || path_sets_contains(both.v[1], both.v[0]);
    }
    path_pattern_unref(both.v[0]);
    path_pattern_unref(both.v[1]);
    return takes;
}

/* Without a tag, a path with its own name looks like a route that was added by hand. */
static bool may_be_removed_path(json_t *stray)
{
    return json_array_size(fields_member(stray, "hosts")) == 1 &&
           json_array_size(fields_member(stray, "paths")) == 1 && !site_members_is_guarded(stray) &&
           !json_text_has_name(fields_member(stray, "tags"), STR("accept:path_bypass"));
}

/* Returns a newly guarded route from which the stray takes requests, or NULL. */
static json_t *find_bypassed(const struct plan_sites *p, json_t *stray)
{
    json_each_member (name, guarded, p->new_guards) {
        if (json_text_has_name(fields_member(guarded, "hosts"), first_of(stray, "hosts")) &&
            strcmp(namespace_of(p, guarded), namespace_of(p, stray)) == 0 &&
            str_eq(first_of(guarded, "listeners"), first_of(stray, "listeners")) &&
            takes_paths(stray, guarded))
            return guarded;
    }
    return NULL;
}

/* The remaining paths of the other site would get that route's requests, without its guards. */
static bool check_names(const struct plan_sites *p)
{
    char key[KEY_SIZE];
    json_each_member (name, other, p->others) {
        json_t *taken = json_object_get(p->taken, tag_key(p, other, key));
        if (taken == NULL)
            continue;
        diag_error("route %s already serves %.*s of the site %.*s, which is not in the files",
                   name_key(p, taken, key), STR_ARG(first_of(taken, "paths")),
                   STR_ARG(address_of(taken)));
        diag_hint("nothing was changed; choose another name, or apply both sites together");
        return false;
    }
    return true;
}

bool plan_sites_check(struct plan_sites *p, const json_t *plan)
{
    char key[KEY_SIZE];
    size_t found = 0;
    json_each (each, json_object_get(plan, "changes")) {
        if (str_eq(json_text_member(each, "resource"), STR("route"))) {
            (void)json_object_del(p->strays, name_key(p, each, key));
            (void)json_object_del(p->others, key);
        }
    }
    json_each_member (name, each, p->strays) {
        json_t *guarded =
            found < SHOWN_MAX && may_be_removed_path(each) ? find_bypassed(p, each) : NULL;
        if (guarded == NULL)
            continue;
        found++;
        diag_error("route %s is not in the files, and would serve %.*s of the site %.*s without "
                   "the guard of %.*s",
                   name, STR_ARG(first_of(each, "paths")), STR_ARG(first_of(each, "hosts")),
                   STR_ARG(first_of(guarded, "paths")));
    }
    if (found > 0) {
        diag_hint("nothing was changed; run dgate route delete NAME, or keep the route: add it to "
                  "the files, or give it the tag accept:path_bypass");
    }
    return found == 0 && check_names(p);
}

void plan_sites_warn(const struct plan_sites *p)
{
    size_t shown = 0;
    json_each_member (name, route, p->strays) {
        if (shown++ == SHOWN_MAX) {
            diag_note("warning: %zu more routes of these sites are not in the files",
                      json_object_size(p->strays) - SHOWN_MAX);
            return;
        }
        diag_note("warning: route %s is not in the files, and still serves %.*s of the site %.*s; "
                  "delete it, or apply a set with --prune",
                  name, STR_ARG(first_of(route, "paths")), STR_ARG(address_of(route)));
    }
}
