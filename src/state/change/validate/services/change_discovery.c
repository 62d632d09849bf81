#include "state/change/validate/services/change_discovery.h"

#include "state/change/validate/change_check.h"

void change_discovery_check(bool has_kubernetes, const struct change_part *parts, size_t n,
                            struct change_result *result)
{
    for (size_t i = 0; i < n && !has_kubernetes; i++) {
        const struct model_resource *r = parts[i].resource;
        if (!change_part_is(&parts[i], CHANGE_PUT, MODEL_SERVICE) ||
            str_of(r->service.upstream.discover[MODEL_DISCOVERY_kubernetes]).len == 0)
            continue;
        change_check_problem(change_part_is_new(&parts[i], CHANGE_FROM_STORE) ? &result->problems
                                                                              : &result->warnings,
                             parts[i].path, "discover.kubernetes",
                             "needs kubernetes.enabled in the server's configuration");
    }
}
