/* JSON draft: an indexed text that code edits as JavaScript values. The code parses only the parts
 * that it opens, and prints its result. The draft then restores what those two steps have lost.
 *
 * A hole stands for a large member that is not parsed. It is the string "MARK from,to,node", without
 * the space. A tag is the member "MARK":node in an object with integer names, which JavaScript
 * sorts. The mark is random, so that no text has it. */
#ifndef CORE_CODEC_JSON_JSON_DRAFT_H
#define CORE_CODEC_JSON_JSON_DRAFT_H

#include "core/base/buf.h"
#include "core/base/hash.h"
#include "core/codec/json/json_index.h"

enum {
    JSON_DRAFT_HOLE_MIN = 512, /* bytes of the value */
    JSON_DRAFT_HOLES_MAX = 32, /* an object with more large members is a list of records */
};

struct json_draft {
    struct json_index *index; /* borrowed, and complete; opened numbers get marked */
    struct str mark;          /* needs no escapes */
    struct hash_key key;      /* random */
    bool has_holes;
    bool needs_repair; /* an opened part has a tag, or a number that JavaScript spells otherwise */
};

struct json_draft_part {
    struct str text; /* points into the index's text, or into the scratch buffer */
    bool has_holes;  /* among its own members */
    bool has_tags;
};

/* Gives the text to parse for a node. Returns false if scratch, which must be empty, is full. */
bool json_draft_open(struct json_draft *d, uint32_t node, struct buf *scratch,
                     struct json_draft_part *ret) __attribute__((warn_unused_result));

/* Appends printed, which is compact JSON that takes the place of a node, with its holes filled. A tag
 * must be the last member of its object, whose members get their old order. A number gets its old
 * digits if it has the old value at its place, or if all numbers of that name and value agree. */
enum json_index_status json_draft_write(const struct json_draft *d, uint32_t node,
                                        struct str printed, struct buf *out)
    __attribute__((warn_unused_result));

#endif
