#include "control/file_sync/init_sources.h"

#include <stdio.h>

#include "config/file/load/entry_lines.h"
#include "config/model/fields/fields.h"
#include "config/model/operations/aliases.h"
#include "config/model/site_credentials.h"
#include "control/file_sync/init_files.h"
#include "control/file_sync/init_resources.h"
#include "control/file_sync/init_sites.h"
#include "core/codec/json/json_access.h"
#include "state/change/apply/change_writer.h"

enum { LIST_SIZE = 32, TEXT_MAX = 16384, NAMED_FIELDS_MAX = 8 };

/* The source of one resource. */
struct source {
    enum model_kind kind;
    struct buf key;
    char list[LIST_SIZE];
    size_t index;    /* in that list of config.init_resources */
    json_t *entry;   /* borrowed; NULL: this node's file does not own the resource */
    json_t *files;   /* of the entry; borrowed; may be NULL */
    json_t *lines;   /* may be NULL */
    struct str node; /* another node whose file owns it; borrowed from the snapshot */
};

void init_sources_finish(struct init_sources *s)
{
    json_decref(s->positions);
    json_decref(s->files);
    *s = (struct init_sources){.config = s->config, .node = s->node};
}

static struct model_resource *decode(const struct config *c, enum model_kind kind, json_t *entry)
{
    struct model_problems problems = {0};
    struct model_resource *r =
        model_decode(kind, entry, MODEL_FROM_CONFIG,
                     c->disable_default_namespace ? NULL : "default", "", &problems);
    model_problems_finish(&problems);
    return r;
}

static void index_list(struct init_sources *s, enum model_kind kind, const json_t *list,
                       size_t first)
{
    struct buf key;
    buf_init(&key, STORE_KEY_MAX);
    s->indexed |= 1U << kind;
    if (s->positions == NULL) {
        s->positions = json_object();
        s->files = init_files_index(s->config);
    }
    for (size_t i = first; i < json_array_size(list); i++) {
        struct model_resource *r = decode(s->config, kind, json_array_get(list, i));
        if (r == NULL)
            continue;
        const struct model_ref ref = model_ref_of(r);
        buf_clear(&key);
        if (model_key(&key, &ref)) {
            (void)json_object_setn_new_nocheck(s->positions, buf_str(&key).p, key.len,
                                               json_integer((json_int_t)i));
        }
        model_destroy(r);
    }
    buf_finish(&key);
}

/* Looks for ref in this node's file. Documents have no source. */
static void source_init(struct source *found, struct init_sources *s, const struct model_ref *ref)
{
    *found = (struct source){.kind = ref->kind};
    buf_init(&found->key, STORE_KEY_MAX);
    (void)snprintf(found->list, sizeof(found->list), "%ss", model_kind_name(ref->kind));
    const json_t *list = json_object_get(s->config->init_resources, found->list);
    const json_t *start = json_object_get(s->config->top_level.first, found->list);
    if (ref->kind == MODEL_DOCUMENT || !model_key(&found->key, ref) || start == NULL)
        return;
    const size_t first = (size_t)json_integer_value(start);
    if ((s->indexed & 1U << ref->kind) == 0)
        index_list(s, ref->kind, list, first);
    const json_t *index = json_object_getn(s->positions, buf_str(&found->key).p, found->key.len);
    if (index == NULL)
        return;
    found->index = (size_t)json_integer_value(index);
    found->entry = json_array_get(list, found->index);
    found->files = init_files_of(s->files, found->entry);
    found->lines = entry_lines_get(s->config->origins, found->list, found->index - first);
}

static void source_finish(struct source *found)
{
    buf_finish(&found->key);
    json_decref(found->lines);
}

/* In a cluster, only a file with the version that was applied last restores an entry. */
static void find_owner(struct source *found, const struct init_sources *s, struct store_read *read)
{
    if (s->node == NULL || found->key.len == 0)
        return;
    const struct str applied = init_resources_applied_hash(read, buf_str(&found->key));
    if (found->entry != NULL) {
        const struct init_hash hash = init_hash_of_entry(found->entry, found->files);
        if (init_hash_is(&hash, applied))
            return;
    }
    found->entry = NULL;
    if (applied.len == 0)
        return;
    found->node = change_writer_other_owner(read, buf_str(&found->key), applied, str_of(s->node));
}

/* Omits the directory, which the accounts of a namespace have no need to know. */
static const char *file_name(const struct config *c)
{
    const char *path = c->file != NULL ? c->file : "configuration";
    const char *slash = strrchr(path, '/');
    return slash != NULL ? slash + 1 : path;
}

/* Returns {FIELD: LINE} for what a reload would restore in r; with NULL, for all that it can. */
static json_t *restored_fields(const struct config *c, const struct source *found,
                               const struct model_resource *r)
{
    struct buf names;
    struct str name = {0};
    json_t *fields = json_object();
    struct model_resource *wanted = decode(c, found->kind, found->entry);
    const struct change_merge m = {.stated = change_merge_stated(found->kind, found->entry),
                                   .stored = r};
    const char *tag = init_sites_late_tag(c, found->kind, found->index);
    buf_init(&names, TEXT_MAX);
    if (wanted != NULL && tag != NULL && r != NULL && init_sites_has_tag(r, tag))
        init_sites_set_tag(wanted, tag);
    if (wanted != NULL)
        change_merge_list_drift(&m, wanted, &names);
    json_t *surplus =
        wanted != NULL && r != NULL ? init_sites_surplus(wanted, m.stated, r, NULL) : NULL;
    change_merge_list_names(surplus, &names);
    json_decref(surplus);
    for (struct str rest = buf_str(&names); str_next_item(&rest, &name);) {
        if (r != NULL && json_object_getn(found->files, name.p, name.len) != NULL &&
            !fields_is_empty(fields_find(r->kind, name, MODEL_FROM_CONFIG), r))
            continue; /* an uploaded certificate stays until its file changes */
        (void)json_object_setn_new(fields, name.p, name.len,
                                   json_integer(entry_lines_of(found->lines, name)));
    }
    (void)json_object_del(fields, "name");
    (void)json_object_del(fields, "namespace");
    buf_finish(&names);
    model_destroy(wanted);
    return fields;
}

json_t *init_sources_site(struct init_sources *s, const struct model_ref *ref)
{
    struct source found;
    source_init(&found, s, ref);
    json_t *site = json_incref(json_object_get(found.lines, "site"));
    source_finish(&found);
    return site;
}

json_t *init_sources_describe(struct init_sources *s, struct store_read *read,
                              const struct model_ref *ref)
{
    struct source found;
    json_t *json = NULL;
    source_init(&found, s, ref);
    find_owner(&found, s, read);
    if (found.entry != NULL) {
        json = json_pack(
            "{s:o, s:i, s:O*, s:o}", "file", json_text_string(str_of(file_name(s->config))), "line",
            entry_lines_of(found.lines, STR("")), "site", json_object_get(found.lines, "site"),
            "fields", restored_fields(s->config, &found, NULL));
    } else if (found.node.len > 0) {
        json = json_pack("{s:o}", "node", json_text_string(found.node));
    }
    source_finish(&found);
    return json;
}

static void add_place(struct buf *out, const char *what, const struct config *c, int line)
{
    (void)!buf_addf(out, "%s%s (%s", out->len > 0 ? ", " : "", what, file_name(c));
    (void)!(line > 0 ? buf_addf(out, ":%d)", line) : buf_add(out, STR(")")));
}

/* Appends "urls (dgate.yaml:3), ...". A secret is not compared: that would confirm a guess. */
static void add_places(struct buf *out, const struct config *c, const struct source *found,
                       const struct model_resource *written)
{
    size_t n = 0;
    json_t *fields = restored_fields(c, found, found->kind != MODEL_SECRET ? written : NULL);
    json_each_member (name, line, fields) {
        const struct fields_field *f = fields_find(found->kind, str_of(name), MODEL_FROM_STORE);
        if (n++ < NAMED_FIELDS_MAX)
            add_place(out, f != NULL ? aliases_show_field(f) : name, c,
                      (int)json_integer_value(line));
    }
    if (n > NAMED_FIELDS_MAX)
        (void)!buf_addf(out, " and %zu more", n - NAMED_FIELDS_MAX);
    json_decref(fields);
}

/* Many documents of one collection need one warning. */
static void add_warning(struct model_problems *warnings, json_t *text)
{
    if (warnings->n == 0 || !str_eq(str_of(warnings->v[warnings->n - 1].text), json_text_str(text)))
        model_problems_add(warnings, "", "%.*s", STR_ARG(json_text_str(text)));
    json_decref(text);
}

void init_sources_warn(struct init_sources *s, struct store_read *read, const struct model_ref *ref,
                       const struct model_resource *written, struct model_problems *warnings)
{
    char label[MODEL_LABEL_SIZE];
    struct source found;
    struct buf places;
    /* Of documents, a reload restores only a site's credentials. Their IDs may be hashes of keys. */
    const struct model_ref collection = {MODEL_COLLECTION, ref->ns, .name = ref->collection};
    const bool is_document = ref->kind == MODEL_DOCUMENT;
    if (is_document && !site_credentials_is_collection(&collection))
        return;
    ref = is_document ? &collection : ref;
    const char *whole = is_document ? "its users and keys" : "it";
    source_init(&found, s, ref);
    find_owner(&found, s, read);
    model_ref_label(ref, label);
    buf_init(&places, TEXT_MAX);
    if (found.entry != NULL && written != NULL && !is_document)
        add_places(&places, s->config, &found, written);
    else if (found.entry != NULL)
        add_place(&places, whole, s->config, entry_lines_of(found.lines, STR("")));
    if (places.len > 0) {
        add_warning(warnings,
                    json_sprintf("%s: a reload will restore %s, unless you change that file too",
                                 label, buf_cstr(&places)));
    } else if (found.node.len > 0) {
        add_warning(
            warnings,
            json_sprintf("%s: a reload of node %.*s will restore what its configuration file sets",
                         label, STR_ARG(found.node)));
    }
    buf_finish(&places);
    source_finish(&found);
}
