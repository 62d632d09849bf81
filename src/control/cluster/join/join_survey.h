/* Join survey: asks every server in cluster.join for its state, without etcd. It serves the nodes
 * that have no quorum to ask: before the first bootstrap, and after all addresses have changed.
 *
 * The request goes to the join endpoint. Both messages are authenticated like those of
 * join_messages.h. A state is an object whose members the callers define. */
#ifndef CONTROL_CLUSTER_JOIN_JOIN_SURVEY_H
#define CONTROL_CLUSTER_JOIN_JOIN_SURVEY_H

#include "control/cluster/join/cluster_options.h"
#include "control/cluster/join/join_messages.h"

struct join_survey;

/* The outcome at one address. A host name yields one for each of its addresses. */
struct join_survey_response {
    size_t index;     /* of the entry in cluster.join */
    struct str entry; /* its text */
    bool responded;
    json_t *state; /* NULL if it did not respond, or rejected the request */
};

struct join_survey_options {
    const struct cluster_options *server; /* borrowed, like the strings of self */
    struct join_messages self;
    /* Called once, from the loop, within seconds. The survey is freed afterwards. This server's
     * own entries are omitted if own_address_is() recognizes them. */
    void (*done)(void *user, const struct join_survey_response *responses, size_t n);
    void *user;
};

struct join_survey *join_survey_start(const struct join_survey_options *options);
void join_survey_cancel(struct join_survey *s); /* s may be NULL; not from within done */

/* Returns true if the body of a join request is a survey. */
bool join_survey_is_request(const json_t *request);

/* Returns the response to a survey, or NULL with e set. Takes ownership of state. is_local is as
 * for join_messages_create_response(). */
json_t *join_survey_respond(const struct join_messages *self, const json_t *request, bool is_local,
                            json_t *state, struct err *e) __attribute__((warn_unused_result));

#endif
