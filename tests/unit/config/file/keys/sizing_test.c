#include <stdio.h>
#include <string.h>

#include "config/file/keys/sizing.h"
#include "core/codec/yaml/yaml.h"
#include "testing.h"

#define AUTO "{workers: auto, limits: {module_heap_mb: auto}}"

/* expected: workers, and the MiB of heap, bodies and windows. */
static void expect(const char *text, uint32_t cpus, int64_t memory_mb, const char *expected,
                   bool fits)
{
    struct err e = {0};
    struct config *c = NULL;
    char got[SIZING_TEXT_SIZE];
    json_t *json = json_pack("{s:o}", "keys", yaml_parse(str_of(text), NULL, NULL, NULL, &e));
    if (config_from_json(json, &c, &e) != ERR_OK)
        fail_msg("%s", e.msg);
    const uint32_t workers = sizing_workers(c, cpus, memory_mb << 20);
    sizing_fit(c, workers, memory_mb << 20);
    (void)snprintf(got, sizeof(got), "%u %d %d %d", workers, (int)c->limits.module_heap_mb,
                   (int)(c->limits.body_memory >> 20), (int)(c->limits.http2_window_memory >> 20));
    assert_string_equal(got, expected);
    assert_int_equal(sizing_check(c, workers, memory_mb << 20, got), fits);
    if (!fits) /* the advice must not name what is set already */
        assert_int_equal(strstr(got, "to auto") == NULL, strcmp(text, AUTO) == 0);
    json_decref(json);
    config_destroy(c);
}

static void test_auto(void **state)
{
    (void)state;
    expect(AUTO, 64, 128, "1 32 32 8", false);
    expect(AUTO, 64, 512, "1 128 128 32", true);
    expect(AUTO, 64, 2048, "4 128 128 32", true);
    expect(AUTO, 2, 65536, "2 256 512 128", true);
    expect("{workers: auto, limits: {module_heap_mb: 1024}}", 64, 8192, "4 1024 512 128", true);
}

static void test_numbers_stay(void **state)
{
    (void)state;
    expect("{}", 8, 65536, "8 256 512 128", true);
    expect("{}", 8, 512, "8 256 32 4", false);
    expect("{workers: 2, limits: {body_memory: 536870912, http2_window_memory: 0}}", 8, 512,
           "2 256 512 0", false);
    expect("limits: {module_body_max: 268435456}", 1, 65536, "1 256 1024 128", true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_auto),
        cmocka_unit_test(test_numbers_stay),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
