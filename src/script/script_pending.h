/* Something that a run has under way: a timer, a fetch, a stream, a question about the state. It ends with the run. */
#ifndef SCRIPT_SCRIPT_PENDING_H
#define SCRIPT_SCRIPT_PENDING_H

#include "base/ilist.h"

struct script_pending;

struct script_pending_kind {
    /* The run ends: takes it out of the run, without a word to JavaScript. May drop others, too. */
    void (*drop)(struct script_pending *p);
    /* Tells JavaScript, which has returned meanwhile, what came while it ran. */
    void (*settle)(struct script_pending *p);
};

struct script_pending {
    const struct script_pending_kind *kind;
    struct ilist_node node;  /* in the run's, the newest first */
    struct ilist_node ready; /* in the VM's answered or streams_ready: it is to be settled */
    bool is_silent;          /* no promise of the runtime library waits for it */
};

#endif
