#include "programs/cli/resource/module_bundle.h"

#include <stdlib.h>
#include <string.h>

#include "config/bundle/bundle.h"
#include "config/model/fields/fields.h"
#include "core/base/container.h"
#include "core/codec/base64.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/client/client.h"
#include "programs/cli/client/resource_path.h"
#include "programs/cli/term/diag.h"

enum { PATH_MAX_BYTES = 8192, FILE_MAX = 64 * 1024 * 1024, HTTP_OK = 200 };

/* Returns a field under any of its spellings. */
static const json_t *field_of(enum model_kind kind, json_t *entry, const char *name)
{
    const char *key =
        fields_key_in(kind, entry, fields_find(kind, str_of(name), MODEL_FROM_CONFIG));
    return key != NULL ? json_object_get(entry, key) : NULL;
}

/* Returns true if the only mention of name in source declares it without "export". */
static bool is_unexported(struct str source, const char *name)
{
    static const char *const keywords[] = {"async function", "function", "const", "let", "var"};
    const size_t len = strlen(name);
    const char *at = source.len > 0 ? memmem(source.p, source.len, name, len) : NULL;
    if (at == NULL)
        return false;
    const struct str before = str_slice(source, 0, (size_t)(at - source.p));
    const struct str after = str_skip(source, before.len + len);
    if (after.len == 0 || strchr(" (:<=", after.p[0]) == NULL || str_contains(after, str_of(name)))
        return false;
    const struct str head = str_trim(before);
    for (size_t i = 0; i < ARRAY_LEN(keywords); i++) {
        const struct str keyword = str_of(keywords[i]);
        if (str_ends(head, keyword))
            return !str_ends(str_trim(str_slice(head, 0, head.len - keyword.len)), STR("export"));
    }
    return false;
}

/* Such a guard runs until its file imports a package. The server never sees it in the bundle. */
static void warn_of_unexported(const struct bundle_request *request)
{
    /* js/shared/guards.ts has the same list. */
    static const char *const guards[] = {"requestModifier", "requestHandler", "fetchUpstream",
                                         "fetchUpstreamUrl"};
    for (size_t i = 0; i < ARRAY_LEN(guards); i++) {
        if (is_unexported(request->source, guards[i])) {
            diag_note("warning: %s: %s will not run, because a bundle must export its handlers",
                      request->path, guards[i]);
        }
    }
}

/* Returns the bundle as a new string, null if the source needs none, or NULL after a problem. */
static json_t *make_code(const struct bundle_request *request, json_t *inputs,
                         struct model_problems *problems)
{
    struct bundle b;
    const bool ok = bundle_make(request, &b, problems);
    if (inputs != NULL && b.inputs != NULL)
        (void)json_array_extend(inputs, b.inputs);
    if (b.lacks_esbuild) {
        diag_note("warning: %s is not bundled with the files that it imports; run: " BUNDLE_INSTALL,
                  request->path);
    }
    json_t *code = NULL;
    if (ok)
        code = b.code.len > 0 ? json_text_string(buf_str(&b.code)) : json_null();
    if (json_is_string(code) && request->esbuild == NULL)
        warn_of_unexported(request);
    bundle_finish(&b);
    return code;
}

/* Replaces the module's source by a result of make_code(), if that is a bundle. */
static void use_code(json_t *module, json_t *code)
{
    if (!json_is_string(code))
        return;
    (void)json_object_del(module, "payload");
    (void)json_object_del(module, "module_type");
    json_put_shared(module, "payloadRaw", code);
    json_put_string(module, "moduleType", "javascript");
}

/* --- resource files --- */

/* An entry without a namespace gets that of the command, which may be any. */
static bool may_share_namespace(const json_t *a, const json_t *b)
{
    const json_t *first = json_object_get(a, "namespace");
    const json_t *second = json_object_get(b, "namespace");
    return first == NULL || second == NULL || json_equal(first, second);
}

/* Returns the names in a route's lists, whose entries are names or objects with a name. */
static json_t *modules_of(const json_t *route)
{
    json_t *list = json_array();
    (void)json_array_extend(list, json_object_get(route, "guards"));
    (void)json_array_extend(list, json_object_get(route, "modules"));
    json_t *names = json_array();
    json_each (entry, list) {
        json_t *name = json_is_object(entry) ? json_object_get(entry, "name") : entry;
        if (json_is_string(name))
            json_push_shared(names, name);
    }
    json_decref(list);
    return names;
}

static bool contains(const json_t *list, const json_t *value)
{
    json_each (item, list)
        if (json_equal(item, value))
            return true;
    return false;
}

/* Returns the other modules of the routes that list this one. If the files have no such route, it is
 * defined elsewhere and may list any module of the files. */
static json_t *listed_with(const json_t *lists, json_t *module)
{
    const json_t *routes = json_object_get(lists, "routes");
    const json_t *modules = json_object_get(lists, "modules");
    const json_t *stable = field_of(MODEL_MODULE, module, "versionOf");
    json_t *listed = json_array();
    for (size_t i = 0; i < json_array_size(routes); i++) {
        json_t *names = modules_of(json_array_get(routes, i));
        if (may_share_namespace(json_array_get(routes, i), module) &&
            (contains(names, json_object_get(module, "name")) || contains(names, stable)))
            (void)json_array_extend(listed, names);
        json_decref(names);
    }
    const json_t *namespaces = json_object_get(lists, "namespaces");
    for (size_t i = 0; i < json_array_size(namespaces); i++) {
        json_t *names = modules_of(json_array_get(namespaces, i));
        if (contains(names, json_object_get(module, "name")) || contains(names, stable))
            (void)json_array_extend(listed, names);
        json_decref(names);
    }
    const bool has_route = json_array_size(listed) > 0;
    for (size_t i = 0; i < json_array_size(modules) && !has_route; i++) {
        const json_t *other = json_array_get(modules, i);
        if (may_share_namespace(other, module))
            json_push_shared(listed, json_object_get(other, "name"));
    }
    json_t *others = json_array();
    json_each (name, listed) {
        if (!json_equal(name, json_object_get(module, "name")) && !contains(others, name))
            json_push_shared(others, name);
    }
    json_decref(listed);
    return others;
}

/* Bundles a file once for all the paths that list it. made has the results so far. */
static bool bundle_once(json_t *module, const struct bundle_request *r, json_t *made,
                        json_t *inputs, struct model_problems *problems)
{
    const struct str name = str_of(r->name);
    json_auto_t *parts = json_pack(
        "[o, o, o, O?, O?]", json_text_string(str_of(r->path)), json_text_string(str_of(r->folder)),
        json_text_string(str_slice(name, 0, str_after_last(name, '/'))), r->esbuild, r->listed);
    char *key = json_dumps(parts, JSON_COMPACT);
    json_t *code = json_incref(json_object_get(made, key));
    if (code == NULL)
        code = make_code(r, inputs, problems);
    const bool ok = code != NULL && !json_is_false(code);
    use_code(module, code);
    (void)json_object_set_new(made, key, code != NULL ? code : json_false());
    free(key);
    return ok;
}

/* Creating such a file makes the module a bundle. */
static void add_missing_imports(const struct bundle_request *request, json_t *inputs)
{
    json_t *missing = bundle_missing_imports(request, inputs);
    json_each (item, missing) {
        diag_note("warning: %s imports \"%s\": file not found", request->path,
                  json_string_value(item));
    }
    json_decref(missing);
}

bool module_bundle_lists(json_t *lists, const json_t *sources, const json_t *folders,
                         json_t *inputs, struct model_problems *problems)
{
    const json_t *modules = json_object_get(lists, "modules");
    json_auto_t *made = json_object();
    bool ok = true;
    for (size_t i = 0; i < json_array_size(modules); i++) {
        json_t *module = json_array_get(modules, i);
        struct bundle_request request = {
            .path = json_string_value(json_array_get(sources, i)),
            .source = json_text_member(module, "payloadRaw"),
            .name = json_get_string(module, "name"),
            .folder = json_get_string(json_array_get(folders, i), "folder"),
            .esbuild = json_object_get(json_array_get(folders, i), "esbuild"),
        };
        if (request.path == NULL || request.name == NULL)
            continue;
        const bool is_needed = bundle_is_needed(&request);
        if (!is_needed && inputs == NULL)
            continue;
        json_t *listed = request.esbuild == NULL ? listed_with(lists, module) : NULL;
        request.listed = listed;
        if (is_needed)
            ok = bundle_once(module, &request, made, inputs, problems) && ok;
        else
            add_missing_imports(&request, inputs);
        json_decref(listed);
    }
    return ok;
}

/* --- one module --- */

/* Appends name to listed if the server has such a module, with or without an extension. */
static enum exit_status add_if_stored(const struct action_call *call, json_t *name, json_t *listed)
{
    static const char *const extensions[] = {"", ".ts", ".js"};
    enum exit_status status = EXIT_STATUS_OK;
    bool found = false;
    for (size_t i = 0; i < ARRAY_LEN(extensions) && status == EXIT_STATUS_OK && !found; i++) {
        struct client_response response = {0};
        struct buf path;
        json_t *full = json_sprintf("%s%s", json_string_value(name), extensions[i]);
        struct model_ref ref = action_ref(call);
        ref.name = json_text_str(full);
        buf_init(&path, PATH_MAX_BYTES);
        if (ref.name.len > 0 && resource_path_write(&path, &ref)) {
            const struct client_request get = {.method = "GET", .path = buf_cstr(&path)};
            status = client_send(call->client, &get, &response);
        }
        found = status == EXIT_STATUS_OK && response.status == HTTP_OK;
        client_response_finish(&response);
        buf_finish(&path);
        json_decref(full);
    }
    if (found)
        json_push_shared(listed, name);
    return status;
}

static enum exit_status bundle_file(struct action_call *call, struct bundle_request *request)
{
    struct model_problems problems = {0};
    enum exit_status status = EXIT_STATUS_OK;
    json_t *names = bundle_imported_names(request);
    json_t *listed = json_array();
    for (size_t i = 0; i < json_array_size(names) && status == EXIT_STATUS_OK; i++)
        status = add_if_stored(call, json_array_get(names, i), listed);
    request->listed = listed;
    json_auto_t *code = status == EXIT_STATUS_OK ? make_code(request, NULL, &problems) : NULL;
    use_code(call->fields, code);
    if (status == EXIT_STATUS_OK && code == NULL)
        status = EXIT_STATUS_USAGE;
    for (size_t i = 0; i < problems.n; i++)
        diag_error("%s: %s", problems.v[i].path, problems.v[i].text);
    model_problems_finish(&problems);
    json_decref(listed);
    json_decref(names);
    return status;
}

enum exit_status module_bundle_call(struct action_call *call)
{
    const char *name = json_get_string(call->fields, "name");
    enum exit_status status = EXIT_STATUS_OK;
    struct buf source;
    if (call->source_file == NULL || name == NULL)
        return status;
    buf_init(&source, FILE_MAX);
    if (base64_decode(&source, json_text_member(call->fields, "payload"), NULL)) {
        struct bundle_request request = {
            .path = call->source_file, .source = buf_str(&source), .name = name};
        if (bundle_is_needed(&request))
            status = bundle_file(call, &request);
    }
    buf_finish(&source);
    return status;
}
