#include "config/bundle/project.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/container.h"
#include "core/base/file.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

enum { PATH_BYTES_MAX = 4096, TSCONFIG_BYTES_MAX = 1024 * 1024, TSCONFIGS_MAX = 16 };

/* Appends the segments of path to a normalized path. */
static bool add_path(struct buf *out, struct str path)
{
    bool ok = true;
    while (ok && path.len > 0) {
        const struct str part = str_slice(path, 0, str_index(path, '/', 0));
        path = str_skip(path, part.len < path.len ? part.len + 1 : part.len);
        if (str_eq(part, STR(".."))) {
            while (out->len > 0 && out->base[out->head + --out->len] != '/') {
            }
        } else if (part.len > 0 && !str_eq(part, STR("."))) {
            ok = buf_add(out, STR("/")) && buf_add(out, part);
        }
    }
    return ok;
}

char *project_join(const char *folder, const char *path)
{
    struct buf out;
    buf_init(&out, PATH_BYTES_MAX);
    const bool ok =
        add_path(&out, str_of(path[0] == '/' ? "" : folder)) && add_path(&out, str_of(path));
    char *result = mem_strdup(ok && out.len > 0 ? buf_cstr(&out) : "/");
    buf_finish(&out);
    return result;
}

const char *project_below(const char *folder, const char *path)
{
    const size_t len = strcmp(folder, "/") == 0 ? 0 : strlen(folder);
    return strncmp(folder, path, len) == 0 && path[len] == '/' ? path + len + 1 : NULL;
}

/* Replaces a folder by its parent; "/" by NULL. */
static char *go_up(char *folder)
{
    char *parent = strcmp(folder, "/") != 0 ? project_join(folder, "..") : NULL;
    free(folder);
    return parent;
}

static bool exists(const char *folder, const char *name)
{
    char *path = project_join(folder, name);
    const bool found = access(path, F_OK) == 0;
    free(path);
    return found;
}

char *project_find(const char *folder, const char *name)
{
    char *at = mem_strdup(folder);
    while (at != NULL && !exists(at, name))
        at = go_up(at);
    char *path = at != NULL ? project_join(at, name) : NULL;
    free(at);
    return path;
}

/* Returns true if the package.json of folder has a member, and that has key, unless key is NULL. */
static bool manifest_has(const char *folder, const char *member, const char *key)
{
    char *path = project_join(folder, "package.json");
    json_t *manifest = json_load_file(path, 0, NULL);
    const json_t *value = json_object_get(manifest, member);
    const bool has = (key != NULL ? json_object_get(value, key) : value) != NULL;
    json_decref(manifest);
    free(path);
    return has;
}

static bool is_workspace(const char *folder)
{
    static const char *const markers[] = {"pnpm-workspace.yaml", "nx.json", "lerna.json",
                                          "rush.json"};
    for (size_t i = 0; i < ARRAY_LEN(markers); i++)
        if (exists(folder, markers[i]))
            return true;
    return manifest_has(folder, "workspaces", NULL);
}

char *project_root(const char *folder)
{
    char *root = NULL;
    for (char *at = mem_strdup(folder); at != NULL; at = go_up(at)) {
        if (is_workspace(at)) {
            free(root);
            return at;
        }
        if (root == NULL && exists(at, "package.json"))
            root = mem_strdup(at);
    }
    return root;
}

bool project_contains(const char *root, const char *path)
{
    bool found = project_below(root, path) != NULL;
    char *at = mem_strdup(root);
    for (; at != NULL && !found; at = go_up(at)) {
        char *link = project_join(at, "node_modules");
        char *packages = realpath(link, NULL);
        found = packages != NULL && project_below(packages, path) != NULL;
        free(packages);
        free(link);
    }
    free(at);
    return found;
}

bool project_is_relative(const char *specifier)
{
    return specifier[0] == '.';
}

static bool has_file(const char *folder, struct str specifier)
{
    static const char *const extensions[] = {"",     ".ts",  ".js",  ".tsx", ".jsx",
                                             ".mts", ".mjs", ".cts", ".cjs", ".json"};
    static const char *const outputs[] = {".js", ".jsx", ".mjs", ".cjs"};
    char name[PATH_BYTES_MAX];
    for (size_t i = 0; i < ARRAY_LEN(outputs); i++) /* TypeScript imports a.ts as "./a.js" */
        if (str_ends(specifier, str_of(outputs[i])))
            specifier.len -= strlen(outputs[i]);
    for (size_t i = 0; i < ARRAY_LEN(extensions); i++) {
        (void)snprintf(name, sizeof(name), "%.*s%s", STR_ARG(specifier), extensions[i]);
        if (exists(folder, name))
            return true;
    }
    return false;
}

static bool has_package(const char *folder, struct str specifier)
{
    size_t end = str_index(specifier, '/', 0);
    if (specifier.p[0] == '@' && end < specifier.len)
        end = str_index(specifier, '/', end + 1);
    char *name = mem_dup(specifier.p, end);
    bool found = false;
    char *at = mem_strdup(folder);
    for (; at != NULL && !found; at = go_up(at)) {
        char *packages = project_join(at, "node_modules");
        found = exists(packages, name) || manifest_has(at, "dependencies", name) ||
                manifest_has(at, "devDependencies", name);
        free(packages);
    }
    free(at);
    free(name);
    return found;
}

/* Moves past the next string of a JSON text with comments. Returns false at the end. */
static bool next_string(struct str *text, struct str *ret)
{
    while (text->len > 0 && text->p[0] != '"') {
        const bool is_comment = str_starts(*text, STR("//")) || str_starts(*text, STR("/*"));
        const struct str end = is_comment && text->p[1] == '*' ? STR("*/") : STR("\n");
        *text = str_skip(*text, is_comment ? 2 : 1);
        while (is_comment && text->len > 0 && !str_starts(*text, end))
            *text = str_skip(*text, 1);
        if (is_comment && text->len > 0)
            *text = str_skip(*text, end.len);
    }
    size_t end = 1;
    while (end < text->len && text->p[end] != '"')
        end += text->p[end] == '\\' ? 2 : 1;
    if (end >= text->len)
        return false;
    *ret = str_slice(*text, 1, end);
    *text = str_skip(*text, end + 1);
    return true;
}

/* Returns true if a pattern of "paths" is followed by its list, and matches. */
static bool is_alias(struct str pattern, struct str rest, struct str specifier)
{
    const size_t star = str_index(pattern, '*', 0);
    if (!str_contains(str_slice(rest, 0, str_index(rest, '"', 0)), STR("[")))
        return false;
    if (star == pattern.len)
        return str_eq(pattern, specifier);
    /* "*" alone would claim the names of all modules. */
    return star > 0 && str_starts(specifier, str_slice(pattern, 0, star));
}

/* Appends the files that "extends" names by a relative path. text follows that word. */
static void add_bases(const char *tsconfig, struct str text, json_t *files)
{
    const bool is_list = str_contains(str_slice(text, 0, str_index(text, '"', 0)), STR("["));
    struct str name;
    if (is_list)
        text.len = str_index(text, ']', 0);
    for (bool more = true; more && next_string(&text, &name); more = is_list) {
        if (str_starts(name, STR("."))) {
            json_push(files, json_sprintf("%s/../%.*s%s", tsconfig, STR_ARG(name),
                                          str_ends(name, STR(".json")) ? "" : ".json"));
        }
    }
}

/* Returns true if a tsconfig.json resolves an import by "paths" or "baseUrl". Appends the files
 * that it extends to files. */
static bool tsconfig_resolves(const char *tsconfig, struct str specifier, json_t *files)
{
    struct buf file;
    struct err e = {0};
    struct str word;
    bool found = false;
    bool is_in_paths = false;
    buf_init(&file, TSCONFIG_BYTES_MAX);
    const bool has_text = file_read(tsconfig, &file, &e) == ERR_OK;
    struct str text = buf_str(&file);
    while (has_text && !found && next_string(&text, &word)) {
        if (str_eq(word, STR("baseUrl")) && next_string(&text, &word)) {
            char relative[PATH_BYTES_MAX];
            (void)snprintf(relative, sizeof(relative), "../%.*s", STR_ARG(word));
            char *at = project_join(tsconfig, relative);
            found = has_file(at, specifier);
            free(at);
        } else if (!is_in_paths && str_eq(word, STR("extends"))) {
            add_bases(tsconfig, text, files);
        } else {
            found = is_in_paths && is_alias(word, text, specifier);
            is_in_paths = is_in_paths || str_eq(word, STR("paths"));
        }
        const struct str gap = str_slice(text, 0, str_index(text, '"', 0));
        is_in_paths = is_in_paths && !str_contains(gap, STR("}"));
    }
    buf_finish(&file);
    return found;
}

/* Returns true if the nearest tsconfig.json, or one that it extends, resolves an import. */
static bool has_alias(const char *folder, struct str specifier)
{
    char *nearest = project_find(folder, "tsconfig.json");
    json_t *files = json_array();
    bool found = nearest != NULL && tsconfig_resolves(nearest, specifier, files);
    for (size_t i = 0; i < json_array_size(files) && i < TSCONFIGS_MAX && !found; i++) {
        char *base = project_join("/", json_string_value(json_array_get(files, i)));
        found = tsconfig_resolves(base, specifier, files);
        free(base);
    }
    json_decref(files);
    free(nearest);
    return found;
}

bool project_has_import(const char *folder, const char *specifier)
{
    const struct str name = str_of(specifier);
    if (name.len == 0)
        return false;
    if (project_is_relative(specifier) || specifier[0] == '/')
        return has_file(folder, name);
    /* Module names cannot begin like this: "imports" of package.json, "paths" of tsconfig.json. */
    return strchr("#@~$", specifier[0]) != NULL || has_package(folder, name) ||
           has_alias(folder, name);
}
