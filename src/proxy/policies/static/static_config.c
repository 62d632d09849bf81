#include "proxy/policies/static/static_config.h"

#include <stdlib.h>

#include "config/file/keys/static_dirs.h"
#include "config/model/directories.h"
#include "config/model/policies/policies_fields.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/http/accept_encoding.h"
#include "core/codec/json/json_access.h"
#include "proxy/policies/static/static_types.h"

static void read_encodings(struct static_file_encodings *out, const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list) && i < ARRAY_LEN(out->v); i++) {
        for (size_t k = 0; k < STATIC_FILE_ENCODINGS_MAX; k++) {
            if (str_eq(json_text_str(json_array_get(list, i)),
                       str_of(static_file_known_encodings[k].name)))
                out->v[i] = &static_file_known_encodings[k];
        }
    }
}

static void set_root(struct static_config *c, struct str root)
{
    c->root = str_slice(root, 0, root.len - (size_t)str_ends(root, STR("/")));
}

static struct static_config *allocate(const json_t *section, struct str ns)
{
    static uint64_t last_id;
    struct static_config *c = mem_alloc(sizeof(*c));
    c->id = ++last_id;
    c->ns = mem_dup(ns.p, ns.len);
    c->types = json_object_get(section, "types");
    c->site.published_scripts = static_types_published_scripts(c->types);
    c->revalidate_ms = model_ns_to_ms(policies_fields_duration_ns(section, "static.revalidate"));
    c->uses_sendfile = policies_fields_bool(section, "static.sendfile");
    return c;
}

struct static_config *static_config_create_exact(struct str root, struct str ns)
{
    struct static_config *c = allocate(NULL, ns);
    set_root(c, root);
    return c;
}

/* The upstream has authorized one request, so shared caches must not keep the file. An application
 * may write a file just before it names it, so each request looks it up. It may name a script too,
 * such as a user's upload. */
static void read_accel(struct static_config *c, const json_t *section, struct str ns)
{
    json_t *roots = json_object_get(section, "accelRedirect");
    if (roots != NULL)
        c->accel = mem_calloc(json_object_size(roots), sizeof(*c->accel));
    json_each_member (prefix, root, roots) {
        struct static_config *files = allocate(section, ns);
        set_root(files, json_text_str(root));
        files->cache_control = STR("private, no-cache");
        files->html_cache_control = files->cache_control;
        files->revalidate_ms = 0;
        files->site.published_scripts = UINT_MAX;
        c->accel[c->accel_count++] = (struct static_config_accel){str_of(prefix), files};
    }
}

static void read_maintenance(struct static_config *c, const json_t *section, struct str ns)
{
    struct static_config_maintenance *m = &c->maintenance;
    const struct str page = policies_fields_string(section, "static.maintenance");
    if (page.len == 0)
        return;
    m->path = mem_alloc(c->root.len + page.len + 1);
    char *at = m->path;
    (void)str_copy_to(&at, c->root);
    (void)str_copy_to(&at, page);
    const char *name = strrchr(m->path, '/') + 1;
    m->files = allocate(section, ns);
    set_root(m->files, (struct str){m->path, (size_t)(name - m->path)});
    m->files->fallback = str_of(name);
    m->files->fallback_status = 503;
    m->files->html_cache_control = STR("no-store");
}

struct static_config *static_config_create(const json_t *section, struct str ns)
{
    struct static_config *c = allocate(section, ns);
    const struct str fallback = policies_fields_string(section, "static.fallback");
    const json_t *extensions = json_object_get(section, "extensions");
    if (json_object_get(section, "root") != NULL)
        set_root(c, policies_fields_string(section, "static.root"));
    c->fallback = str_skip(fallback, fallback.len > 0 ? 1 : 0);
    c->fallback_status = (uint16_t)policies_fields_int(section, "static.fallbackStatus");
    read_encodings(&c->encodings, json_object_get(section, "precompressed"));
    c->index = policies_fields_list(section, "static.index");
    for (size_t i = 0; i < json_array_size(c->index) && i < ARRAY_LEN(c->site.index); i++)
        c->site.index[c->site.index_count++] = json_string_value(json_array_get(c->index, i));
    for (size_t i = 0; i < json_array_size(extensions) && i < ARRAY_LEN(c->site.extensions); i++)
        c->site.extensions[c->site.extension_count++] =
            json_string_value(json_array_get(extensions, i));
    c->cache_control = policies_fields_string(section, "static.cacheControl");
    c->html_cache_control = policies_fields_string(section, "static.htmlCacheControl");
    read_accel(c, section, ns);
    read_maintenance(c, section, ns);
    return c;
}

static void release(struct static_config *c)
{
    free(c->site.dir);
    free(c->site.root);
    json_decref(c->index);
    free(c->ns);
    free(c);
}

void static_config_destroy(struct static_config *c)
{
    for (size_t i = 0; i < c->accel_count; i++)
        release(c->accel[i].files);
    free(c->accel);
    if (c->maintenance.files != NULL)
        release(c->maintenance.files);
    free(c->maintenance.path);
    release(c);
}

void static_config_bind(struct static_config *c, const struct config *server,
                        struct static_private *private)
{
    c->is_bound = true;
    if (server == NULL)
        return;
    const struct model_strings *entries = &server->proxy.static_dirs;
    c->dir_index = directories_find(entries, str_of(c->ns), c->root);
    if (c->dir_index == entries->n)
        return;
    const struct str dir = directories_path(entries->v[c->dir_index]);
    struct str rest = {0};
    (void)directories_contains(dir, c->root, &rest);
    c->site.scope = static_dirs_scope(server, c->dir_index);
    c->site.dir = mem_dup(dir.p, dir.len);
    c->site.root = mem_dup(rest.p, rest.len);
    c->site.private = private;
}

struct static_file_encodings static_config_negotiate(const struct static_config *c,
                                                     const struct http_headers *request)
{
    struct static_file_encodings accepted = {0};
    int qualities[STATIC_FILE_ENCODINGS_MAX] = {0};
    size_t n = 0;
    for (size_t i = 0; i < ARRAY_LEN(c->encodings.v) && c->encodings.v[i] != NULL; i++) {
        const int quality = accept_encoding_quality(request, str_of(c->encodings.v[i]->name));
        if (quality <= 0)
            continue;
        size_t at = n++;
        for (; at > 0 && qualities[at - 1] < quality; at--) {
            qualities[at] = qualities[at - 1];
            accepted.v[at] = accepted.v[at - 1];
        }
        qualities[at] = quality;
        accepted.v[at] = c->encodings.v[i];
    }
    return accepted;
}

size_t static_config_extension_length(const struct static_config *c, struct str name)
{
    for (size_t i = 0; i < c->site.extension_count; i++) {
        const struct str extension = str_of(c->site.extensions[i]);
        if (name.len > extension.len + 1 && name.p[name.len - extension.len - 1] == '.' &&
            str_ends_nocase(name, extension))
            return extension.len + 1;
    }
    return 0;
}
