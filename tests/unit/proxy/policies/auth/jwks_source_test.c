#include <stdlib.h>

#include "core/base/container.h"
#include "proxy/policies/auth/jwks_source.h"
#include "testing.h"

static void test_internal_urls(void **state)
{
    (void)state;
    static const struct {
        const char *issuer;
        const char *internal;
        const char *url;
        const char *expected;
    } rows[] = {
        {"https://id/r", "", "https://id/r/token", "https://id/r/token"},
        {"https://id/r", "http://in:1", "https://id/r/token", "http://in:1/r/token"},
        {"https://id/r/", "http://in:1/", "https://id/token", "http://in:1/token"},
        {"https://id/r/", "http://in/x/", "https://id/r/token", "http://in/x/token"},
        {"https://id/r", "http://in/x", "https://id/rr/token", "http://in/rr/token"},
        {"https://id", "http://in", "https://id.example/token", "https://id.example/token"},
        {"https://id", "http://in", "https://id:1/token", "https://id:1/token"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        json_t *section = json_pack("{s:s}", "internalUrl", rows[i].internal);
        char *text = jwks_source_create(section, str_of(rows[i].issuer));
        const struct jwks_source s = jwks_source_parse(str_of(text));
        json_t *url = jwks_source_internal_url(&s, str_of(rows[i].url));
        assert_string_equal(json_string_value(url), rows[i].expected);
        json_decref(url);
        free(text);
        json_decref(section);
    }
}

/* Stored key sets are named by this text, so the plain form must not change. */
static void test_text(void **state)
{
    (void)state;
    json_t *section = json_pack("{s:s, s:s}", "jwks", "https://id/keys", "tlsCa", "a\nb\n");
    char *plain = jwks_source_create(NULL, STR("https://id"));
    char *text = jwks_source_create(section, STR("https://id"));
    const struct jwks_source s = jwks_source_parse(str_of(text));
    assert_string_equal(plain, "issuer https://id");
    assert_str(s.issuer, "");
    assert_str(s.jwks_uri, "https://id/keys");
    assert_str(s.ca_pem, "a\nb\n");
    assert_str(jwks_source_name(str_of(text)), "https://id");
    assert_str(jwks_source_name(STR("issuer https://id/realm?key=a")), "issuer https://id/realm");
    assert_str(jwks_source_shown_url(STR("https://ada:pw@id/token?key=a")), "id");
    free(text);
    free(plain);
    json_decref(section);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_internal_urls),
        cmocka_unit_test(test_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
