/* Guards are filed under their target and the folder in which their paths begin there. A route looks
 * up the folders above and below its own. Patterns propose requests, and the router confirms them. */
#include "config/file/reach/reach_bypass.h"

#include <stdio.h>

#include "config/model/routes/route_match.h"
#include "config/routing/path_overlap.h"
#include "config/routing/path_pattern.h"
#include "config/routing/path_sets.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url_path.h"

/* Each route gets a minimum, and a share of the maximum. */
enum { PAIRS_MIN = 32, PAIRS_MAX = 100000, TWINS_MIN = 2, TWINS_MAX = 2000 };
enum { METHODS_MAX = 8, PATTERNS_MAX = 16, SEARCHES_MAX = 256, KEY_SIZE = 2048 };

/* --- guards --- */

/* Returns the status with which a route closes its paths, or 0. Other errors protect nothing. */
static json_int_t blocking_status(const struct reach_map_route *r)
{
    const json_int_t status =
        json_integer_value(guard_settings_section(r->settings, "respond.status"));
    return !r->serves && (status == 401 || status == 403 || status == 404) ? status : 0;
}

bool reach_bypass_lacks(const struct reach_map_request *guarded,
                        const struct reach_map_request *open, bool may_be_alternative,
                        struct reach_bypass_lack *ret)
{
    const struct model_route *model = open->route->settings.route;
    struct model_route untagged = *model;
    untagged.tags = (struct model_strings){0};
    struct restrictions_lack lack = restrictions_lacking(
        &(struct restrictions_query){.a = guarded->route->settings,
                                     .b = {&untagged, open->route->settings.ns},
                                     .inherited = model->policies,
                                     .inherits_false = true,
                                     .may_be_alternative = may_be_alternative});
    if (blocking_status(guarded->route) != 0)
        lack = (struct restrictions_lack){.policy = "respond"};
    if (lack.policy == NULL && guarded->address->needs_certificate &&
        !open->address->needs_certificate)
        lack.policy = "clientCaFile";
    if (lack.policy == NULL || !open->route->serves)
        return false;
    const bool is_module = lack.policy == restrictions_guards;
    if (is_module)
        lack = (struct restrictions_lack){.policy = "guard"};
    ret->setting = lack.policy;
    ret->is_disabled = json_is_false(json_object_get(model->policies, lack.policy)) ||
                       model_strings_has(&model->tags, "public") ||
                       (is_module && (model_strings_has(&model->tags, RESTRICTIONS_NO_GUARD_TAG) ||
                                      model_strings_has(&model->tags, RESTRICTIONS_BYPASS_TAG)));
    (void)restrictions_describe(lack, ret->text);
    return true;
}

/* Returns a new list of the ways in which anonymous clients are kept out. */
static json_t *guard_names(const struct reach_map_request *q)
{
    json_t *names = restrictions_names(q->route->settings);
    if (q->address->needs_certificate)
        json_push(names, json_string("mtls"));
    return names;
}

static bool has_other_name(const json_t *names, json_t *known)
{
    json_each (name, names) {
        if (!json_text_has_name(known, json_text_str(name)))
            return true;
    }
    return false;
}

/* A guard for the same paths may be of another kind, or admit other callers. It must not be a mere
 * part of the first. A 404 for all of a route's paths only says that the host does not serve them. */
static bool has_own_guard(const struct reach_bypass *b, bool is_for_same_paths)
{
    const struct restrictions_query q = {.a = b->guarded.request.route->settings,
                                         .b = b->open.request.route->settings};
    const json_int_t status = blocking_status(b->guarded.request.route);
    json_t *wanted = guard_names(&b->guarded.request);
    json_t *given = guard_names(&b->open.request);
    const bool is_guarded = json_array_size(given) > 0;
    const bool is_other = has_other_name(given, wanted);
    const bool is_alike =
        is_guarded && !has_other_name(wanted, given) && restrictions_lacking(&q).field == NULL;
    json_decref(wanted);
    json_decref(given);
    if (route_match_clients(q.b.route->match.when) != NULL)
        return true;
    return status != 0 ? is_other || (status == 404 && is_for_same_paths)
                       : is_for_same_paths && (is_other || is_alike);
}

/* --- two requests for one path --- */

static bool keeps_path(const struct reach_bypass_side *s)
{
    return s->target->mapping.rewrite == NULL && !s->target->mapping.strips;
}

static size_t pattern_count(const struct reach_bypass_side *s)
{
    return s->request.route->routed->n < PATTERNS_MAX ? s->request.route->routed->n : PATTERNS_MAX;
}

static bool leads_to(void *user, struct str path, struct str wanted)
{
    struct reach_bypass_side *s = user;
    char sent[REACH_MAP_PATH_SIZE];
    return reach_map_set_path(&s->request, path) &&
           reach_map_send(&s->request, s->target, wanted, sent) &&
           str_eq_nocase(str_of(sent), wanted);
}

/* Finds a request of one side that gets as far as that of the other. */
static bool follow(const struct reach_bypass_side *from, struct reach_bypass_side *to)
{
    char sent[REACH_MAP_PATH_SIZE];
    size_t searches = 0;
    const struct route_target_search search = {leads_to, to, &searches, SEARCHES_MAX};
    const struct route_target *mapping = &to->target->mapping;
    if (!reach_map_send(&from->request, from->target, STR(""), sent) ||
        !str_starts(str_of(sent), mapping->base))
        return false;
    if (keeps_path(to))
        return leads_to(to, str_of(sent + mapping->base.len), str_of(sent));
    for (size_t i = 0; i < pattern_count(to); i++) {
        if (route_target_find_source(mapping, to->request.route->routed->v[i], str_of(sent),
                                     &search))
            return true;
    }
    return false;
}

static bool follow_variants(struct reach_bypass_side *from, struct reach_bypass_side *to,
                            struct str path)
{
    for (size_t i = 0; i < PATH_OVERLAP_VARIANTS; i++) {
        if (reach_map_set_variant(&from->request, path, i) && follow(from, to))
            return true;
    }
    return false;
}

static bool follow_examples(struct reach_bypass_side *from, struct reach_bypass_side *to)
{
    for (size_t i = 0; i < pattern_count(from); i++) {
        if (follow_variants(from, to,
                            json_text_str(json_array_get(from->request.route->shortest, i))))
            return true;
    }
    return false;
}

/* Returns true for a literal path, with or without all below it. */
static bool is_simple(const struct path_pattern *p)
{
    size_t n = 0;
    const struct path_pattern_part *parts = path_pattern_parts(p, &n);
    return n <= 2 && (parts[n - 1].kind == PATH_PATTERN_SUBTREE ||
                      (n == 1 && parts[0].kind == PATH_PATTERN_LITERAL));
}

static bool follow_overlap(struct reach_bypass_side *from, struct reach_bypass_side *to,
                           const struct path_pattern *other)
{
    struct buf path;
    bool found = false;
    buf_init(&path, REACH_MAP_PATH_SIZE);
    for (size_t i = 0; other != NULL && !found && i < pattern_count(from); i++) {
        const struct path_pattern *own = from->request.route->routed->v[i];
        buf_clear(&path);
        found = !is_simple(own) && path_overlap_find(own, other, &path) &&
                follow_variants(from, to, buf_str(&path));
    }
    buf_finish(&path);
    return found;
}

/* A parameter or expression may have to be what the other side's pattern or rewrite puts there. */
static bool follow_overlaps(struct reach_bypass_side *from, struct reach_bypass_side *to)
{
    struct path_pattern *start =
        route_target_start(&to->target->mapping, from->target->mapping.base);
    bool found = follow_overlap(from, to, start);
    path_pattern_unref(start);
    for (size_t i = 0; !found && i < pattern_count(to); i++)
        found = follow_overlap(from, to, to->request.route->routed->v[i]);
    return found;
}

/* Returns true if the guard also covers a typical request of the open route. Otherwise it is for
 * some of that route's paths, about which the route's own settings say nothing. */
static bool is_for_same_paths(struct reach_bypass b)
{
    struct reach_bypass_lack lack;
    if (!reach_map_set_example(&b.open.request) || follow(&b.open, &b.guarded))
        return true;
    struct reach_map_request wider = b.guarded.request;
    (void)reach_map_set_path(&wider, str_of(b.open.request.path));
    wider.route = reach_map_select(&wider);
    return wider.route != NULL && wider.route->serves &&
           !reach_bypass_lacks(&b.guarded.request, &wider, false, &lack);
}

/* If another route gets the requests that miss the conditions, that one decides what is guarded. */
static bool is_decisive(struct reach_map_request guarded)
{
    guarded.is_plain = true;
    const struct reach_map_route *winner = reach_map_select(&guarded);
    return winner == NULL || winner == guarded.route;
}

static bool try_method(struct reach_bypass *b, const char *method)
{
    b->guarded.request.method = b->open.request.method = method;
    const bool reaches_any = follow_examples(&b->guarded, &b->open);
    if ((!reaches_any && !follow_examples(&b->open, &b->guarded) &&
         !follow_overlaps(&b->guarded, &b->open) && !follow_overlaps(&b->open, &b->guarded)) ||
        !is_decisive(b->guarded.request))
        return false;
    const struct path_pattern *own = b->open.request.route->routed->v[0];
    const bool is_same = is_for_same_paths(*b);
    const bool names_path = !reaches_any || (is_simple(own) && !path_pattern_is_prefix(own)) ||
                            strcmp(b->guarded.request.path, b->open.request.path) == 0;
    b->is_exception = b->lack.is_disabled && is_same && names_path;
    b->has_own_guard =
        !b->lack.is_disabled && has_own_guard(b, is_same || b->open.request.route->is_tcp);
    return true;
}

/* A folder serves no writes, and a preflight has no credential. */
static bool find_requests(struct reach_bypass *b)
{
    const struct model_strings *methods = &b->guarded.request.route->settings.route->methods;
    if (b->open.target->mapping.is_folder)
        return try_method(b, "GET");
    if (model_strings_has(methods, "*"))
        methods = &b->open.request.route->settings.route->methods;
    if (model_strings_has(methods, "*"))
        return try_method(b, "GET") || try_method(b, "POST") || try_method(b, "DELETE");
    for (size_t i = 0; i < methods->n && i < METHODS_MAX; i++) {
        if (strcmp(methods->v[i], "OPTIONS") != 0 && try_method(b, methods->v[i]))
            return true;
    }
    return false;
}

/* --- the index --- */

/* One route, from one of its addresses to one of its targets. */
struct way {
    const struct reach_map_route *route;
    const struct reach_map_address *address;
    const struct reach_map_target *target;
};

struct search {
    const struct reach_bypass_visitor *visitor;
    VEC_OF(struct way); /* the guarded ones */
    json_t *at;         /* their positions, by folder */
    json_t *below;      /* likewise, by each folder above */
    json_t *twins;      /* counts those that differ only in host and callers */
    size_t twins_max;
    size_t pairs_max;
};

static struct reach_bypass_side side_of(struct way w)
{
    return (struct reach_bypass_side){{.route = w.route, .address = w.address}, w.target};
}

/* Writes the target, and the whole segments with which all of its paths begin. */
static struct str folder_of(struct way w, char out[KEY_SIZE])
{
    const struct route_target *t = &w.target->mapping;
    struct str start = json_text_member(t->rewrite, "path");
    bool is_whole = start.len == 0;
    start = is_whole ? json_text_member(t->rewrite, "prefix")
                     : str_slice(start, 0, str_index(start, '{', 0));
    if (t->rewrite == NULL && !t->strips && w.route->routed->n == 1) {
        start = path_sets_prefix(w.route->routed->v[0]);
        is_whole = is_simple(w.route->routed->v[0]);
    }
    start = url_path_trim_slash(is_whole ? start : str_slice(start, 0, str_after_last(start, '/')));
    (void)snprintf(out, KEY_SIZE, "%s %.*s%.*s", w.target->key, STR_ARG(t->base), STR_ARG(start));
    return str_of(out);
}

static void post(json_t *index, struct str key, size_t position)
{
    if (json_object_getn(index, key.p, key.len) == NULL)
        (void)json_object_setn_new_nocheck(index, key.p, key.len, json_array());
    json_push(json_object_getn(index, key.p, key.len), json_integer((json_int_t)position));
}

/* A few of many sites with the same guarded path stand for all. */
static bool has_enough_twins(struct search *s, struct way w, struct str folder)
{
    char key[2 * KEY_SIZE];
    const struct model_route *model = w.route->settings.route;
    json_t *names =
        guard_names(&(struct reach_map_request){.route = w.route, .address = w.address});
    char *kinds = json_dumps(names, JSON_COMPACT);
    (void)snprintf(key, sizeof(key), "%.*s %s %s %s", STR_ARG(folder), model->paths.v[0],
                   model->methods.v[0], kinds);
    free(kinds);
    json_decref(names);
    const json_int_t count = json_get_int(s->twins, key);
    (void)json_object_set_new_nocheck(s->twins, key, json_integer(count + 1));
    return (size_t)count >= s->twins_max;
}

static void add_guard(struct search *s, struct way w)
{
    char space[KEY_SIZE];
    if (w.target->is_indirect)
        return;
    if (w.route->serves ? !w.address->needs_certificate && !restrictions_any(w.route->settings)
                        : blocking_status(w.route) == 0)
        return;
    const struct str folder = folder_of(w, space);
    if (has_enough_twins(s, w, folder))
        return;
    post(s->at, folder, s->n);
    for (size_t len = strlen(w.target->key); len < folder.len; len++) {
        if (folder.p[len] == '/')
            post(s->below, str_slice(folder, 0, len), s->n);
    }
    vec_push(s, w);
}

/* A fixed response has error pages too. Such pages often lie in a closed path, or in the folder of
 * a site that is guarded as a whole, and are still meant for all. */
static bool lacks_guard(struct reach_bypass *b)
{
    const struct reach_map_route *guarded = b->guarded.request.route;
    if (!b->open.target->is_page)
        return reach_bypass_lacks(&b->guarded.request, &b->open.request, false, &b->lack);
    if (!guarded->serves || model_strings_has(&guarded->settings.route->paths, PATH_PATTERN_ALL))
        return false;
    struct reach_map_route route = *b->open.request.route;
    struct model_route model = *route.settings.route;
    model.policies = json_copy(model.policies);
    if (!route.serves)
        (void)json_object_del(model.policies, "respond");
    route.settings.route = &model;
    route.serves = true;
    const struct reach_map_request open = {.route = &route, .address = b->open.request.address};
    const bool lacks = reach_bypass_lacks(&b->guarded.request, &open, false, &b->lack);
    json_decref(model.policies);
    return lacks;
}

static void compare_with(const struct search *s, struct way w, const json_t *guards, size_t *left)
{
    const struct reach_bypass_visitor *v = s->visitor;
    for (size_t i = 0; i < json_array_size(guards) && *left > 0; i++, --*left) {
        struct reach_bypass b = {.guarded =
                                     side_of(s->v[json_integer_value(json_array_get(guards, i))]),
                                 .open = side_of(w)};
        if (lacks_guard(&b) && (v->wants == NULL || v->wants(v->user, &b)) && find_requests(&b))
            v->found(v->user, &b);
    }
}

static void compare(struct search *s, struct way w)
{
    char space[KEY_SIZE];
    const struct str folder = folder_of(w, space);
    size_t left = w.route->serves || w.target->is_page ? s->pairs_max : 0;
    for (size_t len = strlen(w.target->key); len <= folder.len; len++) {
        if (len == folder.len || folder.p[len] == '/')
            compare_with(s, w, json_object_getn(s->at, folder.p, len), &left);
    }
    compare_with(s, w, json_object_getn(s->below, folder.p, folder.len), &left);
}

static void each_way(struct search *s, const struct reach_map *m,
                     void (*fn)(struct search *s, struct way w))
{
    for (size_t k = 0; k < m->n; k++) {
        const struct reach_map_route *r = &m->v[k];
        for (size_t i = 0; i < r->addresses.n * r->targets.n; i++)
            fn(s,
               (struct way){r, &r->addresses.v[i / r->targets.n], &r->targets.v[i % r->targets.n]});
        for (size_t i = 0; i < r->addresses.n * r->indirect.n; i++)
            fn(s, (struct way){r, &r->addresses.v[i / r->indirect.n],
                               &r->indirect.v[i % r->indirect.n]});
    }
}

void reach_bypass_search(const struct reach_map *guards, const struct reach_map *routes,
                         const struct reach_bypass_visitor *v)
{
    size_t ways = 1;
    for (size_t i = 0; i < routes->n; i++)
        ways += routes->v[i].addresses.n * (routes->v[i].targets.n + routes->v[i].indirect.n);
    struct search s = {v,
                       .at = json_object(),
                       .below = json_object(),
                       .twins = json_object(),
                       .twins_max = TWINS_MIN + TWINS_MAX / ways,
                       .pairs_max = PAIRS_MIN + PAIRS_MAX / ways};
    each_way(&s, guards, add_guard);
    if (s.n > 0)
        each_way(&s, routes, compare);
    json_decref(s.at);
    json_decref(s.below);
    json_decref(s.twins);
    vec_finish(&s);
}
