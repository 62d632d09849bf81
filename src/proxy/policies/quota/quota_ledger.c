#include "proxy/policies/quota/quota_ledger.h"

#include <stdlib.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/base/utf8.h"
#include "core/credentials/credential.h"
#include "proxy/policies/policy_table.h"
#include "proxy/policies/quota/quota_reservations.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/proxy_request.h"
#include "script/vm/script_clock.h"
#include "state/store/store.h"

#define ANONYMOUS STR("anonymous")

void quota_ledger_read_clock(struct quota_ledger *l)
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
    return store_read_end(read, NULL) == ERR_OK && ok;
}

static struct str write_group_id(char out[QUOTA_RECORD_ID_MAX], struct str group)
{
    char *at = out;
    (void)str_copy_to(&at, STR("group:"));
    (void)str_copy_to(&at, utf8_cut(group, QUOTA_RECORD_ID_MAX - (size_t)(at - out)));
    return (struct str){out, (size_t)(at - out)};
}

struct node_quotas_result quota_ledger_book(struct quota_ledger *l,
                                            const struct quota_ledger_entry *entry)
{
    const struct quota_config_rule *rule = &l->config->rules[entry->line];
    struct quota_ledger_line *line = &l->lines[entry->line];
    const bool is_own = entry->kind == QUOTA_RECORD_PLAIN;
    const enum node_quotas_period per = is_own ? rule->per : NODE_QUOTAS_DAY;
    char space[NODE_QUOTAS_KEY_MAX] __attribute__((uninitialized));
    char group_id[QUOTA_RECORD_ID_MAX] __attribute__((uninitialized));
    const struct quota_record_key key = {
        .ns = l->config->ns,
        .month = entry->time.month,
        .quota = rule->name,
        .unit = rule->unit,
        .id = line->group.len > 0 ? write_group_id(group_id, line->group) : l->id,
        .kind = per == NODE_QUOTAS_MINUTE ? QUOTA_RECORD_MINUTE : entry->kind,
        .label = entry->label,
    };
    const struct node_quotas_booking b = {
        .key = quota_record_key(&key, space),
        .caller = line->group.len > 0 ? utf8_cut(line->group, NODE_QUOTAS_NAME_MAX) : l->name,
        .mode = entry->mode,
        .per = per,
        .hour_index = quota_calendar_index(entry->time, per),
        .amount = entry->amount,
        .limit = is_own ? line->limit : -1,
        .block = is_own && l->env.is_clustered ? quota_config_block(rule, line->limit) : 0,
    };
    const struct node_quotas_loader loader = {load, &l->env};
    const struct node_quotas_result result =
        l->env.table != NULL ? node_quotas_book(l->env.table, &b, &loader)
                             : (struct node_quotas_result){NODE_QUOTAS_BUSY, -1, false};
    if (is_own)
        line->used = result.used;
    if (result.needs_flush && l->env.request_flush != NULL)
        l->env.request_flush(l->env.user);
    return result;
}

void quota_ledger_fail(struct quota_ledger *l, size_t line, bool is_until_reset)
{
    l->failed = line;
    l->script.retry_after_s = is_until_reset ? quota_ledger_reset_s(l, line) : 1;
}

static enum node_quotas_status book_now(struct quota_ledger *l, enum node_quotas_mode mode,
                                        size_t line, int64_t amount)
{
    const struct quota_ledger_entry entry = {
        .mode = mode, .line = line, .time = l->time, .amount = amount};
    const enum node_quotas_status status = quota_ledger_book(l, &entry).status;
    if (status != NODE_QUOTAS_OK && mode != NODE_QUOTAS_CORRECT)
        quota_ledger_fail(l, line, status == NODE_QUOTAS_EXCEEDED);
    return status;
}

/* A count that only open reservations fill is not used up: the module may wait for them. */
static enum node_quotas_status check_module_quota(struct quota_ledger *l, size_t line)
{
    const struct quota_ledger_entry peek = {.mode = NODE_QUOTAS_PEEK,
                                            .line = line,
                                            .time = l->time,
                                            .amount = l->has_free_calls ? 0 : 1};
    const enum node_quotas_status status = quota_ledger_book(l, &peek).status;
    if (status == NODE_QUOTAS_OK || l->has_free_calls ||
        (status == NODE_QUOTAS_EXCEEDED && quota_reservations_may_free(l, line, 1)))
        return NODE_QUOTAS_OK;
    quota_ledger_fail(l, line, status == NODE_QUOTAS_EXCEEDED);
    return status;
}

/* Several quotas are checked first, so that a rejected request seldom needs a refund. */
enum node_quotas_status quota_ledger_admit(struct quota_ledger *l)
{
    const struct quota_config *c = l->config;
    enum node_quotas_status status = NODE_QUOTAS_OK;
    quota_ledger_read_clock(l);
    l->failed = c->count;
    l->script.retry_after_s = 0;
    for (size_t i = 0; status == NODE_QUOTAS_OK && i < c->count; i++) {
        if (!c->rules[i].counts_requests)
            status = check_module_quota(l, i);
        else if (c->count > 1)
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

/* --- life cycle --- */

static void destroy(struct script_quotas *q)
{
    struct quota_ledger *l = container_of(q, struct quota_ledger, script);
    if (l->n > 0)
        quota_reservations_close_all(l);
    policy_unref(l->policy);
    vec_finish(l);
    free(l);
}

/* Anonymous requests share one count: one for each address would let anybody fill the store. An ID
 * that does not fit into a key is replaced by its hash. A limitKey that is a key's ID continues
 * that key's count. */
static char *write_id(char *at, const struct policy_caller *c)
{
    char digest[CREDENTIAL_ID_SIZE];
    const bool is_shared = c != NULL && c->limit_key.len > 0;
    const struct str prefix =
        is_shared && !credential_is_key_id(c->limit_key) ? STR("limitKey:") : STR("");
    struct str id = c != NULL ? c->id : ANONYMOUS;
    if (is_shared)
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
                                       .reserve = quota_reservations_reserve,
                                       .settle = quota_reservations_settle,
                                       .destroy = destroy};
    l->env = r->proxy->options.quotas;
    l->policy = policy_ref(r->policy);
    l->config = config;
    l->has_free_calls = r->policy->configs[POLICY_ID_LLM] != NULL;
    l->failed = config->count;
    char *id = (char *)l + size;
    char *at = write_id(id, r->caller);
    l->id = (struct str){id, (size_t)(at - id)};
    const struct str name = r->caller != NULL && r->caller->name.len > 0 ? r->caller->name : l->id;
    l->name = str_copy_to(&at, utf8_cut(name, NODE_QUOTAS_NAME_MAX));
    for (size_t i = 0; i < config->count; i++) {
        l->lines[i].limit = quota_config_limit(config, i, r->caller, &l->lines[i].group);
        l->lines[i].used = -1;
    }
    return l;
}
