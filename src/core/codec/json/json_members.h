/* JSON members: reads and replaces top-level members of an object without building values.
 * On a body of 15 KB, it is 25 to 30 times as fast as jansson.
 *
 * The structure is validated, so that every other parser finds the same members. The contents of
 * string values are not. Names are compared after unescaping. A list of names is a JSON array. */
#ifndef CORE_CODEC_JSON_JSON_MEMBERS_H
#define CORE_CODEC_JSON_JSON_MEMBERS_H

#include "core/base/buf.h"

enum {
    JSON_MEMBERS_MAX = 512,      /* members of the object */
    JSON_MEMBERS_NAMES_MAX = 64, /* names that one call reads or changes */
};

enum json_members_result {
    JSON_MEMBERS_OK,
    JSON_MEMBERS_INVALID,  /* not one JSON object, or nested too deeply */
    JSON_MEMBERS_REPEATED, /* two members have the same name */
    /* A name differs from a wanted one only in case. Go's parser takes it for that one. */
    JSON_MEMBERS_CASE,
    JSON_MEMBERS_TOO_MANY,
    JSON_MEMBERS_FULL, /* out has reached its maximum */
};

/* Appends an object that has only the named members of object. */
enum json_members_result json_members_pick(struct str object, struct str names, struct buf *out)
    __attribute__((warn_unused_result));

/* Of the members named in lists, only the objects with a member named in having are picked. */
struct json_members_filter {
    struct str lists;
    struct str having;
    struct str *ret_largest; /* may be NULL; gets the largest value, for json_members_patch() */
};

/* Also picks the filter's members, each as a list. The names of their objects are checked too. */
enum json_members_result json_members_pick_filtered(struct str object, struct str names,
                                                    struct json_members_filter filter,
                                                    struct buf *out)
    __attribute__((warn_unused_result));

/* Appends object, with the members of the object changes and without those named in removed. All
 * other bytes stay. checked is empty, or a value within object that is known to be valid. */
enum json_members_result json_members_patch(struct str object, struct str checked,
                                            struct str changes, struct str removed, struct buf *out)
    __attribute__((warn_unused_result));

/* Returns true if object is valid, and one of the named members is an object. */
bool json_members_has_object(struct str object, struct str names);

#endif
