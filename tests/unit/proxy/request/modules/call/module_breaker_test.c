#include "core/shm/node_breakers.h"
#include "core/shm/node_segment.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/fixture.h"
#include "proxy/request/modules/call/module_breaker.h"

static struct node_segment *node;

static void respond(struct script_exchange *x, struct script_outcome *o)
{
    (void)o;
    x->response_status = 200;
    x->response_sent = true;
}

static void setup(struct fixture *f)
{
    static const struct node_segment_options size = {
        .workers = 1, .rate_buckets = 64, .counts = 64, .upstreams = 8, .breakers = 8};
    struct proxy_options options = fixture_options;
    struct err e = {0};
    int fd = -1;
    assert_int_equal(node_segment_create(&size, &fd, &node, &e), ERR_OK);
    (void)close(fd);
    options.node = node;
    fixture_init(f, &options);
    fake_script.functions[SCRIPT_REQUEST_HANDLER] = respond;
    fixture_put(f, MODEL_NAMESPACE, "{'name':'default'}");
    fixture_put(f, MODEL_MODULE, "{'name':'m','payload':'eA=='}");
    fixture_put(f, MODEL_MODULE, "{'name':'n','payload':'eA=='}");
    fixture_put(f, MODEL_ROUTE, "{'name':'r','paths':['/r'],'methods':['*'],'modules':['m']}");
    fixture_put(f, MODEL_ROUTE,
                "{'name':'other','paths':['/other'],'methods':['*'],'modules':['m','n']}");
}

static struct exchange *client_request(struct fixture *f, const char *target)
{
    return fixture_send(f, &(struct client_request){.target = target});
}

static void test_disabled_route_reports_reason(void **state)
{
    (void)state;
    struct fixture f;
    setup(&f);
    assert_int_equal(fixture_status(client_request(&f, "/r")), 200);
    /* 3 is the route's fingerprint in fake_script.h. */
    const struct node_breakers_target target_route = {3, STR("default/r"), STR("a \"m\""), 0};
    assert_true(node_breakers_disable(node_segment_breakers(node), &target_route,
                                      NODE_BREAKERS_KILLS, 3, 1700000000000));
    struct exchange *x = client_request(&f, "/r");
    assert_error(x, 503, "module_disabled");
    const char *text =
        "module a ?m? of route default/r is disabled since 2023-11-14T22:13:20.000Z: 3 "
        "workers hung in it and were killed";
    assert_true(str_contains(buf_str(&fixture_sent(x)->data), str_of(text)));
    assert_int_equal(fixture_status(client_request(&f, "/other")), 200);
    fixture_finish(&f);
    node_segment_unmap(node);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_disabled_route_reports_reason),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
