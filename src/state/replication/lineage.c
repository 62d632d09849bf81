#include "state/replication/lineage.h"

#include "state/replication/log_applier.h"

enum err_code lineage_read(struct store *store, struct lineage *ret, struct err *e)
{
    struct store_read *read = NULL;
    struct str id = {0};
    const enum err_code code = store_read_begin(store, &read, e);
    if (code != ERR_OK)
        return code;
    *ret = (struct lineage){
        .goal = store_get_number(read, LINEAGE_GOAL_KEY),
        .recovery = store_get_number(read, LINEAGE_RECOVERY_KEY),
        .revision = store_revision(read),
        .hash = store_get_number(read, STR("hash")),
        .cluster = store_get(read, STORE_META, STR("cluster_id"), &id) ? str_hash(id) : 0};
    ret->has_position = log_applier_position(read, &ret->position);
    return store_read_end(read, e);
}

enum err_code lineage_check_loaded(struct store *store, struct err *e)
{
    struct lineage own;
    const enum err_code code = lineage_read(store, &own, e);
    if (code != ERR_OK || (own.has_position ? own.position.count >= own.goal : own.revision > 0))
        return code;
    return err_set(e, ERR_UNAVAILABLE,
                   "this node has not loaded the cluster's state: use another node");
}

static bool is_same_cluster(const struct lineage *own, struct store_write *w)
{
    struct str id = {0};
    return store_write_get(w, STORE_META, STR("cluster_id"), &id) && str_hash(id) == own->cluster;
}

/* A snapshot includes a batch if it has seen that batch's session get as far. */
static bool has_last_batch(const struct lineage *own, struct store_write *w)
{
    const struct str session = {own->position.session, SHARED_LOG_SESSION_LEN};
    return own->position.number > 0 &&
           log_applier_written_session(w, session) >= own->position.number;
}

/* The log position must do if the last batch is unknown, or so old that its session has expired. */
static bool follows(const struct lineage *own, struct store_write *w,
                    const struct shared_log_position *position)
{
    if (position->count < own->position.count || !is_same_cluster(own, w))
        return false;
    return has_last_batch(own, w) || own->position.number == 0 ||
           position->count - own->position.count > 2 * (uint64_t)LOG_APPLIER_MAX_LAG;
}

enum lineage_verdict lineage_compare(const struct lineage *own, struct store_write *w,
                                     const struct shared_log_position *position)
{
    const uint64_t recovery = store_write_get_number(w, LINEAGE_RECOVERY_KEY);
    if (own->has_position && recovery <= own->recovery) {
        return recovery == own->recovery && follows(own, w, position) ? LINEAGE_CONTINUES
                                                                      : LINEAGE_DIVERGES;
    }
    const bool is_equal = store_write_get_number(w, STR("revision")) == own->revision &&
                          store_write_get_number(w, STR("hash")) == own->hash;
    return own->revision == 0 || is_equal || has_last_batch(own, w) ? LINEAGE_CONTINUES
                                                                    : LINEAGE_REPLACES;
}
