#include "state/change/apply/change_rollback.h"

#include <inttypes.h>

#include "core/base/hmap.h"
#include "core/base/mem.h"
#include "core/codec/json/json.h"
#include "state/change/apply/change_credentials.h"
#include "state/change/apply/change_kept.h"
#include "state/change/apply/change_writer.h"
#include "state/change/change_entry.h"
#include "state/change/change_memory.h"
#include "state/commit/history.h"
#include "state/store/store.h"

struct visited {
    struct hmap_node node; /* by key, which follows */
    char key[];
};

struct rollback {
    struct change_differences *differences;
    struct change_owners *owners;
    struct model_problems *problems;
    uint64_t to; /* the revision to restore */
    struct str ns;
    bool only_latest; /* a resource that changed again after revision to + 1 is a problem */
    struct hmap visited;
    struct change_kept kept;
    bool has_credentials; /* the changes concern those of a site */
};

/* Returns true on the first visit of key. */
static bool mark_visited(struct rollback *b, struct str key)
{
    if (hmap_get(&b->visited, key) != NULL)
        return false;
    struct visited *m = mem_alloc(sizeof(*m) + key.len + 1);
    memcpy(m->key, key.p, key.len);
    hmap_add(&b->visited, &m->node, (struct str){m->key, key.len});
    return true;
}

static void free_visited(struct rollback *b)
{
    for (struct hmap_node *n = hmap_any(&b->visited); n != NULL; n = hmap_any(&b->visited)) {
        hmap_remove(&b->visited, n);
        free(container_of(n, struct visited, node));
    }
    hmap_finish(&b->visited);
}

/* Returns true for a secret whose value the server has read from its dataFile. */
static bool is_from_data_file(struct store_read *read, const struct model_ref *ref, struct str key)
{
    struct str value = {0};
    if (ref->kind != MODEL_SECRET || !change_writer_has_data_file(read, key) ||
        !store_get(read, STORE_RESOURCES, key, &value))
        return false;
    json_t *change = change_entry_head_at(read, store_value_revision(value));
    const bool is_config = str_eq(json_text_member(change, "source"), STR("config"));
    json_decref(change);
    return is_config;
}

static void restore_value(struct rollback *b, const struct model_ref *ref, struct str key,
                          const char *label)
{
    struct store_read *read = b->differences->read;
    struct str value = {0};
    struct err e = {.msg = "it is damaged"};
    if (!history_get(read, key, b->to, &value)) {
        change_diff_add(b->differences, key, NULL, "");
        return;
    }
    if (is_from_data_file(read, ref, key)) {
        model_problems_add(b->owners->notes, "", "%s keeps the value of its dataFile", label);
        return;
    }
    b->differences->memory += change_memory_of(value);
    struct model_resource *former =
        history_is_damaged(read, key, b->to)
            ? NULL
            : model_decode_stored(ref->kind, store_value_json(value), &e);
    if (former != NULL) {
        change_owners_restore(b->owners, key, change_kept_merge(&b->kept, key, former, label),
                              label);
    } else {
        model_problems_add(b->problems, label, "cannot read its earlier version: %s", e.msg);
    }
}

static bool restore(void *user, struct str key)
{
    struct rollback *b = user;
    struct model_ref ref = {0};
    char label[MODEL_LABEL_SIZE];
    if (!mark_visited(b, key) || !model_key_parse_all(key, &ref))
        return true;
    if (model_kind_is_account(ref.kind)) { /* revoked access must not come back */
        model_ref_label(&ref, label);
        if (b->only_latest)
            model_problems_add(b->problems, label, "users and tokens cannot be rolled back");
        return true;
    }
    const struct str ns = ref.kind == MODEL_NAMESPACE ? ref.name : ref.ns;
    if (b->ns.len > 0 && !str_eq(b->ns, ns))
        return true;
    model_ref_label(&ref, label);
    struct store_read *read = b->differences->read;
    if (b->only_latest && history_changed_after(read, key, b->to + 1)) {
        model_problems_add_as(b->problems, MODEL_PROBLEM_CHANGED_SINCE, label,
                              "was modified by a later change");
        return true;
    }
    restore_value(b, &ref, key, label);
    return !change_diff_is_too_large(b->differences);
}

/* An undo leaves a resource alone that it only moved, and that was modified later. */
static bool restore_moved(void *user, struct str key)
{
    const struct rollback *b = user;
    return (b->only_latest && history_changed_after(b->differences->read, key, b->to + 1)) ||
           restore(user, key);
}

static void restore_all(struct rollback *b)
{
    b->kept = (struct change_kept){
        .owners = b->owners, .problems = b->problems, .mode = b->owners->secrets};
    change_owners_begin(b->owners, b->to, b->only_latest);
    if (b->only_latest)
        history_each(b->differences->read, b->to + 1, restore, b);
    else
        history_each_after(b->differences->read, b->to, restore, b);
    change_owners_each_moved(b->owners, restore_moved, b);
    b->has_credentials = change_credentials_roll_back(
        b->owners, b->to + 1, b->only_latest ? b->to + 1 : UINT64_MAX, b->ns, b->problems);
    change_kept_end(&b->kept);
    change_owners_end(b->owners);
}

/* Returns true if the history covers all changes after revision. *first and *last are the range of
 * valid rollback targets. */
static bool is_in_history(const struct rollback *b, uint64_t revision, uint64_t *first,
                          uint64_t *last)
{
    struct store_read *read = b->differences->read;
    *first = history_first(read) - 1;
    *last = store_revision(read);
    return revision >= *first && revision <= *last;
}

void change_rollback_to(struct change_owners *o, uint64_t to, struct str ns,
                        struct model_problems *problems)
{
    struct rollback b = {
        .differences = o->differences, .owners = o, .problems = problems, .to = to, .ns = ns};
    uint64_t first = 0;
    uint64_t last = 0;
    hmap_init(&b.visited);
    if (is_in_history(&b, to, &first, &last))
        restore_all(&b);
    else {
        model_problems_add(problems, "to",
                           "must be %" PRIu64 " to %" PRIu64 ", the range of the history", first,
                           last);
    }
    free_visited(&b);
}

void change_rollback_undo(struct change_owners *o, uint64_t revision,
                          struct model_problems *problems)
{
    struct rollback b = {.differences = o->differences,
                         .owners = o,
                         .problems = problems,
                         .to = revision - 1,
                         .only_latest = true};
    uint64_t first = 0;
    uint64_t last = 0;
    hmap_init(&b.visited);
    const bool in_history = is_in_history(&b, revision - 1, &first, &last) && revision <= last;
    if (in_history)
        restore_all(&b);
    if (!in_history) {
        model_problems_add(problems, "",
                           "change %" PRIu64 " not found: the history covers %" PRIu64
                           " to %" PRIu64,
                           revision, first + 1, last);
    } else if (b.visited.count == 0 && !b.has_credentials) {
        model_problems_add(problems, "", "change %" PRIu64 " changed no resource", revision);
    }
    free_visited(&b);
}
