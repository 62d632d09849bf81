#include "script/script_author.h"

#include "script/modules/script_module.h"
#include "script/runs/script_run.h"

struct script_author script_author_of(const struct script_run *r)
{
    return r->author != NULL
               ? (struct script_author){script_module_name(r->author), r->author_status}
               : (struct script_author){0};
}
