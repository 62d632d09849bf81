#include "programs/server/worker/scheduled_runs.h"

#include <stdlib.h>

#include "config/model/modules/builtin_modules.h"
#include "config/model/modules/module_import.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/base/utf8.h"
#include "core/base/vec.h"
#include "core/codec/json/json_access.h"
#include "core/io/timeout.h"
#include "core/shm/node_breakers.h"
#include "process/messages.h"
#include "programs/server/worker/replica.h"
#include "proxy/catalog/stored_module.h"
#include "script/runs/script_scheduled.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

enum { MODULES_MAX = 256, ERROR_MAX = 1000, REPORT_MAX = 16 * 1024, RETRY_MS = 500, RETRIES = 20 };

struct scheduled_runs {
    struct loop *loop;
    struct script_vm *vm;
    struct replica *replica;
    struct node_breakers *breakers;
    struct ilist runs;
    void (*on_idle)(void *user);
    void *idle_user;
};

struct run {
    struct ilist_node node;
    struct scheduled_runs *owner;  /* NULL: destroyed during the report */
    json_t *message;               /* MESSAGE_RUN, and later the report */
    struct script_scheduled *call; /* NULL once it has ended */
    struct timeout timer;          /* the deadline, and later the next report */
    uint64_t began_ns;
    uint64_t program;                     /* fingerprint of its modules */
    char route[NODE_BREAKERS_ROUTE_SIZE]; /* its name for the circuit breaker */
    unsigned reports;
    bool is_reporting;
    bool is_probe; /* of the circuit breaker */
};

/* A module and all that it imports from its namespace. */
struct modules {
    struct store_read *read;
    struct str ns;
    struct model_strings names; /* of all modules in the namespace */
    VEC_OF(struct model_resource *);
    struct model_module builtin; /* instead of the list, if its name is set; a shallow copy */
};

static struct str member(const struct run *r, const char *name)
{
    return json_text_member(r->message, name);
}

static bool is_dns_call(const struct run *r)
{
    return member(r, "function").len > 0;
}

static bool add_name(void *user, struct str key, struct str value)
{
    struct modules *m = user;
    struct model_ref ref;
    (void)value;
    if (model_key_parse(key, &ref))
        vec_push(&m->names, mem_dup(ref.name.p, ref.name.len));
    return true;
}

static void list_names(struct modules *m)
{
    stored_resource_each(m->read, &(struct model_ref){.kind = MODEL_MODULE, .ns = m->ns}, add_name,
                         m);
}

static enum err_code add_module(struct modules *m, struct str name, struct err *e)
{
    for (size_t i = 0; i < m->n; i++) {
        if (str_eq(name, str_of(m->v[i]->module.name)))
            return ERR_OK;
    }
    if (m->n == MODULES_MAX)
        return err_set(e, ERR_TOO_LARGE, "it imports more than %d modules", MODULES_MAX - 1);
    struct str value = {0};
    const struct model_ref ref = {.kind = MODEL_MODULE, .ns = m->ns, .name = name};
    if (!stored_resource_get(m->read, &ref, &value))
        return err_set(e, ERR_NOT_FOUND, "module %.*s does not exist", STR_ARG(name));
    struct model_resource *r = stored_module_decode(store_value_json(value), e);
    if (r == NULL)
        return ERR_INVALID;
    vec_push(m, r);
    return ERR_OK;
}

static enum err_code add_imports(struct modules *m, const struct model_module *from, struct err *e)
{
    const json_t *imports = json_object_get(from->compiled, "imports");
    json_each (item, imports) {
        const char *name = json_string_value(item);
        size_t found = 0;
        if (name == NULL)
            continue;
        if (m->names.n == 0)
            list_names(m);
        if (!module_import_find(from->name, name, &m->names, &found)) {
            return err_set(e, ERR_NOT_FOUND, "%s imports \"%s\", which is not a module of %s",
                           from->name, name, from->ns);
        }
        if (found < m->names.n && add_module(m, str_of(m->names.v[found]), e) != ERR_OK)
            return e->code;
    }
    return ERR_OK;
}

static bool load_modules(struct modules *m, const struct run *r, struct err *e)
{
    m->ns = member(r, "namespace");
    m->read = replica_snapshot(r->owner->replica, e);
    bool ok = m->read != NULL && add_module(m, member(r, "module"), e) == ERR_OK;
    const struct model_module *builtin = builtin_modules_find(member(r, "module"));
    if (!ok && e->code == ERR_NOT_FOUND && builtin != NULL && is_dns_call(r)) {
        m->builtin = *builtin;
        m->builtin.ns = mem_dup(m->ns.p, m->ns.len);
        ok = true;
    }
    for (size_t i = 0; ok && i < m->n; i++)
        ok = add_imports(m, &m->v[i]->module, e) == ERR_OK;
    return store_read_end(m->read, e) == ERR_OK && ok;
}

static void finish_modules(struct modules *m)
{
    for (size_t i = 0; i < m->n; i++)
        model_destroy(m->v[i]);
    for (size_t i = 0; i < m->names.n; i++)
        free(m->names.v[i]);
    free(m->builtin.ns);
    vec_finish(&m->names);
    vec_finish(m);
}

static void check_idle(struct scheduled_runs *s)
{
    void (*on_idle)(void *user) = s->on_idle;
    if (on_idle == NULL || !ilist_empty(&s->runs))
        return;
    s->on_idle = NULL;
    on_idle(s->idle_user);
}

static void destroy_run(struct run *r)
{
    ilist_remove(&r->node);
    script_scheduled_destroy(r->call);
    timeout_finish(&r->timer);
    json_decref(r->message);
    free(r);
}

static void on_reported(void *user, struct str result, const struct err *error)
{
    struct run *r = user;
    struct scheduled_runs *s = r->owner;
    (void)result;
    r->is_reporting = false;
    if (s != NULL && error != NULL && r->reports <= RETRIES) {
        timeout_set(&r->timer, RETRY_MS);
        return;
    }
    destroy_run(r);
    if (s != NULL)
        check_idle(s);
}

static void report(struct run *r)
{
    struct buf text;
    buf_init(&text, REPORT_MAX);
    (void)json_object_del(r->message, "options"); /* may be larger than a report */
    (void)!json_text_write(&text, r->message);
    r->reports++;
    r->is_reporting = true;
    replica_call(r->owner->replica,
                 is_dns_call(r) ? MESSAGES_CALL_DNS_RESULT : MESSAGES_CALL_RUN_RESULT,
                 buf_str(&text), on_reported, r);
    buf_finish(&text);
}

static void on_ended(void *user, const char *error)
{
    struct run *r = user;
    const char *result = script_scheduled_result(r->call);
    const uint64_t ms = (now_mono_ns() - r->began_ns) / NS_PER_MS;
    json_put_int(r->message, "durationMs", (json_int_t)ms);
    if (error != NULL) {
        script_scheduled_log_error(r->owner->vm, member(r, "namespace"), member(r, "module"),
                                   member(r, "function"), member(r, "id"), str_of(error));
        json_put_str(r->message, "error", utf8_cut(str_of(error), ERROR_MAX));
    } else if (result != NULL) {
        json_put_str(r->message, "result", str_of(result));
    }
    if (r->is_probe)
        (void)node_breakers_end_probe(r->owner->breakers, r->program, (uint64_t)now_wall_ms());
    script_scheduled_destroy(r->call);
    r->call = NULL;
    timeout_clear(&r->timer);
    report(r);
}

/* After the deadline the scheduler may start the next run. */
static const char LATE[] = "the run did not end before its deadline (limit wall)";

static void on_timer(struct timeout *t)
{
    struct run *r = container_of(t, struct run, timer);
    if (r->call != NULL)
        on_ended(r, LATE);
    else
        report(r);
}

/* Checks the circuit breaker, and clears the entries of the module's earlier code. */
static bool is_disabled(struct run *r)
{
    struct node_breakers *breakers = r->owner->breakers;
    struct node_breakers_info info;
    char route[NODE_BREAKERS_ROUTE_SIZE];
    if (r->program == 0 || !node_breakers_any_tripped(breakers))
        return false;
    const struct str label =
        node_breakers_format_route(member(r, "namespace"), str_of(r->route), route);
    const uint64_t now = (uint64_t)now_wall_ms();
    (void)node_breakers_enable(breakers, label, r->program, now);
    r->is_probe = node_breakers_begin_probe(breakers, r->program, now);
    return !r->is_probe && node_breakers_get(breakers, r->program, now, &info);
}

static void start_call(struct run *r, const struct modules *m)
{
    const struct model_module **list = mem_calloc(m->n + 1, sizeof(*list));
    list[0] = &m->builtin;
    for (size_t i = 0; i < m->n; i++)
        list[i] = &m->v[i]->module;
    const struct script_scheduled_call call = {
        .modules = list,
        .count = m->n > 0 ? m->n : 1,
        .id = member(r, "id"),
        .cron = member(r, "cron"),
        .time_ms = json_get_int(r->message, "scheduledTime"),
        .function = member(r, "function"),
        .options = json_object_get(r->message, "options"),
        .record = json_object_get(r->message, "record"),
    };
    r->program = script_scheduled_fingerprint(&call);
    (void)node_breakers_format_cron(member(r, "module"), r->route);
    if (is_disabled(r)) {
        on_ended(r, "the circuit breaker has disabled the module's runs, because workers hung in "
                    "them; wait, update the module, or enable it again");
    } else {
        r->call = script_scheduled_start(r->owner->vm, &call, on_ended, r);
    }
    free(list);
}

void scheduled_runs_start(struct scheduled_runs *s, struct str json)
{
    json_t *message = json_text_parse(json, NULL);
    if (message == NULL)
        return;
    struct run *r = mem_alloc(sizeof(*r));
    *r = (struct run){.owner = s, .message = message, .began_ns = now_mono_ns()};
    timeout_init(&r->timer, s->loop, on_timer);
    ilist_push(&s->runs, &r->node);
    const int64_t left_ms = json_get_int(message, "deadline") - (int64_t)(r->began_ns / NS_PER_MS);
    struct modules m = {0};
    struct err e = {0};
    if (left_ms <= 0) {
        on_ended(r, LATE);
    } else if (load_modules(&m, r, &e)) {
        timeout_set(&r->timer, (uint64_t)left_ms);
        start_call(r, &m);
    } else {
        on_ended(r, e.msg);
    }
    finish_modules(&m);
}

struct scheduled_runs *scheduled_runs_create(struct loop *loop, struct script_vm *vm,
                                             struct replica *replica,
                                             struct node_breakers *breakers)
{
    struct scheduled_runs *s = mem_alloc(sizeof(*s));
    *s = (struct scheduled_runs){.loop = loop, .vm = vm, .replica = replica, .breakers = breakers};
    ilist_init(&s->runs);
    return s;
}

void scheduled_runs_destroy(struct scheduled_runs *s)
{
    struct ilist_node *n = NULL;
    if (s == NULL)
        return;
    while ((n = ilist_pop(&s->runs)) != NULL) {
        struct run *r = container_of(n, struct run, node);
        r->owner = NULL;
        if (!r->is_reporting)
            destroy_run(r);
    }
    free(s);
}

struct str scheduled_runs_route(const struct scheduled_runs *s, uint64_t program)
{
    if (s == NULL)
        return STR("");
    ilist_for_each (n, &s->runs) {
        const struct run *r = container_of(n, struct run, node);
        if (r->program == program)
            return str_of(r->route);
    }
    return STR("");
}

void scheduled_runs_on_idle(struct scheduled_runs *s, void (*on_idle)(void *user), void *user)
{
    s->on_idle = on_idle;
    s->idle_user = user;
    check_idle(s);
}
