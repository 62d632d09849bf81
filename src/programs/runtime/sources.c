#include "programs/runtime/sources.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/bundle/project.h"
#include "config/file/file_text.h"
#include "config/model/modules/builtin_modules.h"
#include "config/model/modules/module_source.h"
#include "core/base/arguments.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "programs/runtime/compiler_client.h"
#include "programs/runtime/server_mode.h"
#include "programs/runtime/source_bundle.h"

enum { PATH_BYTES_MAX = 4096 };

struct sources {
    bool has_background;
    struct compiler_client *compiler;
    char *cwd;
    char *root;
    bool confined; /* imports must be below the root */
    size_t source_max;
    size_t compiled_max;
    const char *api;
    struct {
        VEC_OF(struct source *);
    } files;
};

/* Returns path relative to dir; both are absolute. The caller frees the result. */
static char *relative(const char *dir, const char *path)
{
    size_t same = 0; /* up to the last common separator */
    size_t i = 0;
    for (; dir[i] != '\0' && dir[i] == path[i]; i++)
        if (dir[i] == '/')
            same = i;
    if (dir[i] == '\0' && path[i] == '/')
        same = i;
    struct buf out;
    buf_init(&out, 2 * PATH_BYTES_MAX);
    bool ok = true;
    for (const char *p = dir + same; ok && *p != '\0'; p++)
        if (*p == '/' && p[1] != '\0')
            ok = buf_add(&out, STR("../"));
    ok = ok && buf_add(&out, str_of(path + same + 1));
    char *result = mem_strdup(ok ? buf_cstr(&out) : path);
    buf_finish(&out);
    return result;
}

struct sources *sources_create(struct compiler_client *compiler, const char *root,
                               size_t source_max, size_t compiled_max)
{
    struct sources *s = mem_alloc(sizeof(*s));
    char *cwd = getcwd(NULL, 0);
    s->cwd = cwd != NULL ? cwd : mem_strdup("/");
    s->root = project_join(s->cwd, root);
    s->compiler = compiler;
    s->source_max = source_max;
    s->compiled_max = compiled_max;
    s->api = "auto";
    return s;
}

void sources_set_api(struct sources *s, const char *api)
{
    s->api = api;
}

void sources_set_background(struct sources *s, bool has_background)
{
    s->has_background = has_background;
    for (size_t i = 0; i < s->files.n; i++)
        s->files.v[i]->has_background = has_background;
}

void sources_confine(struct sources *s)
{
    s->confined = true;
}

const char *sources_api(const char *word)
{
    static const char *const known[] = {
#define X(name, text) text,
        MODEL_MODULE_APIS(X)
#undef X
    };
    for (size_t i = 0; i < ARRAY_LEN(known); i++)
        if (strcasecmp(known[i], word) == 0)
            return known[i];
    return NULL;
}

const char *sources_parse_api(const struct arguments *a)
{
    const char *api = sources_api(a->value);
    if (api == NULL)
        (void)arguments_usage_error(a, "--module-api is %s; it takes %s", a->value, SOURCES_APIS);
    return api;
}

void sources_destroy(struct sources *s)
{
    if (s == NULL)
        return;
    for (size_t i = 0; i < s->files.n; i++) {
        struct source *f = s->files.v[i];
        free(f->path);
        free(f->name);
        free(f->text);
        json_decref(f->compiled);
        free(f);
    }
    vec_finish(&s->files);
    free(s->root);
    free(s->cwd);
    free(s);
}

static bool is_javascript(const char *path)
{
    return str_ends(str_of(path), STR(".js"));
}

static struct source *find_path(const struct sources *s, const char *path)
{
    for (size_t i = 0; i < s->files.n; i++)
        if (strcmp(s->files.v[i]->path, path) == 0 && strcmp(s->files.v[i]->api, s->api) == 0)
            return s->files.v[i];
    return NULL;
}

static enum err_code check_source_size(const struct sources *s, struct str text, struct err *e)
{
    if (module_source_code_size(text) <= s->source_max)
        return ERR_OK;
    return err_set(e, ERR_TOO_LARGE, "it has more than %zu bytes (limits.module_source_max)",
                   s->source_max);
}

/* Returns the source of path, and reads it if necessary. Takes ownership of path. */
static const struct source *take_path(struct sources *s, char *path,
                                      struct model_problems *problems)
{
    struct source *known = find_path(s, path);
    if (known != NULL) {
        free(path);
        return known;
    }
    struct buf text;
    struct err e = {0};
    buf_init(&text, MODEL_SOURCE_MAX);
    if (file_text_read_utf8(path, &text, &e) != ERR_OK ||
        check_source_size(s, buf_str(&text), &e) != ERR_OK) {
        char *shown = relative(s->cwd, path);
        model_problems_add(problems, shown, "%s", e.msg);
        free(shown);
        free(path);
        buf_finish(&text);
        return NULL;
    }
    struct source *f = mem_alloc(sizeof(*f));
    f->path = path;
    f->name = relative(s->root, path);
    f->api = s->api;
    f->has_background = s->has_background;
    f->text = buf_take(&text, &f->length);
    vec_push(&s->files, f);
    return f;
}

const struct source *sources_read(struct sources *s, const char *path,
                                  struct model_problems *problems)
{
    const struct source *file = take_path(s, project_join(s->cwd, path), problems);
    if (file != NULL)
        find_path(s, file->path)->is_separate = true;
    return file;
}

const struct source *sources_at(const struct sources *s, size_t index)
{
    return index < s->files.n ? s->files.v[index] : NULL;
}

static bool is_file(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && S_ISREG(st.st_mode);
}

static bool has_extension(struct str name)
{
    return str_ends(name, STR(".ts")) || str_ends(name, STR(".js"));
}

/* Returns base if it has an extension and exists, else the first existing variant with .ts or .js.
 * A route resolves its modules the same way. */
static char *find_existing(const char *base)
{
    static const char *const extensions[] = {".ts", ".js"};
    struct str bare = str_of(base);
    if (has_extension(bare) && is_file(base))
        return mem_strdup(base);
    if (has_extension(bare))
        bare.len -= 3;
    struct buf path;
    char *found = NULL;
    buf_init(&path, PATH_BYTES_MAX);
    for (size_t i = 0; found == NULL && i < ARRAY_LEN(extensions); i++) {
        buf_clear(&path);
        if (buf_add(&path, bare) && buf_add(&path, str_of(extensions[i])) &&
            is_file(buf_cstr(&path)))
            found = mem_strdup(buf_cstr(&path));
    }
    buf_finish(&path);
    return found;
}

static bool may_read(const struct sources *s, const char *path)
{
    const struct str root = str_of(s->root);
    return !s->confined || (str_starts(str_of(path), root) && path[root.len] == '/');
}

static char *below(const struct sources *s, const char *folder, const char *name)
{
    char *base = project_join(folder, name);
    char *path = may_read(s, base) ? find_existing(base) : NULL;
    free(base);
    return path;
}

static const struct source *take_builtin(struct sources *s, const struct model_module *m)
{
    struct source *f = find_path(s, m->name);
    if (f != NULL)
        return f;
    f = mem_alloc(sizeof(*f));
    *f = (struct source){.path = mem_strdup(m->name),
                         .name = mem_strdup(m->name),
                         .text = mem_strdup(""),
                         .api = s->api,
                         .is_separate = true,
                         .compiled = json_incref(m->compiled)};
    vec_push(&s->files, f);
    return f;
}

const struct source *sources_find(struct sources *s, const struct source *from, const char *name,
                                  struct model_problems *problems)
{
    if (module_source_is_reserved(str_of(name)))
        return NULL;
    const struct model_module *builtin = from == NULL ? builtin_modules_find(str_of(name)) : NULL;
    if (builtin != NULL)
        return take_builtin(s, builtin);
    char *path = name[0] == '.' && from != NULL ? NULL : below(s, s->root, name);
    if (path == NULL && from != NULL) {
        char *folder = project_join(from->path, "..");
        path = below(s, folder, name);
        free(folder);
    }
    return path != NULL ? take_path(s, path, problems) : NULL;
}

static void add_problems(const struct sources *s, const struct source *f, const json_t *list,
                         struct model_problems *problems)
{
    char at[PATH_BYTES_MAX];
    json_each (p, list) {
        const char *file = json_get_string(p, "file");
        (void)snprintf(at, sizeof(at), "%s:%d:%d", file != NULL ? file : sources_display_path(s, f),
                       (int)json_get_int(p, "line"), (int)json_get_int(p, "column"));
        model_problems_add(problems, at, "%s", json_get_string(p, "text"));
    }
}

/* Applies the size limit of an upload. */
static bool check_size(const struct sources *s, const struct source *f,
                       struct model_problems *problems)
{
    struct buf text;
    buf_init(&text, s->compiled_max);
    const bool fits = json_text_write(&text, f->compiled);
    buf_finish(&text);
    if (!fits) {
        model_problems_add(problems, sources_display_path(s, f),
                           "the compiled form exceeds %zu bytes (limits.module_compiled_max)",
                           s->compiled_max);
    }
    return fits;
}

static bool compile_text(struct sources *s, struct source *f, struct str text, bool is_bundle,
                         struct model_problems *problems)
{
    struct err e = {0};
    if (check_source_size(s, text, &e) != ERR_OK) {
        model_problems_add(problems, sources_display_path(s, f), "%s", e.msg);
        return false;
    }
    json_t *request =
        json_pack("{s:s, s:s, s:s, s:o, s:[s]}", "name", f->name, "type",
                  is_bundle || is_javascript(f->path) ? "javascript" : "typescript", "api", f->api,
                  "source", json_text_string(text), "builtins", "dgate/test");
    json_t *response = compiler_client_call(s->compiler, request, &e);
    if (response == NULL) {
        model_problems_add(problems, sources_display_path(s, f), "%s", e.msg);
        return false;
    }
    f->compiled = json_incref(json_object_get(response, "compiled"));
    if (f->compiled == NULL)
        add_problems(s, f, json_object_get(response, "problems"), problems);
    json_decref(response);
    return f->compiled != NULL && check_size(s, f, problems);
}

static bool compile(struct sources *s, struct source *f, struct model_problems *problems)
{
    struct bundle b = {0};
    bool ok = s->confined || source_bundle_make(s, f, &b, problems);
    if (ok && b.code.len > 0)
        ok = compile_text(s, f, buf_str(&b.code), true, problems);
    else if (ok)
        ok = compile_text(s, f, (struct str){f->text, f->length}, false, problems);
    bundle_finish(&b);
    return ok;
}

static bool load(struct sources *s, struct source *f, struct source_list *list,
                 struct model_problems *problems);

/* Reports that the i-th import of f has no file. */
static bool add_missing(const struct sources *s, const struct source *f, size_t i,
                        struct model_problems *problems)
{
    const json_t *name = json_array_get(json_object_get(f->compiled, "imports"), i);
    const json_t *at = json_array_get(json_object_get(f->compiled, "importPositions"), i);
    char location[PATH_BYTES_MAX];
    (void)snprintf(location, sizeof(location), "%s:%d:%d", sources_display_path(s, f),
                   (int)json_integer_value(json_array_get(at, 0)),
                   (int)json_integer_value(json_array_get(at, 1)));
    model_problems_add(problems, location, "no file found for import \"%s\"",
                       json_string_value(name));
    return false;
}

/* NOLINTNEXTLINE(misc-no-recursion): see load() */
static bool load_imports(struct sources *s, const struct source *f, struct source_list *list,
                         struct model_problems *problems)
{
    bool ok = true;
    size_t i = 0;
    const json_t *name = NULL;
    json_array_foreach(json_object_get(f->compiled, "imports"), i, name)
    {
        const struct source *found = sources_find(s, f, json_string_value(name), problems);
        if (found == NULL && json_string_value(name)[0] == '.')
            ok = add_missing(s, f, i, problems);
        else if (found != NULL)
            ok = load(s, find_path(s, found->path), list, problems) && ok;
    }
    return ok;
}

/* NOLINTNEXTLINE(misc-no-recursion): each file is entered once */
static bool load(struct sources *s, struct source *f, struct source_list *list,
                 struct model_problems *problems)
{
    for (size_t i = 0; i < list->n; i++)
        if (list->v[i] == f)
            return true;
    if (f->compiled == NULL && !compile(s, f, problems))
        return false;
    vec_push(list, f);
    return load_imports(s, f, list, problems);
}

bool sources_load(struct sources *s, const struct source *file, struct source_list *list,
                  struct model_problems *problems)
{
    return load(s, find_path(s, file->path), list, problems);
}

const char *sources_display_path(const struct sources *s, const struct source *file)
{
    const struct str cwd = str_of(s->cwd);
    const struct str path = str_of(file->path);
    const bool below = str_starts(path, cwd) && path.len > cwd.len && path.p[cwd.len] == '/';
    return below ? file->path + cwd.len + 1 : file->path;
}

struct model_resource *sources_module(const struct source *file)
{
    struct model_resource *r = mem_alloc(sizeof(*r));
    r->kind = MODEL_MODULE;
    r->module.name = mem_strdup(file->name);
    r->module.ns = mem_strdup(server_mode_namespace());
    r->module.payload = mem_strdup("");
    r->module.type = is_javascript(file->path) ? MODEL_MODULE_JAVASCRIPT : MODEL_MODULE_TYPESCRIPT;
    r->module.compiled = json_incref(file->compiled);
    r->module.background = file->has_background;
    return r;
}
