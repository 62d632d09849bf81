#include "core/codec/text_fault.h"

#include <stdio.h>

void text_fault_set(struct text_fault *f, size_t line, size_t column, const char *fmt, ...)
{
    char text[2 * ERR_MESSAGE_MAX]; /* err_set() truncates between characters */
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    *f = (struct text_fault){.line = line, .column = column};
    (void)err_set(&f->why, ERR_INVALID, "%s", text);
}

enum err_code text_fault_describe(const struct text_fault *f, struct err *e)
{
    if (f->column > 0)
        return err_set(e, f->why.code, "line %zu column %zu: %s", f->line, f->column, f->why.msg);
    if (f->line > 0)
        return err_set(e, f->why.code, "line %zu: %s", f->line, f->why.msg);
    if (e != NULL)
        *e = f->why;
    return f->why.code;
}
