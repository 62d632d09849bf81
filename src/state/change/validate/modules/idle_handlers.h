/* Idle handlers: a site must not list a module that has only a requestHandler beside an upstream.
 * That module would never run. A path with its own upstream may inherit one. */
#ifndef STATE_CHANGE_VALIDATE_MODULES_IDLE_HANDLERS_H
#define STATE_CHANGE_VALIDATE_MODULES_IDLE_HANDLERS_H

#include "state/change/change_part.h"
#include "state/change/validate/modules/module_facts.h"

/* Returns true if module i of the route is such a module. parts are those of the same change. */
bool idle_handlers_is_idle(const struct module_facts *l, size_t i, const struct change_part *parts,
                           size_t n);

#endif
