/* Text from elsewhere, made harmless for terminals: control characters, and those that turn the direction of writing, are
 * shown as escapes. */
#ifndef CLI_VISIBLE_H
#define CLI_VISIBLE_H

#include <stdio.h>

#include "base/buf.h"

/* Appends s with \n, \t, \u001b and \xff for what is hidden. False past b's maximum. */
bool visible_add(struct buf *b, struct str s) __attribute__((warn_unused_result));

/* The columns that s, without hidden characters, takes on a terminal. */
size_t visible_width(struct str s);

/* The longest beginning of s that takes at most that many columns. */
struct str visible_cut(struct str s, size_t columns);

#endif
