/* Store marker: a file in the storage directory that says what data.mdb holds. It is needed when
 * data.mdb itself cannot be trusted. */
#ifndef STATE_STORE_STORE_MARKER_H
#define STATE_STORE_STORE_MARKER_H

#include <stdbool.h>

enum store_marker {
    STORE_MARKER_NONE, /* no store, or one from before format 14 */
    STORE_MARKER_STANDALONE,
    STORE_MARKER_REPLICA,   /* a cluster has the same state */
    STORE_MARKER_RELOADING, /* a damaged replica was moved aside; only the cluster has the state */
    STORE_MARKER_NEW,       /* no start has completed */
};

enum store_marker store_marker_read(const char *dir);

/* Returns true if the marker says that data.mdb holds a state. */
static inline bool store_marker_has_state(enum store_marker marker)
{
    return marker == STORE_MARKER_STANDALONE || marker == STORE_MARKER_REPLICA;
}

/* Up to 0.3.0, this file says "ignored" or "applied" about the top-level lists of the configuration. */
#define STORE_MARKER_LISTS "top-level-resources"

enum store_marker_lists {
    STORE_MARKER_LISTS_APPLIED,
    STORE_MARKER_LISTS_IGNORED,
    STORE_MARKER_LISTS_UNKNOWN, /* no marker at all: a store of 0.1.0, or a copy of the data file */
};

/* Returns what the last server of the store in dir did with those lists. */
enum store_marker_lists store_marker_read_lists(const char *dir);

/* UNTIL 0.4: returns true if the last server of the store in dir was 0.3.0, which leaves that file. */
bool store_marker_is_of_last_release(const char *dir);

/* Also removes STORE_MARKER_LISTS. Logs a failure, and returns false. */
bool store_marker_write(const char *dir, enum store_marker marker);

#endif
