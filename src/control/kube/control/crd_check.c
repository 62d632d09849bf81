/* It polls, because a watch would take a connection and wider RBAC rules for a rare event. */
#include "control/kube/control/crd_check.h"

#include <stdio.h>

#include "control/kube/client/api_path.h"
#include "control/kube/client/kube_call.h"
#include "control/kube/extensions/crd_compare.h"
#include "control/kube/extensions/crd_schema.h"
#include "control/kube/extensions/crd_spec.h"
#include "core/base/backoff.h"
#include "core/base/container.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/codec/json/json.h"
#include "core/io/timeout.h"

enum { RETRY_MIN_MS = 1000, RETRY_MAX_MS = 60 * 1000, INTERVAL_MS = 10 * 60 * 1000 };
enum state { CURRENT, OUTDATED, FORBIDDEN };

static const enum kube_kind_id KINDS[] = {KUBE_MODULE, KUBE_POLICY};

struct crd {
    struct kube_call call;
    struct timeout timer;
    struct api_client *client;
    const struct kube_kind *kind;
    enum state state;
    uint64_t retry_ms;
};

struct crd_check {
    struct crd crds[ARRAY_LEN(KINDS)];
};

static struct job_failures_subject subject_of(const struct crd *c)
{
    return (struct job_failures_subject){.job = JOB_FAILURES_KUBERNETES_CRDS,
                                         .item = str_of(c->kind->name)};
}

static void retry(struct crd *c, uint64_t retry_after_ms)
{
    timeout_set(&c->timer, c->retry_ms + retry_after_ms);
    c->retry_ms = backoff_next(c->retry_ms, RETRY_MAX_MS);
}

static void report_outdated(struct crd *c, const char *path)
{
    const struct job_failures_subject subject = subject_of(c);
    char text[2 * CRD_COMPARE_PATH_SIZE + 100];
    (void)snprintf(text, sizeof(text),
                   "the CRD %s." CRD_SPEC_GROUP " is older than this release, for example in %s; "
                   "run: dgate schema %s | kubectl apply --server-side --force-conflicts -f -",
                   c->kind->resource, path, c->kind->name);
    if (c->state != OUTDATED)
        log_warn("kubernetes", "%s", text);
    job_failures_set(&subject, (int64_t)c->retry_ms, "%s", text);
    c->state = OUTDATED;
    retry(c, 0);
}

static void settle(struct crd *c, enum state state)
{
    const struct job_failures_subject subject = subject_of(c);
    job_failures_clear(&subject);
    c->state = state;
    c->retry_ms = RETRY_MIN_MS;
    timeout_set(&c->timer, INTERVAL_MS);
}

static void compare(struct crd *c, const json_t *installed)
{
    char path[CRD_COMPARE_PATH_SIZE];
    json_t *wanted = crd_schema_create(c->kind->name);
    if (crd_compare_is_outdated(wanted, installed, path)) {
        report_outdated(c, path);
    } else {
        if (c->state == OUTDATED)
            log_info("kubernetes", "the CRD %s." CRD_SPEC_GROUP " is current", c->kind->resource);
        settle(c, CURRENT);
    }
    json_decref(wanted);
}

/* The watches report a missing CRD, and an API server that fails. */
static void on_response(struct kube_call *call, const struct kube_call_result *result)
{
    struct crd *c = container_of(call, struct crd, call);
    json_t *installed = result->ok ? json_text_parse(result->body, NULL) : NULL;
    if (json_is_object(installed)) {
        compare(c, installed);
    } else if (result->status == 404) {
        settle(c, CURRENT);
    } else if (result->status == 403) {
        if (c->state != FORBIDDEN) {
            log_info("kubernetes",
                     "cannot tell whether the CRD %s." CRD_SPEC_GROUP
                     " is outdated: RBAC lacks get on customresourcedefinitions",
                     c->kind->resource);
        }
        settle(c, FORBIDDEN);
    } else {
        retry(c, result->retry_after_ms);
    }
    json_decref(installed);
}

static void on_timer(struct timeout *t)
{
    struct crd *c = container_of(t, struct crd, timer);
    char target[API_PATH_MAX];
    (void)snprintf(target, sizeof(target),
                   "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/%s." CRD_SPEC_GROUP,
                   c->kind->resource);
    kube_call_start(&c->call, c->client,
                    &(struct kube_call_options){
                        .method = "GET", .target = str_of(target), .done = on_response});
}

struct crd_check *crd_check_create(struct api_client *client)
{
    struct crd_check *check = mem_alloc(sizeof(*check));
    for (size_t i = 0; i < ARRAY_LEN(KINDS); i++) {
        struct crd *c = &check->crds[i];
        c->client = client;
        c->kind = kube_kind_of(KINDS[i]);
        c->retry_ms = RETRY_MIN_MS;
        timeout_init(&c->timer, api_client_loop(client), on_timer);
        timeout_set(&c->timer, 0);
    }
    return check;
}

void crd_check_destroy(struct crd_check *c)
{
    for (size_t i = 0; c != NULL && i < ARRAY_LEN(c->crds); i++) {
        kube_call_cancel(&c->crds[i].call);
        timeout_finish(&c->crds[i].timer);
    }
    free(c);
}
