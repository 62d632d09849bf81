#include "proxy/request/fixture.h"
#include "proxy/request/modules/steps/module_stream.h"

static struct script_exchange *seen; /* by the last module function */

static void stream(struct script_exchange *x, struct script_outcome *o)
{
    (void)o;
    seen = x;
    x->response_status = 201;
    x->response_sent = true;
    x->streams_body = true;
    x->stream_length = -1;
}

/* Reads the upstream's body and streams a replacement. */
static void pass(struct script_exchange *x, struct script_outcome *o)
{
    (void)o;
    seen = x;
    assert_false(x->upstream_body.buffered);
    assert_true(x->stream_ops->open(x->stream_user, SCRIPT_UPSTREAM_BODY));
    x->upstream_body.streamed = true;
    x->streams_body = true;
    x->stream_length = -1;
}

static void only_read(struct script_exchange *x, struct script_outcome *o)
{
    pass(x, o);
    x->streams_body = false;
}

static void stream_instead(struct script_exchange *x, struct script_outcome *o)
{
    (void)o;
    seen = x;
    x->streams_body = true;
    x->stream_length = -1;
}

/* Opens the request body and requests 100 bytes of it. */
static void read_request(struct script_exchange *x, struct script_outcome *o)
{
    stream(x, o);
    if (!x->request_body.buffered && x->stream_ops->open(x->stream_user, SCRIPT_REQUEST_BODY))
        x->stream_ops->set_window(x->stream_user, SCRIPT_REQUEST_BODY, 100);
    else
        x->response_status = 299;
}

static void setup(struct fixture *f, enum script_function function, fake_function does,
                  bool service)
{
    fixture_init(f, NULL);
    seen = NULL;
    fake_script.functions[function] = does;
    fixture_put(f, MODEL_SERVICE, "{'name':'s','urls':['http://up.example'],'retries':0}");
    fixture_put(f, MODEL_MODULE, "{'name':'m','payload':'eA==','moduleType':'javascript'}");
    fixture_put(f, MODEL_ROUTE,
                service ? "{'name':'r','paths':['/r'],'methods':['*'],'modules':['m'],"
                          "'service':'s'}"
                        : "{'name':'r','paths':['/r'],'methods':['*'],'modules':['m']}");
}

static void write_text(const char *text)
{
    seen->stream_ops->write(seen->stream_user, str_of(text));
}

static void finish(struct fixture *f, const char *error)
{
    seen->stream_ops->finish(seen->stream_user, error);
    fixture_run_tasks(f);
}

/* The head is sent immediately. Chunks are pulled only while the send window is open. */
static void test_chunks(void **state)
{
    (void)state;
    struct fixture f;
    setup(&f, SCRIPT_REQUEST_HANDLER, stream, false);
    struct exchange *x = fixture_send(&f, &(struct client_request){.target = "/r", .room = 10});
    assert_int_equal(fixture_status(x), 201);
    assert_true(fixture_sent(x)->head->content_length < 0);
    assert_int_equal(fake_script.pulls, 1);
    assert_int_equal(fake_script.room, 10);

    write_text("0123");
    fixture_run_tasks(&f);
    assert_int_equal(fake_script.pulls, 1);
    write_text("456789ab");
    fixture_run_tasks(&f);
    assert_int_equal(fake_script.pulls, 1);
    (void)exchange_mem_run(x);
    assert_int_equal(fake_script.pulls, 1);

    exchange_mem_drain(x, 12);
    (void)exchange_mem_run(x);
    assert_int_equal(fake_script.pulls, 2);
    assert_false(fixture_sent(x)->ended);
    finish(&f, NULL);
    assert_body(x, "0123456789ab");
    assert_true(fixture_sent(x)->ended);
    assert_int_equal(fake_script.runs, 0);
    (void)exchange_mem_run(x);
    assert_true(x->done);
    assert_int_equal(fixture_stats(&f).counts[PROXY_COUNTER_RESPONSES_2XX], 1);
    fixture_finish(&f);
}

/* Each pull gets its own loop iteration, even if the client accepts everything immediately. */
static void test_one_pull_per_loop_iteration(void **state)
{
    (void)state;
    struct fixture f;
    setup(&f, SCRIPT_REQUEST_HANDLER, stream, false);
    fake_script.give = "0123456789abcdef";
    struct exchange *x = fixture_send(&f, &(struct client_request){.target = "/r", .room = 8});
    assert_int_equal(fake_script.pulls, 1);
    exchange_mem_drain(x, 8);
    assert_int_equal(fake_script.pulls, 1);
    loop_turn(f.loop, false);
    assert_int_equal(fake_script.pulls, 2);
    fixture_run_tasks(&f);
    assert_body(x, "0123456789abcdef");
    assert_true(fixture_sent(x)->ended);
    (void)exchange_mem_run(x);
    fixture_finish(&f);
}

static void test_error(void **state)
{
    (void)state;
    struct fixture f;
    setup(&f, SCRIPT_REQUEST_HANDLER, stream, false);
    struct exchange *x = fixture_get(&f, "/r");
    write_text("first");
    finish(&f, "boom");
    assert_true(fixture_sent(x)->reset);
    assert_false(fixture_sent(x)->ended);
    assert_int_equal(fake_script.runs, 0);
    assert_int_equal(fixture_stats(&f).counts[PROXY_COUNTER_MODULE_ERRORS], 1);
    (void)exchange_mem_run(x);
    assert_int_equal(fixture_stats(&f).counts[PROXY_COUNTER_RESPONSES_ABORTED], 1);
    fixture_finish(&f);
}

/* A client disconnect ends the run. */
static void test_client_disconnect(void **state)
{
    (void)state;
    struct fixture f;
    setup(&f, SCRIPT_REQUEST_HANDLER, stream, false);
    struct exchange *x = fixture_get(&f, "/r");
    write_text("first");
    exchange_mem_reset(x, &(struct exchange_reset){.code = EXCHANGE_PEER_RESET});
    assert_int_equal(fake_script.runs, 1);
    (void)exchange_mem_run(x);
    assert_int_equal(fake_script.runs, 0);
    fixture_finish(&f);
}

static void test_no_body(void **state)
{
    (void)state;
    struct fixture f;
    setup(&f, SCRIPT_REQUEST_HANDLER, stream, false);
    struct exchange *x =
        fixture_send(&f, &(struct client_request){.method = "HEAD", .target = "/r"});
    assert_int_equal(fixture_status(x), 201);
    assert_true(fixture_sent(x)->ended);
    assert_int_equal(fake_script.pulls, 0);
    assert_int_equal(fake_script.runs, 0);
    (void)exchange_mem_run(x);
    fixture_finish(&f);
}

/* The upstream gets the credit that the module requests, and its data goes to the module. */
static void test_upstream_body(void **state)
{
    (void)state;
    struct fixture f;
    setup(&f, SCRIPT_RESPONSE_MODIFIER, pass, true);
    struct exchange *x = fixture_get(&f, "/r");
    struct exchange *up = fixture_upstream(&f);
    fixture_head(up, 200, 10, NULL);
    exchange_mem_data(up, STR("0123456789"));
    exchange_mem_end(up, NULL);
    (void)exchange_mem_run(up);
    assert_int_equal(fixture_status(x), 200);
    assert_true(fixture_sent(x)->head->content_length < 0);
    assert_int_equal(exchange_mem_credit(up), 0);

    seen->stream_ops->set_window(seen->stream_user, SCRIPT_UPSTREAM_BODY, 4);
    (void)exchange_mem_run(up);
    assert_string_equal(fake_script.fed[SCRIPT_UPSTREAM_BODY], "0123");
    write_text("four");
    seen->stream_ops->set_window(seen->stream_user, SCRIPT_UPSTREAM_BODY, 100);
    (void)exchange_mem_run(up);
    assert_string_equal(fake_script.fed[SCRIPT_UPSTREAM_BODY], "0123456789.");
    write_text(" ten");
    finish(&f, NULL);
    assert_body(x, "four ten");
    assert_true(fixture_sent(x)->ended);
    (void)exchange_mem_run(x);
    fixture_finish(&f);
}

/* A module cannot make a truncated body look complete. */
static void test_truncated_upstream_body(void **state)
{
    (void)state;
    struct fixture f;
    setup(&f, SCRIPT_RESPONSE_MODIFIER, pass, true);
    struct exchange *x = fixture_get(&f, "/r");
    struct exchange *up = fixture_upstream(&f);
    fixture_head(up, 200, 10, NULL);
    (void)exchange_mem_run(up);
    seen->stream_ops->set_window(seen->stream_user, SCRIPT_UPSTREAM_BODY, 4);
    exchange_mem_data(up, STR("0123"));
    exchange_mem_reset(up, &(struct exchange_reset){.code = EXCHANGE_PEER_CLOSED});
    (void)exchange_mem_run(up);
    assert_string_equal(fake_script.fed[SCRIPT_UPSTREAM_BODY],
                        "0123!the peer closed the connection");
    assert_true(fixture_sent(x)->reset);
    assert_int_equal(fixture_sent(x)->reset_code, EXCHANGE_PEER_CLOSED);
    assert_int_equal(fixture_stats(&f).counts[PROXY_COUNTER_UPSTREAM_ERRORS], 1);
    (void)exchange_mem_run(x);
    fixture_finish(&f);
}

static void test_upstream_cancelled(void **state)
{
    (void)state;
    struct fixture f;
    setup(&f, SCRIPT_RESPONSE_MODIFIER, pass, true);
    struct exchange *x = fixture_get(&f, "/r");
    struct exchange *up = fixture_upstream(&f);
    fixture_head(up, 200, 10, NULL);
    (void)exchange_mem_run(up);
    seen->stream_ops->cancel(seen->stream_user, SCRIPT_UPSTREAM_BODY);
    assert_true(fixture_sent(up)->reset);
    (void)exchange_mem_run(up);
    write_text("own");
    finish(&f, NULL);
    assert_body(x, "own");
    assert_true(fixture_sent(x)->ended);
    (void)exchange_mem_run(x);
    fixture_finish(&f);
}

static void test_upstream_not_needed(void **state)
{
    (void)state;
    struct fixture f;
    setup(&f, SCRIPT_RESPONSE_MODIFIER, stream_instead, true);
    struct exchange *x = fixture_get(&f, "/r");
    struct exchange *up = fixture_upstream(&f);
    fixture_head(up, 200, 10, NULL);
    (void)exchange_mem_run(up);
    assert_true(fixture_sent(up)->reset);
    (void)exchange_mem_run(up);
    write_text("own");
    finish(&f, NULL);
    assert_body(x, "own");
    (void)exchange_mem_run(x);
    fixture_finish(&f);
}

static void test_upstream_body_consumed_without_replacement(void **state)
{
    (void)state;
    struct fixture f;
    setup(&f, SCRIPT_RESPONSE_MODIFIER, only_read, true);
    struct exchange *x = fixture_get(&f, "/r");
    struct exchange *up = fixture_upstream(&f);
    fixture_head(up, 200, 10, NULL);
    (void)exchange_mem_run(up);
    assert_error(x, 502, "response_modifier_failed");
    assert_true(fixture_sent(up)->reset);
    (void)exchange_mem_run(up);
    fixture_finish(&f);
}

static void test_request_body(void **state)
{
    (void)state;
    struct fixture f;
    setup(&f, SCRIPT_REQUEST_HANDLER, read_request, false);
    struct exchange *x = fixture_send(
        &f, &(struct client_request){.method = "POST", .target = "/r", .body = true, .length = 6});
    assert_int_equal(exchange_mem_credit(x), 100);
    exchange_mem_data(x, STR("abc"));
    exchange_mem_data(x, STR("def"));
    exchange_mem_end(x, NULL);
    (void)exchange_mem_run(x);
    assert_string_equal(fake_script.fed[SCRIPT_REQUEST_BODY], "abcdef.");
    write_text("x");
    finish(&f, NULL);
    assert_body(x, "x");
    (void)exchange_mem_run(x);
    fixture_finish(&f);
}

/* On a route with a service, the body belongs to the upstream after requestModifier. */
static void test_request_body_with_service(void **state)
{
    (void)state;
    static const struct {
        enum script_function function;
        int status;
    } rows[] = {{SCRIPT_REQUEST_MODIFIER, 201}, {SCRIPT_RESPONSE_MODIFIER, 299}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct fixture f;
        setup(&f, rows[i].function, read_request, true);
        struct exchange *x = fixture_send(
            &f,
            &(struct client_request){.method = "POST", .target = "/r", .body = true, .length = 6});
        struct exchange *up = NULL;
        if (rows[i].function == SCRIPT_RESPONSE_MODIFIER) {
            up = fixture_upstream(&f);
            fixture_head(up, 200, 10, NULL);
            (void)exchange_mem_run(up);
        }
        assert_int_equal(fixture_status(x), rows[i].status);
        if (up != NULL)
            (void)exchange_mem_run(up);
        finish(&f, NULL);
        (void)exchange_mem_run(x);
        fixture_finish(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_chunks),
        cmocka_unit_test(test_one_pull_per_loop_iteration),
        cmocka_unit_test(test_error),
        cmocka_unit_test(test_client_disconnect),
        cmocka_unit_test(test_no_body),
        cmocka_unit_test(test_upstream_body),
        cmocka_unit_test(test_truncated_upstream_body),
        cmocka_unit_test(test_upstream_cancelled),
        cmocka_unit_test(test_upstream_not_needed),
        cmocka_unit_test(test_upstream_body_consumed_without_replacement),
        cmocka_unit_test(test_request_body),
        cmocka_unit_test(test_request_body_with_service),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
