#include "state/replication/stage_sweep.h"

#include "core/base/log.h"
#include "state/replication/log_session.h"

/* The parts of the first stage; the keys point into the store. */
struct parts {
    struct str stage;
    struct engine_op ops[ENGINE_OPS_MAX];
    size_t n;
};

static bool add_part(void *user, struct str key, struct str value)
{
    struct parts *p = user;
    (void)value;
    if (p->n == 0 && key.len > STORE_U64_SIZE)
        p->stage = str_slice(key, 0, key.len - STORE_U64_SIZE);
    if (!str_starts(key, p->stage))
        return false;
    p->ops[p->n++] = (struct engine_op){.type = ENGINE_DELETE, .table = STORE_META, .key = key};
    return p->n < ENGINE_OPS_MAX;
}

static void on_removed(void *user, const struct engine_result *result)
{
    (void)user;
    if (result->outcome == ENGINE_COMMITTED)
        log_info("cluster", "removed the staged parts of an abandoned change");
}

void stage_sweep_run(struct stage_sweep *s, struct store *store, struct engine *engine)
{
    struct store_read *read = NULL;
    struct parts parts = {0};
    char id[SHARED_LOG_SESSION_LEN + 1];
    if (store_read_begin(store, &read, NULL) != ERR_OK)
        return;
    store_each(read, STORE_META, STR("stage\0"), STR(""), add_part, &parts);
    const uint64_t before = s->seen;
    s->seen = str_hash(parts.stage);
    if (store_read_error(read, NULL) == ERR_OK && parts.n > 0 && s->seen == before) {
        log_session_new(id);
        const struct engine_proposal p = {.id = str_of(id), .ops = parts.ops, .op_count = parts.n};
        engine_propose(engine, &p, on_removed, NULL);
    }
    store_read_close(read);
}
