#include "config/model/modules/module_import.h"

#include "config/model/modules/module_source.h"
#include "core/base/container.h"

/* Removes the last segment. Returns false if there is none. */
static bool pop_segment(struct buf *path)
{
    struct str s = buf_str(path);
    const size_t end = str_after_last(s, '/');
    struct str last = str_skip(s, end);
    if (last.len == 0 || str_eq(last, STR("..")))
        return false;
    path->len = end > 0 ? end - 1 : 0;
    return true;
}

static bool push_segment(struct buf *path, struct str segment)
{
    if (str_eq(segment, STR("..")) && pop_segment(path))
        return true;
    return (path->len == 0 || buf_add(path, STR("/"))) && buf_add(path, segment);
}

/* Returns false if the result is too long for a module name. */
static bool resolve(struct str from, struct str name, struct buf *out)
{
    if (!str_starts(name, STR("./")) && !str_starts(name, STR("../")))
        return buf_add(out, name);
    const size_t dir = str_after_last(from, '/');
    if (!buf_add(out, str_slice(from, 0, dir > 0 ? dir - 1 : 0)))
        return false;
    while (name.len > 0) {
        size_t end = str_index(name, '/', 0);
        struct str segment = str_slice(name, 0, end);
        name = str_skip(name, end < name.len ? end + 1 : end);
        if (segment.len > 0 && !str_eq(segment, STR(".")) && !push_segment(out, segment))
            return false;
    }
    return true;
}

static bool find_listed(struct str name, const struct model_strings *modules, size_t *index)
{
    for (size_t i = 0; i < modules->n; i++) {
        if (str_eq(name, str_of(modules->v[i]))) {
            *index = i;
            return true;
        }
    }
    return false;
}

/* Tries the name as is, then with each extension and with none, like js/runtime/route_modules.ts. */
static bool find_file(struct buf *name, const struct model_strings *modules, size_t *index)
{
    static const char *const extensions[] = {"", ".ts", ".js"};
    if (find_listed(buf_str(name), modules, index))
        return true;
    if (str_ends(buf_str(name), STR(".js")) || str_ends(buf_str(name), STR(".ts")))
        name->len -= 3;
    const size_t bare = name->len;
    for (size_t i = 0; i < ARRAY_LEN(extensions); i++) {
        name->len = bare;
        if (buf_add(name, str_of(extensions[i])) && find_listed(buf_str(name), modules, index))
            return true;
    }
    return false;
}

bool module_import_find(const char *from, const char *name, const struct model_strings *modules,
                        size_t *index)
{
    struct buf path;
    buf_init(&path, (size_t)4 * MODEL_NAME_MAX);
    bool found = false;
    if (module_source_is_reserved(str_of(name))) {
        found = true;
        *index = modules->n;
    } else if (resolve(str_of(from), str_of(name), &path)) {
        found = find_file(&path, modules, index);
        if (!found && module_source_is_node(str_of(name))) {
            found = true;
            *index = modules->n;
        }
    }
    buf_finish(&path);
    return found;
}
