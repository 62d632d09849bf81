#include "core/codec/text/dotenv.h"

#include <stdlib.h>

#include "core/base/mem.h"
#include "core/codec/json/json.h"

/* Returns the index of the first of those characters, or the length. */
static size_t find_any(struct str text, struct str characters)
{
    size_t i = 0;
    while (i < text.len && str_index(characters, text.p[i], 0) == characters.len)
        i++;
    return i;
}

/* Returns the rest of the line without its comment. */
static struct str bare_value(struct str text)
{
    return str_trim(str_slice(text, 0, find_any(text, STR("#\r\n"))));
}

static bool is_quote(char c)
{
    return c == '"' || c == '\'' || c == '`';
}

/* Returns the index of the quote that ends the value, or 0 if the value is not quoted. */
static size_t closing_quote(struct str text)
{
    if (text.len == 0 || !is_quote(text.p[0]))
        return 0;
    size_t end = str_index(text, text.p[0], 1);
    while (end < text.len && text.p[end - 1] == '\\')
        end = str_index(text, text.p[0], end + 1);
    if (end < text.len && bare_value(str_skip(text, end + 1)).len == 0)
        return end;
    const struct str bare = bare_value(text);
    return bare.p[bare.len - 1] == text.p[0] ? bare.len - 1 : 0;
}

static json_t *unquote(struct str text, bool has_escapes)
{
    char *out = mem_alloc(text.len + 1);
    size_t n = 0;
    for (size_t i = 0; i < text.len; i++) {
        const struct str rest = str_skip(text, i);
        if (has_escapes && (str_starts(rest, STR("\\n")) || str_starts(rest, STR("\\r"))))
            out[n++] = text.p[++i] == 'n' ? '\n' : '\r';
        else if (!str_starts(rest, STR("\r\n")))
            out[n++] = text.p[i];
    }
    json_t *value = json_text_string((struct str){out, n});
    free(out);
    return value;
}

/* Returns the text that follows the assignment, if there is one. */
static struct str read_assignment(struct str text, json_t *variables)
{
    const size_t sign = find_any(text, STR("=:#\r\n"));
    struct str name = str_trim(str_slice(text, 0, sign));
    text = str_skip(text, sign);
    if (!str_starts(text, STR("=")) && !str_starts(text, STR(": ")))
        return text;
    if (str_starts(name, STR("export ")) || str_starts(name, STR("export\t")))
        name = str_trim(str_skip(name, STR("export").len));
    do {
        text = str_skip(text, 1);
    } while (str_starts(text, STR(" ")) || str_starts(text, STR("\t")));
    const size_t end = closing_quote(text);
    (void)json_object_setn_new(variables, name.p, name.len,
                               end > 0 ? unquote(str_slice(text, 1, end), text.p[0] == '"')
                                       : json_text_string(bare_value(text)));
    return str_skip(text, end);
}

json_t *dotenv_parse(struct str text)
{
    json_t *variables = json_object();
    while (text.len > 0) {
        text = read_assignment(text, variables);
        const size_t end = find_any(text, STR("\r\n"));
        text = str_skip(text, end < text.len ? end + 1 : end);
    }
    return variables;
}
