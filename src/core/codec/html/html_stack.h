/* HTML stack: the names of open elements. It finds an end tag's element in constant time. */
#ifndef CORE_CODEC_HTML_HTML_STACK_H
#define CORE_CODEC_HTML_HTML_STACK_H

#include "core/base/vec.h"
#include "core/codec/html/html_names.h"

enum { HTML_STACK_DEPTH_MAX = 32768 };

struct html_stack_entry {
    struct html_name *name;
    uint32_t outer; /* the depth of the next element with that name */
};

struct html_stack {
    VEC_OF(struct html_stack_entry);
    unsigned id; /* below HTML_NAMES_STACKS; unique among the stacks of a document */
};

/* Returns false if the stack is full. */
bool html_stack_push(struct html_stack *s, struct html_name *name)
    __attribute__((warn_unused_result));

/* Closes the elements that are deeper than depth. */
void html_stack_cut(struct html_stack *s, size_t depth);

/* Returns the depth of the innermost element with that name, from 1; 0: none is open. */
static inline size_t html_stack_find(const struct html_stack *s, const struct html_name *name)
{
    return name->innermost[s->id];
}

#endif
