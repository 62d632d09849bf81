/* Quota policy: counts each caller's usage, and rejects requests past a limit. It runs when the
 * caller is known. A request whose count cannot be booked yet waits for the control process. */
#include "core/base/time_units.h"
#include "proxy/policies/policy_table.h"
#include "proxy/policies/quota/quota_ledger.h"
#include "proxy/request/modules/call/module_call.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_policy.h"
#include "proxy/request/proxy_state.h"

enum { WAIT_MS = 3000, POLL_MS = 5 };

#define REMAINING STR("X-RateLimit-Remaining")

struct quota_request {
    struct quota_ledger *ledger;
    uint64_t deadline_ms; /* 0: the request has not waited */
    bool is_admitted;
};

static void *create(const json_t *section, const struct policy_scope *scope)
{
    return quota_config_create(section, scope->ns_name);
}

static void destroy(void *config)
{
    quota_config_destroy(config);
}

static const char *reason_of(enum node_quotas_status status)
{
    if (status == NODE_QUOTAS_EXCEEDED)
        return "is used up";
    if (status == NODE_QUOTAS_FULL)
        return "cannot count a new caller: the namespace has reached limits.usage_records";
    return "cannot be counted: the counts are not being stored, or limits.node_quotas is too small";
}

static enum proxy_action reject(struct proxy_request *r, const struct quota_ledger *l,
                                enum node_quotas_status status)
{
    const bool is_exceeded = status == NODE_QUOTAS_EXCEEDED;
    struct proxy_failure f = {
        .code = is_exceeded ? PROXY_CODE_QUOTA_EXCEEDED : PROXY_CODE_QUOTA_UNAVAILABLE,
        .message = is_exceeded ? "quota exceeded" : "quota cannot be counted",
        .retry_after_s = l->script.retry_after_s,
        .skip_error_handler = true,
    };
    /* Clients give up on quota_exceeded, but a minute is worth a retry. */
    if (is_exceeded && l->config->rules[l->failed].per == NODE_QUOTAS_MINUTE)
        f.code = PROXY_CODE_RATE_LIMITED;
    if (!arena_printf(&r->down->arena, &f.detail, "quota %.*s %s",
                      STR_ARG(l->config->rules[l->failed].name), reason_of(status)))
        return proxy_error_out_of_memory(r);
    if (is_exceeded)
        proxy_request_count(r, PROXY_COUNTER_LIMITED_QUOTA);
    return proxy_error_fail(r, &f);
}

static enum proxy_action admit(struct proxy_request *r, const void *config)
{
    struct quota_request *s = proxy_policy_state(r, POLICY_ID_QUOTA);
    if (s == NULL) {
        if (proxy_state_is_missing(r, ((const struct quota_config *)config)->ns.p))
            return proxy_state_reject(r);
        s = proxy_policy_state_create(r, POLICY_ID_QUOTA, sizeof(*s));
        if (s == NULL)
            return proxy_error_out_of_memory(r);
        s->ledger = quota_ledger_create(r, config);
    }
    const enum node_quotas_status status =
        s->is_admitted ? NODE_QUOTAS_OK : quota_ledger_admit(s->ledger);
    if (status == NODE_QUOTAS_BUSY && s->ledger->env.request_flush != NULL) {
        const uint64_t now_ms = loop_now_ms(r->proxy->loop);
        s->deadline_ms = s->deadline_ms != 0 ? s->deadline_ms : now_ms + WAIT_MS;
        if (now_ms < s->deadline_ms) {
            /* The longer it has waited, the less often it looks. */
            proxy_request_timer_set(r, POLL_MS + (now_ms + WAIT_MS - s->deadline_ms) / 16);
            return PROXY_SUSPEND;
        }
    }
    if (s->deadline_ms != 0)
        proxy_request_timer_clear(r);
    if (status != NODE_QUOTAS_OK)
        return reject(r, s->ledger, status);
    s->is_admitted = true;
    if (r->modules != NULL && s->ledger->script.list.len > 0)
        r->modules->x.quotas = &s->ledger->script;
    return PROXY_NEXT;
}

static int64_t remaining_of(const struct quota_ledger_line *line)
{
    return line->used < line->limit ? line->limit - line->used : 0;
}

/* Returns the line that failed, else the one with the smallest share left; NULL: none has a
 * limit. */
static const struct quota_ledger_line *tightest(const struct quota_ledger *l)
{
    const struct quota_ledger_line *best = NULL;
    for (size_t i = 0; i < l->config->count; i++) {
        const struct quota_ledger_line *line = &l->lines[i];
        if (line->limit < 0 || line->used < 0)
            continue;
        if (i == l->failed)
            return line;
        if (best == NULL || (double)remaining_of(line) * (double)best->limit <
                                (double)remaining_of(best) * (double)line->limit)
            best = line;
    }
    return best;
}

/* Returns true if a rate limit has set the same headers, and stops the client sooner. */
static bool yields_to_rate_limit(const struct proxy_request *r, const struct quota_ledger *l,
                                 const struct quota_ledger_line *line)
{
    const struct http_header *h =
        r->limits != NULL ? http_head_find_name(&r->limits->headers, REMAINING) : NULL;
    uint64_t tokens = 0;
    return h != NULL && l->failed == l->config->count && str_to_u64(h->value, INT64_MAX, &tokens) &&
           (int64_t)tokens < remaining_of(line);
}

static bool set(struct http_headers *headers, struct arena *a, struct str name, int64_t n,
                bool is_cost)
{
    char space[QUOTA_RECORD_AMOUNT_SIZE];
    struct str value;
    return arena_copy(a, quota_record_amount(n, is_cost, space), &value) &&
           http_head_set(headers, a, name, value);
}

static bool response_headers(const struct proxy_request *r, const void *config,
                             struct http_headers *headers)
{
    const struct quota_request *s = proxy_policy_state(r, POLICY_ID_QUOTA);
    struct arena *a = &r->down->arena;
    (void)config;
    if (s == NULL)
        return true;
    const struct quota_ledger *l = s->ledger;
    const uint16_t status = r->has_inner        ? r->response.head_status
                            : r->script != NULL ? r->script->response_status
                                                : 0;
    if (l->script.retry_after_s > 0 && (status == 429 || status == 503) &&
        http_head_find_name(headers, STR("Retry-After")) == NULL &&
        !set(headers, a, STR("Retry-After"), l->script.retry_after_s, false))
        return false;
    const struct quota_ledger_line *line = tightest(l);
    if (line == NULL || yields_to_rate_limit(r, l, line))
        return true;
    const size_t i = (size_t)(line - l->lines);
    const bool is_cost = l->config->rules[i].is_cost;
    return set(headers, a, STR("X-RateLimit-Limit"), line->limit, is_cost) &&
           set(headers, a, REMAINING, remaining_of(line), is_cost) &&
           set(headers, a, STR("X-RateLimit-Reset"), quota_ledger_reset_s(l, i), false);
}

static void finish(struct proxy_request *r, void *state)
{
    const struct quota_request *s = state;
    (void)r;
    script_quotas_unref(&s->ledger->script);
}

const struct policy_type quota_policy = {
    .section = "quota",
    .create = create,
    .destroy = destroy,
    .finish = finish,
    .phases[POLICY_SELECT_SERVICE] = admit,
    .response_headers = response_headers,
};
