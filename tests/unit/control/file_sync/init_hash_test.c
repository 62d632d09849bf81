#include "control/file_sync/init_hash.h"
#include "testing.h"

static struct init_hash hash_of(const char *cert, bool is_watched)
{
    json_t *entry = json_pack("{s:s, s:s}", "name", "tls.test", "cert", cert);
    json_t *files = is_watched ? json_pack("{s:s}", "cert", "/etc/site.pem") : NULL;
    const struct init_hash h = init_hash_of_entry(entry, files);
    json_decref(entry);
    json_decref(files);
    return h;
}

static void test_renewal_keeps_the_hash(void **state)
{
    (void)state;
    const struct init_hash watched = hash_of("old", true);
    const struct init_hash given = hash_of("old", false);
    const struct init_hash renewed = hash_of("renewed", true);
    const struct init_hash edited = hash_of("renewed", false);
    assert_true(init_hash_is(&renewed, str_of(watched.text)));
    assert_false(init_hash_is(&edited, str_of(given.text)));
}

/* Stores up to format 15 have the hash of the entry with its certificate. */
static void test_stored_hash_with_contents(void **state)
{
    (void)state;
    const struct init_hash stored = hash_of("old", false);
    const struct init_hash same = hash_of("old", true);
    const struct init_hash other = hash_of("other", true);
    assert_true(init_hash_is(&same, str_of(stored.text)));
    assert_false(init_hash_is(&other, str_of(stored.text)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_renewal_keeps_the_hash),
        cmocka_unit_test(test_stored_hash_with_contents),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
