#include "core/base/usage.h"

#include <string.h>

enum { WIDTH = 100, NAMES_WIDTH_MAX = 34 };

/* Prints word-wrapped text. The cursor must be at column indent. */
static void print_text(FILE *to, const char *text, int indent)
{
    int column = indent;
    while (*text != '\0') {
        const int len = (int)strcspn(text, " ");
        if (column > indent && column + 1 + len > WIDTH) {
            (void)fprintf(to, "\n%*s", indent, "");
            column = indent;
        } else if (column > indent) {
            (void)fputc(' ', to);
            column++;
        }
        (void)fprintf(to, "%.*s", len, text);
        column += len;
        text += len;
        text += strspn(text, " ");
    }
    (void)fputc('\n', to);
}

static int names_width(const struct usage_option *o)
{
    const size_t value = o->value != NULL ? 1 + strlen(o->value) : 0;
    return (int)(strlen("  -x, ") + strlen(o->name) + value);
}

static void print_option(const struct usage_option *o, int indent, FILE *to)
{
    const int width = names_width(o);
    (void)fprintf(to, "  %s%s%s%s%s", o->alias != NULL ? o->alias : "  ",
                  o->alias != NULL ? ", " : "  ", o->name, o->value != NULL ? " " : "",
                  o->value != NULL ? o->value : "");
    if (width + 2 > indent)
        (void)fprintf(to, "\n%*s", indent, "");
    else
        (void)fprintf(to, "%*s", indent - width, "");
    print_text(to, o->help, indent);
}

static void print_options(const struct usage *u, FILE *to)
{
    int widest = 0;
    for (size_t i = 0; i < u->option_count; i++) {
        const int width = names_width(&u->options[i]);
        if (u->options[i].help != NULL && width > widest && width <= NAMES_WIDTH_MAX)
            widest = width;
    }
    (void)fputc('\n', to);
    for (size_t i = 0; i < u->option_count; i++)
        if (u->options[i].help != NULL)
            print_option(&u->options[i], widest + 2, to);
}

static const char *last_word(const char *text)
{
    const char *space = strrchr(text, ' ');
    return space != NULL ? space + 1 : text;
}

static void print_commands(const struct usage *u, FILE *to)
{
    size_t widest = 0;
    for (const struct usage *const *c = u->commands; *c != NULL; c++) {
        const size_t width = (*c)->program != NULL ? strlen(last_word((*c)->program)) : 0;
        widest = width > widest ? width : widest;
    }
    (void)fputc('\n', to);
    for (const struct usage *const *c = u->commands; *c != NULL; c++) {
        if ((*c)->program == NULL)
            (void)fprintf(to, "%s%s:\n", c != u->commands ? "\n" : "", (*c)->summary);
        else
            (void)fprintf(to, "  %-*s  %s\n", (int)widest, last_word((*c)->program), (*c)->summary);
    }
}

void usage_print(const struct usage *u, FILE *to)
{
    (void)fprintf(to, "usage: %s %s\n", u->program, u->synopsis);
    if (u->text != NULL) {
        (void)fputc('\n', to);
        print_text(to, u->text, 0);
    }
    if (u->commands != NULL)
        print_commands(u, to);
    print_options(u, to);
    if (u->status != NULL)
        (void)fprintf(to, "\nExit status: %s.\n", u->status);
}

static const char *or_empty(const char *text)
{
    return text != NULL ? text : "";
}

/* NOLINTNEXTLINE(misc-no-recursion): commands do not nest */
void usage_describe(const struct usage *u, FILE *to)
{
    (void)fprintf(to, "program\t%s\t%s\t%s\t%s\t%s\n", u->program, u->synopsis, u->summary,
                  or_empty(u->text), or_empty(u->status));
    for (size_t i = 0; i < u->option_count; i++) {
        const struct usage_option *o = &u->options[i];
        if (o->help != NULL)
            (void)fprintf(to, "option\t%s\t%s\t%s\t%s\n", o->name, or_empty(o->alias),
                          or_empty(o->value), o->help);
    }
    for (const struct usage *const *c = u->commands; c != NULL && *c != NULL; c++)
        if ((*c)->program != NULL)
            usage_describe(*c, to);
}
