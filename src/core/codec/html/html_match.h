/* HTML match: the state of all selectors within each open element. For a start tag, call
 * html_match_begin(), html_match_advance() until it is done, and html_match_open(). */
#ifndef CORE_CODEC_HTML_HTML_MATCH_H
#define CORE_CODEC_HTML_HTML_MATCH_H

#include "core/base/vec.h"
#include "core/codec/html/html_selectors.h"

struct html_indexes {
    VEC_OF(uint32_t);
};

/* The content of an element, or of the document. */
struct html_scope {
    /* Where its own entries begin in the lists of struct html_match. */
    uint32_t for_descendants;
    uint32_t for_children;
    uint32_t hidden_counts;
    uint8_t wants; /* enum html_want */
    bool is_matched;
    uint64_t children;
};

/* A name's count of siblings in an outer scope. */
struct html_count {
    struct html_name *name;
    uint32_t depth;
    uint64_t siblings;
};

struct html_match {
    const struct html_selectors *selectors; /* borrowed */
    bool needs_all;                         /* else only elements with a selected name */
    bool counts_names;
    struct {
        VEC_OF(struct html_scope);
    } scopes;
    struct html_indexes for_descendants; /* steps */
    bool *is_for_descendants;            /* by step */
    struct html_indexes for_children;
    struct {
        VEC_OF(struct html_count);
    } hidden_counts;

    /* The current start tag. */
    struct html_scope scope;
    struct html_indexes rules; /* that it matches, in ascending order once it is done */
    size_t candidate;          /* among the steps for descendants, then those for children */
    size_t candidate_count;
    uint32_t target; /* within that step; below HTML_TARGET_TEST: it has not begun */
};

/* m is zeroed. wants applies to the whole document. */
void html_match_init(struct html_match *m, const struct html_selectors *selectors, unsigned wants);
void html_match_finish(struct html_match *m);
size_t html_match_size(const struct html_match *m);

/* Also sets the tag's positions. */
void html_match_begin(struct html_match *m, struct html_tag *tag);

/* Subtracts its cost from *work, in units of a few nanoseconds. Returns false if that has run out
 * first. */
bool html_match_advance(struct html_match *m, struct html_tag *tag, int64_t *work);

void html_match_open(struct html_match *m);

/* Closes the elements that are deeper than depth. Returns how many of them had matched a rule. */
uint32_t html_match_cut(struct html_match *m, size_t depth);

static inline bool html_match_wants(const struct html_match *m, enum html_want want)
{
    return (m->scopes.v[m->scopes.n - 1].wants & want) != 0;
}

#endif
