/* All operations and guards of a request go into one proposal if they fit. Otherwise they are
 * staged (state/commit/staged.h): one proposal per staged part, and a last one that commits them.
 *
 * The guards cover everything that validation read, and the revision of each part's own key, on
 * which the log's "before" and the timestamps depend. (The former never include keys that the
 * request writes: the view guards only what it reads from the store.)
 *
 * An unchanged part has no operation of its own, but its META writes are still made. The log entry
 * is as detailed as the space allows. */
#include "state/change/pipeline/change_plan.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/codec/json/json.h"
#include "state/change/kv/kv_value.h"
#include "state/change/validate/change_set.h"
#include "state/commit/staged.h"
#include "state/store/store_encryption.h"

enum { VALUE_MAX = STAGED_PART_MAX - 2 * STORE_KEY_MAX, SMALL_VALUE = 4096 };
/* A module with its compiled form. Its operation spans several staged parts. */
enum { MODULE_VALUE_MAX = 32 * 1024 * 1024 };

/* Owns the bytes of one part's operations. Each member may be empty. */
struct step {
    char *value;
    struct str storage_key; /* of a deleted namespace's module storage */
    struct str member_key;  /* of its set membership */
};

struct ops {
    VEC_OF(struct engine_op);
};
struct guards {
    VEC_OF(struct engine_guard);
};
struct parts {
    VEC_OF(struct buf);
};

struct change_plan {
    struct change_plan_input in;
    struct step *steps;    /* one per part; NULL once staged */
    uint32_t *value_sizes; /* one per part */
    struct buf set_key;
    struct buf set_value; /* value of each membership: the set's name as JSON */
    bool members_change;
    bool is_logged; /* false: only an idempotency record is written */
    bool is_empty;  /* there is nothing to write */
    struct ops ops; /* like guards, empty once staged */
    struct {
        VEC_OF(struct str);
    } ciphertexts; /* values of ops; owned */
    struct guards guards;
    struct parts parts; /* staged parts; none if one proposal suffices */
    char id[CHANGE_LOG_ID_SIZE];
    char *log;
    size_t log_len;

    /* The proposal returned last: */
    struct engine_proposal proposal;
    struct ops part_ops;
    char part_id[CHANGE_LOG_ID_SIZE + 32];
    char (*part_keys)[STAGED_KEY_MAX]; /* one per staged part, plus the stage's */
};

/* --- operations --- */

static int value_max(const struct change_part *part)
{
    return part->ref.kind == MODEL_MODULE ? MODULE_VALUE_MAX : VALUE_MAX;
}

static enum err_code too_large(const struct change_part *part, struct err *e)
{
    return err_set(e, ERR_TOO_LARGE, "%s is too large: %sit exceeds %d bytes", part->label.p,
                   part->ref.kind == MODEL_MODULE ? "with its compiled form " : "",
                   value_max(part));
}

/* Finishes b and returns its text without the spare capacity. */
static struct str take_exact(struct buf *b)
{
    const struct str text = {mem_dup(buf_str(b).p, b->len), b->len};
    buf_finish(b);
    return text;
}

static bool make_value(const struct change_part *part, struct step *s, struct str *ret)
{
    struct buf text;
    json_t *json = model_encode(part->resource, MODEL_TO_STORE);
    buf_init(&text, (size_t)value_max(part));
    bool fits = json_text_write(&text, json);
    json_decref(json);
    if (fits) {
        ret->len = text.len;
        s->value =
            text.len < SMALL_VALUE ? mem_dup(buf_str(&text).p, text.len) : buf_take(&text, NULL);
        ret->p = s->value;
    }
    buf_finish(&text);
    return fits;
}

static void add_op(struct change_plan *p, struct engine_op op)
{
    vec_push(&p->ops, op);
}

static bool add_own_op(struct change_plan *p, const struct change_part *part, struct step *s)
{
    struct engine_op op = {.table = part->table, .key = part->key};
    if (part->command == CHANGE_PUT) {
        op.type = ENGINE_PUT;
        op.format = change_part_format(part);
        if (!make_value(part, s, &op.value))
            return false;
        p->value_sizes[part - p->in.parts] = (uint32_t)op.value.len;
    } else {
        op.type = part->range ? ENGINE_DELETE_PREFIX : ENGINE_DELETE;
    }
    add_op(p, op);
    return true;
}

/* Deletes the module storage of a deleted namespace. */
static void add_storage_op(struct change_plan *p, const struct change_part *part, struct step *s)
{
    struct buf key;
    buf_init(&key, STORE_KEY_MAX);
    if (change_part_is(part, CHANGE_DELETE, MODEL_NAMESPACE) &&
        kv_value_key(&key, part->ref.name, STR(""))) {
        s->storage_key = take_exact(&key);
        add_op(p, (struct engine_op){
                      .type = ENGINE_DELETE_PREFIX, .table = STORE_ENTRIES, .key = s->storage_key});
    }
    buf_finish(&key);
}

/* Returns true if the request adds the part to the set. */
static bool is_joining(const struct change_plan *p, const struct change_part *part)
{
    return p->in.set.len > 0 && part->command == CHANGE_PUT &&
           (part->set == NULL || !str_eq(str_of(part->set), p->in.set));
}

static void add_member_op(struct change_plan *p, const struct change_part *part, struct step *s)
{
    struct buf key;
    buf_init(&key, STORE_KEY_MAX);
    const bool leaves = p->in.set.len > 0 && part->command == CHANGE_DELETE && !part->range;
    if (!leaves && !is_joining(p, part))
        return;
    const bool fits = change_set_member_key(&key, part->key);
    assert(fits);
    s->member_key = take_exact(&key);
    p->members_change = true;
    if (!leaves) { /* the commit engine removes the membership of a deleted resource */
        add_op(p, (struct engine_op){.type = ENGINE_PUT,
                                     .table = STORE_RESOURCES,
                                     .key = s->member_key,
                                     .value = buf_str(&p->set_value)});
    }
}

static enum err_code make_step(struct change_plan *p, size_t i, struct err *e)
{
    const struct change_part *part = &p->in.parts[i];
    struct step *s = &p->steps[i];
    if (!part->same && !add_own_op(p, part, s))
        return too_large(part, e);
    add_storage_op(p, part, s);
    add_member_op(p, part, s);
    return ERR_OK;
}

static void add_extra_ops(struct change_plan *p)
{
    for (size_t i = 0; i < p->in.meta_count; i++)
        vec_push(&p->ops, p->in.meta[i]);
    p->is_logged = p->ops.n > 0;
    if (p->in.record != NULL) {
        vec_push(&p->ops, ((struct engine_op){.type = ENGINE_PUT,
                                              .table = STORE_ENTRIES,
                                              .key = buf_str(&p->in.record->key),
                                              .value = buf_str(&p->in.record->value)}));
    }
    if (p->members_change) {
        vec_push(&p->ops, ((struct engine_op){.type = ENGINE_PUT,
                                              .table = STORE_RESOURCES,
                                              .key = buf_str(&p->set_key),
                                              .value = STR("{}")}));
    }
}

static enum err_code encrypt_secrets(struct change_plan *p, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < p->ops.n && code == ERR_OK; i++) {
        struct engine_op *op = &p->ops.v[i];
        struct str value = {0};
        code = store_encryption_prepare(p->in.store, op->table, op->key, op->value, &value, e);
        if (value.len > 0) {
            op->value = value;
            vec_push(&p->ciphertexts, value);
        }
    }
    return code;
}

/* --- guards --- */

static void guard(struct change_plan *p, enum store_table table, struct str key, uint64_t revision)
{
    const struct engine_guard g = {
        .type = ENGINE_GUARD_REVISION, .table = table, .key = key, .revision = revision};
    vec_push(&p->guards, g);
}

static void collect_guards(struct change_plan *p)
{
    for (size_t i = 0; i < p->in.guard_count; i++)
        vec_push(&p->guards, p->in.guards[i]);
    for (size_t i = 0; i < p->in.n; i++) {
        const struct change_part *e = &p->in.parts[i];
        const struct str member = p->steps[i].member_key;
        if (!e->range && !e->same)
            guard(p, e->table, e->key, e->revision);
        if (member.len > 0)
            guard(p, STORE_RESOURCES, member, e->set_revision);
    }
    if (p->members_change)
        guard(p, STORE_RESOURCES, buf_str(&p->set_key), p->in.set_revision);
    if (p->in.record != NULL)
        guard(p, STORE_ENTRIES, buf_str(&p->in.record->key), p->in.record->revision);
}

/* --- the log entry --- */

/* Writes the most detailed entry, between most and least, that fits into max_bytes. */
static bool write_log(struct change_plan *p, size_t max_bytes, enum change_log_detail most,
                      enum change_log_detail least)
{
    const struct change_log_head head = {
        .id = p->id,
        .time = p->in.time,
        .author = p->in.author,
        .source = p->in.source,
        .set = p->in.set,
        .is_restore = p->in.is_restore,
    };
    bool fits = false;
    struct buf text;
    buf_init(&text, max_bytes);
    if (p->in.is_brief)
        most = CHANGE_LOG_BRIEF;
    if (p->in.is_derived) {
        most = CHANGE_LOG_LEAST;
        least = CHANGE_LOG_LEAST;
    }
    for (int detail = (int)most; detail >= (int)least && !fits; detail--)
        fits = change_log_write(&text, &head, p->in.parts, p->in.n, (enum change_log_detail)detail);
    if (fits)
        p->log = buf_take(&text, &p->log_len);
    buf_finish(&text);
    return fits;
}

/* --- a single proposal, or staged parts --- */

static struct engine_proposal single_proposal(const struct change_plan *p)
{
    return (struct engine_proposal){
        .id = str_of(p->id),
        .ops = p->ops.v,
        .op_count = p->ops.n,
        .guards = p->guards.v,
        .guard_count = p->guards.n,
        .log = {p->log, p->log_len},
        .priority = p->in.priority,
    };
}

/* Returns true if everything fits into one proposal, with a log entry that names all changes. */
static bool try_single_proposal(struct change_plan *p)
{
    const struct engine_proposal proposal = single_proposal(p);
    const size_t bytes = engine_proposal_bytes(&proposal);
    return p->ops.n <= ENGINE_OPS_MAX && p->guards.n <= ENGINE_GUARDS_MAX &&
           bytes < ENGINE_BYTES_MAX &&
           (!p->is_logged ||
            write_log(p, ENGINE_BYTES_MAX - bytes, CHANGE_LOG_FULL, CHANGE_LOG_BRIEF));
}

/* Returns the current staged part, or a new one if next is true. */
static struct buf *part(struct change_plan *p, bool next)
{
    if (next || p->parts.n == 0) {
        struct buf b;
        buf_init(&b, STAGED_PART_MAX);
        vec_push(&p->parts, b);
    }
    return &p->parts.v[p->parts.n - 1];
}

/* Spreads an operation that is larger than a part over new parts. The commit joins all parts
 * before it reads them. */
static bool add_large_op(struct change_plan *p, const struct engine_op *op)
{
    struct buf record;
    buf_init(&record, op->value.len + 2 * (size_t)STORE_KEY_MAX);
    bool ok = staged_add_op(&record, op);
    for (struct str rest = buf_str(&record); ok && rest.len > 0;) {
        const size_t n = rest.len < STAGED_PART_MAX ? rest.len : STAGED_PART_MAX;
        ok = buf_add(part(p, true), str_slice(rest, 0, n));
        rest = str_skip(rest, n);
    }
    buf_finish(&record);
    return ok;
}

/* Frees the operations and guards. Staged parts have their own copies. */
static void drop_unstaged(struct change_plan *p)
{
    vec_finish(&p->ops);
    vec_finish(&p->guards);
    for (size_t i = 0; p->steps != NULL && i < p->in.n; i++) {
        free(p->steps[i].value);
        str_free(p->steps[i].storage_key);
        str_free(p->steps[i].member_key);
    }
    free(p->steps);
    p->steps = NULL;
}

static void make_parts(struct change_plan *p)
{
    size_t bytes = 0;
    bool ok = true;
    for (size_t i = 0; i < p->ops.n; i++) {
        const struct engine_op *op = &p->ops.v[i];
        if (op->value.len > VALUE_MAX)
            ok = ok && add_large_op(p, op);
        else
            ok = ok && (staged_add_op(part(p, false), op) || staged_add_op(part(p, true), op));
        bytes += op->value.len;
    }
    for (size_t i = 0; i < p->guards.n; i++) {
        const struct engine_guard *g = &p->guards.v[i];
        ok = ok && (staged_add_guard(part(p, false), g) || staged_add_guard(part(p, true), g));
    }
    drop_unstaged(p);
    const bool small = bytes < ENGINE_BYTES_MAX / 2;
    ok = ok && write_log(p, STAGED_PART_MAX, small ? CHANGE_LOG_FULL : CHANGE_LOG_BRIEF,
                         CHANGE_LOG_LEAST);
    assert(ok); /* every other value fits into a part */
    p->part_keys = mem_calloc(p->parts.n + 1, sizeof(p->part_keys[0]));
}

static void init_set_keys(struct change_plan *p)
{
    json_t *name = json_text_string(p->in.set);
    buf_init(&p->set_key, STORE_KEY_MAX);
    buf_init(&p->set_value, (size_t)STORE_KEY_MAX * 6);
    const bool fits =
        change_set_key(&p->set_key, p->in.set) && json_text_write(&p->set_value, name);
    assert(fits);
    json_decref(name);
}

enum err_code change_plan_create(const struct change_plan_input *input, struct change_plan **ret,
                                 struct err *e)
{
    struct change_plan *p = mem_alloc(sizeof(*p));
    enum err_code code = ERR_OK;
    p->in = *input;
    change_log_new_id(p->id);
    if (input->set.len > 0)
        init_set_keys(p);
    p->steps = mem_calloc(input->n > 0 ? input->n : 1, sizeof(p->steps[0]));
    p->value_sizes = mem_calloc(input->n + 1, sizeof(p->value_sizes[0]));
    for (size_t i = 0; i < input->n && code == ERR_OK; i++)
        code = make_step(p, i, e);
    if (code == ERR_OK) {
        add_extra_ops(p);
        code = encrypt_secrets(p, e);
    }
    if (code != ERR_OK) {
        change_plan_destroy(p);
        return code;
    }
    collect_guards(p);
    p->is_empty = p->ops.n == 0;
    if (!p->is_empty && !try_single_proposal(p))
        make_parts(p);
    *ret = p;
    return ERR_OK;
}

void change_plan_destroy(struct change_plan *p)
{
    if (p == NULL)
        return;
    drop_unstaged(p);
    for (size_t i = 0; i < p->parts.n; i++)
        buf_finish(&p->parts.v[i]);
    for (size_t i = 0; i < p->ciphertexts.n; i++)
        str_free(p->ciphertexts.v[i]);
    vec_finish(&p->ciphertexts);
    free(p->value_sizes);
    free(p->log);
    free(p->part_keys);
    buf_finish(&p->set_key);
    buf_finish(&p->set_value);
    vec_finish(&p->parts);
    vec_finish(&p->part_ops);
    free(p);
}

/* --- accessors --- */

const struct change_plan_input *change_plan_input_of(const struct change_plan *p)
{
    return &p->in;
}

size_t change_plan_value_size(const struct change_plan *p, size_t i)
{
    return p->value_sizes[i];
}

size_t change_plan_count(const struct change_plan *p)
{
    return p->is_empty ? 0 : p->parts.n + 1;
}

/* Builds a proposal that writes or deletes staged parts. It has its own id. */
static const struct engine_proposal *staging_proposal(struct change_plan *p, const char *suffix,
                                                      size_t i)
{
    (void)snprintf(p->part_id, sizeof(p->part_id), "%s%s%zu", p->id, suffix, i);
    p->proposal = (struct engine_proposal){.id = str_of(p->part_id),
                                           .ops = p->part_ops.v,
                                           .op_count = p->part_ops.n,
                                           .priority = p->in.priority};
    return &p->proposal;
}

const struct engine_proposal *change_plan_get(struct change_plan *p, size_t i)
{
    struct engine_op op = {.table = STORE_META};
    p->part_ops.n = 0;
    if (i > 0)
        buf_finish(&p->parts.v[i - 1]);
    if (i < p->parts.n) {
        op.type = ENGINE_PUT;
        op.key = staged_part_key(str_of(p->id), i, p->part_keys[i]);
        op.value = buf_str(&p->parts.v[i]);
        vec_push(&p->part_ops, op);
        return staging_proposal(p, "-", i);
    }
    p->proposal = single_proposal(p);
    if (p->parts.n > 0) {
        op.type = ENGINE_COMMIT;
        op.key = staged_key(str_of(p->id), p->part_keys[i]);
        vec_push(&p->part_ops, op);
        p->proposal.ops = p->part_ops.v;
        p->proposal.op_count = 1;
        p->proposal.guard_count = 0;
    }
    return &p->proposal;
}

const struct engine_proposal *change_plan_drop(struct change_plan *p, size_t n)
{
    assert(n <= p->parts.n);
    p->part_ops.n = 0;
    for (size_t i = 0; i < n && i < ENGINE_OPS_MAX; i++) {
        const struct engine_op op = {.type = ENGINE_DELETE,
                                     .table = STORE_META,
                                     .key = staged_part_key(str_of(p->id), i, p->part_keys[i])};
        vec_push(&p->part_ops, op);
    }
    if (n == 0)
        return NULL;
    (void)staging_proposal(p, "-drop", n);
    p->proposal.priority = STORE_DISK_DELETE;
    return &p->proposal;
}
