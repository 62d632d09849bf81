#include "control/cluster/join/bootstrap_election.h"

#include <stdlib.h>

#include "control/cluster/join/own_address.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/io/loop.h"
#include "state/replication/log_session.h"

enum {
    RETRY_MS = 500,
    FIRST_WAIT_MS = 1000, /* for silent servers, if they all wait for this one */
    WAIT_MS = 5000,       /* otherwise */
};

json_t *bootstrap_election_state(const struct bootstrap_election *b)
{
    return json_pack("{s:s, s:s, s:b, s:b, s:I}", "node_id", b->self.node, "instance", b->instance,
                     "is_new", (int)!b->knows_cluster, "is_candidate", (int)b->is_candidate, "rank",
                     (json_int_t)b->rank);
}

static bool is_self(const struct bootstrap_election *b, const json_t *state)
{
    return str_eq(json_text_member(state, "instance"), str_of(b->instance));
}

static bool precedes(const struct bootstrap_election *b, const json_t *state)
{
    const size_t rank = (size_t)json_get_int(state, "rank");
    int order = str_cmp(json_text_member(state, "node_id"), str_of(b->self.node));
    if (order == 0)
        order = str_cmp(json_text_member(state, "instance"), str_of(b->instance));
    return json_get_bool(state, "is_candidate") && (rank != b->rank ? rank < b->rank : order < 0);
}

static void finish(struct bootstrap_election *b, bool bootstraps)
{
    b->is_candidate = bootstraps;
    b->knows_cluster = !bootstraps;
    b->done(b->user, bootstraps);
}

/* Returns true if a response shows that this server is one of the addresses of an entry. */
static bool find_self(struct bootstrap_election *b, const struct join_survey_response *all,
                      size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (!is_self(b, all[i].state))
            continue;
        b->rank = all[i].index;
        return true;
    }
    return false;
}

static bool has_responded(const struct join_survey_response *all, size_t n, size_t index)
{
    for (size_t i = 0; i < n; i++) {
        if (all[i].index == index && all[i].responded)
            return true;
    }
    return false;
}

static void wait_for(struct bootstrap_election *b, struct str entry)
{
    if (!b->has_logged) {
        log_warn("cluster",
                 "waiting for %.*s to bootstrap the cluster, because it precedes this node in "
                 "cluster.join: start it, or remove it from cluster.join",
                 STR_ARG(entry));
    }
    b->has_logged = true;
    timeout_set(&b->timer, RETRY_MS);
}

/* A server with an empty disk may have been a member. Only the others can tell, and all that have
 * responded know of no cluster. Returns the first silent entry if too few of them have. */
static const struct join_survey_response *find_missing(const struct bootstrap_election *b,
                                                       const struct join_survey_response *all,
                                                       size_t n)
{
    const struct join_survey_response *missing = NULL;
    size_t confirmed = 0;
    size_t silent = 0;
    for (size_t i = 0; i < n; i++) {
        bool is_counted = false; /* at an earlier address of the entry, or as this server */
        for (size_t k = 0; k < n; k++) {
            is_counted =
                is_counted || (all[k].index == all[i].index && (k < i || is_self(b, all[k].state)));
        }
        if (!is_counted && has_responded(all, n, all[i].index)) {
            confirmed++;
        } else if (!is_counted) {
            silent++;
            missing = missing != NULL ? missing : &all[i];
        }
    }
    return confirmed > silent ? NULL : missing;
}

static void wait_for_majority(struct bootstrap_election *b, struct str entry)
{
    if (!b->has_logged_majority) {
        log_warn("cluster",
                 "waiting for a majority of the others in cluster.join to confirm that no cluster "
                 "exists: start %.*s, or start this node without cluster.join to create one",
                 STR_ARG(entry));
    }
    b->has_logged_majority = true;
    timeout_set(&b->timer, RETRY_MS);
}

static void on_surveyed(void *user, const struct join_survey_response *all, size_t n)
{
    struct bootstrap_election *b = user;
    const bool has_alias = find_self(b, all, n); /* a name that may gain more addresses */
    const struct join_survey_response *silent = NULL;
    bool yields = false;
    b->survey = NULL;
    for (size_t i = 0; i < n; i++) {
        const struct join_survey_response *r = &all[i];
        if (r->responded && !json_get_bool(r->state, "is_new")) {
            finish(b, false);
            return;
        }
        yields = yields || (!is_self(b, r->state) && precedes(b, r->state));
        if (!has_responded(all, n, r->index) && (silent == NULL || r->index < silent->index))
            silent = r;
    }
    if (yields) { /* it will be silent for a moment when it bootstraps */
        b->has_rival = true;
        b->since_ms = loop_now_ms(b->server->loop);
    }
    const bool is_first = b->is_listed && b->rank == 0 && !has_alias && !b->has_rival;
    const bool is_early =
        loop_now_ms(b->server->loop) - b->since_ms < (is_first ? FIRST_WAIT_MS : WAIT_MS);
    const struct join_survey_response *missing = find_missing(b, all, n);
    if (silent != NULL && silent->index < b->rank)
        wait_for(b, silent->entry);
    else if (yields || ((silent != NULL || has_alias) && is_early))
        timeout_set(&b->timer, RETRY_MS);
    else if (missing != NULL)
        wait_for_majority(b, missing->entry);
    else
        finish(b, true);
}

static void on_timer(struct timeout *t)
{
    struct bootstrap_election *b = container_of(t, struct bootstrap_election, timer);
    b->survey = join_survey_start(&(struct join_survey_options){
        .server = b->server, .self = b->self, .done = on_surveyed, .user = b});
}

/* A pod's own name may not resolve yet. A false match only makes this server wait for more. */
static void find_rank(struct bootstrap_election *b)
{
    struct str rest = str_of(b->server->config->cluster.join);
    struct str entry;
    for (size_t index = 0; str_next_item(&rest, &entry); index++) {
        char *address = mem_dup(entry.p, entry.len);
        const bool is_own = own_address_is(address, b->self.host, b->server->admin_port);
        if (!b->is_listed && (is_own || own_address_resembles(address, b->self.node)))
            b->rank = index;
        b->is_listed = b->is_listed || is_own;
        free(address);
    }
}

void bootstrap_election_start(struct bootstrap_election *b)
{
    b->is_candidate = true;
    b->since_ms = loop_now_ms(b->server->loop);
    log_session_new(b->instance);
    find_rank(b);
    timeout_init(&b->timer, b->server->loop, on_timer);
    timeout_set(&b->timer, 0);
}

void bootstrap_election_stop(struct bootstrap_election *b)
{
    join_survey_cancel(b->survey);
    b->survey = NULL;
    timeout_finish(&b->timer);
}
