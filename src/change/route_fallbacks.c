#include "change/route_fallbacks.h"

#include <string.h>

#include "codec/json/json.h"
#include "model/model_listener.h"
#include "route/path_pattern.h"

enum {
    PATTERNS_MAX = 32,
    SAME_PATH_MAX = 64, /* routes that are compared for one pattern */
};

void route_fallbacks_add(struct route_fallbacks *f, const struct model_route *route)
{
    if (route->match.digest != 0)
        return;
    if (f->by_path == NULL)
        f->by_path = json_object();
    for (size_t i = 0; i < route->paths.n; i++) {
        struct path_pattern *p = NULL;
        if (path_pattern_create(str_of(route->paths.v[i]), &p, NULL) != ERR_OK)
            continue;
        const struct str key = path_pattern_canonical(p);
        if (json_object_getn(f->by_path, key.p, key.len) == NULL)
            (void)json_object_setn_new_nocheck(f->by_path, key.p, key.len, json_array());
        (void)json_array_append_new(json_object_getn(f->by_path, key.p, key.len),
                                    json_integer((json_int_t)f->n));
        path_pattern_unref(p);
    }
    vec_push(f, route);
}

void route_fallbacks_finish(struct route_fallbacks *f)
{
    json_decref(f->by_path);
    f->by_path = NULL;
    vec_finish(f);
}

static void add_pattern(json_t *patterns, struct str base, const char *wildcard)
{
    if (json_array_size(patterns) < PATTERNS_MAX)
        (void)json_array_append_new(patterns, json_sprintf("%.*s%s", STR_ARG(base), wildcard));
}

json_t *route_fallbacks_patterns(const char *path)
{
    json_t *patterns = json_array();
    struct path_pattern *p = NULL;
    if (path[0] != '/' || path_pattern_create(str_of(path), &p, NULL) != ERR_OK)
        return patterns;
    struct str base = path_pattern_canonical(p);
    add_pattern(patterns, base, "");
    if (str_ends(base, STR("/**"))) {
        base.len -= strlen("/**");
    } else if (str_ends(base, STR("/*"))) {
        base.len -= strlen("/*");
        add_pattern(patterns, base, "/**");
    } else if (!path_pattern_is_prefix(p)) {
        add_pattern(patterns, base, "/**");
    }
    while (base.len > 0) {
        if (base.p[--base.len] != '/')
            continue;
        add_pattern(patterns, base, "/*");
        add_pattern(patterns, base, "/**");
    }
    path_pattern_unref(p);
    return patterns;
}

bool route_fallbacks_lists(const struct model_route *route, const char *method)
{
    for (size_t i = 0; i < route->methods.n; i++) {
        if (strcmp(route->methods.v[i], method) == 0)
            return true;
    }
    return false;
}

static const struct model_route *find_among(const struct route_fallbacks *f, const json_t *indexes,
                                            const struct model_route *route, bool has_hosts,
                                            const char *method)
{
    for (size_t i = 0; i < json_array_size(indexes) && i < SAME_PATH_MAX; i++) {
        const struct model_route *other = f->v[json_integer_value(json_array_get(indexes, i))];
        if ((other->match.hosts.n > 0) == has_hosts && route_fallbacks_lists(other, method) &&
            model_listener_routes_meet(route, other) &&
            model_listener_hosts_overlap(&route->match.hosts, &other->match.hosts))
            return other;
    }
    return NULL;
}

static struct route_fallbacks_match find(const struct route_fallbacks *f,
                                         const struct model_route *route, bool has_hosts,
                                         const json_t *patterns, const char *method)
{
    for (size_t i = 0; i < json_array_size(patterns); i++) {
        const struct str key = json_text_str(json_array_get(patterns, i));
        const json_t *indexes = json_object_getn(f->by_path, key.p, key.len);
        const struct model_route *listed = find_among(f, indexes, route, has_hosts, method);
        const struct model_route *winner =
            listed != NULL ? listed : find_among(f, indexes, route, has_hosts, "*");
        if (winner != NULL)
            return (struct route_fallbacks_match){winner, i == 0 && listed != NULL};
    }
    return (struct route_fallbacks_match){0};
}

struct route_fallbacks_match route_fallbacks_find(const struct route_fallbacks *f,
                                                  const struct model_route *route,
                                                  const json_t *patterns, const char *method)
{
    struct route_fallbacks_match match = {0};
    if (route->match.hosts.n > 0)
        match = find(f, route, true, patterns, method);
    return match.route != NULL ? match : find(f, route, false, patterns, method);
}
