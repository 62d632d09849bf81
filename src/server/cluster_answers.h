/* What this node answers when all are asked (cluster/inquiry.h). A question says what it is "for":
 *
 *   "digest"                                   -> as cluster/digest.h
 *   "stats", with "kind", "namespace", "seconds"   -> {"series": as admin/admin_sums.h}
 *   "vote", with the "node" that is to         -> {}
 */
#ifndef SERVER_CLUSTER_ANSWERS_H
#define SERVER_CLUSTER_ANSWERS_H

#include "base/ilist.h"
#include "cluster/inquiry.h"

struct cluster;
struct node_segment;

/* All is borrowed, and set by its owner, who initialises jobs. */
struct cluster_answers {
    struct loop *loop;
    struct store *store;
    struct node_segment *node;
    struct cluster *cluster;
    struct inquiry *inquiry;
    struct ilist jobs; /* answers that take time */
    size_t job_count;
};

/* An inquiry's on_question; user is the struct. */
void cluster_answers_give(void *user, json_t *question);

/* Those that take time are not given any more. */
void cluster_answers_finish(struct cluster_answers *a);

#endif
