#include "control/file_sync/init_prune.h"

#include <stdlib.h>

#include "config/model/site_credentials.h"
#include "control/file_sync/init_attempt.h"
#include "control/file_sync/init_files.h"
#include "control/file_sync/init_sites.h"
#include "core/base/log.h"
#include "core/codec/json/json.h"
#include "state/change/validate/change_set.h"

/* Deletes an entry's hash, so that it counts as new if it returns to the file. */
static void delete_entry_hash(struct init_attempt *a, struct str init_key)
{
    struct str value = {0};
    struct engine_op op = {.type = ENGINE_DELETE, .table = STORE_META};
    if (!store_get(a->read, STORE_META, init_key, &value))
        return;
    op.key = init_attempt_copy(a, init_key);
    vec_push(&a->ops, op);
}

static void note_deletion(struct init_attempt *a, const struct model_ref *ref)
{
    char label[MODEL_LABEL_SIZE];
    model_ref_label(ref, label);
    model_problems_add_note(&a->writer.notes, MODEL_CAUSE_DELETED,
                            "%s%s, which the file no longer has", label,
                            ref->kind == MODEL_NAMESPACE ? " and its module storage" : "");
}

/* Returns false if the resource has since joined a set that is not the file's. */
static bool is_in_own_set(const struct init_attempt *a, struct str key)
{
    uint64_t joined = 0;
    char *set = change_set_of(a->read, key, &joined);
    const struct str own = json_text_str(a->config->top_level.set);
    const bool is_own =
        a->set.len > 0 ? str_eq(str_of(set), a->set) : set == NULL || str_eq(str_of(set), own);
    free(set);
    return is_own;
}

/* Prunes an entry that the file no longer has. */
static const char *on_unlisted(void *user, struct str key, struct model_resource *replacement,
                               const char *path)
{
    struct init_attempt *a = user;
    struct str value = {0};
    struct buf init_key;
    struct change_item item = {.command = replacement != NULL ? CHANGE_PUT : CHANGE_DELETE,
                               .resource = replacement,
                               .path = init_attempt_copy(a, str_of(path)).p};
    if (replacement == NULL && !is_in_own_set(a, key))
        return "it is not in the file's set";
    if (store_get(a->read, STORE_RESOURCES, key, &value))
        item.revision = store_value_revision(value);
    (void)!model_key_parse(init_attempt_copy(a, key), &item.ref);
    vec_push(&a->items, item);
    a->pruned++;
    init_files_drop(&a->writer, key);
    buf_init(&init_key, STORE_KEY_MAX);
    if (init_hash_key(&init_key, key)) {
        delete_entry_hash(a, buf_str(&init_key));
        init_missing_add(&a->file, buf_str(&init_key)); /* as for a credential below */
    }
    buf_finish(&init_key);
    return NULL;
}

static void on_unlisted_credential(void *user, struct str init_key, struct str value)
{
    struct init_attempt *a = user;
    struct err e = {0};
    struct buf collection;
    char label[MODEL_LABEL_SIZE];
    struct change_item item = {
        .command = CHANGE_DELETE, .path = "", .revision = store_value_revision(value)};
    if (!model_key_parse(init_attempt_copy(a, str_skip(init_key, INIT_HASH_PREFIX.len)), &item.ref))
        return;
    const struct model_ref parent = {MODEL_COLLECTION, item.ref.ns, .name = item.ref.collection};
    buf_init(&collection, STORE_KEY_MAX);
    const bool has_moved = buf_add(&collection, INIT_HASH_PREFIX) &&
                           model_key(&collection, &parent) &&
                           !init_missing_contains(&a->file, buf_str(&collection)) &&
                           !is_in_own_set(a, str_skip(buf_str(&collection), INIT_HASH_PREFIX.len));
    buf_finish(&collection);
    if (has_moved) /* the site stays too: see on_unlisted() */
        return;
    struct model_resource *r = model_decode_stored(MODEL_DOCUMENT, store_value_json(value), &e);
    site_credentials_label(&item.ref, r, label);
    model_destroy(r);
    if (a->only_records && !a->is_current) {
        model_problems_add(&a->drift.found, "", "%s is not in the file", label);
        return;
    }
    model_problems_add_note(&a->writer.notes, MODEL_CAUSE_DELETED,
                            "%s, which the file no longer has", label);
    delete_entry_hash(a, init_key);
    init_missing_add(&a->file, init_key); /* so that it is not deleted twice, or said to remain */
    vec_push(&a->items, item);
    a->pruned++;
}

static bool on_member(void *user, struct str key)
{
    struct init_attempt *a = user;
    struct buf init_key;
    struct change_item item = {.command = CHANGE_DELETE, .path = ""};
    if (str_eq(key, STR("namespace\0\0default"))) /* exists independently of the file */
        return true;
    if (change_writer_is_owned(a->read, key)) /* a top-level entry: see on_unlisted() */
        return true;
    buf_init(&init_key, STORE_KEY_MAX);
    if (init_hash_key(&init_key, key) && !init_missing_contains(&a->file, buf_str(&init_key)) &&
        model_key_parse(init_attempt_copy(a, key), &item.ref)) {
        delete_entry_hash(a, buf_str(&init_key));
        vec_push(&a->items, item);
        init_files_drop(&a->writer, key);
        a->deletes++;
        note_deletion(a, &item.ref);
    }
    buf_finish(&init_key);
    return true;
}

void init_prune(struct init_attempt *a, size_t entries)
{
    const struct init_sites sites = {.config = a->config,
                                     .file = &a->file,
                                     .writer = &a->writer,
                                     .spares_other_files = init_attempt_respects_others(a),
                                     .guards = a->is_audit ? &a->drift.found : &a->writer.leftovers,
                                     .report = a->is_current ? NULL : &a->drift.found};
    if (init_attempt_has_top_level(a->config)) {
        init_sites_find_routes(&sites);
        init_sites_each_credential(&sites, on_unlisted_credential, a);
    }
    a->writer.spares_owned =
        !init_attempt_has_top_level(a->config) || (a->only_records && !a->is_current);
    a->writer.prunes_initial =
        !a->only_records && a->set.len == 0 && json_is_object(a->config->init_resources);
    if (!a->writer.spares_owned || a->writer.prunes_initial)
        change_writer_prune(&a->writer, on_unlisted, a);
    if (a->only_records)
        return;
    init_files_prune(&a->writer, a->watched);
    if (a->set.len == 0 || a->keeps_members)
        return;
    if (entries > 0) {
        change_set_each(a->read, a->set, on_member, a);
    } else if (change_set_revision(a->read, a->set) != 0) {
        log_warn("state",
                 "proxy.init_resources is empty: the resources of the set %.*s remain until "
                 "deleted through the admin API",
                 STR_ARG(a->set));
    }
}
