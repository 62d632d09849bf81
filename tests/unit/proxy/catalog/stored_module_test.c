/* A worker's view of stored modules. */
#include <string.h>

#include "core/base/buf.h"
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
    const size_t groups = (size_t)512 * 1024 / 3 + 1;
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_small_source_stays),
        cmocka_unit_test(a_large_source_still_tells_versions_apart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
