#include "config/file/resources.h"

#include <stdlib.h>
#include <string.h>

#include "config/file/env_file.h"
#include "config/file/file_text.h"
#include "config/file/keys/key_names.h"
#include "config/file/keys/text_checks.h"
#include "config/model/declared_secrets.h"
#include "config/model/fields/fields.h"
#include "config/model/fields/scalar.h"
#include "config/model/operations/hidden_fields.h"
#include "config/model/operations/hidden_input.h"
#include "config/model/suggestion.h"
#include "core/base/container.h"
#include "core/base/file.h"
#include "core/base/hmap.h"
#include "core/base/mem.h"
#include "core/base/utf8.h"
#include "core/codec/json/json_access.h"

#define ROOT "proxy.init_resources"

enum {
    LIST_PATH_BYTES = 64,
    ENTRY_PATH_BYTES = 128,
    PATH_BYTES = 256,
    KEY_BYTES = 4096,
    SHOWN_MAX = 80
};

static const struct {
    const char *name;
    enum model_kind kind;
} list_kinds[] = {
    {"namespaces", MODEL_NAMESPACE},   {"services", MODEL_SERVICE},   {"routes", MODEL_ROUTE},
    {"modules", MODEL_MODULE},         {"domains", MODEL_DOMAIN},     {"secrets", MODEL_SECRET},
    {"collections", MODEL_COLLECTION}, {"documents", MODEL_DOCUMENT}, {"listeners", MODEL_LISTENER},
};

/* An entry that was already seen, to detect duplicates. */
struct seen {
    struct hmap_node node;
    char *key; /* the resource's store key */
    char *location;
};

struct loader {
    const char *dir;
    const char *default_ns;
    struct report *r;
    struct hmap seen;
};

static void clear_seen(struct loader *d)
{
    for (struct hmap_node *n = hmap_any(&d->seen); n != NULL; n = hmap_any(&d->seen)) {
        struct seen *m = container_of(n, struct seen, node);
        hmap_remove(&d->seen, n);
        free(m->key);
        free(m->location);
        free(m);
    }
    hmap_finish(&d->seen);
}

static void check_duplicate(struct loader *d, const struct model_resource *resource,
                            const char *path)
{
    struct model_ref ref = model_ref_of(resource);
    struct buf key;
    buf_init(&key, KEY_BYTES);
    if (!model_key(&key, &ref)) {
        report_problem(d->r, path, "the names are too long for a store key");
        buf_finish(&key);
        return;
    }
    struct hmap_node *before = hmap_get(&d->seen, buf_str(&key));
    if (before != NULL) {
        char label[MODEL_LABEL_SIZE];
        model_ref_label(&ref, label);
        report_problem(d->r, path, "%s is already defined at %s", label,
                       container_of(before, struct seen, node)->location);
        buf_finish(&key);
        return;
    }
    struct seen *m = mem_alloc(sizeof(*m));
    size_t len = 0;
    m->key = buf_take(&key, &len);
    m->location = report_location(d->r, path);
    hmap_add(&d->seen, &m->node, (struct str){m->key, len});
}

/* Returns the contents of a referenced file, or NULL after reporting a problem. */
static json_t *read_source(struct loader *d, const char *name, const char *path)
{
    char file[PATH_MAX];
    if (!file_resolve(file, d->dir, name)) {
        report_problem(d->r, path, "is too long for a path");
        return NULL;
    }
    struct buf text;
    buf_init(&text, MODEL_SOURCE_MAX);
    struct err e = {0};
    json_t *source = NULL;
    if (text_checks_path(str_of(name), &e) != ERR_OK)
        report_problem(d->r, path, "%s", e.msg);
    else if (file_text_read_utf8(file, &text, &e) != ERR_OK)
        report_problem(d->r, path, "cannot read %s: %s", file, e.msg);
    else if (text.len == 0)
        report_problem(d->r, path, "%s is empty", file);
    else
        source = json_text_string(buf_str(&text));
    buf_finish(&text);
    return source;
}

/* Fields that name a file, and the field that receives its contents. */
static const struct source {
    enum model_kind kind;
    const char *name;
    const char *target;
    const char *exclusive[2]; /* mutually exclusive with the file */
} sources[] = {
    {MODEL_MODULE, "payloadFile", "payloadRaw", {"payload", "payloadRaw"}},
    {MODEL_DOMAIN, "certFile", "cert", {"cert"}},
    {MODEL_DOMAIN, "keyFile", "key", {"key"}},
    {MODEL_DOMAIN, "clientCaFile", "clientCa", {"clientCa"}},
    {MODEL_LISTENER, "certFile", "cert", {"cert"}},
    {MODEL_LISTENER, "keyFile", "key", {"key"}},
    {MODEL_LISTENER, "clientCaFile", "clientCa", {"clientCa"}},
    {MODEL_SERVICE, "tlsCaFile", "tlsCa", {"tlsCa"}},
    {MODEL_SERVICE, "tlsCertFile", "tlsCert", {"tlsCert"}},
    {MODEL_SERVICE, "tlsKeyFile", "tlsKey", {"tlsKey"}},
    {MODEL_SECRET, "dataFile", "data", {"data"}},
};

/* Returns the key under which entry has the field, in any spelling; or NULL. */
static const char *key_of(enum model_kind kind, json_t *entry, const char *field)
{
    return fields_key_in(kind, entry, fields_find(kind, str_of(field), MODEL_FROM_CONFIG));
}

/* Returns true if entry had the field. */
static bool remove_field(enum model_kind kind, json_t *entry, const char *field)
{
    const char *key = field != NULL ? key_of(kind, entry, field) : NULL;
    return key != NULL && json_object_del(entry, key) == 0;
}

/* Replaces the file name with the file's contents. Returns false after reporting a problem. */
static bool inline_file(struct loader *d, json_t *entry, const char *path, const struct source *s)
{
    const char *name = key_of(s->kind, entry, s->name);
    if (name == NULL)
        return true;
    const json_t *file = json_object_get(entry, name);
    char where[PATH_BYTES];
    (void)snprintf(where, sizeof(where), "%s.%s", path, name);
    json_t *text = NULL;
    if (!json_is_string(file) || json_string_length(file) == 0)
        report_value(d->r, where, "expected the path of a file");
    else
        text = read_source(d, json_string_value(file), where);
    if (text != NULL && s->kind == MODEL_SECRET) {
        const struct str data = file_text_without_newline(json_text_str(text));
        (void)json_string_setn(text, data.p, data.len);
    }
    for (size_t i = 0; i < ARRAY_LEN(s->exclusive); i++) {
        if (remove_field(s->kind, entry, s->exclusive[i]))
            report_value(d->r, where, "must not be given together with %s", s->exclusive[i]);
    }
    (void)json_object_del(entry, name);
    if (text != NULL)
        json_put(entry, s->target, text);
    return text != NULL;
}

static void inline_files(struct loader *d, enum model_kind kind, json_t *entry, const char *path)
{
    bool ok = true;
    for (size_t i = 0; i < ARRAY_LEN(sources); i++) {
        if (sources[i].kind == kind)
            ok = inline_file(d, entry, path, &sources[i]) && ok;
    }
    if (ok)
        return;
    /* Use a placeholder source, or no certificate, so that the rest of the entry is still
     * validated. */
    if (kind == MODEL_MODULE)
        json_put_string(entry, "payloadRaw", " ");
    for (size_t i = 0; i < ARRAY_LEN(sources); i++) {
        if (sources[i].kind == kind && kind != MODEL_MODULE)
            (void)remove_field(kind, entry, sources[i].target);
    }
    if (kind == MODEL_SECRET)
        json_put_string(entry, "data", " ");
}

/* Gives a declared secret its local value, if it has one. Returns a new copy for validation. */
static json_t *complete_secret(struct loader *d, json_t *entry)
{
    const char *value = env_file_secret(d->r, declared_secrets_ref(entry).name.p);
    if (value != NULL)
        json_put_str(entry, "data", str_of(value));
    json_t *copy = json_copy(entry);
    if (value == NULL)
        json_put_string(copy, "data", " ");
    return copy;
}

/* Returns the entry in the form that struct config holds. */
static json_t *load_entry(struct loader *d, enum model_kind kind, json_t *given, const char *path)
{
    json_t *entry = json_is_object(given) ? json_copy(given) : json_incref(given);
    if (json_is_object(entry))
        inline_files(d, kind, entry, path);
    if (hidden_input_has_placeholder(kind, entry)) { /* the server validates an applied entry */
        if (!d->r->is_applied) {
            report_problem(d->r, path,
                           "has " HIDDEN_FIELDS_PLACEHOLDER " in place of a value, as in "
                           "a viewer's export: write the value or a variable");
        }
        return entry;
    }
    json_auto_t *complete = kind == MODEL_SECRET && declared_secrets_is_entry(entry)
                                ? complete_secret(d, entry)
                                : json_incref(entry);
    struct model_problems problems = {0};
    struct model_resource *resource =
        model_decode(kind, complete, MODEL_FROM_CONFIG, d->default_ns, path, &problems);
    report_resource(d->r, &problems);
    if (resource != NULL)
        check_duplicate(d, resource, path);
    model_destroy(resource);
    model_problems_finish(&problems);
    return entry;
}

/* Appends the entries of given, which may be NULL, to the list of that kind in loaded. */
static void load_list(struct loader *d, size_t k, const json_t *given, const char *path,
                      json_t *loaded)
{
    if (given == NULL || json_is_null(given))
        return;
    json_t *list = json_ensure_array(loaded, list_kinds[k].name);
    const size_t n = json_array_size(given);
    if (!json_is_array(given))
        report_value(d->r, path, "expected a list, got %s", scalar_type_name(given));
    for (size_t i = 0; i < n; i++) {
        char entry[ENTRY_PATH_BYTES];
        (void)snprintf(entry, sizeof(entry), "%s[%zu]", path, i);
        json_push(list, load_entry(d, list_kinds[k].kind, json_array_get(given, i), entry));
    }
}

const char *resources_similar_list(struct str name)
{
    struct suggestion n;
    suggestion_init(&n, name);
    for (size_t i = 0; i < ARRAY_LEN(list_kinds); i++)
        suggestion_offer(&n, list_kinds[i].name);
    return n.best;
}

void resources_normalize_names(json_t *lists, struct report *r)
{
    for (size_t i = 0; i < ARRAY_LEN(list_kinds); i++)
        key_names_normalize_one(lists, list_kinds[i].name, r);
}

static void check_names(struct loader *d, json_t *lists)
{
    for (void *it = json_object_iter(lists); it != NULL; it = json_object_iter_next(lists, it)) {
        struct str name = {json_object_iter_key(it), json_object_iter_key_len(it)};
        const char *similar = resources_similar_list(name);
        if ((similar != NULL && str_eq(name, str_of(similar))) ||
            str_eq(name, STR("skip_validation")) || key_names_is_extension(name))
            continue;
        char path[PATH_BYTES];
        (void)snprintf(path, sizeof(path), ROOT ".%.*s", STR_ARG(utf8_cut(name, SHOWN_MAX)));
        report_unknown_key(d->r, path, similar, "");
    }
}

json_t *resources_load(const struct resources_input *in, struct report *r)
{
    json_t *initial = in->initial;
    if (initial != NULL && !json_is_null(initial) && !json_is_object(initial))
        report_value(r, ROOT, "expected a map of lists, got %s", scalar_type_name(initial));
    if (!json_is_object(initial) && in->top_level == NULL)
        return json_null();
    struct loader d = {.dir = in->dir, .default_ns = in->default_ns, .r = r};
    hmap_init(&d.seen);
    key_names_normalize_one(initial, ROOT ".skip_validation", r);
    const json_t *skip = json_object_get(initial, "skip_validation");
    if (skip != NULL && !json_is_false(skip) && !json_is_null(skip))
        report_problem(r, ROOT ".skip_validation",
                       "resources are always validated; remove the key");
    json_t *loaded = json_object();
    for (size_t i = 0; i < ARRAY_LEN(list_kinds); i++) {
        char path[LIST_PATH_BYTES];
        const char *name = list_kinds[i].name;
        (void)snprintf(path, sizeof(path), ROOT ".%s", name);
        key_names_normalize_one(initial, path, r);
        load_list(&d, i, json_object_get(initial, name), path, loaded);
        load_list(&d, i, json_object_get(in->top_level, name), name, loaded);
    }
    check_names(&d, initial);
    clear_seen(&d);
    return loaded;
}

/* Returns the list of that name in any letter case, or NULL. */
static json_t *list_in(json_t *lists, const char *name)
{
    json_each_member (key, value, lists) {
        if (fields_is_spelling(name, str_of(key)))
            return value;
    }
    return NULL;
}

json_t *resources_join(const struct resources_input *in)
{
    json_t *joined = json_object();
    for (size_t i = 0; i < ARRAY_LEN(list_kinds); i++) {
        json_t *list = json_array();
        (void)json_array_extend(list, list_in(in->initial, list_kinds[i].name));
        (void)json_array_extend(list, list_in(in->top_level, list_kinds[i].name));
        json_put(joined, list_kinds[i].name, list);
    }
    return joined;
}

/* Returns {field: path} for the files that an entry names. */
static json_t *files_of(enum model_kind kind, const json_t *entry, const char *dir)
{
    json_t *files = json_object();
    for (size_t i = 0; i < ARRAY_LEN(sources); i++) {
        if (sources[i].kind != kind)
            continue;
        const char *name = json_string_value(fields_member(entry, sources[i].name));
        if (name == NULL)
            continue;
        char file[PATH_MAX];
        if (file_resolve(file, dir, name))
            json_put_str(files, sources[i].target, str_of(file));
    }
    return files;
}

json_t *resources_certificate_files(const json_t *lists, const char *dir)
{
    json_t *all = json_array();
    for (size_t i = 0; i < ARRAY_LEN(list_kinds); i++) {
        const json_t *list = json_object_get(lists, list_kinds[i].name);
        for (size_t k = 0; k < json_array_size(list) && list_kinds[i].kind != MODEL_MODULE; k++) {
            json_t *files = files_of(list_kinds[i].kind, json_array_get(list, k), dir);
            if (json_object_size(files) > 0) {
                json_push(all, json_pack("{s:s, s:I, s:O}", "list", list_kinds[i].name, "index",
                                         (json_int_t)k, "files", files));
            }
            json_decref(files);
        }
    }
    return all;
}
