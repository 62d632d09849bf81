#include "config/model/operations/hidden_fields.h"
#include "config/model/operations/hidden_input.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json.h"
#include "testing.h"

static json_t *parse(const char *text)
{
    char *copy = mem_strdup(text);
    for (char *p = copy; *p != '\0'; p++)
        *p = *p == '\'' ? '"' : *p;
    json_t *json = json_text_parse(str_of(copy), NULL);
    free(copy);
    assert_non_null(json);
    return json;
}

static struct model_resource *decode(enum model_kind kind, const char *text)
{
    struct model_problems ps = {0};
    json_t *input = parse(text);
    struct model_resource *r = model_decode(kind, input, MODEL_FROM_STORE, "default", "", &ps);
    if (r == NULL)
        fail_msg("%s: %s", text, ps.v[0].text);
    json_decref(input);
    return r;
}

static void test_credentials(void **state)
{
    static const struct {
        bool is_hidden;
        const char *route;
    } rows[] = {
        {true, "{'policies':{'headers':{'request':{'set':{'X-Api-Key':'k'}}}}}"},
        {true, "{'policies':{'headers':{'request':{'add':{'X-A':'Bearer k'}}}}}"},
        {true, "{'policies':{'rewrite':{'query':{'set':{'token':'k'}}}}}"},
        {true, "{'policies':{'mcp':{'sessionSalt':'k'}}}"},
        {true, "{'policies':{'split':{'header':'X-Token=k'}}}"},
        {true, "{'policies':{'auth':{'forward':{'url':'http://u:k@a/'}}}}"},
        {true, "{'policies':{'auth':{'module':{'name':'m','options':{'keys':{'ada':'k'}}}}}}"},
        {true, "{'when':{'headers':{'X-Token':{'regex':'k'}}}}"},
        {true, "{'moduleOptions':{'m':{'db':{'password':'k'}}}}"},
        {true, "{'tags':['a:$2y$05$abcdefghijklmnopqrstuv']}"},
        {true, "{'tags':['a:{SHA}abcdefghijklmnopqrstuvwxyz0=']}"},
        {false, "{'policies':{'headers':{'request':{'set':{'X-A':'k','X-Key':'{header.A}'}}}}}"},
        {false,
         "{'policies':{'headers':{'request':{'secrets':[{'prefix':'Bearer ','secret':'s'}]}}}}"},
        {false, "{'policies':{'auth':{'jwt':{'secret':'s'},'headers':{'X-Auth-User':'name'}}}}"},
        {false, "{'policies':{'validate':{'query':{'token':{'type':'string'}}}}}"},
        {false, "{'policies':{'redirect':{'to':'/a?token={query.t}'},'rewrite':{'path':'/$1$2'}}}"},
        {false, "{'moduleOptions':{'auth':{'realm':'k'},'dgate:webhook':{'secret':'s'}}}"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        json_t *route = parse(rows[i].route);
        json_t *original = json_deep_copy(route);
        json_t *shown = hidden_fields_hide(MODEL_ROUTE, json_incref(route), NULL);
        if (hidden_fields_has_stored(MODEL_ROUTE, route) != rows[i].is_hidden ||
            hidden_input_has_placeholder(MODEL_ROUTE, shown) != rows[i].is_hidden)
            fail_msg("%s", rows[i].route);
        assert_true(json_equal(route, original));
        json_decref(shown);
        json_decref(original);
        json_decref(route);
    }
}

#define SERVICE "{'name':'abcd','namespace':'n',"

static void test_marks(void **state)
{
    struct hidden_values values;
    char space[HIDDEN_FIELDS_URL_SIZE];
    json_t *list = parse("['abcde','zzzz','abcd','b']");
    json_t *marks = parse("{'/urls/1':true,'/healthHeaders/X~0A':true}");
    struct model_resource *r =
        decode(MODEL_SERVICE, SERVICE "'urls':['http://b','http://b/x-abcd'],'healthPath':'/',"
                                      "'healthHeaders':{'X~A':'zzzz','X-Key':'zzzz'}}");
    struct model_resource *next = decode(MODEL_SERVICE, SERVICE "'urls':['http://b/x-abcd']}");
    (void)state;
    hidden_values_init(&values, list);
    assert_true(hidden_fields_mark(r, &values));
    assert_false(hidden_fields_mark(r, &values));
    assert_true(json_equal(hidden_fields_marks(r), marks));
    assert_int_equal(model_encode_format(r), HIDDEN_FIELDS_FORMAT);
    assert_string_equal(hidden_fields_show_url(&r->service, STR("http://b/x-abcd"), space).p,
                        "http://b/(hidden-2)");
    assert_string_equal(hidden_fields_show_url(&r->service, STR("http://b"), space).p, "http://b");
    hidden_fields_inherit(next, r);
    assert_non_null(json_object_get(hidden_fields_marks(next), "/urls/0"));
    model_destroy(next);
    model_destroy(r);
    hidden_values_finish(&values);
    json_decref(marks);
    json_decref(list);
}

static void test_placeholders(void **state)
{
    static const struct {
        const char *input;
        const char *problem; /* NULL: it is accepted */
    } rows[] = {
        {SERVICE
         "'urls':['(hidden)','(hidden)','http://c'],'sticky':{'cookie':'c','salt':'(hidden)'}}",
         NULL},
        {SERVICE
         "'urls':['(hidden)','(hidden)'],'health_path':'/','health_headers':{'x-key':'(hidden)'}}",
         NULL},
        {SERVICE "'urls':['http://c'],'healthPath':'/','healthHeaders':{'X-Key':'(hidden)'}}",
         "another destination"},
        {SERVICE "'urls':['(hidden)']}", "list is shorter"},
        {SERVICE "'urls':['http://c'],'tags':['(hidden)']}", "no value is stored"},
    };
    struct model_resource *stored =
        decode(MODEL_SERVICE, SERVICE
               "'urls':['http://a/?key=1','http://b/?key=2'],'healthPath':'/',"
               "'healthHeaders':{'X-Key':'k'},'sticky':{'cookie':'c','salt':'0123456789abcdef'}}");
    const struct hidden_input in = {stored, MODEL_FROM_API, NULL, ""};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct model_problems ps = {0};
        json_t *input = parse(rows[i].input);
        struct model_resource *r = hidden_input_decode(MODEL_SERVICE, input, &in, &ps);
        if (rows[i].problem == NULL ? r == NULL
                                    : r != NULL || strstr(ps.v[0].text, rows[i].problem) == NULL)
            fail_msg("%s: %s", rows[i].input, ps.n > 0 ? ps.v[0].text : "accepted");
        if (r != NULL)
            assert_string_equal(r->service.urls.v[1], "http://b/?key=2");
        model_destroy(r);
        model_problems_finish(&ps);
        json_decref(input);
    }
    model_destroy(stored);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_credentials),
                                       cmocka_unit_test(test_marks),
                                       cmocka_unit_test(test_placeholders)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
