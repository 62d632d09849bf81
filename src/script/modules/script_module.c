#include "script/modules/script_module.h"

#include <stdlib.h>
#include <string.h>

#include "config/model/modules/module_file.h"
#include "config/model/modules/options_schema.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "script/limits/wasm_budget.h"

enum { LINE = 1000, BURST_SECONDS = 5 };

/* Returns the requested limit, clamped to the ceiling; the server's limit if none is requested. */
static uint64_t clamp_limit(const struct model_module *m, const char *what, int64_t requested,
                            uint64_t server, uint64_t ceiling)
{
    if (requested <= 0)
        return server;
    if ((uint64_t)requested <= ceiling)
        return (uint64_t)requested;
    log_warn("script",
             "module %s/%s: limits.%s is reduced from %lld to the server's maximum of %llu",
             m->ns != NULL ? m->ns : "", module_file_label(m), what, (long long)requested,
             (unsigned long long)ceiling);
    return ceiling;
}

static uint64_t cpu_ceiling(const struct script_limits *server, uint64_t factor)
{
    const uint64_t ceiling = server->cpu_ms * factor;
    const uint64_t max = server->cpu_ceiling_ms;
    if (max == 0 || ceiling <= max)
        return ceiling;
    return max > server->cpu_ms ? max : server->cpu_ms;
}

void script_module_init(struct script_module *u, const struct model_module *m,
                        const struct script_limits *server, uint64_t now_ms)
{
    const struct model_module_limits *overrides = &m->limits;
    const uint64_t factor = server->raise_max > 0 ? server->raise_max : 1;
    const struct script_limits *s = server;
    /* Cloudflare has no wall time limit, and allows more subrequests. */
    const uint64_t raised = m->is_worker ? factor : 1;
    struct script_limits l = *server;
    l.cpu_ms = clamp_limit(m, "cpu", (int64_t)model_ns_to_ms(overrides->cpu_ns), s->cpu_ms,
                           cpu_ceiling(s, factor));
    const bool bounds_work = json_get_bool(m->compiled, "boundsWork");
    if (bounds_work)
        l.cpu_ms = cpu_ceiling(s, factor);
    l.wall_ms = clamp_limit(m, "wall", (int64_t)model_ns_to_ms(overrides->wall_ns),
                            s->wall_ms * raised, s->wall_ms * factor);
    l.body_max = (size_t)clamp_limit(m, "body", overrides->body, s->body_max, s->body_max * factor);
    l.fetches = (uint32_t)clamp_limit(m, "fetches", overrides->fetches, s->fetches * raised,
                                      s->fetches * factor);
    l.timers = (uint32_t)clamp_limit(m, "timers", overrides->timers, s->timers, s->timers * factor);
    l.log_rate =
        (uint32_t)clamp_limit(m, "logRate", overrides->log_rate, s->log_rate, s->log_rate * factor);
    *u = (struct script_module){
        .name = mem_strdup(m->name),
        .name_len = strlen(m->name),
        .label = mem_strdup(module_file_label(m)),
        .limits = l,
        .has_own_cpu = overrides->cpu_ns > 0,
        .own_wall_ms = overrides->wall_ns > 0 || l.wall_ms > s->wall_ms ? l.wall_ms : 0,
        .has_background = m->background,
        .is_worker = m->is_worker,
        .bounds_work = bounds_work,
        .may_use_function = json_get_bool(m->compiled, "mayUseFunction"),
        .credit = (uint64_t)l.log_rate * BURST_SECONDS * LINE,
        .refilled_ms = now_ms,
    };
}

void script_module_set_options(struct script_module *u, const struct model_module *m,
                               const json_t *options)
{
    const json_t *schema = options_schema_of(m->compiled);
    if (schema == NULL) {
        u->options = options != NULL ? json_dumps(options, JSON_COMPACT) : NULL;
        /* Until it is recompiled, a form before COMPILER_NAMED_READERS may have a guess. */
        u->reads_request = json_get_bool(m->compiled, "readsRequestBody") &&
                           !json_get_bool(m->compiled, "guessesRequestBody");
        u->reads_response = json_get_bool(m->compiled, "readsResponseBody");
        return;
    }
    json_t *completed = options_schema_complete(schema, options);
    u->options = json_dumps(completed, JSON_COMPACT);
    json_decref(completed);
    u->reads_request = options_schema_buffers(schema, options, "request");
    u->reads_response = options_schema_buffers(schema, options, "response");
    u->streams_large = u->reads_request && options_schema_streams_large(schema, options);
}

void script_module_finish(struct script_module *u)
{
    wasm_budget_unref(u->wasm_budget);
    free(u->name);
    free(u->label);
    free(u->id);
    free(u->site_key);
    free(u->options);
}

bool script_module_may_log(struct script_module *u, uint64_t now_ms)
{
    const uint64_t max = (uint64_t)u->limits.log_rate * BURST_SECONDS * LINE;
    const uint64_t elapsed = now_ms - u->refilled_ms < BURST_SECONDS * LINE
                                 ? now_ms - u->refilled_ms
                                 : (uint64_t)BURST_SECONDS * LINE;
    u->credit += elapsed * u->limits.log_rate;
    if (u->credit > max)
        u->credit = max;
    u->refilled_ms = now_ms;
    if (u->credit < LINE) {
        u->dropped++;
        return false;
    }
    u->credit -= LINE;
    return true;
}

uint64_t script_module_take_dropped(struct script_module *u)
{
    const uint64_t n = u->dropped;
    u->dropped = 0;
    return n;
}
