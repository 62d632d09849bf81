/* The test acts as the control process, so store contents and messages can differ. */
#include "core/io/ipc.h"
#include "process/messages.h"
#include "programs/server/state.h"
#include "programs/server/worker/replica.h"
#include "proxy/catalog/catalog.h"

enum { CALLS_MAX = 1024, WORKER = 1 };

struct control {
    struct ipc *link; /* NULL: none */
    uint64_t hello;   /* revision in MESSAGE_HELLO */
    uint64_t confirmed;
    int confirms;
    int calls;
    uint64_t call_id;
};

struct fixture {
    struct state state;
    struct config config;
    struct launch launch;
    struct scoreboard *scoreboard;
    struct scoreboard_worker *page;
    int listen_fd;
    struct catalog *catalog;
    struct replica *replica;
    int loaded;
    struct control control;
};

struct outcome {
    int calls;
    enum err_code code;
    char text[64];
    struct fixture *again; /* sends another request from the callback */
};

static void on_message(void *user, uint8_t type, struct str payload)
{
    struct control *c = user;
    struct ipc_reader in = {.rest = payload};
    if (type == MESSAGE_HELLO) {
        assert_int_equal(ipc_read_u64(&in), MESSAGES_VERSION);
        assert_str(ipc_read_bytes(&in), "a token");
        assert_int_equal(ipc_read_u64(&in), WORKER);
        c->hello = ipc_read_u64(&in);
        assert_true(ipc_read_u64(&in) >= MESSAGE_RUN); /* the highest known message type */
        assert_int_equal(ipc_read_u64(&in), STORE_FORMAT);
    } else if (type == MESSAGE_APPLIED) {
        c->confirmed = ipc_read_u64(&in);
        c->confirms++;
    } else {
        assert_int_equal(type, MESSAGE_CALL);
        c->call_id = ipc_read_u64(&in);
        assert_int_equal(ipc_read_u64(&in), SCRIPT_PUT_DOCUMENT);
        assert_str(ipc_read_bytes(&in), "default");
        assert_str(ipc_read_bytes(&in), "m");
        assert_str(ipc_read_bytes(&in), "{}");
        c->calls++;
    }
    assert_false(in.bad);
    assert_int_equal(in.rest.len, 0);
}

static void on_closed(void *user, const char *text)
{
    struct control *c = user;
    (void)text;
    c->link = NULL;
}

/* Accepts the worker's link and waits for MESSAGE_HELLO. */
static void control_accept(struct fixture *w)
{
    static const struct ipc_events events = {on_message, on_closed};
    static const struct ipc_options options = {MESSAGES_FRAME_MAX, MESSAGES_BACKLOG_MAX, false};
    int fd = -1;
    until((fd = ipc_accept(w->listen_fd)) >= 0);
    w->control = (struct control){.hello = UINT64_MAX};
    w->control.link = ipc_create(loop, fd, &options, &events, &w->control);
    until(w->control.hello != UINT64_MAX);
}

/* Sends a message of numbers; key (NULL: none) follows them as bytes. */
static void send_message(struct fixture *w, enum message_type type, const uint64_t *numbers,
                         size_t n, const struct str *key)
{
    struct buf b;
    buf_init(&b, 1000);
    for (size_t i = 0; i < n; i++)
        assert_true(ipc_write_u64(&b, numbers[i]));
    if (key != NULL)
        assert_true(ipc_write_bytes(&b, *key));
    ipc_send(w->control.link, (uint8_t)type, buf_str(&b));
    buf_finish(&b);
}

static void send_welcome(struct fixture *w, bool differs)
{
    const uint64_t numbers[] = {MESSAGES_VERSION, 0, differs, 0};
    send_message(w, MESSAGE_WELCOME, numbers, ARRAY_LEN(numbers), NULL);
}

/* Announces a change of one service at this revision. */
static void send_change(struct fixture *w, uint64_t revision, const char *service)
{
    const uint64_t numbers[] = {revision, 0, 1, STORE_RESOURCES};
    struct buf key;
    buf_init(&key, STORE_KEY_MAX);
    assert_true(model_key(
        &key,
        &(struct model_ref){.kind = MODEL_SERVICE, .ns = STR("default"), .name = str_of(service)}));
    const struct str bytes = buf_str(&key);
    send_message(w, MESSAGE_STATE, numbers, ARRAY_LEN(numbers), &bytes);
    buf_finish(&key);
}

static void put_service(struct fixture *w, const char *name)
{
    char text[100];
    (void)snprintf(text, sizeof(text), "{'name':'%s','urls':['http://a']}", name);
    state_put(&w->state, MODEL_SERVICE, text);
}

static void on_loaded(void *user)
{
    struct fixture *w = user;
    w->loaded++;
}

static void worker_start(struct fixture *w, uint64_t control_wait_ms)
{
    const struct catalog_options catalog = {.default_namespace = true};
    w->catalog = catalog_create(NULL, &catalog);
    const struct replica_options options = {.launch = &w->launch,
                                            .slot = WORKER,
                                            .scoreboard = w->scoreboard,
                                            .catalog = w->catalog,
                                            .control_wait_ms = control_wait_ms,
                                            .on_loaded = on_loaded,
                                            .user = w};
    w->replica = replica_create(loop, &options);
}

static void fixture_init(struct fixture *w)
{
    struct err e = {0};
    int fd = -1;
    *w = (struct fixture){0};
    state_init(&w->state);
    w->config.limits.store_map_mb = STATE_MAP_MB;
    w->launch = (struct launch){
        .config = &w->config, .workers = WORKER + 1, .store_dir = w->state.dir, .token = "a token"};
    w->listen_fd =
        ipc_listen(w->launch.address, sizeof(w->launch.address), &w->launch.address_len, &e);
    if (w->listen_fd < 0 || scoreboard_create(WORKER + 1, (WORKER + 1) * LAUNCH_SLOTS_PER_WORKER,
                                              &fd, &w->scoreboard, &e) != ERR_OK)
        fail_msg("%s", e.msg);
    (void)close(fd);
    w->page = &w->scoreboard->worker[WORKER];
}

static void fixture_finish(struct fixture *w)
{
    replica_destroy(w->replica);
    catalog_destroy(w->catalog);
    ipc_close(w->control.link);
    state_finish(&w->state);
    scoreboard_unmap(w->scoreboard);
    (void)close(w->listen_fd);
}

/* Starts a worker that serves one service at revision 1. */
static void fixture_serve(struct fixture *w)
{
    fixture_init(w);
    put_service(w, "first");
    worker_start(w, 60000);
    control_accept(w);
    send_welcome(w, true);
    until(w->control.confirmed == 1);
    assert_int_equal(w->loaded, 1);
}

static size_t services(const struct fixture *w)
{
    return catalog_lookup_count(w->catalog, MODEL_SERVICE);
}

static void test_the_first_state(void **state)
{
    (void)state;
    struct fixture w;
    fixture_init(&w);
    put_service(&w, "a");
    put_service(&w, "b");
    state_put(&w.state, MODEL_COLLECTION, "{'name':'c'}");
    state_put(&w.state, MODEL_DOCUMENT, "{'id':'d','collection':'c','data':1}");
    state_put(&w.state, MODEL_SECRET, "{'name':'s','data':'x'}");
    worker_start(&w, 60000);
    control_accept(&w);
    assert_int_equal(w.control.hello, 0);
    assert_int_equal(w.loaded, 0);
    assert_int_equal(services(&w), 0);
    send_welcome(&w, false); /* the first load ignores the reload flag */
    until(w.control.confirmed == 5);
    assert_int_equal(w.control.confirms, 1);
    assert_int_equal(w.loaded, 1);
    assert_int_equal(services(&w), 2);
    assert_int_equal(atomic_load(&w.page->applied), 5);
    fixture_finish(&w);
}

static void test_an_empty_store(void **state)
{
    (void)state;
    struct fixture w;
    fixture_init(&w);
    worker_start(&w, 60000);
    control_accept(&w);
    send_welcome(&w, false);
    until(w.control.confirms == 1);
    assert_int_equal(w.control.confirmed, 0);
    assert_int_equal(w.loaded, 1);
    fixture_finish(&w);
}

/* Writes an invalid value directly to the store, bypassing the engine. */
static void corrupt(struct fixture *w, const char *service)
{
    struct err e = {0};
    struct store_write *write = NULL;
    struct buf key;
    buf_init(&key, STORE_KEY_MAX);
    assert_true(model_key(
        &key,
        &(struct model_ref){.kind = MODEL_SERVICE, .ns = STR("default"), .name = str_of(service)}));
    assert_int_equal(store_write_begin(w->state.store, &write, &e), ERR_OK);
    assert_int_equal(
        store_put(write, STORE_RESOURCES, buf_str(&key), STR("\0\0\0\0\0\0\0\1{\"name\":7}"), &e),
        ERR_OK);
    assert_int_equal(store_write_commit(write, &e), ERR_OK);
    buf_finish(&key);
}

static void test_undecodable_resources_are_skipped(void **state)
{
    (void)state;
    struct fixture w;
    fixture_init(&w);
    put_service(&w, "a");
    put_service(&w, "b");
    corrupt(&w, "a");
    worker_start(&w, 60000);
    control_accept(&w);
    send_welcome(&w, true);
    until(w.control.confirmed == 2);
    assert_int_equal(services(&w), 1);
    put_service(&w, "c");
    send_change(&w, 3, "c");
    until(w.control.confirmed == 3);
    assert_int_equal(services(&w), 2);
    fixture_finish(&w);
}

/* Each change loads only the keys that it lists. */
static void test_changes_in_order(void **state)
{
    (void)state;
    struct fixture w;
    struct state_result a;
    fixture_serve(&w);
    put_service(&w, "second");
    send_change(&w, 2, "second");
    until(w.control.confirmed == 2);
    assert_int_equal(services(&w), 2);
    put_service(&w, "third");
    send_change(&w, 3, "third");
    until(w.control.confirmed == 3);
    assert_int_equal(services(&w), 3);
    state_submit_delete(&w.state, &a, MODEL_SERVICE, "first");
    until(a.calls == 1);
    send_change(&w, 4, "first");
    until(w.control.confirmed == 4);
    assert_int_equal(services(&w), 2);
    assert_int_equal(w.control.confirms, 4);
    assert_int_equal(atomic_load(&w.page->applied), 4);
    assert_int_equal(w.loaded, 1);
    fixture_finish(&w);
}

/* The snapshot of revision 3 has a part of that change under the key of revision 2. */
static void test_a_store_that_is_ahead_waits_for_its_messages(void **state)
{
    (void)state;
    struct fixture w;
    fixture_serve(&w);
    put_service(&w, "second");
    put_service(&w, "third");
    send_change(&w, 2, "second");
    peer_turns(5);
    assert_int_equal(services(&w), 1);
    put_service(&w, "fourth");
    send_change(&w, 3, "third");
    until(w.control.confirmed == 3);
    assert_int_equal(services(&w), 3);
    put_service(&w, "fifth");
    send_change(&w, 4, "fourth");
    peer_turns(5);
    scoreboard_require(w.page, 4); /* the next message does not come */
    assert_true(replica_catch_up(w.replica));
    assert_int_equal(services(&w), 5);
    fixture_finish(&w);
}

/* Sends a change that needs many slices. Returns when the worker has received it. */
static void begin_long_change(struct fixture *w)
{
    enum { KEYS = 10000 };
    struct buf b;
    buf_init(&b, MESSAGES_FRAME_MAX);
    put_service(w, "second");
    assert_true(ipc_write_u64(&b, 2) && ipc_write_u64(&b, 0) && ipc_write_u64(&b, KEYS));
    for (size_t i = 0; i < KEYS; i++) {
        assert_true(ipc_write_u64(&b, STORE_RESOURCES) &&
                    ipc_write_bytes(&b, i == 0 ? STR("service\0default\0second")
                                               : STR("route\0default\0absent")));
    }
    const uint64_t known = replica_revision(w->replica, STR(""));
    ipc_send(w->control.link, MESSAGE_STATE, buf_str(&b));
    buf_finish(&b);
    until(replica_revision(w->replica, STR("")) != known);
}

static void test_a_long_change_is_completed_when_it_is_required(void **state)
{
    (void)state;
    struct fixture w;
    fixture_serve(&w);
    begin_long_change(&w);
    assert_true(replica_catch_up(w.replica));
    assert_int_equal(services(&w), atomic_load(&w.page->applied));
    const struct catalog_service *first =
        catalog_lookup_service(w.catalog, STR("default"), STR("first"));
    scoreboard_require(w.page, 2);
    assert_true(replica_catch_up(w.replica));
    assert_int_equal(services(&w), 2);
    assert_ptr_equal(catalog_lookup_service(w.catalog, STR("default"), STR("first")), first);
    until(w.control.confirmed == 2);
    fixture_finish(&w);
}

static void test_a_long_change_is_followed_or_dropped(void **state)
{
    (void)state;
    static const uint64_t reset[] = {0, 1, 0};
    for (int how = 0; how < 3; how++) {
        struct fixture w;
        fixture_serve(&w);
        begin_long_change(&w);
        if (how == 0) {
            put_service(&w, "third");
            send_change(&w, 3, "third");
            until(w.control.confirmed == 3);
            assert_int_equal(services(&w), 3);
        } else if (how == 1) {
            send_message(&w, MESSAGE_STATE, reset, ARRAY_LEN(reset), NULL);
            until(w.control.confirmed == 2);
            assert_int_equal(services(&w), 2);
        }
        fixture_finish(&w);
    }
}

/* An already applied change is not applied or confirmed again. Other tables do not affect the
 * catalog. */
static void test_old_and_foreign_changes(void **state)
{
    (void)state;
    static const uint64_t foreign[] = {4, 0, 2, STORE_TABLE_COUNT, 0, STORE_DOCUMENTS};
    const struct str key = STR("document\0default\0c\0d");
    struct fixture w;
    fixture_serve(&w);
    put_service(&w, "unseen");
    put_service(&w, "told");
    send_change(&w, 1, "unseen");
    send_change(&w, 2, "told");
    send_change(&w, 3, "told");
    until(w.control.confirmed == 3);
    assert_int_equal(w.control.confirms, 2);
    assert_int_equal(services(&w), 2);
    send_message(&w, MESSAGE_STATE, foreign, ARRAY_LEN(foreign), &key);
    until(w.control.confirmed == 4);
    assert_int_equal(services(&w), 2);
    fixture_finish(&w);
}

static void test_a_gap_is_filled(void **state)
{
    (void)state;
    struct fixture w;
    fixture_serve(&w);
    put_service(&w, "missed");
    put_service(&w, "told");
    send_change(&w, 3, "told");
    until(w.control.confirmed == 3);
    assert_int_equal(services(&w), 3);
    assert_int_equal(w.control.confirms, 2);
    assert_int_equal(w.loaded, 1);
    fixture_finish(&w);
}

/* A reset reloads the store, regardless of the revision in the message. */
static void test_a_reset(void **state)
{
    (void)state;
    static const uint64_t reset[] = {0, 1, 0};
    struct fixture w;
    fixture_serve(&w);
    put_service(&w, "second");
    send_message(&w, MESSAGE_STATE, reset, ARRAY_LEN(reset), NULL);
    until(w.control.confirmed == 2);
    assert_int_equal(services(&w), 2);
    fixture_finish(&w);
}

/* Each one closes the link. The old state is served until the next MESSAGE_WELCOME. */
static void test_bad_messages(void **state)
{
    (void)state;
    static const struct {
        const char *what;
        uint8_t type;
        size_t n;
        uint64_t numbers[6];
    } cases[] = {
        {"a change without anything", MESSAGE_STATE, 0, {0}},
        {"a change without its count", MESSAGE_STATE, 2, {2, 0}},
        {"a change without its key", MESSAGE_STATE, 4, {2, 0, 1, STORE_RESOURCES}},
        {"a change without its second key", MESSAGE_STATE, 5, {2, 0, 2, STORE_DOCUMENTS, 0}},
        {"a key past the end", MESSAGE_STATE, 6, {2, 0, 1, STORE_RESOURCES, 9, 0}},
        {"a key of every length", MESSAGE_STATE, 5, {2, 0, 1, STORE_RESOURCES, UINT64_MAX}},
        {"keys without number", MESSAGE_STATE, 3, {2, 0, UINT64_MAX}},
        {"an empty welcome", MESSAGE_WELCOME, 0, {0}},
        {"half a welcome", MESSAGE_WELCOME, 2, {MESSAGES_VERSION, 2}},
        {"the welcome of another version", MESSAGE_WELCOME, 4, {MESSAGES_VERSION + 1, 2, 1, 0}},
        {"half a reply", MESSAGE_REPLY, 1, {1}},
        {"a reply without text", MESSAGE_REPLY, 2, {1, ERR_OK}},
        {"a reply past the codes", MESSAGE_REPLY, 3, {1, ERR_CHANGED + 1, 0}},
        {"what only workers say", MESSAGE_APPLIED, 1, {2}},
        {"an unknown message", 99, 1, {2}},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct fixture w;
        fixture_serve(&w);
        put_service(&w, "second");
        send_message(&w, cases[i].type, cases[i].numbers, cases[i].n, NULL);
        control_accept(&w);
        if (w.control.hello != 1 || services(&w) != 1 || atomic_load(&w.page->applied) != 1)
            fail_msg("%s: revision %d, %zu services", cases[i].what, (int)w.control.hello,
                     services(&w));
        send_welcome(&w, true);
        until(w.control.confirmed == 2);
        assert_int_equal(services(&w), 2);
        assert_int_equal(w.loaded, 1);
        fixture_finish(&w);
    }
}

/* Without MESSAGE_WELCOME the worker serves from the store after a delay, once it is
 * initialized. */
static void test_serves_without_control(void **state)
{
    (void)state;
    struct fixture w;
    fixture_init(&w);
    put_service(&w, "a");
    worker_start(&w, 1);
    peer_turns(5);
    assert_int_equal(w.loaded, 0);
    atomic_store(&w.scoreboard->control_ready, 1);
    until(w.loaded == 1);
    assert_int_equal(services(&w), 1);
    assert_int_equal(atomic_load(&w.page->applied), 1);
    control_accept(&w);
    send_welcome(&w, false); /* up to date: confirms without reloading */
    until(w.control.confirmed == 1);
    assert_int_equal(w.loaded, 1);
    fixture_finish(&w);
}

/* Requests get 503 until the store exists, and then it is loaded. */
static void test_missing_store(void **state)
{
    (void)state;
    struct fixture w;
    char absent[STORE_TEMP_SIZE + 8];
    fixture_init(&w);
    put_service(&w, "a");
    (void)snprintf(absent, sizeof(absent), "%s/absent", w.state.dir);
    w.launch.store_dir = absent;
    worker_start(&w, 60000);
    control_accept(&w);
    send_welcome(&w, true);
    scoreboard_require(w.page, 1);
    peer_turns(5);
    assert_int_equal(w.loaded, 0);
    assert_false(replica_catch_up(w.replica));
    w.launch.store_dir = w.state.dir;
    until(w.control.confirmed == 1);
    assert_int_equal(w.loaded, 1);
    assert_true(replica_catch_up(w.replica));
    fixture_finish(&w);
}

static void on_state(void *user, struct str result, const struct err *error)
{
    struct outcome *o = user;
    o->calls++;
    o->code = error != NULL ? error->code : ERR_OK;
    (void)snprintf(o->text, sizeof(o->text), "%.*s", STR_ARG(result));
    struct fixture *again = o->again;
    o->again = NULL;
    if (again != NULL) {
        replica_state(again->replica,
                      &(struct script_state_request){SCRIPT_GET_SECRET, STR("default"), STR("m"),
                                                     STR("{\"name\":\"x\"}")},
                      on_state, o);
    }
}

static void submit(struct fixture *w, struct outcome *o, enum script_state_op op, struct str args)
{
    replica_state(w->replica, &(struct script_state_request){op, STR("default"), STR("m"), args},
                  on_state, o);
}

/* Exhausts the store's reader slots, so that no snapshot can be opened. */
static void test_temporarily_unreadable_store(void **state)
{
    (void)state;
    static struct store_read *reads[2 * STORE_READERS_MAX];
    struct fixture w;
    struct err e = {0};
    struct outcome o = {0};
    size_t n = 0;
    fixture_serve(&w);
    put_service(&w, "second");
    put_service(&w, "third");
    while (n < ARRAY_LEN(reads) && store_read_begin(w.state.store, &reads[n], &e) == ERR_OK)
        n++;
    assert_true(n < ARRAY_LEN(reads));
    send_change(&w, 2, "second");
    send_change(&w, 3, "third");
    scoreboard_require(w.page, 2);
    peer_turns(5);
    assert_false(replica_catch_up(w.replica));
    assert_int_equal(services(&w), 1);
    assert_int_equal(w.control.confirms, 1);
    assert_int_equal(atomic_load(&w.page->applied), 1);
    submit(&w, &o, SCRIPT_GET_COLLECTION, STR("{\"name\":\"x\"}"));
    assert_int_equal(o.calls, 1);
    assert_int_equal(o.code, ERR_UNAVAILABLE);
    while (n > 0)
        store_read_close(reads[--n]);
    until(w.control.confirmed == 3);
    assert_int_equal(services(&w), 3);
    assert_true(replica_catch_up(w.replica));
    fixture_finish(&w);
}

static void test_catching_up(void **state)
{
    (void)state;
    struct fixture w;
    fixture_serve(&w);
    put_service(&w, "second");
    assert_true(replica_catch_up(w.replica)); /* no newer revision is required yet */
    assert_int_equal(services(&w), 1);
    scoreboard_require(w.page, 2);
    assert_true(replica_catch_up(w.replica));
    assert_int_equal(services(&w), 2);
    until(w.control.confirmed == 2);
    scoreboard_require(w.page, 3); /* not in the store: 503 */
    assert_false(replica_catch_up(w.replica));
    put_service(&w, "third");
    assert_true(replica_catch_up(w.replica));
    assert_int_equal(services(&w), 3);
    fixture_finish(&w);
}

static void test_reads_need_no_control(void **state)
{
    (void)state;
    struct fixture w;
    struct outcome o = {.again = &w};
    fixture_init(&w);
    state_put(&w.state, MODEL_COLLECTION, "{'name':'c'}");
    state_put(&w.state, MODEL_DOCUMENT, "{'id':'d','collection':'c','data':1}");
    worker_start(&w, 60000);
    submit(&w, &o, SCRIPT_GET_DOCUMENT, STR("{\"id\":\"absent\",\"collection\":\"c\"}"));
    assert_int_equal(o.calls, 2); /* the second came from the first one's callback */
    assert_int_equal(o.code, ERR_OK);
    assert_string_equal(o.text, "null");
    submit(&w, &o, SCRIPT_GET_DOCUMENTS, STR("{\"collection\":\"c\",\"limit\":0}"));
    assert_string_equal(o.text, "[]");
    submit(&w, &o, SCRIPT_GET_DOCUMENT, STR("{"));
    assert_int_equal(o.calls, 4);
    assert_int_equal(o.code, ERR_INVALID);
    fixture_finish(&w);
}

static void test_writes(void **state)
{
    (void)state;
    struct fixture w;
    struct outcome o = {0};
    struct outcome rest = {0};
    fixture_init(&w);
    worker_start(&w, 60000);
    control_accept(&w);
    submit(&w, &o, SCRIPT_PUT_DOCUMENT, STR("{}"));
    assert_int_equal(o.code, ERR_UNAVAILABLE); /* before MESSAGE_WELCOME */
    send_welcome(&w, true);
    until(w.control.confirms == 1);
    char *large = mem_calloc(1, MESSAGES_FRAME_MAX);
    submit(&w, &o, SCRIPT_PUT_DOCUMENT, (struct str){large, MESSAGES_FRAME_MAX});
    free(large);
    assert_int_equal(o.calls, 2);
    assert_int_equal(o.code, ERR_TOO_LARGE);

    submit(&w, &o, SCRIPT_PUT_DOCUMENT, STR("{}"));
    until(w.control.calls == 1);
    const uint64_t unknown_id[] = {w.control.call_id + 7, ERR_OK};
    const uint64_t stored[] = {w.control.call_id, ERR_OK};
    const struct str text = STR("stored");
    send_message(&w, MESSAGE_REPLY, unknown_id, ARRAY_LEN(unknown_id), &text);
    send_message(&w, MESSAGE_REPLY, stored, ARRAY_LEN(stored), &text);
    until(o.calls == 3);
    assert_int_equal(o.code, ERR_OK);
    assert_string_equal(o.text, "stored");

    for (int i = 0; i < CALLS_MAX; i++)
        submit(&w, &rest, SCRIPT_PUT_DOCUMENT, STR("{}"));
    assert_int_equal(rest.calls, 0);
    submit(&w, &o, SCRIPT_PUT_DOCUMENT, STR("{}"));
    assert_int_equal(o.calls, 4);
    assert_int_equal(o.code, ERR_UNAVAILABLE);
    ipc_close(w.control.link);
    w.control.link = NULL;
    until(rest.calls == CALLS_MAX);
    assert_int_equal(rest.code, ERR_UNKNOWN_OUTCOME);
    fixture_finish(&w);
}

static void test_destroyed_while_a_write_waits(void **state)
{
    (void)state;
    struct fixture w;
    struct outcome o = {0};
    fixture_serve(&w);
    submit(&w, &o, SCRIPT_PUT_DOCUMENT, STR("{}"));
    replica_destroy(w.replica);
    w.replica = NULL;
    assert_int_equal(o.calls, 1);
    assert_int_equal(o.code, ERR_UNKNOWN_OUTCOME);
    replica_destroy(NULL);
    fixture_finish(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define T(name) cmocka_unit_test_setup_teardown(name, peer_loop_setup, peer_loop_teardown)
        T(test_the_first_state),
        T(test_an_empty_store),
        T(test_undecodable_resources_are_skipped),
        T(test_changes_in_order),
        T(test_a_store_that_is_ahead_waits_for_its_messages),
        T(test_a_long_change_is_completed_when_it_is_required),
        T(test_a_long_change_is_followed_or_dropped),
        T(test_old_and_foreign_changes),
        T(test_a_gap_is_filled),
        T(test_a_reset),
        T(test_bad_messages),
        T(test_serves_without_control),
        T(test_missing_store),
        T(test_temporarily_unreadable_store),
        T(test_catching_up),
        T(test_reads_need_no_control),
        T(test_writes),
        T(test_destroyed_while_a_write_waits),
#undef T
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
