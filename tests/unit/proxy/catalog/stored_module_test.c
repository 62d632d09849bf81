/* A worker's view of stored modules. */
#include <stdlib.h>
#include <string.h>

#include "config/model/modules/canary_settings.h"
#include "config/model/modules/source_digest.h"
#include "core/base/buf.h"
#include "core/base/container.h"
#include "core/base/hash.h"
#include "core/base/mem.h"
#include "proxy/catalog/stored_module.h"
#include "testing.h"

enum { MIB = 1024 * 1024 };

/* The source is "aaa" that many times, and then the base64 of tail. */
static struct model_resource *decode(size_t groups, const char *tail)
{
    struct buf json;
    struct err e = {0};
    buf_init(&json, (size_t)4 * MIB);
    bool ok = buf_add(&json, STR("{\"name\":\"m\",\"namespace\":\"n\",\"payload\":\""));
    for (size_t i = 0; i < groups; i++)
        ok = ok && buf_add(&json, STR("YWFh"));
    assert_true(ok && buf_addf(&json, "%s\",\"moduleType\":\"javascript\"}", tail));
    struct model_resource *r = stored_module_decode(buf_str(&json), &e);
    buf_finish(&json);
    assert_non_null(r);
    assert_string_equal(r->module.name, "m");
    return r;
}

static void a_small_source_stays(void **state)
{
    (void)state;
    const size_t groups = 4096;
    struct model_resource *r = decode(groups, "");
    assert_int_equal(strlen(r->module.payload), 4 * groups);
    model_destroy(r);
}

static void a_large_source_still_tells_versions_apart(void **state)
{
    (void)state;
    struct model_resource *a = decode(MIB / 2, "YQ==");
    struct model_resource *same = decode(MIB / 2, "YQ==");
    struct model_resource *b = decode(MIB / 2, "Yg==");
    assert_true(strlen(a->module.payload) < 100);
    assert_string_equal(a->module.payload, same->module.payload);
    assert_string_not_equal(a->module.payload, b->module.payload);
    model_destroy(a);
    model_destroy(same);
    model_destroy(b);
}

/* A stored verdict has that digest. */
static void a_replaced_source_keeps_the_digest_of_its_canary(void **state)
{
    (void)state;
    struct model_resource *stable = decode(MIB / 8, "");
    struct model_resource *canary = decode(1, "");
    struct model_module whole = stable->module;
    whole.payload = mem_alloc(MIB / 2 + 1);
    for (size_t i = 0; i < MIB / 2; i++)
        whole.payload[i] = "YWFh"[i % 4];
    assert_true(strlen(stable->module.payload) < 100);
    assert_true(canary_settings_digest(&canary->module, &stable->module) ==
                canary_settings_digest(&canary->module, &whole));
    assert_true(source_digest_of(&stable->module) == hash_bytes(0, str_of(whole.payload)));
    free(whole.payload);
    model_destroy(canary);
    model_destroy(stable);
}

static void a_canary_keeps_its_long_source(void **state)
{
    (void)state;
    const size_t groups = 8192;
    struct model_resource *r =
        decode(groups, "YQ==\",\"header\":\"X-Canary\",\"versionOf\":\"stable");
    assert_string_equal(r->module.version_of, "stable");
    assert_int_equal(strlen(r->module.payload), (4 * groups) + 4);
    assert_string_equal(r->module.payload + (4 * (groups - 1)), "YWFhYQ==");
    model_destroy(r);
}

static void the_paths_of_a_file_share_an_equal_compiled_form(void **state)
{
    (void)state;
    static const struct {
        const char *tag;
        const char *js;
        bool shares; /* with the previous row */
    } rows[] = {{"site-file:a.ts", "1", false}, {"site-file:a.ts", "1", true},
                {"site-file:a.ts", "2", false}, {"site-file:a.ts", "2", true},
                {"site-file:b.ts", "2", false}, {"other", "2", false},
                {"other", "2", false}};
    struct model_resource *previous = NULL;
    json_t *known = NULL;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct err e = {0};
        char *json = mem_printf("{\"name\":\"m%zu\",\"namespace\":\"n\",\"payload\":\"YQ==\","
                                "\"tags\":[\"%s\"],\"compiled\":{\"js\":\"%s\"}}",
                                i, rows[i].tag, rows[i].js);
        struct model_resource *r = stored_module_decode(str_of(json), &e);
        assert_non_null(r);
        stored_module_share(&r->module, &known);
        assert_string_equal(json_string_value(json_object_get(r->module.compiled, "js")),
                            rows[i].js);
        assert_int_equal(previous != NULL && previous->module.compiled == r->module.compiled,
                         rows[i].shares);
        model_destroy(previous);
        previous = r;
        free(json);
    }
    model_destroy(previous);
    json_decref(known);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_small_source_stays),
        cmocka_unit_test(a_large_source_still_tells_versions_apart),
        cmocka_unit_test(a_replaced_source_keeps_the_digest_of_its_canary),
        cmocka_unit_test(a_canary_keeps_its_long_source),
        cmocka_unit_test(the_paths_of_a_file_share_an_equal_compiled_form),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
