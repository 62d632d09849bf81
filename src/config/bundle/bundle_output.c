#include "config/bundle/bundle_output.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/bundle/bundle_binary.h"
#include "config/bundle/bundle_wasm.h"
#include "config/bundle/esbuild.h"
#include "config/bundle/project.h"
#include "config/bundle/source_map.h"
#include "config/model/modules/module_source.h"
#include "core/base/file.h"
#include "core/base/mem.h"
#include "core/codec/base64.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url.h"

enum { OUTPUT_MAX = 256 * 1024 * 1024, LOCATION_SIZE = 4096 + 32 };

#define PACKAGES "node_modules/"

bool bundle_output_read(const struct bundle_job *j, const char *name, struct buf *b)
{
    struct err e = {0};
    char *path = project_join(j->scratch, name);
    const bool ok = file_read(path, b, &e) == ERR_OK;
    if (!ok)
        model_problems_add(j->problems, j->request->path, "cannot read esbuild's %s: %s", name,
                           e.msg);
    free(path);
    return ok;
}

/* Returns NULL after adding a problem. */
static json_t *read_json(const struct bundle_job *j, const char *name)
{
    struct buf text;
    struct err e = {0};
    json_t *value = NULL;
    buf_init(&text, OUTPUT_MAX);
    if (bundle_output_read(j, name, &text) && (value = json_text_parse(buf_str(&text), &e)) == NULL)
        model_problems_add(j->problems, j->request->path, "esbuild's %s is invalid: %s", name,
                           e.msg);
    buf_finish(&text);
    return value;
}

/* Returns a path of esbuild's output as the user would write it. The caller frees it. */
static char *shown_path(const struct bundle_job *j, const char *file)
{
    char *cwd = getcwd(NULL, 0);
    char *path = project_join(j->folder, file);
    const char *below = cwd != NULL ? project_below(cwd, path) : NULL;
    char *shown = mem_strdup(below != NULL ? below : path);
    free(path);
    free(cwd);
    return shown;
}

static void add_input(const struct bundle_job *j, const char *file)
{
    char *shown = shown_path(j, file);
    if (strstr(shown, PACKAGES) == NULL)
        json_push(j->result->inputs, json_text_string(str_of(shown)));
    free(shown);
}

/* A missing file is an input too: creating it repairs the bundle. */
static void add_missing_input(const struct bundle_job *j, const struct esbuild_error *error)
{
    char path[LOCATION_SIZE];
    struct str name = error->unresolved;
    if (str_ends(name, STR(".js")) || str_ends(name, STR(".ts")))
        name.len -= 3;
    for (const char *const *end = (const char *const[]){"", ".ts", ".js", NULL}; *end != NULL;
         end++) {
        (void)snprintf(path, sizeof(path), "%.*s/../%.*s%s", STR_ARG(error->file), STR_ARG(name),
                       *end);
        add_input(j, path);
    }
}

static void add_error(const struct bundle_job *j, const struct esbuild_error *error)
{
    char location[LOCATION_SIZE];
    const bool is_file = str_starts(error->unresolved, STR("."));
    (void)snprintf(location, sizeof(location), "%s", j->request->path);
    if (error->file.len > 0) {
        char *file = mem_dup(error->file.p, error->file.len);
        char *shown = shown_path(j, file);
        (void)snprintf(location, sizeof(location), "%s:%u:%u", shown, (unsigned)error->line,
                       (unsigned)error->column);
        add_input(j, file);
        free(shown);
        free(file);
    }
    if (is_file)
        add_missing_input(j, error);
    model_problems_add(j->problems, location, "%.*s%s", STR_ARG(error->text),
                       error->unresolved.len > 0 && !is_file
                           ? "; install it with npm install, or list that module on the route"
                           : "");
}

void bundle_output_add_errors(const struct bundle_job *j, struct str log)
{
    struct esbuild_error error;
    while (esbuild_next_error(&log, &error))
        add_error(j, &error);
}

/* Returns the input that imports file. */
static const char *importer_of(const struct bundle_job *j, json_t *inputs, const char *file)
{
    json_each_member (name, input, inputs) {
        const json_t *imports = json_object_get(input, "imports");
        json_each (item, imports) {
            if (str_eq(json_text_member(item, "path"), str_of(file)))
                return name;
        }
    }
    return j->entry;
}

static bool check_file(const struct bundle_job *j, json_t *inputs, const char *input,
                       const char *file)
{
    char *path = project_join(j->folder, file);
    const bool ok = project_contains(j->root, path);
    if (ok) {
        add_input(j, file);
    } else {
        char *importer = shown_path(j, importer_of(j, inputs, input));
        model_problems_add(j->problems, importer,
                           "imports %s, which is outside the project %s and its node_modules; in "
                           "a monorepo, set dgate.bundle.root in package.json",
                           path, j->root);
        free(importer);
    }
    free(path);
    return ok;
}

static bool is_file(const struct bundle_job *j, const char *file)
{
    struct stat status;
    char *path = project_join(j->folder, file);
    const bool found = stat(path, &status) == 0 && !S_ISDIR(status.st_mode);
    free(path);
    return found;
}

/* The name of an input is its file, followed by the import's "?query" or "#fragment", and by
 * " with { type: ... }". File names may contain these too, so each file that it can mean counts.
 * Otherwise "../secret.json?/../project/a" would pass as a path in the project. */
static bool check_input(const struct bundle_job *j, json_t *inputs, const char *input)
{
    bool ok = true;
    bool has_suffix = false;
    for (const char *end = strpbrk(input, "?# "); ok && end != NULL;
         end = strpbrk(end + 1, "?# ")) {
        char *file = mem_dup(input, (size_t)(end - input));
        if (is_file(j, file)) {
            has_suffix = true;
            ok = check_file(j, inputs, input, file);
        }
        free(file);
    }
    return ok && ((has_suffix && !is_file(j, input)) || check_file(j, inputs, input, input));
}

bool bundle_output_check_inputs(const struct bundle_job *j, size_t *ret_count)
{
    json_t *meta = read_json(j, "meta.json");
    json_t *inputs = json_object_get(meta, "inputs");
    const char *file = NULL;
    const json_t *input = NULL;
    bool ok = meta != NULL;
    json_object_foreach(inputs, file, input)
    {
        /* A "browser" field has replaced a disabled file by an empty one. */
        if (!str_starts(str_of(file), STR("(disabled):")))
            ok = check_input(j, inputs, file) && ok;
    }
    bundle_wasm_find_imports(j, meta);
    json_each (item, j->wasm) {
        file = json_string_value(item);
        ok = check_file(j, inputs, file, file) && ok;
    }
    *ret_count = json_object_size(inputs);
    json_decref(meta);
    return ok;
}

/* Returns the name of a source in error locations, which does not depend on where the project is.
 * source is a URL, relative to the scratch folder. */
static json_t *source_name(const struct bundle_job *j, const char *source, bool *ret_is_package)
{
    struct buf file;
    buf_init(&file, OUTPUT_MAX);
    const bool is_decoded =
        url_decode(&file, str_of(source), false) && buf_add(&file, (struct str){"", 1});
    char *path = project_join(j->scratch, is_decoded ? buf_str(&file).p : source);
    buf_finish(&file);
    const char *own = project_below(j->root, path);
    const char *package = strstr(own != NULL ? own : path, PACKAGES);
    const char *name = own != NULL ? own : package;
    *ret_is_package = package != NULL;
    json_t *result = json_text_string(str_of(name != NULL ? name : strrchr(path, '/') + 1));
    free(path);
    return result;
}

static bool write_map(const struct bundle_job *j, const json_t *map, struct buf *text)
{
    const json_t *sources = json_object_get(map, "sources");
    const size_t count = json_array_size(sources);
    bool *by_line = mem_calloc(count + 1, sizeof(*by_line));
    json_t *names = json_array();
    for (size_t i = 0; i < count; i++) {
        const char *source = json_string_value(json_array_get(sources, i));
        json_push(names, source_name(j, source != NULL ? source : "", &by_line[i]));
    }
    const bool ok = buf_addf(text, "{\"version\":3,\"sources\":") && json_text_write(text, names) &&
                    buf_addf(text, ",\"names\":[],\"mappings\":\"") &&
                    source_map_compact(text, json_text_member(map, "mappings"), by_line, count) &&
                    buf_addf(text, "\"}");
    json_decref(names);
    free(by_line);
    return ok;
}

static bool read_code(const struct bundle_job *j)
{
    json_t *meta =
        bundle_output_read(j, "out.js", &j->result->code) ? read_json(j, "meta.json") : NULL;
    const bool ok = meta != NULL && bundle_binary_convert(j, meta);
    json_decref(meta);
    return ok;
}

bool bundle_output_take_code(const struct bundle_job *j)
{
    struct buf *code = &j->result->code;
    struct buf text;
    buf_init(code, OUTPUT_MAX);
    json_t *map = read_code(j) ? read_json(j, "out.js.map") : NULL;
    if (map == NULL)
        return false;
    const size_t size = code->len;
    if (!bundle_wasm_append(j, code)) {
        json_decref(map);
        return false;
    }
    buf_init(&text, OUTPUT_MAX);
    const bool has_map = write_map(j, map, &text) && buf_addf(code, MODULE_SOURCE_MAP_PREFIX) &&
                         base64_encode(code, buf_str(&text)) && buf_addf(code, "\n");
    const bool ok = has_map && size <= MODULE_SOURCE_CODE_MAX && code->len <= MODEL_SOURCE_MAX;
    if (!has_map) {
        model_problems_add(j->problems, j->request->path, "esbuild's source map is invalid");
    } else if (!ok) {
        model_problems_add(
            j->problems, j->request->path,
            "the bundle has %zu bytes, and %zu with its source map%s; at most %d and "
            "%d are allowed",
            size, code->len, json_array_size(j->wasm) > 0 ? " and compressed WebAssembly" : "",
            MODULE_SOURCE_CODE_MAX, MODEL_SOURCE_MAX);
    }
    buf_finish(&text);
    json_decref(map);
    return ok;
}
