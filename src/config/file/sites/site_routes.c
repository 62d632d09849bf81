/* Each path becomes one route, and so do the covers and parts that the paths need. The site itself is
 * the route for all other paths. This file sets a route's match and its target, with the settings that
 * belong to that. config/file/sites/site_inherit.h adds the rest. */
#include "config/file/sites/site_routes.h"

#include <inttypes.h>
#include <stdio.h>

#include "config/file/sites/site_address.h"
#include "config/file/sites/site_chain.h"
#include "config/file/sites/site_checks.h"
#include "config/file/sites/site_fallback.h"
#include "config/file/sites/site_guards.h"
#include "config/file/sites/site_inherit.h"
#include "config/file/sites/site_members.h"
#include "config/file/sites/site_notes.h"
#include "config/file/sites/site_paths.h"
#include "config/file/sites/site_rewrites.h"
#include "config/file/sites/site_target.h"
#include "config/model/fields/scalar.h"
#include "config/model/routes/application_modules.h"
#include "config/model/routes/backends.h"
#include "config/model/routes/fallback_route.h"
#include "config/model/routes/maintenance_route.h"
#include "config/routing/path_pattern.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"

struct site {
    struct site_output *out;
    const struct site_routes_site *given;
    const struct site_block *block;
    const struct site_block_setting *ns;
    char name[SITE_ADDRESS_NAME_SIZE];
    struct site_tree tree;
    json_t *urls;       /* of its services, by name; null: it has none */
    bool forwards;      /* it or a path has an upstream */
    bool has_exception; /* a route has redirectHttps: false */
};

struct route {
    struct site *site;
    const struct site_tree_path *path;
    const char *place;
    char name[SITE_ADDRESS_NAME_SIZE];
    struct site_output_entry entry;
    struct site_inherit_route heir;
    const struct site_block *target; /* says where its requests go */
};

static bool has(const struct site_block *b, const char *name)
{
    return site_block_find(b, name) != NULL;
}

static bool forwards(const struct site_block *b)
{
    return site_block_has_upstream(b) || site_block_names_service(b);
}

/* --- services --- */

static void copy_service_fields(const struct site_output_entry *e, const struct site_block *b)
{
    for (size_t i = 0; i < b->n; i++) {
        const char *key = NULL;
        if (b->v[i].owner != SITE_BLOCK_SERVICE)
            continue;
        if (site_output_member(e->fields, b->v[i].key, &key) != NULL)
            (void)json_object_del(e->fields, key);
        site_output_copy(e, &b->v[i]);
    }
}

/* b has the upstream. The fields of a site without one are defaults. */
static struct site_output_entry add_service(struct site *s, const char *name,
                                            const struct site_block *b, const char *place)
{
    const struct site_block_setting *upstream = site_block_find(b, "upstream");
    const struct site_output_entry e = site_output_add(s->out, "services", name, s->ns, place);
    if (upstream != NULL)
        site_target_urls(&e, upstream, s->ns);
    if (!site_block_has_upstream(s->block))
        copy_service_fields(&e, s->block);
    copy_service_fields(&e, b);
    json_put_shared(s->urls, name,
                    upstream != NULL ? json_object_get(e.fields, "urls") : json_null());
    return e;
}

static void report_unused(struct site *s, const struct site_block *b)
{
    const struct site_block_setting *field = site_block_first(b, SITE_BLOCK_SERVICE);
    if (field != NULL)
        report_problem(s->out->r, field->place, "has no effect without upstream");
}

static bool changes_service(const struct site_block *b)
{
    return site_block_has_upstream(b) || site_block_first(b, SITE_BLOCK_SERVICE) != NULL;
}

/* Returns true if the service of a wider path has the upstream and the fields that the route needs. */
static bool has_same_service(const struct route *r, const struct site_tree_path *wider, size_t last)
{
    for (size_t i = r->heir.target; i < last; i++) {
        const struct site_tree_level *l = &r->path->levels.v[i];
        if (i > 0 && changes_service(l->block) && !site_tree_is_above(l->path, wider))
            return false;
    }
    return wider->levels.v[site_chain_last(wider, site_block_has_destination)].block == r->target;
}

/* The paths below a path share its service, until one of them changes a field. */
static void name_service(const struct route *r, char name[SITE_ADDRESS_NAME_SIZE])
{
    struct site *s = r->site;
    const size_t last = site_chain_last(r->path, changes_service);
    const struct site_tree_path *owner = r->path->levels.v[last].path;
    if (owner == NULL) {
        memcpy(name, s->name, sizeof(s->name));
        return;
    }
    owner = has_same_service(r, owner, last) ? owner : r->path;
    site_paths_name_part(&s->tree, owner->name, site_block_has_upstream(s->block), name);
    if (json_object_get(s->urls, name) != NULL)
        return;
    const struct site_output_entry e = add_service(s, name, r->target, owner->block.place);
    for (size_t i = r->heir.target + 1; i <= last; i++) {
        if ((r->path->levels.v[i].takes & SITE_TREE_OTHERS) != 0)
            copy_service_fields(&e, r->path->levels.v[i].block);
    }
}

/* --- targets --- */

static void set_backends(struct route *r)
{
    const struct site_block_setting *service = site_block_find(r->target, "service");
    const struct site_block_setting *backends = site_block_find(r->target, "backends");
    const json_t *mapped = json_object_get(r->path->mapping, "backends");
    char name[SITE_ADDRESS_NAME_SIZE];
    if (service != NULL)
        site_output_copy(&r->entry, service);
    if (backends != NULL && !json_is_null(mapped))
        site_output_copy(&r->entry, backends);
    if (backends != NULL && mapped != NULL && !json_is_null(mapped))
        json_put_shared(r->entry.fields, backends->key, mapped);
    if (site_block_has_upstream(r->target)) {
        name_service(r, name);
        site_output_set(&r->entry, "service", json_text_string(str_of(name)), r->target->place);
    }
    if (forwards(r->target) && site_chain_nearest(r->path, "preserveHost") == NULL)
        site_output_set(&r->entry, "preserveHost", json_true(), r->place);
}

/* Inherited timeouts and retries are for the paths that have an upstream. */
static void drop_forwarding(const struct route *r)
{
    const size_t destination = site_chain_last(r->path, site_block_has_destination);
    const bool is_inherited = forwards(r->path->levels.v[destination].block);
    if (!r->site->forwards || site_output_member(r->entry.fields, "service", NULL) != NULL ||
        site_output_member(r->entry.fields, "backends", NULL) != NULL)
        return;
    for (const char *const *name = backends_service_fields; *name != NULL; name++) {
        const struct site_block_setting *s = site_chain_nearest(r->path, *name);
        if (s != NULL && (is_inherited || !has(&r->path->block, *name)))
            (void)json_object_del(r->entry.fields, s->key);
    }
}

static bool names_maintenance(const struct site_block *b)
{
    json_t *section = site_block_value(b, "static");
    return json_is_false(section) || site_output_member(section, "maintenance", NULL) != NULL;
}

/* Returns the level of the path's maintenance page, if that has a folder for it; or SITE_CHAIN_NONE. */
static size_t maintenance_level(const struct site_tree_path *p)
{
    const size_t level = site_chain_last(p, names_maintenance);
    const struct site_tree_level *l = &p->levels.v[level];
    const struct site_block *target =
        level > 0 ? l->path->levels.v[site_chain_last(l->path, site_block_has_destination)].block
                  : l->block;
    return site_output_member(site_block_value(l->block, "static"), "maintenance", NULL) != NULL &&
                   (has(target, "folder") || site_block_responds_by(l->block, "static"))
               ? level
               : SITE_CHAIN_NONE;
}

/* A folder is the root of the static policy, whose other fields the file may give. */
static void set_folder(struct route *r, json_t *policies)
{
    const struct site_block_setting *folder = site_block_find(r->target, "folder");
    const char *key = "static";
    json_t *given = site_output_member(policies, "static", &key);
    const size_t source = site_chain_source(r->path, "static");
    const bool has_root = site_output_member(given, "root", NULL) != NULL;
    if (folder == NULL) {
        const bool is_for_fallback =
            source > r->heir.target && r->heir.target > 0 && !site_block_has_destination(r->target);
        if (json_is_object(given) && !has_root && (source < r->heir.target || is_for_fallback))
            (void)json_object_del(policies, key);
        return;
    }
    if (given != NULL && (has_root || !json_is_object(given)) && source >= r->heir.target) {
        if (source == r->heir.target) {
            report_value(r->site->out->r, folder->place,
                         "is the root of the static policy, which must be a map without root");
        }
        return;
    }
    json_t *section =
        json_pack("{s:o}", "root", site_target_folder(r->site->out, folder, r->site->ns));
    (void)json_object_update(section, given);
    const char *page = NULL;
    if (source < r->heir.target && maintenance_level(r->path) == source &&
        site_output_member(section, "maintenance", &page) != NULL)
        (void)json_object_del(section, page);
    json_put(policies, key, section);
    json_put_shared(r->entry.fields, "policies", policies);
    site_output_origin(&r->entry, folder->place, "policies.static.root");
}

/* Returns the absolute path as a new string. A value of the wrong type stays, and its policy reports
 * it. */
static json_t *resolve_directory(struct site_output *out, json_t *value,
                                 const struct site_block_setting *given,
                                 const struct site_block_setting *ns)
{
    if (json_string_length(value) == 0)
        return json_incref(value);
    return site_target_folder(
        out, &(struct site_block_setting){.value = value, .place = given->place}, ns);
}

/* Makes errorPages.root absolute in a copy of its section, and allows it as a folder. Its default
 * is folder. given is the setting that has the policy. folder, given and ns may be NULL. */
static void resolve_error_pages(struct site_output *out, json_t *policies,
                                const struct site_block_setting *folder,
                                const struct site_block_setting *given,
                                const struct site_block_setting *ns)
{
    const char *key = "root";
    json_t *section = site_output_unshare(policies, "errorPages");
    json_t *root = site_output_member(section, "root", &key);
    if (given == NULL)
        return;
    if (root == NULL && folder != NULL && site_output_member(section, "files", NULL) != NULL)
        root = folder->value;
    if (root != NULL)
        json_put(section, key, resolve_directory(out, root, given, ns));
}

/* The same for the directories of static.accelRedirect. */
static void resolve_accel_redirect(struct site_output *out, json_t *policies,
                                   const struct site_block_setting *given,
                                   const struct site_block_setting *ns)
{
    json_t *roots = site_output_unshare(site_output_unshare(policies, "static"), "accelRedirect");
    if (given == NULL)
        return;
    for (void *it = json_object_iter(roots); it != NULL; it = json_object_iter_next(roots, it))
        (void)json_object_iter_set_new(
            roots, it, resolve_directory(out, json_object_iter_value(it), given, ns));
}

/* Error pages are in the folder beside them, or else in that of the site. */
static void set_directories(const struct route *r, json_t *policies)
{
    const struct site *s = r->site;
    const size_t pages = site_chain_source(r->path, "errorPages");
    const struct site_block_setting *folder = site_chain_at(r->path, pages, "folder");
    resolve_error_pages(s->out, policies,
                        folder != NULL ? folder : site_block_find(s->block, "folder"),
                        site_chain_at(r->path, pages, "errorPages"), s->ns);
    resolve_accel_redirect(s->out, policies, site_chain_nearest(r->path, "static"), s->ns);
}

/* --- routes --- */

/* A path has no conditions of a wider one, but those of the site are defaults. */
static bool copy_condition(const struct route *r, const char *name)
{
    const struct site_block_setting *s =
        site_block_find(has(&r->path->block, name) ? &r->path->block : r->site->block, name);
    if (s != NULL)
        site_output_copy(&r->entry, s);
    return s != NULL;
}

/* Adds a route with its hosts, its pattern and its listeners. */
static void begin_route(struct route *r, const char *pattern, bool ignores_modules)
{
    const struct site *s = r->site;
    const struct site_output_entry *e = &r->entry;
    const size_t target = ignores_modules ? site_chain_last(r->path, site_block_has_destination)
                                          : site_inherit_target(r->path);
    r->place = r->path->block.place;
    r->entry = site_output_add(s->out, "routes", r->name, s->ns, r->place);
    r->heir = (struct site_inherit_route){r->path, e, target, ignores_modules};
    r->target = r->path->levels.v[target].block;
    site_output_set(e, "hosts", json_pack("[s]", s->given->host), s->block->place);
    site_output_set(e, "paths", json_pack("[s]", pattern), r->place);
    if (ignores_modules || !copy_condition(r, "methods"))
        site_output_set(e, "methods", json_pack("[s]", "*"), r->place);
    if (copy_condition(r, "listeners") && s->given->listener != NULL)
        report_problem(s->out->r, r->place, "listeners cannot be combined with a site's port");
    else if (s->given->listener != NULL)
        site_output_set(e, "listeners", json_pack("[s]", s->given->listener), s->block->place);
}

/* A site may write the status in place of true. The route has two fields. */
static void set_redirect_status(struct route *r, const struct site_block_setting *given)
{
    int64_t status = 0;
    if (!scalar_int(given->value, true, &status) ||
        (status != 301 && status != 307 && status != 308)) {
        report_value(r->site->out->r, given->place, "expected true, false, 301, 307 or 308");
    } else if (site_chain_nearest(r->path, "redirectHttpsStatus") != NULL) {
        report_problem(r->site->out->r, given->place, "is a status: remove redirectHttpsStatus");
    } else {
        site_output_set(&r->entry, given->key, json_true(), given->place);
        site_output_set(&r->entry, "redirectHttpsStatus", json_integer(status), given->place);
    }
}

/* Follows the copying of the fields. */
static void set_redirect(struct route *r)
{
    struct site *s = r->site;
    const struct site_block_setting *given = site_chain_nearest(r->path, "redirectHttps");
    bool redirects = true;
    if (given == NULL && s->given->redirects)
        site_output_set(&r->entry, "redirectHttps", json_true(), s->block->place);
    if (given != NULL && !scalar_bool(given->value, true, &redirects))
        set_redirect_status(r, given);
    else if (!redirects)
        s->has_exception = true;
}

static void set_strip(const struct route *r)
{
    const struct site_block_setting *s = site_chain_nearest(r->path, "stripPath");
    const bool strips = json_get_bool(r->path->mapping, "stripPath");
    bool value = false;
    if (s != NULL && (!scalar_bool(s->value, true, &value) || value == strips ||
                      (value && path_pattern_text_is_all(str_of(r->path->text)))))
        site_output_copy(&r->entry, s);
    else if (strips)
        site_output_set(&r->entry, "stripPath", json_true(), r->place);
}

static void set_match(const struct route *r)
{
    const char *key = NULL;
    const json_t *methods = json_object_get(r->path->mapping, "methods");
    if (methods != NULL && site_output_member(r->entry.fields, "methods", &key) != NULL)
        json_put_shared(r->entry.fields, key, methods);
    (void)copy_condition(r, "when");
    (void)copy_condition(r, "order");
}

static void tag_application(const struct route *r, size_t beside_upstream)
{
    const size_t all = json_array_size(json_object_get(r->entry.fields, "modules"));
    json_auto_t *tag = json_sprintf(APPLICATION_MODULES_TAG "%zu", all - beside_upstream);
    site_output_tag(r->entry.fields, json_string_value(tag));
}

static void add_route(struct site *s, struct site_tree_path *path)
{
    struct route r = {.site = s, .path = path};
    json_t *policies = json_object();
    memcpy(r.name, path->name, sizeof(r.name));
    begin_route(&r, path->routed != NULL ? path_pattern_text(path->routed).p : path->text, false);
    set_match(&r);
    set_backends(&r);
    if (!site_block_has_upstream(
            path->levels.v[site_chain_last(path, site_block_has_destination)].block))
        report_unused(s, &path->block);
    const size_t beside = site_inherit_modules(&r.heir);
    site_inherit_fields(&r.heir);
    site_inherit_tags(&r.heir);
    if (beside > 0)
        tag_application(&r, beside);
    drop_forwarding(&r);
    set_redirect(&r);
    set_strip(&r);
    site_inherit_policies(&r.heir, policies);
    site_inherit_guards(&r.heir);
    path->route = r.entry.fields;
    set_folder(&r, policies);
    set_directories(&r, policies);
    json_decref(policies);
}

static void copy_nearest(const struct route *r, const char *const *names)
{
    for (; *names != NULL; names++) {
        const struct site_block_setting *s = site_chain_nearest(r->path, *names);
        if (s != NULL)
            site_output_copy(&r->entry, s);
    }
}

/* Adds a route that matches no request, with the target that the path would have without its
 * module. Returns its fields. */
static json_t *add_target_route(struct site *s, const struct site_tree_path *path)
{
    static const char *const fields[] = {"preserveHost", "tags", NULL};
    /* A path for all paths has the name of the site's own. */
    const uint64_t hash = str_hash(str_of(path->name)) + (path == s->tree.v[s->tree.n - 1]);
    char pattern[SITE_ADDRESS_NAME_SIZE];
    struct route r = {.site = s, .path = path};
    json_t *all = json_object();
    (void)snprintf(r.name, sizeof(r.name), "target-%016" PRIx64, hash);
    (void)snprintf(pattern, sizeof(pattern), "~/%016" PRIx64 "(?!)", hash);
    begin_route(&r, pattern, true);
    set_backends(&r);
    copy_nearest(&r, fields);
    copy_nearest(&r, backends_service_fields);
    drop_forwarding(&r);
    site_inherit_policies(&r.heir, all);
    set_folder(&r, all);
    json_t *policies = site_fallback_policies(all);
    set_directories(&r, policies);
    json_put(r.entry.fields, "policies", policies);
    json_decref(all);
    return r.entry.fields;
}

/* own is the site's own route, or NULL. */
static void add_fallbacks(struct site *s, json_t *own)
{
    if (strlen(FALLBACK_ROUTE_TAG) + strlen(s->name) > MODEL_NAME_MAX)
        own = NULL;
    for (size_t i = 0; i < s->tree.n && s->out->r->problems.n == 0; i++) {
        struct site_tree_path *p = s->tree.v[i];
        if (!site_fallback_is_wanted(p))
            continue;
        const bool is_as_site = site_fallback_is_as_site(p);
        p->fallback = is_as_site && own != NULL ? own : add_target_route(s, p);
        own = is_as_site ? p->fallback : own;
    }
}

static bool has_maintenance(json_t *route)
{
    return site_output_member(site_guards_policy(route, "static"), "maintenance", NULL) != NULL;
}

/* The page is in the folder beside it. A path with another target names a route that has that. */
static void share_maintenance(struct site *s)
{
    for (size_t i = 0; i < s->tree.n && s->out->r->problems.n == 0; i++) {
        struct site_tree_path *p = s->tree.v[i];
        const size_t level = maintenance_level(p);
        if (level == SITE_CHAIN_NONE || p->route == NULL || has_maintenance(p->route))
            continue;
        struct site_tree_path *owner =
            level > 0 ? p->levels.v[level].path : s->tree.v[s->tree.n - 1];
        if (owner->page == NULL) {
            const bool fits = strlen(MAINTENANCE_ROUTE_TAG) + strlen(owner->name) <= MODEL_NAME_MAX;
            owner->page = fits && has_maintenance(owner->route) ? owner->route
                          : owner->fallback != NULL             ? owner->fallback
                                                                : add_target_route(s, owner);
        }
        json_t *tag = json_sprintf(MAINTENANCE_ROUTE_TAG "%s", json_get_text(owner->page, "name"));
        site_output_tag(p->route, json_string_value(tag));
        json_decref(tag);
    }
}

/* Paths without a route get the policies of the namespace, so the site's error pages need a route.
 * It takes only the settings that apply to a fixed response. */
static void add_not_found(struct site *s, const struct site_tree_path *rest)
{
    static const char *const fields[] = {"redirectHttps", "redirectHttpsStatus", "tags", NULL};
    static const char *const kept[] = {"access", "cors", "headers", "errorPages"};
    struct route r = {.site = s, .path = rest};
    json_t *all = json_object();
    json_t *policies = json_pack("{s:{s:i}}", "respond", "status", 404);
    memcpy(r.name, s->name, sizeof(r.name));
    begin_route(&r, PATH_PATTERN_ALL, false);
    copy_nearest(&r, fields);
    set_redirect(&r);
    site_inherit_policies(&r.heir, all);
    for (size_t i = 0; i < ARRAY_LEN(kept); i++) {
        const char *key = NULL;
        json_t *section = site_output_member(all, kept[i], &key);
        if (section != NULL)
            json_put_shared(policies, key, section);
    }
    set_directories(&r, policies);
    json_put(r.entry.fields, "policies", policies);
    json_decref(all);
}

/* A cover or part without a target would turn the 404 of its requests into 501. */
static bool needs_route(const struct site_tree_path *p)
{
    const struct site_block_setting *respond = site_chain_nearest(p, "respond");
    return !p->is_routeless &&
           (p->kind == SITE_TREE_WRITTEN || (respond != NULL && json_is_object(respond->value)) ||
            site_paths_responds(p->levels.v[site_chain_last(p, site_paths_responds)].block));
}

/* Adds the routes of the paths, and the site's own. */
static void add_routes(struct site *s)
{
    const struct site_block *b = s->block;
    struct site_tree_path *rest = s->tree.v[s->tree.n - 1];
    const bool has_paths = s->tree.n > 1;
    const bool responds = site_paths_responds(b);
    const bool needs_not_found = has_paths && json_is_object(site_block_value(b, "errorPages"));
    for (size_t i = 0; i < s->tree.n; i++)
        s->forwards |= site_paths_reaches_upstream(&s->tree.v[i]->block);
    for (size_t i = 0; i + 1 < s->tree.n; i++) {
        if (needs_route(s->tree.v[i]))
            add_route(s, s->tree.v[i]);
    }
    if (!rest->is_routeless && (responds || (!has_paths && has(b, "policies"))))
        add_route(s, rest);
    else if (!rest->is_routeless && needs_not_found)
        add_not_found(s, rest);
    else if (!has_paths && s->out->r->problems.n == 0)
        report_value(s->out->r, b->place,
                     "needs upstream, folder, module, redirect, respond or a path");
    add_fallbacks(s, rest->route);
    share_maintenance(s);
    if (rest->is_routeless || needs_not_found || responds)
        site_checks_note_catch_all(s->out, s->given->host, s->ns);
}

bool site_routes_expand(struct site_output *out, const struct site_routes_site *site)
{
    const struct site_block *b = site->block;
    struct site s = {.out = out, .given = site, .block = b, .ns = site_block_find(b, "namespace")};
    const size_t first_route = json_array_size(json_object_get(out->document, "routes"));
    memcpy(s.name, site->name, strlen(site->name) + 1);
    site_paths_read_name(b, out->r, s.name);
    s.urls = json_object();
    s.tree = (struct site_tree){out, b, .name = s.name};
    const bool has_direct = site_paths_read(&s.tree, site->block, site->value);
    s.forwards = site_paths_reaches_upstream(b);
    if (site_block_has_upstream(b))
        (void)add_service(&s, s.name, b, b->place);
    add_routes(&s);
    if (json_object_size(s.urls) == 0)
        report_unused(&s, b);
    site_guards_check(&s.tree);
    site_rewrites_check(&s.tree, s.urls);
    site_notes_add(&s.tree);
    site_fallback_tag(&s.tree);
    site_members_tag(out, first_route, s.name, site->name, site->has_one_host && !has_direct);
    json_decref(s.urls);
    site_tree_finish(&s.tree);
    return s.has_exception;
}
