#include "core/codec/yaml/yaml_error.h"

#include <string.h>

#include "core/base/container.h"
#include "core/base/utf8.h"

#define BELOW_VALUE "a key cannot have both a value and keys below it"

/* Converts a character index, as in libyaml's marks, to a byte offset. */
static size_t offset_of(struct str text, size_t characters)
{
    size_t at = 0;
    for (; characters > 0 && at < text.len; characters--) {
        const size_t n = utf8_length(str_skip(text, at));
        at += n > 0 ? n : 1;
    }
    return at;
}

static size_t line_begin(struct str text, size_t at)
{
    while (at > 0 && text.p[at - 1] != '\n')
        at--;
    return at;
}

static bool is_indented_with_tab(struct str text, size_t at)
{
    at = line_begin(text, at);
    while (at < text.len && text.p[at] == ' ')
        at++;
    return at < text.len && text.p[at] == '\t';
}

static size_t indent_of(struct str text, size_t begin)
{
    size_t end = begin;
    while (end < text.len && text.p[end] == ' ')
        end++;
    return end - begin;
}

/* The line must end in a line feed. */
static bool is_blank_or_comment(struct str text, size_t begin)
{
    return strchr("#\r\n", text.p[begin + indent_of(text, begin)]) != NULL;
}

static bool line_has_no_break_space(struct str text, size_t begin)
{
    return str_contains(str_slice(text, begin, str_index(text, '\n', begin)), STR("\xc2\xa0"));
}

/* Returns true if this line, or the last one before it that is no comment, has a no-break space,
 * typically pasted from a web page. YAML does not treat it as a space, so the error may surface at
 * the next key. Moves *line to the line that has it. */
static bool has_no_break_space(struct str text, size_t at, unsigned *line)
{
    unsigned skipped = 0;
    at = line_begin(text, at);
    if (line_has_no_break_space(text, at))
        return true;
    do {
        if (at == 0)
            return false;
        at = line_begin(text, at - 1);
        skipped++;
    } while (is_blank_or_comment(text, at));
    if (!line_has_no_break_space(text, at))
        return false;
    *line -= skipped;
    return true;
}

/* Returns true for errors about escapes in double quotes, which usually come from Windows paths. */
static bool is_escape_error(const char *problem)
{
    static const char *const messages[] = {
        "found unknown escape character",
        "did not find expected hexdecimal number",
        "found invalid Unicode character escape code",
    };
    for (size_t i = 0; i < ARRAY_LEN(messages); i++)
        if (strcmp(problem, messages[i]) == 0)
            return true;
    return false;
}

/* Returns true if the line at begin is indented further than the last one that is no comment. */
static bool is_indented_further(struct str text, size_t begin)
{
    for (size_t at = begin; at > 0;) {
        at = line_begin(text, at - 1);
        if (!is_blank_or_comment(text, at))
            return indent_of(text, at) < indent_of(text, begin);
    }
    return false;
}

/* Returns what to write instead of a wrong shape, or problem. It may set *line and *kind. No message quotes
 * the text, which may be a password. */
static const char *explain_shape(const yaml_parser_t *parser, struct str text, const char *problem,
                                 unsigned *line, enum text_fault_kind *kind)
{
    static const char too_deep[] =
        BELOW_VALUE ": indent this line less, or give the value above a key";
    const size_t at = offset_of(text, parser->problem_mark.index);
    const size_t begin = line_begin(text, at);
    const struct str before = str_trim(str_slice(text, begin, at));
    if (str_eq(str_of(parser->context), STR("while scanning an alias"))) {
        *kind = TEXT_FAULT_STAR;
        return "text that begins with * needs quotes";
    }
    if (strcmp(problem, "could not find expected ':'") == 0) {
        *line = (unsigned)parser->context_mark.line + 1;
        return "expected a colon and a space after the key: write KEY: VALUE";
    }
    if (strcmp(problem, "mapping values are not allowed in this context") == 0) {
        if (str_contains(before, STR(": ")))
            return "two keys on one line: write KEY: {KEY: VALUE}, or put the value in quotes";
        *kind = TEXT_FAULT_BELOW_VALUE;
        return is_indented_further(text, begin) ? too_deep
                                                : BELOW_VALUE
                   ": write the line above as KEY: VALUE";
    }
    if (strcmp(problem, "did not find expected key") != 0 || before.len > 0)
        return problem;
    if (!is_indented_further(text, begin))
        return "expected a key: write KEY: VALUE, indented like the other keys of its map";
    *kind = TEXT_FAULT_BELOW_VALUE;
    return too_deep;
}

static void explain_at(const yaml_parser_t *parser, struct str text, const char *problem,
                       struct text_fault *f)
{
    unsigned line = (unsigned)parser->problem_mark.line + 1;
    const size_t at = offset_of(text, parser->problem_mark.index);
    const char c = at < text.len ? text.p[at] : '\0';
    if (c == '{' && at > 0 && text.p[at - 1] == '$') {
        text_fault_set(f, line, 0, "${...} within {} or [] needs quotes: \"${...}\"");
    } else if (parser->flow_level == 0 && is_indented_with_tab(text, at)) {
        text_fault_set(f, line, 0, "tab in indentation: use spaces");
    } else if (str_starts(str_skip(text, at), STR("```"))) {
        text_fault_set(f, line, 0, "remove the Markdown code fence");
    } else if (has_no_break_space(text, at, &line)) {
        text_fault_set(f, line, 0, "a no-break space (U+00A0): write a space");
    } else if (strcmp(problem, "found character that cannot start any token") == 0) {
        text_fault_set(f, line, 0, "%s cannot begin a value: put the value in quotes",
                       c == '\t' ? "a tab" : (char[]){'"', c, '"', '\0'});
    } else if (is_escape_error(problem)) {
        text_fault_set(f, line, 0,
                       "%s: within double quotes a backslash is written \\\\, within single "
                       "quotes as it is",
                       problem);
    } else {
        enum text_fault_kind kind = TEXT_FAULT_OTHER;
        problem = explain_shape(parser, text, problem, &line, &kind);
        text_fault_set(f, line, 0, "%s", problem);
        f->kind = kind;
    }
}

void yaml_error_explain(const yaml_parser_t *parser, struct str text, struct text_fault *f)
{
    const char *problem = parser->problem != NULL ? parser->problem : "not YAML";
    if (parser->error != YAML_READER_ERROR) {
        explain_at(parser, text, problem, f);
        return;
    }
    /* libyaml reports no line number for invalid UTF-8. */
    unsigned line = 1;
    for (size_t i = 0; i < parser->problem_offset && i < text.len; i++)
        line += text.p[i] == '\n' ? 1 : 0;
    text_fault_set(f, line, 0, "%s", problem);
}
