/* The --deny option of "run": listeners that neither modules nor the upstream may reach. */
#ifndef RUNTIME_DENY_LIST_H
#define RUNTIME_DENY_LIST_H

#include "base/vec.h"
#include "http/own_listener.h"

struct arguments;

struct deny_list {
    VEC_OF(struct own_listener *);
};

/* Adds the option's value, ADDRESS:PORT. False: it is malformed, which was reported. */
bool deny_list_take(struct deny_list *l, const struct arguments *a)
    __attribute__((warn_unused_result));

/* The chain of all listeners, borrowed; NULL: there is none. */
const struct own_listener *deny_list_chain(const struct deny_list *l);

void deny_list_finish(struct deny_list *l);

#endif
