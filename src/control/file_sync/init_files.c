/* The records are system entries, which are encrypted and which no rollback or restore touches.
 * Their names are a slot, NUL and a resource's key. A writer's record is {FIELD: HASH} of its files
 * as it saw them last. The shared one is {FIELD: [HASH, ...]} of the versions that any writer has
 * written, oldest first. A private key has no hash: it follows its certificate. */
#include "control/file_sync/init_files.h"

#include <stdlib.h>

#include "config/file/file_text.h"
#include "config/model/fields/fields.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_hash.h"
#include "state/change/apply/change_restored.h"
#include "state/change/kv/system_entries.h"
#include "state/commit/writer_records.h"

enum { VERSIONS_MAX = 32 };

#define SHARED STR("all")

/* The key is the address of the entry. */
json_t *init_files_index(const struct config *config)
{
    json_t *index = json_object();
    json_each (source, config->certificate_files) {
        const json_t *entry = json_array_get(
            json_object_get(config->init_resources, json_text_member(source, "list").p),
            (size_t)json_get_int(source, "index"));
        (void)json_object_setn_nocheck(index, (const char *)&entry, sizeof(entry),
                                       json_object_get(source, "files"));
    }
    return index;
}

json_t *init_files_of(const json_t *index, const json_t *entry)
{
    return json_object_getn(index, (const char *)&entry, sizeof(entry));
}

char **init_files_text(struct model_resource *r, const char *field)
{
    const struct fields_field *f = fields_find(r->kind, str_of(field), MODEL_FROM_CONFIG);
    return (char **)(void *)((char *)r + f->offset);
}

/* --- records --- */

static bool make_name(struct buf *out, struct str slot, struct str key)
{
    buf_init(out, STORE_KEY_MAX);
    return buf_add(out, slot) && buf_add(out, STR("\0")) && buf_add(out, key);
}

static json_t *read_record(const struct change_writer *w, struct str slot, struct str key)
{
    struct buf name;
    json_t *record =
        make_name(&name, slot, key)
            ? system_entries_get(w->read, SYSTEM_ENTRIES_WATCHED_FILES, buf_str(&name), NULL)
            : NULL;
    buf_finish(&name);
    return record;
}

/* An empty record is deleted. */
static void write_record(struct change_writer *w, struct str slot, struct str key,
                         const json_t *record)
{
    struct buf name;
    struct engine_op op;
    json_t *stored = read_record(w, slot, key);
    record = json_object_size(record) > 0 ? record : NULL;
    if (make_name(&name, slot, key) && stored != record && !json_equal(stored, record) &&
        system_entries_op(SYSTEM_ENTRIES_WATCHED_FILES, buf_str(&name), record, &op))
        vec_push(&w->ops, op);
    json_decref(stored);
    buf_finish(&name);
}

void init_files_each(struct store_read *read, struct str slot, store_each_fn fn, void *user)
{
    struct buf prefix;
    if (make_name(&prefix, slot, STR("")))
        system_entries_each(read, SYSTEM_ENTRIES_WATCHED_FILES, buf_str(&prefix), fn, user);
    buf_finish(&prefix);
}

struct prune {
    struct change_writer *writer;
    const json_t *watched;
};

static bool prune_record(void *user, struct str name, struct str value)
{
    const struct prune *p = user;
    struct change_writer *w = p->writer;
    const struct str key = str_skip(name, w->slot.len + 1);
    (void)value;
    if (json_object_getn(p->watched, key.p, key.len) == NULL)
        write_record(w, w->slot, key, NULL);
    return true;
}

void init_files_prune(struct change_writer *w, const json_t *watched)
{
    init_files_each(w->read, w->slot, prune_record, &(struct prune){w, watched});
}

void init_files_drop(struct change_writer *w, struct str key)
{
    write_record(w, SHARED, key, NULL);
}

/* --- the rule --- */

struct merge {
    const struct change_writer *writer;
    const struct init_files_entry *entry;
    struct model_resource *stored; /* may be NULL */
    json_t *seen;                  /* the writer's last record; may be NULL */
    json_t *own;                   /* the records, as they will be */
    json_t *shared;
    bool must_write;
};

static struct merge open_merge(const struct change_writer *w, const struct init_files_entry *e)
{
    struct merge m = {.writer = w,
                      .entry = e,
                      .stored = change_writer_stored(w, e->resource->kind, e->key),
                      .seen = read_record(w, w->slot, e->key),
                      .own = json_object(),
                      .shared = json_object()};
    (void)json_object_update_new(m.shared, read_record(w, SHARED, e->key));
    return m;
}

static void close_merge(struct merge *m)
{
    json_decref(m->seen);
    json_decref(m->own);
    json_decref(m->shared);
    model_destroy(m->stored);
}

static struct str last_of(const json_t *versions)
{
    return json_text_str(json_array_get(versions, json_array_size(versions) - 1));
}

static void add_version(const struct merge *m, const char *field, const char *hash)
{
    if (json_object_get(m->shared, field) == NULL)
        json_put(m->shared, field, json_array());
    json_t *versions = json_object_get(m->shared, field);
    if (!str_eq(last_of(versions), str_of(hash)))
        json_push(versions, json_string(hash));
    if (json_array_size(versions) > VERSIONS_MAX)
        (void)json_array_remove(versions, 0);
}

/* A restarted control process has the contents of the last reload, which may predate a renewal. */
static bool is_outdated(const struct init_files_entry *e, const char *field)
{
    struct buf text;
    struct err error = {0};
    buf_init(&text, MODEL_SOURCE_MAX);
    const bool is_read =
        file_text_read_utf8(json_text_member(e->files, field).p, &text, &error) == ERR_OK;
    const struct str now = e->resource->kind == MODEL_SECRET
                               ? file_text_without_newline(buf_str(&text))
                               : buf_str(&text);
    const bool differs = is_read && now.len > 0 && !str_eq(json_text_member(e->fields, field), now);
    buf_finish(&text);
    return differs;
}

/* Returns true in a takeover if the nodes that had the last version have been replaced, and this
 * node has a version that the cluster has never had. */
static bool succeeds_departed(const struct merge *m, const char *field, const char *hash)
{
    json_t *versions = json_object_get(m->shared, field);
    if (m->writer->nodes == NULL || versions == NULL || json_text_has_name(versions, str_of(hash)))
        return false;
    json_t *nodes = json_deep_copy(m->writer->nodes);
    bool is_held = false;
    for (void *it = json_object_iter(nodes); it != NULL && !is_held;
         it = json_object_iter_next(nodes, it)) {
        json_t *slot = json_sprintf(WRITER_RECORDS_NODE "%s", json_object_iter_key(it));
        json_t *record = read_record(m->writer, json_text_str(slot), m->entry->key);
        is_held = str_eq(json_text_member(record, field), last_of(versions));
        json_decref(record);
        json_decref(slot);
    }
    json_decref(nodes);
    return !is_held;
}

/* Returns true if a restore or a rollback has brought back the stored text. */
static bool has_returned(const struct merge *m, const char *field, struct str stored)
{
    char hash[JSON_HASH_SIZE];
    json_t *restored = change_restored_fields(m->writer->read, m->entry->key);
    const bool is_restored = restored != NULL;
    json_decref(restored);
    json_hash_values(stored, NULL, 0, hash);
    return is_restored || json_text_has_name(json_object_get(m->shared, field), str_of(hash));
}

/* Returns true if an unchanged file with that hash replaces a different stored text. */
static bool may_restore(const struct merge *m, const char *field, struct str hash,
                        struct str stored)
{
    return str_eq(last_of(json_object_get(m->shared, field)), hash) &&
           (m->entry->resource->kind == MODEL_SECRET || has_returned(m, field, stored));
}

/* Updates the records of a field. Returns true if the node's own text counts. */
static bool decide(struct merge *m, const char *field)
{
    char hash[JSON_HASH_SIZE];
    const struct init_files_entry *e = m->entry;
    const struct str own = str_of(*init_files_text(e->resource, field));
    const struct str stored = str_of(m->stored != NULL ? *init_files_text(m->stored, field) : "");
    const struct str seen = json_text_member(m->seen, field);
    json_hash_values(own, NULL, 0, hash);
    const bool has_changed = seen.len > 0 ? !str_eq(seen, str_of(hash)) : e->is_new;
    const bool is_left_to_watch =
        has_changed && !e->is_watch && (!e->may_write || (seen.len > 0 && is_outdated(e, field)));
    if (is_left_to_watch || (e->is_watch && !has_changed)) {
        json_put_shared(m->own, field, json_object_get(m->seen, field));
        return stored.len == 0;
    }
    json_put(m->own, field, json_string(hash));
    if (has_changed || (e->may_write && succeeds_departed(m, field, hash))) {
        add_version(m, field, hash);
        m->must_write |= !str_eq(own, stored);
        return true;
    }
    if (json_object_get(m->shared, field) == NULL &&
        (str_eq(own, stored) || !str_starts(m->writer->slot, STR(WRITER_RECORDS_NODE))))
        add_version(m, field, hash);
    return stored.len == 0 || may_restore(m, field, str_of(hash), stored);
}

static void take_stored(const struct merge *m, const char *field)
{
    char **text = init_files_text(m->entry->resource, field);
    free(*text);
    *text = mem_strdup(*init_files_text(m->stored, field));
}

bool init_files_merge(struct change_writer *w, const struct init_files_entry *e)
{
    if (e->files == NULL)
        return false;
    const struct fields_field *key = fields_private_key(e->resource->kind);
    struct merge m = open_merge(w, e);
    for (void *it = json_object_iter(e->files); it != NULL;
         it = json_object_iter_next(e->files, it)) {
        const char *field = json_object_iter_key(it);
        if ((key != NULL && strcmp(field, key->name) == 0) || decide(&m, field) || m.stored == NULL)
            continue;
        take_stored(&m, field);
        if (key != NULL && strcmp(field, key->certificate) == 0)
            take_stored(&m, key->name);
    }
    write_record(w, w->slot, e->key, m.own);
    write_record(w, SHARED, e->key, m.shared);
    close_merge(&m);
    return m.must_write;
}

void init_files_list_returned(const struct change_writer *w, const struct init_files_entry *e,
                              struct buf *names)
{
    char hash[JSON_HASH_SIZE];
    if (e->files == NULL)
        return;
    struct merge m = open_merge(w, e);
    for (void *it = json_object_iter(e->files); it != NULL && m.stored != NULL;
         it = json_object_iter_next(e->files, it)) {
        const char *field = json_object_iter_key(it);
        const struct str stored = str_of(*init_files_text(m.stored, field));
        const struct str seen = json_text_member(m.seen, field);
        json_hash_values(stored, NULL, 0, hash);
        if (seen.len > 0 && !str_eq(seen, str_of(hash)) && may_restore(&m, field, seen, stored))
            (void)!buf_addf(names, "%s%s", names->len > 0 ? ", " : "", field);
    }
    close_merge(&m);
}
