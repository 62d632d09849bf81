#include "programs/cli/apply/export_folder.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "core/base/mem.h"
#include "core/codec/char_class.h"
#include "core/codec/json/json_access.h"
#include "core/codec/text_encoding.h"
#include "core/codec/url.h"
#include "programs/cli/apply/export_text.h"
#include "programs/cli/client/print.h"
#include "programs/cli/client/resource_path.h"
#include "programs/cli/term/diag.h"

enum { PATH_MAX_BYTES = 4096, NAME_SIZE = 32, TEXT_MAX = 256 * 1024 * 1024 };

/* Appends name, percent-encoded so that it cannot leave the folder. Dots separate the parts of a
 * file name, so they are encoded too, unless dots is true. A leading dot is always encoded. */
static bool add_name(struct buf *path, struct str name, bool dots)
{
    static const struct url_class no_dots = {.char_class = CHAR_CLASS_UNRESERVED,
                                             .except = {['.'] = true}};
    const size_t n = dots && name.len > 0 ? 1 : name.len;
    return url_encode_as(path, str_slice(name, 0, n), &no_dots) &&
           url_encode(path, str_skip(name, n));
}

/* Replaces the end of the last path component by a hash if it is too long for a file name. */
static bool shorten(struct buf *path, size_t suffix_len)
{
    enum { PREFIX_LEN = 200 };
    const struct str name = str_of(strrchr(buf_cstr(path), '/') + 1);
    if (name.len + suffix_len <= NAME_MAX)
        return true;
    const uint64_t hash = str_hash(name);
    path->len -= name.len - PREFIX_LEN;
    return buf_addf(path, "~%016" PRIx64, hash);
}

static enum exit_status fail(const char *path)
{
    char why[128];
    diag_error("cannot write %s: %s", path, strerror_r(errno, why, sizeof(why)));
    return EXIT_STATUS_FAILED;
}

/* Only the owner can read a private file. */
static enum exit_status write_file(const char *path, struct str text, bool is_private)
{
    const mode_t mask = is_private ? umask(0077) : 0;
    FILE *f = fopen(path, "we");
    if (is_private)
        (void)umask(mask);
    if (f == NULL)
        return fail(path);
    const bool ok = fwrite(text.p, 1, text.len, f) == text.len;
    return fclose(f) == 0 && ok ? EXIT_STATUS_OK : fail(path);
}

static struct str namespace_of(const struct model_ref *ref)
{
    return ref->kind == MODEL_NAMESPACE ? ref->name : ref->ns.len > 0 ? ref->ns : STR("default");
}

/* Appends FOLDER/NAMESPACE, creates those folders, and appends /KIND.NAME. */
static enum exit_status begin_path(struct buf *path, const char *folder,
                                   const struct model_ref *ref)
{
    const struct str ns = namespace_of(ref);
    bool ok = buf_addf(path, "%s/", folder) && add_name(path, ns, true) && shorten(path, 0);
    if (ok && mkdir(folder, 0777) != 0 && errno != EEXIST)
        return fail(folder);
    if (ok && mkdir(buf_cstr(path), 0777) != 0 && errno != EEXIST)
        return fail(buf_cstr(path));
    ok = ok && buf_addf(path, "/%s.", model_kind_name(ref->kind));
    if (ref->collection.len > 0)
        ok = ok && add_name(path, ref->collection, false) && buf_add(path, STR("."));
    ok = ok && add_name(path, ref->name, true) && shorten(path, strlen(".yaml"));
    return ok ? EXIT_STATUS_OK : diag_usage("the export path is too long");
}

/* Moves the source of a module into a file of its own. */
static enum exit_status write_source(const char *path, json_t *resource, struct str ns,
                                     const struct export_index *index)
{
    const char *type = json_get_string(resource, "moduleType");
    const json_t *source = json_object_get(resource, "payloadRaw");
    const bool is_js = type != NULL && strcmp(type, "javascript") == 0;
    char *file = mem_printf("%s%s", path, is_js ? ".js" : ".ts");
    const enum exit_status status = write_file(file, json_text_str(source), false);
    if (index != NULL)
        export_index_add(index, file, ns, json_text_str(source));
    (void)json_object_del(resource, "payloadRaw");
    json_put(resource, "payloadFile", json_string(strrchr(file, '/') + 1));
    free(file);
    return status;
}

static enum exit_status write_resource(const char *folder, enum model_kind kind, json_t *resource,
                                       const json_t *set, const struct export_index *index)
{
    char list[NAME_SIZE];
    struct buf path;
    struct buf text;
    const struct model_ref ref = resource_path_ref(resource, kind);
    buf_init(&path, PATH_MAX_BYTES);
    buf_init(&text, TEXT_MAX);
    enum exit_status status = begin_path(&path, folder, &ref);
    /* A source with a byte order mark stays inline: apply drops the mark of a file. */
    const struct str source = json_text_member(resource, "payloadRaw");
    if (status == EXIT_STATUS_OK && source.len > 0 &&
        text_encoding_strip_bom(source).len == source.len)
        status = write_source(buf_cstr(&path), resource, namespace_of(&ref), index);
    (void)snprintf(list, sizeof(list), "%ss", model_kind_name(kind));
    json_t *file = json_pack("{s:O*, s:[O]}", "set", set, list, resource);
    if (status == EXIT_STATUS_OK &&
        (!buf_add(&path, STR(".yaml")) || !export_text_write(&text, file, true)))
        status = diag_usage("%s: too large for a file", buf_cstr(&path));
    if (status == EXIT_STATUS_OK)
        status = write_file(buf_cstr(&path), buf_str(&text),
                            kind == MODEL_SECRET && json_object_get(resource, "data") != NULL);
    if (status == EXIT_STATUS_OK && index != NULL)
        export_index_add(index, buf_cstr(&path), namespace_of(&ref), buf_str(&text));
    json_decref(file);
    buf_finish(&path);
    buf_finish(&text);
    return status;
}

json_t *export_folder_humanize(const json_t *all)
{
    json_t *shown = json_object();
    const json_t *set = json_object_get(all, "set");
    if (set != NULL)
        json_put(shown, "set", json_deep_copy(set));
    for (enum model_kind kind = 0; kind < MODEL_KIND_COUNT; kind++) {
        char name[NAME_SIZE];
        (void)snprintf(name, sizeof(name), "%ss", model_kind_name(kind));
        json_t *list = json_array();
        json_each (resource, json_object_get(all, name))
            json_push(list, print_humanize(kind, resource));
        if (json_array_size(list) > 0)
            json_put_shared(shown, name, list);
        json_decref(list);
    }
    return shown;
}

enum exit_status export_folder_write(const char *folder, const json_t *all,
                                     const struct export_index *index)
{
    enum exit_status status = EXIT_STATUS_OK;
    size_t files = 0;
    for (enum model_kind kind = 0; kind < MODEL_KIND_COUNT; kind++) {
        char name[NAME_SIZE];
        (void)snprintf(name, sizeof(name), "%ss", model_kind_name(kind));
        json_each (resource, json_object_get(all, name)) {
            if (status == EXIT_STATUS_OK)
                status = write_resource(folder, kind, resource, json_object_get(all, "set"), index);
            files++;
        }
    }
    if (status == EXIT_STATUS_OK)
        diag_note("%zu resources written to %s", files, folder);
    return status;
}
