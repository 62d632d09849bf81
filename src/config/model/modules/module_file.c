#include "config/model/modules/module_file.h"

#include <string.h>

#include "core/base/container.h"
#include "core/codec/json/json_access.h"

#define ELLIPSIS "..."

static const char *const PREFIXES[] = {
    [MODULE_FILE_SITE] = "site-file:",
    [MODULE_FILE_NAMED] = "named-file:",
    [MODULE_FILE_ROUTE] = "route-file:",
};

json_t *module_file_tag(enum module_file_use use, struct str path)
{
    if (use == MODULE_FILE_NONE)
        return NULL;
    const size_t space = MODEL_NAME_MAX - strlen(PREFIXES[use]);
    while (str_starts(path, STR("./")))
        path = str_skip(path, 2);
    const bool is_cut = path.len > space;
    if (is_cut)
        path = str_skip(path, path.len - space + strlen(ELLIPSIS));
    while (path.len > 0 && ((unsigned char)path.p[0] & 0xc0) == 0x80) /* within a character */
        path = str_skip(path, 1);
    if (!model_name_valid(path, space))
        return NULL;
    return json_sprintf("%s%s%.*s", PREFIXES[use], is_cut ? ELLIPSIS : "", STR_ARG(path));
}

struct module_file module_file_parse(struct str tag)
{
    for (size_t use = MODULE_FILE_SITE; use < ARRAY_LEN(PREFIXES); use++) {
        const struct str prefix = str_of(PREFIXES[use]);
        if (tag.len > prefix.len && str_starts(tag, prefix))
            return (struct module_file){(enum module_file_use)use, tag, str_skip(tag, prefix.len)};
    }
    return (struct module_file){.use = MODULE_FILE_NONE};
}

struct module_file module_file_of(const struct model_module *m)
{
    struct module_file f = {.use = MODULE_FILE_NONE};
    for (size_t i = 0; i < m->tags.n && f.use == MODULE_FILE_NONE; i++)
        f = module_file_parse(str_of(m->tags.v[i]));
    return f;
}

bool module_file_is_label(struct module_file f)
{
    return f.use == MODULE_FILE_SITE || f.use == MODULE_FILE_ROUTE;
}

const char *module_file_label(const struct model_module *m)
{
    const struct module_file f = module_file_of(m);
    return module_file_is_label(f) ? f.path.p : m->name;
}
