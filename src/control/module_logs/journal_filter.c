#include "control/module_logs/journal_filter.h"

#include <stdlib.h>

#include "config/routing/regexp.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/base/vec.h"

void journal_filter_finish(struct journal_filter *f)
{
    free(f->ns);
    free(f->route);
    free(f->request);
    for (size_t i = 0; i < f->modules.n; i++)
        free(f->modules.v[i]);
    vec_finish(&f->modules);
    regexp_unref(f->grep);
    *f = (struct journal_filter){0};
}

enum err_code journal_filter_since(struct journal_filter *f, struct str text, struct err *e)
{
    int64_t ns = 0;
    if (now_parse_rfc3339(text, 0, &f->since_ms))
        return ERR_OK;
    if (!model_duration_parse(text, &ns) || ns < 0) {
        return err_set(
            e, ERR_INVALID,
            "must be a timestamp such as 2026-12-23T01:07:22Z, or a duration such as 10m");
    }
    f->since_ms = now_wall_ms() - ns / NS_PER_MS;
    return ERR_OK;
}

enum err_code journal_filter_grep(struct journal_filter *f, struct str text, struct err *e)
{
    return regexp_create(text, REGEXP_SEARCH, &f->grep, e);
}

static bool matches_string(const char *wanted, struct str text)
{
    return wanted == NULL || str_eq(text, str_of(wanted));
}

static bool matches_module(const struct journal_filter *f, struct str module)
{
    for (size_t i = 0; i < f->modules.n; i++)
        if (str_eq(module, str_of(f->modules.v[i])))
            return true;
    return f->modules.n == 0;
}

static bool matches_grep(struct journal_filter *f, struct str text)
{
    const enum regexp_result result = regexp_match(f->grep, text);
    f->limit_hits += result == REGEXP_LIMIT ? 1 : 0;
    return result == REGEXP_MATCH;
}

static bool matches_fields(const struct journal_filter *f, const struct node_logs_line *line)
{
    return line->number > f->after && line->level >= f->level && line->time_ms >= f->since_ms &&
           matches_string(f->ns, line->ns) && matches_string(f->route, line->route) &&
           matches_string(f->request, line->request) && matches_module(f, line->module);
}

bool journal_filter_matches(struct journal_filter *f, const struct node_logs_line *line)
{
    return matches_fields(f, line) && (f->grep == NULL || matches_grep(f, line->text));
}

bool journal_filter_matches_timed(struct journal_filter *f, const struct node_logs_line *line)
{
    if (!matches_fields(f, line))
        return false;
    if (f->grep == NULL)
        return true;
    const uint64_t begin = now_thread_ns();
    const bool found = matches_grep(f, line->text);
    f->grep_ns += now_thread_ns() - begin;
    return found;
}
