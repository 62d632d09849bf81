#include "control/admin/diagnose/chain_checks.h"

#include <stdlib.h>

#include "config/model/modules/builtin_modules.h"
#include "config/model/modules/guard_modules.h"
#include "config/model/modules/namespace_modules.h"
#include "config/routing/guard_claim.h"
#include "control/admin/diagnose/node_gather.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/shm/node_export_faults.h"
#include "state/change/validate/modules/change_chain.h"
#include "state/store/store.h"

struct job {
    struct node_segment *node;
    struct findings *findings;
    json_t *compiled; /* by module name */
    json_t *tags;     /* likewise */
    json_t *canaries; /* their names, by that of the stable module */
    const struct model_resource *route;
};

static void on_module(void *user, const struct model_ref *ref, struct str value)
{
    const struct job *j = user;
    json_t *module = json_text_parse(store_value_json(value), NULL);
    const struct str stable = json_text_member(module, "versionOf");
    (void)json_object_setn(j->compiled, ref->name.p, ref->name.len,
                           json_object_get(module, "compiled"));
    (void)json_object_setn(j->tags, ref->name.p, ref->name.len, json_object_get(module, "tags"));
    if (stable.len > 0)
        (void)json_object_setn_new(j->canaries, stable.p, stable.len, json_text_string(ref->name));
    json_decref(module);
}

/* Reads a module's facts on the current route. A worker has seen more than the compiler. */
static void read_module(const struct job *j, const char *name, struct change_module *ret)
{
    const json_t *compiled = json_object_get(j->compiled, name);
    const struct model_module *builtin = builtin_modules_find(str_of(name));
    if (compiled == NULL && builtin != NULL)
        compiled = builtin->compiled;
    const struct node_export_faults_subject subject = {str_of(j->route->route.ns),
                                                       str_of(j->route->route.name), str_of(name),
                                                       json_text_member(compiled, "js")};
    char *fault = NULL;
    validation_cache_read_module(compiled, ret);
    validation_cache_read_file(json_object_get(j->tags, name), ret);
    if (j->node != NULL && node_export_faults_get(j->node, &subject, &fault)) {
        free(ret->doubtful);
        ret->doubtful = fault;
    }
}

static void report(void *user, size_t index, size_t other, enum change_chain_level level,
                   const char *text)
{
    const struct job *j = user;
    const struct model_ref ref = model_ref_of(j->route);
    (void)index;
    (void)other;
    const bool fails =
        level == CHANGE_CHAIN_SKIPPED_GUARD && !guard_claim_is_provided(&j->route->route);
    (void)findings_add(j->findings, fails ? FINDINGS_KNOWN_MISTAKE : FINDINGS_HANDLER_SKIPPED,
                       findings_subject_of(&ref), "%s",
                       change_chain_problem_of(&j->route->route, text));
}

static void check_route(struct job *j)
{
    struct model_route *r = namespace_modules_merge(NULL, &j->route->route, true);
    struct change_module *owned = mem_calloc(r->modules.n, sizeof(owned[0]));
    const struct change_module **facts = mem_calloc(r->modules.n, sizeof(facts[0]));
    for (size_t i = 0; i < r->modules.n; i++) {
        read_module(j, r->modules.v[i], &owned[i]);
        facts[i] = &owned[i];
    }
    change_chain_check(r, facts, report, j);
    for (size_t i = 0; i < r->modules.n; i++) {
        struct change_module canary;
        const char *name = json_get_string(j->canaries, r->modules.v[i]);
        if (name == NULL)
            continue;
        read_module(j, name, &canary);
        change_chain_check_canary(r, facts, &(struct change_chain_canary){i, name, &canary}, report,
                                  j);
        validation_cache_finish_module(&canary);
    }
    for (size_t i = 0; i < r->modules.n; i++)
        validation_cache_finish_module(&owned[i]);
    free(facts);
    free(owned);
    namespace_modules_destroy(r);
}

void chain_checks_run(struct store_read *read, struct node_segment *node,
                      struct model_resource *const *routes, size_t n, struct findings *f)
{
    struct job j = {.node = node, .findings = f};
    for (size_t i = 0; i < n; i++) {
        if (!guard_modules_or_others(&routes[i]->route))
            continue;
        if (j.compiled == NULL) {
            j.compiled = json_object();
            j.tags = json_object();
            j.canaries = json_object();
            node_gather_each_in(read, MODEL_MODULE, str_of(routes[i]->route.ns), on_module, &j);
        }
        j.route = routes[i];
        check_route(&j);
    }
    json_decref(j.compiled);
    json_decref(j.tags);
    json_decref(j.canaries);
}
