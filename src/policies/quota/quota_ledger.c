#include "policies/quota/quota_ledger.h"

#include <stdlib.h>

#include "auth/credential.h"
#include "base/container.h"
#include "base/log.h"
#include "base/log_limit.h"
#include "base/mem.h"
#include "base/now.h"
#include "base/time_units.h"
#include "base/utf8.h"
#include "policy/policy_caller.h"
#include "proxy/proxy_request.h"
#include "script/script_clock.h"
#include "store/store.h"

#define ANONYMOUS STR("anonymous")

static void read_clock(struct quota_ledger *l)
{
    const struct script_clock *c = l->env.clock;
    l->now_ms = c != NULL && c->stopped ? (int64_t)c->wall_ms : now_wall_ms();
    l->time = quota_calendar_at(l->now_ms);
}

uint32_t quota_ledger_reset_s(const struct quota_ledger *l, size_t line)
{
    const int64_t ms = quota_calendar_end_ms(l->time, l->config->rules[line].per) - l->now_ms;
    return ms > 0 ? (uint32_t)((ms + MS_PER_S - 1) / MS_PER_S) : 1;
}

static bool load(void *user, struct str key, uint64_t writer, struct node_quotas_stored *ret)
{
    const struct proxy_options_quotas *env = user;
    if (env->snapshot == NULL)
        return true;
    struct store_read *read = env->snapshot(env->user);
    const bool ok = read != NULL && quota_record_load(read, key, writer, ret);
    store_read_end(read);
    return ok;
}

static enum node_quotas_status book(struct quota_ledger *l, enum node_quotas_mode mode,
                                    const struct quota_ledger_reservation *what)
{
    const struct quota_config_rule *rule = &l->config->rules[what->line];
    struct quota_ledger_line *line = &l->lines[what->line];
    char space[NODE_QUOTAS_KEY_MAX] __attribute__((uninitialized));
    const struct quota_record_key key = {l->config->ns, what->time.month, rule->name, rule->unit,
                                         l->id};
    const struct node_quotas_booking b = {
        .key = quota_record_key(&key, space),
        .caller = l->name,
        .mode = mode,
        .per = rule->per,
        .hour_index = what->time.hour_index,
        .amount = what->amount,
        .limit = line->limit,
        .block = l->env.is_clustered ? quota_config_block(rule, line->limit) : 0,
    };
    const struct node_quotas_loader loader = {load, &l->env};
    const struct node_quotas_result result =
        l->env.table != NULL ? node_quotas_book(l->env.table, &b, &loader)
                             : (struct node_quotas_result){NODE_QUOTAS_BUSY, -1, false};
    line->used = result.used;
    if (result.needs_flush && l->env.request_flush != NULL)
        l->env.request_flush(l->env.user);
    if (result.status != NODE_QUOTAS_OK && mode != NODE_QUOTAS_CORRECT) {
        l->failed = what->line;
        l->script.retry_after_s =
            result.status == NODE_QUOTAS_EXCEEDED ? quota_ledger_reset_s(l, what->line) : 1;
    }
    return result.status;
}

static enum node_quotas_status book_now(struct quota_ledger *l, enum node_quotas_mode mode,
                                        size_t line, int64_t amount)
{
    return book(l, mode, &(struct quota_ledger_reservation){line, l->time, amount});
}

/* Several quotas are checked first, so that a rejected request seldom needs a refund. */
enum node_quotas_status quota_ledger_admit(struct quota_ledger *l)
{
    const struct quota_config *c = l->config;
    enum node_quotas_status status = NODE_QUOTAS_OK;
    read_clock(l);
    l->failed = c->count;
    l->script.retry_after_s = 0;
    for (size_t i = 0; status == NODE_QUOTAS_OK && i < c->count; i++) {
        if (c->count > 1 || !c->rules[i].counts_requests)
            status = book_now(l, NODE_QUOTAS_PEEK, i, 1);
    }
    if (status != NODE_QUOTAS_OK)
        return status;
    for (size_t i = 0; status == NODE_QUOTAS_OK && i < c->count; i++) {
        if (c->rules[i].counts_requests)
            status = book_now(l, NODE_QUOTAS_TAKE, i, 1);
    }
    for (size_t i = 0; status != NODE_QUOTAS_OK && i < l->failed; i++) {
        if (c->rules[i].counts_requests)
            (void)book_now(l, NODE_QUOTAS_CORRECT, i, -1);
    }
    return status;
}

/* --- for modules --- */

static int reserve(struct script_quotas *q, struct str name, int64_t amount)
{
    struct quota_ledger *l = container_of(q, struct quota_ledger, script);
    const struct quota_config *c = l->config;
    size_t i = 0;
    while (i < c->count && (c->rules[i].counts_requests || !str_eq(c->rules[i].name, name)))
        i++;
    if (i == c->count)
        return SCRIPT_QUOTAS_UNKNOWN;
    if (l->n == SCRIPT_QUOTAS_RESERVATIONS_MAX)
        return SCRIPT_QUOTAS_TOO_MANY;
    read_clock(l);
    const struct quota_ledger_reservation reservation = {i, l->time, amount};
    const enum node_quotas_status status = book(l, NODE_QUOTAS_TAKE, &reservation);
    if (status != NODE_QUOTAS_OK)
        return status == NODE_QUOTAS_EXCEEDED ? SCRIPT_QUOTAS_EXCEEDED : SCRIPT_QUOTAS_UNAVAILABLE;
    vec_push(l, reservation);
    return (int)l->n - 1;
}

/* The correction goes to the hour of the reservation. */
static void settle(struct script_quotas *q, uint32_t reservation, int64_t amount)
{
    static struct log_limit log;
    struct quota_ledger *l = container_of(q, struct quota_ledger, script);
    if (reservation >= l->n || l->v[reservation].amount == amount)
        return;
    struct quota_ledger_reservation change = l->v[reservation];
    change.amount = amount - change.amount;
    if (book(l, NODE_QUOTAS_CORRECT, &change) == NODE_QUOTAS_OK)
        l->v[reservation].amount = amount;
    else if (log_limit_allows(&log))
        log_warn("quota", "a reservation was not settled: the table is full (limits.node_quotas)");
}

/* --- life cycle --- */

static void destroy(struct script_quotas *q)
{
    struct quota_ledger *l = container_of(q, struct quota_ledger, script);
    policy_unref(l->policy);
    vec_finish(l);
    free(l);
}

/* Anonymous requests share one count: one for each address would let anybody fill the store. An ID
 * that does not fit into a key is replaced by its hash. */
static char *write_id(char *at, const struct policy_caller *c)
{
    char digest[CREDENTIAL_ID_SIZE];
    const struct str prefix = c != NULL && c->limit_key.len > 0 ? STR("limitKey:") : STR("");
    struct str id = c != NULL ? c->id : ANONYMOUS;
    if (prefix.len > 0)
        id = c->limit_key;
    (void)str_copy_to(&at, prefix);
    if (prefix.len + id.len > QUOTA_RECORD_ID_MAX || str_index(id, '\0', 0) < id.len) {
        (void)str_copy_to(&at, STR("sha256:"));
        id = str_skip(credential_id(id, digest), STR(CREDENTIAL_KEY).len);
    }
    (void)str_copy_to(&at, id);
    return at;
}

struct quota_ledger *quota_ledger_create(const struct proxy_request *r,
                                         const struct quota_config *config)
{
    const size_t size =
        sizeof(struct quota_ledger) + config->count * sizeof(struct quota_ledger_line);
    struct quota_ledger *l = mem_alloc(size + QUOTA_RECORD_ID_MAX + NODE_QUOTAS_NAME_MAX);
    l->script = (struct script_quotas){.refs = 1,
                                       .list = config->module_rules,
                                       .reserve = reserve,
                                       .settle = settle,
                                       .destroy = destroy};
    l->env = r->proxy->options.quotas;
    l->policy = policy_ref(r->policy);
    l->config = config;
    l->failed = config->count;
    char *id = (char *)l + size;
    char *at = write_id(id, r->caller);
    l->id = (struct str){id, (size_t)(at - id)};
    const struct str name = r->caller != NULL && r->caller->name.len > 0 ? r->caller->name : l->id;
    l->name = str_copy_to(&at, utf8_cut(name, NODE_QUOTAS_NAME_MAX));
    for (size_t i = 0; i < config->count; i++)
        l->lines[i] = (struct quota_ledger_line){quota_config_limit(config, i, r->caller), -1};
    return l;
}
