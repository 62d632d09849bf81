#include "config/file/keys/keys.h"
#include "config/file/reload/reloadable.h"
#include "core/base/buf.h"
#include "core/codec/yaml/yaml.h"
#include "testing.h"

static struct config *make(const char *text)
{
    struct err e = {0};
    struct config *c = NULL;
    json_t *keys = yaml_parse(str_of(text), NULL, NULL, NULL, &e);
    assert_non_null(keys);
    json_t *json = json_pack("{s:n, s:o}", "file", "keys", keys);
    if (config_from_json(json, &c, &e) != ERR_OK)
        fail_msg("%s", e.msg);
    json_decref(json);
    return c;
}

/* expected: "path running wanted;" for every deferred key. */
static void merge(const char *running, const char *wanted, const char *expected, bool equal)
{
    struct config *a = make(running);
    struct config *b = make(wanted);
    struct config *merged = NULL;
    struct reloadable_deferred_list deferred = {0};
    struct err e = {0};
    struct buf got;
    buf_init(&got, 4096);
    if (reloadable_merge(a, b, &merged, &deferred, &e) != ERR_OK)
        fail_msg("%s", e.msg);
    for (size_t i = 0; i < deferred.n; i++)
        assert_true(buf_addf(&got, "%s %s %s;", deferred.v[i].path, deferred.v[i].running,
                             deferred.v[i].wanted));
    assert_string_equal(buf_cstr(&got), expected);
    buf_finish(&got);
    assert_int_equal(reloadable_equal(a, merged), equal);
    reloadable_deferred_finish(&deferred);
    config_destroy(a);
    config_destroy(b);
    config_destroy(merged);
}

static void test_deferred_keys(void **state)
{
    (void)state;
    merge("{}", "{}", "", true);
    merge("{}", "log_level: debug", "", false);
    merge("{}", "proxy: {global_headers: {A: b}}", "", false);
    merge("{}", "limits: {header_max: 2048}", "", false);
    merge("{}", "workers: 3", "workers 0 3;", true);
    merge("{}", "{workers: 3, log_json: true}", "workers 0 3;", false);
    merge("storage: {type: memory}", "storage: {dir: /x}",
          "storage.type \"memory\" \"file\";storage.dir \".dgate/data\" \"/x\";", true);
    merge("proxy: {port: 80}", "proxy: {port: 81, host: 127.0.0.1}",
          "proxy.host \"0.0.0.0\" \"127.0.0.1\";proxy.port 80 81;", true);
    merge("proxy: {host: [127.0.0.1]}", "proxy: {host: 127.0.0.1}", "", true);
    merge("{}", "proxy: {host: [127.0.0.1, \"::1\"]}",
          "proxy.host \"0.0.0.0\" [\"127.0.0.1\",\"::1\"];", true);
    merge("admin: {enabled: false}", "{}", "admin.enabled false true;", true);
    merge("{}", "admin: {health_port: 0, health_host: \"::1\", health_metrics: true}",
          "admin.health_port -1 0;admin.health_host [] \"::1\";admin.health_metrics false true;",
          true);
    merge("{}", "proxy: {health_path: /up}", "", false);
    merge("{}", "limits: {node_counts: 2048}", "limits.node_counts 16384 2048;", true);
}

static void test_map_added_or_removed(void **state)
{
    (void)state;
    merge("{}", "test_server: {port: 1}", "test_server absent present;", true);
    merge("test_server: {port: 1, global_headers: {A: b}}", "{}", "test_server present absent;",
          true);
    merge("test_server: {port: 1}", "test_server: {port: 2, enable_env_vars: true}",
          "test_server.port 1 2;", false);
}

static void test_invalid_combination(void **state)
{
    (void)state;
    struct config *a = make("admin: {host: 0.0.0.0, allow_list: [127.0.0.1]}");
    struct config *b = make("admin: {host: 127.0.0.1}");
    struct config *merged = NULL;
    struct reloadable_deferred_list deferred = {0};
    struct err e = {0};
    assert_int_equal(reloadable_merge(a, b, &merged, &deferred, &e), ERR_INVALID);
    assert_non_null(strstr(e.msg, "with the running values of keys that need a restart: "));
    assert_non_null(strstr(e.msg, "admin.host"));
    assert_null(merged);
    assert_int_equal(deferred.n, 1);
    reloadable_deferred_finish(&deferred);
    config_destroy(a);
    config_destroy(b);
}

/* The values of keys that need a restart are logged, so none may be secret. */
static void test_reload_of_each_key(void **state)
{
    (void)state;
    size_t n = 0;
    for (size_t i = 0; i < keys_count; i++) {
        const struct keys_key *k = &keys_all[i];
        if (k->reload == 0)
            fail_msg("%s does not say how it reloads", k->path);
        if (k->reload == KEYS_IMPLIED || k->reload == KEYS_WITH_RESOURCES)
            assert_true(k->size > 0 && str_starts(str_of(k->path), STR("proxy.")));
        if (k->reload != KEYS_RESTART)
            continue;
        n++;
        if (k->type == KEYS_USERS || k->type == KEYS_STRINGS || k->type == KEYS_PAIRS ||
            k->type == KEYS_ROLES || k->type == KEYS_REJECTED || k->type == KEYS_TRANSLATED ||
            k->type == KEYS_RESOURCES)
            fail_msg("%s cannot be shown", k->path);
    }
    assert_int_equal(n, 30);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_deferred_keys),
        cmocka_unit_test(test_map_added_or_removed),
        cmocka_unit_test(test_invalid_combination),
        cmocka_unit_test(test_reload_of_each_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
