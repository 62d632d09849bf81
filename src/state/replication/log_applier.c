#include "state/replication/log_applier.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/vec.h"

enum {
    PAIR_SIZE = 2 * STORE_U64_SIZE,
    LAST_BATCH_SIZE = PAIR_SIZE + STORE_U64_SIZE + SHARED_LOG_SESSION_LEN,
    KEY_SIZE = 8 + SHARED_LOG_SESSION_LEN + STORE_U64_SIZE,
    JOINED_MAX = 256 * 1024 * 1024,
    SWEEP_EVERY = 4096, /* batches between two sweeps for expired sessions */
};

#define POSITION_KEY STR("place")
#define SESSION      STR("session\0")
#define PART         STR("part\0")

static struct str pair(uint64_t a, uint64_t b, char out[PAIR_SIZE])
{
    store_u64_key(a, out);
    store_u64_key(b, out + STORE_U64_SIZE);
    return (struct str){out, PAIR_SIZE};
}

static struct str key_of(struct str prefix, struct str session, char out[KEY_SIZE])
{
    assert(prefix.len <= 8 && session.len == SHARED_LOG_SESSION_LEN);
    memcpy(out, prefix.p, prefix.len);
    memcpy(out + prefix.len, session.p, session.len);
    return (struct str){out, prefix.len + session.len};
}

static struct str session_of(const struct log_applier_batch *r)
{
    return (struct str){r->session, SHARED_LOG_SESSION_LEN};
}

/* --- records --- */

struct log_applier_batch *log_applier_create(const struct shared_log_batch *b)
{
    struct log_applier_batch *r = mem_alloc(sizeof(*r));
    assert(b->session.len == SHARED_LOG_SESSION_LEN);
    r->position = b->position;
    memcpy(r->session, b->session.p, SHARED_LOG_SESSION_LEN);
    r->number = b->number;
    r->earliest_ms = b->earliest_ms;
    r->bytes = mem_dup(b->bytes.p, b->bytes.len);
    r->len = b->bytes.len;
    return r;
}

/* Discards the results of the last attempt, except for permanent rejections. */
static void discard_results(struct log_applier_batch *r)
{
    for (size_t i = 0; i < r->proposals.n && r->outcomes != NULL; i++)
        staged_finish(&r->outcomes[i].staged);
    free(r->outcomes);
    r->outcomes = NULL;
    batch_finish_proposals(&r->proposals);
    buf_finish(&r->joined);
}

void log_applier_destroy(struct log_applier_batch *r)
{
    discard_results(r);
    free(r->rejections);
    free(r->bytes);
    free(r);
}

/* --- parts --- */

static enum err_code put_part(struct store_write *w, const struct log_applier_batch *r,
                              struct str body, struct err *e)
{
    char key[KEY_SIZE];
    struct str k = key_of(PART, session_of(r), key);
    store_u64_key(r->number, key + k.len);
    k.len += STORE_U64_SIZE;
    return store_put(w, STORE_META, k, body, e);
}

static enum err_code drop_parts(struct store_write *w, struct str session, struct err *e)
{
    char key[KEY_SIZE];
    size_t removed = 0;
    return store_delete_range(w, STORE_META, key_of(PART, session, key), STR(""), &removed, e);
}

static bool join(void *user, struct str key, struct str value)
{
    (void)key;
    return buf_add(user, value);
}

/* Returns the stored fragments followed by body. */
static struct str join_parts(struct store_write *w, struct log_applier_batch *r, struct str body)
{
    char key[KEY_SIZE];
    buf_init(&r->joined, JOINED_MAX);
    store_write_each(w, STORE_META, key_of(PART, session_of(r), key), join, &r->joined);
    return buf_add(&r->joined, body) ? buf_str(&r->joined) : body;
}

/* --- sessions --- */

struct stale {
    struct {
        VEC_OF(char *);
    } sessions;
    uint64_t before;
};

static bool collect_stale(void *user, struct str key, struct str value)
{
    struct stale *s = user;
    const struct str session = str_skip(key, SESSION.len);
    if (value.len == PAIR_SIZE && session.len == SHARED_LOG_SESSION_LEN &&
        store_u64_of(str_skip(value, STORE_U64_SIZE)) < s->before)
        vec_push(&s->sessions, mem_dup(session.p, session.len));
    return true;
}

/* Deletes the sessions whose batches would all arrive too late. */
static enum err_code sweep(struct store_write *w, uint64_t count, struct err *e)
{
    enum err_code code = ERR_OK;
    struct stale s = {.before =
                          count > 2 * LOG_APPLIER_MAX_LAG ? count - 2 * LOG_APPLIER_MAX_LAG : 0};
    store_write_each(w, STORE_META, SESSION, collect_stale, &s);
    for (size_t i = 0; i < s.sessions.n; i++) {
        char key[KEY_SIZE];
        const struct str session = {s.sessions.v[i], SHARED_LOG_SESSION_LEN};
        if (code == ERR_OK)
            code = drop_parts(w, session, e);
        if (code == ERR_OK)
            code = store_delete(w, STORE_META, key_of(SESSION, session, key), e);
        free(s.sessions.v[i]);
    }
    vec_finish(&s.sessions);
    return code;
}

/* --- applying --- */

/* Returns true if the proposal itself causes the error, so that every node gets the same one. */
static bool is_rejection(enum err_code code)
{
    return code == ERR_INVALID || code == ERR_NOT_FOUND;
}

static void reject(struct log_applier_batch *r, size_t i, const struct err *e)
{
    if (r->rejections == NULL)
        r->rejections = mem_calloc(r->proposals.n, sizeof(r->rejections[0]));
    r->rejections[i] = *e;
}

static enum err_code execute(struct state_machine *machine, struct log_applier_batch *r,
                             struct str body, struct err *e)
{
    enum err_code code = ERR_OK;
    if (!batch_read_proposals(body, &r->proposals)) {
        r->state = LOG_APPLIER_MALFORMED;
        return ERR_OK;
    }
    r->state = LOG_APPLIER_DONE;
    r->outcomes = mem_calloc(r->proposals.n + 1, sizeof(r->outcomes[0]));
    for (size_t i = 0; i < r->proposals.n && code == ERR_OK; i++) {
        if (r->rejections != NULL && r->rejections[i].code != ERR_OK) {
            r->outcomes[i].result =
                (struct engine_result){.outcome = ENGINE_REJECTED, .error = r->rejections[i]};
        } else {
            code = state_machine_execute(machine, &r->proposals.v[i], &r->outcomes[i], e);
        }
        if (is_rejection(code))
            reject(r, i, e);
    }
    return code;
}

static enum err_code apply_batch(struct state_machine *machine, struct log_applier_batch *r,
                                 const struct batch *b, struct err *e)
{
    struct store_write *w = machine->w;
    enum err_code code = ERR_OK;
    if (b->kind == BATCH_FIRST || b->kind == BATCH_WHOLE)
        code = drop_parts(w, session_of(r), e); /* fragments that the sender abandoned */
    if (code != ERR_OK)
        return code;
    if (b->kind == BATCH_FIRST || b->kind == BATCH_MORE) {
        r->state = LOG_APPLIER_PART;
        return put_part(w, r, b->body, e);
    }
    const struct str body = b->kind == BATCH_LAST ? join_parts(w, r, b->body) : b->body;
    code = execute(machine, r, body, e);
    return code == ERR_OK && b->kind == BATCH_LAST ? drop_parts(w, session_of(r), e) : code;
}

static enum err_code apply_one(struct state_machine *machine, struct log_applier_batch *r,
                               struct err *e)
{
    char key[KEY_SIZE];
    char value[PAIR_SIZE];
    struct batch b = {0};
    const struct str session = key_of(SESSION, session_of(r), key);
    enum err_code code = batch_read((struct str){r->bytes, r->len}, &b, e);
    if (code == ERR_UNAVAILABLE)
        return code;
    if (code != ERR_OK) {
        r->state = LOG_APPLIER_MALFORMED;
    } else if (r->number <= store_write_get_number(machine->w, session)) {
        r->state = LOG_APPLIER_DUPLICATE;
        return ERR_OK;
    } else if (r->position.count > b.base + LOG_APPLIER_MAX_LAG) {
        r->state = LOG_APPLIER_TOO_LATE;
        return ERR_OK;
    } else {
        code = apply_batch(machine, r, &b, e);
        if (code != ERR_OK)
            return code;
    }
    code = store_put(machine->w, STORE_META, session, pair(r->number, r->position.count, value), e);
    return code == ERR_OK && r->position.count % SWEEP_EVERY == 0
               ? sweep(machine->w, r->position.count, e)
               : code;
}

enum err_code log_applier_put_position(struct store_write *w, const struct shared_log_position *p,
                                       struct err *e)
{
    char value[PAIR_SIZE];
    return store_put(w, STORE_META, POSITION_KEY, pair(p->count, p->mark, value), e);
}

/* A batch that came too late is not recorded in its session, so it identifies no history. */
static enum err_code put_last_batch(struct store_write *w, const struct log_applier_batch *r,
                                    struct err *e)
{
    char value[LAST_BATCH_SIZE];
    (void)pair(r->position.count, r->position.mark, value);
    store_u64_key(r->state == LOG_APPLIER_TOO_LATE ? 0 : r->number, value + PAIR_SIZE);
    memcpy(value + PAIR_SIZE + STORE_U64_SIZE, r->session, SHARED_LOG_SESSION_LEN);
    return store_put(w, STORE_META, LOG_APPLIER_LAST_BATCH_KEY, (struct str){value, sizeof(value)},
                     e);
}

static enum err_code apply(struct store *store, struct log_applier_batch *const *records, size_t n,
                           const struct state_machine_retention *keep,
                           const struct store_clock *clock, struct err *e)
{
    struct store_write *w = NULL;
    struct state_machine machine;
    enum err_code code = store_write_begin(store, &w, e);
    if (code != ERR_OK)
        return code;
    state_machine_begin(&machine, w);
    machine.ids = keep->ids;
    for (size_t i = 0; i < n && code == ERR_OK; i++) {
        discard_results(records[i]);
        code = apply_one(&machine, records[i], e);
    }
    if (code == ERR_OK && machine.changes > 0)
        code = state_machine_end(&machine, keep, clock, e);
    if (code == ERR_OK && machine.format > STORE_FORMAT) {
        code = err_set(
            e, ERR_UNAVAILABLE,
            "other nodes run a newer version whose resources this node cannot serve: upgrade it");
    }
    if (code == ERR_OK)
        code = log_applier_put_position(w, &records[n - 1]->position, e);
    if (code == ERR_OK)
        code = put_last_batch(w, records[n - 1], e);
    if (code == ERR_OK || store_write_error(w, NULL) != ERR_OK)
        return store_write_commit(w, e);
    store_write_abort(w);
    return code;
}

enum err_code log_applier_apply(struct store *store, struct log_applier_batch *const *records,
                                size_t n, const struct state_machine_retention *keep,
                                const struct store_clock *clock, struct err *e)
{
    enum err_code code = ERR_OK;
    bool reaped = false;
    do {
        code = apply(store, records, n, keep, clock, e);
        if (code != ERR_NO_SPACE || reaped)
            continue;
        /* A reader that was killed may be pinning old pages: reap it and retry once. */
        reaped = true;
        if (store_reap_readers(store) > 0)
            code = ERR_INVALID;
    } while (is_rejection(code)); /* retry without the proposal that was just rejected */
    return code;
}

/* --- log position --- */

bool log_applier_position(struct store_read *read, struct shared_log_position *ret)
{
    struct str value = {0};
    if (!store_get(read, STORE_META, POSITION_KEY, &value) || value.len != PAIR_SIZE)
        return false;
    *ret = (struct shared_log_position){.count = store_u64_of(value),
                                        .mark = store_u64_of(str_skip(value, STORE_U64_SIZE))};
    struct str last = {0}; /* stale if an older version has applied batches since */
    if (store_get(read, STORE_META, LOG_APPLIER_LAST_BATCH_KEY, &last) &&
        last.len == LAST_BATCH_SIZE && str_starts(last, value)) {
        ret->number = store_u64_of(str_skip(last, PAIR_SIZE));
        memcpy(ret->session, last.p + PAIR_SIZE + STORE_U64_SIZE, sizeof(ret->session));
    }
    return true;
}

uint64_t log_applier_written_session(struct store_write *w, struct str session)
{
    char key[KEY_SIZE];
    return store_write_get_number(w, key_of(SESSION, session, key));
}

uint64_t log_applier_session(struct store_read *read, struct str session)
{
    char key[KEY_SIZE];
    return store_get_number(read, key_of(SESSION, session, key));
}
