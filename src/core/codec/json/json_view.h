/* JSON view: reads a few members of an object in place, for work that is done on each request.
 * It reads a claim of a JWT 12 times as fast as jansson.
 *
 * A value is its JSON text, and an empty one is absent. The functions that take a value need valid
 * JSON. On other text their results mean nothing, but they stay within it. */
#ifndef CORE_CODEC_JSON_JSON_VIEW_H
#define CORE_CODEC_JSON_JSON_VIEW_H

#include "core/base/str.h"

enum { JSON_VIEW_INDEXED = 32 };

struct json_view_member {
    struct str name; /* without quotes, still escaped */
    struct str value;
};

/* An object, with the positions of its first members. It borrows the text. */
struct json_view {
    struct str text;
    struct str rest; /* the members after the indexed ones */
    bool has_escaped_name;
    size_t n;
    struct json_view_member v[JSON_VIEW_INDEXED];
};

/* Returns true if text is an object that json_text_parse() accepts. */
bool json_view_open(struct json_view *v, struct str text) __attribute__((warn_unused_result));

/* The same for a value, which is not validated again. */
bool json_view_open_value(struct json_view *v, struct str value)
    __attribute__((warn_unused_result));

/* Returns the value of a member. */
struct str json_view_get(const struct json_view *v, struct str name);

/* The same without an index. object may be any value. */
struct str json_view_find(struct str object, struct str name);

/* Returns true if key, as json_scan_key() returns it, stands for text. */
bool json_view_name_is(struct str key, struct str text);

static inline bool json_view_is_string(struct str value)
{
    return value.len >= 2 && value.p[0] == '"';
}

/* Returns true if value is the string text. */
bool json_view_equals(struct str value, struct str text);

/* Returns a string without escapes; empty for other values. The result points into value, or into
 * space, which has room for value.len bytes. */
struct str json_view_string(struct str value, char *space);

/* Returns false, and sets *ret to 0, if value is not a number. */
bool json_view_number(struct str value, double *ret);

#endif
