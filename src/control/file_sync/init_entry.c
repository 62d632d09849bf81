#include "control/file_sync/init_entry.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/model/declared_secrets.h"
#include "config/model/fields/fields.h"
#include "config/model/operations/aliases.h"
#include "config/model/operations/hidden_fields.h"
#include "config/model/site_credentials.h"
#include "control/file_sync/init_attempt.h"
#include "control/file_sync/init_files.h"
#include "control/file_sync/init_sites.h"
#include "core/base/log.h"
#include "core/codec/json/json_access.h"
#include "state/change/apply/change_merge.h"
#include "state/change/apply/change_restored.h"
#include "state/change/stored_resource.h"
#include "state/change/validate/change_set.h"

enum { NAMES_MAX = 1024 };

/* An entry of the file. */
struct entry {
    struct change_writer_entry w;
    json_t *fields;
    json_t *files;       /* may be NULL */
    struct str init_key; /* of its hash */
    struct init_hash hash;
    char settled_hash[JSON_HASH_SIZE]; /* also covers the late tag and the marks */
    struct str applied; /* the hash of the entry that any file wrote last; empty: none */
    bool is_last;       /* that is this one */
    struct change_writer_state state;
    const char *late_tag; /* that a write gives its resource (init_sites.h); may be NULL */
    bool lacks_tag;       /* the stored resource does */
};

enum entry_version {
    ENTRY_CHANGED,   /* or new: it is written */
    ENTRY_UNCHANGED, /* it is written only for a renewed file, or to undo drift */
    ENTRY_STALE,     /* likewise, and its record waits: another node has changed its guard */
};

/* Returns why an entry's drift must stay, or NULL. A deleted resource has no records, so a newer
 * file may have dropped it unnoticed. */
static const char *why_drift_stays(const struct init_attempt *a, const struct entry *e)
{
    if (a->is_audit)
        return "";
    if (init_attempt_respects_others(a) &&
        (!e->is_last ||
         (e->state.revision == 0 && a->only_records && !init_attempt_is_last_file(a))))
        return "another node has applied a different file";
    return init_drift_rejection(&a->drift, e->w.path);
}

/* Reports how the resource of an unchanged entry differs. Returns true if it is to be restored. */
static bool check_drift(struct init_attempt *a, const struct entry *e)
{
    char label[MODEL_LABEL_SIZE];
    struct buf names;
    const struct model_ref ref = model_ref_of(*e->w.resource);
    const bool is_missing = e->state.revision == 0;
    if (!e->w.is_owned || (ref.kind == MODEL_DOCUMENT && !site_credentials_is_document(&ref)))
        return false;
    buf_init(&names, NAMES_MAX);
    change_writer_list_drift(&a->writer, &e->w, &names);
    change_merge_list_names(e->w.surplus, &names);
    if (a->is_audit && names.len == 0) {
        init_files_list_returned(
            &a->writer,
            &(struct init_files_entry){e->w.key, e->fields, e->files, .resource = *e->w.resource},
            &names);
    }
    aliases_show_list(ref.kind, &names);
    site_credentials_label(&ref, *e->w.resource, label);
    const bool differs = is_missing || names.len > 0;
    const char *why = why_drift_stays(a, e);
    if (differs && why != NULL) {
        model_problems_add(&a->drift.found, "", "%s %s%s%s%s", label,
                           is_missing ? "is missing" : "differs in ", buf_cstr(&names),
                           why[0] != '\0' ? ": " : "", why);
    } else if (differs) {
        init_drift_add_restored(&a->drift, e->w.path);
        model_problems_add_note(&a->writer.notes, MODEL_CAUSE_RESTORED, "%s, %s%s", label,
                                is_missing ? "which others deleted" : "in which others changed ",
                                buf_cstr(&names));
    }
    buf_finish(&names);
    return differs && why == NULL;
}

/* An entry that gives tags of its own replaces the stored ones, so its list needs the late tag. */
static void list_late_tag(const struct entry *e)
{
    if (e->late_tag != NULL && fields_member(e->fields, "tags") != NULL)
        init_sites_set_tag(*e->w.resource, e->late_tag);
}

/* Takes the entry's resource, and returns it as it will be stored. */
static const struct model_resource *put_entry(struct init_attempt *a, const struct entry *e)
{
    list_late_tag(e);
    change_writer_merge(&a->writer, &e->w, &a->problems);
    struct model_resource *r = *e->w.resource;
    (void)hidden_fields_mark(r, &a->hidden);
    if (e->late_tag != NULL ||
        (r->kind == MODEL_MODULE && fields_member(e->fields, "tags") == NULL))
        init_sites_set_tag(r, e->late_tag);
    const struct change_item item = {.command = CHANGE_PUT,
                                     .resource = r,
                                     .path = init_attempt_copy(a, str_of(e->w.path)).p,
                                     .revision = r->kind == MODEL_DOCUMENT ? CHANGE_ANY
                                                 : e->state.revision == 0  ? CHANGE_ABSENT
                                                                           : e->state.revision};
    vec_push(&a->items, item);
    *e->w.resource = NULL;
    init_attempt_put_meta(a, e->init_key, str_of(e->hash.text));
    return r;
}

/* Adds an unchanged resource to the file's set by rewriting it as is. A resource that another set
 * has adopted stays in that set. */
static void add_member(struct init_attempt *a, const struct model_ref *ref, struct str key,
                       const char *path)
{
    uint64_t joined = 0;
    struct str value = {0};
    struct err e = {0};
    char *set = a->set.len > 0 ? change_set_of(a->read, key, &joined) : NULL;
    const enum store_table table = stored_resource_table(ref->kind);
    const bool joins = a->set.len > 0 && set == NULL;
    if (set != NULL && !a->keeps_members && !str_eq(str_of(set), a->set))
        log_warn("state", "%s now belongs to the set %s and stays in it", path, set);
    free(set);
    if (!joins || !store_get(a->read, table, key, &value))
        return;
    struct change_item item = {.command = CHANGE_PUT,
                               .resource =
                                   model_decode_stored(ref->kind, store_value_json(value), &e),
                               .path = init_attempt_copy(a, str_of(path)).p,
                               .revision = store_value_revision(value)};
    if (item.resource != NULL)
        vec_push(&a->items, item);
}

/* Marks are no part of an entry's hash. If the stored resource lacks one, this rewrites it as it is,
 * so that what others changed stays. Returns true if it does. */
static bool add_marks(struct init_attempt *a, const struct entry *e)
{
    if (a->is_audit || !hidden_fields_mark(*e->w.resource, &a->hidden))
        return false;
    struct model_resource *r = change_writer_stored(&a->writer, (*e->w.resource)->kind, e->w.key);
    if (r == NULL || !hidden_fields_mark(r, &a->hidden) ||
        init_drift_rejection(&a->drift, e->w.path) != NULL) {
        model_destroy(r);
        return false;
    }
    const struct change_item item = {.command = CHANGE_PUT,
                                     .resource = r,
                                     .path = init_attempt_copy(a, str_of(e->w.path)).p,
                                     .revision = e->state.revision};
    init_drift_add_restored(&a->drift, e->w.path); /* so that a rejection fails no start */
    vec_push(&a->items, item);
    return true;
}

/* Updates the records of an entry that is not written. */
static void keep_entry(struct init_attempt *a, const struct entry *e, enum entry_version version)
{
    const struct model_ref ref = model_ref_of(*e->w.resource);
    const bool is_rewritten = add_marks(a, e);
    change_writer_keep(&a->writer, e->w.key);
    if (e->is_last && !str_eq(e->applied, str_of(e->hash.text)))
        init_attempt_put_meta(a, e->init_key, str_of(e->hash.text));
    if (a->only_records) {
        if (e->applied.len > 0 && e->state.revision != 0 && !e->state.is_recorded)
            change_writer_record(&a->writer, &e->w);
        else
            change_writer_find_leftovers(&a->writer, &e->w);
        return;
    }
    if (version == ENTRY_STALE)
        change_writer_postpone(&a->writer, &e->w);
    else if (e->state.revision != 0)
        change_writer_record(&a->writer, &e->w);
    if (!is_rewritten)
        add_member(a, &ref, e->w.key, e->w.path);
}

/* Records the entry if it is a grant. Returns true if the file of another node has revoked it. */
static bool record_grant(struct init_attempt *a, const struct entry *e)
{
    const struct init_grants_entry grant = {.ref = model_ref_of(*e->w.resource),
                                            .fields = e->fields,
                                            .hash = e->hash.text,
                                            .has_late_tag = e->late_tag != NULL,
                                            .was_applied = e->applied.len > 0};
    return init_grants_add(&a->grants, &grant) && init_attempt_respects_others(a);
}

static enum entry_version version_of(const struct init_attempt *a, const struct entry *e,
                                     bool is_revoked)
{
    if (init_attempt_respects_others(a) && e->w.is_owned && !e->is_last &&
        change_writer_has_stale_guard(&a->writer, &e->w, e->applied))
        return ENTRY_STALE;
    if (a->only_records)
        return ENTRY_UNCHANGED;
    if (e->state.has_dropped)
        return ENTRY_CHANGED;
    return e->is_last || e->state.has_same_hash || is_revoked ? ENTRY_UNCHANGED : ENTRY_CHANGED;
}

/* Returns true if a watched file of the entry has changed, and must be written. */
static bool merge_files(struct init_attempt *a, const struct entry *e, bool is_changed)
{
    const struct init_files_entry files = {
        .key = e->w.key,
        .fields = e->fields,
        .files = e->files,
        .resource = *e->w.resource,
        .may_write = is_changed || (e->is_last && !a->only_records),
        .is_new = is_changed && !e->is_last,
    };
    return init_files_merge(&a->writer, &files);
}

/* Adds a note if writing the entry undoes what others did. That includes a deleted document, which
 * may be a revoked key. */
static void note_if_undoing(struct init_attempt *a, const struct entry *e, bool is_renewed)
{
    char label[MODEL_LABEL_SIZE];
    const bool is_takeover = a->is_unchanged && !is_renewed;
    const bool was_deleted = e->applied.len > 0 && e->state.revision == 0;
    if (!is_takeover && !was_deleted)
        return;
    const struct model_ref ref = model_ref_of(*e->w.resource);
    model_ref_label(&ref, label);
    model_problems_add_note(&a->writer.notes, MODEL_CAUSE_RESTORED, "%s, %s", label,
                            is_takeover ? "as the file of all nodes has it"
                                        : "which others deleted, because its entry changed");
}

/* Returns true if an unchanged entry is to be written for its tag. A cluster node does so only with
 * a change to its file, so that it never takes turns with a node whose entry has no tag. */
static bool check_tag(struct init_attempt *a, const struct entry *e)
{
    if (!e->lacks_tag || !e->is_last || a->only_records || a->is_unchanged ||
        init_drift_rejection(&a->drift, e->w.path) != NULL)
        return false;
    init_drift_add_restored(&a->drift, e->w.path); /* so that a rejection fails no start */
    return true;
}

/* Like put_entry(). Returns NULL if the entry is unchanged and needs no restoring. */
static const struct model_resource *write_entry(struct init_attempt *a, const struct entry *e)
{
    const bool is_revoked = record_grant(a, e);
    const enum entry_version version = version_of(a, e, is_revoked);
    const bool is_renewed = merge_files(a, e, version == ENTRY_CHANGED);
    if (version == ENTRY_CHANGED || is_renewed) {
        note_if_undoing(a, e, is_renewed);
        return put_entry(a, e);
    }
    if (check_drift(a, e) || check_tag(a, e))
        return put_entry(a, e);
    keep_entry(a, e, version);
    return NULL;
}

/* Compares the late tag with the stored route. It stays away if it would end an exception. */
static void compare_tag(struct entry *e, const struct model_resource *stored)
{
    if (init_sites_has_tag(stored, e->late_tag))
        list_late_tag(e);
    else if (init_sites_tag_ends_exception(*e->w.resource, e->w.stated, stored))
        e->late_tag = NULL;
    else
        e->lacks_tag = true;
}

/* Returns the surplus of the stored resource, or NULL. */
static json_t *compare_with_stored(const struct init_attempt *a, struct entry *e,
                                   const json_t *restored)
{
    const struct model_resource *r = *e->w.resource;
    if (!e->w.is_owned || (restored == NULL && r->kind != MODEL_ROUTE && e->late_tag == NULL))
        return NULL;
    struct model_resource *stored = change_writer_stored(&a->writer, r->kind, e->w.key);
    if (stored != NULL && e->late_tag != NULL)
        compare_tag(e, stored);
    json_t *surplus = stored != NULL ? init_sites_surplus(r, e->w.stated, stored, restored) : NULL;
    model_destroy(stored);
    return surplus;
}

/* Reports the surplus that stays, because the file may be stale. written may be NULL. */
static void report_surplus(struct init_attempt *a, const struct entry *e, json_t *surplus,
                           const struct model_resource *written)
{
    char label[MODEL_LABEL_SIZE];
    const struct model_ref ref = model_ref_of(written != NULL ? written : *e->w.resource);
    json_t *left =
        written != NULL ? change_merge_fields(written, CHANGE_MERGE_ALL) : json_incref(surplus);
    model_ref_label(&ref, label);
    json_each_member (name, hash, surplus) {
        if (json_equal(hash, json_object_get(left, name)))
            model_problems_add(&a->drift.found, "", "%s has %s, which the file lacks", label, name);
    }
    json_decref(left);
}

/* Brings the entry's resource to what the entry says, or reports why it stays different. */
static void settle_entry(struct init_attempt *a, struct entry *e)
{
    const enum model_kind kind = (*e->w.resource)->kind;
    const size_t found = a->drift.found.n;
    json_t *restored = change_restored_fields(a->read, e->w.key);
    json_t *surplus = compare_with_stored(a, e, restored);
    e->w.surplus = a->is_current ? surplus : NULL;
    e->state = change_writer_inspect(&a->writer, &e->w);
    const struct model_resource *written = write_entry(a, e);
    if (surplus != NULL && !a->is_current)
        report_surplus(a, e, surplus, written);
    const bool has_drift = a->drift.found.n > found || found >= MODEL_PROBLEMS_MAX;
    if (!has_drift && restored != NULL && a->is_current)
        vec_push(&a->writer.ops, change_restored_clear(e->w.key));
    if (!has_drift && e->w.is_owned && a->last_settled != NULL && !a->postpones_marks &&
        (written != NULL || !e->lacks_tag))
        init_settled_add(&a->settled, kind, e->settled_hash, e->w.key,
                         written != NULL ? 0 : e->state.revision);
    json_decref(surplus);
    json_decref(restored);
}

/* Lists the entry under the key of its hash, and reads that hash. */
static void list_entry(struct init_attempt *a, struct entry *e, struct str init_key)
{
    e->init_key = init_key;
    e->w.key = str_skip(init_key, INIT_HASH_PREFIX.len);
    (void)!store_get(a->read, STORE_META, init_key, &e->applied);
    e->is_last = init_hash_is(&e->hash, e->applied);
    init_missing_add(&a->file, init_key);
    if (e->files != NULL)
        (void)json_object_setn_new_nocheck(a->watched, e->w.key.p, e->w.key.len, json_true());
}

/* Keeps a listed entry without a look at its resource. */
static void skip_entry(struct init_attempt *a, const struct entry *e)
{
    struct init_grants_entry grant = {.fields = e->fields,
                                      .hash = e->hash.text,
                                      .has_late_tag = e->late_tag != NULL,
                                      .was_applied = true};
    (void)!model_key_parse(e->w.key, &grant.ref);
    (void)init_grants_add(&a->grants, &grant);
    change_writer_keep(&a->writer, e->w.key);
    if (!a->only_records)
        add_member(a, &grant.ref, e->w.key, e->w.path);
}

/* Returns true if nothing about the entry has changed since the last run. Appends to init_key. */
static bool skip_if_settled(struct init_attempt *a, enum model_kind kind, struct entry *e,
                            struct buf *init_key)
{
    struct str key = {0};
    if (a->last_settled == NULL || !e->w.is_owned || e->files != NULL)
        return false;
    const uint64_t revision =
        init_settled_find(a->last_settled, a->read, kind, e->settled_hash, &key);
    if (revision == 0 || !init_hash_key(init_key, key))
        return false;
    list_entry(a, e, buf_str(init_key));
    if (!e->is_last ||
        (kind != MODEL_DOCUMENT && !change_writer_is_undisputed(&a->writer, key, e->applied)))
        return false;
    skip_entry(a, e);
    init_settled_add(&a->settled, kind, e->settled_hash, key, revision);
    return true;
}

static void add_decoded(struct init_attempt *a, struct entry *e, struct buf *init_key)
{
    const struct model_ref ref = model_ref_of(*e->w.resource);
    buf_clear(init_key);
    if (!buf_add(init_key, INIT_HASH_PREFIX) || !model_key(init_key, &ref)) {
        model_problems_add(&a->problems, e->w.path,
                           "the entry's names are too long for a store key");
        return;
    }
    list_entry(a, e, buf_str(init_key));
    e->w.stated = change_merge_stated(ref.kind, e->fields);
    e->w.has_data_file = ref.kind == MODEL_SECRET && e->files != NULL;
    e->w.hash = e->w.is_owned ? e->hash.text : NULL;
    if (a->is_pristine && e->is_last && e->files == NULL)
        skip_entry(a, e);
    else
        settle_entry(a, e);
}

static void set_settled_hash(const struct init_attempt *a, enum model_kind kind, struct entry *e)
{
    char text[JSON_HASH_SIZE + MODEL_NAME_MAX];
    json_t *marks = a->hidden.n > 0 ? hidden_fields_find(kind, e->fields, &a->hidden) : NULL;
    memcpy(e->settled_hash, e->hash.text, sizeof(e->settled_hash));
    if (e->late_tag != NULL || json_object_size(marks) > 0) {
        (void)snprintf(text, sizeof(text), "%s%s", e->hash.text,
                       e->late_tag != NULL ? e->late_tag : "");
        json_hash_values(str_of(text), (const json_t *[]){marks}, 1, e->settled_hash);
    }
    json_decref(marks);
}

/* Its length suits every HMAC algorithm, and it is base64. */
#define PLACEHOLDER                                                                                \
    "dgatePlaceholderAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"

static void put_placeholder(struct init_attempt *a, json_t *entry, const char *path)
{
    json_auto_t *fields = json_copy(entry);
    json_put_string(fields, "data", PLACEHOLDER);
    const struct change_item item = {
        .command = CHANGE_PUT,
        .resource =
            model_decode(MODEL_SECRET, fields, MODEL_FROM_CONFIG, "default", path, &a->problems),
        .path = init_attempt_copy(a, str_of(path)).p};
    if (item.resource != NULL)
        vec_push(&a->items, item);
}

/* The file does not write a declared secret. It lists it, so that a value of an earlier file stays. */
static void add_declared(struct init_attempt *a, json_t *entry, const char *path)
{
    const struct model_ref ref = declared_secrets_ref(entry);
    struct buf init_key;
    buf_init(&init_key, STORE_KEY_MAX);
    if (buf_add(&init_key, INIT_HASH_PREFIX) && model_key(&init_key, &ref)) {
        init_missing_add(&a->file, buf_str(&init_key));
        change_writer_keep(&a->writer, str_skip(buf_str(&init_key), INIT_HASH_PREFIX.len));
    }
    buf_finish(&init_key);
    if (a->is_audit || a->check != NULL || stored_resource_exists(a->read, &ref))
        return;
    char *advice = declared_secrets_advice(&ref);
    if (a->lack == INIT_RESOURCES_INVENT)
        put_placeholder(a, entry, path);
    else if (a->lack == INIT_RESOURCES_REJECT && !a->only_records)
        model_problems_add(&a->problems, path, "%s", advice);
    else
        log_warn("state", "routes with modules respond 503 in namespace %s: %s", ref.ns.p, advice);
    free(advice);
}

void init_entry_add(struct init_attempt *a, enum model_kind kind, json_t *entry, const char *path,
                    bool is_top_level, const char *late_tag)
{
    if (kind == MODEL_SECRET && declared_secrets_is_entry(entry)) {
        add_declared(a, entry, path);
        return;
    }
    const char *default_ns = a->config->disable_default_namespace ? NULL : "default";
    struct model_resource *r = NULL;
    struct buf init_key;
    struct entry e = {.w = {.resource = &r, .path = path, .is_owned = is_top_level},
                      .fields = entry,
                      .late_tag = late_tag,
                      .files = init_files_of(a->files, entry)};
    e.w.is_initial = !is_top_level && kind != MODEL_SECRET; /* it may be the only copy */
    e.hash = init_hash_of_entry(entry, e.files);
    set_settled_hash(a, kind, &e);
    buf_init(&init_key, STORE_KEY_MAX);
    if (!skip_if_settled(a, kind, &e, &init_key))
        r = model_decode(kind, entry, MODEL_FROM_CONFIG, default_ns, path, &a->problems);
    if (r != NULL)
        add_decoded(a, &e, &init_key);
    model_destroy(r);
    buf_finish(&init_key);
}
