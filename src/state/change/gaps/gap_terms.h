/* Gap terms: hashes under which routes that may take each other's requests find each other, by host
 * and by the literal start of their paths. The route index and a gap scope both use them. */
#ifndef STATE_CHANGE_GAPS_GAP_TERMS_H
#define STATE_CHANGE_GAPS_GAP_TERMS_H

#include "config/model/model.h"

struct gap_terms_route {
    const struct model_route *model;
    /* It concerns all paths of its hosts: it changes paths, or sets identity headers. */
    bool is_host_wide;
    bool is_guard;     /* selects a second set of terms, which only guarded routes have */
    bool has_identity; /* it sets identity headers, which concerns all hosts */
};

/* Classifies a route by its own fields. */
struct gap_terms_route gap_terms_classify(const struct model_route *route);

/* The route index files each route with an identity-header tag under this term. */
enum { GAP_TERMS_CLAIMS = 1 };

typedef void (*gap_terms_fn)(void *user, uint32_t term);

/* Calls fn with the terms under which the route is filed. */
void gap_terms_each_own(struct gap_terms_route r, gap_terms_fn fn, void *user);

/* Calls fn with the terms of its neighbors, those of wider paths first. */
void gap_terms_each_near(struct gap_terms_route r, gap_terms_fn fn, void *user);

/* Calls fn with the terms of the routes that may have all of its paths. */
void gap_terms_each_wider(const struct model_route *route, gap_terms_fn fn, void *user);

/* Returns the whole literal segments with which a pattern begins, without a final slash. */
enum { GAP_TERMS_TEXT_MAX = 256 };
struct str gap_terms_folder(const char *pattern, char space[GAP_TERMS_TEXT_MAX]);

/* Returns false if the literal starts of their paths differ by more than letter case. */
bool gap_terms_may_overlap(const struct model_route *a, const struct model_route *b);

#endif
