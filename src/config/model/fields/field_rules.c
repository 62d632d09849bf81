#include "config/model/fields/field_rules.h"

#include <stdarg.h>
#include <stdio.h>

#include "config/model/model.h"

enum { PATH_SIZE = 4096, TEXT_SIZE = 256 };

static void __attribute__((format(printf, 3, 0)))
add(struct field_rules *r, const char *field, const char *fmt, va_list args)
{
    char path[PATH_SIZE];
    char text[TEXT_SIZE];
    (void)vsnprintf(text, sizeof(text), fmt, args);
    (void)snprintf(path, sizeof(path), "%s%s%s", r->base, r->base[0] != '\0' ? "." : "", field);
    model_problems_add(r->problems, path, "%s", text);
    r->broken = true;
}

void field_rules_report(struct field_rules *r, const char *field, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add(r, field, fmt, args);
    va_end(args);
}

void field_rules_conflict(struct field_rules *r, const char *field, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add(r, field, fmt, args);
    va_end(args);
    model_problems_set_cause(r->problems, MODEL_CAUSE_OTHER);
}
