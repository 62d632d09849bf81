/* Regular expressions for patterns: PCRE2 with JIT, and a work limit per match. Not thread-safe:
 * the match data is part of the object. */
#ifndef CONFIG_ROUTING_REGEXP_H
#define CONFIG_ROUTING_REGEXP_H

#include "core/base/err.h"
#include "core/base/str.h"

struct regexp;

enum regexp_mode {
    REGEXP_WHOLE,        /* must match the whole subject */
    REGEXP_WHOLE_NOCASE, /* the same, ASCII case-insensitive */
    REGEXP_GROUPS,       /* like REGEXP_WHOLE; regexp_group() returns its captures */
    REGEXP_SEARCH,       /* unanchored and ASCII case-insensitive */
    REGEXP_COUNTED,      /* like REGEXP_SEARCH, with step counting for regexp_match_within() */
};

/* Maximum source length. */
enum { REGEXP_SOURCE_MAX = 1024 };

/* Compiles source. The result is reference-counted. Errors include the byte offset. */
enum err_code regexp_create(struct str source, enum regexp_mode mode, struct regexp **ret,
                            struct err *e) __attribute__((warn_unused_result));
struct regexp *regexp_ref(struct regexp *r);
void regexp_unref(struct regexp *r);

/* LIMIT: the match reached its work limit. The limit grows with the subject, so only catastrophic
 * backtracking reaches it. */
enum regexp_result { REGEXP_MATCH, REGEXP_NO_MATCH, REGEXP_LIMIT };
enum regexp_result regexp_match(struct regexp *r, struct str subject);

/* Matches within *steps, and subtracts the steps used. A step is one item of the expression tried
 * at one position. */
enum regexp_result regexp_match_within(struct regexp *r, struct str subject, uint32_t *steps);

/* Matches within *work, and subtracts an upper bound of the work done. It is as fast as
 * regexp_match() for ordinary expressions, and lets many of them share one limit. */
enum regexp_result regexp_match_charged(struct regexp *r, struct str subject, uint32_t *work);

/* Returns the number of capture groups. */
uint32_t regexp_group_count(const struct regexp *r);

/* Returns the name at index i and sets its group, or returns an empty string after the last name.
 * The name is borrowed from r. */
struct str regexp_group_name(const struct regexp *r, uint32_t i, uint32_t *group);

/* Returns what a group (from 1) captured; empty if it took no part. Requires REGEXP_GROUPS, and
 * that the last match of r was a successful one with this subject. */
struct str regexp_group(const struct regexp *r, struct str subject, uint32_t group);

/* Writes a text that every whole match of a valid source begins with, except for case in
 * REGEXP_WHOLE_NOCASE. Returns its length, which may be 0 and is at most size. */
size_t regexp_literal_prefix(struct str source, char *out, size_t size);

/* Calls fn with texts, in lower case, that every subject which a valid source matches contains, if case is ignored.
 * It finds none in a source with alternatives at the top, or with rare syntax. */
typedef void (*regexp_literal_fn)(void *user, struct str text);
void regexp_each_literal(struct str source, regexp_literal_fn fn, void *user);

#endif
