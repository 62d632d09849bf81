/* What modules logged lately, in control: lines come from the workers' rings (node/node_logs.h) and stay until their module
 * has too many, or all together are too large. Then the largest module of the largest namespace
 * loses its oldest ones.
 */
#ifndef JOURNAL_JOURNAL_H
#define JOURNAL_JOURNAL_H

#include "base/ilist.h"
#include "node/node_logs.h"

struct journal;
struct journal_filter;
struct loop;

struct journal_options {
    struct node_logs *logs; /* borrowed */
    uint32_t workers;       /* which share the rings: slot n is of worker n modulo that */
    uint32_t lines_max;     /* of one module */
    size_t bytes_max;       /* of all */
};

/* Reads the rings from the next turn of the loop on, beginning with what is in them. Never NULL. */
struct journal *journal_create(struct loop *loop, const struct journal_options *options);

/* Nobody may follow it any more. NULL is allowed. */
void journal_destroy(struct journal *j);

/* Reads what is in the rings now, instead of soon. */
void journal_read(struct journal *j);

/* Lines that the workers overwrote before they were read. */
uint64_t journal_lost(const struct journal *j);

/* The number of the newest line that was read, or would have been. */
uint64_t journal_newest(const struct journal *j);

typedef void (*journal_line_fn)(void *user, const struct node_logs_line *line);

/* Calls each for the newest limit lines that the filter lets through, the oldest first. False when its grep took too long:
 * then each was not called. */
bool journal_find(const struct journal *j, struct journal_filter *f, size_t limit,
                  journal_line_fn each, void *user) __attribute__((warn_unused_result));

/* Who is told of new lines, from the loop. */
struct journal_follower {
    struct ilist_node node;
    void (*on_line)(struct journal_follower *f, const struct node_logs_line *line);
    void (*on_lost)(struct journal_follower *f, uint64_t lines);
    void (*on_end)(struct journal_follower *f); /* of a turn in which there were some */
};

/* From now on; ilist_remove() of its node ends it, also while it is told. */
void journal_follow(struct journal *j, struct journal_follower *f);

#endif
