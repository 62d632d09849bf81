/* Module rate limit: the arguments and the result of one call of limit(), for script_host.take_token. */
#ifndef SCRIPT_SCRIPT_RATE_H
#define SCRIPT_SCRIPT_RATE_H

#include "config/model/routes/rate.h"
#include "core/base/str.h"

struct script_rate {
    struct str ns;
    struct str key;
    struct rate window;
    enum rate_scope scope;
    uint32_t cost; /* at most the burst, unless is_owed; 0: takes nothing, but asks for one token */
    bool is_owed;  /* the cost is taken even if the bucket goes into debt */
};

struct script_rate_result {
    uint64_t wait_ns; /* until there are enough tokens; 0: success */
    uint32_t remaining;
};

#endif
