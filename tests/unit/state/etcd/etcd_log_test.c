/* Tests the shared log with a real etcd and two nodes. */
#include "state/etcd/etcd_fixture.h"
#include "state/etcd/etcd_log.h"

#define A "aaaaaaaaaaaaaaaa"
#define B "bbbbbbbbbbbbbbbb"
#define S "0123456789abcdef"
#define T "fedcba9876543210"

/* The events that a node's commit engine receives. */
struct node {
    struct shared_log *log;
    struct buf seen; /* "COUNT:SESSION NUMBER=BYTES " of each batch */
    struct shared_log_position position;
    bool truncated;
    bool closed;
    bool pauses; /* at each batch */
};

static struct node nodes[2];
static struct buf message;

static void on_batch(void *user, const struct shared_log_batch *b)
{
    struct node *n = user;
    assert_int_equal(b->position.count, n->position.count + 1);
    assert_true(b->position.mark > n->position.mark);
    n->position = b->position;
    assert_true(buf_addf(&n->seen, "%c%llu=%.*s ", b->session.p[0], (unsigned long long)b->number,
                         b->bytes.len > 9 ? 3 : (int)b->bytes.len, b->bytes.p));
    if (n->pauses)
        shared_log_pause(n->log, true);
}

static void on_truncated(void *user)
{
    struct node *n = user;
    n->truncated = true;
}

static void on_changed(void *user)
{
    (void)user;
}

static const struct shared_log_events events = {
    .batch = on_batch, .truncated = on_truncated, .changed = on_changed};

static void open_node(struct node *n, const char *cluster, const char *id)
{
    *n = (struct node){0};
    buf_init(&n->seen, 1 << 20);
    n->log = etcd_log_create(&(struct etcd_log_options){
        .loop = loop, .client = client, .name = str_of(cluster), .node_id = str_of(id)});
    n->log->events = &events;
    n->log->user = n;
}

static void on_closed(void *user)
{
    struct node *n = user;
    n->closed = true;
}

static void close_node(struct node *n)
{
    shared_log_close(n->log, on_closed, n);
    until(n->closed);
    buf_finish(&n->seen);
}

static int done; /* completed calls */
static enum shared_log_outcome outcome;
static enum err_code code;

static void on_done(void *user, enum shared_log_outcome o, const struct err *e)
{
    (void)user;
    outcome = o;
    code = e->code;
    done++;
}

static enum shared_log_outcome append(struct node *n, const char *session, uint64_t number,
                                      struct str bytes)
{
    const int before = done;
    shared_log_append(n->log, str_of(session), number, bytes, on_done, NULL);
    until(done > before);
    return outcome;
}

static enum shared_log_outcome put_snapshot(struct node *n, const char *id, uint64_t chunks,
                                            struct shared_log_position position)
{
    const struct shared_log_snapshot s = {.id = str_of(id), .chunks = chunks, .position = position};
    const int before = done;
    shared_log_put_snapshot(n->log, &s, on_done, NULL);
    until(done > before);
    return outcome;
}

static void put_chunk(struct node *n, const char *id, uint64_t i, struct str bytes)
{
    const int before = done;
    shared_log_put_chunk(n->log, str_of(id), i, bytes, on_done, NULL);
    until(done > before);
    assert_int_equal(outcome, SHARED_LOG_DONE);
}

/* Compacts the history of all keys. */
static void compact(void)
{
    struct etcd_range_response range;
    etcd_message_range(&message, &(struct etcd_range){.key = STR("x")});
    assert_int_equal(call_etcd(ETCD_RANGE, &message), ERR_OK);
    assert_true(etcd_message_read_range(response.message, &range));
    etcd_message_compact(&message, range.revision, false);
    assert_int_equal(call_etcd(ETCD_COMPACT, &message), ERR_OK);
}

static void test_nodes_receive_the_same_order(void **state)
{
    (void)state;
    struct node *a = &nodes[0];
    struct node *b = &nodes[1];
    open_node(a, "same", "a");
    open_node(b, "same", "b");
    shared_log_follow(a->log, (struct shared_log_position){0});
    shared_log_follow(b->log, (struct shared_log_position){0});
    static char large[SHARED_LOG_BYTES_MAX];
    memset(large, 'l', sizeof(large));
    assert_int_equal(append(a, A, 1, STR("one")), SHARED_LOG_DONE);
    assert_int_equal(append(b, B, 1, STR("two")), SHARED_LOG_DONE);
    assert_int_equal(append(b, B, 1, STR("again")), SHARED_LOG_DONE);
    assert_int_equal(append(a, A, 2, (struct str){large, sizeof(large)}), SHARED_LOG_DONE);
    assert_int_equal(append(a, A, 3, STR("")), SHARED_LOG_DONE);
    until(a->position.count == 4 && b->position.count == 4);
    assert_str(buf_str(&a->seen), "a1=one b1=two a2=lll a3= ");
    assert_str(buf_str(&b->seen), "a1=one b1=two a2=lll a3= ");

    /* Replay from the start, before and after compaction. */
    for (int i = 0; i < 2; i++) {
        buf_clear(&b->seen);
        b->position = (struct shared_log_position){0};
        shared_log_follow(b->log, b->position);
        until(b->position.count == 4);
        assert_str(buf_str(&b->seen), "a1=one b1=two a2=lll a3= ");
        if (i == 0)
            compact();
    }
    assert_int_equal(append(b, B, 2, STR("end")), SHARED_LOG_DONE);
    until(a->position.count == 5 && b->position.count == 5);
    close_node(a);
    close_node(b);
}

static void test_pause(void **state)
{
    (void)state;
    struct node *a = &nodes[0];
    open_node(a, "pause", "a");
    for (uint64_t i = 1; i <= 200; i++)
        assert_int_equal(append(a, A, i, STR("x")), SHARED_LOG_DONE);
    a->pauses = true;
    shared_log_follow(a->log, a->position); /* reads keys in small groups */
    until(a->position.count > 0);
    peer_turns(20);
    assert_true(a->position.count < 40);
    a->pauses = false;
    shared_log_pause(a->log, false);
    until(a->position.count == 200);
    close_node(a);
}

static struct buf loaded;
static struct shared_log_position found;
static char current[sizeof(S)]; /* id of the snapshot being loaded */
static uint64_t next_chunk;
static uint64_t chunks;

static void on_chunk(void *user, struct str bytes, const struct err *e);

/* Gets one chunk at a time, as a node does: concurrent responses arrive in any order. */
static void get_chunk(struct node *n)
{
    if (next_chunk < chunks)
        shared_log_get_chunk(n->log, str_of(current), next_chunk++, on_chunk, n);
}

static void on_chunk(void *user, struct str bytes, const struct err *e)
{
    code = e->code;
    if (code == ERR_OK)
        assert_true(buf_add(&loaded, bytes));
    done++;
    get_chunk(user);
}

static void on_snapshot(void *user, const struct shared_log_snapshot *s, const struct err *e)
{
    struct node *n = user;
    assert_int_equal(e->code, ERR_OK);
    if (s == NULL) {
        done++;
        return;
    }
    found = s->position;
    (void)snprintf(current, sizeof(current), "%.*s", STR_ARG(s->id));
    next_chunk = 0;
    chunks = s->chunks;
    get_chunk(n);
}

static void load(struct node *n, int callbacks)
{
    const int before = done;
    buf_clear(&loaded);
    shared_log_get_snapshot(n->log, on_snapshot, n);
    until(done == before + callbacks);
}

static struct shared_log_status status(const struct node *n)
{
    struct shared_log_status s;
    shared_log_status(n->log, &s);
    return s;
}

static void test_a_snapshot_replaces_batches(void **state)
{
    (void)state;
    struct node *a = &nodes[0];
    open_node(a, "snapshot", "a");
    load(a, 1);
    assert_int_equal(loaded.len, 0);
    assert_int_equal(put_snapshot(a, T, 0, a->position), SHARED_LOG_DONE);
    assert_int_equal(put_snapshot(a, S, 0, a->position), SHARED_LOG_REJECTED);
    assert_int_equal(code, ERR_CONFLICT); /* another node has bootstrapped the cluster */
    assert_int_equal(put_snapshot(a, T, 0, a->position), SHARED_LOG_DONE);

    shared_log_follow(a->log, a->position);
    for (uint64_t i = 1; i <= 3; i++)
        assert_int_equal(append(a, A, i, STR("x")), SHARED_LOG_DONE);
    until(a->position.count == 3);
    const struct shared_log_position position = a->position;
    put_chunk(a, S, 0, STR("first "));
    assert_int_equal(put_snapshot(a, S, 2, position), SHARED_LOG_REJECTED);
    put_chunk(a, S, 1, STR("second"));
    assert_int_equal(put_snapshot(a, S, 2, position), SHARED_LOG_DONE);
    assert_int_equal(append(a, A, 4, STR("after")), SHARED_LOG_DONE);
    load(a, 2);
    assert_str(buf_str(&loaded), "first second");
    assert_int_equal(found.count, 3);

    /* The coordinator deletes the batches that the snapshot includes. */
    until(status(a).is_coordinator && status(a).writable);
    struct etcd_range_response range = {.count = 9};
    while (range.count != 1) {
        etcd_message_range(&message, &(struct etcd_range){.key = STR("/dgate/snapshot/log/"),
                                                          .end = STR("/dgate/snapshot/log0")});
        assert_int_equal(call_etcd(ETCD_RANGE, &message), ERR_OK);
        assert_true(etcd_message_read_range(response.message, &range));
    }
    shared_log_follow(a->log, (struct shared_log_position){0});
    until(a->truncated);
    a->position = found;
    shared_log_follow(a->log, found);
    until(a->position.count == 4);
    assert_true(status(a).bytes > 0 && status(a).bytes < 3 * 2048);
    close_node(a);
}

static bool on_node(void *user, const struct shared_log_node *n)
{
    assert_true(buf_addf(user, "%.*s=%.*s ", STR_ARG(n->id), STR_ARG(n->description)));
    return true;
}

static bool lists_nodes(const struct node *n, const char *all)
{
    struct buf text;
    buf_init(&text, 1000);
    shared_log_each_node(n->log, on_node, &text);
    const bool same = str_eq(buf_str(&text), str_of(all));
    buf_finish(&text);
    return same;
}

static void test_node_list_and_coordinator(void **state)
{
    (void)state;
    struct node *a = &nodes[0];
    struct node *b = &nodes[1];
    open_node(a, "nodes", "a");
    shared_log_describe(a->log, STR("{\"format\":16,\"is\":1}"));
    until(status(a).is_coordinator);
    open_node(b, "nodes", "b");
    shared_log_describe(b->log, STR("{\"format\":16,\"is\":2}"));
    until(lists_nodes(a, "a={\"format\":16,\"is\":1} b={\"format\":16,\"is\":2} ") &&
          lists_nodes(b, "a={\"format\":16,\"is\":1} b={\"format\":16,\"is\":2} "));
    until(str_eq(status(b).leader, STR("default")) && status(b).term > 0);
    assert_false(status(b).is_coordinator);
    close_node(a);
    until(status(b).is_coordinator && lists_nodes(b, "b={\"format\":16,\"is\":2} "));
    close_node(b);
}

/* All calls complete while etcd is down, and the log resumes when it returns. */
static void test_survives_an_etcd_restart(void **state)
{
    (void)state;
    struct node *a = &nodes[0];
    open_node(a, "survives", "a");
    shared_log_follow(a->log, a->position);
    assert_int_equal(append(a, A, 1, STR("x")), SHARED_LOG_DONE);
    until(a->position.count == 1 && status(a).writable);
    etcd_kill(&etcd);
    assert_int_not_equal(append(a, A, 2, STR("y")), SHARED_LOG_DONE);
    until(!status(a).writable);
    etcd_start(&etcd);
    while (append(a, A, 2, STR("y")) != SHARED_LOG_DONE)
        continue;
    until(a->position.count == 2 && status(a).writable);
    assert_str(buf_str(&a->seen), "a1=x a2=y ");
    close_node(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_nodes_receive_the_same_order),
        cmocka_unit_test(test_pause),
        cmocka_unit_test(test_a_snapshot_replaces_batches),
        cmocka_unit_test(test_node_list_and_coordinator),
        cmocka_unit_test(test_survives_an_etcd_restart),
    };
    buf_init(&message, 65536);
    buf_init(&loaded, 65536);
    const int failed = cmocka_run_group_tests(tests, etcd_setup, etcd_teardown);
    buf_finish(&message);
    buf_finish(&loaded);
    return failed;
}
