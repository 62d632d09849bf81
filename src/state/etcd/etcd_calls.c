#include "state/etcd/etcd_calls.h"

#include <stdlib.h>

#include "core/base/container.h"
#include "core/base/ilist.h"
#include "core/base/mem.h"
#include "state/etcd/etcd_client.h"
#include "state/etcd/etcd_keys.h"
#include "state/etcd/etcd_snapshot.h"

enum { TIMEOUT_MS = 1800, REQUEST_MAX = 2 * 1024 * 1024 };

struct etcd_calls {
    struct etcd_client *client;
    const struct etcd_keys *keys;
    struct ilist all;
};

/* Exactly one of the three callbacks is set. */
struct call {
    struct ilist_node node;
    struct etcd_calls *owner;
    struct etcd_request *request;
    shared_log_done_fn done;
    etcd_calls_snapshot_fn snapshot_done;
    etcd_calls_chunk_fn chunk_done;
    void *user;
    struct etcd_snapshot snapshot; /* the snapshot to make current */
    struct etcd_key batch;         /* key of the batch to append */
};

static struct call *begin(struct etcd_calls *c, void *user)
{
    struct call *call = mem_alloc(sizeof(*call));
    call->owner = c;
    call->user = user;
    ilist_push(&c->all, &call->node);
    return call;
}

/* Sends the request and frees message. */
static void send_request(struct call *call, enum etcd_method method, struct buf *message,
                         etcd_response_fn done)
{
    const struct etcd_request_spec q = {
        .method = method, .message = buf_str(message), .timeout_ms = TIMEOUT_MS};
    call->request = etcd_client_send(call->owner->client, &q, done, call);
    buf_finish(message);
}

static void finish(struct call *call, enum shared_log_outcome outcome, const struct err *e)
{
    ilist_remove(&call->node);
    if (call->done != NULL)
        call->done(call->user, outcome, e);
    else if (call->snapshot_done != NULL)
        call->snapshot_done(call->user, NULL, e);
    else
        call->chunk_done(call->user, (struct str){0}, e);
    free(call);
}

/* Completes a write. Success includes a write by an earlier attempt of the same call. */
static void on_written(void *user, const struct etcd_response *a)
{
    struct call *call = user;
    call->request = NULL;
    finish(call,
           a->error.code == ERR_OK ? SHARED_LOG_DONE
           : a->maybe_executed     ? SHARED_LOG_UNKNOWN
                                   : SHARED_LOG_REJECTED,
           &a->error);
}

static void get(struct call *call, struct str key, etcd_response_fn done)
{
    struct buf message;
    buf_init(&message, REQUEST_MAX);
    etcd_message_range(&message, &(struct etcd_range){.key = key});
    send_request(call, ETCD_RANGE, &message, done);
}

static void on_batch_checked(void *user, const struct etcd_response *a)
{
    struct call *call = user;
    struct etcd_range_response range;
    struct err e = a->error;
    call->request = NULL;
    if (e.code != ERR_OK || !etcd_message_read_range(a->message, &range)) {
        finish(call, SHARED_LOG_UNKNOWN, &e);
    } else if (range.count > 0) {
        finish(call, SHARED_LOG_DONE, &e);
    } else {
        (void)err_set(&e, ERR_NO_SPACE, "etcd is full, so nothing was changed");
        finish(call, SHARED_LOG_REJECTED, &e);
    }
}

/* etcd applies the write that exceeds its quota but reports it as rejected, so check whether the
 * key exists. */
static void on_appended(void *user, const struct etcd_response *a)
{
    struct call *call = user;
    if (a->error.code == ERR_NO_SPACE && !a->maybe_executed)
        get(call, str_of(call->batch.text), on_batch_checked);
    else
        on_written(call, a);
}

/* The compare keeps a retried batch at the position where other nodes saw it. */
void etcd_calls_append(struct etcd_calls *c, const struct shared_log_batch *b, uint64_t total,
                       shared_log_done_fn done, void *user)
{
    struct call *call = begin(c, user);
    struct etcd_key head;
    struct buf message;
    char digits[STR_DIGITS_MAX];
    buf_init(&message, REQUEST_MAX);
    const struct str batch = etcd_keys_batch(c->keys, &call->batch, b->session, b->number);
    const struct str head_key = etcd_keys_format(c->keys, &head, "head");
    etcd_message_if_created(&message, batch, 0);
    if (b->position.count > 0)
        etcd_message_if_version_above(&message, head_key, b->position.count - 1);
    etcd_message_then_put(&message, batch, b->bytes, 0);
    etcd_message_then_put(&message, head_key, str_from_u64(total, digits), 0);
    call->done = done;
    send_request(call, ETCD_TXN, &message, on_appended);
}

static struct str chunk_key(const struct etcd_calls *c, struct etcd_key *to, struct str id,
                            uint64_t n)
{
    return etcd_keys_format(c->keys, to, "pieces/%.*s/%08llx", STR_ARG(id), (unsigned long long)n);
}

void etcd_calls_put_chunk(struct etcd_calls *c, struct str id, uint64_t n, struct str bytes,
                          shared_log_done_fn done, void *user)
{
    struct call *call = begin(c, user);
    struct etcd_key key;
    struct buf message;
    buf_init(&message, REQUEST_MAX);
    etcd_message_then_put(&message, chunk_key(c, &key, id, n), bytes, 0);
    call->done = done;
    send_request(call, ETCD_TXN, &message, on_written);
}

/* --- making a snapshot current: check first, then compare and swap --- */

static void on_replaced(void *user, const struct etcd_response *a)
{
    struct call *call = user;
    struct etcd_txn_response txn;
    struct err e = {0};
    call->request = NULL;
    if (a->error.code != ERR_OK) {
        finish(call, a->maybe_executed ? SHARED_LOG_UNKNOWN : SHARED_LOG_REJECTED, &a->error);
    } else if (!etcd_message_read_txn(a->message, &txn) || !txn.succeeded) {
        /* Another snapshot was written concurrently, or an earlier attempt wrote this one. */
        (void)err_set(&e, ERR_UNAVAILABLE, "another snapshot has become current");
        finish(call, SHARED_LOG_UNKNOWN, &e);
    } else {
        finish(call, SHARED_LOG_DONE, &e);
    }
}

/* Advances the head without a batch, and gives the snapshot that position. */
static void skip_position(struct call *call, const struct etcd_pair *head, struct buf *message)
{
    struct etcd_key key;
    char digits[STR_DIGITS_MAX];
    const struct str name = etcd_keys_format(call->owner->keys, &key, "head");
    call->snapshot.position = (struct shared_log_position){.count = head->version + 1};
    etcd_message_if_modified(message, name, head->modified);
    etcd_message_then_put(message, name, str_from_u64(call->snapshot.total, digits), 0);
}

static void replace(struct call *call, uint64_t modified, const struct etcd_pair *head)
{
    struct etcd_key key;
    struct buf message;
    struct buf text;
    buf_init(&message, REQUEST_MAX);
    buf_init(&text, sizeof(key));
    if (call->snapshot.replaces_log)
        skip_position(call, head, &message);
    etcd_snapshot_write(&call->snapshot, &text);
    const struct str current = etcd_keys_format(call->owner->keys, &key, "snapshot");
    etcd_message_if_modified(&message, current, modified);
    etcd_message_then_put(&message, current, buf_str(&text), 0);
    send_request(call, ETCD_TXN, &message, on_replaced);
    buf_finish(&text);
}

static void on_snapshot_checked(void *user, const struct etcd_response *a)
{
    struct call *call = user;
    struct etcd_txn_response txn;
    struct etcd_range_response current = {0};
    struct etcd_range_response chunks = {0};
    struct etcd_range_response heads = {0};
    struct etcd_pair head = {0};
    struct err e = a->error;
    call->request = NULL;
    if (e.code == ERR_OK && (!etcd_message_read_txn(a->message, &txn) ||
                             !etcd_message_next_range(&txn.rest, &current) ||
                             !etcd_message_next_range(&txn.rest, &chunks) ||
                             !etcd_message_next_range(&txn.rest, &heads)))
        (void)err_set(&e, ERR_UNAVAILABLE, "malformed response from etcd");
    if (e.code != ERR_OK) {
        finish(call, SHARED_LOG_REJECTED, &e);
        return;
    }
    const struct etcd_snapshot now = etcd_snapshot_read(current.rest);
    if (memcmp(now.id, call->snapshot.id, sizeof(now.id)) == 0) {
        finish(call, SHARED_LOG_DONE, &e);
    } else if (!call->snapshot.replaces_log && etcd_snapshot_exists(&now) &&
               now.position.count >= call->snapshot.position.count) {
        (void)err_set(&e, ERR_CONFLICT, "a snapshot of the same or a later log position exists");
        finish(call, SHARED_LOG_REJECTED, &e);
    } else if (chunks.count != call->snapshot.chunks) {
        (void)err_set(&e, ERR_CONFLICT, "chunks of the snapshot are missing");
        finish(call, SHARED_LOG_REJECTED, &e);
    } else {
        (void)etcd_message_next_pair(&heads.rest, &head);
        replace(call, now.modified, &head);
    }
}

void etcd_calls_put_snapshot(struct etcd_calls *c, const struct etcd_snapshot *s,
                             shared_log_done_fn done, void *user)
{
    struct call *call = begin(c, user);
    struct etcd_key key;
    struct etcd_key end;
    struct buf message;
    buf_init(&message, REQUEST_MAX);
    etcd_message_then_range(
        &message, &(struct etcd_range){.key = etcd_keys_format(c->keys, &key, "snapshot")});
    const struct str all =
        etcd_keys_format(c->keys, &key, "pieces/%.*s/", (int)sizeof(s->id), s->id);
    etcd_message_then_range(&message,
                            &(struct etcd_range){.key = all,
                                                 .end = etcd_message_prefix_end(all, end.text),
                                                 .count_only = true});
    etcd_message_then_range(&message,
                            &(struct etcd_range){.key = etcd_keys_format(c->keys, &key, "head")});
    call->done = done;
    call->snapshot = *s;
    send_request(call, ETCD_TXN, &message, on_snapshot_checked);
}

/* --- reading --- */

static void on_snapshot(void *user, const struct etcd_response *a)
{
    struct call *call = user;
    struct etcd_range_response range;
    struct etcd_snapshot s = {0};
    call->request = NULL;
    if (a->error.code == ERR_OK && etcd_message_read_range(a->message, &range))
        s = etcd_snapshot_read(range.rest);
    if (!etcd_snapshot_exists(&s)) {
        finish(call, SHARED_LOG_REJECTED, &a->error);
        return;
    }
    const struct shared_log_snapshot found = etcd_snapshot_to_shared(&s);
    ilist_remove(&call->node);
    call->snapshot_done(call->user, &found, &a->error);
    free(call);
}

void etcd_calls_get_snapshot(struct etcd_calls *c, etcd_calls_snapshot_fn done, void *user)
{
    struct call *call = begin(c, user);
    struct etcd_key key;
    call->snapshot_done = done;
    get(call, etcd_keys_format(c->keys, &key, "snapshot"), on_snapshot);
}

static void on_chunk(void *user, const struct etcd_response *a)
{
    struct call *call = user;
    struct etcd_range_response range;
    struct etcd_pair pair = {0};
    struct err e = a->error;
    call->request = NULL;
    if (e.code == ERR_OK && (!etcd_message_read_range(a->message, &range) ||
                             !etcd_message_next_pair(&range.rest, &pair)))
        (void)err_set(&e, ERR_NOT_FOUND, "the snapshot has been replaced");
    if (e.code != ERR_OK) {
        finish(call, SHARED_LOG_REJECTED, &e);
        return;
    }
    ilist_remove(&call->node);
    call->chunk_done(call->user, pair.value, &e);
    free(call);
}

void etcd_calls_get_chunk(struct etcd_calls *c, struct str id, uint64_t n, etcd_calls_chunk_fn done,
                          void *user)
{
    struct call *call = begin(c, user);
    struct etcd_key key;
    call->chunk_done = done;
    get(call, chunk_key(c, &key, id, n), on_chunk);
}

struct etcd_calls *etcd_calls_create(struct etcd_client *client, const struct etcd_keys *keys)
{
    struct etcd_calls *c = mem_alloc(sizeof(*c));
    c->client = client;
    c->keys = keys;
    ilist_init(&c->all);
    return c;
}

void etcd_calls_destroy(struct etcd_calls *c)
{
    struct err e = {0};
    (void)err_set(&e, ERR_UNAVAILABLE, "the server is stopping");
    while (!ilist_empty(&c->all)) {
        struct call *call = container_of(c->all.head.next, struct call, node);
        etcd_client_cancel(call->request);
        finish(call, SHARED_LOG_UNKNOWN, &e);
    }
    free(c);
}
