#include "core/codec/html/html_stack.h"

bool html_stack_push(struct html_stack *s, struct html_name *name)
{
    if (s->n == HTML_STACK_DEPTH_MAX)
        return false;
    vec_push(s, ((struct html_stack_entry){name, name->innermost[s->id]}));
    name->innermost[s->id] = (uint32_t)s->n;
    name->users++;
    return true;
}

void html_stack_cut(struct html_stack *s, size_t depth)
{
    while (s->n > depth) {
        const struct html_stack_entry *e = &s->v[--s->n];
        e->name->innermost[s->id] = e->outer;
        e->name->users--;
    }
}
