#include "programs/cli/import/openapi/openapi_path.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "config/routing/path_pattern.h"
#include "core/base/buf.h"
#include "core/base/utf8.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url.h"

enum { NAME_LENGTH_MAX = 64, NAME_SIZE = 96 };

void openapi_path_finish(struct openapi_path *p)
{
    json_decref(p->pattern);
    json_decref(p->names);
    json_decref(p->query);
    json_decref(p->key);
    *p = (struct openapi_path){0};
}

/* A name that patterns do not allow, or that is repeated, ends with its position instead. */
static bool add_parameter(struct openapi_path *p, struct buf *pattern, struct str given)
{
    char name[NAME_SIZE];
    size_t n = 0;
    for (size_t i = 0; i < given.len && n < NAME_LENGTH_MAX; i++) {
        if (isalnum((unsigned char)given.p[i]) || strchr("_-.", given.p[i]) != NULL)
            name[n++] = given.p[i];
    }
    name[n] = '\0';
    const bool is_repeated = json_object_getn(p->names, given.p, given.len) != NULL;
    if (n != given.len || n == 0 || is_repeated)
        (void)snprintf(name + n, sizeof(name) - n, ".%zu", pattern->len);
    if (!is_repeated)
        (void)json_object_setn_new(p->names, given.p, given.len, json_string(name));
    return buf_addf(pattern, "{%s}", name);
}

/* {name+} is from Amazon API Gateway, {*} from Fastify, {*name} from Spring and ASP.NET, {name*} from
 * hapi, and {name:path} from Starlette. */
static bool takes_rest(json_t *wildcards, struct str name)
{
    if (json_object_getn(wildcards, name.p, name.len) != NULL)
        return json_object_setn_new(wildcards, name.p, name.len, json_true()) == 0;
    return str_ends(name, STR("+")) || str_starts(name, STR("*")) || str_ends(name, STR("*")) ||
           str_ends(name, STR(":path"));
}

/* Consumes the parameters at the start of *rest. Adjacent ones cannot be told apart. */
static bool add_parameters(struct openapi_path *p, struct buf *pattern, struct str *rest,
                           json_t *wildcards)
{
    const struct str name = str_slice(*rest, 1, str_index(*rest, '}', 0));
    size_t count = 0;
    for (; str_starts(*rest, STR("{")) && str_contains(*rest, STR("}")); count++)
        *rest = str_skip(*rest, str_index(*rest, '}', 0) + 1);
    if (count > 1)
        return buf_add(pattern, STR("{}"));
    const bool is_named = json_object_getn(wildcards, name.p, name.len) != NULL;
    if (is_named && str_eq(*rest, STR("/"))) /* Django's paths end with a slash */
        *rest = STR("");
    if (rest->len == 0 && takes_rest(wildcards, name))
        return buf_add(pattern, STR("*"));
    p->has_inner_name = p->has_inner_name || is_named;
    return add_parameter(p, pattern, name);
}

/* Consumes a run of "*", with Spring's meaning. Two captures cannot be adjacent, so a neighbouring
 * parameter takes it instead. */
static bool add_stars(struct openapi_path *p, struct buf *pattern, struct str *rest)
{
    size_t n = 1;
    while (n < rest->len && rest->p[n] == '*')
        n++;
    *rest = str_skip(*rest, n);
    const bool starts_segment = str_ends(buf_str(pattern), STR("/"));
    if (n > 1 && rest->len == 0 && starts_segment)
        return buf_add(pattern, STR("**"));
    p->has_star = p->has_star || n == 1;
    p->has_inner_stars = p->has_inner_stars || n > 1;
    if (str_ends(buf_str(pattern), STR("}")) || str_starts(*rest, STR("{")))
        return true;
    return buf_add(pattern, STR("{}"));
}

/* Consumes one character. Where patterns give it a meaning, an expression matches it. */
static bool add_literal(struct buf *pattern, struct str *rest)
{
    const char c = rest->p[0];
    *rest = str_skip(*rest, 1);
    const bool precedes_name =
        rest->len > 0 && (isalnum((unsigned char)rest->p[0]) || rest->p[0] == '_');
    if (c == ':' && precedes_name && str_ends(buf_str(pattern), STR("/")))
        return buf_addf(pattern, "{literal.%zu:\\:{1}}", pattern->len);
    return c == '{' || c == '}' ? url_encode(pattern, (struct str){&c, 1})
                                : buf_addf(pattern, "%c", c);
}

static bool write_pattern(struct openapi_path *p, struct str rest, json_t *wildcards,
                          struct buf *pattern)
{
    bool ok = true;
    while (ok && rest.len > 0) {
        if (rest.p[0] == '{' && str_contains(rest, STR("}")))
            ok = add_parameters(p, pattern, &rest, wildcards);
        else
            ok = rest.p[0] == '*' ? add_stars(p, pattern, &rest) : add_literal(pattern, &rest);
    }
    return ok;
}

static json_t *decoded(struct str text)
{
    struct buf b;
    buf_init(&b, text.len);
    (void)!url_decode(&b, text, true);
    json_t *string = json_text_string(buf_str(&b));
    buf_finish(&b);
    return string;
}

static void read_query(struct openapi_path *p, struct str query)
{
    struct url_param param;
    while (url_next_param(&query, &param)) {
        json_t *name = decoded(param.name);
        const bool is_fixed = param.value.len > 0 && !str_contains(param.value, STR("{"));
        if (param.name.len > 0) {
            json_put(p->query, json_string_value(name),
                     is_fixed ? decoded(param.value) : json_pack("{s:b}", "present", 1));
        }
        json_decref(name);
    }
}

enum err_code openapi_path_convert(struct str template, json_t *wildcards, struct openapi_path *ret,
                                   struct err *e)
{
    struct str path;
    struct str query;
    bool has_query = false;
    struct buf pattern;
    struct path_pattern *compiled = NULL;
    *ret = (struct openapi_path){.names = json_object(), .query = json_object()};
    if (template.len > PATH_PATTERN_TEXT_MAX)
        return err_set(e, ERR_INVALID, "it has more than %d bytes", PATH_PATTERN_TEXT_MAX);
    url_split_target(str_slice(template, 0, str_index(template, '#', 0)), &path, &query,
                     &has_query);
    read_query(ret, query);
    buf_init(&pattern, (size_t)NAME_SIZE * PATH_PATTERN_TEXT_MAX);
    const bool fits = buf_add(&pattern, str_starts(path, STR("/")) ? STR("") : STR("/")) &&
                      write_pattern(ret, path, wildcards, &pattern);
    assert(fits);
    const enum err_code rc = path_pattern_create(buf_str(&pattern), &compiled, e);
    if (rc == ERR_OK) {
        char *conditions = json_dumps(ret->query, JSON_SORT_KEYS | JSON_COMPACT);
        ret->pattern = json_text_string(buf_str(&pattern));
        ret->key = json_sprintf("%.*s %s", STR_ARG(path_pattern_canonical(compiled)), conditions);
        free(conditions);
        path_pattern_unref(compiled);
    }
    buf_finish(&pattern);
    return rc;
}
