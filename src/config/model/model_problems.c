#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/model/model.h"
#include "core/base/container.h"
#include "core/base/mem.h"

enum { TEXT_MAX = 4096 };

static void __attribute__((format(printf, 4, 0)))
add(struct model_problems *ps, enum model_problem_code code, const char *path, const char *fmt,
    va_list args)
{
    if (ps->n > MODEL_PROBLEMS_MAX)
        return;
    struct model_problem p = {.code = code};
    if (ps->n == MODEL_PROBLEMS_MAX) {
        p.code = MODEL_PROBLEM_TOO_MANY_ERRORS;
        p.path = mem_strdup("");
        p.text = mem_strdup("there are more problems; these are the first ones");
    } else {
        struct buf text = {0};
        buf_init(&text, TEXT_MAX);
        if (!buf_vaddf(&text, fmt, args))
            buf_clear(&text);
        p.path = mem_strdup(path);
        p.text = buf_take(&text, NULL);
    }
    vec_push(ps, p);
}

void model_problems_add(struct model_problems *ps, const char *path, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add(ps, MODEL_PROBLEM_INVALID_VALUE, path, fmt, args);
    va_end(args);
}

void model_problems_add_as(struct model_problems *ps, enum model_problem_code code,
                           const char *path, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add(ps, code, path, fmt, args);
    va_end(args);
}

void model_problems_set_code(struct model_problems *ps, enum model_problem_code code)
{
    if (ps->n > 0 && ps->n <= MODEL_PROBLEMS_MAX)
        ps->v[ps->n - 1].code = code;
}

void model_problems_set_cause(struct model_problems *ps, enum model_cause cause)
{
    if (ps->n > 0 && ps->n <= MODEL_PROBLEMS_MAX)
        ps->v[ps->n - 1].cause = cause;
}

void model_problems_set_position(struct model_problems *ps, int line, int column)
{
    if (ps->n > 0 && ps->n <= MODEL_PROBLEMS_MAX) {
        ps->v[ps->n - 1].line = line;
        ps->v[ps->n - 1].column = column;
    }
}

const char *model_problems_reason(const struct model_problem *p)
{
    const int n = p->line > 0 ? snprintf(NULL, 0, "line %d, column %d: ", p->line, p->column) : 0;
    return p->text + strnlen(p->text, (size_t)n);
}

struct model_problems_verb model_problems_verb_of(enum model_cause cause)
{
    static const struct model_problems_verb verbs[] = {
        [MODEL_CAUSE_DELETED] = {"delete", "deleted"},
        [MODEL_CAUSE_REMOVED] = {"remove", "removed"},
        [MODEL_CAUSE_RESTORED] = {"restore", "restored"},
    };
    assert((size_t)cause < ARRAY_LEN(verbs));
    return verbs[cause];
}

void model_problems_add_note(struct model_problems *ps, enum model_cause cause, const char *fmt,
                             ...)
{
    char text[TEXT_MAX / 2];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    model_problems_add(ps, "", "%s %s", model_problems_verb_of(cause).past, text);
    model_problems_set_cause(ps, cause);
}

const char *model_problems_code_name(enum model_problem_code code)
{
    static const char *const names[] = {
#define X(symbol, name) [MODEL_PROBLEM_##symbol] = (name),
#include "config/model/model_problem_code.def"
#undef X
    };
    assert((size_t)code < ARRAY_LEN(names));
    return names[code];
}

void model_problems_finish(struct model_problems *ps)
{
    for (size_t i = 0; i < ps->n; i++) {
        free(ps->v[i].path);
        free(ps->v[i].text);
    }
    vec_finish(ps);
}
