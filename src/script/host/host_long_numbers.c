#include "script/host/host_long_numbers.h"

#include <inttypes.h>
#include <stdio.h>

#include "core/base/container.h"
#include "core/base/hash.h"
#include "core/codec/json/json_long_numbers.h"
#include "script/host/host_groups.h"
#include "script/jsc/jsbytes.h"
#include "script/jsc/jsvalue.h"

/* The shortest long number has five characters. It gets the mark and two quotes. */
enum { MARK_BITS = 48, MARK_SIZE = 2 + MARK_BITS / 4, GROWTH_MAX = 5 };

JSValueRef host_long_numbers_decode(JSContextRef ctx, struct str json, bool fatal)
{
    if (!json_long_numbers_may_occur(json))
        return jsvalue_decode(ctx, json, fatal);
    const struct hash_key key = hash_make_key();
    char mark[MARK_SIZE];
    (void)snprintf(mark, sizeof(mark), "~%012" PRIx64,
                   hash_keyed_parts(&key, 0, NULL, 0) >> (64 - MARK_BITS));
    struct buf quoted;
    buf_init(&quoted, GROWTH_MAX * json.len);
    const bool has_any =
        json_long_numbers_quote(json, str_of(mark), &quoted) && quoted.len > json.len;
    const JSValueRef text = jsvalue_decode(ctx, has_any ? buf_str(&quoted) : json, fatal);
    buf_finish(&quoted);
    if (text == NULL || !has_any)
        return text;
    const JSValueRef pair[] = {text, jsvalue_text(ctx, str_of(mark))};
    return JSObjectMakeArray(ctx, ARRAY_LEN(pair), pair, NULL);
}

/* decodeJson(bytes): as host_long_numbers_decode(); undefined for invalid UTF-8 */
static JSValueRef decode_json(HOST_PARAMETERS)
{
    struct str json = {0};
    const JSValueRef v = jsvalue_bytes(ctx, host_argument(ctx, argc, argv, 0), &json)
                             ? host_long_numbers_decode(ctx, json, true)
                             : NULL;
    return v != NULL ? v : JSValueMakeUndefined(ctx);
}

/* markJson(text): as host_long_numbers_decode(); undefined if it has no long number */
static JSValueRef mark_json(HOST_PARAMETERS)
{
    struct jsbytes json;
    const bool may_have_any = jsbytes_open(&json, ctx, host_argument(ctx, argc, argv, 0)) &&
                              json_long_numbers_may_occur(json.s);
    const JSValueRef v = may_have_any ? host_long_numbers_decode(ctx, json.s, false) : NULL;
    jsbytes_close(&json);
    return v != NULL && !JSValueIsString(ctx, v) ? v : JSValueMakeUndefined(ctx);
}

const struct host_function host_long_numbers_functions[] = {
    {"decodeJson", decode_json}, {"markJson", mark_json}, {NULL, NULL}};
