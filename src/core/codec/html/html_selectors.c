#include "core/codec/html/html_selectors.h"

#include <stdlib.h>

#include "core/base/mem.h"
#include "core/base/utf16.h"
#include "core/base/utf8.h"

/* --- loading --- */

static bool take_string(struct str *rest, int32_t len, struct str *ret)
{
    if (len < 0 || (size_t)len > rest->len)
        return false;
    *ret = str_slice(*rest, 0, (size_t)len);
    *rest = str_skip(*rest, (size_t)len);
    return true;
}

static bool load_test(struct html_test *test, size_t index, struct str *strings,
                      struct html_names *names)
{
    const struct html_test_code *c = &test->code;
    if (c->op > HTML_OPERATOR_HYPHEN || c->on_pass >= HTML_TARGET_TEST + index ||
        c->on_fail >= HTML_TARGET_TEST + index)
        return false;
    if (c->op == HTML_OPERATOR_CHILD || c->op == HTML_OPERATOR_TYPE)
        return true;
    if (!take_string(strings, c->a, &test->attribute) || !take_string(strings, c->b, &test->value))
        return false;
    if (c->op == HTML_OPERATOR_NAME && c->comparison == 0 && test->value.len > 0) {
        test->name = html_names_get(names, test->value);
        test->name->users++;
    }
    return true;
}

static bool is_valid_step(const struct html_selectors *s, size_t index)
{
    const struct html_step *step = &s->steps[index];
    return step->entry < HTML_TARGET_TEST + s->test_count && step->link <= HTML_LINK_DESCENDANT &&
           (step->link == HTML_LINK_NONE || index + 1 < s->step_count);
}

bool html_selectors_init(struct html_selectors *s, const struct html_selectors_code *code,
                         struct html_names *names)
{
    const size_t code_size = sizeof(struct html_test_code);
    s->test_count = code->tests.len / code_size;
    s->step_count = code->steps.len / sizeof(s->steps[0]);
    s->tests = mem_calloc(s->test_count + 1, sizeof(s->tests[0]));
    s->steps = (void *)mem_dup(code->steps.p, code->steps.len);
    s->strings = mem_dup(code->strings.p, code->strings.len);
    s->size = s->test_count * sizeof(s->tests[0]) + code->steps.len + code->strings.len;
    struct str strings = {s->strings, code->strings.len};
    for (size_t i = 0; i < s->test_count; i++) {
        memcpy(&s->tests[i].code, code->tests.p + i * code_size, code_size);
        if (!load_test(&s->tests[i], i, &strings, names))
            return false;
    }
    for (size_t i = 0; i < s->step_count; i++) {
        if (!is_valid_step(s, i))
            return false;
    }
    return true;
}

void html_selectors_finish(struct html_selectors *s)
{
    free(s->tests);
    free(s->steps);
    free(s->strings);
}

/* --- tests --- */

static bool is_at_position(const struct html_test_code *c, uint64_t position)
{
    const int64_t distance = (int64_t)position - c->b;
    return c->a == 0 ? distance == 0 : distance % c->a == 0 && distance / c->a >= 0;
}

static bool is_same(struct str a, struct str b, bool is_caseless)
{
    return is_caseless ? str_eq_nocase(a, b) : str_eq(a, b);
}

static bool has_word(struct str value, struct str word, bool is_caseless)
{
    for (size_t start = 0, end = 0; start < value.len; start = ++end) {
        while (end < value.len && !html_tag_is_space(value.p[end]))
            end++;
        if (is_same(str_slice(value, start, end), word, is_caseless))
            return true;
    }
    return false;
}

static struct str copy_in_lower_case(struct str s)
{
    char *copy = mem_alloc(s.len + 1);
    for (size_t i = 0; i < s.len; i++)
        copy[i] = str_lower(s.p[i]);
    return (struct str){copy, s.len};
}

static bool has_part(struct str value, struct str part, bool is_caseless)
{
    if (!is_caseless)
        return str_contains(value, part);
    const struct str lower_value = copy_in_lower_case(value);
    const struct str lower_part = copy_in_lower_case(part);
    const bool is_found = str_contains(lower_value, lower_part);
    str_free(lower_value);
    str_free(lower_part);
    return is_found;
}

static bool compare(const struct html_test *test, struct str value, bool is_caseless)
{
    const struct str wanted = test->value;
    if (value.len < wanted.len)
        return false;
    const struct str start = str_slice(value, 0, wanted.len);
    switch (test->code.op) {
    case HTML_OPERATOR_ELEMENT:
        return wanted.len > 0 && has_word(value, wanted, is_caseless);
    case HTML_OPERATOR_START:
        return wanted.len > 0 && is_same(start, wanted, is_caseless);
    case HTML_OPERATOR_END:
        return wanted.len > 0 &&
               is_same(str_skip(value, value.len - wanted.len), wanted, is_caseless);
    case HTML_OPERATOR_ANY:
        return wanted.len > 0 && has_part(value, wanted, is_caseless);
    case HTML_OPERATOR_HYPHEN:
        return (value.len == wanted.len || value.p[wanted.len] == '-') &&
               is_same(start, wanted, is_caseless);
    default:
        return is_same(value, wanted, is_caseless);
    }
}

static struct str copy_repaired(struct str s)
{
    bool is_valid = false;
    uint16_t *units = mem_resize(NULL, s.len, sizeof(*units));
    const size_t count = utf16_from_utf8(s, units, &is_valid);
    const size_t len = utf16_utf8_size(units, count);
    char *copy = mem_alloc(len + 1);
    utf16_to_utf8(units, count, copy);
    free(units);
    return (struct str){copy, len};
}

static bool has_value(const struct html_test *test, const struct html_tag *tag, struct str value)
{
    const uint32_t flags = test->code.comparison;
    const bool is_caseless =
        (flags & HTML_COMPARISON_CASELESS) != 0 ||
        ((flags & HTML_COMPARISON_CASELESS_IN_HTML) != 0 && tag->namespace == HTML_TAG_HTML);
    if ((flags & HTML_COMPARISON_REPAIRED) == 0 || utf8_is_valid(value))
        return compare(test, value, is_caseless);
    const struct str repaired = copy_repaired(value);
    const bool passes = compare(test, repaired, is_caseless);
    str_free(repaired);
    return passes;
}

bool html_selectors_passes(const struct html_test *test, struct html_tag *tag)
{
    struct str value;
    switch (test->code.op) {
    case HTML_OPERATOR_NAME:
        return test->name != NULL ? test->name == tag->name
                                  : has_value(test, tag, tag->name->node.key);
    case HTML_OPERATOR_CHILD:
        return is_at_position(&test->code, tag->position);
    case HTML_OPERATOR_TYPE:
        return is_at_position(&test->code, tag->type_position);
    case HTML_OPERATOR_EXISTS:
        return html_tag_find(tag, test->attribute, &value);
    default:
        return html_tag_find(tag, test->attribute, &value) && has_value(test, tag, value);
    }
}
