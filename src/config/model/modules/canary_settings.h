/* Canary settings: what a canary's verdict depends on. */
#ifndef CONFIG_MODEL_MODULES_CANARY_SETTINGS_H
#define CONFIG_MODEL_MODULES_CANARY_SETTINGS_H

#include "config/model/model.h"
#include "core/base/verdict.h"

/* The values of onClientErrors, onLatency and onRejections. */
enum canary_settings_action {
    CANARY_SETTINGS_AUTO,
    CANARY_SETTINGS_ROLLBACK,
    CANARY_SETTINGS_WARN,
};

struct verdict_limits canary_settings_limits(const struct model_module *canary);

/* Returns a hash of both versions, without what cannot affect a request. stable may be NULL. */
uint64_t canary_settings_digest(const struct model_module *canary,
                                const struct model_module *stable);

/* Returns the key of those versions on a route. It is stored, and equal on all nodes. */
uint64_t canary_settings_key(uint64_t digest, const struct model_route *route);

#endif
