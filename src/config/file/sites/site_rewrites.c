/* The image of a path is a pattern of all that its target can get from it. Two paths reach the same resource if their images overlap. */
#include "config/file/sites/site_rewrites.h"

#include <ctype.h>

#include "config/file/sites/site_chain.h"
#include "config/file/sites/site_covers.h"
#include "config/file/sites/site_guards.h"
#include "config/file/sites/site_mapping.h"
#include "config/file/sites/site_pattern.h"
#include "config/model/policies/policies_variables.h"
#include "config/model/services/service_url.h"
#include "config/routing/path_cover.h"
#include "config/routing/path_pattern.h"
#include "config/routing/path_sets.h"
#include "core/base/buf.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url_path.h"

/* How one path reaches one target. The texts are borrowed. */
struct use {
    struct site_tree_path *path;
    json_t *target;                      /* names the endpoint or the service; "/" for any folder */
    struct str base;                     /* the path of the endpoint's URL, or the folder */
    struct str from;                     /* the start of the pattern that is replaced */
    struct str to;                       /* by this */
    struct str template;                 /* or else this is the whole path */
    const struct site_tree_path *anchor; /* the path whose pattern those three refer to */
    struct path_pattern *image;
    bool is_fallback; /* only if its modules do not respond */
};

struct uses {
    struct site_tree *tree;
    const json_t *services;
    VEC_OF(struct use);
};

/* --- images --- */

static bool add_part(struct buf *b, const struct path_pattern_part *part)
{
    if (part->kind == PATH_PATTERN_LITERAL)
        return site_pattern_quote(b, part->text);
    if (part->kind == PATH_PATTERN_REGEX)
        return buf_addf(b, "(?:%.*s)", STR_ARG(part->text));
    return buf_add(b, part->kind == PATH_PATTERN_PARAM     ? STR("[^/]+")
                      : part->kind == PATH_PATTERN_SUBTREE ? STR("(?:/.*)?")
                                                           : STR(".*"));
}

static bool add_template(struct buf *b, struct str template, const struct path_pattern *pattern)
{
    size_t n = 0;
    const struct path_pattern_part *parts = path_pattern_parts(pattern, &n);
    struct str literal;
    struct str name;
    bool fits = true;
    while (fits && policies_variables_next(&template, &literal, &name)) {
        size_t i = 0;
        while (i < n && (parts[i].kind > PATH_PATTERN_PARAM || name.len == 0 ||
                         !str_eq(parts[i].name, name)))
            i++;
        fits = site_pattern_quote(b, literal) &&
               (i < n ? add_part(b, &parts[i]) : buf_add(b, STR(".*")));
    }
    return fits && site_pattern_quote(b, template);
}

static struct path_pattern *compile(struct str text)
{
    struct path_pattern *p = NULL;
    struct err ignored;
    return path_pattern_create(text, &p, &ignored) == ERR_OK ? p : NULL;
}

/* Appends what remains of a pattern after the replaced start. */
static bool add_rest(struct buf *b, struct str rest)
{
    size_t n = 0;
    if (str_starts(rest, STR("~")))
        return buf_addf(b, str_contains(rest, STR("|")) && b->len > 1 ? "(?:%.*s)" : "%.*s",
                        STR_ARG(str_skip(rest, 1)));
    if (rest.len == 0)
        return buf_add(b, STR("/?"));
    struct path_pattern *p = compile(rest);
    const struct path_pattern_part *parts = p != NULL ? path_pattern_parts(p, &n) : NULL;
    bool fits = p != NULL;
    for (size_t i = 0; fits && i < n; i++)
        fits = add_part(b, &parts[i]);
    path_pattern_unref(p);
    return fits;
}

/* Returns a new pattern of what the target would get for the requests of a pattern; NULL if that is
 * unknown. */
static struct path_pattern *image_of_pattern(const struct use *u, const struct path_pattern *p)
{
    const struct str text = path_pattern_text(p);
    struct buf b;
    buf_init(&b, PATH_PATTERN_TEXT_MAX);
    const bool is_known =
        buf_add(&b, STR("~")) && site_pattern_quote(&b, u->base) &&
        (u->template.len > 0 ? add_template(&b, u->template, p)
                             : str_starts(text, u->from) && site_pattern_quote(&b, u->to) &&
                                   add_rest(&b, str_skip(text, u->from.len)));
    struct path_pattern *image = is_known ? compile(buf_str(&b)) : NULL;
    buf_finish(&b);
    return image;
}

static struct path_pattern *image_of(const struct use *u, const struct site_tree_path *p)
{
    return u->template.len == 0 || p == u->anchor ? image_of_pattern(u, p->pattern) : NULL;
}

/* --- uses --- */

static struct str text_of(json_t *object, const char *name)
{
    return json_text_str(site_output_member(object, name, NULL));
}

static void read_mapping(struct use *u, json_t *rewrite, bool strips)
{
    const struct str text = str_of(u->anchor->text);
    const struct str template = text_of(rewrite, "path");
    const struct str variables = str_skip(template, str_index(template, '{', 0));
    const struct str literal = str_slice(template, 0, template.len - variables.len);
    const bool is_prefix = path_pattern_is_prefix(u->anchor->pattern);
    const struct str start = is_prefix ? str_slice(text, 0, str_after_last(text, '/') - 1) : text;
    u->to = url_path_trim_slash(template.len > 0 ? literal : text_of(rewrite, "prefix"));
    if (template.len == 0) {
        const bool replaces = text_of(rewrite, "prefix").len > 0 || strips;
        u->from = replaces ? start : STR("");
        if (replaces && is_prefix && text.p[start.len + 1] != '*') /* /img* also strips /img */
            u->template = STR("{*}");
        if (replaces && !is_prefix && u->anchor != u->path) /* all of its paths get one result */
            u->template = u->to.len > 0 ? u->to : STR("/");
    } else if (is_prefix && text.p[start.len + 1] == '*' && str_eq(variables, STR("{*}")) &&
               str_ends(literal, STR("/"))) {
        u->from = start;
    } else if (!str_eq(variables, STR("{request.path}"))) {
        u->template = template;
    }
}

static bool sets_path(json_t *rewrite)
{
    return text_of(rewrite, "path").len + text_of(rewrite, "prefix").len > 0;
}

/* It reads the settings as they are written, so that the paths that inherit them have the same
 * mapping. backend may be NULL. */
static void add_use(struct uses *all, struct use u, json_t *backend)
{
    const struct site_mapping m = site_mapping_of(u.path);
    const struct site_block_setting *s = site_chain_at(u.path, m.rewrite, "rewrite");
    json_t *rewrite = site_guards_policy(backend, "rewrite");
    size_t level = site_chain_last(u.path, site_block_has_destination);
    if (!sets_path(rewrite)) {
        rewrite = s != NULL && !m.strip_is_nearer && sets_path(s->value) ? s->value : NULL;
        level = rewrite != NULL ? m.rewrite : m.strip;
    }
    u.anchor = level == SITE_CHAIN_NONE ? u.path
               : level == 0             ? all->tree->v[all->tree->n - 1]
                                        : u.path->levels.v[level].path;
    read_mapping(&u, rewrite, m.strip != SITE_CHAIN_NONE);
    u.base = url_path_trim_slash(u.base);
    u.is_fallback = u.path->fallback != NULL;
    vec_push(all, u);
}

/* owner names the service. */
static void add_service(struct uses *all, struct site_tree_path *p, json_t *owner, json_t *backend)
{
    const struct str name = text_of(owner, "service");
    const json_t *urls = name.len > 0 ? json_object_get(all->services, name.p) : NULL;
    if (name.len > 0 && !json_is_array(urls))
        add_use(all, (struct use){p, .target = json_text_string(name)}, backend);
    json_each (item, urls) {
        char key[SERVICE_URL_ENDPOINT_SIZE];
        const struct str base = service_url_endpoint(json_text_str(item), key);
        add_use(all, (struct use){p, json_text_string(str_of(key)), .base = base}, backend);
    }
}

static void add_uses(struct uses *all, struct site_tree_path *p)
{
    json_t *target = p->fallback != NULL ? p->fallback : p->route;
    const struct site_block_setting *backends =
        site_chain_at(p, site_chain_last(p, site_block_has_destination), "backends");
    const struct str root = text_of(site_guards_policy(target, "static"), "root");
    json_t *respond = site_guards_policy(p->route, "respond");
    if (json_is_object(site_guards_policy(p->route, "redirect")) ||
        (json_is_object(respond) && site_output_member(respond, "unless", NULL) == NULL))
        return;
    if (root.len > 0)
        add_use(all, (struct use){p, json_string("/"), .base = root}, NULL);
    add_service(all, p, target, NULL);
    add_service(all, p, site_guards_policy(target, "split"), NULL);
    if (backends == NULL || site_output_member(target, "backends", NULL) == NULL)
        return;
    json_each (backend, backends->value)
        add_service(all, p, backend, backend);
}

/* --- the check --- */

static bool may_overlap(const struct path_pattern *a, const struct path_pattern *b)
{
    return str_starts(path_sets_prefix(a), path_sets_prefix(b)) ||
           str_starts(path_sets_prefix(b), path_sets_prefix(a));
}

static struct path_pattern *own_image(struct use *u)
{
    if (u->image == NULL)
        u->image = image_of(u, u->path);
    if (u->image == NULL)
        u->image = image_of(u, u->anchor);
    if (u->image == NULL)
        u->image = compile(STR("/**"));
    return u->image;
}

/* Leaves out what the paths below u take from it. All paths are below the site's own. */
static void subtract(struct site_tree *t, const struct use *u, struct path_sets_query *q)
{
    const bool is_site = u->path == t->v[t->n - 1];
    struct site_tree_path *const *paths = is_site ? t->v : u->path->near.v;
    const size_t n = is_site ? t->n - 1 : u->path->near.n;
    for (size_t i = 0; i < n && q->n < PATH_SETS_PATTERNS_MAX && site_tree_may_compare(t); i++) {
        const struct site_tree_path *p = paths[i];
        if (p->pattern == NULL || p->kind == SITE_TREE_PART || p->route == NULL ||
            site_tree_has_conditions(p) || (!is_site && !site_tree_is_above(u->path, p)) ||
            (path_pattern_is_regex(u->path->pattern) &&
             (path_pattern_is_regex(p->pattern) || path_pattern_is_prefix(p->pattern))))
            continue;
        struct path_pattern *image = image_of(u, p);
        if (image != NULL && may_overlap(image, q->v[0]) && may_overlap(image, q->v[1]))
            q->v[q->n++] = image;
        else
            path_pattern_unref(image);
    }
}

/* Returns true if an expression has only literal text outside its capture groups. */
static bool captures_all(const char *text)
{
    int depth = 0;
    for (const char *c = text + 1; *c != '\0'; c++) {
        const bool is_group = *c == '(' && (c[1] != '?' || c[2] == '<');
        if (*c == '\\' && c[1] != '\0') {
            if (isalnum((unsigned char)*++c) && depth == 0)
                return false;
        } else if (depth == 0 && !is_group && strchr("(.*+|[{", *c) != NULL) {
            return false;
        } else {
            depth += (*c == '(') - (*c == ')');
        }
    }
    return true;
}

static bool has_variable(struct str template, struct str wanted)
{
    struct str literal;
    struct str name;
    while (wanted.len > 0 && policies_variables_next(&template, &literal, &name)) {
        if (str_eq(name, wanted))
            return true;
    }
    return false;
}

/* Returns true if a template gives each path of its pattern a result of its own. */
static bool keeps_paths_apart(const struct use *u)
{
    size_t n = 0;
    const struct path_pattern_part *parts = path_pattern_parts(u->anchor->pattern, &n);
    const bool is_regex = path_pattern_is_regex(u->anchor->pattern);
    for (size_t i = 0; i < n; i++) {
        bool is_used = parts[i].kind == PATH_PATTERN_LITERAL ||
                       (is_regex && parts[i].kind == PATH_PATTERN_REGEX);
        for (size_t k = 0; !is_used && k < n; k++) {
            is_used = (k == i || (is_regex && parts[k].group == parts[i].group)) &&
                      has_variable(u->template, parts[k].name);
        }
        if (!is_used)
            return false;
    }
    return !is_regex || captures_all(u->anchor->text);
}

/* Returns true after a problem. */
static bool check_pair(struct site_tree *t, struct use *guarded, struct use *other)
{
    struct site_guards_lack lack;
    const bool is_inherited = guarded->template.len > 0 && guarded->anchor == other->anchor &&
                              str_eq(guarded->template, other->template) &&
                              keeps_paths_apart(guarded);
    if (is_inherited || (guarded->is_fallback && !other->is_fallback) ||
        !site_guards_find_lack(t, guarded->path, other->path, &lack) ||
        !may_overlap(own_image(guarded), own_image(other)))
        return false;
    struct path_sets_query q = {.v = {guarded->image, other->image}, .n = 2, .matching = 2};
    subtract(t, other, &q);
    subtract(t, guarded, &q);
    const bool reaches = !path_sets_is_empty(&q);
    while (q.n > q.matching)
        path_pattern_unref(q.v[--q.n]);
    if (reaches && other->is_fallback) /* its module may respond itself, so this is no error */
        other->path->fallback = NULL;
    if (!reaches || other->is_fallback)
        return false;
    const size_t skipped = other->base.len + other->to.len;
    const bool can_block = other->template.len == 0 && strlen(q.sample) > skipped + 1;
    /* false opens only the paths that a pattern names itself. */
    json_t *advice =
        can_block && other->from.len > 0
            ? json_sprintf(
                  "repeat that %s here, or accept this with tags: [" RESTRICTIONS_BYPASS_TAG "]",
                  lack.setting)
            : site_guards_advice(t, other->path, lack.setting);
    json_t *fix = can_block ? json_sprintf("add the path %.*s%.*s/** with respond: 404, or ",
                                           STR_ARG(other->from),
                                           STR_ARG(url_path_trim_slash(str_of(q.sample + skipped))))
                            : json_string("give one of them another target, or ");
    report_problem(t->out->r, other->path->block.place,
                   "reaches %s of the same %s as %s, without its %s: %s%s",
                   q.sample[0] != '\0' ? q.sample : "paths",
                   str_eq(json_text_str(other->target), STR("/")) ? "folder" : "upstream",
                   guarded->path->origin->text, lack.text, json_string_value(fix),
                   json_string_value(advice));
    json_decref(advice);
    json_decref(fix);
    return true;
}

/* Paths with the same mapping send different requests to different places. */
static int compare_mappings(const struct use *a, const struct use *b)
{
    int order = str_cmp(json_text_str(a->target), json_text_str(b->target));
    order = order != 0 ? order : str_cmp(a->base, b->base);
    order = order != 0 ? order : str_cmp(a->from, b->from);
    order = order != 0 ? order : str_cmp(a->to, b->to);
    return order != 0 ? order : str_cmp(a->template, b->template);
}

static int compare(const void *left, const void *right)
{
    const struct use *a = left;
    const struct use *b = right;
    const int order = compare_mappings(a, b);
    return order != 0 ? order : strcmp(a->path->name, b->path->name);
}

static void check_uses(struct uses *all)
{
    size_t next = 0; /* the first use with another mapping */
    for (size_t i = 0; i < all->n; i++) {
        struct use *u = &all->v[i];
        while (next <= i ||
               (next < all->n && u->template.len == 0 && compare_mappings(u, &all->v[next]) == 0))
            next++;
        for (size_t k = next; k < all->n && json_equal(u->target, all->v[k].target) != 0; k++) {
            if (!site_tree_may_compare(all->tree) || check_pair(all->tree, u, &all->v[k]) ||
                check_pair(all->tree, &all->v[k], u))
                return;
        }
    }
}

/* --- paths that respond with 403 or 404 --- */

struct denial {
    const struct site_tree_path *path;
    const struct use *use;      /* that would serve its requests */
    struct path_pattern *image; /* of all that it covers */
};

/* Returns the path that would serve the requests of a denial. That is itself if it has unless. */
static const struct site_tree_path *server_of(const struct site_tree *t,
                                              const struct site_tree_path *p)
{
    for (size_t i = p->levels.n; i-- > 1;) {
        const struct site_tree_level *l = &p->levels.v[i];
        if (l->takes == SITE_TREE_ALL && !site_block_responds_by(l->block, "respond"))
            return l->path;
    }
    return t->v[t->n - 1];
}

/* Returns a new pattern of the requests that other sends to the denied paths, or NULL. */
static struct path_pattern *mirror_of(const struct denial *d, const struct use *other)
{
    if (other->template.len > 0)
        return NULL;
    const bool is_regex = path_pattern_is_regex(d->path->pattern);
    struct str rest = str_skip(str_of(d->path->text), is_regex ? 1 : d->use->from.len);
    rest = str_skip(rest, str_starts(rest, STR("^")) ? 1 : 0);
    json_t *denied = json_sprintf("%.*s%.*s%.*s", STR_ARG(d->use->base), STR_ARG(d->use->to),
                                  STR_ARG(is_regex ? STR("") : rest));
    json_t *start = json_sprintf("%.*s%.*s", STR_ARG(other->base), STR_ARG(other->to));
    const bool is_inside = str_starts(json_text_str(denied), json_text_str(start));
    const struct str below =
        is_inside ? str_skip(json_text_str(denied), json_string_length(start)) : STR("");
    struct buf b;
    buf_init(&b, PATH_PATTERN_TEXT_MAX);
    const bool is_known =
        is_regex
            ? is_inside && !str_contains(other->from, STR("{")) && buf_add(&b, STR("~")) &&
                  site_pattern_quote(&b, other->from) && site_pattern_quote(&b, below) &&
                  buf_addf(&b, str_contains(rest, STR("|")) ? "(?:%.*s)" : "%.*s", STR_ARG(rest))
            : str_starts(below, STR("/")) && buf_add(&b, other->from) && buf_add(&b, below);
    struct path_pattern *mirror = is_known ? compile(buf_str(&b)) : NULL;
    buf_finish(&b);
    json_decref(start);
    json_decref(denied);
    return mirror;
}

/* Without a mirror, returns a new pattern of the requests that end as a denied path does, or NULL. */
static struct path_pattern *requests_for(struct str denied, const struct use *other)
{
    const bool has_template = other->template.len > 0;
    const size_t skipped =
        has_template ? path_sets_prefix(other->image).len : other->base.len + other->to.len;
    struct buf b;
    buf_init(&b, PATH_PATTERN_TEXT_MAX);
    const bool is_known =
        denied.len > skipped && buf_add(&b, STR("~")) &&
        (has_template ? buf_add(&b, STR(".*")) : site_pattern_quote(&b, other->from)) &&
        site_pattern_quote(&b, str_skip(denied, skipped));
    struct path_pattern *requests = is_known ? compile(buf_str(&b)) : NULL;
    buf_finish(&b);
    return requests;
}

/* A guard of its own is a decision about a path. That of a whole mapping is not. */
static bool closes(const struct site_tree_path *p, const struct use *other)
{
    const bool is_mapped = other->from.len + other->to.len + other->template.len > 0;
    return p->kind == SITE_TREE_WRITTEN && p->coverage != NULL &&
           ((p->claims & SITE_TREE_RESPOND) != 0 ||
            (p->claims != 0 && (!is_mapped || !site_covers_contains(p, other->path))));
}

/* Returns true only if some of those requests are surely open. */
static bool has_open_request(const struct site_tree *t, const struct use *other,
                             struct path_pattern *requests)
{
    struct path_sets_query q = {.v = {requests, other->path->pattern}, .n = 2, .matching = 2};
    for (size_t i = 0; i < t->n; i++) {
        const struct site_tree_path *p = t->v[i];
        if (closes(p, other) && q.n < PATH_SETS_PATTERNS_MAX && may_overlap(p->coverage, requests))
            q.v[q.n++] = p->coverage;
    }
    if (path_sets_is_empty(&q) || q.sample[0] == '\0')
        return false;
    struct path_pattern *sample = compile(str_of(q.sample));
    bool is_open = sample != NULL;
    for (size_t i = 0; is_open && i < t->n; i++)
        is_open = !closes(t->v[i], other) || !path_cover_contains(t->v[i]->coverage, sample);
    path_pattern_unref(sample);
    return is_open;
}

static void report_denial(const struct site_tree *t, const struct denial *d,
                          const struct use *other, const struct path_pattern *mirror)
{
    json_t *fix = mirror != NULL ? json_sprintf("add the path %.*s with respond: 404",
                                                STR_ARG(path_pattern_text(mirror)))
                                 : json_string("narrow its pattern");
    report_problem(t->out->r, other->path->block.place,
                   "reaches what %s closes, in the same %s: %s, or accept this with %s",
                   d->path->text,
                   str_eq(json_text_str(other->target), STR("/")) ? "folder" : "upstream",
                   json_string_value(fix),
                   other->path == t->v[t->n - 1] ? "/**: {tags: [" RESTRICTIONS_BYPASS_TAG "]}"
                                                 : "tags: [" RESTRICTIONS_BYPASS_TAG "]");
    json_decref(fix);
}

/* The source of both has the same way around the denial. */
static bool is_imported_with(const struct site_tree *t, const struct site_tree_path *p,
                             const struct site_tree_path *denying)
{
    const char *source = site_covers_source(t, p);
    return source != NULL && site_block_has_tag(&denying->block, source);
}

/* Returns true after a problem. A path that leads only to denied ones names them on purpose, as the
 * rewrite to a front controller does. */
static bool check_denial(struct site_tree *t, const struct denial *d, struct use *other)
{
    if (json_equal(d->use->target, other->target) == 0 || compare_mappings(d->use, other) == 0 ||
        other->is_fallback || other->path->kind != SITE_TREE_WRITTEN ||
        !may_overlap(d->image, own_image(other)) || site_guards_is_exempt(t, other->path) ||
        is_imported_with(t, other->path, d->path) || !site_tree_may_compare(t) ||
        path_sets_contains(d->image, other->image))
        return false;
    struct path_sets_query q = {.v = {d->image, other->image}, .n = 2, .matching = 2};
    subtract(t, other, &q);
    const bool reaches = !path_sets_is_empty(&q);
    while (q.n > q.matching)
        path_pattern_unref(q.v[--q.n]);
    if (!reaches)
        return false;
    struct path_pattern *mirror = mirror_of(d, other);
    struct path_pattern *requests =
        mirror != NULL ? path_cover_create(mirror) : requests_for(str_of(q.sample), other);
    const bool is_open = requests != NULL && has_open_request(t, other, requests);
    if (is_open)
        report_denial(t, d, other, mirror);
    path_pattern_unref(requests);
    path_pattern_unref(mirror);
    return is_open;
}

/* Returns true after a problem. */
static bool check_denied_path(struct uses *all, const struct site_tree_path *p)
{
    const struct site_tree_path *server = server_of(all->tree, p);
    bool has_failed = false;
    for (size_t i = 0; i < all->n && !has_failed; i++) {
        struct denial d = {p, .use = &all->v[i]};
        if (d.use->path == server && d.use->template.len == 0)
            d.image = image_of_pattern(d.use, p->coverage);
        for (size_t k = 0; d.image != NULL && k < all->n && !has_failed; k++)
            has_failed = check_denial(all->tree, &d, &all->v[k]);
        path_pattern_unref(d.image);
    }
    return has_failed;
}

static void check_denials(struct uses *all)
{
    for (size_t i = 0; i < all->tree->n; i++) {
        const struct site_tree_path *p = all->tree->v[i];
        if (p->kind == SITE_TREE_WRITTEN && (p->claims & SITE_TREE_RESPOND) != 0 &&
            p->coverage != NULL && strcmp(p->text, "/") != 0 && check_denied_path(all, p))
            return;
    }
}

void site_rewrites_check(struct site_tree *t, const json_t *urls)
{
    struct uses all = {.tree = t, .services = urls};
    bool has_guard = false;
    for (size_t i = 0; i < t->n; i++) {
        struct site_tree_path *p = t->v[i];
        has_guard |= json_array_size(json_object_get(p->route, "guards")) > 0 ||
                     json_is_object(site_guards_policy(p->route, "auth")) ||
                     json_is_object(site_guards_policy(p->route, "access"));
        /* The paths of a part already stand for its requests. */
        if (p->route != NULL && p->pattern != NULL && p->kind != SITE_TREE_PART)
            add_uses(&all, p);
    }
    if (has_guard && all.n > 1) {
        qsort(all.v, all.n, sizeof(*all.v), compare);
        check_uses(&all);
    }
    check_denials(&all);
    for (size_t i = 0; i < all.n; i++) {
        json_decref(all.v[i].target);
        path_pattern_unref(all.v[i].image);
    }
    vec_finish(&all);
}
