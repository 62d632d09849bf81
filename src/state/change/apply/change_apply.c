/* The plan is built from a store snapshot, and each item requires the revision seen there. If the
 * state has changed, the plan is rebuilt; a request with an expected plan hash then fails. Planning
 * a whole state or large lists is slow, so its first attempt runs on a pool thread. */
#include "state/change/apply/change_apply.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "config/model/operations/hidden_fields.h"
#include "config/model/roles.h"
#include "core/base/hash.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "state/change/apply/change_acme.h"
#include "state/change/apply/change_authz.h"
#include "state/change/apply/change_deletions.h"
#include "state/change/apply/change_members.h"
#include "state/change/apply/change_omitted.h"
#include "state/change/apply/change_reapply.h"
#include "state/change/apply/change_restored.h"
#include "state/change/apply/change_rollback.h"
#include "state/change/apply/change_storage.h"
#include "state/change/apply/change_usage.h"
#include "state/change/apply/change_writer.h"
#include "state/change/change_log.h"
#include "state/change/change_memory.h"
#include "state/change/change_reader.h"
#include "state/change/validate/change_set.h"
#include "state/store/store.h"

enum { ATTEMPTS_MAX = 20, WRITER_ID_SIZE = 17 };

struct apply {
    struct change_sink *sink;
    struct store *store;
    struct change_apply_request request; /* with owned strings */
    struct model_problems problems;
    struct err rejection; /* ends the request; usually an authorization failure */
    struct change_target_lists lists;
    json_t *plan;       /* without "changes" until the end */
    struct buf changes; /* their text */
    bool planned;
    uint64_t set_revision;
    struct change_differences differences;
    struct change_members members; /* all extra operations of a restore or rollback */
    json_t *storage;               /* plan entries for module storage */
    uint64_t revision;             /* of the planned state */
    uint64_t last_change;          /* likewise */
    struct change_writer writer;
    char writer_id[WRITER_ID_SIZE];
    size_t unrecorded; /* in a dry run: the records that the apply would write */
    unsigned attempts;
    change_apply_fn done;
    void *user;
};

static struct str copy(struct str s)
{
    return (struct str){mem_dup(s.p, s.len), s.len};
}

static void add_changes(struct apply *a)
{
    json_t *changes = change_diff_parse_changes(buf_str(&a->changes));
    const json_int_t updates = json_get_int(a->plan, "update");
    (void)json_array_extend(changes, a->storage);
    json_put_int(a->plan, "update", updates + (json_int_t)json_array_size(a->storage));
    json_put(a->plan, "changes", changes);
}

static void copy_problems(struct model_problems *to, const struct model_problems *from)
{
    for (size_t i = 0; i < from->n; i++)
        model_problems_add_as(to, from->v[i].code, from->v[i].path, "%s", from->v[i].text);
}

static void end(struct apply *a, const struct err *error, const struct model_problems *warnings)
{
    struct model_problems all_warnings = {0};
    const bool shown = error == NULL || error->code == ERR_OK || error->code == ERR_CHANGED;
    change_target_lists_finish(&a->lists);
    if (shown && a->plan != NULL)
        add_changes(a);
    buf_finish(&a->changes);
    if (shown && a->request.plan.len == 0) /* otherwise the plan's response had the warning */
        change_omitted_warn(a->plan, &all_warnings);
    if (shown)
        copy_problems(&all_warnings, &a->writer.notes);
    if (warnings != NULL)
        copy_problems(&all_warnings, warnings);
    const struct change_apply_result result = {
        .error = error != NULL ? *error : (struct err){0},
        .problems = &a->problems,
        .warnings = &all_warnings,
        .plan = shown ? a->plan : NULL,
    };
    a->done(a->user, &result);
    model_problems_finish(&all_warnings);
    model_problems_finish(&a->problems);
    change_members_finish(&a->members);
    change_writer_finish(&a->writer);
    json_decref(a->writer.kept);
    json_decref(a->storage);
    json_decref(a->plan);
    json_decref(a->request.lists);
    json_decref(a->request.roles);
    str_free(a->request.ns);
    str_free(a->request.source);
    str_free(a->request.default_ns);
    str_free(a->request.set);
    str_free(a->request.writer);
    str_free(a->request.plan);
    str_free(a->request.author);
    free(a);
}

static void check_prune(struct apply *a, const struct change_target *t)
{
    const struct change_apply_request *r = &a->request;
    if (r->is_restore && !r->allow_empty && t->n == 0 && a->problems.n == 0) {
        model_problems_add(&a->problems, "",
                           "there are no resources, so everything would be deleted; set allowEmpty "
                           "to allow that, or pass --allow-empty");
    }
    if (r->prune && r->set.len > 0 && !r->allow_empty && t->n == 0 && a->problems.n == 0) {
        model_problems_add(&a->problems, "",
                           "there are no resources, so the whole set %.*s would be deleted; set "
                           "allowEmpty to allow that, or pass --allow-empty",
                           STR_ARG(r->set));
    }
}

static void attempt(struct apply *a);

/* Returns true if the failure may be due to a change since the plan was built. */
static bool is_out_of_date(const struct apply *a, const struct change_result *result)
{
    struct store_read *read = NULL;
    struct err e = {0};
    if (result->error.code == ERR_CHANGED)
        return true;
    if (result->error.code != ERR_INVALID || store_read_begin(a->store, &read, &e) != ERR_OK)
        return false;
    const bool moved = store_revision(read) != a->revision;
    return store_read_end(read, NULL) == ERR_OK && moved;
}

static void on_changed(void *user, const struct change_result *result)
{
    struct apply *a = user;
    if (++a->attempts < ATTEMPTS_MAX &&
        (is_out_of_date(a, result) || change_writer_keep_rejected(&a->writer, result))) {
        attempt(a);
        return;
    }
    copy_problems(&a->problems, &result->problems);
    if (result->error.code == ERR_OK && !a->request.dry_run) {
        json_put_int(a->plan, "revision", (json_int_t)result->revision);
        for (size_t i = 0; i < a->writer.notes.n; i++)
            log_warn("change", "%s", a->writer.notes.v[i].text);
    }
    if (result->error.code == ERR_OK && a->request.lists == NULL)
        (void)json_object_set_new(a->plan, "hasGuardGap", json_boolean(result->has_guard_gap));
    if (result->error.code == ERR_OK && json_array_size(result->gaps) > 0)
        json_put_shared(a->plan, "gaps", result->gaps);
    end(a, &result->error, &result->warnings);
}

static void submit(struct apply *a, struct change_differences *d, uint64_t set_revision)
{
    struct change_item *items = mem_calloc(d->n + 1, sizeof(*items));
    for (size_t i = 0; i < d->n; i++) {
        struct change_diff *one = &d->v[i];
        items[i] = one->item;
        one->item.resource = NULL;
        const bool parsed =
            items[i].command == CHANGE_PUT ||
            model_key_parse_all((struct str){one->key, one->key_len}, &items[i].ref);
        assert(parsed);
    }
    const struct change_request request = {
        .items = items,
        .item_count = d->n,
        .author = a->request.author,
        .source = a->request.source,
        .roles = a->request.roles,
        .set = a->request.set,
        .set_revision = set_revision != 0 ? set_revision : CHANGE_ABSENT,
        .adopt = a->request.adopt,
        .dry_run = a->request.dry_run,
        .is_restore = a->request.is_restore,
        .is_rollback = a->request.lists == NULL,
        .last_change = a->last_change,
        .meta_ops = a->members.n > 0 ? a->members.v : a->writer.ops.v,
        .meta_op_count = a->members.n > 0 ? a->members.n : a->writer.ops.n,
    };
    change_submit(a->sink, &request, on_changed, a);
    free(items);
}

static const char *on_unlisted(void *user, struct str key, struct model_resource *replacement,
                               const char *path)
{
    change_diff_add(user, key, replacement, path);
    return NULL;
}

/* Compares the lists of a writer with the store. Empty lists prune nothing, unless allowed. */
static void compare_written(struct apply *a, struct change_differences *d, struct change_target *t)
{
    struct change_writer *w = &a->writer;
    change_writer_finish(w);
    w->read = d->read;
    for (size_t i = 0; i < t->n; i++) {
        const struct change_writer_entry entry = {.key = change_target_key(t->v[i]),
                                                  .resource = &t->v[i]->resource,
                                                  .stated = t->v[i]->stated,
                                                  .path = t->v[i]->path,
                                                  .is_owned = true};
        change_writer_merge(w, &entry, &a->problems);
    }
    change_diff_compare(d, t);
    if (a->request.prune && (t->n > 0 || a->request.allow_empty))
        change_writer_prune(w, on_unlisted, d);
}

/* Compares the lists of a set, or those without a set and a writer, with the store. */
static void compare_applied(struct apply *a, struct change_differences *d, struct change_target *t)
{
    const struct change_reapply reapply = {&a->request, &a->writer, &a->problems};
    change_writer_finish(&a->writer);
    a->writer = change_reapply_writer(&a->request);
    a->writer.read = d->read;
    d->kept = json_array();
    d->reapply = &reapply;
    change_diff_compare(d, t);
    if (a->request.prune)
        change_diff_prune(d, t);
    d->reapply = NULL;
    a->unrecorded = a->request.dry_run ? a->writer.ops.n : 0;
    if (a->request.dry_run)
        change_writer_finish(&a->writer);
}

/* Compares the lists with the store. */
static void compare_lists(struct apply *a, struct change_differences *d,
                          struct change_authz *access)
{
    struct change_target t;
    const struct str ns = a->request.default_ns;
    change_target_init(&t, d->read, &a->lists, ns.len > 0 ? ns.p : NULL, change_authz_listed,
                       access, &a->problems);
    if (a->rejection.code == ERR_OK)
        check_prune(a, &t);
    const bool is_valid = a->problems.n == 0 && a->rejection.code == ERR_OK;
    json_t *complete = is_valid ? change_deletions_complete(&t) : NULL;
    d->is_exact = a->request.exact;
    if (is_valid && a->request.writer.len > 0) {
        compare_written(a, d, &t);
    } else if (is_valid) {
        compare_applied(a, d, &t);
    }
    if (is_valid)
        change_deletions_add(d, &t, complete, access, &a->problems);
    change_target_finish(&t);
}

/* Compares the lists, as the whole state, with the store. */
static void compare_whole(struct apply *a, struct change_differences *d)
{
    struct change_target t;
    change_members_finish(&a->members);
    json_decref(a->storage);
    a->storage = NULL;
    d->is_whole = true;
    change_target_init_whole(&t, d->read, &a->lists, &a->problems);
    check_prune(a, &t);
    if (a->problems.n == 0)
        change_members_init(&a->members, d->read, json_object_get(a->request.lists, "members"), &t,
                            &a->problems);
    if (a->problems.n == 0)
        a->storage = change_storage_restore(
            &a->members, d->read, json_object_get(a->request.lists, "storage"), &t, &a->problems);
    if (a->problems.n == 0)
        change_usage_restore(&a->members, d->read, json_object_get(a->request.lists, "usage"),
                             a->storage, &a->problems);
    if (a->problems.n == 0)
        change_acme_restore(&a->members, d->read, json_object_get(a->request.lists, "acme"),
                            a->storage, &a->problems);
    if (a->problems.n == 0) {
        change_diff_compare(d, &t);
        change_diff_prune_whole(d, &t);
        change_restored_add(&a->members, d, json_object_get(a->request.lists, "fileRecords"),
                            &a->problems);
    }
    change_target_finish(&t);
}

static void compare_history(struct apply *a, struct change_differences *d)
{
    struct change_owners owners = {.differences = d,
                                   .secrets = a->request.secrets,
                                   .roles = a->request.roles,
                                   .ops = &a->members,
                                   .notes = &a->writer.notes};
    change_members_finish(&a->members);
    change_writer_finish(&a->writer);
    if (a->request.undo != 0)
        change_rollback_undo(&owners, a->request.undo, &a->problems);
    else
        change_rollback_to(&owners, a->request.to, a->request.ns, &a->problems);
}

/* Compares, authorizes and describes. Returns false on problems or a rejection. */
static bool make_plan(struct apply *a, struct change_differences *d)
{
    struct change_authz access = {
        .request = &a->request, .read = d->read, .rejection = &a->rejection};
    if (a->request.is_restore)
        compare_whole(a, d);
    else if (a->request.lists != NULL)
        compare_lists(a, d, &access);
    else if (!change_authz_rollback(&access))
        return false;
    else
        compare_history(a, d);
    if (a->problems.n > 0 || a->rejection.code != ERR_OK || !change_authz_differences(&access, d))
        return false;
    json_decref(a->plan);
    a->revision = store_revision(d->read);
    a->last_change = change_log_last(d->read);
    buf_finish(&a->changes);
    a->plan = change_diff_describe(d, a->revision, &a->changes);
    if (d->n == 0 && a->unrecorded > 0)
        json_put_int(a->plan, "unrecorded", (json_int_t)a->unrecorded);
    return true;
}

static bool is_as_planned(const struct apply *a)
{
    const struct str plan = json_text_member(a->plan, "plan");
    return a->request.plan.len == 0 || str_eq(a->request.plan, plan);
}

/* Builds the plan from a new snapshot. Modifies only a, so it can run on a pool thread. */
static void build_plan(void *user)
{
    struct apply *a = user;
    struct change_differences *d = &a->differences;
    *d = (struct change_differences){.set = a->request.set};
    a->planned = false;
    if (roles_everywhere(a->request.roles) != ROLES_ADMIN)
        d->memory_max = CHANGE_MEMORY_MAX;
    if (store_read_begin(a->store, &d->read, &a->rejection) != ERR_OK)
        return;
    a->planned = make_plan(a, d) && !change_diff_is_too_large(d);
    if (a->rejection.code == ERR_OK && change_diff_is_too_large(d)) {
        (void)err_set(&a->rejection, ERR_TOO_LARGE,
                      "the stored resources that this request touches take more than %d bytes of "
                      "memory: split it, or ask a global admin",
                      CHANGE_MEMORY_MAX);
    }
    a->set_revision = change_set_revision(d->read, a->request.set);
    if (store_read_end(d->read, &a->rejection) != ERR_OK)
        a->planned = false;
}

static void on_planned(void *user, bool is_closed)
{
    struct apply *a = user;
    struct change_differences *d = &a->differences;
    struct err e = {0};
    if (is_closed)
        (void)err_set(&a->rejection, ERR_CANCELED, "the server is stopping");
    const bool planned = a->planned && !is_closed;
    const bool expected = planned && is_as_planned(a);
    const bool differs = d->n > 0 || a->members.n > 0 || a->writer.ops.n > 0;
    if (expected && differs)
        submit(a, d, a->set_revision);
    change_diff_finish(d);
    *d = (struct change_differences){.read = NULL};
    if (a->rejection.code != ERR_OK) {
        e = a->rejection;
        model_problems_finish(&a->problems); /* a rejection hides the problems */
    } else if (!planned) {
        (void)err_set(&e, ERR_INVALID, "%s", a->problems.v[0].text);
    } else if (!expected) {
        (void)err_set(&e, ERR_CHANGED, "the plan has changed: review it again");
    }
    if (!expected || !differs)
        end(a, &e, NULL);
}

/* A restore is retried synchronously, so that it queues before any further change. */
static void attempt(struct apply *a)
{
    if ((a->request.is_restore || a->request.is_large) && a->attempts == 0) {
        change_reader_run(change_get_reader(a->sink), build_plan, on_planned, a);
        return;
    }
    build_plan(a);
    on_planned(a, false);
}

/* All clients share one slot, which bounds the records. Each account has its own writers. */
static void init_writer(struct apply *a)
{
    (void)snprintf(a->writer_id, sizeof(a->writer_id), "%016" PRIx64,
                   hash_bytes(str_hash(a->request.author), a->request.writer));
    a->writer = (struct change_writer){
        .slot = STR("api"), .id = str_of(a->writer_id), .kept = json_object()};
}

void change_apply(struct change_sink *sink, struct store *store,
                  const struct change_apply_request *request, change_apply_fn done, void *user)
{
    struct apply *a = mem_alloc(sizeof(*a));
    *a = (struct apply){
        .sink = sink, .store = store, .request = *request, .done = done, .user = user};
    a->request.lists = json_incref(request->lists);
    change_target_lists_init(&a->lists, a->request.lists);
    if (change_readable_format(sink) >= HIDDEN_FIELDS_FORMAT) /* UNTIL 0.4: the condition */
        hidden_values_init(&a->lists.hidden, json_object_get(request->lists, HIDDEN_VALUES_KEY));
    a->request.roles = json_incref(request->roles);
    a->request.ns = copy(request->ns);
    a->request.source = copy(request->source);
    a->request.default_ns = copy(request->default_ns);
    a->request.set = copy(request->set);
    a->request.plan = copy(request->plan);
    a->request.author = copy(request->author);
    a->request.writer = copy(request->writer);
    if (request->writer.len > 0)
        init_writer(a);
    attempt(a);
}
