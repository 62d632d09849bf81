#include "config/bundle/bundle.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config/bundle/bundle_output.h"
#include "config/bundle/bundle_wasm.h"
#include "config/bundle/esbuild.h"
#include "config/bundle/import_scan.h"
#include "config/bundle/project.h"
#include "config/model/modules/module_source.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

enum { LOG_MAX = 16 * 1024 * 1024, ARGS_MAX = 64 * 1024 };

/* The first line of a bundle. js/compiler/bundled.ts has the same text. */
#define BANNER "/* DGate bundle */"

static const char *const OPTIONS[] = {
    "--bundle",
    "--format=esm",
    "--target=es2022",
    "--platform=browser",
    "--conditions=workerd,worker,browser",
    "--define:process.env.NODE_ENV=\"production\"",
    /* webidl-conversions reads it as it loads. A global would mislead feature detection. */
    "--define:SharedArrayBuffer.prototype=globalThis.process.sharedArrayBufferPrototype",
    "--external:dgate",
    "--external:dgate/*",
    "--external:node:*",
    "--external:cloudflare:*",
    BUNDLE_WASM_OPTION,
    "--alias:process/browser=node:process",
    "--loader:.html=text",
    "--loader:.txt=text",
    "--loader:.sql=text",
    "--loader:.bin=binary", /* bundle_binary.h */
    "--minify-whitespace",  /* names stay, for stack traces and for code that reads them */
    "--legal-comments=none",
    "--sourcemap=external",
    "--sources-content=false",
    "--log-level=error",
    "--log-limit=0",
    "--color=false",
};

/* Node.js modules that are only stubs. js/shared/builtin_names.ts also lists those that need "node:". */
static const char *const OTHER_NODE_MODULES[] = {
    "child_process",
    "cluster",
    "constants",
    "dgram",
    "domain",
    "fs",
    "fs/promises",
    "http2",
    "inspector",
    "inspector/promises",
    "module",
    "punycode",
    "readline",
    "readline/promises",
    "repl",
    "sys",
    "trace_events",
    "v8",
    "vm",
    "wasi",
    "worker_threads",
};

static const char *const SCRATCH_FILES[] = {"out.js", "out.js.map", "out.css", "out.css.map",
                                            "meta.json"};

/* --- the entry's imports --- */

static void add_specifier(void *user, const struct import_scan_match *match)
{
    if (match->specifier.len > 0 && !str_has_control(match->specifier))
        json_push(user, json_text_string(match->specifier));
}

static json_t *specifiers_of(const struct bundle_request *r)
{
    json_t *all = json_array();
    if (!str_starts(r->source, STR(BANNER)))
        import_scan(r->source, add_specifier, all);
    return all;
}

static struct str without_extension(struct str name)
{
    const bool has = str_ends(name, STR(".ts")) || str_ends(name, STR(".js"));
    return has ? str_slice(name, 0, name.len - 3) : name;
}

/* Returns the module name that an import refers to, without an extension. */
static json_t *imported_name(const struct bundle_request *r, const char *specifier)
{
    if (!project_is_relative(specifier))
        return json_text_string(without_extension(str_of(specifier)));
    char *module = project_join("/", r->name);
    char *folder = project_join(module, "..");
    char *path = project_join(folder, specifier);
    json_t *name = json_text_string(without_extension(str_of(path + 1)));
    free(path);
    free(folder);
    free(module);
    return name;
}

static bool is_listed(const struct bundle_request *r, const char *specifier)
{
    json_t *name = imported_name(r, specifier);
    /* A module "hono" that imports the package hono does not import itself. */
    const bool is_self = str_eq(without_extension(str_of(r->name)), json_text_str(name));
    bool found = false;
    for (size_t i = 0; i < json_array_size(r->listed) && !found && !is_self; i++) {
        found = str_eq(without_extension(json_text_str(json_array_get(r->listed, i))),
                       json_text_str(name));
    }
    json_decref(name);
    return found;
}

json_t *bundle_imported_names(const struct bundle_request *r)
{
    json_t *specifiers = specifiers_of(r);
    json_t *names = json_array();
    json_each (item, specifiers) {
        const char *specifier = json_string_value(item);
        if (!module_source_is_reserved(str_of(specifier)))
            json_push(names, imported_name(r, specifier));
    }
    json_decref(specifiers);
    return names;
}

static bool is_jsx(const char *path)
{
    return str_ends(str_of(path), STR(".tsx")) || str_ends(str_of(path), STR(".jsx"));
}

static bool is_asset(const char *path)
{
    const char *extension = strrchr(path, '.');
    bool found = false;
    for (size_t i = 0; i < ARRAY_LEN(OPTIONS) && extension != NULL && !found; i++) {
        const struct str option = str_of(OPTIONS[i]);
        found = str_starts(option, STR("--loader:")) &&
                str_eq(str_slice(option, strlen("--loader:"), str_index(option, '=', 0)),
                       str_of(extension));
    }
    return found;
}

/* Returns true if esbuild changes the source itself. Invalid settings count, so that they are
 * reported. */
static bool is_transformed(const struct bundle_request *r, const struct bundle_settings *settings)
{
    struct model_problems problems = {0};
    json_t *specifiers = specifiers_of(r);
    bool found = !bundle_settings_check(settings, &problems) ||
                 bundle_settings_defines_in(settings, r->source);
    for (size_t i = 0; i < json_array_size(specifiers) && !found; i++)
        found = bundle_settings_has_alias(settings, json_text_str(json_array_get(specifiers, i)));
    json_decref(specifiers);
    model_problems_finish(&problems);
    return is_jsx(r->path) || json_array_size(r->esbuild) > 0 ||
           (found && !str_starts(r->source, STR(BANNER)));
}

enum need {
    NEEDS_NOTHING,
    NEEDS_FILES, /* only imports of files, which may be imports of types */
    NEEDS_ESBUILD,
};

static enum need need_of(const struct bundle_request *r)
{
    char *entry = realpath(r->path, NULL);
    if (entry == NULL)
        return NEEDS_NOTHING; /* standard input */
    char *folder = project_join(entry, "..");
    json_t *specifiers = specifiers_of(r);
    struct bundle_settings settings;
    bundle_settings_read(folder, &settings);
    enum need need = is_transformed(r, &settings) ? NEEDS_ESBUILD : NEEDS_NOTHING;
    for (size_t i = 0; i < json_array_size(specifiers) && need != NEEDS_ESBUILD; i++) {
        const char *name = json_string_value(json_array_get(specifiers, i));
        if (!module_source_is_reserved(str_of(name)) && !module_source_is_node(str_of(name)) &&
            !is_listed(r, name) && project_has_import(folder, name))
            need = project_is_relative(name) && !is_asset(name) ? NEEDS_FILES : NEEDS_ESBUILD;
        if (bundle_wasm_is_file(folder, name))
            need = NEEDS_ESBUILD;
    }
    bundle_settings_finish(&settings);
    json_decref(specifiers);
    free(folder);
    free(entry);
    return need;
}

bool bundle_is_needed(const struct bundle_request *r)
{
    return need_of(r) != NEEDS_NOTHING;
}

json_t *bundle_missing_imports(const struct bundle_request *r, json_t *paths)
{
    static const char *const endings[] = {"",     ".ts",       ".js",      ".tsx",
                                          ".jsx", "/index.ts", "/index.js"};
    json_t *missing = json_array();
    char *entry = realpath(r->path, NULL);
    if (entry == NULL)
        return missing;
    char *folder = project_join(entry, "..");
    json_t *specifiers = specifiers_of(r);
    json_each (specifier, specifiers) {
        const char *name = json_string_value(specifier);
        if (!project_is_relative(name) || is_listed(r, name) || project_has_import(folder, name))
            continue;
        char *path = project_join(folder, name);
        const struct str bare = without_extension(str_of(path));
        for (size_t e = 0; e < ARRAY_LEN(endings); e++)
            json_push(paths, json_sprintf("%.*s%s", STR_ARG(bare), endings[e]));
        json_push_shared(missing, specifier);
        free(path);
    }
    json_decref(specifiers);
    free(folder);
    free(entry);
    return missing;
}

/* --- esbuild's arguments --- */

/* A listed module stays an import under each path that can name it. Paths are absolute, because
 * "--external:./a" would also match "./a" within any package. */
static void add_listed_paths(const struct bundle_job *j, json_t *args, struct str name)
{
    static const char *const extensions[] = {"", ".ts", ".js"};
    char *bare = mem_dup(name.p, without_extension(name).len);
    char *path = project_join(j->names, bare);
    const bool is_entry = str_eq(without_extension(str_of(j->entry)), str_of(path));
    for (size_t i = 0; i < ARRAY_LEN(extensions) && !is_entry; i++)
        json_push(args, json_sprintf("--external:%s%s", path, extensions[i]));
    free(path);
    free(bare);
}

static void add_externals(const struct bundle_job *j, json_t *args)
{
    const struct bundle_request *r = j->request;
    json_t *specifiers = specifiers_of(r);
    for (size_t i = 0; i < json_array_size(r->listed); i++)
        add_listed_paths(j, args, json_text_str(json_array_get(r->listed, i)));
    json_each (item, specifiers) {
        const char *specifier = json_string_value(item);
        if (!project_is_relative(specifier) && is_listed(r, specifier))
            json_push(args, json_sprintf("--external:%s", specifier));
    }
    for (const char *const *name = module_source_node_modules; *name != NULL; name++) {
        if (strchr(*name, '/') == NULL && !is_listed(r, *name)) /* an alias covers its subpaths */
            json_push(args, json_sprintf("--alias:%s=node:%s", *name, *name));
    }
    json_decref(specifiers);
}

/* esbuild writes imports of listed modules relative to the output folder, so that must be the
 * entry's. The name of the output leads from there to the scratch folder. */
static void add_output(const struct bundle_job *j, json_t *args)
{
    struct buf up;
    buf_init(&up, ARGS_MAX);
    for (const char *p = j->folder; *p != '\0'; p++)
        if (*p == '/' && !buf_addf(&up, "../"))
            abort(); /* a path is much shorter */
    json_push(args, json_string("--outdir=."));
    json_push(args, json_sprintf("--entry-names=%s%s/out", buf_cstr(&up), j->scratch + 1));
    json_push(args, json_sprintf("--metafile=%s/meta.json", j->scratch));
    buf_finish(&up);
}

static json_t *make_args(const struct bundle_job *j)
{
    json_t *args = json_pack("[o, s]", json_sprintf("./%s", project_below(j->folder, j->entry)),
                             "--banner:js=" BANNER);
    for (size_t i = 0; i < ARRAY_LEN(OPTIONS); i++)
        json_push(args, json_string(OPTIONS[i]));
    add_externals(j, args);
    bundle_settings_add_args(&j->settings, args);
    (void)json_array_extend(args, j->request->esbuild);
    add_output(j, args);
    return args;
}

/* Packages require("fs") on paths that they never take here. Such a module stays an import, unless
 * a package or a "browser" field provides it. Returns true if the log names one. */
static bool keep_node_modules(json_t *args, struct str log)
{
    const size_t before = json_array_size(args);
    struct esbuild_error error;
    while (esbuild_next_error(&log, &error)) {
        for (size_t i = 0; i < ARRAY_LEN(OTHER_NODE_MODULES); i++) {
            if (!str_eq(error.unresolved, str_of(OTHER_NODE_MODULES[i])))
                continue;
            const struct str name =
                str_slice(error.unresolved, 0, str_index(error.unresolved, '/', 0));
            json_push(args, json_sprintf("--alias:%.*s=node:%.*s", STR_ARG(name), STR_ARG(name)));
        }
    }
    return json_array_size(args) > before;
}

/* --- running --- */

static void report_failure(const struct bundle_job *j, struct str log, const struct err *e)
{
    const size_t before = j->problems->n;
    bundle_output_add_errors(j, log);
    if (e->code == ERR_NOT_FOUND) {
        model_problems_add(j->problems, j->request->path,
                           "its imports must be bundled, but %s; run: " BUNDLE_INSTALL, e->msg);
    } else if (j->problems->n == before) {
        model_problems_add(j->problems, j->request->path, "%s%s%.*s", e->msg,
                           log.len > 0 ? ": " : "",
                           STR_ARG(str_slice(log, 0, str_index(log, '\n', 0))));
    }
}

static bool run(const struct bundle_job *j, enum need need)
{
    struct buf log;
    struct err e = {0};
    size_t inputs = 0;
    json_t *args = make_args(j);
    buf_init(&log, LOG_MAX);
    enum err_code rc = esbuild_run(j->folder, args, &log, &e);
    if (rc == ERR_INVALID && keep_node_modules(args, buf_str(&log)))
        rc = esbuild_run(j->folder, args, &log, &e);
    j->result->lacks_esbuild = rc == ERR_NOT_FOUND && need == NEEDS_FILES;
    if (rc != ERR_OK && !j->result->lacks_esbuild)
        report_failure(j, buf_str(&log), &e);
    buf_finish(&log);
    json_decref(args);
    if (rc != ERR_OK)
        return j->result->lacks_esbuild;
    if (!bundle_output_check_inputs(j, &inputs))
        return false;
    const bool imports_only_types =
        inputs == 1 && !is_transformed(j->request, &j->settings) && json_array_size(j->wasm) == 0;
    return imports_only_types || bundle_output_take_code(j);
}

static char *find_root(const struct bundle_job *j)
{
    char *root = bundle_settings_root(&j->settings);
    const char *given = j->request->folder;
    if (root == NULL)
        root = project_root(j->folder);
    if (root == NULL)
        root = realpath(given != NULL && given[0] != '\0' ? given : ".", NULL);
    if (root != NULL && project_below(root, j->entry) != NULL)
        return root;
    free(root);
    return mem_strdup(j->folder);
}

/* Goes up one folder for each "/" in the module's name. */
static char *find_names(const struct bundle_job *j)
{
    char *names = mem_strdup(j->folder);
    for (const char *p = strchr(j->request->name, '/'); p != NULL; p = strchr(p + 1, '/')) {
        char *parent = project_join(names, "..");
        free(names);
        names = parent;
    }
    return names;
}

/* Returns NULL and sets errno on failure. */
static char *make_scratch(void)
{
    const char *tmp = getenv("TMPDIR");
    char *parent = realpath(tmp != NULL && tmp[0] != '\0' ? tmp : "/tmp", NULL);
    char *scratch = parent != NULL ? project_join(parent, "dgate-bundle-XXXXXX") : NULL;
    free(parent);
    if (scratch == NULL || mkdtemp(scratch) != NULL)
        return scratch;
    free(scratch);
    return NULL;
}

static void remove_scratch(const char *scratch)
{
    for (size_t i = 0; i < ARRAY_LEN(SCRATCH_FILES); i++) {
        char *path = project_join(scratch, SCRATCH_FILES[i]);
        (void)unlink(path);
        free(path);
    }
    (void)rmdir(scratch);
}

bool bundle_make(const struct bundle_request *r, struct bundle *ret,
                 struct model_problems *problems)
{
    struct bundle_job j = {.request = r, .result = ret, .problems = problems};
    const enum need need = need_of(r);
    *ret = (struct bundle){0};
    if (need == NEEDS_NOTHING)
        return true;
    j.entry = realpath(r->path, NULL);
    j.scratch = j.entry != NULL ? make_scratch() : NULL;
    if (j.scratch == NULL) {
        model_problems_add(problems, r->path, "cannot create a temporary folder: %s",
                           strerror(errno));
        free(j.entry);
        return false;
    }
    j.folder = project_join(j.entry, "..");
    j.names = find_names(&j);
    bundle_settings_read(j.folder, &j.settings);
    j.wasm = json_array();
    j.root = find_root(&j);
    char *lock = project_join(j.root, "package-lock.json"); /* stands for node_modules */
    ret->inputs = json_pack("[o]", json_text_string(str_of(lock)));
    if (j.settings.file != NULL)
        json_push(ret->inputs, json_text_string(str_of(j.settings.file)));
    const bool ok = bundle_settings_check(&j.settings, problems) && run(&j, need);
    bundle_settings_finish(&j.settings);
    remove_scratch(j.scratch);
    free(lock);
    free(j.scratch);
    free(j.root);
    json_decref(j.wasm);
    free(j.names);
    free(j.folder);
    free(j.entry);
    return ok;
}

void bundle_finish(struct bundle *b)
{
    buf_finish(&b->code);
    json_decref(b->inputs);
    *b = (struct bundle){0};
}
