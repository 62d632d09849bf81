/* Fuzzes the JSON index, and the editor, the draft and the event editor on it. jansson checks what
 * they accept and write. If the input has a NUL, the part before it is a plan. */
#include <assert.h>
#include <stdlib.h>

#include "core/codec/json/json.h"
#include "core/codec/json/json_draft.h"
#include "core/codec/json/json_events.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { OUTPUT_MAX = 1 << 18 };

#define MARK  "~7c1d09f3e5ab"
#define EDITS "[[0,0,\"a\"],[1,\"c\",\"b\"],[2,{\"x\":1},\"d\",\"e\"],[3,2,null,\"f\"]]"

static json_t *parse(struct str text, json_error_t *error)
{
    return json_loadb(text.p, text.len, JSON_DECODE_ANY | JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL,
                      error);
}

static enum json_index_status make_index(struct json_index *x, struct str text, size_t slice)
{
    enum json_index_status status = JSON_INDEX_PAUSED;
    json_index_begin(x, text);
    while (status == JSON_INDEX_PAUSED)
        status = json_index_advance(x, slice);
    return status;
}

static bool is_valid(struct str text)
{
    struct json_index x = {0};
    const enum json_index_status status = make_index(&x, text, SIZE_MAX);
    json_index_finish(&x);
    return status != JSON_INDEX_INVALID;
}

/* jansson limits numbers, and rejects a byte order mark, lone surrogates and NUL in names. */
static bool may_differ(struct str text, const json_error_t *error)
{
    return json_error_code(error) == json_error_numeric_overflow ||
           str_contains(text, STR("\\u")) || str_starts(text, STR("\xEF\xBB\xBF"));
}

static void check_nodes(const struct json_index *x)
{
    struct json_index sliced = {0};
    assert(make_index(&sliced, x->text, 3) == JSON_INDEX_DONE && sliced.count == x->count);
    assert(memcmp(sliced.nodes, x->nodes, x->count * sizeof(x->nodes[0])) == 0);
    assert(x->nodes[0].size == x->count);
    for (uint32_t i = 0; i < x->count && x->text.len < JSON_INDEX_SKIP_DEPTH_MAX; i++)
        assert(json_index_skip(x->text, x->nodes[i].value) == x->nodes[i].end);
    json_index_finish(&sliced);
}

static enum json_index_status edit(struct json_edit *e, const struct json_index *x, size_t steps,
                                   struct buf *out)
{
    enum json_index_status status = JSON_INDEX_PAUSED;
    buf_init(out, OUTPUT_MAX);
    json_edit_begin(e, x, out);
    while (status == JSON_INDEX_PAUSED)
        status = json_edit_advance(e, steps);
    return status;
}

static void check_edit(struct json_edit *e, const struct json_index *x, bool is_fixed)
{
    struct buf whole;
    struct buf sliced;
    const enum json_index_status status = edit(e, x, SIZE_MAX, &whole);
    assert(edit(e, x, 1, &sliced) == status);
    if (status == JSON_INDEX_DONE) {
        assert(str_eq(buf_str(&whole), buf_str(&sliced)) && is_valid(buf_str(&whole)));
        json_auto_t *result = parse(buf_str(&whole), NULL);
        assert(!is_fixed ||
               (json_object_get(result, "a") == NULL && json_object_get(result, "b") == NULL));
    }
    buf_finish(&whole);
    buf_finish(&sliced);
}

/* jansson stands in for JavaScript. Sorting makes most tags the last member. */
static void check_draft(struct json_index *x, const json_t *expected)
{
    struct json_draft d = {.index = x, .mark = STR(MARK), .key = {1, 2}};
    struct json_draft_part part;
    struct buf scratch;
    struct buf out;
    buf_init(&scratch, OUTPUT_MAX);
    buf_init(&out, OUTPUT_MAX);
    json_auto_t *value = json_draft_open(&d, 0, &scratch, &part) ? parse(part.text, NULL) : NULL;
    char *printed = json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT | JSON_SORT_KEYS);
    if (printed != NULL && json_draft_write(&d, 0, str_of(printed), &out) == JSON_INDEX_DONE) {
        json_auto_t *result = parse(buf_str(&out), NULL);
        assert(json_equal(result, expected) || str_contains(buf_str(&out), STR(MARK)) ||
               (part.has_tags && part.has_holes));
    }
    free(printed);
    buf_finish(&scratch);
    buf_finish(&out);
}

static enum json_index_status feed(struct json_edit *e, struct str text, size_t size,
                                   struct buf *out)
{
    struct json_events s;
    enum json_index_status status = JSON_INDEX_DONE;
    json_events_init(&s, e, OUTPUT_MAX);
    buf_init(out, OUTPUT_MAX);
    while (status == JSON_INDEX_DONE && text.len > 0) {
        const struct str chunk = str_slice(text, 0, size < text.len ? size : text.len);
        text = str_skip(text, chunk.len);
        status = json_events_feed(&s, chunk, text.len == 0, out);
    }
    json_events_finish(&s);
    return status;
}

/* A CRLF between two chunks may end up in two frames. */
static void check_events(struct json_edit *e, struct str text)
{
    struct buf whole;
    struct buf chunked;
    const enum json_index_status status = feed(e, text, text.len, &whole);
    const enum json_index_status chunked_status = feed(e, text, 3, &chunked);
    assert(status == chunked_status || str_contains(text, STR("\r\n")));
    assert(str_eq(buf_str(&whole), buf_str(&chunked)) || str_contains(text, STR("\r\n")));
    buf_finish(&whole);
    buf_finish(&chunked);
}

static uint32_t fold(uint32_t c)
{
    return c == 0x17F ? 's' : c;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct str input = {(const char *)data, size};
    const size_t split = str_index(input, '\0', 0);
    struct json_plan *given =
        split < size ? json_plan_create(str_slice(input, 0, split), size % 2 == 0 ? fold : NULL)
                     : NULL;
    struct json_plan *plan = given != NULL ? given : json_plan_create(STR(EDITS), fold);
    struct json_edit *editor = json_edit_create(plan);
    const struct str text = given != NULL ? str_skip(input, split + 1) : input;
    struct json_index x = {0};
    json_error_t error;
    json_auto_t *expected = parse(text, &error);
    const enum json_index_status status = make_index(&x, text, SIZE_MAX);
    if (status == JSON_INDEX_DONE) {
        assert(expected != NULL || may_differ(text, &error));
        check_nodes(&x);
        check_edit(editor, &x, given == NULL);
        if (expected != NULL && !str_contains(text, STR(MARK)))
            check_draft(&x, expected);
    } else if (status == JSON_INDEX_INVALID) {
        assert(expected == NULL || str_index(text, '\0', 0) < text.len);
    }
    check_events(editor, text);
    json_index_finish(&x);
    json_edit_destroy(editor);
    json_plan_destroy(plan);
    return 0;
}
