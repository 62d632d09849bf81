#include "control/admin/diagnose/docker_checks.h"

#include "control/admin/admin_lookup.h"
#include "control/admin/admin_request.h"
#include "control/admin/auth/admin_account_cache.h"
#include "control/admin/diagnose/node_gather.h"
#include "core/base/now.h"
#include "core/codec/json/json_access.h"

enum { SILENCE_MS = 30 * 1000 };

struct check {
    struct admin_account_cache *accounts;
    struct store_read *read;
    struct findings *findings;
};

/* In a cluster, only the node that the provider calls has seen its token. */
static bool is_silent(const struct check *c, struct str name)
{
    struct model_resource *r =
        admin_lookup_read(c->read, &(struct model_ref){.kind = MODEL_TOKEN, .name = name});
    if (r == NULL)
        return true;
    const int64_t used_ms = admin_account_cache_last_use(c->accounts, str_of(r->token.digest));
    model_destroy(r);
    return used_ms != 0 && now_wall_ms() - used_ms > SILENCE_MS;
}

static void report(const struct check *c, struct str ns, const json_t *status)
{
    const struct findings_subject provider = {"namespace", ns, ns};
    const struct str error = json_text_member(status, "error");
    const json_t *problems = json_object_get(status, "problems");
    if (is_silent(c, json_text_member(status, "token"))) {
        (void)findings_add(c->findings, FINDINGS_DOCKER_PROVIDER, provider,
                           "dgate docker is silent, so its routes may be stale");
    } else if (error.len > 0) {
        (void)findings_add(c->findings, FINDINGS_DOCKER_PROVIDER, provider,
                           "dgate docker cannot update its routes: %.*s", STR_ARG(error));
    }
    json_each (p, problems) {
        const struct findings_subject container = {"container", ns,
                                                   json_text_member(p, "container")};
        (void)findings_add(c->findings, FINDINGS_CONTAINER_NOT_ROUTED, container, "%.*s",
                           STR_ARG(json_text_member(p, "message")));
    }
}

static void on_collection(void *user, const struct model_ref *ref, struct str value)
{
    const struct check *c = user;
    if (!str_eq(ref->name, STR("docker-provider")))
        return;
    struct model_resource *collection = admin_lookup_decode(ref->kind, value);
    struct model_resource *status = admin_lookup_read(
        c->read, &(struct model_ref){MODEL_DOCUMENT, ref->ns, ref->name, STR("status")});
    if (status != NULL && collection != NULL &&
        collection->collection.visibility != MODEL_VISIBILITY_PRIVATE)
        report(c, ref->ns, status->document.data);
    model_destroy(status);
    model_destroy(collection);
}

void docker_checks_run(const struct admin_request *rq, const json_t *args, struct findings *f)
{
    struct check c = {.accounts = rq->admin->accounts, .findings = f};
    struct err e = {0};
    if (store_read_begin(rq->admin->options.store, &c.read, &e) != ERR_OK)
        return;
    node_gather_each(c.read, args, MODEL_COLLECTION, on_collection, &c);
    store_read_close(c.read);
}
