#include "state/commit/state_machine.h"

#include <assert.h>
#include <string.h>

#include "core/base/buf.h"
#include "state/commit/format_floor.h"
#include "state/commit/history.h"
#include "state/commit/owner_history.h"
#include "state/commit/state_machine_op.h"

enum {
    COMPACT_PER_CHANGE = 4, /* maximum number of old log entries that one change removes */
    ID_KEY_MAX = ENGINE_ID_MAX + 8,
};

/* Formats a key for a message, with '/' for the NUL separators. */
static void key_label(struct str key, char out[STORE_KEY_MAX + 1])
{
    size_t n = key.len < STORE_KEY_MAX ? key.len : STORE_KEY_MAX;
    for (size_t i = 0; i < n; i++)
        out[i] = key.p[i] == '\0' ? '/' : key.p[i];
    out[n] = '\0';
}

static struct str id_key(struct str id, char out[ID_KEY_MAX])
{
    memcpy(out, "id\0", 3);
    memcpy(out + 3, id.p, id.len);
    return (struct str){out, 3 + id.len};
}

static struct str rev_key(uint64_t revision, char out[4 + STORE_U64_SIZE])
{
    memcpy(out, "rev\0", 4);
    store_u64_key(revision, out + 4);
    return (struct str){out, 4 + STORE_U64_SIZE};
}

static bool guards_hold(struct store_write *w, const struct engine_guard *guards, size_t n,
                        struct engine_result *result)
{
    char label[STORE_KEY_MAX + 1];
    for (size_t i = 0; i < n; i++) {
        if (state_machine_op_guard_holds(w, &guards[i]))
            continue;
        key_label(guards[i].key, label);
        result->outcome = ENGINE_CONFLICT;
        (void)err_set(&result->error, ERR_CONFLICT, "%s was changed concurrently", label);
        return false;
    }
    return true;
}

/* Returns true if every key to delete exists. */
static bool deleted_keys_exist(struct store_write *w, const struct engine_op *ops, size_t n,
                               struct engine_result *result)
{
    char label[STORE_KEY_MAX + 1];
    struct str value = {0};
    for (size_t i = 0; i < n; i++) {
        if (ops[i].type != ENGINE_DELETE || store_write_get(w, ops[i].table, ops[i].key, &value))
            continue;
        key_label(ops[i].key, label);
        result->outcome = ENGINE_REJECTED;
        (void)err_set(&result->error, ERR_NOT_FOUND, "%s: not found", label);
        return false;
    }
    return true;
}

/* Returns true if p and the stage that it commits may be written; otherwise sets the result. */
static bool admit(struct store_write *w, const struct engine_proposal *p,
                  struct state_machine_outcome *o)
{
    for (size_t i = 0; i < p->op_count; i++) {
        if (p->ops[i].type == ENGINE_COMMIT &&
            staged_read(w, p->ops[i].key, &o->staged, &o->result.error) != ERR_OK) {
            o->result.outcome = ENGINE_REJECTED;
            return false;
        }
    }
    const struct staged *s = &o->staged;
    return guards_hold(w, p->guards, p->guard_count, &o->result) &&
           guards_hold(w, s->guards, s->guard_count, &o->result) &&
           deleted_keys_exist(w, p->ops, p->op_count, &o->result) &&
           deleted_keys_exist(w, s->ops, s->op_count, &o->result);
}

static uint64_t hash_bytes(uint64_t hash, struct str s)
{
    for (size_t i = 0; i < s.len; i++)
        hash = (hash ^ (unsigned char)s.p[i]) * UINT64_C(1099511628211);
    return hash;
}

static uint64_t hash_number(uint64_t hash, uint64_t n)
{
    char number[STORE_U64_SIZE];
    store_u64_key(n, number);
    return hash_bytes(hash, (struct str){number, sizeof(number)});
}

static uint64_t hash_str(uint64_t hash, struct str s)
{
    return hash_bytes(hash_number(hash, s.len), s);
}

static uint64_t hash_change(uint64_t hash, uint64_t revision, const struct engine_proposal *p)
{
    hash = hash_number(hash, revision);
    hash = hash_number(hash, p->op_count);
    for (size_t i = 0; i < p->op_count; i++) {
        hash = hash_number(hash, (uint64_t)p->ops[i].type);
        hash = hash_number(hash, (uint64_t)p->ops[i].table);
        hash = hash_str(hash, p->ops[i].key);
        hash = hash_str(hash, p->ops[i].value);
    }
    return hash_str(hash, p->log);
}

/* Writes the change-log entry, with its revision added. */
static enum err_code write_log(struct state_machine *r, const struct engine_proposal *p,
                               struct err *e)
{
    char number[STORE_U64_SIZE];
    struct buf entry;
    if (p->log.len == 0)
        return ERR_OK;
    buf_init(&entry, p->log.len + 64);
    struct str body = str_slice(p->log, 0, p->log.len - 1); /* without the closing brace */
    bool empty = str_eq(str_trim(body), STR("{"));
    if (!buf_add(&entry, body) || !buf_addf(&entry, "%s\"revision\":%llu}", empty ? "" : ",",
                                            (unsigned long long)r->revision))
        assert(false);
    store_u64_key(r->revision, number);
    enum err_code code =
        store_put(r->w, STORE_LOG, (struct str){number, sizeof(number)}, buf_str(&entry), e);
    buf_finish(&entry);
    r->log_count++;
    return code;
}

/* Writes the mappings between the proposal's id and its revision. */
static enum err_code write_id(struct state_machine *r, const struct engine_proposal *p,
                              struct err *e)
{
    char id[ID_KEY_MAX];
    char rev[4 + STORE_U64_SIZE];
    enum err_code code = store_put_number(r->w, id_key(p->id, id), r->revision, e);
    return code != ERR_OK ? code : store_put(r->w, STORE_META, rev_key(r->revision, rev), p->id, e);
}

static enum err_code write_ops(struct state_machine *r, const struct engine_op *ops, size_t n,
                               struct history *h, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < n && code == ERR_OK; i++) {
        code = history_record(h, r->w, r->revision, &ops[i], e);
        if (code == ERR_OK && h->has_owners)
            code = owner_history_record(r->w, r->revision, &ops[i], &h->bytes, e);
        if (code == ERR_OK)
            code = state_machine_op_write(r, &ops[i], e);
    }
    return code;
}

enum err_code state_machine_execute(struct state_machine *r, const struct engine_proposal *p,
                                    struct state_machine_outcome *ret, struct err *e)
{
    char id[ID_KEY_MAX];
    *ret = (struct state_machine_outcome){.result.revision =
                                              store_write_get_number(r->w, id_key(p->id, id))};
    if (r->ids != 0 && ret->result.revision + r->ids <= r->revision)
        ret->result.revision = 0;
    if (ret->result.revision != 0 || !admit(r->w, p, ret))
        return ERR_OK; /* a duplicate that is already committed, or not admitted */
    staged_drop_guards(&ret->staged);
    struct history h = {.has_owners = p->log.len > 0};
    r->revision++;
    enum err_code code = write_ops(r, p->ops, p->op_count, &h, e);
    if (code == ERR_OK)
        code = write_ops(r, ret->staged.ops, ret->staged.op_count, &h, e);
    if (code == ERR_OK)
        code = history_end_change(&h, r->w, r->revision, e);
    history_finish(&h);
    if (code == ERR_OK)
        code = write_log(r, p, e);
    if (code == ERR_OK)
        code = write_id(r, p, e);
    r->hash = hash_change(r->hash, r->revision, p);
    r->changes++;
    ret->applied = true;
    ret->result.revision = r->revision;
    return code;
}

static enum err_code drop_log_entry(struct state_machine *r, uint64_t revision, struct err *e)
{
    char number[STORE_U64_SIZE];
    store_u64_key(revision, number);
    enum err_code code = store_delete(r->w, STORE_LOG, (struct str){number, sizeof(number)}, e);
    if (code == ERR_OK)
        r->log_count--;
    return code == ERR_NOT_FOUND ? ERR_OK : code;
}

static enum err_code drop_id(struct store_write *w, uint64_t revision, struct err *e)
{
    char rev[4 + STORE_U64_SIZE];
    char id[ID_KEY_MAX];
    struct str value = {0};
    struct str reverse_key = rev_key(revision, rev);
    if (!store_write_get(w, STORE_META, reverse_key, &value) || value.len > ENGINE_ID_MAX)
        return ERR_OK;
    enum err_code code = ERR_OK;
    /* a later change may have reused the id */
    if (store_write_get_number(w, id_key(value, id)) == revision)
        code = store_delete(w, STORE_META, id_key(value, id), e);
    if (code == ERR_OK || code == ERR_NOT_FOUND)
        code = store_delete(w, STORE_META, reverse_key, e);
    return code == ERR_NOT_FOUND ? ERR_OK : code;
}

/* Returns how large the log or the history may be, given its size when the transaction began. Any
 * team can grow them, so each gets only a part of the reserve of a nearly full store. They shrink
 * in steps, because deleting needs free pages too. */
static uint64_t size_limit(const struct store_usage *usage, uint64_t before)
{
    enum { RESERVE_PARTS = 8, STEP_BYTES = 256 * 1024 };
    const uint64_t part = store_reserve(usage) / RESERVE_PARTS;
    if (store_free_bytes(usage, 0) >= store_reserve(usage))
        return UINT64_MAX;
    return before > part + STEP_BYTES ? before - STEP_BYTES : part;
}

/* Drops log entries beyond log_bytes_max or keep->log, and ids beyond keep->ids changes. Each call
 * drops a bounded number, but more than were added. Not every revision has a log entry. */
static enum err_code compact_log(struct state_machine *r,
                                 const struct state_machine_retention *keep, uint64_t log_bytes_max,
                                 struct err *e)
{
    enum err_code code = ERR_OK;
    while (code == ERR_OK && log_bytes_max < UINT64_MAX && r->log_count > 1 &&
           r->log_first < r->revision && store_write_usage(r->w).tables[STORE_LOG] > log_bytes_max)
        code = drop_log_entry(r, r->log_first++, e);
    for (size_t budget = r->changes * COMPACT_PER_CHANGE;
         code == ERR_OK && budget > 0 && r->log_count > keep->log; budget--)
        code = drop_log_entry(r, r->log_first++, e);
    for (size_t budget = r->changes * COMPACT_PER_CHANGE;
         code == ERR_OK && budget > 0 && r->revision - r->id_first >= keep->ids; budget--)
        code = drop_id(r->w, r->id_first++, e);
    if (code == ERR_OK)
        code = store_put_number(r->w, STR("log_first"), r->log_first, e);
    if (code == ERR_OK)
        code = store_put_number(r->w, STR("log_count"), r->log_count, e);
    return code == ERR_OK ? store_put_number(r->w, STR("id_first"), r->id_first, e) : code;
}

struct max_format {
    uint64_t found;
    uint64_t upper_bound;
};

static bool update_max_format(void *user, struct str key, struct str value)
{
    struct max_format *g = user;
    (void)key;
    if (store_u64_of(value) > g->found)
        g->found = store_u64_of(value);
    return g->found < g->upper_bound;
}

enum err_code state_machine_write_format(struct state_machine *r, struct err *e)
{
    const enum err_code code = format_floor_record(r->w, e);
    if (code != ERR_OK)
        return code;
    if (r->format_may_fall) {
        struct max_format g = {.found = FORMAT_FLOOR, .upper_bound = r->format};
        store_write_each(r->w, STORE_META, STR("needs\0"), update_max_format, &g);
        r->format = g.found;
    }
    return r->format == store_write_get_number(r->w, STR("format"))
               ? ERR_OK
               : store_put_number(r->w, STR("format"), r->format, e);
}

enum err_code state_machine_end(struct state_machine *r, const struct state_machine_retention *keep,
                                const struct store_clock *clock, struct err *e)
{
    const struct store_usage usage = store_write_usage(r->w);
    uint64_t history_max = size_limit(&usage, r->history_bytes);
    if (history_max > keep->history_bytes)
        history_max = keep->history_bytes;
    enum err_code code = store_put_number(r->w, STR("revision"), r->revision, e);
    if (code == ERR_OK)
        code = store_put_number(r->w, STR("kept"), r->revision, e);
    if (code == ERR_OK)
        code = state_machine_write_format(r, e);
    if (code == ERR_OK)
        code = store_clock_record(r->w, clock, e);
    if (code == ERR_OK)
        code = store_put_number(r->w, STR("hash"), r->hash, e);
    if (code == ERR_OK)
        code = compact_log(r, keep, size_limit(&usage, r->log_bytes), e);
    if (code == ERR_OK)
        code = history_compact(r->w, r->log_first, history_max, e);
    return code;
}

void state_machine_begin(struct state_machine *r, struct store_write *w)
{
    struct str value = {0};
    uint64_t start = UINT64_C(14695981039346656037); /* FNV-1a offset basis */
    *r = (struct state_machine){.w = w,
                                .revision = store_write_get_number(w, STR("revision")),
                                .format = store_write_get_number(w, STR("format"))};
    if (r->format < FORMAT_FLOOR)
        r->format = FORMAT_FLOOR;
    r->hash = store_write_get(w, STORE_META, STR("hash"), &value) ? store_u64_of(value) : start;
    r->log_bytes = store_write_usage(w).tables[STORE_LOG];
    r->history_bytes = store_write_get_number(w, STR("history_bytes"));
    r->log_first = store_write_get_number(w, STR("log_first"));
    if (r->log_first == 0)
        r->log_first = r->revision + 1;
    /* Stores of earlier versions have no count: they logged every change. */
    r->log_count = store_write_get(w, STORE_META, STR("log_count"), &value)
                       ? store_u64_of(value)
                       : r->revision + 1 - r->log_first;
    r->id_first = store_write_get_number(w, STR("id_first"));
    if (r->id_first == 0)
        r->id_first = r->log_first;
}

uint64_t state_machine_find_id(struct store_read *read, struct str id)
{
    char key[ID_KEY_MAX];
    return store_get_number(read, id_key(id, key));
}
