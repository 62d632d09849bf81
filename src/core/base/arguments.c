#include "core/base/arguments.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/base/buf.h"

enum { ALLOWED_MAX = 1024 };

void arguments_init(struct arguments *a, const struct usage *usage, char **args)
{
    *a = (struct arguments){.usage = usage, .rest = args};
}

void arguments_finish(struct arguments *a)
{
    vec_finish(&a->operands);
}

int arguments_usage_error(const struct arguments *a, const char *fmt, ...)
{
    va_list args;
    const char *program = a->usage->program;
    (void)fprintf(stderr, "%s: ", program);
    va_start(args, fmt);
    (void)vfprintf(stderr, fmt, args);
    va_end(args);
    (void)fprintf(stderr, "\nTry: %s --help\n", program);
    return ARGUMENTS_USAGE;
}

static size_t common_count(const struct arguments *a)
{
    return a->common != NULL ? a->common->option_count : 0;
}

static const struct usage_option *option_at(const struct arguments *a, size_t i)
{
    const size_t own = a->usage->option_count;
    return i < own ? &a->usage->options[i] : &a->common->options[i - own];
}

/* Returns true for a common option that the command has itself. */
static bool is_shadowed(const struct arguments *a, size_t i)
{
    for (size_t own = 0; i >= a->usage->option_count && own < a->usage->option_count; own++) {
        if (strcmp(a->usage->options[own].name, option_at(a, i)->name) == 0)
            return true;
    }
    return false;
}

static int reject_unknown(const struct arguments *a, const char *text, int len)
{
    struct buf allowed;
    bool ok = true;
    buf_init(&allowed, ALLOWED_MAX);
    for (size_t i = 0; ok && i < a->usage->option_count + common_count(a); i++)
        if (option_at(a, i)->help != NULL && !is_shadowed(a, i))
            ok = buf_addf(&allowed, "%s%s", allowed.len > 0 ? ", " : "", option_at(a, i)->name);
    (void)arguments_usage_error(a, "unknown option %.*s (allowed: %s)", len, text,
                                buf_cstr(&allowed));
    buf_finish(&allowed);
    return ARGUMENTS_BAD;
}

/* Returns the index of the option named by the first len bytes of name, or the option count if
 * there is none. */
static size_t find(const struct arguments *a, const char *name, size_t len)
{
    const size_t n = a->usage->option_count + common_count(a);
    for (size_t i = 0; i < n; i++) {
        const struct usage_option *o = option_at(a, i);
        const struct str text = {name, len};
        if (str_eq(text, str_of(o->name)) || (o->alias != NULL && str_eq(text, str_of(o->alias))))
            return i;
    }
    return n;
}

/* Returns the index of the only option with this prefix, or the option count otherwise. */
static size_t find_abbreviated(const struct arguments *a, struct str prefix)
{
    const size_t n = a->usage->option_count + common_count(a);
    size_t found = n;
    for (size_t i = 0; i < n; i++) {
        if (!str_starts(str_of(option_at(a, i)->name), prefix))
            continue;
        if (found < n)
            return n;
        found = i;
    }
    return found;
}

/* value is the text attached to the option, or NULL. */
static int parse_value(struct arguments *a, size_t i, const char *value)
{
    const struct usage_option *o = option_at(a, i);
    if (o->value == NULL && value != NULL) {
        (void)arguments_usage_error(a, "%s takes no value", o->name);
        return ARGUMENTS_BAD;
    }
    if (o->value != NULL && value == NULL && (value = *a->rest) != NULL)
        a->rest++;
    if (o->value != NULL && value == NULL) {
        (void)arguments_usage_error(a, "%s takes a value: %s %s", o->name, o->name, o->value);
        return ARGUMENTS_BAD;
    }
    a->value = value;
    return (int)i;
}

static int parse_long(struct arguments *a, const char *text)
{
    const size_t len = strcspn(text, "=");
    const char *value = text[len] == '=' ? text + len + 1 : NULL;
    const size_t n = a->usage->option_count + common_count(a);
    size_t i = find(a, text, len);
    if (i == n && a->abbreviates)
        i = find_abbreviated(a, (struct str){text, len});
    if (i < n)
        return parse_value(a, i, value);
    if (!a->allow_unknown)
        return reject_unknown(a, text, (int)len);
    a->other = (struct str){text + 2, len - 2};
    a->value = value;
    return ARGUMENTS_OTHER;
}

/* Parses the next short option. If it takes a value, the rest of the argument is the value. */
static int parse_short(struct arguments *a)
{
    const char name[] = {'-', a->short_options[0], '\0'};
    const char *more = a->short_options[1] != '\0' ? a->short_options + 1 : NULL;
    const size_t i = find(a, name, 2);
    a->short_options = NULL;
    if (i == a->usage->option_count + common_count(a))
        return reject_unknown(a, name, 2);
    if (option_at(a, i)->value != NULL || more == NULL || *more == '=')
        return parse_value(a, i, more != NULL && *more == '=' ? more + 1 : more);
    a->short_options = more;
    return parse_value(a, i, NULL);
}

int arguments_next(struct arguments *a)
{
    if (a->short_options != NULL)
        return parse_short(a);
    while (*a->rest != NULL) {
        const char *text = *a->rest;
        const bool is_operand = text[0] != '-' || text[1] == '\0';
        if (is_operand && a->stop_at_operand)
            return ARGUMENTS_END;
        a->rest++;
        if (strcmp(text, "--") == 0) {
            while (!a->stop_at_operand && *a->rest != NULL)
                vec_push(&a->operands, *a->rest++);
            return ARGUMENTS_END;
        }
        if (is_operand) {
            vec_push(&a->operands, text);
        } else if (text[1] == '-') {
            return parse_long(a, text);
        } else {
            a->short_options = text + 1;
            return parse_short(a);
        }
    }
    return ARGUMENTS_END;
}

bool arguments_number(const struct arguments *a, int option, uint64_t min, uint64_t max,
                      uint64_t *ret)
{
    uint64_t n = 0;
    if (str_to_u64(str_of(a->value), max, &n) && n >= min) {
        *ret = n;
        return true;
    }
    (void)arguments_usage_error(a, "%s takes a whole number from %llu to %llu, not %s",
                                option_at(a, (size_t)option)->name, (unsigned long long)min,
                                (unsigned long long)max, a->value);
    return false;
}
