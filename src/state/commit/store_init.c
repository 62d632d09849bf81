#include "state/commit/store_init.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/container.h"
#include "core/base/log.h"
#include "state/commit/format_floor.h"
#include "state/commit/history.h"
#include "state/commit/set_members.h"
#include "state/store/store_checksum.h"
#include "state/store/store_encryption.h"

enum { CLUSTER_ID_SIZE = 33 };

static enum err_code make_cluster_id(struct store_write *w, struct err *e)
{
    unsigned char random[16];
    char text[CLUSTER_ID_SIZE];
    if (getentropy(random, sizeof(random)) != 0)
        abort();
    for (size_t i = 0; i < sizeof(random); i++)
        (void)snprintf(text + 2 * i, 3, "%02x", random[i]);
    return store_put(w, STORE_META, STR("cluster_id"), str_of(text), e);
}

static enum err_code drop(struct store_write *w, struct str prefix, bool *changed, struct err *e)
{
    size_t removed = 0;
    enum err_code code = store_delete_range(w, STORE_META, prefix, STR(""), &removed, e);
    *changed = *changed || removed > 0;
    return code;
}

/* Deletes the stages of a process that exited before committing, and the keys of
 * state/replication/log_applier.h. */
static enum err_code drop_cluster_state(struct store_write *w, bool *changed, struct err *e)
{
    const struct str prefixes[] = {STR("stage\0"), STR("place"), STR("session\0"), STR("part\0")};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < ARRAY_LEN(prefixes) && code == ERR_OK; i++)
        code = drop(w, prefixes[i], changed, e);
    return code;
}

/* Repairs the store after changes by a version that maintains neither sets nor history. */
static enum err_code repair(struct store_write *w, bool *changed, struct err *e)
{
    const uint64_t maintained = store_write_get_number(w, STR("kept"));
    const uint64_t revision = store_write_get_number(w, STR("revision"));
    if (maintained == revision)
        return ERR_OK;
    *changed = true;
    enum err_code code = set_members_repair(w, maintained, e);
    if (code == ERR_OK)
        code = history_clear(w, e);
    return code == ERR_OK ? store_put_number(w, STR("kept"), revision, e) : code;
}

static enum err_code set_log_id(struct store_write *w, uint64_t log, bool *changed, struct err *e)
{
    const uint64_t before = store_write_get_number(w, STR("place_in"));
    if (before == log)
        return ERR_OK;
    const enum err_code code = before != 0 ? drop_cluster_state(w, changed, e) : ERR_OK;
    *changed = true;
    return code == ERR_OK ? store_put_number(w, STR("place_in"), log, e) : code;
}

/* log is the hash of the cluster's name; 0 for a single node. */
static enum err_code prepare(struct store *store, bool reset_position, uint64_t log,
                             struct store_init_result *ret, struct err *e)
{
    struct store_write *w = NULL;
    struct str value = {0};
    bool changed = false;
    struct err why = {0};
    if (store_checksum_seal(store, &why) != ERR_OK)
        log_warn("store", "cannot add checksums, so damage can go unnoticed: %s", why.msg);
    enum err_code code = store_write_begin(store, &w, e);
    if (code != ERR_OK)
        return code;
    ret->revision = store_write_get_number(w, STR("revision"));
    code = store_clock_begin(w, &ret->clock, &changed, e);
    const bool is_new = !store_write_get(w, STORE_META, STR("cluster_id"), &value);
    if (code == ERR_OK && is_new) {
        code = make_cluster_id(w, e);
        changed = true;
    }
    /* A node gets the floor with the cluster's next change. If it cannot run beside the other nodes,
     * their release still opens its store. */
    if (code == ERR_OK && (is_new || log == 0) && !format_floor_is_recorded(w)) {
        code = format_floor_record(w, e);
        changed = true;
    }
    if (code == ERR_OK && reset_position)
        code = drop_cluster_state(w, &changed, e);
    if (code == ERR_OK)
        code = set_log_id(w, log, &changed, e);
    if (code == ERR_OK)
        code = repair(w, &changed, e);
    if (code == ERR_OK)
        code = store_encryption_complete(w, &changed, e);
    if (code == ERR_OK && changed)
        return store_write_commit(w, e);
    store_write_abort(w);
    return code;
}

enum err_code store_init_standalone(struct store *store, struct store_init_result *ret,
                                    struct err *e)
{
    return prepare(store, true, 0, ret, e);
}

enum err_code store_init_node(struct store *store, bool joins, struct str name,
                              struct store_init_result *ret, struct err *e)
{
    return prepare(store, joins, str_hash(name), ret, e);
}
