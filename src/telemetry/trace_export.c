#include "telemetry/trace_export.h"

#include "base/now.h"
#include "base/time_units.h"
#include "telemetry/otlp_batch.h"
#include "telemetry/otlp_spans.h"

struct otlp_batch *trace_export_create(struct loop *loop, const struct config *c,
                                       struct resolver *resolver)
{
    const struct otlp_batch_options options = {.loop = loop,
                                               .config = c,
                                               .resolver = resolver,
                                               .path = "/v1/traces",
                                               .what = "spans",
                                               .job = JOB_FAILURES_OTLP_TRACES,
                                               .names = {"resourceSpans", "scopeSpans", "spans"}};
    return otlp_batch_create(&options);
}

void trace_export_add(void *user, const struct proxy_spans *t)
{
    otlp_batch_add(user, otlp_spans_create(t, (uint64_t)now_wall_ms() * NS_PER_MS - now_mono_ns()),
                   0);
}
