#include "programs/cli/client/log_text.h"

#include <time.h>

#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/term/term_escape.h"

enum { CLOCK_SIZE = 32 };

bool log_text_add_time(struct buf *b, struct str text)
{
    int64_t ms = 0;
    struct tm local = {0};
    struct tm today = {0};
    char clock[CLOCK_SIZE];
    const time_t now = time(NULL);
    if (!now_parse_rfc3339(text, 0, &ms))
        return buf_add(b, text);
    const time_t then = ms / MS_PER_S;
    if (localtime_r(&then, &local) == NULL || localtime_r(&now, &today) == NULL)
        return buf_add(b, text);
    const bool is_today = local.tm_yday == today.tm_yday && local.tm_year == today.tm_year;
    const size_t n = strftime(clock, sizeof(clock), is_today ? "%H:%M:%S" : "%F %H:%M:%S", &local);
    return buf_add(b, (struct str){clock, n});
}

/* Appends "greet:lib/a.ts:4:29", or "shop/greet:4:29" outside the default namespace. */
static bool add_location(struct buf *b, const json_t *line, const char *source)
{
    const struct str ns = json_text_member(line, "namespace");
    const struct str path = json_text_member(line, "moduleFile");
    const struct str module = path.len > 0 ? path : json_text_member(line, "module");
    const struct str file = json_text_member(line, "file");
    bool ok = true;
    if (module.len == 0)
        return true;
    if (source != NULL && file.len > 0) /* the original file of a bundle */
        ok = buf_addf(b, " %.*s", STR_ARG(file));
    else if (source != NULL)
        ok = buf_addf(b, " %s", source);
    else if (ns.len == 0 || str_eq(ns, STR("default")))
        ok = buf_addf(b, " %.*s", STR_ARG(module));
    else
        ok = buf_addf(b, " %.*s/%.*s", STR_ARG(ns), STR_ARG(module));
    ok = ok && (file.len == 0 || source != NULL || buf_addf(b, ":%.*s", STR_ARG(file)));
    if (json_get_int(line, "line") > 0)
        ok = ok &&
             buf_addf(b, ":%lld:%lld", json_get_int(line, "line"), json_get_int(line, "column"));
    return ok;
}

/* Appends the failed request, if any. */
static bool add_request(struct buf *b, const json_t *line)
{
    const struct str method = json_text_member(line, "method");
    const long long status = json_get_int(line, "status");
    return method.len == 0 || (buf_addf(b, "   %.*s ", STR_ARG(method)) &&
                               buf_add(b, json_text_member(line, "path")) &&
                               (status == 0 || buf_addf(b, " %lld", status)));
}

static bool add_line(struct buf *b, const json_t *line, const char *source)
{
    const struct str node = json_text_member(line, "node");
    return log_text_add_time(b, json_text_member(line, "time")) &&
           (node.len == 0 || buf_addf(b, " [%.*s]", STR_ARG(node))) &&
           (source != NULL || buf_addf(b, " %-5.*s", STR_ARG(json_text_member(line, "level")))) &&
           add_location(b, line, source) && buf_add(b, STR(" ")) &&
           buf_add(b, json_text_member(line, "text")) && add_request(b, line);
}

static bool add_item(struct buf *b, const json_t *item)
{
    const struct str ns = json_text_member(item, "namespace");
    const struct str kind = json_text_member(item, "resource");
    const struct str collection = json_text_member(item, "collection");
    bool ok = buf_addf(b, " %.*s %.*s ", STR_ARG(json_text_member(item, "command")), STR_ARG(kind));
    if (!str_eq(kind, STR("namespace")))
        ok = ok && buf_addf(b, "%.*s/", STR_ARG(ns));
    if (collection.len > 0)
        ok = ok && buf_addf(b, "%.*s/", STR_ARG(collection));
    return ok && buf_add(b, json_text_member(item, "name"));
}

static bool add_change(struct buf *b, const json_t *change)
{
    size_t i = 0;
    const json_t *item = NULL;
    const json_t *items = json_object_get(change, "items");
    const struct str author = json_text_member(change, "author");
    const long long more = json_get_int(change, "more");
    bool ok = log_text_add_time(b, json_text_member(change, "time")) &&
              buf_addf(b, " change %lld", json_get_int(change, "revision"));
    if (items == NULL)
        ok = ok && add_item(b, change);
    json_array_foreach(items, i, item) ok =
        ok && (i == 0 || buf_add(b, STR(","))) && add_item(b, item);
    if (more > 0)
        ok = ok && buf_addf(b, ", %lld more", more);
    return ok && (author.len == 0 || (buf_add(b, STR(" by ")) && buf_add(b, author)));
}

/* Lines are escaped as a whole, so that no field is missed. */
bool log_text_add(struct buf *b, const json_t *line, const char *source)
{
    struct buf raw;
    buf_init(&raw, b->max);
    const bool ok = add_line(&raw, line, source) && term_escape_add(b, buf_str(&raw));
    buf_finish(&raw);
    return ok;
}

bool log_text_add_change(struct buf *b, const json_t *change)
{
    struct buf raw;
    buf_init(&raw, b->max);
    const bool ok = add_change(&raw, change) && term_escape_add(b, buf_str(&raw));
    buf_finish(&raw);
    return ok;
}

enum terminal_style log_text_style(const json_t *line)
{
    const struct str level = json_text_member(line, "level");
    if (str_eq(level, STR("error")))
        return TERMINAL_RED;
    if (str_eq(level, STR("warn")))
        return TERMINAL_BOLD;
    return str_eq(level, STR("debug")) ? TERMINAL_DIM : TERMINAL_PLAIN;
}
