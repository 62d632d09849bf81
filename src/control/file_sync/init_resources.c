#include "control/file_sync/init_resources.h"

#include <stdlib.h>
#include <string.h>

#include "config/model/operations/hidden_fields.h"
#include "control/file_sync/init_attempt.h"
#include "control/file_sync/init_drift.h"
#include "control/file_sync/init_entry.h"
#include "control/file_sync/init_files.h"
#include "control/file_sync/init_grants.h"
#include "control/file_sync/init_missing.h"
#include "control/file_sync/init_node.h"
#include "control/file_sync/init_prune.h"
#include "control/file_sync/init_redirects.h"
#include "control/file_sync/init_report.h"
#include "control/file_sync/init_sites.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/codec/json/json.h"
#include "state/change/apply/change_writer.h"
#include "state/commit/writer_records.h"

/* Entries are applied in this order, so that referenced resources come first. */
static const struct {
    const char *list;
    enum model_kind kind;
} LISTS[] = {
    {"namespaces", MODEL_NAMESPACE}, {"collections", MODEL_COLLECTION},
    {"services", MODEL_SERVICE},     {"modules", MODEL_MODULE},
    {"routes", MODEL_ROUTE},         {"domains", MODEL_DOMAIN},
    {"documents", MODEL_DOCUMENT},   {"secrets", MODEL_SECRET},
    {"listeners", MODEL_LISTENER},
};

/* META key that marks the first start as done. It cannot collide with a resource kind. */
#define DEFAULT_CREATED_KEY STR("init\0default-made")

const char *init_resources_name(const struct config *config)
{
    size_t entries = 0;
    for (size_t l = 0; l < ARRAY_LEN(LISTS); l++)
        entries += json_array_size(json_object_get(config->init_resources, LISTS[l].list));
    return init_attempt_has_top_level(config) || entries == 0 ? "the configuration file"
                                                              : "proxy.init_resources";
}

struct str init_resources_applied_hash(struct store_read *read, struct str key)
{
    struct buf name;
    struct str hash = {0};
    buf_init(&name, STORE_KEY_MAX);
    if (init_hash_key(&name, key))
        (void)!store_get(read, STORE_META, buf_str(&name), &hash);
    buf_finish(&name);
    return hash;
}

struct str init_resources_slot(const char *node, char out[INIT_RESOURCES_SLOT_SIZE])
{
    (void)snprintf(out, INIT_RESOURCES_SLOT_SIZE, "%s%s",
                   node != NULL ? WRITER_RECORDS_NODE : "file", node != NULL ? node : "");
    return str_of(out);
}

/* --- collecting the change --- */

static bool has_meta(const struct init_attempt *a, struct str key, struct str value)
{
    struct str stored = {0};
    (void)!store_get(a->read, STORE_META, key, &stored);
    return str_eq(stored, value);
}

/* Returns true if an entry creates the default namespace, or it already exists because it was
 * created while disabled. */
static bool has_default_namespace(const struct init_attempt *a)
{
    struct str stored = {0};
    for (size_t i = 0; i < a->items.n; i++) {
        const struct model_resource *r = a->items.v[i].resource;
        if (r->kind == MODEL_NAMESPACE && strcmp(r->namespace.name, "default") == 0)
            return true;
    }
    return store_get(a->read, STORE_RESOURCES, STR("namespace\0\0default"), &stored);
}

static void add_default_namespace(struct init_attempt *a)
{
    struct str made = {0};
    if (a->only_records || a->config->disable_default_namespace ||
        store_get(a->read, STORE_META, DEFAULT_CREATED_KEY, &made))
        return;
    if (has_default_namespace(a)) {
        init_attempt_put_meta(a, DEFAULT_CREATED_KEY, STR("1"));
        return;
    }
    json_t *text = json_pack("{s:s, s:[s]}", "name", "default", "tags", "default");
    struct model_problems none = {0};
    struct model_resource *r =
        model_decode(MODEL_NAMESPACE, text, MODEL_FROM_CONFIG, NULL, "", &none);
    json_decref(text);
    model_problems_finish(&none);
    if (r == NULL)
        return;
    struct change_item item = {.command = CHANGE_PUT, .resource = r, .path = "namespace default"};
    vec_push(&a->items, item);
    init_attempt_put_meta(a, DEFAULT_CREATED_KEY, STR("1"));
}

static void guard_redirects(struct init_attempt *a)
{
    struct buf key;
    struct buf hosts;
    struct str recorded = {0};
    buf_init(&key, STORE_KEY_MAX);
    buf_init(&hosts, SIZE_MAX / 4);
    if (init_redirects_record(a->config, a->writer.slot, &key, &hosts)) {
        (void)!store_get(a->read, STORE_META, buf_str(&key), &recorded);
        if (!init_attempt_has_top_level(a->config) && !a->only_records)
            init_redirects_check(a->config, &a->writer, recorded, &a->problems);
        else if (init_attempt_has_top_level(a->config) && !str_eq(recorded, buf_str(&hosts)))
            init_attempt_put_meta(a, buf_str(&key), str_of(buf_cstr(&hosts)));
    }
    buf_finish(&key);
    buf_finish(&hosts);
}

static void compare_with_last_file(struct init_attempt *a)
{
    if (a->file_hash == NULL || !init_attempt_has_top_level(a->config) ||
        has_meta(a, INIT_RESOURCES_LAST_FILE, str_of(a->file_hash->text)))
        return;
    if (a->only_records && !init_attempt_is_last_file(a))
        init_drift_find_unlisted(&a->drift, &a->file, a->read);
    else
        init_attempt_put_meta(a, INIT_RESOURCES_LAST_FILE, str_of(a->file_hash->text));
}

static bool is_current(const struct init_attempt *a)
{
    if (!init_attempt_respects_others(a))
        return true;
    const struct init_hash hash =
        a->file_hash != NULL ? *a->file_hash : init_hash_of_file(a->config);
    return (!a->only_records || init_attempt_is_last_file(a)) &&
           !init_node_has_rival(a->read, a->config, a->node, &hash);
}

static void collect(struct init_attempt *a)
{
    size_t entries = 0;
    const bool has_grants = a->node != NULL && init_attempt_has_top_level(a->config);
    a->writer.read = a->read;
    a->writer.slot = init_resources_slot(a->node, a->slot);
    a->is_current = !a->is_audit && is_current(a);
    a->files = init_files_index(a->config);
    a->watched = json_object();
    a->postpones_marks = a->config->hidden_values != NULL && a->sink != NULL &&
                         change_readable_format(a->sink) < HIDDEN_FIELDS_FORMAT; /* UNTIL 0.4 */
    hidden_values_init(&a->hidden, a->postpones_marks ? NULL : a->config->hidden_values);
    if (has_grants)
        init_grants_init(&a->grants, a->read, a->writer.slot);
    for (size_t l = 0; l < ARRAY_LEN(LISTS); l++) {
        const json_t *list = json_object_get(a->config->init_resources, LISTS[l].list);
        const json_t *first = json_object_get(a->config->top_level.first, LISTS[l].list);
        const size_t initial = first != NULL ? (size_t)json_integer_value(first) : SIZE_MAX;
        entries += json_array_size(list);
        for (size_t i = 0; i < json_array_size(list); i++) {
            char path[96];
            (void)snprintf(path, sizeof(path), "%s%s[%zu]",
                           i < initial ? "proxy.init_resources." : "", LISTS[l].list,
                           i < initial ? i : i - initial);
            init_entry_add(a, LISTS[l].kind, json_array_get(list, i), path, i >= initial,
                           init_sites_late_tag(a->config, LISTS[l].kind, i));
        }
        if (l == 0)
            add_default_namespace(a);
    }
    hidden_values_finish(&a->hidden);
    init_prune(a, entries);
    if (has_grants && !has_meta(a, buf_str(&a->grants.key), buf_str(&a->grants.value)))
        init_attempt_put_meta(a, buf_str(&a->grants.key), str_of(buf_cstr(&a->grants.value)));
    guard_redirects(a);
    compare_with_last_file(a);
}

/* --- submitting it --- */

static void finish(struct init_attempt *a, const struct err *e)
{
    init_resources_done done = a->done;
    void *user = a->user;
    if (e == NULL && a->last_settled != NULL) {
        init_settled_finish(a->last_settled);
        *a->last_settled = a->settled;
        a->settled = (struct init_settled){0};
    }
    init_attempt_destroy(a);
    done(user, e);
}

static void start(struct init_attempt *a);

/* Starts again from the current state. */
/* NOLINTNEXTLINE(misc-no-recursion): each attempt restores fewer entries */
static void retry(struct init_attempt *a, bool keeps_members)
{
    struct init_attempt *next = mem_alloc(sizeof(*next));
    *next = (struct init_attempt){.sink = a->sink,
                                  .store = a->store,
                                  .config = a->config,
                                  .set = a->set,
                                  .keeps_members = keeps_members,
                                  .only_records = a->only_records,
                                  .is_unchanged = a->is_unchanged,
                                  .lack = a->lack,
                                  .writer.nodes = a->writer.nodes,
                                  .check = a->check,
                                  .writer.removed = a->writer.removed,
                                  .node = a->node,
                                  .last_settled = a->last_settled,
                                  .file_hash = a->file_hash,
                                  .drift.rejected = json_incref(a->drift.rejected),
                                  .writer.kept = json_incref(a->writer.kept),
                                  .done = a->done,
                                  .user = a->user};
    init_attempt_destroy(a);
    start(next);
}

/* Resources that are now in use cannot be deleted, which must not prevent startup. */
static void keep_members(struct init_attempt *a, const struct change_result *result)
{
    log_warn("state", "cannot delete %zu resources that proxy.init_resources no longer has: %s",
             a->deletes, result->error.msg);
    retry(a, true);
}

/* Records alone are not worth a failed start: the next one writes them. */
static void on_recorded(void *user, const struct change_result *result)
{
    if (result->error.code != ERR_OK)
        log_warn("state", "cannot record what the file wrote: %s", result->error.msg);
    init_report_notes(user);
    finish(user, NULL);
}

/* Problems of expanded sites name the lines that the user wrote. */
static void fail(struct init_attempt *a, const struct change_result *result)
{
    struct err e = result->error;
    init_report_problems(a->config, &result->problems);
    init_report_summarize(a->config, &result->problems, &e);
    finish(a, &e);
}

static void on_changed(void *user, const struct change_result *result)
{
    struct init_attempt *a = user;
    if (result->error.reason == ERR_REASON_UPGRADE_REQUIRED && !a->only_records) {
        finish(a, &result->error);
        return;
    }
    if (result->error.code == ERR_CHANGED ||
        (result->error.code == ERR_NOT_FOUND && a->deletes + a->pruned > 0) ||
        init_drift_reject(&a->drift, &result->problems, NULL) ||
        change_writer_keep_rejected(&a->writer, result)) {
        retry(a, a->keeps_members);
        return;
    }
    if ((result->error.code == ERR_INVALID || result->error.code == ERR_CONFLICT) &&
        a->deletes > 0) {
        keep_members(a, result);
        return;
    }
    if (result->error.code == ERR_OK) {
        const size_t applied = a->items.n - a->deletes - a->pruned;
        a->settled.written = result->revision;
        for (size_t i = 0; a->check != NULL && i < result->warnings.n; i++)
            a->check->has_broken_module |=
                result->warnings.v[i].code == MODEL_PROBLEM_COMPILE_ERROR;
        init_report_notes(a);
        log_info("state", "applied %zu resource%s from the configuration", applied,
                 applied == 1 ? "" : "s");
        if (a->deletes > 0)
            log_info("state", "deleted resources that proxy.init_resources no longer has: %zu",
                     a->deletes);
        finish(a, NULL);
        return;
    }
    /* Changes by other writers must not prevent startup. */
    if (init_drift_reject(&a->drift, &result->problems, result->error.msg))
        retry(a, a->keeps_members);
    else
        fail(a, result);
}

static void submit(struct init_attempt *a)
{
    for (size_t i = 0; i < a->writer.ops.n; i++)
        vec_push(&a->ops, a->writer.ops.v[i]);
    struct change_request request = {
        .items = a->items.v,
        .item_count = a->items.n,
        .source = STR("config"),
        .meta_ops = a->ops.v,
        .meta_op_count = a->ops.n,
        .set = a->set,
        .declared_secrets = a->config->declared_secrets,
    };
    change_submit(a->sink, &request, a->items.n > 0 ? on_changed : on_recorded, a);
}

/* NOLINTNEXTLINE(misc-no-recursion): each attempt restores fewer entries */
static void start(struct init_attempt *a)
{
    struct err e = {0};
    if (store_read_begin(a->store, &a->read, &e) != ERR_OK) {
        finish(a, &e);
        return;
    }
    collect(a);
    a->file.name = init_resources_name(a->config);
    a->file.prunes_owned = init_attempt_has_top_level(a->config);
    if (a->problems.n == 0 && !a->only_records)
        init_missing_log(&a->file, a->read, a->keeps_members ? STR("") : a->set);
    const bool is_read = store_read_end(a->read, &e) == ERR_OK;
    /* The mark of the default namespace alone is not worth a revision. */
    const size_t records = a->writer.ops.n + (init_attempt_has_top_level(a->config) ? a->ops.n : 0);
    if (is_read && a->problems.n == 0 && a->items.n + records > 0) {
        submit(a);
        return;
    }
    for (size_t i = 0; i < a->items.n; i++)
        model_destroy(a->items.v[i].resource);
    if (!is_read) {
        finish(a, &e);
        return;
    }
    if (init_drift_reject(&a->drift, &a->problems, NULL)) {
        retry(a, a->keeps_members);
        return;
    }
    const bool rejected = a->problems.n > 0 && !a->only_records;
    if (rejected) {
        (void)err_set(&e, ERR_INVALID, "%s", a->problems.v[0].text);
        init_report_problems(a->config, &a->problems);
    } else {
        init_report_notes(a);
    }
    finish(a, rejected ? &e : NULL);
}

/* Each node has its own records, so that its file removes only what its previous file had. */
void init_resources_run(const struct init_resources_request *request, init_resources_done done,
                        void *user)
{
    struct init_attempt *a = mem_alloc(sizeof(*a));
    *a = (struct init_attempt){.sink = request->sink,
                               .store = request->store,
                               .config = request->config,
                               .set = str_of(request->config->proxy.init_set),
                               .only_records = request->only_records && request->nodes == NULL,
                               .is_unchanged = request->only_records,
                               .writer.nodes = request->nodes,
                               .check = request->check,
                               .writer.removed =
                                   request->check != NULL ? request->check->removed : NULL,
                               .is_pristine = request->is_pristine,
                               .lack = request->lack,
                               .node = request->node,
                               .last_settled = request->settled,
                               .file_hash = request->file_hash,
                               .drift.rejected = json_object(),
                               .writer.kept = json_object(),
                               .done = done,
                               .user = user};
    start(a);
}

void init_resources_audit(struct store *store, const struct config *config, const char *node)
{
    struct init_attempt *a = mem_alloc(sizeof(*a));
    *a = (struct init_attempt){
        .config = config, .node = node, .only_records = true, .is_audit = true};
    if (init_attempt_has_top_level(config) && store_read_begin(store, &a->read, NULL) == ERR_OK) {
        collect(a);
        if (store_read_end(a->read, NULL) == ERR_OK)
            init_drift_report_restored(&a->drift);
    }
    init_attempt_destroy(a);
}
