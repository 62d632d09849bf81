#include "core/base/container.h"
#include "core/credentials/htpasswd.h"
#include "core/credentials/password_hash.h"
#include "testing.h"

/* The hashes are from "openssl passwd" and "openssl sha1". */
static void test_hashes_work_for_callers_only(void **state)
{
    static const struct {
        const char *hash;
        const char *password;
    } rows[] = {
        {"$apr1$eWsY7DVC$dbA9TaT7TGCr8lFZ7b2pM.", "password"},
        {"$1$ab$ZTj46kRB5W/DcsgaphZJd/", "a much longer password than sixteen bytes"},
        {"{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=", "password"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        assert_true(password_hash_is_verifiable(str_of(rows[i].hash)));
        assert_false(password_hash_is_valid(str_of(rows[i].hash)));
        assert_true(password_hash_verify(rows[i].hash, str_of(rows[i].password)));
        assert_false(password_hash_verify(rows[i].hash, STR("Password")));
        assert_false(password_hash_verify(rows[i].hash, STR("")));
    }
}

static void test_other_texts_are_no_hashes(void **state)
{
    static const char *const rows[] = {
        "",
        "password",
        "abJnggxhB/yWI",
        "$apr1$",
        "$apr1$eWsY7DVC",
        "$apr1$eWsY7DVC$short",
        "$apr1$123456789$dbA9TaT7TGCr8lFZ7b2pM.",
        "{SHA}",
        "{PLAIN}password",
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        if (htpasswd_is_hash(str_of(rows[i])))
            fail_msg("%s", rows[i]);
    }
}

static void test_line_ends(void **state)
{
    static const char *const rows[] = {"# a\nada:x\n\nbob:y", "# a\r\nada:x\r\n\r\nbob:y\r\n",
                                       "# a\rada:x\r\rbob:y\r"};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct str rest = str_of(rows[i]);
        struct htpasswd_entry entry = {0};
        assert_true(htpasswd_next(&rest, &entry));
        assert_str(entry.hash, "x");
        assert_true(htpasswd_next(&rest, &entry));
        assert_str(entry.user, "bob");
        assert_str(entry.hash, "y");
        assert_int_equal(entry.line, 4);
        assert_false(htpasswd_next(&rest, &entry));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_hashes_work_for_callers_only),
        cmocka_unit_test(test_line_ends),
        cmocka_unit_test(test_other_texts_are_no_hashes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
