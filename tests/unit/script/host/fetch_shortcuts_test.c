/* The shortcuts of the runtime library must not be visible: lazy files, headers as one string, the
 * request summary, and bodies that become streams on demand. */
#include "script/script_fixture.h"

#define PROGRAM(body) "export default { async fetch(request: any) { " body " } };"

static struct fixture *create(const char *source)
{
    struct fixture *f = fixture_create(NULL);
    f->route.service[0] = '\0';
    fixture_module(f, source);
    return f;
}

static const char *call(struct fixture *f)
{
    fixture_call(f, SCRIPT_REQUEST_HANDLER);
    assert_string_equal(f->text, "");
    return buf_cstr(&f->x.response_body);
}

static void add_header(struct fixture *f, const char *name, const char *value)
{
    assert_true(http_head_add(&f->x.request_headers, &f->arena, str_of(name), str_of(value)));
}

static void headers_are_the_same_before_and_after_parsing(void **state)
{
    (void)state;
    struct fixture *f = create(
        PROGRAM("const h = request.headers;"
                "const read = () => ['A', 'x-a', 'b', 'empty', 'host', 'content-length', 'c']"
                "    .map((name) => `${h.has(name)} ${h.get(name)}`).join('|');"
                "const before = read(), names = [...h.keys()];"
                "return new Response(`${before} ${before === read()} ${names}`);"));
    fixture_begin(f);
    f->x.content_length = 0;
    add_header(f, "X-A", "a: b:");
    add_header(f, "A", "1");
    add_header(f, "Empty", "");
    add_header(f, "a", "2");
    assert_string_equal(call(f), "true 1, 2|true a: b:|false null|true |true example.com|true 0|"
                                 "false null true a,empty,x-a");
    fixture_destroy(f);
}

static void the_summary_follows_the_request(void **state)
{
    (void)state;
    struct fixture *f =
        create(PROGRAM("return new Response(`${request.method} ${request.body !== null}`);"));
    static const char *const methods[] = {"GET",   "POST",    "PUT",   "DELETE",
                                          "PATCH", "OPTIONS", "PURGE", "HEAD"};
    for (size_t i = 0; i < ARRAY_LEN(methods); i++) {
        char expected[32];
        (void)snprintf(expected, sizeof(expected), "%s %s", methods[i], i % 2 ? "true" : "false");
        fixture_begin(f);
        f->x.method = str_of(methods[i]);
        f->x.content_length = (int64_t)(i % 2);
        assert_string_equal(call(f), expected);
    }
    fixture_drop_program(f);
    fixture_add(f, "first", "typescript",
                "export const requestHandler = (ctx: any) => { ctx.request().method = 'PUT'; };");
    fixture_add(f, "m", "typescript", PROGRAM("return new Response(request.method);"));
    fixture_link(f);
    fixture_begin(f);
    assert_string_equal(call(f), "PUT");
    fixture_destroy(f);
}

static void a_body_that_is_passed_on_is_used(void **state)
{
    (void)state;
    struct fixture *f = create(PROGRAM(
        "const a = new Response('one'), b = new Response(a.body), seen = [a.bodyUsed];"
        "seen.push(await b.text(), a.bodyUsed, a.body.locked, await a.text().catch((e) => e.name));"
        "const c = new Response('two'), d = new Response(c.body);"
        "seen.push(c.body === d.body, c.body instanceof ReadableStream);"
        "seen.push((await c.body.getReader().read()).value.length, d.bodyUsed);"
        "const e = Response.json(seen);"
        "return new Response(e.body, e);"));
    fixture_begin(f);
    assert_string_equal(call(f), "[false,\"one\",true,true,\"TypeError\",true,true,3,true]");
    assert_string_equal(fixture_header(&f->x.response_headers, "Content-Type"), "application/json");
    fixture_destroy(f);
}

/* The module's getter makes the CPU limit terminate the load of a file of the runtime library. */
static void an_interrupted_load_is_repeated(void **state)
{
    (void)state;
    struct script_limits limits = fixture_limits();
    limits.cpu_ms = 300;
    struct fixture *f = fixture_create(&limits);
    fixture_module(f, "const { defineProperty } = Object; let calls = 0;"
                      "export const requestHandler = (ctx: any) => {"
                      "    Object.defineProperty = calls++ > 0 ? defineProperty : (o, name, d) => {"
                      "        while (name === Symbol.iterator);"
                      "        return defineProperty(o, name, d); };"
                      "    ctx.response().send([...new Headers({ a: 'b' })].join()); };");
    (void)fixture_handle(f);
    assert_int_equal(f->status, SCRIPT_CPU);
    assert_string_equal(fixture_handle(f), "a,b");
    fixture_destroy(f);
}

static const struct CMUnitTest tests[] = {
    cmocka_unit_test(headers_are_the_same_before_and_after_parsing),
    cmocka_unit_test(the_summary_follows_the_request),
    cmocka_unit_test(a_body_that_is_passed_on_is_used),
    cmocka_unit_test(an_interrupted_load_is_repeated),
};

FIXTURE_MAIN(tests)
