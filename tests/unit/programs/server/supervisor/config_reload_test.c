#include <sys/resource.h>

#include "core/base/container.h"
#include "programs/server/config_text.h"
#include "programs/server/supervisor/config_reload.h"

#define BASE "version: v1\nlog_level: error\nproxy: {port: 8080}\nadmin: {port: 9080}\n"

static enum config_reload_result reload(const char *text, struct launch *l, struct config **ret)
{
    config_text_write(text);
    return config_reload_load(config_text_file, l, ret);
}

static struct launch running(void)
{
    config_text_write(BASE);
    struct launch l = {.config = config_text_load(), .workers = 2};
    config_reload_fit_fd_limit(l.config, l.workers, NULL);
    return l;
}

static void test_unchanged(void **state)
{
    (void)state;
    struct launch l = running();
    struct config *c = NULL;
    assert_int_equal(reload(BASE "# a comment\n", &l, &c), CONFIG_RELOAD_UNCHANGED);
    config_destroy(c);
    launch_finish(&l);
}

static void test_changed(void **state)
{
    (void)state;
    struct launch l = running();
    struct config *c = NULL;
    assert_int_equal(reload(BASE "tags: [a]\n", &l, &c), CONFIG_RELOAD_CHANGED);
    assert_int_equal(c->tags.n, 1);
    assert_int_equal(l.config->tags.n, 0);
    config_destroy(c);
    launch_finish(&l);
}

/* A setting that needs a restart keeps its value, and by itself is not a change. */
static void test_restart_only_settings_are_kept(void **state)
{
    (void)state;
    struct launch l = running();
    struct config *c = NULL;
    static const char *const moved = "version: v1\nlog_level: error\nproxy: {port: 8081}\n"
                                     "admin: {port: 9080}\n";
    assert_int_equal(reload(moved, &l, &c), CONFIG_RELOAD_UNCHANGED);
    config_destroy(c);
    char both[256];
    (void)snprintf(both, sizeof(both), "%stags: [b]\n", moved);
    assert_int_equal(reload(both, &l, &c), CONFIG_RELOAD_CHANGED);
    assert_int_equal(c->proxy.port, 8080);
    config_destroy(c);
    launch_finish(&l);
}

static void test_invalid_configuration(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "version: v7\n",
        "proxy: [\n",
        BASE "limits: {hang_cpu_ms: soon}\n",
        "version: v1\nlog_level: error\nproxy: {port: 8080, allowed_domains: [\"/(/\"]}\n",
    };
    struct launch l = running();
    struct config *c = NULL;
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        assert_int_equal(reload(texts[i], &l, &c), CONFIG_RELOAD_INVALID);
        assert_null(c);
    }
    assert_int_equal(l.config->proxy.port, 8080);
    assert_int_equal(unlink(config_text_file), 0);
    assert_int_equal(config_reload_load(config_text_file, &l, &c), CONFIG_RELOAD_INVALID);
    launch_finish(&l);
}

/* Runs in a subprocess, because a lowered hard limit cannot be raised again. */
static void test_connection_limit_fits_the_descriptor_limit(void **state)
{
    (void)state;
    const pid_t child = fork();
    if (child == 0) {
        struct config c = {.limits = {.client_connections = 16384, .health_checks = 4096}};
        const struct rlimit few = {564, 564};
        bool ok = setrlimit(RLIMIT_NOFILE, &few) == 0;
        config_reload_fit_fd_limit(&c, 4, NULL);
        ok = ok && c.limits.client_connections == (564 - 64 - 4) / 2;
        ok = ok && c.limits.health_checks == (564 - 64 - 4) / 4;
        c.limits.client_connections = 100;
        config_reload_fit_fd_limit(&c, 4, NULL);
        ok = ok && c.limits.client_connections == 100;
        _exit(ok ? 0 : 1);
    }
    int end = 0;
    assert_true(child > 0 && waitpid(child, &end, 0) == child);
    assert_int_equal(end, 0);
}

int main(int argc, char **argv)
{
    (void)argv;
    if (argc > 1) /* the checks run this program as the server, for its self-tests */
        return 0;
    log_configure(&(struct log_setup){.level = LOG_OFF});
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_unchanged),
        cmocka_unit_test(test_changed),
        cmocka_unit_test(test_restart_only_settings_are_kept),
        cmocka_unit_test(test_invalid_configuration),
        cmocka_unit_test(test_connection_limit_fits_the_descriptor_limit),
    };
    return cmocka_run_group_tests(tests, config_text_setup, config_text_teardown);
}
