#include "core/codec/json/json_events.h"
#include "testing.h"

enum { EVENT_MAX = 64 };

static void test_events_in_chunks_of_any_size(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        const char *edited;
        enum json_index_status status;
    } cases[] = {
        {": hi\n\nid: 1\ndata:{\"a\":1,\"b\":2}\r\n\r\ndata: [DONE]\n\n",
         ": hi\n\nid: 1\ndata:{\"b\":2}\r\n\r\ndata: [DONE]\n\n", JSON_INDEX_DONE},
        {"data: {\"a\":1,\nid: 1\rdata: \"b\":[\ndata: 2]}\n\n",
         "data: {\"b\":[\ndata: 2]}\nid: 1\n\n", JSON_INDEX_DONE},
        {"data: {\"a\":1}", "data: {}", JSON_INDEX_DONE},
        {"data: 1\n\ndata: [{\"a\":NaN}]\n\ndata: 2\n\n", "data: 1\n\n", JSON_INDEX_INVALID},
        {"data: 1\n\ndata: \"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx\"\n\n",
         "data: 1\n\n", JSON_INDEX_TOO_LARGE},
    };
    struct json_plan *plan = json_plan_create(STR("[[0,0,\"a\"]]"), NULL);
    struct json_edit *editor = json_edit_create(plan);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        for (size_t size = 1; size <= strlen(cases[i].text); size++) {
            struct json_events s;
            struct buf out;
            enum json_index_status status = JSON_INDEX_DONE;
            json_events_init(&s, editor, EVENT_MAX);
            buf_init(&out, 1000);
            for (struct str rest = str_of(cases[i].text);
                 rest.len > 0 && status == JSON_INDEX_DONE;) {
                const struct str chunk = str_slice(rest, 0, size < rest.len ? size : rest.len);
                rest = str_skip(rest, chunk.len);
                status = json_events_feed(&s, chunk, rest.len == 0, &out);
            }
            assert_int_equal(status, cases[i].status);
            assert_str(buf_str(&out), cases[i].edited);
            json_events_finish(&s);
            buf_finish(&out);
        }
    }
    json_edit_destroy(editor);
    json_plan_destroy(plan);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_events_in_chunks_of_any_size),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
