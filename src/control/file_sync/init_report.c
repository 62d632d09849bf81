#include "control/file_sync/init_report.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/file/load/entry_lines.h"
#include "config/file/origins.h"
#include "config/file/reload/reload_result.h"
#include "config/file/report.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

/* The parts of a path such as "routes[3].policies.cors". */
struct entry {
    char list[64]; /* with its root; "": the path names no entry */
    size_t index;
    bool is_top_level;
    struct str field;
};

static struct entry entry_of(struct str path)
{
    struct entry e = {.is_top_level = !str_starts(path, STR(ENTRY_LINES_INITIAL))};
    uint64_t index = 0;
    const size_t open = str_index(path, '[', 0);
    const size_t close = str_index(path, ']', 0);
    if (open >= close || close == path.len ||
        !str_to_u64(str_slice(path, open + 1, close), UINT32_MAX, &index))
        return e;
    (void)snprintf(e.list, sizeof(e.list), "%.*s", STR_ARG(str_slice(path, 0, open)));
    e.index = index;
    e.field = str_skip(path, close + 1 < path.len ? close + 2 : path.len);
    return e;
}

static const char *file_of(const struct config *config)
{
    return config->file != NULL ? config->file : "configuration";
}

static json_t *problem_of(const struct config *config, const struct model_problem *p,
                          const struct entry *e)
{
    char heir[ORIGINS_HEIR_SIZE];
    int line = 0;
    char *place = origins_locate(config->origins, str_of(p->path), &line);
    char *text = mem_printf("%s%s", p->text, origins_heir(config->origins, p->path, heir));
    if (place == NULL) {
        json_auto_t *lines = entry_lines_get(config->origins, e->list, e->index);
        line = entry_lines_of(lines, e->field);
    }
    json_t *problem =
        report_json(p->code, file_of(config), line, place != NULL ? place : p->path, text);
    free(text);
    free(place);
    return problem;
}

static json_t *source_of(const struct config *config, const struct model_problem *p,
                         const struct entry *e)
{
    const json_int_t first = e->is_top_level ? json_get_int(config->top_level.first, e->list) : 0;
    return json_pack("{s:I, s:i, s:i, s:o}", "module", first + (json_int_t)e->index, "line",
                     p->line, "column", p->column, "message",
                     json_text_string(str_of(model_problems_reason(p))));
}

void init_report_problems(const struct config *config, const struct model_problems *problems)
{
    for (const struct model_problem *p = problems->v; p < problems->v + problems->n; p++) {
        const struct entry e = entry_of(str_of(p->path));
        json_t *problem = problem_of(config, p, &e);
        if (p->line > 0 &&
            (strcmp(e.list, "modules") == 0 || strcmp(e.list, ENTRY_LINES_INITIAL "modules") == 0))
            json_put(problem, "source", source_of(config, p, &e));
        reload_result_log_problem("state", problem);
    }
}

void init_report_summarize(const struct config *config, const struct model_problems *problems,
                           struct err *e)
{
    if (problems->n == 0 || e->code != ERR_INVALID)
        return;
    const struct entry entry = entry_of(str_of(problems->v[0].path));
    json_auto_t *first = problem_of(config, &problems->v[0], &entry);
    (void)err_set(e, e->code, problems->n > 1 ? "%.420s (and %zu more)" : "%s",
                  json_get_text(first, "message"), problems->n - 1);
}

/* In a check, a removal is no warning: the caller warns of those that weaken a guard. */
static void report_note(const struct init_attempt *a, const struct model_problem *note)
{
    const struct model_problems_verb verb = model_problems_verb_of(note->cause);
    const char *rest = note->text + str_of(verb.past).len;
    if (a->check != NULL && note->code == MODEL_PROBLEM_TOO_MANY_ERRORS)
        (void)fprintf(stderr, "note: dgate reload --dry-run lists the further changes\n");
    else if (a->check == NULL || verb.past == NULL)
        log_warn("state", "%s", note->text);
    else if (note->cause == MODEL_CAUSE_RESTORED)
        log_warn("state", "would %s%s", verb.present, rest);
    else
        (void)fprintf(stderr, "note: would %s%s\n", verb.present, rest);
    if (verb.past != NULL) {
        reload_result_add("changes", json_pack("{s:s, s:o}", "kind", verb.past, "message",
                                               json_text_string(str_of(note->text))));
    }
}

void init_report_notes(const struct init_attempt *a)
{
    for (size_t i = 0; i < a->writer.notes.n; i++)
        report_note(a, &a->writer.notes.v[i]);
    init_drift_report(&a->drift);
    init_drift_report_leftovers(&a->writer.leftovers);
}
