/* Asks all nodes that live, this one too, and collects what they answer. Questions and answers are JSON objects in notes. */
#ifndef CLUSTER_INQUIRY_H
#define CLUSTER_INQUIRY_H

#include <jansson.h>

#include "cluster/note.h"

struct inquiry;
struct loop;

struct inquiry_options {
    struct loop *loop;     /* borrowed, as the others */
    struct engine *engine; /* a replicated one */
    const char *node_id;
    /* To be answered with inquiry_answer(), now or later. During the call the store is at the same change on all nodes. */
    void (*on_question)(void *user, json_t *question);
    void *user;
};

struct inquiry *inquiry_create(const struct inquiry_options *options);

/* When the engine is closed. Whoever waits gets UNAVAILABLE. i may be NULL. */
void inquiry_destroy(struct inquiry *i);

/* To be called from the engine's on_note. */
void inquiry_on_note(struct inquiry *i, const struct note *n);

/* answers: by the names of nodes, borrowed; {"error": text} of those that gave none. NULL: e says why nobody was asked. */
typedef void (*inquiry_done_fn)(void *user, json_t *answers, const struct err *e);

/* Takes question over. Nodes have takes_ms, and some seconds more. done is called once, from the loop. */
void inquiry_ask(struct inquiry *i, json_t *question, uint64_t takes_ms, inquiry_done_fn done,
                 void *user);

/* Takes answer over. */
void inquiry_answer(struct inquiry *i, const json_t *question, json_t *answer);
void inquiry_refuse(struct inquiry *i, const json_t *question, const char *why);

#endif
