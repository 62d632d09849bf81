/* Offline hooks: what the owner of an offline gateway says about a request, and learns about it. */
#ifndef PROXY_REQUEST_PROXY_OFFLINE_H
#define PROXY_REQUEST_PROXY_OFFLINE_H

#include "core/base/str.h"

struct exchange;

struct proxy_offline_hooks {
    /* Returns the chosen caller as the data of a credential, in JSON; empty: none. */
    struct str (*caller)(const struct exchange *x);
    void (*traced)(const struct exchange *x, struct str json);
    /* The current request finds its rate limits as after so many equal ones at the same moment. */
    uint32_t earlier;
};

/* Set only if offline_is_on. */
extern struct proxy_offline_hooks proxy_offline_hooks;

#endif
