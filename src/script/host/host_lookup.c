/* Name lookup binding, for node:dns. It shares the resolver and its cache with sockets. */
#include <stdio.h>
#include <stdlib.h>

#include "core/base/mem.h"
#include "core/codec/destination.h"
#include "core/io/resolver.h"
#include "http/tcp/tcp_client.h"
#include "script/host/host_groups.h"
#include "script/jsc/jsvalue.h"
#include "script/modules/route_modules.h"
#include "script/runs/script_pending.h"
#include "script/vm/script_vm.h"

enum { ERROR_SIZE = 128 };

struct host_lookup {
    struct script_pending pending;
    struct script_run *run;
    struct resolver_query query;
    double ticket;
};

static void drop(struct script_pending *p)
{
    struct host_lookup *l = container_of(p, struct host_lookup, pending);
    resolver_cancel(&l->query);
    ilist_remove(&p->node);
    free(l);
}

static const struct script_pending_kind kind = {.drop = drop};

/* Returns the addresses, each followed by a space. */
static JSValueRef addresses_of(JSContextRef ctx, const struct resolver_answer *answer)
{
    char text[RESOLVER_ADDRESSES_MAX * (INET6_ADDRSTRLEN + 1)];
    size_t len = 0;
    for (uint32_t i = 0; i < answer->n; i++) {
        resolver_address_host(&answer->v[i], text + len);
        len += str_of(text + len).len;
        text[len++] = ' ';
    }
    return jsvalue_text(ctx, (struct str){text, len});
}

static JSValueRef failure_of(JSContextRef ctx, const char *error)
{
    char text[ERROR_SIZE];
    (void)snprintf(text, sizeof(text), "%s %s", resolver_error_code(error), error);
    return jsvalue_text(ctx, str_of(text));
}

static void on_resolved(struct resolver_query *q, const struct resolver_answer *answer,
                        const char *error)
{
    struct host_lookup *l = container_of(q, struct host_lookup, query);
    struct script_run *r = l->run;
    JSContextRef ctx = script_run_context(r);
    const double ticket = l->ticket;
    ilist_remove(&l->pending.node);
    free(l);
    script_run_settle(r, ticket, answer != NULL ? SCRIPT_RUN_RESOLVE : SCRIPT_RUN_REJECT,
                      answer != NULL ? addresses_of(ctx, answer) : failure_of(ctx, error));
}

/* lookup(handle, ticket, name): the addresses, or undefined: then the ticket is settled, or
 * fails with "CODE reason" */
static JSValueRef lookup(HOST_PARAMETERS)
{
    char text[DESTINATION_HOST_MAX + 2];
    struct str name = {0};
    struct resolver_answer answer;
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
    if (resolver_lookup(resolver, name, &answer))
        return addresses_of(ctx, &answer);
    struct host_lookup *l = mem_alloc(sizeof(*l));
    l->pending.kind = &kind;
    l->run = r;
    l->ticket = host_number(ctx, argc, argv, 1);
    l->query.tenant = ns;
    l->query.done = on_resolved;
    ilist_push_front(&r->pending, &l->pending.node);
    resolver_resolve(resolver, &l->query, name);
    return JSValueMakeUndefined(ctx);
}

const struct host_function host_lookup_functions[] = {{"lookup", lookup}, {NULL, NULL}};
