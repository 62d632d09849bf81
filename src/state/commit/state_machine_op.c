#include "state/commit/state_machine_op.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/mem.h"
#include "state/commit/format_floor.h"
#include "state/commit/set_members.h"
#include "state/commit/writer_records.h"
#include "state/store/store_encryption.h"

/* Returns false if the key would be too long, which no range of the model is. */
static bool range_key(enum store_table table, struct str prefix, struct buf *out)
{
    buf_clear(out);
    return buf_add(out, STR("range\0")) &&
           buf_add(out, table == STORE_DOCUMENTS ? STR("d") : STR("r")) && buf_add(out, prefix);
}

bool state_machine_op_guard_holds(struct store_write *w, const struct engine_guard *g)
{
    struct str value = {0};
    if (g->type == ENGINE_GUARD_REVISION) {
        uint64_t now =
            store_write_get(w, g->table, g->key, &value) ? store_value_revision(value) : 0;
        return now == g->revision;
    }
    struct buf key;
    buf_init(&key, STORE_KEY_MAX);
    uint64_t now = range_key(g->table, g->key, &key) ? store_write_get_number(w, buf_str(&key)) : 0;
    buf_finish(&key);
    return now <= g->revision;
}

/* Records the revision for each range that contains the key: every prefix from the second separator
 * on. */
static enum err_code touch_ranges(struct state_machine *r, const struct engine_op *op,
                                  struct err *e)
{
    struct buf key;
    size_t parts = 0;
    enum err_code code = ERR_OK;
    if (op->table == STORE_META || op->table == STORE_ENTRIES)
        return ERR_OK;
    buf_init(&key, STORE_KEY_MAX);
    for (size_t i = 0; i < op->key.len && code == ERR_OK; i++) {
        if (op->key.p[i] != '\0' || ++parts < 2)
            continue;
        if (!range_key(op->table, str_slice(op->key, 0, i + 1), &key))
            code = err_set(e, ERR_INVALID, "a key of the change is too long");
        else
            code = store_put_number(r->w, buf_str(&key), r->revision, e);
    }
    buf_finish(&key);
    return code;
}

static enum err_code write_value(struct state_machine *r, const struct engine_op *op, struct err *e)
{
    if (op->table == STORE_META)
        return store_encryption_put(r->w, op->table, op->key, op->value, e);
    char *bytes = mem_alloc(STORE_U64_SIZE + op->value.len);
    store_u64_key(r->revision, bytes);
    if (op->value.len > 0)
        memcpy(bytes + STORE_U64_SIZE, op->value.p, op->value.len);
    enum err_code code = store_encryption_put(
        r->w, op->table, op->key, (struct str){bytes, STORE_U64_SIZE + op->value.len}, e);
    free(bytes);
    return code;
}

/* Records the store format that a written resource needs, or clears it for deleted resources. */
static enum err_code record_format(struct state_machine *r, const struct engine_op *op,
                                   struct err *e)
{
    const bool newer = op->type == ENGINE_PUT && op->format > FORMAT_FLOOR;
    if (op->table != STORE_RESOURCES)
        return ERR_OK;
    struct buf key;
    size_t removed = 0;
    enum err_code code = ERR_OK;
    buf_init(&key, STORE_KEY_MAX);
    const bool fits = buf_add(&key, STR("needs\0")) && buf_add(&key, op->key);
    /* Finding the new format reads what all resources need, so it must be rare. */
    if (fits && r->format > FORMAT_FLOOR && (!newer || op->format < r->format) &&
        (op->type == ENGINE_DELETE_PREFIX ||
         store_write_get_number(r->w, buf_str(&key)) >= r->format))
        r->format_may_fall = true;
    if (!fits)
        code = err_set(e, ERR_INVALID, "a key of the change is too long");
    else if (newer)
        code = store_put_number(r->w, buf_str(&key), op->format, e);
    else if (op->type == ENGINE_DELETE_PREFIX)
        code = store_delete_range(r->w, STORE_META, buf_str(&key), STR(""), &removed, e);
    else
        code = store_delete(r->w, STORE_META, buf_str(&key), e);
    buf_finish(&key);
    if (newer && op->format > r->format)
        r->format = op->format;
    return code == ERR_NOT_FOUND ? ERR_OK : code;
}

enum err_code state_machine_op_write(struct state_machine *r, const struct engine_op *op,
                                     struct err *e)
{
    size_t removed = 0;
    enum err_code code = ERR_OK;
    switch (op->type) {
    case ENGINE_PUT:
        code = write_value(r, op, e);
        break;
    case ENGINE_DELETE:
        code = store_delete(r->w, op->table, op->key, e);
        break;
    case ENGINE_DELETE_PREFIX:
    case ENGINE_COMMIT: /* delete the staged parts */
        code = store_delete_range(r->w, op->table, op->key, STR(""), &removed, e);
        break;
    }
    if (code == ERR_OK && op->table == STORE_RESOURCES && str_eq(op->key, STORE_ENCRYPTION_RECORD))
        code = store_encryption_rewrite(r->w, e);
    if (code == ERR_OK)
        code = set_members_remove(r->w, op, e);
    if (code == ERR_OK)
        code = writer_records_remove(r->w, op, e);
    if (code == ERR_OK)
        code = record_format(r, op, e);
    return code == ERR_OK ? touch_ranges(r, op, e) : code;
}
