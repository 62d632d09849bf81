#include "model/model.h"
#include "testing.h"
#include "upstream/sticky_cookie.h"

static char ns[] = "shop";
static char name[] = "cart";
static char cookie[] = "__Host-pin";
static char salt[] = "pepper";
static char none[] = "";
static const struct model_service service = {
    .ns = ns,
    .name = name,
    .upstream.sticky = {.cookie = cookie, .path = none, .domain = none, .salt = salt}};

/* Nodes of different releases must agree on it. */
#define TOKEN "ac19fe1a170c342670620173"
#define OTHER ".0123456789abcdef01234567"

static void test_token_is_stable(void **state)
{
    (void)state;
    struct model_service unsalted = service;
    unsalted.upstream.sticky.salt = none;
    const struct sticky_cookie_token t = sticky_cookie_token_of(&service, STR("http://a"));
    const struct sticky_cookie_token u = sticky_cookie_token_of(&unsalted, STR("http://a"));
    assert_str(((struct str){t.text, sizeof(t.text)}), TOKEN);
    assert_memory_not_equal(t.text, u.text, sizeof(t.text));
}

static void test_only_tokens_are_kept_and_at_most_eight(void **state)
{
    (void)state;
    struct http_header v[] = {
        {STR("Cookie"), STR("a=b; __Host-pin=<script>" OTHER "." TOKEN), HTTP_HEADER_COOKIE},
        {STR("Cookie"), STR("__Host-pin=" OTHER OTHER OTHER OTHER OTHER OTHER OTHER OTHER),
         HTTP_HEADER_COOKIE},
    };
    const struct http_headers headers = {.v = v, .n = 2, .cap = 2};
    const struct sticky_cookie_token t = sticky_cookie_token_of(&service, STR("http://a"));
    struct arena a;
    struct str text = {0};
    arena_init(&a, 4096);
    assert_true(sticky_cookie_build(&service, &headers, &t, false, &a, &text));
    assert_str(text, "__Host-pin=" TOKEN OTHER OTHER OTHER OTHER OTHER OTHER OTHER
                     "; Path=/; HttpOnly; SameSite=Lax; Secure");
    arena_finish(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_token_is_stable),
        cmocka_unit_test(test_only_tokens_are_kept_and_at_most_eight),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
