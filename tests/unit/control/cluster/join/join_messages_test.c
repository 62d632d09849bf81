/* Tests the join protocol between two nodes, with files in temporary directories. */
#include <sys/stat.h>

#include "control/cluster/join/join_messages.h"
#include "core/codec/json/json.h"
#include "core/codec/x509/certificate.h"
#include "testing.h"

static char dirs[2][32];
static struct cluster_files member;
static struct cluster_files other;
static struct buf csr;

static const struct join_messages one = {"dgate", "a long secret", "one", "10.0.0.1", false};
static const struct join_messages two = {"dgate", "a long secret", "two", "10.0.0.2", false};

static int setup(void **state)
{
    (void)state;
    for (int i = 0; i < 2; i++) {
        (void)snprintf(dirs[i], sizeof(dirs[i]), "/tmp/dgate-entry-XXXXXX");
        assert_non_null(mkdtemp(dirs[i]));
    }
    buf_init(&csr, 65536);
    assert_int_equal(cluster_files_open(&member, dirs[0], NULL), ERR_OK);
    assert_int_equal(cluster_files_open(&other, dirs[1], NULL), ERR_OK);
    assert_false(cluster_files_is_admitted(&member));
    assert_int_equal(cluster_files_bootstrap(&member, "dgate", "one", "10.0.0.1", NULL), ERR_OK);
    assert_int_equal(cluster_files_create_csr(&other, "two", &csr, NULL), ERR_OK);
    return 0;
}

static int teardown(void **state)
{
    static const char *const names[] = {"ca.pem", "ca.key",  "node.pem", "node.key",
                                        "others", "joining", ""};
    char path[64];
    (void)state;
    cluster_files_finish(&member);
    cluster_files_finish(&other);
    buf_finish(&csr);
    for (int i = 0; i < 2; i++) {
        for (size_t n = 0; n < sizeof(names) / sizeof(names[0]); n++) {
            (void)snprintf(path, sizeof(path), "%s/cluster/%s", dirs[i], names[n]);
            (void)remove(path);
        }
        (void)remove(dirs[i]);
    }
    return 0;
}

static void test_admits_with_the_right_token(void **state)
{
    (void)state;
    struct cluster_files again;
    struct certificate *c = NULL;
    json_t *request = join_messages_create_request(&two, buf_str(&csr));
    json_t *response = join_messages_create_response(&one, &member, STR("https://10.0.0.1:2379"),
                                                     request, false, NULL);
    assert_non_null(response);
    assert_int_equal(join_messages_read_response(&two, &other, request, response, NULL), ERR_OK);
    assert_int_equal(cluster_files_open(&again, dirs[1], NULL), ERR_OK);
    assert_true(cluster_files_is_admitted(&again));
    assert_string_equal(again.ca_cert, member.ca_cert);
    assert_string_equal(again.members, "https://10.0.0.1:2379");
    assert_int_equal(certificate_read(str_of(again.cert), str_of(again.key), &c, NULL), ERR_OK);
    assert_true(certificate_matches_host(c, "10.0.0.2") &&
                !certificate_matches_host(c, "10.0.0.1"));
    certificate_unref(c);
    cluster_files_finish(&again);
    json_decref(request);
    json_decref(response);
}

static void test_rejects_invalid_requests(void **state)
{
    (void)state;
    const struct {
        struct join_messages joiner;
        struct join_messages responder;
        bool is_local;
        enum err_code code;
    } rows[] = {
        {{"dgate", "a guess", "two", "h", false}, one, true, ERR_FORBIDDEN},
        {{"dgate", "", "two", "h", false}, {"dgate", "", "one", "h", false}, false, ERR_FORBIDDEN},
        {{"dgate", "", "two", "h", false},
         {"dgate", "", "one", "h", false},
         true,
         ERR_FORBIDDEN}, /* possibly through a proxy */
        {{"dgate", "", "two", "h", false}, {"dgate", "", "one", "localhost", false}, true, ERR_OK},
        {{"other", "a long secret", "two", "h", false}, one, true, ERR_CONFLICT},
        {{"dgate", "a long secret", "one", "h", false}, one, true, ERR_CONFLICT},
        {{"dgate", "a long secret", "two", "", false}, one, true, ERR_INVALID},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct err e = {0};
        json_t *request = join_messages_create_request(&rows[i].joiner, buf_str(&csr));
        json_t *response = join_messages_create_response(&rows[i].responder, &member, STR("m"),
                                                         request, rows[i].is_local, &e);
        assert_int_equal(e.code, rows[i].code);
        assert_true((response != NULL) == (rows[i].code == ERR_OK));
        json_decref(request);
        json_decref(response);
    }
}

/* A man in the middle redirects the new node to another cluster. */
static void test_rejects_a_tampered_response(void **state)
{
    (void)state;
    struct err e = {0};
    json_t *request = join_messages_create_request(&two, buf_str(&csr));
    json_t *response = join_messages_create_response(&one, &member, STR("m"), request, false, NULL);
    (void)json_object_set_new(response, "members", json_string("https://10.6.6.6:2379"));
    assert_int_equal(join_messages_read_response(&two, &other, request, response, &e),
                     ERR_FORBIDDEN);
    assert_false(cluster_files_is_admitted(&other));
    json_decref(request);
    json_decref(response);
}

static void test_leave_removes_the_directory(void **state)
{
    (void)state;
    struct cluster_files f;
    char dir[] = "/tmp/dgate-entry-XXXXXX";
    assert_non_null(mkdtemp(dir));
    assert_false(cluster_files_leave(dir));
    assert_int_equal(cluster_files_open(&f, dir, NULL), ERR_OK);
    assert_int_equal(cluster_files_bootstrap(&f, "dgate", "one", "10.0.0.1", NULL), ERR_OK);
    cluster_files_finish(&f);
    assert_true(cluster_files_leave(dir));
    assert_int_equal(rmdir(dir), 0); /* the directory is empty */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_admits_with_the_right_token, setup, teardown),
        cmocka_unit_test_setup_teardown(test_rejects_invalid_requests, setup, teardown),
        cmocka_unit_test_setup_teardown(test_rejects_a_tampered_response, setup, teardown),
        cmocka_unit_test(test_leave_removes_the_directory),
    };
    json_text_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
