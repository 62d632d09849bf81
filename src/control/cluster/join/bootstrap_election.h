/* Bootstrap election: decides which of the new servers with cluster.bootstrap creates the cluster.
 *
 * Servers are ordered by their own position in cluster.join, then by name. A server bootstraps if
 * no responding server knows of a cluster or precedes it, and all servers listed before it and a
 * majority of the others have responded. So servers that share one list create one cluster, and one
 * that has lost its disk creates no second. */
#ifndef CONTROL_CLUSTER_JOIN_BOOTSTRAP_ELECTION_H
#define CONTROL_CLUSTER_JOIN_BOOTSTRAP_ELECTION_H

#include "control/cluster/join/join_survey.h"
#include "core/io/timeout.h"
#include "state/replication/shared_log.h"

/* The owner sets the members up to user; the others are private. */
struct bootstrap_election {
    const struct cluster_options *server;
    struct join_messages self;
    bool knows_cluster; /* this server was a member, or has heard of a cluster */
    void (*done)(void *user, bool bootstraps);
    void *user;

    bool is_candidate;
    char instance[SHARED_LOG_SESSION_LEN + 1]; /* tells this server's responses from others' */
    size_t rank;                               /* this server's position in cluster.join, or 0 */
    bool is_listed;
    bool has_rival; /* a responding server has preceded it */
    bool has_logged;
    bool has_logged_majority;
    uint64_t since_ms;
    struct join_survey *survey;
    struct timeout timer;
};

/* Calls done once, from the loop. Waits for as long as a server that precedes this one has not
 * bootstrapped. */
void bootstrap_election_start(struct bootstrap_election *b);
void bootstrap_election_stop(struct bootstrap_election *b); /* b may be zeroed */

/* Returns this server's state for a survey, while it has not joined. b need not be started. */
json_t *bootstrap_election_state(const struct bootstrap_election *b);

#endif
