#include "state/replication/snapshot.h"

#include <assert.h>
#include <stdlib.h>

#include "core/base/mem.h"
#include "core/codec/compressor.h"
#include "core/codec/content_coding.h"
#include "core/io/ipc.h"
#include "state/commit/format_floor.h"
#include "state/commit/store_damage.h"
#include "state/replication/log_applier.h"
#include "state/store/store_checksum.h"
#include "state/store/store_encryption.h"

enum {
    VERSION = 1,
    RECORD_MAX = 256 * 1024 * 1024,
    STEP = 64 * 1024, /* bytes decompressed at a time */
};

#define CLOCK_KEY    STR("clock")
#define POSITION_KEY STR("place")
#define LOG_NAME_KEY STR("place_in")

/* --- writing --- */

struct snapshot_writer {
    struct store_read *read;
    struct compressor *compressor;
    unsigned table;
    char *from; /* key at which to resume; NULL: the table's first */
    size_t from_len;
    struct buf record;
    struct buf out;
    uint64_t recovery; /* 0: a regular snapshot */
    bool ended;
};

static void compress(struct snapshot_writer *w, enum compressor_mode until)
{
    const bool ok = compressor_run(w->compressor, buf_str(&w->record), until, &w->out);
    assert(ok);
    buf_clear(&w->record);
}

static void write_head(struct snapshot_writer *w)
{
    struct str id = {0};
    if (!store_get(w->read, STORE_META, STR("cluster_id"), &id))
        id = STR("");
    const bool ok = ipc_write_u8(&w->record, VERSION) &&
                    ipc_write_u64(&w->record, store_format(w->read)) &&
                    ipc_write_bytes(&w->record, id);
    assert(ok);
    compress(w, COMPRESSOR_MORE);
}

enum err_code snapshot_writer_create(struct store *store, struct snapshot_writer **ret,
                                     struct shared_log_position *position, struct err *e)
{
    struct store_read *read = NULL;
    enum err_code code = store_read_begin(store, &read, e);
    if (code == ERR_OK) /* other nodes would take the damage for the truth */
        code = store_damage_check(read, e);
    if (code != ERR_OK) {
        store_read_close(read);
        return code;
    }
    struct snapshot_writer *w = mem_alloc(sizeof(*w));
    (void)store_read_set_decrypting(read, false);
    w->read = read;
    w->compressor = compressor_create(STR("gzip"), -1);
    buf_init(&w->record, RECORD_MAX);
    buf_init(&w->out, RECORD_MAX);
    if (!log_applier_position(read, position))
        *position = (struct shared_log_position){0};
    write_head(w);
    *ret = w;
    return ERR_OK;
}

void snapshot_writer_destroy(struct snapshot_writer *w)
{
    if (w == NULL)
        return;
    store_read_close(w->read);
    compressor_destroy(w->compressor);
    buf_finish(&w->record);
    buf_finish(&w->out);
    free(w->from);
    free(w);
}

static bool is_node_local(enum store_table table, struct str key)
{
    return table == STORE_META &&
           (str_eq(key, CLOCK_KEY) || str_eq(key, POSITION_KEY) || str_eq(key, LINEAGE_GOAL_KEY) ||
            str_starts(key, STORE_CHECKSUM_PREFIX));
}

static bool write_key(void *user, struct str key, struct str value)
{
    struct snapshot_writer *w = user;
    if (w->out.len >= SHARED_LOG_CHUNK_MAX) {
        w->from = mem_dup(key.p, key.len);
        w->from_len = key.len;
        return false;
    }
    if (is_node_local((enum store_table)w->table, key))
        return true;
    const bool ok = ipc_write_u8(&w->record, (uint8_t)(w->table + 1)) &&
                    ipc_write_bytes(&w->record, key) && ipc_write_bytes(&w->record, value);
    assert(ok);
    compress(w, COMPRESSOR_MORE);
    return true;
}

void snapshot_writer_set_recovery(struct snapshot_writer *w, uint64_t recovery)
{
    w->recovery = recovery;
}

/* These records override the store's. Its last batch is not in the log that the snapshot starts. */
static void write_recovery(struct snapshot_writer *w)
{
    char number[STORE_U64_SIZE];
    store_u64_key(w->recovery, number);
    const bool ok = ipc_write_u8(&w->record, STORE_META + 1) &&
                    ipc_write_bytes(&w->record, LINEAGE_RECOVERY_KEY) &&
                    ipc_write_bytes(&w->record, (struct str){number, sizeof(number)}) &&
                    ipc_write_u8(&w->record, STORE_META + 1) &&
                    ipc_write_bytes(&w->record, LOG_APPLIER_LAST_BATCH_KEY) &&
                    ipc_write_bytes(&w->record, STR(""));
    assert(ok);
}

/* Compresses keys until a chunk is full or the store ends. */
static void fill(struct snapshot_writer *w)
{
    while (w->table < STORE_TABLE_COUNT && w->out.len < SHARED_LOG_CHUNK_MAX) {
        char *from = w->from;
        w->from = NULL;
        store_each(w->read, (enum store_table)w->table, STR(""),
                   (struct str){from, from != NULL ? w->from_len : 0}, write_key, w);
        free(from);
        if (w->from == NULL)
            w->table++;
    }
    if (w->table == STORE_TABLE_COUNT && !w->ended && store_read_error(w->read, NULL) == ERR_OK) {
        if (w->recovery != 0)
            write_recovery(w);
        const bool ok = ipc_write_u8(&w->record, 0);
        assert(ok);
        compress(w, COMPRESSOR_END);
        w->ended = true;
    }
}

enum err_code snapshot_writer_error(const struct snapshot_writer *w, struct err *e)
{
    return store_read_error(w->read, e);
}

bool snapshot_writer_next(struct snapshot_writer *w, struct buf *out)
{
    fill(w);
    const struct str all = buf_str(&w->out);
    const size_t n = all.len < SHARED_LOG_CHUNK_MAX ? all.len : SHARED_LOG_CHUNK_MAX;
    buf_clear(out);
    if (n == 0)
        return false;
    const bool ok = buf_add(out, str_slice(all, 0, n));
    assert(ok);
    buf_consume(&w->out, n);
    return true;
}

/* --- loading --- */

struct loading {
    struct store_write *w;
    struct buf raw; /* decompressed but not yet parsed */
    bool head;      /* the header was read */
    bool ended;
};

/* Loads one record and consumes it from raw. Returns false if it is incomplete. */
static bool load_record(struct loading *l, enum err_code *code, struct err *e)
{
    struct ipc_reader in = {.rest = buf_str(&l->raw)};
    const size_t all = in.rest.len;
    const uint8_t tag = ipc_read_u8(&in);
    if (!l->head) {
        const uint64_t format = ipc_read_u64(&in);
        (void)ipc_read_bytes(&in);
        if (!in.bad && (tag > VERSION || format > STORE_FORMAT)) {
            *code = err_set(
                e, ERR_UNAVAILABLE,
                "other nodes run a newer version whose state this node cannot serve: upgrade it");
        }
        l->head = !in.bad;
    } else if (tag == 0) {
        l->ended = !in.bad;
    } else {
        const struct str key = ipc_read_bytes(&in);
        const struct str value = ipc_read_bytes(&in);
        if (!in.bad && tag > STORE_TABLE_COUNT)
            *code = err_set(e, ERR_INVALID, "the cluster snapshot has an unknown table");
        else if (!in.bad && !is_node_local((enum store_table)(tag - 1), key))
            *code = store_put(l->w, (enum store_table)(tag - 1), key, value, e);
    }
    if (in.bad)
        return false;
    buf_consume(&l->raw, all - in.rest.len);
    return true;
}

static enum err_code load_chunk(struct loading *l, struct content_coding *decoder, struct str in,
                                struct err *e)
{
    enum content_coding_result more = CONTENT_CODING_FULL;
    enum err_code code = ERR_OK;
    while (more == CONTENT_CODING_FULL && code == ERR_OK) {
        size_t made = 0;
        char *out = buf_reserve(&l->raw, STEP);
        if (out == NULL)
            return err_set(e, ERR_INVALID, "the cluster snapshot is corrupt");
        more = content_coding_run(decoder, &in, out, STEP, &made);
        buf_added(&l->raw, made);
        while (code == ERR_OK && !l->ended && l->raw.len > 0 && load_record(l, &code, e))
            ;
    }
    if (code == ERR_OK && more == CONTENT_CODING_BAD)
        return err_set(e, ERR_INVALID, "the cluster snapshot is corrupt");
    return code;
}

static enum err_code load_chunks(struct store_write *w, const struct buf *chunks, size_t n,
                                 struct err *e)
{
    struct loading l = {.w = w};
    struct content_coding *decoder = content_coding_create(STR("gzip"));
    enum err_code code = ERR_OK;
    buf_init(&l.raw, RECORD_MAX);
    for (size_t i = 0; i < n && code == ERR_OK; i++)
        code = load_chunk(&l, decoder, buf_str(&chunks[i]), e);
    if (code == ERR_OK && (!l.ended || !content_coding_is_complete(decoder)))
        code = err_set(e, ERR_INVALID, "the cluster snapshot is truncated");
    buf_finish(&l.raw);
    content_coding_destroy(decoder);
    return code;
}

static enum err_code clear(struct store_write *w, struct err *e)
{
    enum err_code code = ERR_OK;
    for (unsigned t = 0; t < STORE_TABLE_COUNT && code == ERR_OK; t++) {
        size_t removed = 0;
        code = store_delete_range(w, (enum store_table)t, STR(""), STR(""), &removed, e);
    }
    return code;
}

static enum err_code check_lineage(const struct lineage *own, struct store_write *w,
                                   const struct shared_log_position *position, struct err *e)
{
    const enum lineage_verdict verdict = lineage_compare(own, w, position);
    if (verdict == LINEAGE_CONTINUES)
        return ERR_OK;
    return err_set(e, verdict == LINEAGE_REPLACES ? ERR_CHANGED : ERR_CONFLICT,
                   "the cluster snapshot lacks changes that this node has");
}

enum err_code snapshot_load(struct store *store, const struct snapshot_input *in,
                            const struct lineage *own, struct err *e)
{
    struct store_write *w = NULL;
    struct str value = {0};
    enum err_code code = store_write_begin(store, &w, e);
    if (code != ERR_OK)
        return code;
    const bool has_clock = store_write_get(w, STORE_META, CLOCK_KEY, &value);
    char *clock = has_clock ? mem_dup(value.p, value.len) : NULL;
    const uint64_t log_name = store_write_get_number(w, LOG_NAME_KEY);
    code = clear(w, e);
    if (code == ERR_OK)
        code = load_chunks(w, in->chunks, in->n, e);
    if (code == ERR_OK)
        code = store_encryption_check(w, e);
    if (code == ERR_OK && own != NULL)
        code = check_lineage(own, w, &in->position, e);
    if (code == ERR_OK)
        code = format_floor_record(w, e);
    if (code == ERR_OK && has_clock)
        code = store_put(w, STORE_META, CLOCK_KEY, (struct str){clock, value.len}, e);
    if (code == ERR_OK) /* nodes that joined under different CAs name the log differently */
        code = store_put_number(w, LOG_NAME_KEY, log_name, e);
    if (code == ERR_OK)
        code = log_applier_put_position(w, &in->position, e);
    if (code == ERR_OK && in->goal > in->position.count)
        code = store_put_number(w, LINEAGE_GOAL_KEY, in->goal, e);
    free(clock);
    if (code == ERR_OK)
        return store_write_commit(w, e);
    store_write_abort(w);
    return code;
}
