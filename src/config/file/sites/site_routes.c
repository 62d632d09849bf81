/* Each path becomes one route. The site itself is the route for all other paths.
 *
 * Route fields, policies and modules of the site apply to every path, so that a path cannot lose a
 * guard by naming an upstream. The site's target (upstream, folder, service or backends) applies
 * only to paths without one. Service fields and secret headers belong to the upstream beside them.
 * config/file/sites/site_inherit.h adds the direct settings. */
#include "config/file/sites/site_routes.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "config/file/sites/site_address.h"
#include "config/file/sites/site_checks.h"
#include "config/file/sites/site_direct.h"
#include "config/file/sites/site_fallback.h"
#include "config/file/sites/site_guards.h"
#include "config/file/sites/site_inherit.h"
#include "config/file/sites/site_members.h"
#include "config/file/sites/site_modules.h"
#include "config/file/sites/site_notes.h"
#include "config/file/sites/site_rewrites.h"
#include "config/file/sites/site_shapes.h"
#include "config/file/sites/site_target.h"
#include "config/file/sites/site_users.h"
#include "config/model/fields/scalar.h"
#include "config/model/policies/policies.h"
#include "config/model/routes/backends.h"
#include "config/model/routes/fallback_route.h"
#include "config/routing/path_pattern.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

struct site {
    struct site_output *out;
    const struct site_routes_site *given;
    const struct site_block *block;
    const struct site_block_setting *ns;
    char name[SITE_ADDRESS_NAME_SIZE];
    struct site_direct_reader reader;
    struct site_tree tree;
    json_t *urls; /* of its services, by name */
    size_t services;
    bool forwards;      /* it or a path has an upstream */
    bool has_own_route; /* for all other paths, with exactly its settings */
    bool has_all_paths; /* a path has taken the place of the site's own route */
    bool has_exception; /* a route has redirectHttps: false */
};

struct route {
    struct site *site;
    const struct site_tree_path *path;
    const struct site_block *own; /* the path's settings; empty for the site's own route */
    const char *pattern;
    char name[SITE_ADDRESS_NAME_SIZE];
    struct site_output_entry entry;
};

static bool has(const struct site_block *b, const char *name)
{
    return site_block_find(b, name) != NULL;
}

/* Returns the block that says where the route's requests go. */
static const struct site_block *target_of(const struct route *r)
{
    return site_block_has_target(r->own) ? r->own : r->site->block;
}

/* Replaces name if the block has one. */
static void read_name(struct site *s, const struct site_block *b, char name[SITE_ADDRESS_NAME_SIZE])
{
    const struct site_block_setting *given = site_block_find(b, "name");
    const struct str text = json_text_str(given != NULL ? given->value : NULL);
    if (given != NULL && model_name_valid(text, MODEL_NAME_MAX))
        memcpy(name, text.p, text.len + 1);
    else if (given != NULL)
        report_value(s->out->r, given->place, "expected a name of 1 to %d bytes", MODEL_NAME_MAX);
}

/* Names the service or module of a path. That of all paths must differ from the site's. */
static void name_part(const struct site *s, const char *route, bool site_has_one,
                      char out[SITE_ADDRESS_NAME_SIZE])
{
    if (site_has_one && strcmp(route, s->name) == 0)
        site_address_path_name(route, STR("/*"), STR("path"), out);
    else
        memcpy(out, route, strlen(route) + 1);
}

/* Copies the fields of one owner from b, except those that the block above has. */
static void copy_fields(const struct site_output_entry *e, enum site_block_owner owner,
                        const struct site_block *b, const struct site_block *above)
{
    for (size_t i = 0; i < b->n; i++) {
        bool is_replaced = false;
        for (size_t k = 0; above != NULL && k < above->n; k++)
            is_replaced = is_replaced || str_eq(above->v[k].name, b->v[i].name);
        const bool is_target =
            str_eq(b->v[i].name, STR("service")) || str_eq(b->v[i].name, STR("backends"));
        if (b->v[i].owner == owner && !is_replaced &&
            !(is_target && above != NULL && site_block_has_target(above)))
            site_output_copy(e, &b->v[i]);
    }
}

/* base has defaults for the fields of b, or is NULL. */
static void add_service(struct site *s, const char *name, const struct site_block *b,
                        const struct site_block *base)
{
    const struct site_block_setting *upstream = site_block_find(b, "upstream");
    const struct site_output_entry e = site_output_add(s->out, "services", name, s->ns, b->place);
    if (!site_block_has_upstream(b) && base != NULL)
        upstream = site_block_find(base, "upstream");
    if (upstream != NULL)
        site_target_urls(&e, upstream, s->ns);
    if (base != NULL)
        copy_fields(&e, SITE_BLOCK_SERVICE, base, b);
    copy_fields(&e, SITE_BLOCK_SERVICE, b, NULL);
    json_put_shared(s->urls, name, json_object_get(e.fields, "urls"));
    s->services++;
}

static void report_unused(struct site *s, const struct site_block *b)
{
    const struct site_block_setting *field = site_block_first(b, SITE_BLOCK_SERVICE);
    if (field != NULL)
        report_problem(s->out->r, field->place, "has no effect without upstream");
}

static void check_one_target(struct site *s, const struct site_block *b)
{
    if (site_block_has_upstream(b) && site_block_names_service(b))
        report_problem(s->out->r, b->place, "upstream cannot be combined with service or backends");
}

static void set_service(struct route *r)
{
    struct site *s = r->site;
    const struct site_block *target = target_of(r);
    char name[SITE_ADDRESS_NAME_SIZE];
    if (!site_block_has_upstream(target)) {
        report_unused(s, r->own);
        return;
    }
    if (target == r->own || site_block_first(r->own, SITE_BLOCK_SERVICE) != NULL) {
        const bool is_other = target == r->own && site_block_has_upstream(s->block);
        name_part(s, r->name, site_block_has_upstream(s->block), name);
        add_service(s, name, r->own, is_other ? NULL : s->block);
    } else {
        memcpy(name, s->name, sizeof(name));
    }
    site_output_set(&r->entry, "service", json_text_string(str_of(name)), target->place);
}

/* listed may be NULL. */
static void list_modules(struct route *r, const struct site_block_setting *listed, json_t *list)
{
    if (listed != NULL && !json_is_array(listed->value)) {
        report_value(r->site->out->r, listed->place, "expected a list of module names, got %s",
                     scalar_type_name(listed->value));
    }
    for (size_t i = 0; listed != NULL && i < json_array_size(listed->value); i++) {
        site_output_origin(&r->entry, listed->place, "modules[%zu]", json_array_size(list));
        json_push_shared(list, json_array_get(listed->value, i));
    }
}

static void set_modules(struct route *r, struct site_block *own)
{
    struct site *s = r->site;
    const struct site_block *blocks[] = {s->block, own};
    char name[SITE_ADDRESS_NAME_SIZE];
    json_t *list = json_array();
    name_part(s, r->name, has(s->block, "module"), name);
    site_modules_read(&s->reader, own, name);
    for (size_t i = 0; i < ARRAY_LEN(blocks); i++) {
        list_modules(r, site_block_find(blocks[i], "modules"), list);
        list_modules(r, site_block_find(blocks[i], "module"), list);
    }
    if (json_array_size(list) > 0)
        json_put_shared(r->entry.fields, "modules", list);
    json_decref(list);
}

/* In a resource, null removes a policy. Here it is what remains of one whose lines are commented
 * out. */
static void check_policies(struct site *s, const struct site_block *b)
{
    const struct site_block_setting *given = site_block_find(b, "policies");
    if (given == NULL)
        return;
    json_each_member (key, value, given->value) {
        if (json_is_null(value))
            report_value(s->out->r, given->place, "%s has no value: false disables it", key);
    }
    site_users_check_policies(given, s->out->r);
}

/* Adds the block's policies, each in place of one of the same name. */
static void merge_policies(struct route *r, const struct site_block *b, json_t *policies)
{
    const struct site_block_setting *given = site_block_find(b, "policies");
    if (given == NULL)
        return;
    if (!json_is_object(given->value)) {
        report_value(r->site->out->r, given->place, "expected a map of policies, got %s",
                     scalar_type_name(given->value));
    }
    json_each_member (key, value, given->value) {
        const char *before = NULL;
        if (b == r->own && site_output_member(policies, key, &before) != NULL)
            (void)json_object_del(policies, before);
    }
    json_each_member (key, value, given->value) {
        json_t *place = json_sprintf("%s.%s", given->place, key);
        site_output_origin(&r->entry, json_string_value(place), "policies.%s", key);
        json_put_shared(policies, key, value);
        json_decref(place);
    }
    site_output_origin(&r->entry, given->place, "policies");
    json_put_shared(r->entry.fields, "policies", policies);
}

static bool reaches_upstream(const struct site_block *b)
{
    return site_block_has_upstream(b) || site_block_names_service(b) ||
           json_is_object(site_block_policy(b, "llm"));
}

static void check_secrets(const struct site *s, const struct site_block *b)
{
    const struct site_block_setting *headers = site_block_find(b, "headers");
    if (headers != NULL && policies_value_at(headers->value, "request.secrets") != NULL &&
        !reaches_upstream(b) && (site_block_has_target(b) || !reaches_upstream(s->block))) {
        report_problem(s->out->r, headers->place,
                       "a secret goes only to the upstream beside it: move the header to the path "
                       "that has the upstream");
    }
}

/* The site's secret headers are for its own upstream. policies has only those of the site. */
static void withhold_secrets(const struct route *r, json_t *policies)
{
    const char *key = NULL;
    if (!(reaches_upstream(r->own) || has(r->own, "module")) || !reaches_upstream(r->site->block))
        return;
    json_t *request = site_output_unshare(site_output_unshare(policies, "headers"), "request");
    while (site_output_member(request, "secrets", &key) != NULL)
        (void)json_object_del(request, key);
}

/* Returns the block that gives the route a policy, or else the site's. */
static const struct site_block *source_of(const struct route *r, const char *name)
{
    const struct site_block *above =
        site_inherit_source(&r->site->tree, r->path, site_tree_levels(r->path), name);
    return site_block_policy(r->own, name) != NULL ? r->own
           : above != NULL                         ? above
                                                   : r->site->block;
}

static const struct site_block_setting *setting_of(const struct site_block *b, const char *policy)
{
    return site_block_find(b, has(b, policy) ? policy : "policies");
}

/* A folder is the root of the static policy, whose other fields the file may give. */
static void set_folder(struct route *r, json_t *policies)
{
    const struct site_block *target = target_of(r);
    const struct site_block_setting *folder = site_block_find(target, "folder");
    const char *key = "static";
    json_t *given = site_output_member(policies, "static", &key);
    const bool is_inherited = site_block_policy(r->own, "static") == NULL;
    const bool has_root = site_output_member(given, "root", NULL) != NULL;
    if (folder == NULL) {
        if (json_is_object(given) && is_inherited && !has_root &&
            (target == r->own || source_of(r, "static") != target))
            (void)json_object_del(policies, key);
        return;
    }
    if (given != NULL && (has_root || !json_is_object(given))) {
        if (target == r->own || is_inherited) {
            report_value(r->site->out->r, folder->place,
                         "is the root of the static policy, which must be a map without root");
        }
        return;
    }
    json_t *section =
        json_pack("{s:o}", "root", site_target_folder(r->site->out, folder, r->site->ns));
    (void)json_object_update(section, given);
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
    const struct site_block *pages = source_of(r, "errorPages");
    const struct site_block_setting *folder =
        site_block_find(has(pages, "folder") ? pages : s->block, "folder");
    resolve_error_pages(s->out, policies, folder, setting_of(pages, "errorPages"), s->ns);
    resolve_accel_redirect(s->out, policies, setting_of(source_of(r, "static"), "static"), s->ns);
}

static bool has_either(const struct route *r, const char *name)
{
    return has(r->own, name) || has(r->site->block, name);
}

/* Returns true if the path's folder holds what follows the pattern's prefix. An upstream beside it
 * must get the whole path. */
static bool is_mounted(const struct route *r, json_t *policies)
{
    const struct str pattern = str_of(r->pattern);
    return has(r->own, "folder") && !site_block_has_upstream(r->own) &&
           !site_block_names_service(r->own) && str_starts(pattern, STR("/")) &&
           str_ends(pattern, STR("*")) && !path_pattern_text_is_all(pattern) &&
           !has_either(r, "stripPath") && !has_either(r, "rawPath") &&
           !json_is_object(site_output_member(policies, "rewrite", NULL));
}

static void set_match(struct route *r)
{
    const struct site *s = r->site;
    const struct site_output_entry *e = &r->entry;
    site_output_set(e, "hosts", json_pack("[s]", s->given->host), s->block->place);
    site_output_set(e, "paths", json_pack("[s]", r->pattern), r->own->place);
    if (!has_either(r, "methods"))
        site_output_set(e, "methods", json_pack("[s]", "*"), r->own->place);
    if (s->given->listener != NULL && has_either(r, "listeners"))
        report_problem(s->out->r, r->own->place, "listeners cannot be combined with a site's port");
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
    } else if (has_either(r, "redirectHttpsStatus")) {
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
    const struct site_block_setting *given =
        site_block_find(has(r->own, "redirectHttps") ? r->own : s->block, "redirectHttps");
    bool redirects = true;
    if (given == NULL && s->given->redirects)
        site_output_set(&r->entry, "redirectHttps", json_true(), s->block->place);
    if (given != NULL && !scalar_bool(given->value, true, &redirects))
        set_redirect_status(r, given);
    else if (!redirects)
        s->has_exception = true;
}

/* The site's timeouts and retries are for its paths that have an upstream. */
static void drop_forwarding(const struct route *r)
{
    if (!r->site->forwards || site_block_has_upstream(target_of(r)) ||
        site_block_names_service(target_of(r)))
        return;
    for (const char *const *name = backends_service_fields; *name != NULL; name++) {
        const struct site_block_setting *s = site_block_find(r->site->block, *name);
        if (s != NULL)
            (void)json_object_del(r->entry.fields, s->key);
    }
}

static void preserve_host(const struct route *r)
{
    if (!has_either(r, "preserveHost") &&
        (site_block_has_upstream(target_of(r)) || site_block_names_service(target_of(r))))
        site_output_set(&r->entry, "preserveHost", json_true(), r->own->place);
}

static void add_route(struct site *s, struct site_tree_path *path)
{
    const struct site_block *own = &path->block;
    struct route r = {.site = s, .path = path, .own = own, .pattern = path->text};
    const struct site_inherit_route heir = {&s->tree, path, &r.entry};
    json_t *policies = json_object();
    memcpy(r.name, path->name, sizeof(r.name));
    check_one_target(s, own);
    r.entry = site_output_add(s->out, "routes", r.name, s->ns, own->place);
    set_match(&r);
    set_service(&r);
    preserve_host(&r);
    set_modules(&r, &path->block);
    copy_fields(&r.entry, SITE_BLOCK_ROUTE, s->block, own);
    drop_forwarding(&r);
    copy_fields(&r.entry, SITE_BLOCK_ROUTE, own, NULL);
    set_redirect(&r);
    merge_policies(&r, s->block, policies);
    withhold_secrets(&r, policies);
    site_inherit_policies(&heir, policies);
    merge_policies(&r, own, policies);
    site_inherit_rate(&heir);
    site_inherit_guards(&heir);
    path->route = r.entry.fields;
    set_folder(&r, policies);
    set_directories(&r, policies);
    if (is_mounted(&r, policies))
        site_output_set(&r.entry, "stripPath", json_true(), own->place);
    json_decref(policies);
}

static void copy_nearest(const struct route *r, const char *const *names)
{
    for (; *names != NULL; names++) {
        if (has_either(r, *names))
            site_output_copy(
                &r->entry, site_block_find(has(r->own, *names) ? r->own : r->site->block, *names));
    }
}

/* Adds a route that matches no request, with the target that the path would have without its
 * module. Returns its fields. */
static json_t *add_target_route(struct site *s, const struct site_tree_path *path)
{
    static const char *const fields[] = {"service",   "backends", "preserveHost",
                                         "listeners", "tags",     NULL};
    const uint64_t hash = str_hash(str_of(path->name));
    char pattern[SITE_ADDRESS_NAME_SIZE];
    struct site_tree_path plain = *path;
    struct route r = {.site = s, .path = &plain, .own = &plain.block, .pattern = pattern};
    json_t *all = json_object();
    plain.block = (struct site_block){.place = path->block.place};
    for (size_t i = 0; i < path->block.n; i++) {
        if (!str_eq(path->block.v[i].name, STR("module")))
            vec_push(&plain.block, path->block.v[i]);
    }
    (void)snprintf(r.name, sizeof(r.name), "target-%016" PRIx64, hash);
    (void)snprintf(pattern, sizeof(pattern), "~/%016" PRIx64 "(?!)", hash);
    r.entry = site_output_add(s->out, "routes", r.name, s->ns, r.own->place);
    set_match(&r);
    site_output_set(&r.entry, "methods", json_pack("[s]", "*"), r.own->place);
    set_service(&r);
    preserve_host(&r);
    copy_nearest(&r, fields);
    copy_nearest(&r, backends_service_fields);
    drop_forwarding(&r);
    merge_policies(&r, s->block, all);
    site_inherit_policies(&(struct site_inherit_route){&s->tree, &plain, &r.entry}, all);
    merge_policies(&r, r.own, all);
    set_folder(&r, all);
    json_t *policies = site_fallback_policies(all);
    set_directories(&r, policies);
    json_put(r.entry.fields, "policies", policies);
    json_decref(all);
    vec_finish(&plain.block);
    return r.entry.fields;
}

/* own is the site's own route, or NULL. */
static void add_fallbacks(struct site *s, json_t *own)
{
    if (strlen(FALLBACK_ROUTE_TAG) + strlen(s->name) > MODEL_NAME_MAX)
        own = NULL;
    for (size_t i = 0; i < s->tree.n && s->out->r->problems.n == 0; i++) {
        struct site_tree_path *p = s->tree.v[i];
        if (!site_fallback_is_wanted(&s->tree, p))
            continue;
        const bool is_as_site = site_fallback_is_as_site(&s->tree, p);
        p->fallback = is_as_site && own != NULL ? own : add_target_route(s, p);
        own = is_as_site ? p->fallback : own;
    }
}

/* Paths without a route get the policies of the namespace, so the site's error pages need a route.
 * It takes only the settings that apply to a fixed response. */
static void add_not_found(struct site *s, const struct site_tree_path *rest)
{
    static const char *const fields[] = {
        "methods", "listeners", "redirectHttps", "redirectHttpsStatus", "tags", NULL};
    static const char *const kept[] = {"access", "cors", "headers", "errorPages"};
    struct route r = {.site = s, .path = rest, .own = &rest->block, .pattern = PATH_PATTERN_ALL};
    json_t *all = json_object();
    json_t *policies = json_pack("{s:{s:i}}", "respond", "status", 404);
    memcpy(r.name, s->name, sizeof(r.name));
    r.entry = site_output_add(s->out, "routes", r.name, s->ns, rest->block.place);
    set_match(&r);
    copy_nearest(&r, fields);
    set_redirect(&r);
    merge_policies(&r, s->block, all);
    site_inherit_policies(&(struct site_inherit_route){&s->tree, rest, &r.entry}, all);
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

/* Returns the text of what tells the routes of one pattern apart, or NULL. The caller frees it. */
static char *variant_of(const struct site_block *b)
{
    static const char *const conditions[] = {"methods", "when", "order", "listeners"};
    json_t *all = json_object();
    for (size_t i = 0; i < ARRAY_LEN(conditions); i++) {
        const struct site_block_setting *s = site_block_find(b, conditions[i]);
        if (s != NULL)
            json_put_shared(all, conditions[i], s->value);
    }
    char *text = json_object_size(all) > 0 ? json_dumps(all, JSON_COMPACT | JSON_SORT_KEYS) : NULL;
    json_decref(all);
    return text;
}

/* Takes ownership of place. */
static void add_block(struct site *s, const char *pattern, json_t *value, json_t *place,
                      bool is_listed)
{
    struct site_tree_path *path = site_tree_add(&s->tree, pattern);
    struct site_block *own = &path->block;
    if (path->pattern == NULL)
        (void)site_shapes_report_glob(pattern, json_string_value(place), s->out->r);
    site_block_read(own, value, json_string_value(place), false, s->out->r);
    char *variant = is_listed ? variant_of(own) : NULL;
    site_address_path_name(s->name, str_of(pattern), str_of(variant), path->name);
    read_name(s, own, path->name);
    char name[SITE_ADDRESS_NAME_SIZE];
    name_part(s, path->name, true, name);
    const bool has_direct = site_direct_read(&s->reader, own, name);
    s->tree.has_direct |= has_direct;
    check_policies(s, own);
    check_secrets(s, own);
    s->forwards |= reaches_upstream(own);
    s->has_all_paths =
        s->has_all_paths || (variant == NULL && path_pattern_text_is_all(str_of(pattern)));
    free(variant);
    json_decref(place);
}

static void add_path(struct site *s, const char *pattern, json_t *value)
{
    const char *site = s->block->place;
    if (!json_is_object(json_array_get(value, 0))) {
        add_block(s, pattern, value, json_sprintf("%s.%s", site, pattern), false);
        return;
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        add_block(s, pattern, json_array_get(value, i),
                  json_sprintf("%s.%s[%zu]", site, pattern, i), true);
    }
}

/* Returns true if the site itself can respond to a request. */
static bool responds(const struct site_block *b)
{
    return site_block_has_target(b) || has(b, "modules") ||
           json_is_object(site_block_value(b, "llm")) ||
           json_is_object(site_block_value(b, "mcp")) ||
           json_is_object(site_block_policy(b, "redirect")) ||
           json_is_object(site_block_policy(b, "respond")) ||
           site_output_member(site_block_policy(b, "static"), "root", NULL) != NULL;
}

/* Adds the routes of the paths, and the site's own. */
static void add_routes(struct site *s)
{
    const struct site_block *b = s->block;
    const bool has_paths = s->tree.n > 0;
    const bool needs_not_found = has_paths && json_is_object(site_block_policy(b, "errorPages"));
    site_tree_link(&s->tree);
    for (size_t i = 0; i < s->tree.n; i++) {
        site_checks_path(&s->tree, s->tree.v[i], s->has_own_route);
        add_route(s, s->tree.v[i]);
    }
    struct site_tree_path *rest = site_tree_add(&s->tree, PATH_PATTERN_ALL);
    rest->block.place = mem_strdup(b->place);
    memcpy(rest->name, s->name, sizeof(rest->name));
    if (!s->has_all_paths && (responds(b) || (!has_paths && has(b, "policies"))))
        add_route(s, rest);
    else if (!s->has_all_paths && needs_not_found)
        add_not_found(s, rest);
    else if (!has_paths && s->out->r->problems.n == 0)
        report_value(s->out->r, b->place,
                     "needs upstream, folder, module, redirect, respond or a path");
    add_fallbacks(s, rest->route);
    if (s->has_all_paths || needs_not_found || responds(b))
        site_checks_note_catch_all(s->out, s->given->host, s->ns);
}

bool site_routes_expand(struct site_output *out, const struct site_routes_site *site)
{
    const struct site_block *b = site->block;
    struct site s = {.out = out, .given = site, .block = b, .ns = site_block_find(b, "namespace")};
    const size_t first_route = json_array_size(json_object_get(out->document, "routes"));
    memcpy(s.name, site->name, strlen(site->name) + 1);
    read_name(&s, b, s.name);
    s.urls = json_object();
    s.reader = (struct site_direct_reader){out, s.ns, s.name};
    s.tree =
        (struct site_tree){out, b, .has_direct = site_direct_read(&s.reader, site->block, s.name)};
    s.has_own_route = responds(b) && json_object_get(site->value, PATH_PATTERN_ALL) == NULL;
    check_one_target(&s, b);
    check_policies(&s, b);
    check_secrets(&s, b);
    s.forwards = reaches_upstream(b);
    if (site_block_has_upstream(b))
        add_service(&s, s.name, b, NULL);
    site_modules_read(&s.reader, site->block, s.name);
    json_each_member (key, value, site->value) {
        if (site_block_is_path(key))
            add_path(&s, key, value);
    }
    add_routes(&s);
    if (s.services == 0)
        report_unused(&s, b);
    if (s.tree.has_direct) {
        site_guards_check(&s.tree);
        site_rewrites_check(&s.tree, s.urls);
    }
    site_notes_add(&s.tree);
    site_fallback_tag(&s.tree);
    site_members_tag(out, first_route, s.name, site->name,
                     site->has_one_host && !s.tree.has_direct);
    json_decref(s.urls);
    site_tree_finish(&s.tree);
    return s.has_exception;
}
