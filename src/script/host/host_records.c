/* Record lookup binding: SRV and TXT records for node:dns. They are not cached. */
#include <stdio.h>
#include <stdlib.h>

#include "core/base/container.h"
#include "core/base/fair_pool.h"
#include "core/base/mem.h"
#include "core/codec/destination.h"
#include "core/codec/dns_answer.h"
#include "core/codec/dns_srv.h"
#include "core/codec/json/json_access.h"
#include "core/io/resolver.h"
#include "http/tcp/tcp_client.h"
#include "script/host/host_groups.h"
#include "script/jsc/jsvalue.h"
#include "script/modules/route_modules.h"
#include "script/runs/script_pending.h"
#include "script/vm/script_vm.h"

/* One namespace gets at most half of QUERIES_MAX. */
enum { QUERIES_MAX = 256, RESULT_MAX = 4 * 1024 * 1024, ERROR_SIZE = 128 };

struct host_records {
    struct script_pending pending;
    struct fair_pool_item share;
    struct script_run *run;
    struct resolver_records *query;
    bool is_srv;
    double ticket;
};

/* The pending queries of this process, by namespace. */
static struct fair_pool *shares(void)
{
    static struct fair_pool pool;
    if (pool.capacity == 0)
        fair_pool_init(&pool, QUERIES_MAX);
    return &pool;
}

static void destroy(struct host_records *l)
{
    ilist_remove(&l->pending.node);
    fair_pool_remove(&l->share);
    free(l);
}

static void drop(struct script_pending *p)
{
    struct host_records *l = container_of(p, struct host_records, pending);
    resolver_records_cancel(l->query);
    destroy(l);
}

static const struct script_pending_kind kind = {.drop = drop};

/* Returns NULL if the message is malformed. */
static json_t *services_of(struct str message)
{
    struct dns_srv srv;
    if (!dns_srv_parse(message, &srv))
        return NULL;
    json_t *all = json_array();
    for (size_t i = 0; i < srv.records.n; i++) {
        const struct dns_srv_record *r = &srv.records.v[i];
        json_push(all,
                  json_pack("{s:s%, s:i, s:i, s:i}", "name", r->target, str_of(r->target).len - 1,
                            "port", r->port, "priority", r->priority, "weight", r->weight));
    }
    dns_srv_finish(&srv);
    return all;
}

static void on_done(void *user, const struct resolver_records_result *result)
{
    struct host_records *l = user;
    struct script_run *r = l->run;
    const double ticket = l->ticket;
    json_t *records = NULL;
    char error[ERROR_SIZE] = "EBADRESP malformed response";
    if (result->status == RESOLVER_RECORDS_ANSWERED)
        records = l->is_srv ? services_of(result->message) : dns_answer_texts(result->message);
    else
        (void)snprintf(error, sizeof(error), "%s %s", resolver_error_code(result->error),
                       result->error);
    destroy(l);
    struct buf text;
    buf_init(&text, RESULT_MAX);
    const bool ok = records != NULL && json_text_write(&text, records);
    json_decref(records);
    script_run_settle(r, ticket, ok ? SCRIPT_RUN_RESOLVE : SCRIPT_RUN_REJECT,
                      jsvalue_text(script_run_context(r), ok ? buf_str(&text) : str_of(error)));
    buf_finish(&text);
}

/* lookupRecords(handle, ticket, name, isSrv): settles the ticket with JSON, or fails it with
 * "CODE reason". Returns false if too many queries are pending. */
static JSValueRef lookup_records(HOST_PARAMETERS)
{
    char text[DESTINATION_HOST_MAX + 2];
    struct str name = {0};
    struct err e = {0};
    struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    if (r->vm->host.sockets == NULL)
        return jsvalue_throw(ctx, exception, "sockets are not available here");
    if (!jsvalue_into(ctx, host_argument(ctx, argc, argv, 2), text, sizeof(text), &name))
        return jsvalue_throw(ctx, exception, "the host name is too long");
    const struct str ns = r->program->site.ns;
    struct resolver *resolver = tcp_client_pool_resolver(r->vm->host.sockets, ns, name, &e);
    if (resolver == NULL)
        return jsvalue_throw(ctx, exception, "%s", e.msg);
    if (!fair_pool_admits(shares(), ns))
        return JSValueMakeBoolean(ctx, false);
    struct host_records *l = mem_alloc(sizeof(*l));
    l->pending.kind = &kind;
    l->run = r;
    l->ticket = host_number(ctx, argc, argv, 1);
    l->is_srv = host_flag(ctx, argc, argv, 3);
    fair_pool_add(shares(), &l->share, ns, 1);
    ilist_push_front(&r->pending, &l->pending.node);
    l->query = resolver_records_start(resolver, name, l->is_srv ? DNS_READER_SRV : DNS_READER_TXT,
                                      on_done, l);
    return JSValueMakeBoolean(ctx, true);
}

const struct host_function host_records_functions[] = {{"lookupRecords", lookup_records},
                                                       {NULL, NULL}};
