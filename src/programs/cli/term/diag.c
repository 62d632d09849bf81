#include "programs/cli/term/diag.h"

#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/program_name.h"
#include "programs/cli/term/term_escape.h"
#include "programs/cli/term/terminal.h"

enum { TEXT_MAX = 1024 * 1024 };

__attribute__((format(printf, 3, 0))) static void print_message(const char *prefix,
                                                                enum terminal_style style,
                                                                const char *fmt, va_list args)
{
    struct buf text;
    struct buf shown;
    buf_init(&text, TEXT_MAX);
    buf_init(&shown, TEXT_MAX);
    const char *on = style != TERMINAL_PLAIN ? terminal_style(STDERR_FILENO, style) : "";
    const char *off = style != TERMINAL_PLAIN ? terminal_style(STDERR_FILENO, TERMINAL_PLAIN) : "";
    const bool fits = buf_vaddf(&text, fmt, args) && term_escape_add(&shown, buf_str(&text));
    (void)fprintf(stderr, "%s%s%s%s%s\n", on, prefix, off, buf_cstr(&shown), fits ? "" : "…");
    buf_finish(&text);
    buf_finish(&shown);
}

static const char *error_prefix(void)
{
    return program_name_is_front() ? PROGRAM_NAME_FRONT ": " : "dgate-cli: ";
}

void diag_note(const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    print_message("", TERMINAL_PLAIN, fmt, args);
    va_end(args);
}

void diag_error(const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    print_message(error_prefix(), TERMINAL_RED, fmt, args);
    va_end(args);
}

void diag_hint(const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    print_message("  ", TERMINAL_PLAIN, fmt, args);
    va_end(args);
}

enum exit_status diag_usage(const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    print_message(error_prefix(), TERMINAL_RED, fmt, args);
    va_end(args);
    return EXIT_STATUS_USAGE;
}
