/* JSON index: validates a text (RFC 8259, in UTF-8) in one pass, and notes where each value is. It
 * decodes nothing, and can pause between values. Its nodes take up to eight times the text. */
#ifndef CORE_CODEC_JSON_JSON_INDEX_H
#define CORE_CODEC_JSON_JSON_INDEX_H

#include "core/base/str.h"

enum {
    JSON_INDEX_DEPTH_MAX = 1000,
    JSON_INDEX_TEXT_MAX = 1 << 30,
    JSON_INDEX_SKIP_DEPTH_MAX = 512,
};

/* The progress of an operation on an index. */
enum json_index_status {
    JSON_INDEX_DONE,
    JSON_INDEX_PAUSED,
    JSON_INDEX_INVALID,
    JSON_INDEX_TOO_COMPLEX, /* valid so far, but beyond a limit such as the depth */
    JSON_INDEX_TOO_LARGE,
};

/* One value. Nodes are in document order, so the first child of a container follows it. */
struct json_index_node {
    uint32_t start; /* of its name; without one, of the value */
    uint32_t value;
    uint32_t end;
    uint32_t size : 30;          /* in nodes, with its contents */
    uint32_t has_coded_name : 1; /* with an escape, or not ASCII */
    uint32_t is_marked : 1;      /* for the index's owner */
};

struct json_index {
    struct str text; /* borrowed */
    struct json_index_node *nodes;
    uint32_t count;
    uint32_t capacity;
    uint32_t at;
    uint32_t depth;
    uint32_t parent; /* the innermost open container */
};

/* Begins an index of text, which may have a byte order mark. x is zeroed, or has an earlier index,
 * whose memory is reused. */
void json_index_begin(struct json_index *x, struct str text);
void json_index_finish(struct json_index *x);

/* Indexes about that many more bytes. Call it again only after JSON_INDEX_PAUSED. The nodes are
 * valid after JSON_INDEX_DONE. */
enum json_index_status json_index_advance(struct json_index *x, size_t bytes)
    __attribute__((warn_unused_result));

/* Returns the position after the value that starts at that position, or 0 if there is none. It notes
 * nothing, and does not validate the contents of strings. */
size_t json_index_skip(struct str text, size_t at);

/* Consumes a character of a string's contents, which are not empty. Returns a lone surrogate as it
 * is, and UTF8_INVALID for a malformed escape or sequence. */
uint32_t json_index_take_character(struct str *rest);

/* Returns the node after n and its contents: its next sibling, or the end of its parent. */
static inline const struct json_index_node *json_index_after(const struct json_index_node *n)
{
    return n + n->size;
}

static inline struct str json_index_value(const struct json_index *x,
                                          const struct json_index_node *n)
{
    return (struct str){x->text.p + n->value, n->end - n->value};
}

/* Returns the name of a member without its quotes, and still escaped. Other values have "". */
static inline struct str json_index_name(const struct json_index *x,
                                         const struct json_index_node *n)
{
    if (n->start == n->value)
        return (struct str){x->text.p + n->start, 0};
    uint32_t end = n->value - 2;
    while (x->text.p[end] != '"' && end > n->start + 1)
        end--;
    return (struct str){x->text.p + n->start + 1, end - n->start - 1};
}

#endif
