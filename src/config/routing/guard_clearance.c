#include "config/routing/guard_clearance.h"

#include <string.h>

#include "config/routing/guard_rewrite.h"
#include "config/routing/path_cover.h"
#include "config/routing/path_pattern.h"
#include "config/routing/regexp.h"
#include "core/base/mem.h"

enum {
    PROOFS_MIN = 2,
    PROOFS_MAX = 64,
    TEXT_MAX = 12,
    WORK_MAX = 512,  /* steps of one proof; a mark is one */
    WORK_ROUTE = 16, /* for comparing the settings of its route */
};

struct guard_clearance *guard_clearance_create(const struct model_route *route)
{
    const size_t hosts = route->match.hosts.n > 0 ? route->match.hosts.n : 1;
    const size_t wanted = route->paths.n * hosts * (route->listeners.n + 1);
    const size_t count = wanted < PROOFS_MIN   ? PROOFS_MIN
                         : wanted < PROOFS_MAX ? wanted
                                               : PROOFS_MAX;
    struct guard_clearance *x = mem_alloc(sizeof(*x) + count * sizeof(x->v[0]));
    x->count = (uint32_t)count;
    return x;
}

/* --- patterns --- */

static struct str next_segment(struct str *rest)
{
    const size_t end = rest->len > 0 ? str_index(*rest, '/', 1) : 0;
    const struct str segment = str_slice(*rest, end > 0, end);
    *rest = str_skip(*rest, end);
    return segment;
}

/* Returns false if no path of a is one of b, in any letter case and with either ending. */
static bool may_meet(const struct path_pattern *a, const struct path_pattern *b)
{
    struct str x = path_pattern_canonical(a);
    struct str y = path_pattern_canonical(b);
    if (path_pattern_is_regex(a) || path_pattern_is_regex(b) || str_contains(x, STR("{:")) ||
        str_contains(y, STR("{:")))
        return true;
    while (x.len + y.len > 0) {
        const struct str of_a = next_segment(&x);
        const struct str of_b = next_segment(&y);
        if (str_ends(of_a, STR("*")) || str_ends(of_b, STR("*")))
            return true;
        if (str_contains(of_a, STR("{")) || str_contains(of_b, STR("{"))
                ? of_a.len == 0 || of_b.len == 0
                : !str_eq_nocase(of_a, of_b))
            return false;
    }
    return true;
}

/* --- texts --- */

struct text {
    char v[TEXT_MAX];
    size_t len;
};

/* Keeps the longest. A path has a final slash in only one of its spellings. */
static void consider(void *user, struct str text)
{
    struct text *best = user;
    text = str_slice(text, 0, text.len < TEXT_MAX ? text.len : TEXT_MAX);
    while (str_ends(text, STR("/")))
        text.len--;
    if (text.len <= best->len)
        return;
    for (best->len = 0; best->len < text.len; best->len++)
        best->v[best->len] = str_lower(text.p[best->len]);
}

/* Adds a text that each path of the pattern has, and so each path below them. Returns false if it
 * knows none, or has no room. */
static bool add_text(struct guard_clearance_proof *proof, const struct path_pattern *pattern)
{
    struct text best = {0};
    size_t n = 0;
    const struct path_pattern_part *parts = path_pattern_parts(pattern, &n);
    for (size_t i = 0; i < n; i++) {
        if (parts[i].kind == PATH_PATTERN_LITERAL)
            consider(&best, parts[i].text);
        else if (parts[i].kind == PATH_PATTERN_REGEX)
            regexp_each_literal(parts[i].text, consider, &best);
    }
    if (guard_clearance_has_text(proof, (struct str){best.v, best.len}))
        return true;
    const size_t used = strlen(proof->texts);
    if (best.len == 0 || used + 1 + best.len >= sizeof(proof->texts))
        return false;
    proof->texts[used] = (char)best.len;
    memcpy(proof->texts + used + 1, best.v, best.len);
    return true;
}

bool guard_clearance_has_text(const struct guard_clearance_proof *p, struct str path)
{
    for (const char *at = p->texts; *at != 0; at += 1 + *at) {
        const struct str text = {at + 1, (size_t)*at};
        const char first = (char)(text.p[0] | 0x20);
        for (size_t i = 0; i + text.len <= path.len; i++) {
            if ((path.p[i] | 0x20) == first && str_starts_nocase(str_skip(path, i), text))
                return true;
        }
    }
    return false;
}

/* --- the proof --- */

struct prover {
    const struct guard_cover *cover;
    struct path_pattern *pattern;
    struct str wildcard;
    size_t work;
    struct guard_clearance_proof *proof;
};

/* A spelling cannot bypass a route that matches the request's own path too. */
static bool is_harmless(const struct prover *p, const struct guarded_paths_mark *mark)
{
    const struct guard_cover *c = p->cover;
    const struct guard_settings other = c->settings_of(router_resolve(c->router, mark->target));
    struct guard_claim claim = {other.route, mark, p->wildcard, c->own, .pattern = p->pattern};
    if (other.route == c->own.route || guard_settings_cover(c->own, other))
        return true;
    return !path_pattern_is_regex(mark->pattern) &&
           path_cover_contains(mark->pattern, p->pattern) &&
           (mark->cover == NULL || guard_claim_lacking(&claim).policy == NULL);
}

static bool on_mark(void *user, const struct guarded_paths_mark *mark)
{
    struct prover *p = user;
    const bool meets = may_meet(p->pattern, mark->cover != NULL ? mark->cover : mark->pattern);
    p->work += meets ? WORK_ROUTE : 1;
    p->proof->is_valid = p->work <= WORK_MAX &&
                         (!meets || is_harmless(p, mark) || add_text(p->proof, mark->pattern));
    return p->proof->is_valid;
}

static enum router_result prove(void *user, const struct guarded_paths *g, struct str suffix)
{
    struct prover *p = user;
    p->wildcard = suffix;
    p->proof->rewrites = guard_rewrite_is_used(p->cover->own);
    p->proof->subfolders |=
        guarded_paths_each_above(g, guarded_paths_folder(p->pattern), on_mark, p);
    return p->proof->is_valid ? ROUTER_NO_PATH : ROUTER_FOUND;
}

const struct guard_clearance_proof *guard_clearance_add(struct guard_clearance *x,
                                                        const struct guard_cover *c,
                                                        const struct router_request *request,
                                                        const struct router_match *m)
{
    struct guard_clearance_proof *proof = &x->v[x->next];
    x->next = (x->next + 1) % x->count;
    *proof =
        (struct guard_clearance_proof){.version = router_marks_version(c->router),
                                       .pattern = m->pattern,
                                       .hosts = m->hosts,
                                       .folder_len = (uint32_t)guarded_paths_folder(m->pattern).len,
                                       .is_valid = true};
    struct prover p = {.cover = c, .pattern = m->pattern, .proof = proof};
    (void)router_each_guarded(c->router, request->head, prove, &p);
    return proof;
}

/* --- a request --- */

struct lookup {
    struct str path;
    size_t from;
};

static enum router_result find_mark(void *user, const struct guarded_paths *g, struct str suffix)
{
    const struct lookup *l = user;
    (void)suffix;
    return guarded_paths_has_below(g, l->path, l->from) ? ROUTER_FOUND : ROUTER_NO_PATH;
}

bool guard_clearance_meets_mark(const struct guard_clearance_proof *p, const struct router *router,
                                const struct router_request *request)
{
    struct lookup l = {request->path, p->folder_len};
    return router_each_guarded(router, request->head, find_mark, &l) == ROUTER_FOUND;
}
