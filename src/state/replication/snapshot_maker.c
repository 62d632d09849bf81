#include "state/replication/snapshot_maker.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"
#include "state/replication/log_session.h"
#include "state/replication/snapshot.h"

enum {
    ATTEMPTS = 20,
    RETRY_MS = 250,        /* after a failed attempt */
    CHUNK_INTERVAL_MS = 2, /* between two chunks, so that batches are not delayed */
};

struct snapshot_maker {
    struct loop *loop;
    struct store *store;
    struct shared_log *log;
    struct snapshot_writer *writer;
    struct buf chunk;
    bool last; /* all chunks are written: the snapshot record is next */
    char id[SHARED_LOG_SESSION_LEN + 1];
    struct shared_log_snapshot snapshot;
    uint64_t recovery;
    uint64_t bytes;
    unsigned attempts;
    struct timeout timer;
    bool canceled;
    struct err error;
    snapshot_maker_fn done;
    void *user;
};

static void end(struct snapshot_maker *m)
{
    if (m->canceled)
        (void)err_set(&m->error, ERR_CANCELED, "the server is stopping");
    const snapshot_maker_fn done = m->done;
    void *user = m->user;
    const uint64_t bytes = m->bytes;
    const struct err e = m->error;
    timeout_finish(&m->timer);
    snapshot_writer_destroy(m->writer);
    buf_finish(&m->chunk);
    free(m);
    done(user, bytes, &e);
}

/* Runs on a pool thread. */
static void make_chunk(void *user)
{
    struct snapshot_maker *m = user;
    if (m->writer == NULL) {
        if (snapshot_writer_create(m->store, &m->writer, &m->snapshot.position, &m->error) !=
            ERR_OK)
            return;
        snapshot_writer_set_recovery(m->writer, m->recovery);
    }
    m->last = !snapshot_writer_next(m->writer, &m->chunk);
    (void)!snapshot_writer_error(m->writer, &m->error);
}

static void send(struct snapshot_maker *m);

static void on_sent(void *user, enum shared_log_outcome outcome, const struct err *e)
{
    struct snapshot_maker *m = user;
    m->attempts++;
    if (m->canceled || (outcome == SHARED_LOG_DONE && m->last)) {
        end(m);
    } else if (outcome == SHARED_LOG_DONE) {
        m->bytes += m->chunk.len;
        m->snapshot.chunks++;
        m->attempts = 0;
        timeout_set(&m->timer, CHUNK_INTERVAL_MS);
    } else if (m->attempts == ATTEMPTS || e->code == ERR_CONFLICT || e->code == ERR_TOO_LARGE) {
        m->error = *e;
        end(m);
    } else {
        timeout_set(&m->timer, RETRY_MS);
    }
}

static void send(struct snapshot_maker *m)
{
    if (m->last)
        shared_log_put_snapshot(m->log, &m->snapshot, on_sent, m);
    else
        shared_log_put_chunk(m->log, m->snapshot.id, m->snapshot.chunks, buf_str(&m->chunk),
                             on_sent, m);
}

static void on_chunk(void *user)
{
    struct snapshot_maker *m = user;
    if (m->canceled || m->error.code != ERR_OK)
        end(m);
    else
        send(m);
}

static void on_timer(struct timeout *t)
{
    struct snapshot_maker *m = container_of(t, struct snapshot_maker, timer);
    if (m->attempts > 0)
        send(m);
    else
        loop_work(m->loop, make_chunk, on_chunk, m);
}

struct snapshot_maker *snapshot_maker_start(struct loop *loop, struct store *store,
                                            struct shared_log *log, uint64_t recovery,
                                            snapshot_maker_fn done, void *user)
{
    struct snapshot_maker *m = mem_alloc(sizeof(*m));
    m->loop = loop;
    m->store = store;
    m->log = log;
    m->recovery = recovery;
    m->snapshot.replaces_log = recovery != 0;
    m->done = done;
    m->user = user;
    log_session_new(m->id);
    m->snapshot.id = (struct str){m->id, SHARED_LOG_SESSION_LEN};
    buf_init(&m->chunk, SHARED_LOG_CHUNK_MAX);
    timeout_init(&m->timer, loop, on_timer);
    loop_work(loop, make_chunk, on_chunk, m);
    return m;
}

void snapshot_maker_cancel(struct snapshot_maker *m)
{
    m->canceled = true;
}
