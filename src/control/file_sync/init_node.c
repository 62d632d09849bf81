#include "control/file_sync/init_node.h"

#include <stdlib.h>
#include <string.h>

#include "control/file_sync/init_folders.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/codec/json/json.h"
#include "process/closed_ports.h"
#include "state/change/kv/kv_value.h"
#include "state/change/kv/system_entries.h"

struct init_run {
    struct init_node node;
    struct init_hash file;
    init_resources_done done;
    void *user;
};

struct walk {
    init_node_fn fn;
    void *user;
};

static bool on_hash_entry(void *user, struct str name, struct str value)
{
    const struct walk *w = user;
    json_t *record = json_text_parse(kv_value_json(value), NULL);
    w->fn(w->user, name, record, store_value_revision(value));
    json_decref(record);
    return true;
}

void init_node_each(struct store_read *read, init_node_fn fn, void *user)
{
    system_entries_each(read, SYSTEM_ENTRIES_INIT_HASH, STR(""), on_hash_entry,
                        &(struct walk){fn, user});
}

struct rivals {
    const char *node;
    const struct init_hash *file;
    struct init_hash empty;
    bool found;
};

static void find_rival(void *user, struct str name, json_t *record, uint64_t revision)
{
    struct rivals *r = user;
    const struct str hash = json_text_member(record, "hash");
    (void)revision;
    r->found |= !str_eq(name, str_of(r->node)) && !init_hash_is(r->file, hash) &&
                !init_hash_is(&r->empty, hash);
}

bool init_node_has_rival(struct store_read *read, const struct config *config, const char *node,
                         const struct init_hash *file)
{
    struct rivals r = {node, file, init_hash_of_empty_file(config), false};
    init_node_each(read, find_rival, &r);
    return r.found;
}

/* Returns true if any node has recorded its file hash. */
static bool has_recorded_hashes(struct store_read *read)
{
    struct buf prefix;
    buf_init(&prefix, STORE_KEY_MAX);
    const bool found = system_entries_key(&prefix, SYSTEM_ENTRIES_INIT_HASH, STR("")) &&
                       store_count(read, STORE_ENTRIES, buf_str(&prefix)) > 0;
    buf_finish(&prefix);
    return found;
}

static void finish(struct init_run *s, const struct err *e)
{
    const struct init_run call = *s;
    free(s);
    call.done(call.user, e);
}

/* A failure is harmless: the next start compares the entries again. */
static void on_recorded(void *user, const struct engine_result *result)
{
    if (result->outcome != ENGINE_COMMITTED)
        log_warn("state", "cannot record that proxy.init_resources was applied: %s",
                 result->error.msg);
    finish(user, NULL);
}

static json_t *record_of(const struct init_run *s)
{
    const struct launch *l = s->node.launch;
    return json_pack("{s:s, s:o, s:o*}", "hash", s->file.text, "folders",
                     init_folders_record(s->node.config), "ports",
                     l != NULL ? closed_ports_list(l) : NULL);
}

static void write_record(struct init_run *s, engine_done_fn done)
{
    json_t *value = record_of(s);
    const struct system_entries_write w = {
        .kind = SYSTEM_ENTRIES_INIT_HASH, .name = str_of(s->node.node_id), .value = value};
    system_entries_write(s->node.engine, s->node.store, &w, done, s);
    json_decref(value);
}

static void on_applied(void *user, const struct err *e)
{
    struct init_run *s = user;
    if (e != NULL || *s->node.is_stopping)
        finish(s, e);
    else
        write_record(s, on_recorded);
}

static void on_only_recorded(void *user, const struct err *e)
{
    struct init_run *s = user;
    finish(s, s->node.nodes != NULL ? e : NULL);
}

static void run(struct init_run *s, bool only_records, init_resources_done done)
{
    const struct init_resources_request request = {.sink = s->node.sink,
                                                   .store = s->node.store,
                                                   .config = s->node.config,
                                                   .node = s->node.node_id,
                                                   .file_hash = &s->file,
                                                   .settled = s->node.settled,
                                                   .nodes = s->node.nodes,
                                                   .lack = s->node.lack,
                                                   .only_records = only_records};
    init_resources_run(&request, done, s);
}

void init_node_apply(const struct init_node *node, init_resources_done done, void *user)
{
    struct store_read *read = NULL;
    struct err e = {0};
    if (node->node_id == NULL) {
        const struct init_resources_request request = {.sink = node->sink,
                                                       .store = node->store,
                                                       .config = node->config,
                                                       .lack = node->lack,
                                                       .settled = node->settled};
        init_resources_run(&request, done, user);
        return;
    }
    if (store_read_begin(node->store, &read, &e) != ERR_OK) {
        done(user, &e);
        return;
    }
    json_t *last = system_entries_get(read, SYSTEM_ENTRIES_INIT_HASH, str_of(node->node_id), NULL);
    const bool joins = last == NULL && (!node->bootstraps || has_recorded_hashes(read));
    if (store_read_end(read, &e) != ERR_OK) {
        json_decref(last);
        done(user, &e);
        return;
    }
    struct init_run *s = mem_alloc(sizeof(*s));
    *s = (struct init_run){.node = *node, .done = done, .user = user};
    s->file = init_hash_of_file(node->config);
    const struct str hash = json_text_member(last, "hash");
    if (init_hash_is(&s->file, hash)) {
        json_t *record = record_of(s);
        if (!json_equal(record, last)) /* the start must not wait for a quorum */
            write_record(s, NULL);
        json_decref(record);
        run(s, true, on_only_recorded);
    } else if (joins && node->nodes == NULL) {
        if (json_object_size(node->config->init_resources) > 0) {
            log_info("state",
                     "%s is not applied: this node adopts the cluster's "
                     "state; later changes to it will be applied",
                     init_resources_name(node->config));
        }
        run(s, true, on_applied);
    } else {
        run(s, false, on_applied);
    }
    json_decref(last);
}
