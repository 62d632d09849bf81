#include "control/admin/diagnose/gap_checks.h"

#include "control/admin/admin_lookup.h"
#include "control/admin/diagnose/node_gather.h"
#include "core/base/container.h"
#include "state/change/gaps/guard_gaps.h"

struct job {
    struct findings *findings;
    json_t *reported; /* the names of the subjects, as keys; may be NULL */
};

static bool report(void *user, const struct guard_gaps_finding *f)
{
    const struct job *j = user;
    if (j->reported != NULL)
        (void)json_object_setn_new(j->reported, f->subject.name.p, f->subject.name.len,
                                   json_true());
    (void)findings_add(j->findings, f->gap != NULL ? FINDINGS_GUARD_GAP : FINDINGS_KNOWN_MISTAKE,
                       findings_subject_of(&f->subject), "%s: %s", f->field, f->text);
    return true;
}

static void on_domain(void *scope, const struct model_ref *ref, struct str value)
{
    gap_scope_add_stored_domain(scope, ref->name, store_value_json(value));
}

static void on_service(void *user, const struct model_ref *ref, struct str value)
{
    struct job *j = user;
    struct model_resource *r = admin_lookup_decode(ref->kind, value);
    if (r != NULL)
        guard_gaps_check_resource(r, report, j);
    model_destroy(r);
}

json_t *gap_checks_namespace(struct gap_scope *scope, const struct model_resource *ns,
                             struct findings *f)
{
    struct job j = {.findings = f};
    const struct str name = str_of(ns->namespace.name);
    guard_gaps_check_resource(ns, report, &j);
    node_gather_each_in(scope->read, MODEL_SERVICE, name, on_service, &j);
    node_gather_each_in(scope->read, MODEL_DOMAIN, name, on_domain, scope);
    j.reported = json_object();
    guard_gaps_check_routes(scope, report, &j);
    return j.reported;
}
