/* Parses the text (a file or $DG_CONFIG_DATA) into a tree with expanded variables and line numbers,
 * then into struct config. One report collects all problems; only a syntax error stops early. */
#include "config/file/load/config_load.h"

#include <stdlib.h>
#include <string.h>

#include "config/file/config.h"
#include "config/file/keys/etcd_login.h"
#include "config/file/keys/key_names.h"
#include "config/file/keys/kubernetes_keys.h"
#include "config/file/keys/legacy_keys.h"
#include "config/file/keys/static_dirs.h"
#include "config/file/load/encryption_keys.h"
#include "config/file/load/entry_lines.h"
#include "config/file/load/file_tree.h"
#include "config/file/load/legacy_cluster.h"
#include "config/file/load/module_bundles.h"
#include "config/file/load/sites_file.h"
#include "config/file/load/storage_place.h"
#include "config/file/load/tls_files.h"
#include "config/file/load/top_level.h"
#include "config/file/load/used_variables.h"
#include "config/file/reach/reach_warnings.h"
#include "config/file/reader.h"
#include "config/file/reload/reloadable.h"
#include "config/file/report.h"
#include "config/file/resources.h"
#include "config/model/declared_secrets.h"
#include "config/model/fields/fields.h"
#include "config/model/operations/hidden_fields.h"
#include "core/base/file.h"
#include "core/base/mem.h"
#include "core/base/version.h"
#include "core/codec/base64.h"
#include "core/codec/json/json_access.h"

enum { TEXT_MAX = 256 * 1024 * 1024 }; /* as for "dgate apply" */

#define DATA_NAME "$DG_CONFIG_DATA"

static const char *environment(const char *name)
{
    const char *value = getenv(name);
    return value != NULL ? value : "";
}

static enum err_code decode_data(struct buf *b, struct err *e)
{
    struct str data = str_of(environment("DG_CONFIG_DATA"));
    const bool ok = base64_decode_wrapped(b, data, NULL);
    return ok ? ERR_OK : err_set(e, ERR_INVALID, DATA_NAME ": is not base64");
}

/* Records where the top-level entries begin in each list. */
static void mark_top_level(struct config *c, const struct resources_input *in)
{
    json_t *first = json_object();
    json_each_member (name, list, in->top_level) {
        const size_t n = json_array_size(json_object_get(in->initial, name));
        if (json_array_size(list) > 0)
            json_put_int(first, name, (json_int_t)n);
    }
    if (json_object_size(first) > 0)
        c->top_level.first = json_incref(first);
    json_decref(first);
}

static void load_resources(struct config *c, json_t *top_level, struct report *r)
{
    char *dir = file_directory(c->file == NULL ? "" : c->file);
    const struct resources_input in = {
        .initial = c->init_resources,
        .top_level = top_level,
        .dir = dir,
        .default_ns = c->disable_default_namespace ? NULL : "default",
    };
    c->init_resources = resources_load(&in, r);
    c->declared_secrets = declared_secrets_of(json_object_get(c->init_resources, "secrets"));
    c->hidden_values = hidden_fields_values_in(c->init_resources, r->variables);
    json_t *given = resources_join(&in);
    c->certificate_files = resources_certificate_files(given, dir);
    mark_top_level(c, &in);
    if (c->file != NULL)
        module_bundles_use(c->file, json_object_get(c->init_resources, "modules"), r);
    json_decref(given);
    json_decref(in.initial);
    free(dir);
}

static void check_http3(const struct config *c, struct report *r)
{
    if (!c->proxy.enable_http3)
        return;
    if (c->proxy.proxy_protocol == CONFIG_PROXY_PROTOCOL_ON) {
        report_problem(r, "proxy.enable_http3",
                       "cannot be combined with proxy.proxy_protocol, because UDP carries no PROXY "
                       "header: remove one");
    } else if (!version_has_http3()) {
        report_problem(r, "proxy.enable_http3",
                       "this build has no HTTP/3, which needs OpenSSL 3.5, ngtcp2 and nghttp3 "
                       "(Debian 13): use the tarball, the npm package or the image");
    }
}

/* tree is the parsed file, or NULL. */
static struct config *build(json_t *tree, const char *path, struct report *r)
{
    struct top_level top;
    struct config *c = mem_alloc(sizeof(*c));
    c->file = path == NULL ? NULL : mem_strdup(path);
    top_level_check_values(tree, r);
    reloadable_note_given(c, tree);
    json_t *locations = top_level_locate(tree, r);
    json_t *site_keys = json_incref(fields_member(tree, "sites"));
    struct sites sites = sites_file_expand(tree, path, r);
    top_level_take(&top, tree);
    key_names_normalize(tree, r);
    legacy_keys_translate(tree, r);
    legacy_cluster_translate(tree, r);
    reader_read(tree, c, r);
    storage_place_resolve(c);
    for (size_t i = 0; i < c->proxy.module_env.n; i++)
        (void)used_variables_read(c->proxy.module_env.v[i]);
    check_http3(c, r);
    kubernetes_keys_resolve(tree, c, r);
    top_level_read(&top, tree, r);
    json_auto_t *initial = json_incref(c->init_resources);
    load_resources(c, top.lists, r);
    reach_warnings_report(c->init_resources, &sites, r);
    entry_lines_add(&sites.lines, "", top.lists, site_keys, r);
    entry_lines_add(&sites.lines, ENTRY_LINES_INITIAL, initial, NULL, r);
    json_decref(site_keys);
    /* An empty "sites" says that there is none, so it deletes the last one. */
    if (sites.document != NULL && c->top_level.first == NULL)
        c->top_level.first = json_object();
    if (top.lists != NULL)
        c->top_level.set = json_incref(top.set);
    kubernetes_keys_check_resources(tree, c, r);
    top_level_finish(&top);
    tls_files_read(c, r);
    etcd_login_check(&c->cluster, r);
    encryption_keys_read(tree, c, r);
    static_dirs_resolve(c, r);
    c->origins = sites_file_finish_packed(&sites, r);
    if (c->origins != NULL && json_object_size(locations) > 0)
        json_put_shared(c->origins, TOP_LEVEL_LOCATIONS, locations);
    json_decref(locations);
    return c;
}

static enum err_code load_text(const char *file, struct str text, struct report *r,
                               struct config **ret, struct err *e)
{
    json_t *tree = NULL;
    struct value_lines *lines = NULL;
    const enum err_code rc = file_tree_parse(text, NULL, r, &tree, &lines, e);
    if (rc != ERR_OK)
        return rc;
    r->lines = lines;
    if (json_is_null(tree))
        report_problem(r, "", "has no keys: write {} to use the defaults");
    *ret = build(tree, file, r);
    r->lines = NULL;
    json_decref(tree);
    value_lines_destroy(lines);
    return ERR_OK;
}

/* Builds a configuration, which is valid only if r has no problems afterwards. */
static enum err_code load(const char *path, struct report *r, struct config **ret, struct err *e)
{
    bool data = path == NULL && *environment("DG_CONFIG_DATA") != '\0';
    if (path == NULL && !data) {
        *ret = build(NULL, NULL, r);
        return ERR_OK;
    }
    struct buf text;
    buf_init(&text, TEXT_MAX);
    enum err_code rc = ERR_OK;
    if (data) {
        rc = decode_data(&text, e);
    } else {
        rc = file_read(path, &text, e);
        if (rc != ERR_OK)
            err_context(e, "cannot read %s", path);
    }
    r->file = data ? DATA_NAME : path;
    if (rc == ERR_OK)
        rc = load_text(r->file, buf_str(&text), r, ret, e);
    buf_finish(&text);
    return rc;
}

enum err_code config_load_report(const char *path, struct config **ret, struct report *r,
                                 struct err *e)
{
    struct err why = {0};
    struct config *c = NULL;
    json_auto_t *variables = json_object();
    json_auto_t *server_variables = json_object();
    *r = (struct report){.file = "", .variables = variables, .server_variables = server_variables};
    enum err_code rc = load(path, r, &c, &why);
    report_hide_variables(r);
    r->variables = r->server_variables = NULL;
    if (rc == ERR_OK)
        rc = report_summary(r, &why);
    else if (r->problems.n == 0)
        model_problems_add(&r->problems, "", "%s", why.msg);
    if (rc == ERR_OK) {
        *ret = c;
    } else {
        config_destroy(c);
        if (e != NULL)
            *e = why;
    }
    return rc;
}

enum err_code config_load(const char *path, struct config **ret, struct config_warnings *warnings,
                          struct model_problems *problems, struct err *e)
{
    struct report r;
    const enum err_code rc = config_load_report(path, ret, &r, e);
    if (problems != NULL) {
        *problems = r.problems;
        r.problems = (struct model_problems){0};
    }
    if (warnings != NULL) {
        *warnings = r.warnings;
        r.warnings = (struct config_warnings){0};
    }
    report_finish(&r);
    return rc;
}
