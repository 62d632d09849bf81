/* The test acts as a worker and sends calls over a real link. */
#include "core/io/ipc.h"
#include "process/messages.h"
#include "programs/server/control/module_calls.h"
#include "programs/server/state.h"
#include "script/script.h"

struct fixture {
    struct state state;
    struct launch launch;
    struct scoreboard *scoreboard;
    int listen_fd;
    struct worker_links *links;
    struct ipc *worker;
    bool welcomed;
    int received; /* calls received by the control side */
    int replies;  /* replies received by the worker side */
    uint64_t id;  /* of the last reply */
    uint64_t code;
    char text[ERR_MESSAGE_MAX];
};

static void on_call(void *user, struct worker_links_call *call, uint64_t op, struct str ns,
                    struct str module, struct str args)
{
    struct fixture *w = user;
    w->received++;
    module_calls_run(w->state.sink, call, op, ns, module, args);
}

static void on_message(void *user, uint8_t type, struct str payload)
{
    struct fixture *w = user;
    struct ipc_reader in = {.rest = payload};
    if (type == MESSAGE_WELCOME) {
        w->welcomed = true;
        return;
    }
    assert_int_equal(type, MESSAGE_REPLY);
    w->id = ipc_read_u64(&in);
    w->code = ipc_read_u64(&in);
    const struct str text = ipc_read_bytes(&in);
    (void)snprintf(w->text, sizeof(w->text), "%.*s", STR_ARG(text));
    assert_false(in.bad);
    w->replies++;
}

static void on_closed(void *user, const char *text)
{
    struct fixture *w = user;
    (void)text;
    w->worker = NULL;
}

static void worker_connect(struct fixture *w)
{
    static const struct ipc_events events = {on_message, on_closed};
    static const struct ipc_options options = {MESSAGES_FRAME_MAX, MESSAGES_BACKLOG_MAX, false};
    struct err e = {0};
    struct buf hello;
    const int fd = ipc_connect((struct str){w->launch.address, w->launch.address_len}, &e);
    if (fd < 0)
        fail_msg("%s", e.msg);
    w->worker = ipc_create(loop, fd, &options, &events, w);
    buf_init(&hello, 200);
    assert_true(ipc_write_u64(&hello, MESSAGES_VERSION) &&
                ipc_write_bytes(&hello, STR("a token")) && ipc_write_u64(&hello, 0) &&
                ipc_write_u64(&hello, 0));
    ipc_send(w->worker, MESSAGE_HELLO, buf_str(&hello));
    buf_finish(&hello);
    until(w->welcomed);
}

static void fixture_init(struct fixture *w)
{
    struct err e = {0};
    int fd = -1;
    *w = (struct fixture){0};
    state_init(&w->state);
    w->launch = (struct launch){.workers = 1, .token = "a token"};
    w->listen_fd =
        ipc_listen(w->launch.address, sizeof(w->launch.address), &w->launch.address_len, &e);
    if (w->listen_fd < 0 ||
        scoreboard_create(1, LAUNCH_SLOTS_PER_WORKER, &fd, &w->scoreboard, &e) != ERR_OK)
        fail_msg("%s", e.msg);
    (void)close(fd);
    const struct worker_links_options options = {.launch = &w->launch,
                                                 .scoreboard = w->scoreboard,
                                                 .listen_fd = w->listen_fd,
                                                 .confirm_ms = 60000,
                                                 .on_call = on_call,
                                                 .user = w};
    w->links = worker_links_create(loop, &options);
    worker_links_open(w->links, 0);
    worker_connect(w);
}

static void fixture_finish(struct fixture *w)
{
    ipc_close(w->worker);
    worker_links_close(w->links);
    state_finish(&w->state);
    scoreboard_unmap(w->scoreboard);
    (void)close(w->listen_fd);
}

/* Sends a call as a module of namespace ns. In args, ' stands for ". */
static void call(struct fixture *w, uint64_t id, uint64_t op, const char *ns, const char *args)
{
    struct buf b;
    char text[500];
    (void)snprintf(text, sizeof(text), "%s", args);
    for (char *p = text; *p != '\0'; p++)
        *p = *p == '\'' ? '"' : *p;
    buf_init(&b, 1000);
    assert_true(ipc_write_u64(&b, id) && ipc_write_u64(&b, op) && ipc_write_bytes(&b, str_of(ns)) &&
                ipc_write_bytes(&b, STR("m")) && ipc_write_bytes(&b, str_of(text)));
    ipc_send(w->worker, MESSAGE_CALL, buf_str(&b));
    buf_finish(&b);
}

static uint64_t revision(const struct fixture *w)
{
    struct engine_status status = {0};
    engine_status_get(w->state.engine, &status);
    return status.revision;
}

/* The cases run in order on the same state. */
static void test_calls(void **state)
{
    (void)state;
    static const struct {
        uint64_t op;
        const char *args;
        enum err_code code;
        const char *text; /* expected in the reply */
    } cases[] = {
        {SCRIPT_PUT_COLLECTION, "{'name':'c'}", ERR_OK, "\"name\":\"c\""},
        {SCRIPT_PUT_COLLECTION, "{'name':'c','namespace':'default','visibility':'private'}", ERR_OK,
         "\"private\""},
        {SCRIPT_PUT_COLLECTION, "{'name':'c','namespace':'','visibility':'public'}", ERR_OK,
         "\"namespace\":\"default\""},
        {SCRIPT_PUT_COLLECTION, "{'name':'x','namespace':'other'}", ERR_FORBIDDEN,
         "a module of namespace default may not write to namespace other"},
        {SCRIPT_PUT_COLLECTION, "{}", ERR_INVALID, "name: "},
        {SCRIPT_PUT_COLLECTION, "{'name':'x','more':1}", ERR_INVALID, "more: "},
        {SCRIPT_PUT_DOCUMENT, "{'id':'1','collection':'c','data':{'n':7}}", ERR_OK,
         "\"data\":{\"n\":7}"},
        {SCRIPT_PUT_DOCUMENT, "{'id':'2','collection':'c','data':null}", ERR_OK, "\"id\":\"2\""},
        {SCRIPT_PUT_DOCUMENT, "{'id':'1','collection':'c','data':1,'namespace':'other'}",
         ERR_FORBIDDEN, "may not write to namespace other"},
        {SCRIPT_PUT_DOCUMENT, "{'id':'1','collection':'c','data':1,'NamespaceName':'other'}",
         ERR_INVALID, "NamespaceName: "},
        {SCRIPT_PUT_DOCUMENT, "{'collection':'c','data':1}", ERR_INVALID, "id: "},
        {SCRIPT_PUT_DOCUMENT, "{'id':'1','collection':'absent','data':1}", ERR_INVALID,
         "collection: "},
        {SCRIPT_DELETE_DOCUMENT, "{'collection':'c'}", ERR_INVALID, "id is required"},
        {SCRIPT_DELETE_DOCUMENT, "{'id':'','collection':'c'}", ERR_INVALID, "id is required"},
        {SCRIPT_DELETE_DOCUMENT, "{'id':1,'collection':'c'}", ERR_INVALID, "id is required"},
        {SCRIPT_DELETE_DOCUMENT, "{'id':'1'}", ERR_INVALID, "no document can have such a name"},
        {SCRIPT_DELETE_DOCUMENT, "{'id':'a\\nb','collection':'c'}", ERR_INVALID,
         "no document can have such a name"},
        {SCRIPT_DELETE_DOCUMENT, "{'id':'1','collection':'c','namespace':'other'}", ERR_FORBIDDEN,
         "may not write"},
        {SCRIPT_DELETE_COLLECTION, "{'id':'c'}", ERR_INVALID, "name is required"},
        {SCRIPT_DELETE_COLLECTION, "{'name':'absent'}", ERR_NOT_FOUND, "absent"},
        {SCRIPT_DELETE_COLLECTION, "{'name':'c'}", ERR_CONFLICT, "document"},
        {SCRIPT_DELETE_DOCUMENT, "{'id':'1','collection':'c'}", ERR_OK, "null"},
        {SCRIPT_DELETE_DOCUMENT, "{'id':'1','collection':'c'}", ERR_NOT_FOUND, "default/c/1"},
        {SCRIPT_DELETE_DOCUMENT, "{'id':'2','collection':'c'}", ERR_OK, "null"},
        {SCRIPT_DELETE_COLLECTION, "{'name':'c'}", ERR_OK, "null"},
        {SCRIPT_PUT_COLLECTION, "[]", ERR_INVALID, "an object is expected"},
        {SCRIPT_PUT_COLLECTION, "null", ERR_INVALID, "an object is expected"},
        {SCRIPT_PUT_COLLECTION, "{", ERR_INVALID, "line 1"},
        {SCRIPT_PUT_COLLECTION, "", ERR_INVALID, ""},
        {SCRIPT_GET_COLLECTION, "{'name':'c'}", ERR_INVALID, "the operation is not a write"},
        {SCRIPT_GET_DOCUMENTS, "{", ERR_INVALID, "the operation is not a write"},
        {SCRIPT_DELETE_DOCUMENT + 1, "{'name':'c'}", ERR_INVALID, "the operation is not a write"},
        {UINT64_MAX, "{'name':'c'}", ERR_INVALID, "the operation is not a write"},
    };
    struct fixture w;
    fixture_init(&w);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        const uint64_t before = revision(&w);
        call(&w, 100 + i, cases[i].op, "default", cases[i].args);
        until(w.replies == (int)i + 1);
        assert_int_equal(w.id, 100 + i);
        if (w.code != cases[i].code || strstr(w.text, cases[i].text) == NULL)
            fail_msg("%d %s: %d \"%s\"", (int)cases[i].op, cases[i].args, (int)w.code, w.text);
        assert_int_equal(revision(&w), before + (cases[i].code == ERR_OK));
    }
    fixture_finish(&w);
}

/* A module cannot see or change another namespace. */
static void test_namespaces_are_isolated(void **state)
{
    (void)state;
    struct fixture w;
    fixture_init(&w);
    state_put(&w.state, MODEL_NAMESPACE, "{'name':'other'}");
    state_put(&w.state, MODEL_COLLECTION, "{'name':'c','namespace':'other'}");
    call(&w, 1, SCRIPT_DELETE_COLLECTION, "default", "{'name':'c'}");
    until(w.replies == 1);
    assert_int_equal(w.code, ERR_NOT_FOUND);
    call(&w, 2, SCRIPT_DELETE_COLLECTION, "other", "{'name':'c'}");
    until(w.replies == 2);
    assert_int_equal(w.code, ERR_OK);
    call(&w, 3, SCRIPT_PUT_COLLECTION, "absent", "{'name':'c'}");
    until(w.replies == 3);
    assert_int_equal(w.code, ERR_INVALID);
    fixture_finish(&w);
}

static bool find_source(void *user, struct str key, struct str value)
{
    (void)key;
    *(bool *)user = str_contains(value, STR("\"module default/m\""));
    return true;
}

static void test_the_log_names_the_module(void **state)
{
    (void)state;
    struct fixture w;
    struct store_read *read = NULL;
    struct err e = {0};
    bool found = false;
    fixture_init(&w);
    call(&w, 1, SCRIPT_PUT_COLLECTION, "default", "{'name':'c'}");
    until(w.replies == 1);
    assert_int_equal(store_read_begin(w.state.store, &read, &e), ERR_OK);
    store_each(read, STORE_LOG, STR(""), STR(""), find_source, &found);
    store_read_close(read);
    assert_true(found);
    fixture_finish(&w);
}

/* The change is applied anyway. */
static void test_worker_exits_during_a_call(void **state)
{
    (void)state;
    struct fixture w;
    fixture_init(&w);
    call(&w, 1, SCRIPT_PUT_COLLECTION, "default", "{'name':'c'}");
    until(w.received == 1);
    ipc_close(w.worker);
    w.worker = NULL;
    until(revision(&w) == 1);
    peer_turns(3);
    assert_int_equal(w.replies, 0);
    fixture_finish(&w);
}

/* Pending calls are canceled at shutdown, after the links are closed. */
static void test_shutdown_during_a_call(void **state)
{
    (void)state;
    struct fixture w;
    fixture_init(&w);
    call(&w, 1, SCRIPT_PUT_COLLECTION, "default", "{'name':'c'}");
    until(w.received == 1);
    fixture_finish(&w);
    assert_int_equal(w.replies, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define T(name) cmocka_unit_test_setup_teardown(name, peer_loop_setup, peer_loop_teardown)
        T(test_calls),
        T(test_namespaces_are_isolated),
        T(test_the_log_names_the_module),
        T(test_worker_exits_during_a_call),
        T(test_shutdown_during_a_call),
#undef T
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
