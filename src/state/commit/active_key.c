#include "state/commit/active_key.h"

#include <stdio.h>

#include "core/base/now.h"
#include "state/commit/format_floor.h"
#include "state/commit/state_machine_op.h"
#include "state/store/store_encryption.h"

enum { LOG_SIZE = 256 + ENGINE_ID_MAX };

static struct engine_op op_for(const struct keyring_id *id, bool is_wide,
                               char value[STORE_ENCRYPTION_RECORD_SIZE])
{
    struct engine_op op = {
        .type = ENGINE_DELETE, .table = STORE_RESOURCES, .key = STORE_ENCRYPTION_RECORD};
    if (id->text[0] != '\0') {
        op.type = ENGINE_PUT;
        op.value = store_encryption_record(id, is_wide, value);
        op.format = is_wide ? STORE_ENCRYPTION_WIDE_FORMAT : FORMAT_FLOOR;
    }
    return op;
}

bool active_key_is_changed_by(const struct engine_op *op)
{
    return op->table == STORE_RESOURCES && str_eq(op->key, STORE_ENCRYPTION_RECORD);
}

bool active_key_may_have_changed(const struct engine_applied *applied)
{
    return applied->reset ||
           (applied->key_count == 1 && str_eq(applied->keys[0].key, STORE_ENCRYPTION_RECORD));
}

void active_key_propose(struct engine *g, const struct keyring_id *id, bool is_wide,
                        uint64_t revision, const char *change_id, engine_done_fn done, void *user)
{
    char value[STORE_ENCRYPTION_RECORD_SIZE];
    char time[NOW_RFC3339_SIZE];
    char log[LOG_SIZE];
    const struct engine_op op = op_for(id, is_wide, value);
    const struct engine_guard guard = {
        .type = ENGINE_GUARD_REVISION, .table = op.table, .key = op.key, .revision = revision};
    now_rfc3339(now_wall_ms(), time);
    (void)snprintf(log, sizeof(log),
                   "{\"id\":\"%s\",\"time\":\"%s\",\"author\":\"\",\"source\":\"encryption\","
                   "\"command\":\"apply\",\"items\":[]}",
                   change_id, time);
    const struct engine_proposal p = {.id = str_of(change_id),
                                      .ops = &op,
                                      .op_count = 1,
                                      .guards = &guard,
                                      .guard_count = 1,
                                      .log = str_of(log)};
    engine_propose(g, &p, done, user);
}

enum err_code active_key_set(struct store *s, const struct keyring_id *id, bool is_wide,
                             struct err *e)
{
    char value[STORE_ENCRYPTION_RECORD_SIZE];
    struct store_write *w = NULL;
    struct state_machine machine;
    const struct engine_op op = op_for(id, is_wide, value);
    enum err_code code = store_write_begin(s, &w, e);
    if (code != ERR_OK)
        return code;
    state_machine_begin(&machine, w);
    code = state_machine_op_write(&machine, &op, e);
    if (code == ERR_OK)
        code = state_machine_write_format(&machine, e);
    if (code == ERR_OK)
        return store_write_commit(w, e);
    store_write_abort(w);
    return code;
}
