#include "core/codec/json/json_exact.h"

#include <float.h>
#include <string.h>

#include "core/codec/json/json.h"
#include "core/codec/json/json_internal.h"

enum { WRITTEN_MAX = 64 };

static bool is_one_of(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

/* Returns the mantissa from its first to its last digit other than 0. */
static struct str significant(struct str number)
{
    size_t end = 0;
    while (end < number.len && !is_one_of(number.p[end], "eE"))
        end++;
    while (end > 0 && is_one_of(number.p[end - 1], "0.-+"))
        end--;
    size_t start = 0;
    while (start < end && is_one_of(number.p[start], "0.-+"))
        start++;
    return str_slice(number, start, end);
}

static bool have_same_digits(struct str a, struct str b)
{
    size_t i = 0;
    size_t k = 0;
    for (; i < a.len && k < b.len; i++, k++) {
        i += a.p[i] == '.';
        k += b.p[k] == '.';
        if (a.p[i] != b.p[k])
            return false;
    }
    return i == a.len && k == b.len;
}

bool json_exact_keeps(struct str number, const json_t *value)
{
    struct buf written;
    buf_init(&written, WRITTEN_MAX);
    const bool is_same = json_text_write(&written, value) &&
                         have_same_digits(significant(number), significant(buf_str(&written)));
    buf_finish(&written);
    return is_same;
}

static bool is_kept(struct str number)
{
    const bool is_scaled = str_contains(number, STR("e")) || str_contains(number, STR("E"));
    if (!is_scaled && (number.len <= DBL_DIG || !str_contains(number, STR("."))))
        return true;
    json_auto_t *value = json_text_parse(number, NULL);
    return value != NULL && json_exact_keeps(number, value);
}

/* Returns the end of the string or number at i, or else i + 1. */
static size_t token_end(struct str text, size_t i)
{
    size_t end = i + 1;
    if (text.p[i] == '"') {
        while (end < text.len && text.p[end] != '"')
            end += text.p[end] == '\\' ? 2 : 1;
        return end + 1;
    }
    while (is_one_of(text.p[i], "-0123456789") && end < text.len &&
           is_one_of(text.p[end], "0123456789.eE+-"))
        end++;
    return end;
}

static bool find_altered(struct str text, struct text_fault *ret)
{
    size_t line = 1;
    size_t line_start = 0;
    for (size_t i = 0, end = 0; i < text.len; i = end) {
        end = token_end(text, i);
        if (text.p[i] == '\n') {
            line++;
            line_start = end;
        } else if (is_one_of(text.p[i], "-0123456789") && !is_kept(str_slice(text, i, end))) {
            text_fault_set(ret, line, i - line_start + 1,
                           "number would lose precision: write it as a string");
            return true;
        }
    }
    return false;
}

enum err_code json_exact_check(struct str text, struct err *e)
{
    struct text_fault f;
    return find_altered(text, &f) ? text_fault_describe(&f, e) : ERR_OK;
}

bool json_exact_find_fault(struct str text, struct text_fault *ret)
{
    json_auto_t *value = json_text_parse_located(text, ret);
    return value == NULL || find_altered(text, ret);
}

json_t *json_exact_parse(struct str text, struct err *e)
{
    json_auto_t *value = json_text_parse(text, e);
    return value != NULL && json_exact_check(text, e) == ERR_OK ? json_incref(value) : NULL;
}
