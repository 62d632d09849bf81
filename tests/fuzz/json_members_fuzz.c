/* Fuzzes the reader and patcher of JSON members. What jansson accepts, they must read the same way,
 * and they must reject every text whose structure jansson rejects. */
#include <assert.h>

#include "core/codec/json/json.h"
#include "core/codec/json/json_index.h"
#include "core/codec/json/json_members.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static json_t *parse(struct str text, json_error_t *error)
{
    return json_loadb(text.p, text.len, JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, error);
}

static void check_output(const struct buf *out, const json_t *expected)
{
    json_t *found = parse(buf_str(out), NULL);
    assert(json_equal(found, expected));
    json_decref(found);
}

static void check_filter(struct str text, json_t *whole)
{
    const struct json_members_filter filter = {STR("[\"a\"]"), STR("[\"a\"]"), NULL};
    json_t *list = json_object_get(whole, "a");
    json_t *matches = list != NULL ? json_array() : NULL;
    for (size_t i = 0; i < (json_is_array(list) ? json_array_size(list) : 1); i++) {
        json_t *element = json_is_array(list) ? json_array_get(list, i) : list;
        if (json_object_get(element, "a") != NULL)
            (void)json_array_append(matches, element);
    }
    json_t *expected = json_pack("{s:o*}", "a", matches);
    struct buf out;
    buf_init(&out, text.len + 64);
    const enum json_members_result result =
        json_members_pick_filtered(text, STR("[]"), filter, &out);
    assert(result != JSON_MEMBERS_INVALID && result != JSON_MEMBERS_FULL);
    if (result == JSON_MEMBERS_OK)
        check_output(&out, expected);
    buf_finish(&out);
    json_decref(expected);
}

static void check_valid(struct str text, json_t *whole, const struct buf *picked)
{
    json_t *expected = json_pack("{s:O*, s:O*}", "a", json_object_get(whole, "a"), "model",
                                 json_object_get(whole, "model"));
    check_output(picked, expected);
    check_filter(text, whole);
    json_decref(expected);
    assert(json_members_has_object(text, STR("[\"a\"]")) ==
           json_is_object(json_object_get(whole, "a")));

    struct buf out;
    buf_init(&out, text.len + 64);
    const enum json_members_result result =
        json_members_patch(text, STR(""), STR("{\"model\":\"m\"}"), STR("[\"a\"]"), &out);
    assert(result == JSON_MEMBERS_OK);
    (void)json_object_set_new(whole, "model", json_string("m"));
    (void)json_object_del(whole, "a");
    check_output(&out, whole);
    buf_finish(&out);
}

/* Strings are not validated, and jansson limits numbers. */
static bool may_differ(struct str text, const json_error_t *error)
{
    bool has_control = false;
    for (size_t i = 0; i < text.len; i++)
        has_control = has_control || (unsigned char)text.p[i] < ' ';
    const enum json_error_code code = json_error_code(error);
    return code == json_error_numeric_overflow || code == json_error_invalid_utf8 ||
           str_contains(text, STR("\\")) || (has_control && str_contains(text, STR("\"")));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct str text = {(const char *)data, size};
    json_error_t error;
    json_t *whole = parse(text, &error);
    struct buf out;
    buf_init(&out, size + 2);
    const enum json_members_result result = json_members_pick(text, STR("[\"a\",\"model\"]"), &out);
    assert(result != JSON_MEMBERS_FULL);
    if (result == JSON_MEMBERS_OK && whole != NULL)
        check_valid(text, whole, &out);
    else if (result == JSON_MEMBERS_OK)
        assert(may_differ(text, &error));
    else if (result == JSON_MEMBERS_INVALID && size < JSON_INDEX_SKIP_DEPTH_MAX)
        assert(!json_is_object(whole) || memchr(data, 0, size) != NULL);
    buf_finish(&out);
    json_decref(whole);
    return 0;
}
