#include "script/modules/script_state_fault.h"

#include "script/modules/route_modules.h"

void script_state_fault_note(struct route_modules *p, const struct err *error)
{
    if (p != NULL && error->code == ERR_UNAVAILABLE)
        p->lacks_state = true;
}

bool script_state_fault_is_set(const struct route_modules *p)
{
    return p->lacks_state;
}

enum err_code script_state_fault_start_code(const struct route_modules *p)
{
    return p->lacks_state ? ERR_UNAVAILABLE : ERR_INVALID;
}
