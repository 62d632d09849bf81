#include "config/file/reach/reach_warnings.h"

#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>

#include "config/file/reach/reach_bypass.h"
#include "config/file/sites/site_members.h"
#include "config/model/model_listener.h"
#include "config/model/policies/identity_headers.h"
#include "config/routing/guard_source.h"
#include "config/routing/path_pattern.h"
#include "config/routing/path_sets.h"
#include "core/codec/ip_address.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url_path.h"

#define OR_ACCEPT ", or accept this with tags: [" RESTRICTIONS_BYPASS_TAG "]"

enum { TEXT_SIZE = REACH_MAP_TEXT_SIZE, PLACE_SIZE = 64, CLAIMS_MAX = 16 };

struct job {
    struct reach_map map;
    struct report *r;
    const json_t *routes;
    size_t initial;   /* the number of routes in proxy.init_resources, which come first */
    json_t *reported; /* the set of the targets that have a warning about a bypass */
    json_t *subtrees; /* by site and target: the index of a route that guards or closes a subtree */
};

static const char *place_of(const struct job *j, const struct reach_map_route *r,
                            char out[PLACE_SIZE])
{
    const bool is_initial = r->index < j->initial;
    (void)snprintf(out, PLACE_SIZE, "%sroutes[%zu]", is_initial ? "proxy.init_resources." : "",
                   is_initial ? r->index : r->index - j->initial);
    return out;
}

/* The text follows the request. */
static __attribute__((format(printf, 3, 4))) void warn(const struct job *j,
                                                       const struct reach_map_request *q,
                                                       const char *fmt, ...)
{
    char place[PLACE_SIZE];
    char request[TEXT_SIZE];
    char text[4 * TEXT_SIZE];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    report_warning(j->r, place_of(j, q->route, place), "%s %s", reach_map_describe(q, request),
                   text);
}

static const char *pattern_of(const struct reach_map_route *r)
{
    return r->settings.route->paths.v[0];
}

static bool is_literal(const struct reach_map_route *r)
{
    size_t n = 0;
    return path_pattern_parts(r->routed->v[0], &n)->kind == PATH_PATTERN_LITERAL && n == 1;
}

static bool has_extension(struct str path)
{
    return str_contains(str_skip(path, str_after_last(path, '/')), STR("."));
}

/* --- another request reaches a guarded path --- */

/* Routes that compete for requests have the site's errors, and the server's guard gaps. */
static bool are_neighbors(const struct job *j, const struct reach_map_request *guarded,
                          const struct reach_map_request *open)
{
    const struct model_strings *hosts = &guarded->route->settings.route->match.hosts;
    const char *site = site_members_tag_of(json_array_get(j->routes, open->route->index));
    return json_equal(json_object_get(guarded->route->note, "site"),
                      json_object_get(open->route->note, "site")) != 0 ||
           (site != NULL && model_strings_has(&guarded->route->settings.route->tags, site)) ||
           (guarded->address->router == open->address->router &&
            (hosts->n == 0 || model_listener_hosts_match(hosts, str_of(open->address->host))));
}

static const char *target_key(const struct reach_map_target *t, char out[TEXT_SIZE])
{
    (void)snprintf(out, TEXT_SIZE, "%s %.*s", t->key, STR_ARG(t->mapping.base));
    return out;
}

static const char *site_key(const struct reach_map_route *r, const struct reach_map_target *t,
                            char out[TEXT_SIZE])
{
    (void)snprintf(out, TEXT_SIZE, "%.*s %s", STR_ARG(json_text_member(r->note, "site")), t->key);
    return out;
}

/* Any site may close dotfiles. */
static void note_subtree(const struct job *j, const struct reach_map_route *r)
{
    char key[TEXT_SIZE];
    const struct str text = str_of(pattern_of(r));
    if (r->note == NULL || !path_pattern_text_is_subtree(text) || path_pattern_text_is_all(text) ||
        str_contains(text, STR("/.")) || (r->serves && !restrictions_any(r->settings)))
        return;
    for (size_t i = 0; i < r->targets.n; i++) {
        (void)json_object_set_new_nocheck(j->subtrees, site_key(r, &r->targets.v[i], key),
                                          json_integer((json_int_t)r->index));
    }
}

/* A site that keeps clients out of /admin says that the rest is public, although the staff's host
 * guards all of it. */
static bool is_public_part(const struct job *j, const struct reach_bypass *b)
{
    char key[TEXT_SIZE];
    struct reach_bypass_lack lack;
    const json_t *index =
        json_object_get(j->subtrees, site_key(b->open.request.route, b->open.target, key));
    if (index == NULL || b->lack.is_disabled ||
        !path_pattern_text_is_all(str_of(pattern_of(b->guarded.request.route))) ||
        !str_eq(b->guarded.target->mapping.base, b->open.target->mapping.base) ||
        b->guarded.target->mapping.rewrite != NULL)
        return false;
    const struct reach_map_request subtree =
        reach_map_request(&j->map.v[json_integer_value(index)]);
    return reach_bypass_lacks(&subtree, &b->open.request, false, &lack);
}

/* Only a run shows whether a module passes a request on. Mirrors and shared pages are usually
 * intended, so only the plan reports them, once. */
static bool wants_bypass(void *user, const struct reach_bypass *b)
{
    const struct job *j = user;
    char key[TEXT_SIZE];
    const bool is_chosen = b->lack.is_disabled &&
                           !guard_source_decides(b->open.request.route->settings.route,
                                                 &b->guarded.request.route->settings.route->tags);
    return !reach_map_is_accepted(b->open.request.route) && !b->open.target->is_fallback &&
           !b->guarded.target->is_fallback && !b->open.target->is_indirect &&
           !is_public_part(j, b) &&
           json_object_get(j->reported, target_key(b->open.target, key)) == NULL &&
           (is_chosen || !are_neighbors(j, &b->guarded.request, &b->open.request));
}

static const char *fix_of(const struct reach_bypass *b, char out[TEXT_SIZE])
{
    const struct reach_map_route *guarded = b->guarded.request.route;
    const struct str own = str_of(pattern_of(b->open.request.route));
    const struct str wanted = str_of(pattern_of(guarded));
    const struct str path = str_of(b->open.request.path);
    const struct str direct = str_of(b->guarded.request.path);
    const struct str start = str_slice(path, 0, str_ends(path, direct) ? path.len - direct.len : 0);
    const bool is_all = path_pattern_text_is_all(wanted) || str_eq(wanted, own);
    if (b->open.request.route->is_tcp)
        return "name its clients in policies.access.allow";
    if (b->open.request.route->note != NULL && !is_all && str_ends(path, direct) &&
        path_pattern_text_is_all(own) == (start.len == 0) &&
        (start.len == 0 || wanted.p[0] == '/')) {
        (void)snprintf(out, TEXT_SIZE, "add %.*s%s: {respond: 404} to this site", STR_ARG(start),
                       wanted.p);
    } else if (b->lack.is_disabled && start.len > 0) {
        (void)snprintf(out, TEXT_SIZE,
                       "name each open path, as in %.*s/NAME: {rewrite: /NAME, %s: false}",
                       STR_ARG(start), b->lack.setting);
    } else if (!guarded->serves) {
        (void)snprintf(out, TEXT_SIZE, "close such paths, as in %s: {respond: 404}", path.p);
    } else {
        (void)snprintf(out, TEXT_SIZE, "repeat that %s here", b->lack.setting);
    }
    return out;
}

static void report_bypass(void *user, const struct reach_bypass *b)
{
    const struct job *j = user;
    const struct reach_map_route *open = b->open.request.route;
    char place[PLACE_SIZE];
    char direct[TEXT_SIZE];
    char text[TEXT_SIZE];
    if (b->has_own_guard || b->is_exception)
        return;
    for (size_t i = 0; i < open->targets.n; i++)
        (void)json_object_set_new_nocheck(j->reported, target_key(&open->targets.v[i], text),
                                          json_true());
    warn(j, &b->open.request,
         "reaches the same path of the %s as %s (line %d), without its %s: %s" OR_ACCEPT,
         b->open.target->kind, reach_map_describe(&b->guarded.request, direct),
         report_line(j->r, place_of(j, b->guarded.request.route, place)), b->lack.text,
         fix_of(b, text));
}

/* --- a target gets no request --- */

static bool is_file(const char *path, const char *ending)
{
    char name[TEXT_SIZE];
    struct stat st;
    (void)snprintf(name, sizeof(name), "%s%s", path, ending);
    return stat(name, &st) == 0 && S_ISREG(st.st_mode);
}

/* The folder may be on another machine, so a name with an extension counts as a file. */
static bool serves_no_file(const struct reach_map_request *q)
{
    char sent[REACH_MAP_PATH_SIZE];
    const struct reach_map_target *t = q->route->targets.v;
    return q->route->targets.n == 1 && t->mapping.is_folder && t->mapping.rewrite == NULL &&
           !t->mapping.strips &&
           guard_settings_section(q->route->settings, "static.fallback") == NULL &&
           !has_extension(str_of(q->path)) && reach_map_send(q, t, STR(""), sent) &&
           !is_file(sent, "") &&
           !is_file(sent, str_ends(str_of(sent), STR("/")) ? "index.html" : ".html");
}

static void check_literal_target(const struct job *j, const struct reach_map_route *r)
{
    struct reach_map_request q = reach_map_request(r);
    if (!is_literal(r) || !reach_map_set_example(&q) || r->settings.route->modules.n > 0)
        return;
    const struct str stem = url_path_trim_slash(str_of(pattern_of(r)));
    const bool is_empty = stem.len > 0 && serves_no_file(&q);
    (void)snprintf(q.path, sizeof(q.path), "%.*s/x", STR_ARG(stem));
    /* An endpoint for POST, as in JSON-RPC, has no other pages. */
    if (is_empty ||
        (stem.len == 0 && strcmp(q.method, "GET") == 0 && reach_map_select(&q) == NULL)) {
        warn(j, &q,
             "does not reach this %s, because the pattern matches only %s: write %.*s/**" OR_ACCEPT,
             r->targets.v[0].kind, pattern_of(r), STR_ARG(stem));
    }
}

/* Examples cannot show that another route takes all requests, so the patterns must prove it. */
static void check_shadowed(const struct job *j, const struct reach_map_route *r)
{
    struct reach_map_request q = reach_map_request(r);
    if (reach_map_set_example(&q) ||
        !reach_map_set_path(&q, json_text_str(json_array_get(r->shortest, 0))))
        return;
    const struct reach_map_route *winner = reach_map_select(&q);
    if (winner != NULL && winner->settings.route->match.when == NULL &&
        model_strings_has(&winner->settings.route->methods, "*") &&
        path_pattern_is_regex(winner->routed->v[0]) &&
        path_sets_contains(winner->routed->v[0], r->routed->v[0])) {
        warn(j, &q,
             "goes to %s, like all requests of this path, so its %s gets none: narrow that "
             "expression" OR_ACCEPT,
             pattern_of(winner), r->targets.v[0].kind);
    }
}

/* A response without conditions replaces its target on purpose, as during maintenance. */
static void check_replaced(const struct job *j, const struct reach_map_route *r)
{
    const struct model_route *model = r->settings.route;
    struct reach_map_request q = reach_map_request(r);
    if (model->match.when == NULL && model_strings_has(&model->methods, "*"))
        return;
    const bool has_example = reach_map_set_example(&q);
    q.is_plain = true;
    if (model->match.when == NULL)
        q.method = model_strings_has(&model->methods, "GET") ? "POST" : "GET";
    const struct reach_map_route *other = has_example ? reach_map_select(&q) : r;
    const char *condition = model->match.when != NULL ? "when" : "methods";
    if (other != NULL && other->serves && reach_map_same_target(other, r->targets.v) != NULL)
        return;
    warn(j, &q,
         "does not reach this %s, and no other request does, because %s applies to it too: give "
         "the response its own entry, as in %s: [{%s: ..., %s: ...}]" OR_ACCEPT,
         r->targets.v[0].kind, condition, pattern_of(r), condition,
         guard_settings_section(r->settings, "respond") != NULL ? "respond" : "redirect");
}

static void check_unused(const struct job *j, const struct reach_map_route *r)
{
    struct reach_map_request q = reach_map_request(r);
    if (json_get_bool(r->note, "hidesTarget") && reach_map_set_example(&q)) {
        warn(j, &q,
             "goes here, like all other requests, so the site's own upstream or folder gets none: "
             "delete that, or narrow this path" OR_ACCEPT);
    }
    if (!json_get_bool(r->note, "hasTarget") || r->targets.n == 0)
        return;
    if (r->serves) {
        check_literal_target(j, r);
        check_shadowed(j, r);
    } else {
        check_replaced(j, r);
    }
}

/* --- an identity header reaches its upstream under a second name --- */

static bool extends_name(struct str a, struct str b)
{
    return str_starts(a, b) && str_starts(str_skip(a, b.len), STR("."));
}

/* Names are not resolved. Two unrelated names, or two addresses, count as two servers. */
static bool may_be_one_server(struct str a, struct str b)
{
    struct ip_address ignored;
    const size_t ports[] = {str_after_last(a, ':'), str_after_last(b, ':')};
    if (ports[0] == 0 || ports[1] == 0 || !str_eq(str_skip(a, ports[0]), str_skip(b, ports[1])))
        return false;
    a = str_slice(a, 0, ports[0] - 1);
    b = str_slice(b, 0, ports[1] - 1);
    return str_eq(a, STR("localhost")) != str_eq(b, STR("localhost")) ||
           ip_address_parse(a, &ignored) != ip_address_parse(b, &ignored) || extends_name(a, b) ||
           extends_name(b, a);
}

static struct str forged_header(const struct reach_map_route *r,
                                const struct reach_map_route *owner)
{
    const struct model_strings *tags = &owner->settings.route->tags;
    for (size_t i = 0; i < tags->n; i++) {
        const struct str name = identity_headers_of_tag(tags->v[i], IDENTITY_HEADERS_CLAIM);
        if (name.len > 0 && !identity_headers_is_dropped(r->settings, name))
            return name;
    }
    return STR("");
}

static bool check_identity(const struct job *j, const struct reach_map_route *r,
                           const struct reach_map_route *owner)
{
    const struct str name = forged_header(r, owner);
    for (size_t i = 0; name.len > 0 && i < r->targets.n * owner->targets.n; i++) {
        const char *own = r->targets.v[i % r->targets.n].key;
        const char *trusting = owner->targets.v[i / r->targets.n].key;
        struct reach_map_request q = reach_map_request(r);
        if (!may_be_one_server(str_of(own), str_of(trusting)) || !reach_map_set_example(&q))
            continue;
        warn(j, &q,
             "passes the client's %.*s to an upstream that may be that of %s under a second name, "
             "which trusts the header: write tags: [" IDENTITY_HEADERS_DROP
             "%.*s], or accept this with tags: [" IDENTITY_HEADERS_ACCEPT "]",
             STR_ARG(name), pattern_of(owner), STR_ARG(name));
        return true;
    }
    return false;
}

/* The routes of a site stand together. Returns the index after the last. */
static size_t check_identities(const struct job *j, size_t first)
{
    const struct reach_map_route *all = j->map.v;
    const json_t *site = json_object_get(all[first].note, "site");
    size_t owners[CLAIMS_MAX];
    size_t n = 0;
    size_t end = first;
    for (; end < j->map.n && json_equal(site, json_object_get(all[end].note, "site")) != 0; end++) {
        if (n < CLAIMS_MAX && identity_headers_has_claim(all[end].settings.route))
            owners[n++] = end;
    }
    for (size_t i = first; i < end; i++) {
        bool is_done = !all[i].serves ||
                       model_strings_has(&all[i].settings.route->tags, IDENTITY_HEADERS_ACCEPT);
        for (size_t k = 0; !is_done && k < n; k++)
            is_done = check_identity(j, &all[i], &all[owners[k]]);
    }
    return end > first ? end : first + 1;
}

static void check_all(struct job *j)
{
    for (size_t i = 0; i < j->map.n; i++)
        note_subtree(j, &j->map.v[i]);
    reach_bypass_search(&j->map, &j->map,
                        &(struct reach_bypass_visitor){wants_bypass, report_bypass, j});
    for (size_t i = 0; i < j->map.n; i++) {
        const struct reach_map_route *r = &j->map.v[i];
        if (r->note == NULL || r->addresses.n == 0 || reach_map_is_accepted(r))
            continue;
        check_unused(j, r);
    }
    for (size_t i = 0; i < j->map.n;)
        i = check_identities(j, i);
}

void reach_warnings_report(const json_t *lists, const struct sites *sites, struct report *r)
{
    if (json_object_size(sites->notes) == 0 || r->problems.n > 0)
        return;
    struct job j = {.r = r,
                    .routes = json_object_get(lists, "routes"),
                    .reported = json_object(),
                    .subtrees = json_object()};
    j.initial = json_array_size(j.routes) - sites->route_count;
    if (reach_map_init(&j.map, lists, sites->notes))
        check_all(&j);
    reach_map_finish(&j.map);
    json_decref(j.reported);
    json_decref(j.subtrees);
}
