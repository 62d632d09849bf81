#include "proxy/forward/proxy_latency.h"

#include "catalog/catalog_service.h"
#include "model/model.h"
#include "proxy/forward/failure_attribution.h"
#include "upstream/balancer/balancer.h"

/* The time runs from the last progress of the upload, so that a slow client does not count. */
static uint64_t waited_ns(const struct proxy_request *r)
{
    return proxy_request_now(r) - r->attempt.last_progress_ns;
}

static void report(const struct proxy_request *r, enum balancer_outcome outcome, uint64_t ns)
{
    struct balancer *b = r->service->balancer;
    b->type->observe(b, r->attempt.balancer.index, outcome, ns);
}

/* A gRPC server that fails at once puts its status into the head of a 200. */
static enum balancer_outcome outcome_of_grpc(const struct http_head *head)
{
    enum { RESOURCE_EXHAUSTED = 8, INTERNAL = 13, UNAVAILABLE = 14 };
    const struct http_header *f = http_head_find_name(&head->headers, STR("grpc-status"));
    uint64_t status = 0;
    if (f == NULL || !str_to_u64(f->value, UINT8_MAX, &status) || status == 0)
        return BALANCER_SERVED;
    return status == RESOURCE_EXHAUSTED || status == INTERNAL || status == UNAVAILABLE
               ? BALANCER_FAILED
               : BALANCER_UNKNOWN;
}

static enum balancer_outcome outcome_of(const struct proxy_request *r)
{
    const uint16_t status = r->attempt.head->status;
    if (status >= 500 || status == 429 || model_ints_has(&r->service->model->fail_statuses, status))
        return failure_attribution_status_counts(r) ? BALANCER_FAILED : BALANCER_UNKNOWN;
    if (status >= 400)
        return BALANCER_UNKNOWN;
    return r->grpc.kind != GRPC_NONE ? outcome_of_grpc(r->attempt.head) : BALANCER_SERVED;
}

void proxy_latency_on_response(const struct proxy_request *r)
{
    report(r, outcome_of(r), waited_ns(r));
}

void proxy_latency_on_no_response(const struct proxy_request *r)
{
    const bool waits_for_client = !r->upload.ended && r->upload.credit > 0;
    if (!waits_for_client)
        report(r, BALANCER_UNKNOWN, waited_ns(r));
}

void proxy_latency_on_failure(const struct proxy_request *r)
{
    report(r, BALANCER_FAILED, 0);
}
