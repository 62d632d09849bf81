#include <sys/stat.h>

#include "config/file/load/resource_file.h"
#include "core/base/container.h"
#include "core/codec/json/json.h"
#include "testing.h"

enum { TEXT_MAX = 65536 };

static char folder[] = "/tmp/dgate-resource-file-XXXXXX";

static void write_file(const char *name, const char *text)
{
    char path[256];
    (void)snprintf(path, sizeof(path), "%s/%s", folder, name);
    FILE *f = fopen(path, "we");
    assert_non_null(f);
    assert_true(fputs(text, f) >= 0);
    assert_int_equal(fclose(f), 0);
}

static void remove_file(const char *name)
{
    char path[256];
    (void)snprintf(path, sizeof(path), "%s/%s", folder, name);
    (void)unlink(path);
}

static enum err_code load(const char *text, struct resource_file *f, struct err *e)
{
    char path[256];
    struct config_warnings warnings = {0};
    struct model_problems problems = {0};
    write_file("a.yaml", text);
    (void)snprintf(path, sizeof(path), "%s/a.yaml", folder);
    const enum err_code rc = resource_file_load(path, f, &warnings, &problems, e);
    assert_int_equal(problems.n > 0, rc != ERR_OK);
    config_warnings_finish(&warnings);
    model_problems_finish(&problems);
    return rc;
}

static void accepts_lists_and_whole_configurations(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "modules: [{name: m, payloadFile: m.ts}, {name: n, payloadRaw: '${NONE}'}]\n"
        "namespaces: [{name: '${DGATE_TEST_NS}'}]\n",
        "version: v1\nmodules: [{name: m, payloadFile: m.ts}, {name: n, payloadRaw: '${NONE}'}]\n"
        "namespaces: [{name: '${DGATE_TEST_NS}'}]\n",
        "proxy:\n  port: ${DGATE_TEST_UNSET}\n  init_resources:\n"
        "    modules: [{name: m, payloadFile: m.ts}, {name: n, payloadRaw: '${NONE}'}]\n"
        "    namespaces: [{name: '${DGATE_TEST_NS}'}]\n",
    };
    assert_int_equal(setenv("DGATE_TEST_NS", "shop", 1), 0);
    write_file("m.ts", "export {};");
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        struct resource_file f;
        struct err e = {0};
        struct buf text;
        assert_int_equal(load(texts[i], &f, &e), ERR_OK);
        buf_init(&text, TEXT_MAX);
        assert_true(json_text_write(&text, f.lists));
        assert_str(
            buf_str(&text),
            "{\"namespaces\":[{\"name\":\"shop\"}],\"modules\":[{\"name\":\"m\",\"payloadRaw\":"
            "\"export {};\"},{\"name\":\"n\",\"payloadRaw\":\"${NONE}\"}]}");
        assert_true(str_ends(json_text_str(json_array_get(f.sources, 0)), STR("/m.ts")));
        assert_true(json_is_null(json_array_get(f.sources, 1)));
        buf_finish(&text);
        resource_file_finish(&f);
    }
}

static void reports_source_locations(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        const char *message;
    } rows[] = {
        {"routes:\n  - {name: r, methods: [GET]}\n", "a.yaml:2: routes[0].paths: is required"},
        {"version: v1\nproxy:\n  init_resources:\n    routes:\n      - {name: r, methods: [GET]}\n",
         "a.yaml:5: proxy.init_resources.routes[0].paths: is required"},
        {"modules: [{name: m, payloadFile: gone.ts}]\n",
         "a.yaml:1: modules[0].payloadFile: cannot read"},
        {"routes: [\n", "a.yaml:2:"},
        {"service: []\n", "a.yaml:1: service: unknown key; did you mean services?"},
        {"proxy:\n  init_resources:\n    route: []\n",
         "a.yaml:3: proxy.init_resources.route: unknown key; did you mean routes?"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct resource_file f;
        struct err e = {0};
        assert_int_not_equal(load(rows[i].text, &f, &e), ERR_OK);
        if (!str_contains(str_of(e.msg), str_of(rows[i].message)))
            fail_msg("%s", e.msg);
        resource_file_finish(&f);
    }
}

static void finds_each_form_of_module_for_bundling(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "sites: {a.localhost: ./m.ts}",
        "sites: {a.localhost: {/a: [{when: {headers: {A: b}}, Module: ./source}]}}",
        "sites: {a.localhost: {upstream: 'localhost:1', guard: {payloadFile: ./source}}}",
        "modules: [{name: m, payloadFile: source}]",
        "proxy: {init_resources: {modules: [{name: m, payloadFile: source}]}}",
    };
    char path[256];
    (void)snprintf(path, sizeof(path), "%s/a.yaml", folder);
    write_file("m.ts", "export {};");
    write_file("source", "export {};");
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        struct resource_file f;
        write_file("a.yaml", texts[i]);
        assert_true(resource_file_load_untagged(path, false, &f));
        assert_true(json_is_string(json_array_get(f.sources, 0)));
        assert_int_equal(json_array_size(json_object_get(f.lists, "modules")), 1);
        resource_file_finish(&f);
    }
    remove_file("source");
}

static void expands_sites_without_modules_only_for_watching(void **state)
{
    (void)state;
    char path[256];
    (void)snprintf(path, sizeof(path), "%s/a.yaml", folder);
    write_file("a.yaml", "sites: {a.localhost: 'localhost:1'}");
    for (size_t is_watched = 0; is_watched < 2; is_watched++) {
        struct resource_file f;
        assert_true(resource_file_load_untagged(path, is_watched == 1, &f));
        assert_int_equal(json_array_size(f.sites), is_watched);
        resource_file_finish(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(accepts_lists_and_whole_configurations),
        cmocka_unit_test(reports_source_locations),
        cmocka_unit_test(finds_each_form_of_module_for_bundling),
        cmocka_unit_test(expands_sites_without_modules_only_for_watching),
    };
    if (mkdtemp(folder) == NULL)
        return 1;
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    remove_file("a.yaml");
    remove_file("m.ts");
    (void)rmdir(folder);
    return failed;
}
