#include "config/routing/route_target.h"

#include "config/model/policies/policies_variables.h"
#include "config/routing/path_overlap.h"
#include "config/routing/path_pattern.h"
#include "core/codec/json/json.h"
#include "core/codec/url_path.h"

static bool sets_path(const json_t *rewrite)
{
    return json_object_get(rewrite, "path") != NULL || json_object_get(rewrite, "prefix") != NULL;
}

size_t route_target_entry_count(const struct model_route *route)
{
    return 2 + backends_count(route);
}

struct backends_entry route_target_entry(struct guard_settings s, size_t index)
{
    if (index >= 2)
        return backends_at(s.route, index - 2);
    return (struct backends_entry){
        .service = index == 0 ? s.route->service
                              : json_string_value(guard_settings_section(s, "split.service"))};
}

const char *route_target_url(const struct model_service *service, size_t index)
{
    const struct model_strings *backups = &service->upstream.backup_urls;
    if (index < service->urls.n)
        return service->urls.v[index];
    return index - service->urls.n < backups->n ? backups->v[index - service->urls.n] : NULL;
}

struct route_target route_target_of(struct guard_settings s, struct backends_entry entry,
                                    const json_t *base)
{
    const json_t *rewrite = json_object_get(entry.policies, "rewrite");
    if (!sets_path(rewrite))
        rewrite = guard_settings_section(s, "rewrite");
    return (struct route_target){.base = url_path_trim_slash(json_text_str(base)),
                                 .rewrite = sets_path(rewrite) ? rewrite : NULL,
                                 .paths = &s.route->paths,
                                 .strips = s.route->strip_path,
                                 .has_hosts = s.route->match.hosts.n > 0};
}

static struct str variable(struct str name, struct str path, const struct router_match *m)
{
    for (uint32_t i = 0; name.len > 0 && i < m->param_count; i++) {
        if (str_eq(m->params[i].name, name))
            return m->params[i].value;
    }
    const enum variable_id id = policies_variables_find(name).id;
    if (id == VARIABLE_PATH || id == VARIABLE_URI)
        return path;
    return policies_variables_is(id, VARIABLE_CHOSEN) ? STR("x") : STR("");
}

static bool is_chosen(const struct route_target *t, struct str name)
{
    const enum variable_id id = policies_variables_find(name).id;
    return policies_variables_is(id, VARIABLE_CHOSEN) &&
           !(t->has_hosts && policies_variables_is(id, VARIABLE_NAMES_HOST));
}

struct str route_target_chosen(const struct route_target *t)
{
    struct str template = json_text_member(t->rewrite, "path");
    struct str literal;
    struct str name;
    while (policies_variables_next(&template, &literal, &name)) {
        if (is_chosen(t, name))
            return name;
    }
    return STR("");
}

/* A chosen value counts as any rest of the path, because many upstreams decode its "%2F". */
static bool expand(const struct route_target *t, struct str path, const struct router_match *m,
                   struct str wanted, struct buf *out)
{
    struct str template = json_text_member(t->rewrite, "path");
    const size_t start = out->len;
    struct str literal;
    struct str name;
    bool fits = true;
    while (fits && policies_variables_next(&template, &literal, &name)) {
        const struct str value = variable(name, path, m);
        const bool needs_slash = out->len + literal.len == start && !str_starts(value, STR("/"));
        fits = buf_add(out, needs_slash ? STR("/") : literal);
        if (fits && is_chosen(t, name) && str_starts_nocase(wanted, buf_str(out)))
            return buf_add(out, str_skip(wanted, out->len));
        fits = fits && buf_add(out, value);
    }
    return fits && buf_add(out, template);
}

bool route_target_path(const struct route_target *t, struct str path, const struct router_match *m,
                       struct str wanted, struct buf *out)
{
    const struct str template = json_text_member(t->rewrite, "path");
    if (!buf_add(out, t->base))
        return false;
    if (template.len > 0)
        return expand(t, path, m, wanted, out);
    if (t->rewrite == NULL && !t->strips)
        return buf_add(out, path);
    return buf_add(out, url_path_trim_slash(json_text_member(t->rewrite, "prefix"))) &&
           buf_add(out, path_pattern_strip(m->pattern, path, variable(STR("*"), path, m)));
}

/* Returns the part of the path that stands where the template has that variable, or any value. */
static struct str value_in(struct str template, struct str path, struct str wanted_name)
{
    struct str literal;
    struct str name;
    while (policies_variables_next(&template, &literal, &name) && str_starts(path, literal)) {
        path = str_skip(path, literal.len);
        const size_t len = template.len > 0 ? str_index(path, template.p[0], 0) : path.len;
        if (str_eq(name, wanted_name))
            return str_slice(path, 0, len);
        path = str_skip(path, len);
    }
    return STR("x");
}

/* With "/{b}/{a}" and the pattern "/u/{a}/{b}", "/1/2" gives "/u/2/1". */
static bool invert(const struct route_target *t, const struct path_pattern *pattern,
                   struct str wanted, struct buf *out)
{
    const struct str template = json_text_member(t->rewrite, "path");
    size_t n = 0;
    const struct path_pattern_part *parts = path_pattern_parts(pattern, &n);
    bool ok = template.len > 0 && !path_pattern_is_regex(pattern);
    for (const struct path_pattern_part *p = parts; ok && p < parts + n; p++) {
        ok = (p->kind != PATH_PATTERN_SUBTREE || buf_add(out, STR("/"))) &&
             buf_add(out, p->kind == PATH_PATTERN_LITERAL
                              ? p->text
                              : value_in(template, str_skip(wanted, t->base.len), p->name));
    }
    return ok;
}

struct path_pattern *route_target_start(const struct route_target *t, struct str base)
{
    const struct str template = json_text_member(t->rewrite, "path");
    struct path_pattern *pattern = NULL;
    struct err ignored;
    struct buf text;
    buf_init(&text, PATH_PATTERN_TEXT_MAX);
    if (!buf_add(&text, t->base) || !buf_add(&text, json_text_member(t->rewrite, "prefix")) ||
        !buf_add(&text, str_slice(template, 0, str_index(template, '{', 0))) ||
        text.len <= base.len + 1 || !str_starts(buf_str(&text), base) ||
        !buf_add(&text, STR("*")) ||
        path_pattern_create(str_skip(buf_str(&text), base.len), &pattern, &ignored) != ERR_OK)
        pattern = NULL;
    buf_finish(&text);
    return pattern;
}

/* A rewrite usually keeps the end of a path, so this tries each end of the wanted one: with its
 * slash, and without. */
bool route_target_find_source(const struct route_target *t, const struct path_pattern *pattern,
                              struct str wanted, const struct route_target_search *s)
{
    struct buf path;
    buf_init(&path, ROUTE_TARGET_PATH_MAX);
    bool found = invert(t, pattern, wanted, &path) && s->leads_to(s->user, buf_str(&path), wanted);
    for (size_t at = t->base.len; !found && at <= wanted.len; at++) {
        const bool is_end = at == wanted.len || (at > t->base.len && wanted.p[at - 1] == '/') ||
                            (wanted.p[at] == '/' && path_pattern_is_regex(pattern));
        buf_clear(&path);
        found = is_end && (*s->searches)++ < s->searches_max &&
                path_overlap_find_ending(pattern, str_skip(wanted, at), &path) &&
                s->leads_to(s->user, buf_str(&path), wanted);
    }
    buf_finish(&path);
    return found;
}
