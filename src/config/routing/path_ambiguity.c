#include "config/routing/path_ambiguity.h"

#include <stdlib.h>

#include "config/model/policies/restrictions.h"
#include "config/routing/guard_claim.h"
#include "config/routing/guard_cover.h"
#include "config/routing/path_pattern.h"
#include "config/routing/path_readings.h"
#include "config/routing/redirect_target.h"
#include "core/base/mem.h"

struct search {
    struct path_ambiguity *a;
    const struct path_pattern *pattern; /* of the request's match; may be NULL */
    bool forwards;                      /* the route has an upstream or a module */
    unsigned steps;                     /* of the current reading */
    bool only_guards;                   /* the second pass: all options, for guards */
};

static bool has_option(const struct search *s, enum path_ambiguity_option option)
{
    return s->only_guards || (s->a->options & option) != 0;
}

static bool needs_second_pass(const struct path_ambiguity *a)
{
    return a->options != PATH_AMBIGUITY_ALL && router_marks_version(a->router) != 0;
}

/* "/secret;.css" matches "/{name}.css" only by bytes that the upstream discards. */
static bool only_drops_parameters(unsigned steps)
{
    return steps == PATH_READINGS_PARAMETERS ||
           steps == (PATH_READINGS_DELIMITERS | PATH_READINGS_DECODED_PARAMETERS);
}

/* Returns true if other continues the request's pattern with a slash. An added slash must not close
 * the route of a collection because its members are guarded. */
static bool is_below(const struct search *s, const struct path_pattern *other)
{
    const struct str own = path_pattern_canonical(s->pattern);
    const struct str text = path_pattern_canonical(other);
    return str_starts(text, own) && str_starts(str_skip(text, own.len), STR("/"));
}

/* Returns true if the request's route is a deliberate exception to the route with that pattern: both
 * match the request's path, and the router prefers the former. */
static bool is_exception_to(const struct search *s, struct path_pattern *other)
{
    if (s->steps == PATH_READINGS_TRAILING_SLASH && s->pattern != NULL && is_below(s, other))
        return true;
    return !only_drops_parameters(s->steps) && router_matches(other, s->a->request->path);
}

bool path_ambiguity_covers(struct path_ambiguity *a, struct guard_settings own,
                           struct guard_settings other)
{
    const json_t *redirect = guard_settings_section(other, "redirect");
    /* The simplest reading comes first. Later ones may differ in what the redirect only copies. */
    if (redirect != NULL && redirect_target_is(redirect, a->reading, a->match, a->request))
        a->redirector = a->match->target;
    return guard_settings_cover_except(own, other,
                                       a->redirector == a->match->target ? "redirect" : NULL);
}

static bool is_covered(struct path_ambiguity *a, struct str path, const struct router_match *m)
{
    a->reading = path;
    a->match = m;
    const bool covers = a->covers(a, m->target);
    a->match = NULL;
    return covers;
}

/* A guard covers its own path with either ending, so the trailing slash adds nothing. */
static enum router_result try_covers(const struct search *s, const struct router_request *reading,
                                     const struct router_match *m)
{
    struct path_ambiguity *a = s->a;
    if ((s->steps & PATH_READINGS_TRAILING_SLASH) != 0 || router_marks_version(a->router) == 0)
        return ROUTER_NO_PATH;
    const struct guard_cover_reading r = {reading, m, a->request->path, s->only_guards};
    const enum router_result result = guard_cover_check_reading(a->cover, &r);
    if (result == ROUTER_FOUND)
        a->bypassed = a->cover->guarded;
    return result;
}

/* Returns true if the current reading does not count for that route. */
static bool is_spared(const struct search *s, void *target)
{
    const struct guard_cover *cover = s->a->cover;
    if (cover == NULL)
        return false;
    const struct model_route *other = cover->settings_of(target).route;
    if (s->only_guards) /* on Kubernetes, only the settings add readings */
        return !restrictions_guard_spellings(other) ||
               (other->guards == NULL && guard_claim_is_provided(other));
    return (s->steps & PATH_READINGS_TRAILING_SLASH) != 0 &&
           guard_claim_tells_slash_apart(cover->own.route, other);
}

static enum router_result try_path(void *user, struct str path)
{
    const struct search *s = user;
    struct path_ambiguity *a = s->a;
    struct router_request request = *a->request;
    struct router_match m __attribute__((uninitialized));
    request.path = path;
    const enum router_result result = router_select(a->router, &request, &m);
    if (result == ROUTER_TOO_COMPLEX)
        return result;
    if (result != ROUTER_FOUND || m.target == a->target || is_spared(s, m.target) ||
        is_covered(a, path, &m) || is_exception_to(s, m.pattern))
        return try_covers(s, &request, result == ROUTER_FOUND ? &m : NULL);
    a->bypassed = m.target;
    return ROUTER_FOUND;
}

static enum router_result try_spellings(struct search *s, struct str path)
{
    const struct path_ambiguity *a = s->a;
    const enum router_result result =
        str_eq(path, a->request->path) ? ROUTER_NO_PATH : try_path(s, path);
    if (result != ROUTER_NO_PATH || !has_option(s, PATH_AMBIGUITY_CASE))
        return result;
    return router_each_spelling(a->router, a->request->head, path, try_path, s);
}

/* Tries each subset of the steps. space has path.len + 1 bytes. */
static enum router_result try_readings(struct search *s, struct str path, char *space)
{
    unsigned all = s->forwards ? path_readings_steps(path) : 0;
    enum router_result result = ROUTER_NO_PATH;
    if (s->forwards && has_option(s, PATH_AMBIGUITY_TRAILING_SLASH))
        all |= PATH_READINGS_TRAILING_SLASH;
    s->steps = 0;
    do {
        const struct str reading = path_readings_apply(path, s->steps, space);
        if (reading.len > 0)
            result = try_spellings(s, reading);
        s->steps = (s->steps - all) & all;
    } while (s->steps != 0 && result == ROUTER_NO_PATH);
    return result;
}

/* Regular expressions have no spelling to adopt, but are usually in lower case. Writes the path with
 * its parameters in lower case, except for escapes. */
static struct str lower_parameters(struct str path, const struct router_match *m, char *out)
{
    memcpy(out, path.p, path.len);
    for (uint32_t i = 0; i < m->param_count; i++) {
        const struct str value = m->params[i].value;
        const size_t from = value.len > 0 ? (size_t)(value.p - path.p) : 0;
        for (size_t at = from; at < from + value.len; at++) {
            if (out[at - (at > 0)] != '%' && (at < 2 || out[at - 2] != '%'))
                out[at] = str_lower(out[at]);
        }
    }
    return (struct str){out, path.len};
}

/* stripPath or a rewrite can make the wildcard's value the start of the upstream's path. Writes the
 * path without the authority that a URL parser then finds, or returns an empty string. */
static struct str drop_inner_authority(struct str path, const struct router_match *m, char *out)
{
    if (m->param_count == 0 || !str_eq(m->params[m->param_count - 1].name, STR("*")))
        return (struct str){0};
    const struct str rest =
        path_pattern_strip(m->pattern, path, m->params[m->param_count - 1].value);
    const size_t prefix = path.len - rest.len;
    if (prefix == 0 || !str_starts(rest, STR("//")))
        return (struct str){0};
    memcpy(out, path.p, prefix);
    return (struct str){
        out, prefix + path_readings_apply(rest, PATH_READINGS_AUTHORITY, out + prefix).len};
}

/* The static policy rejects the other readings itself, but a file system may ignore case. */
static enum router_result run_pass(struct path_ambiguity *a, const struct router_match *m,
                                   struct guard_settings own, bool only_guards)
{
    const struct str path = a->request->path;
    struct search s = {.a = a,
                       .pattern = m->pattern,
                       .forwards = guard_settings_forwards(own),
                       .only_guards = only_guards};
    if (!s.forwards && guard_settings_section(own, "static") == NULL)
        return ROUTER_NO_PATH;
    char *space = mem_resize(NULL, 2, path.len + 1);
    enum router_result result = try_readings(&s, path, space);
    if (result == ROUTER_NO_PATH && has_option(&s, PATH_AMBIGUITY_CASE)) {
        const struct str lower = lower_parameters(path, m, space + path.len + 1);
        if (!str_eq(lower, path))
            result = try_readings(&s, lower, space);
    }
    if (result == ROUTER_NO_PATH && s.forwards &&
        (own.route->strip_path || guard_settings_section(own, "rewrite") != NULL)) {
        const struct str shorter = drop_inner_authority(path, m, space + path.len + 1);
        if (shorter.len > 0)
            result = try_readings(&s, shorter, space);
    }
    free(space);
    return result;
}

enum router_result path_ambiguity_check(struct path_ambiguity *a, const struct router_match *m,
                                        struct guard_settings own)
{
    const enum router_result result = run_pass(a, m, own, false);
    return result == ROUTER_NO_PATH && needs_second_pass(a) ? run_pass(a, m, own, true) : result;
}

enum router_result path_ambiguity_check_at(struct path_ambiguity *a, struct str path)
{
    const enum router_result result = try_spellings(&(struct search){.a = a}, path);
    return result == ROUTER_NO_PATH && needs_second_pass(a)
               ? try_spellings(&(struct search){.a = a, .only_guards = true}, path)
               : result;
}
