#include "state/change/kv/fencing_token.h"

#include <stdlib.h>

#include "core/base/now.h"
#include "core/codec/json/json_access.h"
#include "state/change/kv/system_entries.h"

/* A raise conflicts with the other locks in flight, so tokens may lag a little. */
enum { LAG_MAX_MS = 1000, TOKENS_PER_MS = 1000, OFFSET_FORMAT = 17 };

/* UNTIL 0.4: a node of 0.3.0 adds no offset, so its tokens would be lower. */
static bool do_all_nodes_add_offset(struct engine *engine)
{
    struct engine_status status = {0};
    engine_status_get(engine, &status);
    return status.oldest_format == 0 || status.oldest_format >= OFFSET_FORMAT;
}

void fencing_token_plan(struct fencing_token *f, struct store_read *read, struct engine *engine,
                        int64_t loaded_ms, int64_t asked_ms)
{
    fencing_token_finish(f);
    buf_init(&f->key, STORE_KEY_MAX);
    if (!system_entries_key(&f->key, SYSTEM_ENTRIES_FENCING, STR("")))
        abort();
    f->guard = (struct engine_guard){
        .type = ENGINE_GUARD_REVISION, .table = STORE_ENTRIES, .key = buf_str(&f->key)};
    json_t *entry = system_entries_get(read, SYSTEM_ENTRIES_FENCING, STR(""), &f->guard.revision);
    f->offset = json_get_int(entry, "offset");
    json_decref(entry);

    const int64_t now_ms = now_wall_ms();
    const int64_t revision = (int64_t)store_revision(read);
    const int64_t token_ms = (revision + f->offset) / TOKENS_PER_MS;
    const bool may_be_restored = token_ms < loaded_ms && loaded_ms <= now_ms;
    const bool lags = token_ms < asked_ms - LAG_MAX_MS;
    f->raises = (may_be_restored || lags) && token_ms < now_ms && do_all_nodes_add_offset(engine);
    if (!f->raises)
        return;
    f->offset = now_ms * TOKENS_PER_MS - revision;
    entry = json_pack("{s:I}", "offset", (json_int_t)f->offset);
    if (!system_entries_op(SYSTEM_ENTRIES_FENCING, STR(""), entry, &f->op))
        abort();
    json_decref(entry);
}

void fencing_token_finish(struct fencing_token *f)
{
    buf_finish(&f->key);
    str_free(f->op.key);
    str_free(f->op.value);
    *f = (struct fencing_token){0};
}
