/* JSON tape: a parsed JSON text as two flat arrays, for readers that cannot afford an object per
 * value. It accepts what JavaScript's JSON.parse() accepts, and is built in linear time, apart from
 * sorting. js/validator/worker/tape.ts reads it. A body of 15 KB parses 9 times as fast as with
 * jansson.
 *
 * A node is a cell with a kind in its low bits. Above them is a value, or the position of the cells
 * that the kind describes. All empty strings, arrays and objects share one position. */
#ifndef CORE_CODEC_JSON_JSON_TAPE_H
#define CORE_CODEC_JSON_JSON_TAPE_H

#include "core/base/str.h"

enum json_tape_kind {
    JSON_TAPE_INTEGER, /* its value, signed */
    JSON_TAPE_LITERAL, /* 0: false; 1: true; 2: null */
    JSON_TAPE_DOUBLE,  /* two cells with its bytes */
    JSON_TAPE_NUMERAL, /* any other number: its text, like a string */
    JSON_TAPE_STRING,  /* start and length in the characters */
    JSON_TAPE_ARRAY,   /* length, and a node per element */
    JSON_TAPE_OBJECT,  /* length, and a name's id and a node per member, by ascending id */
};

/* The first cells. The names are a start and a length per id. The slots are a hash table of id + 1,
 * with linear probing. */
enum json_tape_header {
    JSON_TAPE_ROOT = 2,
    JSON_TAPE_NAMES,
    JSON_TAPE_SLOTS,
    JSON_TAPE_SLOT_COUNT,
    JSON_TAPE_SEED,
    JSON_TAPE_CONFLICT, /* id + 1 of a name that an object repeats, unless with the same scalar */
    JSON_TAPE_HEADER_CELLS,
};

enum { JSON_TAPE_KIND_BITS = 3, JSON_TAPE_TEXT_MAX = 256 * 1024 * 1024 };

struct json_tape {
    uint32_t *cells;
    size_t cell_count;
    uint16_t *chars; /* UTF-16, without escapes */
    size_t char_count;
};

/* Parses UTF-8, which may start with a byte order mark. Of members with the same name, the last one
 * counts. Clients must not know seed. The caller frees both arrays. On failure, returns false and
 * sets *ret_offset to where parsing stopped. */
bool json_tape_parse(struct str text, uint32_t seed, struct json_tape *ret, size_t *ret_offset)
    __attribute__((warn_unused_result));

#endif
