#include "core/shm/node_logs.h"
#include "core/shm/node_segment.h"
#include "proxy/request/fixture.h"
#include "proxy/request/modules/base/module_error.h"

static const char *thrown;

static void fail_with(struct script_exchange *x, struct script_outcome *o)
{
    (void)x;
    o->status = SCRIPT_THREW;
    o->text = str_of(thrown);
    o->module = STR("user");
    o->function = STR("requestHandler");
}

static void respond(struct script_exchange *x, struct script_outcome *o)
{
    (void)o;
    x->response_status = 200;
    x->response_sent = true;
}

/* Fails a request with text, and returns the resulting line of the module log. */
static struct node_logs_line log_of(struct fixture *f, struct node_segment *node, const char *text)
{
    static char bytes[NODE_LOGS_LINE_MAX];
    static struct node_logs_reader reader;
    struct node_logs_line line = {0};
    uint64_t lost = 0;
    thrown = text;
    (void)fixture_status(fixture_send(f, &(struct client_request){.target = "/r?a=b"}));
    assert_true(
        node_logs_read(node_segment_logs(node), 0, &reader, UINT64_MAX, bytes, &line, &lost));
    return line;
}

static void test_module_log_lines(void **state)
{
    (void)state;
    static const struct node_segment_options size = {
        .workers = 1, .rate_buckets = 64, .counts = 64, .upstreams = 8, .breakers = 8};
    struct proxy_options options = fixture_options;
    struct fixture f;
    struct err e = {0};
    int fd = -1;
    assert_int_equal(node_segment_create(&size, &fd, &options.node, &e), ERR_OK);
    (void)close(fd);
    fixture_init(&f, &options);
    fake_script.functions[SCRIPT_REQUEST_HANDLER] = fail_with;
    fixture_put(&f, MODEL_NAMESPACE, "{'name':'default'}");
    fixture_put(&f, MODEL_MODULE, "{'name':'lib','payload':'eA=='}");
    fixture_put(&f, MODEL_MODULE, "{'name':'user','payload':'eA=='}");
    fixture_put(&f, MODEL_ROUTE,
                "{'name':'r','paths':['/r'],'methods':['*'],'modules':['lib','user']}");

    struct node_logs_line l = log_of(&f, options.node, "user:4:29: Error: no");
    assert_str(l.ns, "default");
    assert_str(l.route, "r");
    assert_str(l.module, "user");
    assert_str(l.function, "requestHandler");
    assert_str(l.text, "Error: no");
    assert_str(l.file, "");
    assert_str(l.method, "GET");
    assert_str(l.path, "/r");
    assert_true(l.request.len > 0);
    assert_int_equal(l.line, 4);
    assert_int_equal(l.column, 29);
    assert_int_equal(l.status, 500);
    assert_int_equal(l.level, LOG_ERROR);

    l = log_of(&f, options.node, "user:a.ts:4:29: no");
    assert_str(l.file, "a.ts");
    l = log_of(&f, options.node, "lib:b.ts:5:1: no");
    assert_str(l.module, "user");
    assert_str(l.file, "lib:b.ts");
    assert_int_equal(l.line, 5);
    l = log_of(&f, options.node, "other:5:1: no");
    assert_str(l.text, "other:5:1: no");
    assert_int_equal(l.line, 0);

    fake_script.functions[SCRIPT_ERROR_HANDLER] = respond;
    fixture_put(&f, MODEL_ROUTE,
                "{'name':'r','paths':['/r'],'methods':['GET'],'modules':['lib','user']}");
    /* errorHandler may change the status */
    assert_int_equal(log_of(&f, options.node, "no").status, 0);
    fixture_finish(&f);
    node_segment_unmap(options.node);
}

static bool deny_logging(void *user)
{
    ++*(int *)user;
    return false;
}

static void test_module_log_rate_limit(void **state)
{
    (void)state;
    static const struct node_segment_options size = {
        .workers = 1, .rate_buckets = 64, .counts = 64, .upstreams = 8, .breakers = 8};
    static char bytes[NODE_LOGS_LINE_MAX];
    static struct node_logs_reader reader;
    struct proxy_options options = fixture_options;
    struct node_logs_line line = {0};
    struct fixture f;
    struct err e = {0};
    uint64_t lost = 0;
    int denied = 0;
    int fd = -1;
    assert_int_equal(node_segment_create(&size, &fd, &options.node, &e), ERR_OK);
    (void)close(fd);
    options.may_log_module_error = deny_logging;
    options.may_log_module_error_user = &denied;
    fixture_init(&f, &options);
    fake_script.functions[SCRIPT_REQUEST_HANDLER] = fail_with;
    fixture_put(&f, MODEL_NAMESPACE, "{'name':'default'}");
    fixture_put(&f, MODEL_MODULE, "{'name':'user','payload':'eA=='}");
    fixture_put(&f, MODEL_ROUTE, "{'name':'r','paths':['/r'],'methods':['*'],'modules':['user']}");
    thrown = "no";
    assert_int_equal(fixture_status(fixture_send(&f, &(struct client_request){.target = "/r"})),
                     500);
    assert_int_equal(denied, 1);
    assert_false(node_logs_read(node_segment_logs(options.node), 0, &reader, UINT64_MAX, bytes,
                                &line, &lost));
    fixture_finish(&f);
    node_segment_unmap(options.node);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_module_log_lines),
                                       cmocka_unit_test(test_module_log_rate_limit)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
