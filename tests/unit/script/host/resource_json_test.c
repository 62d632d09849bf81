#include "config/model/fields/fields.h"
#include "core/codec/json/json.h"
#include "script/host/resource_json.h"
#include "testing.h"

enum { TYPES_MAX = 1024 * 1024, LINE_MAX = 256 };

/* Returns the declaration of that interface in js/types/dgate.d.ts. */
static struct str interface(const char *name)
{
    static char text[TYPES_MAX];
    FILE *f = fopen("js/types/dgate.d.ts", "re");
    assert_non_null(f);
    const size_t len = fread(text, 1, sizeof(text) - 1, f);
    (void)fclose(f);
    text[len] = '\0';
    char head[LINE_MAX];
    (void)snprintf(head, sizeof(head), "\ninterface %s {\n", name);
    char *from = strstr(text, head);
    assert_non_null(from);
    char *to = strstr(from, "\n}\n");
    assert_non_null(to);
    return (struct str){from, (size_t)(to - from) + 1};
}

/* Writes the field's TypeScript type. */
static void type_of(const struct fields_field *f, char out[LINE_MAX])
{
    static const char *const types[] = {
        [FIELDS_STRING] = "string", [FIELDS_STRINGS] = "readonly string[]",
        [FIELDS_BOOL] = "boolean",  [FIELDS_INTS] = "readonly number[]",
        [FIELDS_INT] = "number",    [FIELDS_DURATION] = "number",
    };
    size_t n = 0;
    if (f->type != FIELDS_ENUM)
        (void)snprintf(out, LINE_MAX, "%s", types[f->type]);
    for (const struct fields_choice *w = f->choices; w != NULL && w->text != NULL; w++)
        n += (size_t)snprintf(out + n, LINE_MAX - n, "%s\"%s\"", n > 0 ? " | " : "", w->text);
}

static size_t count(struct str text, const char *what)
{
    size_t n = 0;
    for (const char *at = text.p; (at = strstr(at, what)) != NULL && at < text.p + text.len; at++)
        n++;
    return n;
}

/* Asserts that the interface declares exactly the fields that modules see. */
static void assert_declared(enum model_kind kind, struct buf *b, const char *name)
{
    struct err e = {0};
    json_t *exposed = json_text_parse(buf_str(b), &e);
    assert_non_null(exposed);
    const struct str declared = interface(name);
    const struct fields_table table = fields_of(kind);
    size_t absent = 0; /* fields that are declared optional, and not set here */
    for (size_t i = 0; i < table.n; i++) {
        char type[LINE_MAX] = "";
        char line[2 * LINE_MAX];
        if (json_object_get(exposed, table.v[i].name) == NULL) {
            (void)snprintf(line, sizeof(line), "\n    readonly %s?: ", table.v[i].name);
            absent += str_contains(declared, str_of(line)) ? 1U : 0U;
            continue;
        }
        type_of(&table.v[i], type);
        (void)snprintf(line, sizeof(line), "\n    readonly %s: %s;\n", table.v[i].name, type);
        if (!str_contains(declared, str_of(line)))
            fail_msg("interface %s lacks%s", name, line);
    }
    absent += count(declared, "\n    readonly endpoints: "); /* the runtime adds it */
    assert_int_equal(count(declared, "\n    readonly "), json_object_size(exposed) + absent);
    json_decref(exposed);
    buf_clear(b);
}

static struct model_resource *decode(enum model_kind kind, const char *text)
{
    struct err e = {0};
    struct model_problems problems = {0};
    json_t *json = json_text_parse(str_of(text), &e);
    struct model_resource *r = model_decode(kind, json, MODEL_FROM_API, "default", "", &problems);
    assert_non_null(r);
    json_decref(json);
    model_problems_finish(&problems);
    return r;
}

static void test_types(void **state)
{
    (void)state;
    struct buf b;
    buf_init(&b, RESOURCE_JSON_MAX);
    struct model_resource *route =
        decode(MODEL_ROUTE, "{\"name\":\"r\",\"paths\":[\"/\"],\"methods\":[\"GET\"]}");
    struct model_resource *service =
        decode(MODEL_SERVICE, "{\"name\":\"s\",\"urls\":[\"http://a\"],\"weights\":[3]}");
    assert_true(resource_json_route(&b, &route->route));
    assert_declared(MODEL_ROUTE, &b, "DGateRoute");
    assert_true(resource_json_service(&b, &service->service, service->service.ns));
    assert_true(str_contains(buf_str(&b), STR("\"weights\":[3]")));
    assert_declared(MODEL_SERVICE, &b, "DGateService");
    assert_true(resource_json_namespace(&b, "n"));
    assert_declared(MODEL_NAMESPACE, &b, "DGateNamespace");
    assert_true(resource_json_service(&b, NULL, "default"));
    assert_str(buf_str(&b), "null");
    model_destroy(route);
    model_destroy(service);
    buf_finish(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_types)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
