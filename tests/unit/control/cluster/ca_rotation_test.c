/* Tests the decisions of a CA rotation on views that no etcd made. */
#include <unistd.h>

#include "control/cluster/ca_rotation.h"
#include "control/cluster/join/cluster_files.h"
#include "core/base/now.h"
#include "core/base/private_file.h"
#include "core/base/time_units.h"
#include "core/codec/json/json.h"
#include "core/codec/json/json_access.h"
#include "core/codec/x509/cluster_ca.h"
#include "testing.h"

static char dir[32];
static struct cluster_files files;
static struct ca_registry_view view;
static json_int_t revision;

static void commit(json_t *changes)
{
    const char *key = NULL;
    json_t *value = NULL;
    revision++;
    json_object_foreach(changes, key, value)
    {
        if (json_object_set_new(value, "revision", json_integer(revision)) == 0)
            (void)json_object_set(view.entries, key, value);
        else
            (void)json_object_del(view.entries, key);
    }
    json_decref(changes);
}

static void put(const char *key, json_t *value)
{
    commit(json_pack("{s:o}", key, value));
}

/* Every node has the first node's certificate. */
static void report(const char *key, bool has_key)
{
    const struct cluster_ca_fingerprint ca =
        cluster_ca_fingerprint(str_of(ca_rotation_newest_ca(&view)));
    put(key, json_pack("{s:I, s:s, s:s}", "applied",
                       json_get_int(ca_registry_get(&view, "state", ""), "revision"), "certificate",
                       files.cert, "key", has_key ? ca.text : ""));
}

/* Returns the number of changes. */
static size_t step(const char *key, int64_t days_from_now)
{
    const struct ca_rotation_node self = {"dgate", "a", &files, key,
                                          now_wall_ms() + days_from_now * MS_PER_DAY};
    json_t *changes = ca_rotation_step(&view, &self);
    const size_t count = json_object_size(changes);
    commit(changes);
    return count;
}

static int setup(void **state)
{
    (void)state;
    (void)snprintf(dir, sizeof(dir), "/tmp/dgate-ca-XXXXXX");
    assert_non_null(mkdtemp(dir));
    assert_int_equal(cluster_files_open(&files, dir, NULL), ERR_OK);
    assert_int_equal(cluster_files_bootstrap(&files, "dgate", "a", "10.0.0.1", NULL), ERR_OK);
    view = (struct ca_registry_view){.entries = json_object(),
                                     .members = json_pack("{s:{s:s}}", "a", "id", "1"),
                                     .live = json_pack("{s:{}}", "a")};
    put("state", ca_rotation_first_state(files.ca_cert));
    report("node/a", true);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    json_decref(view.entries);
    json_decref(view.members);
    json_decref(view.live);
    cluster_files_finish(&files);
    assert_true(cluster_files_leave(dir));
    return rmdir(dir);
}

static void add_member(const char *name)
{
    (void)json_object_set_new(view.members, name, json_pack("{s:s}", "id", name));
}

static void test_rotates_before_the_ca_expires(void **state)
{
    (void)state;
    static const char *const phases[] = {"trust", "issue", "retire"};
    assert_int_equal(step(files.ca_key, CLUSTER_FILES_CA_DAYS - 366), 0);
    (void)step(files.ca_key, CLUSTER_FILES_CA_DAYS - 364);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(step(NULL, 0), 0);
        assert_string_equal(ca_rotation_phase(&view), phases[i]);
        report("node/a", true);
        assert_int_equal(step(NULL, 0), 1);
    }
    assert_string_equal(ca_rotation_phase(&view), "");
    assert_null(cluster_ca_find_by_key(
        str_of(json_get_text(ca_registry_get(&view, "state", ""), "trust")), str_of(files.ca_key)));
}

static void test_seals_the_key_for_members_only(void **state)
{
    (void)state;
    add_member("b");
    report("node/b", false);
    report("node/w", false);
    assert_int_equal(step(files.ca_key, 0), 1);
    const struct str sealed = str_of(json_get_text(ca_registry_get(&view, "key/", "b"), "sealed"));
    char *key = cluster_ca_unseal(str_of(files.key), sealed);
    assert_string_equal(key, files.ca_key);
    assert_null(cluster_ca_unseal(str_of(files.ca_key), sealed));
    assert_int_equal(step(files.ca_key, 0), 0);
    free(key);
}

static void test_a_removal_counts_when_the_member_is_gone(void **state)
{
    (void)state;
    add_member("b");
    report("node/b", true);
    put("removed/b", json_pack("{s:s}", "member", "b"));
    assert_int_equal(step(files.ca_key, 0), 0);
    assert_false(ca_registry_is_removed(&view, "b"));
    (void)json_object_del(view.members, "b");
    assert_string_equal(ca_rotation_phase(&view), "requested");
    (void)step(files.ca_key, 0);
    (void)step(files.ca_key, 0);
    assert_string_equal(ca_rotation_phase(&view), "trust");
    assert_true(ca_registry_is_removed(&view, "b"));
}

static void test_waits_for_earlier_versions(void **state)
{
    (void)state;
    (void)json_object_set_new(view.live, "old", json_object());
    put("request", json_object());
    assert_int_equal(step(files.ca_key, 0), 0);
    json_t *waiting = ca_rotation_waiting_for(&view);
    assert_string_equal(json_get_text(json_array_get(waiting, 0), "id"), "old");
    json_decref(waiting);
    report("node/old", false);
    (void)step(files.ca_key, 0);
    assert_string_equal(ca_rotation_phase(&view), "trust");
}

static void test_starts_over_if_the_new_key_is_lost(void **state)
{
    (void)state;
    put("request", json_object());
    (void)step(files.ca_key, 0);
    const struct cluster_ca_fingerprint lost =
        cluster_ca_fingerprint(str_of(ca_rotation_newest_ca(&view)));
    put("key/a", json_null());
    (void)step(NULL, 0);
    const struct cluster_ca_fingerprint next =
        cluster_ca_fingerprint(str_of(ca_rotation_newest_ca(&view)));
    assert_string_equal(ca_rotation_phase(&view), "trust");
    assert_string_not_equal(lost.text, next.text);
}

static void test_bounds_the_list_of_removed_nodes(void **state)
{
    (void)state;
    char key[32];
    for (int i = 0; i < 258; i++) {
        (void)snprintf(key, sizeof(key), "removed/n%d", i);
        put(key, json_object());
    }
    while (step(files.ca_key, 0) > 0)
        continue;
    assert_false(ca_registry_is_removed(&view, "n1"));
    assert_true(ca_registry_is_removed(&view, "n2"));
}

static void test_completes_an_interrupted_replacement(void **state)
{
    (void)state;
    char path[64];
    struct cluster_files again;
    (void)snprintf(path, sizeof(path), "%s/cluster/replacement", dir);
    assert_true(private_file_write(
        path, STR("{\"ca.pem\":\"ca\",\"node.key\":\"key\",\"node.pem\":\"cert\"}")));
    for (int i = 0; i < 2; i++) {
        assert_int_equal(cluster_files_open(&again, dir, NULL), ERR_OK);
        assert_string_equal(again.key, "key");
        assert_string_equal(again.cert, "cert");
        assert_int_not_equal(access(path, F_OK), 0);
        cluster_files_finish(&again);
    }
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_rotates_before_the_ca_expires),
        TEST(test_seals_the_key_for_members_only),
        TEST(test_a_removal_counts_when_the_member_is_gone),
        TEST(test_waits_for_earlier_versions),
        TEST(test_starts_over_if_the_new_key_is_lost),
        TEST(test_bounds_the_list_of_removed_nodes),
        TEST(test_completes_an_interrupted_replacement),
    };
    json_text_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
