#include "core/base/container.h"
#include "core/codec/http/http2_head.h"
#include "testing.h"

static struct arena arena;
static struct http2_head head;
static const struct http1_limits limits = {
    .line_max = 20, .head_max = 200, .headers_max = 6, .trailer_max = 50};

static int setup(void **state)
{
    (void)state;
    arena_init(&arena, 64 * 1024);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    arena_finish(&arena);
    return 0;
}

/* fields has one "NAME: VALUE\n" per header. */
static void add(const char *fields)
{
    struct str rest = str_of(fields);
    while (rest.len > 0) {
        const size_t end = str_index(rest, '\n', 0);
        const struct str line = str_slice(rest, 0, end);
        const size_t colon = str_index(line, ':', 1);
        rest = str_skip(rest, end + 1);
        http2_head_add(&head, str_slice(line, 0, colon), str_skip(line, colon + 2));
    }
}

static const struct http1_error *request(const char *fields, bool ends)
{
    http2_head_begin_request(&head, &limits, &arena);
    add(fields);
    http2_head_end_request(&head, ends);
    return head.error;
}

#define GET ":method: GET\n:scheme: https\n:authority: h:1\n:path: /a\n"

/* Browsers send each cookie as a separate header. */
static void test_cookie_crumbs_count_as_one_header(void **state)
{
#define CRUMBS "cookie: a=1\ncookie: b=2\ncookie: c=3\ncookie: d=4\n"
    (void)state;
    assert_null(request(GET "a: 1\nb: 1\n" CRUMBS CRUMBS "c: 1\nd: 1\ne: 1\n", true));
    assert_int_equal(head.head.headers.n, 6);
    assert_str(http_head_find(&head.head.headers, HTTP_HEADER_COOKIE)->value,
               "a=1; b=2; c=3; d=4; a=1; b=2; c=3; d=4");
    assert_ptr_equal(request(GET "a: 1\nb: 1\n" CRUMBS "c: 1\nd: 1\ne: 1\nf: 1\n", true),
                     &http1_error_too_many_fields);
#undef CRUMBS
}

static void test_request(void **state)
{
    (void)state;
    assert_null(request(GET "cookie: a=1\nx-a: 1\ncookie: b=2\nte: trailers\n", true));
    assert_str(head.head.method, "GET");
    assert_str(head.head.scheme, "https");
    assert_str(head.head.authority, "h:1");
    assert_str(head.head.host, "h");
    assert_str(head.head.target, "/a");
    assert_int_equal(head.head.version, HTTP_2);
    assert_true(head.head.no_body);
    assert_true(head.head.te_trailers);
    assert_int_equal(head.head.content_length, 0);
    assert_int_equal(head.head.headers.n, 2);
    assert_str(http_head_find(&head.head.headers, HTTP_HEADER_COOKIE)->value, "a=1; b=2");

    assert_null(request(":method: POST\n:scheme: HTTP\n:path: /\nhost: h\ncontent-length: 3\n"
                        "expect: 100-continue\n",
                        false));
    assert_str(head.head.authority, "h");
    assert_str(head.head.scheme, "http");
    assert_int_equal(head.head.content_length, 3);
    assert_true(head.head.expect_continue);
    assert_int_equal(head.head.headers.n, 0);
}

static void test_connect(void **state)
{
    (void)state;
    assert_null(request(":method: CONNECT\n:authority: h:80\n", false));
    assert_str(head.head.target, "h:80");
    assert_null(request(":method: CONNECT\n:protocol: websocket\n:scheme: https\n:authority: h\n"
                        ":path: /chat\n",
                        false));
    assert_str(head.head.method, "GET");
    assert_str(head.head.upgrade, "websocket");
    assert_true(head.head.no_body);
}

static void test_invalid_requests(void **state)
{
    (void)state;
    static const struct {
        const char *fields;
        const struct http1_error *error;
    } heads[] = {
        {GET "host: other\n", &http1_error_bad_host},
        {GET "host: h:1\nhost: h:1\n", &http1_error_several_hosts},
        {":method: GET\n:scheme: http\n:authority: a@b\n:path: /\n", &http1_error_bad_host},
        {":method: GET\n:scheme: ftp\n:authority: h\n:path: /\n", &http1_error_bad_target},
        {":method: GET\n:scheme: http\n:authority: h\n:path: *\n", &http1_error_bad_target},
        {":method: GET\n:scheme: http\n:authority: h\n:path: /a#b\n", &http1_error_bad_target},
        {":method: G T\n:scheme: http\n:authority: h\n:path: /\n", &http1_error_bad_method},
        {":method: CONNECT\n:authority: h\n", &http1_error_bad_target},
        {":method: GET\n:scheme: http\n:authority: h\n:path: /aaaaaaaaaaaaaaaaaaaaaaa\n",
         &http1_error_line_too_long},
        {GET "content-length: 1\ncontent-length: 1\n", &http1_error_several_content_lengths},
        {GET "content-length: +1\n", &http1_error_bad_content_length},
        {GET "expect: much\n", &http1_error_bad_expect},
        {GET "a b: 1\n", &http1_error_bad_field_name},
        {GET "a: 1\r2\n", &http1_error_bad_field_value},
        {GET "a: 1\nb: 1\nc: 1\nd: 1\ne: 1\nf: 1\ng: 1\n", &http1_error_too_many_fields},
        {GET
         "a: "
         "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
         "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
         "a\n",
         &http1_error_head_too_large},
    };
    for (size_t i = 0; i < ARRAY_LEN(heads); i++)
        assert_ptr_equal(request(heads[i].fields, false), heads[i].error);
}

static void test_values_are_trimmed(void **state)
{
    (void)state;
    assert_null(request(GET "a:  \t1 2 \nb:  \nte: trailers \ncontent-length: 3 \n", false));
    assert_false(head.is_malformed);
    assert_str(head.head.headers.v[0].value, "1 2");
    assert_str(head.head.headers.v[1].value, "");
    assert_int_equal(head.head.content_length, 3);
    assert_ptr_equal(request(GET "a: 1\r \n", true), &http1_error_bad_field_value);
    assert_non_null(request(":method: GET\n:scheme: http\n:authority: h\n:path: /a \n", true));
}

/* Violations that are specific to HTTP/2. */
static void test_malformed(void **state)
{
    static const char *const heads[] = {
        ":scheme: https\n:authority: h\n:path: /\n",
        ":method: GET\n:authority: h\n:path: /\n",
        ":method: GET\n:scheme: https\n:authority: h\n",
        ":method: GET\n:scheme: https\n:path: /\n",
        ":method: GET\n:scheme: https\n:authority: h\n:path: \n",
        ":method: GET\n:scheme: https\n:authority: h\na: 1\n:path: /\n",
        ":method: GET\n:scheme: https\nhost: h\n:path: /\n",
        ":method: CONNECT\n",
        ":method: CONNECT\n:authority: h:1\n:path: /\n",
        ":method: CONNECT\n:protocol: websocket\n:authority: h\n:path: /\n",
        GET ":path: /b\n",
        GET ":status: 200\n",
        GET ":other: 1\n",
        GET ":protocol: websocket\n",
        GET "Host: h:1\n",
        GET "x-A: 1\n",
        GET "connection: close\n",
        GET "keep-alive: 1\n",
        GET "proxy-connection: close\n",
        GET "transfer-encoding: chunked\n",
        GET "upgrade: h2c\n",
        GET "te: gzip\n",
        GET "content-length: 1\n",
        GET "content-length: x\n",
        GET "content-length: 0\ncontent-length: 0\n",
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(heads); i++) {
        (void)request(heads[i], true);
        if (!head.is_malformed)
            fail_msg("taken: %s", heads[i]);
    }
    assert_null(request(GET "content-length: 0\nte: Trailers\n", true));
    assert_false(head.is_malformed);
    http2_head_begin_trailers(&head, &limits, &arena);
    add(":path: /\n");
    assert_true(head.is_malformed);
}

static void test_response(void **state)
{
    (void)state;
    http2_head_begin_response(&head, &limits, &arena);
    add(":status: 200\ngrpc-status: 0\n");
    http2_head_end_response(&head, true, STR("POST"));
    assert_null(head.error);
    assert_int_equal(head.head.status, 200);
    assert_true(head.head.ends_message);

    http2_head_begin_response(&head, &limits, &arena);
    add(":status: 200\ncontent-length: 7\n");
    http2_head_end_response(&head, false, STR("HEAD"));
    assert_true(head.head.no_body);
    assert_int_equal(head.head.content_length, 7);

    http2_head_begin_response(&head, &limits, &arena);
    add(":status: 101\n");
    http2_head_end_response(&head, false, STR("GET"));
    assert_ptr_equal(head.error, &http1_error_bad_switch);
}

static void test_trailers(void **state)
{
    (void)state;
    http2_head_begin_trailers(&head, &limits, &arena);
    add("x-sum: 1\nauthorization: me\n");
    assert_null(head.error);
    assert_int_equal(head.head.headers.n, 1);
    assert_str(head.head.headers.v[0].name, "x-sum");
    add("x-long: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\n");
    assert_non_null(head.error);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
        T(test_request),   T(test_cookie_crumbs_count_as_one_header),
        T(test_connect),   T(test_invalid_requests),
        T(test_response),  T(test_trailers),
        T(test_malformed), T(test_values_are_trimmed),
#undef T
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
