#include "control/admin/diagnose/shadow_check.h"

#include "config/routing/route_shadow.h"

void shadow_check_run(struct route_samples *all, const json_t *hosts, struct findings *f)
{
    size_t samples = 0;
    for (size_t i = 0; i < all->route_count; i++) {
        const struct model_route *r = all->routes[i].model;
        const struct model_route *winner = route_shadow_find(all, &all->routes[i], hosts, &samples);
        const struct model_ref ref = {
            .kind = MODEL_ROUTE, .ns = str_of(r->ns), .name = str_of(r->name)};
        if (winner != NULL) {
            (void)findings_add(f, FINDINGS_ROUTE_SHADOWED, findings_subject_of(&ref),
                               "it gets no requests: route %s wins over it", winner->name);
        }
    }
}
