#include "config/model/policies/policies_variables.h"

static const struct variable_row rows[VARIABLE_COUNT] = {
    [VARIABLE_NONE] = {.name = "", .flags = VARIABLE_ENCODED},
#define X(id, name, getter, flags, doc) [VARIABLE_##id] = {name, doc, flags},
#include "config/model/policies/policies_variables.def"
#undef X
};

const struct variable_row *policies_variables_row(enum variable_id id)
{
    return &rows[id];
}

struct variable policies_variables_find(struct str name)
{
    for (enum variable_id id = VARIABLE_NONE + 1; id < VARIABLE_COUNT; id++) {
        const struct str known = str_of(rows[id].name);
        if (str_starts(name, known) && str_ends(known, STR(".")) == (name.len > known.len))
            return (struct variable){.id = id, .argument = str_skip(name, known.len)};
    }
    return (struct variable){0};
}

bool policies_variables_is_for_pages(enum variable_id id)
{
    return str_starts(str_of(rows[id].name), STR("request."));
}

static bool is_name_char(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
           c == '-' || c == '.' || c == '*';
}

bool policies_variables_next(struct str *rest, struct str *literal, struct str *name)
{
    const struct str text = *rest;
    for (size_t open = str_index(text, '{', 0); open < text.len;
         open = str_index(text, '{', open + 1)) {
        size_t close = open + 1;
        while (close < text.len && is_name_char(text.p[close]))
            close++;
        if (close == open + 1 || close == text.len || text.p[close] != '}')
            continue;
        *literal = str_slice(text, 0, open);
        *name = str_slice(text, open + 1, close);
        if (str_eq(*name, STR("brace.open"))) {
            literal->len++;
            name->len = 0;
        }
        *rest = str_skip(text, close + 1);
        return true;
    }
    return false;
}

bool policies_variables_has(struct str template, enum variable_flag flag)
{
    struct str literal;
    struct str name;
    while (policies_variables_next(&template, &literal, &name)) {
        if (policies_variables_is(policies_variables_find(name).id, flag))
            return true;
    }
    return false;
}
