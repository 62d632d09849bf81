/* Socket bindings, for js/runtime/sockets/connection.ts. A socket is a pending operation of a
 * background, whose handle is the first argument. Its ticket is settled again and again, and the
 * runtime library polls one event each time. So the fair queue holds no data, and each event has
 * its own CPU limit. */
#include "script/host/host_socket.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "core/base/hash.h"
#include "core/base/mem.h"
#include "core/codec/destination.h"
#include "core/codec/json/json_access.h"
#include "http/tcp/tcp_client.h"
#include "script/host/host_groups.h"
#include "script/jsc/jsbytes.h"
#include "script/jsc/jsvalue.h"
#include "script/modules/route_modules.h"
#include "script/runs/script_pending.h"
#include "script/vm/vm_entry.h"
#include "script/vm/vm_state.h"

enum {
    QUIET_MS = 100, /* a socket without traffic for this long does not delay a worker's exit */
    FACTS_MAX = 1024 * 1024,
    /* Those beyond limits.module_sockets only wait to report that, but they take memory too. */
    SOCKETS_MAX = 128 * 1024,
    LEAKED_MIN = 10, /* leftover sockets to one destination, from which they are reported */
};

struct host_socket {
    struct script_pending pending;
    struct script_run *run;
    struct tcp_client *client;
    double ticket;
    uint32_t id;
    uint64_t destination; /* a hash of the host and port */
    double opener;        /* the handle of the request that opened it; 0: none */
    double last_user;     /* the same for the last request that opened it or wrote to it */
    bool is_reused;       /* a request other than its opener has written to it */
    bool ends_with_opener;
    void *traced; /* for script_fetch_observer.end; NULL: nothing to report */
};

/* The sockets of the process by ID, so that a read or write needs no search. */
static struct {
    VEC_OF(struct host_socket *);
    size_t count;
    size_t free_from; /* no earlier entry is free */
} table;

static void add(struct host_socket *s)
{
    while (table.free_from < table.n && table.v[table.free_from] != NULL)
        table.free_from++;
    if (table.free_from == table.n)
        vec_push(&table, NULL); /* NOLINT(bugprone-sizeof-expression): the elements are pointers */
    s->id = (uint32_t)table.free_from;
    table.v[s->id] = s;
    table.count++;
}

static void trace_begin(struct host_socket *s, const struct tcp_client_target *target)
{
    const struct script_run *r = s->run->vm->entry->run;
    char url[DESTINATION_HOST_MAX + 32];
    if (r == NULL || r->x == NULL || r->x->fetch_observer == NULL)
        return;
    const bool is_v6 = str_contains(target->host, STR(":"));
    (void)snprintf(url, sizeof(url), "tcp://%s%.*s%s:%u", is_v6 ? "[" : "", STR_ARG(target->host),
                   is_v6 ? "]" : "", (unsigned)target->port);
    s->traced = r->x->fetch_observer->begin(r->x->stream_user, STR("CONNECT"), str_of(url));
}

static void trace_end(struct host_socket *s, struct str error)
{
    const struct script_run *r = vm_state_find(s->run->vm, s->opener);
    if (s->traced != NULL && r != NULL && r->x != NULL && r->x->fetch_observer != NULL)
        r->x->fetch_observer->end(r->x->stream_user, s->traced, 0, error);
    s->traced = NULL;
}

static void drop(struct script_pending *p)
{
    struct host_socket *s = container_of(p, struct host_socket, pending);
    ilist_remove(&p->node);
    tcp_client_close(s->client);
    table.v[s->id] = NULL;
    table.free_from = s->id < table.free_from ? s->id : table.free_from;
    if (--table.count == 0)
        vec_finish(&table);
    table.free_from = table.count > 0 ? table.free_from : 0;
    free(s);
}

static bool is_busy(struct script_pending *p, uint64_t deadline_ms)
{
    const struct host_socket *s = container_of(p, struct host_socket, pending);
    (void)deadline_ms;
    return tcp_client_is_busy(s->client, loop_now_ms(s->run->vm->loop) - QUIET_MS);
}

static const struct script_pending_kind kind = {.drop = drop, .is_busy = is_busy};

static void on_event(void *user)
{
    const struct host_socket *s = user;
    script_run_settle(s->run, s->ticket, SCRIPT_RUN_AGAIN, NULL);
}

/* Returns the socket that the first two arguments name, or NULL if its background has ended. */
static struct host_socket *find(JSContextRef ctx, size_t argc, const JSValueRef argv[])
{
    const struct script_run *r = vm_state_find(vm_entry_vm(), host_number(ctx, argc, argv, 0));
    const double id = host_number(ctx, argc, argv, 1);
    struct host_socket *s = id >= 0 && id < (double)table.n ? table.v[(size_t)id] : NULL;
    return s != NULL && s->run == r ? s : NULL;
}

static bool is_run(double handle, const struct script_run *r)
{
    return vm_state_find(r->vm, handle) == r;
}

void host_socket_stop(const struct script_run *r)
{
    for (size_t i = 0; i < table.n; i++) {
        const struct host_socket *s = table.v[i];
        if (s == NULL || s->run->vm != r->vm || !is_run(s->last_user, r))
            continue;
        tcp_client_set_reset(s->client);
        tcp_client_abort(s->client, "ECONNRESET", "a limit stopped the request that last used it");
    }
}

void host_socket_end(const struct script_run *r)
{
    for (size_t i = 0; i < table.n; i++) {
        const struct host_socket *s = table.v[i];
        if (s != NULL && s->ends_with_opener && s->run->vm == r->vm && is_run(s->opener, r))
            tcp_client_abort(s->client, "ECANCELED", "the request that opened it has ended");
    }
}

/* Returns the request whose code runs, or NULL. */
static struct script_run *running_request(void)
{
    struct script_run *r = vm_entry_vm()->entry->run;
    return r != NULL && !r->is_background ? r : NULL;
}

static void note_opener(struct host_socket *s)
{
    struct script_run *r = running_request();
    if (r == NULL)
        return;
    s->opener = s->last_user = r->handle;
    s->is_reused = r->function == SCRIPT_TOP_LEVEL; /* it is meant for other requests */
    s->ends_with_opener = s->run->module->is_worker && !s->is_reused;
    r->owns_sockets = r->owns_sockets || s->ends_with_opener;
}

static void note_writer(struct host_socket *s)
{
    const struct script_run *r = running_request();
    if (r == NULL)
        return;
    s->last_user = r->handle;
    s->is_reused = s->is_reused || !is_run(s->opener, r);
}

/* Returns true if only one request has used the socket, and that has ended. */
static bool is_leftover(const struct host_socket *s)
{
    return s->opener > 0 && !s->is_reused && vm_state_find(s->run->vm, s->opener) == NULL;
}

/* A pool would use a leftover socket before it opens another. */
static void report_leak(const struct host_socket *opened, const struct tcp_client_target *target)
{
    const struct script_run *r = opened->run;
    const struct script_host *host = &r->vm->host;
    char reason[MODEL_NAME_MAX + DESTINATION_HOST_MAX + 128];
    size_t count = 0;
    if (host->sockets_leaked == NULL || opened->ends_with_opener)
        return;
    for (size_t i = 0; i < table.n; i++) {
        const struct host_socket *s = table.v[i];
        count +=
            s != NULL && s->run == r && s->destination == opened->destination && is_leftover(s);
    }
    if (count < LEAKED_MIN)
        return;
    (void)snprintf(reason, sizeof(reason),
                   "finished requests of module %s left %zu sockets to %.*s:%u open in one worker",
                   r->module->label, count, STR_ARG(target->host), (unsigned)target->port);
    host->sockets_leaked(host->user, target->tenant, reason);
}

/* socketConnect(handle, ticket, host, port, family): its ID. The family is 4, 6, or 0 for any. */
static JSValueRef connect_socket(HOST_PARAMETERS)
{
    char host[DESTINATION_HOST_MAX + 2];
    struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    const double port = host_number(ctx, argc, argv, 3);
    const int family = (int)host_number(ctx, argc, argv, 4);
    struct tcp_client_target target = {0};
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    if (r->vm->host.sockets == NULL || !r->is_background)
        return jsvalue_throw(ctx, exception, "sockets are not available here");
    if (table.count >= SOCKETS_MAX)
        return jsvalue_throw(ctx, exception, "the worker has too many open sockets");
    if (!jsvalue_into(ctx, host_argument(ctx, argc, argv, 2), host, sizeof(host), &target.host))
        return jsvalue_throw(ctx, exception, "the host name is too long");
    target.tenant = r->program->site.ns;
    target.port = port >= 1 && port <= UINT16_MAX ? (uint16_t)port : 0;
    if (family != 0)
        target.family = family == 4 ? AF_INET : AF_INET6;
    struct host_socket *s = mem_alloc(sizeof(*s));
    s->pending.kind = &kind;
    s->run = r;
    s->ticket = host_number(ctx, argc, argv, 1);
    s->client = tcp_client_connect(r->vm->host.sockets, &target, on_event, s);
    ilist_push(&r->pending, &s->pending.node); /* after the timers, which are searched */
    s->destination = hash_bytes(target.port, target.host);
    add(s);
    note_opener(s);
    report_leak(s, &target);
    trace_begin(s, &target);
    r->program->realm->has_sockets = true;
    return JSValueMakeNumber(ctx, s->id);
}

/* socketPoll(handle, id): an ArrayBuffer, the text of a failure, or the number of another event */
static JSValueRef poll_socket(HOST_PARAMETERS)
{
    struct host_socket *s = find(ctx, argc, argv);
    struct str data = {0};
    const enum tcp_client_event event =
        s != NULL ? tcp_client_poll(s->client, &data) : TCP_CLIENT_NONE;
    if (event == TCP_CLIENT_DATA)
        return jsvalue_array_buffer(ctx, data, exception);
    if (event == TCP_CLIENT_CONNECTED || event == TCP_CLIENT_FAILED)
        trace_end(s, data);
    return event == TCP_CLIENT_FAILED ? jsvalue_text(ctx, data) : jsvalue_uint(ctx, event);
}

/* socketWrite(handle, id, data): false: wait until it is drained; undefined: it has ended */
static JSValueRef write_socket(HOST_PARAMETERS)
{
    struct jsbytes data __attribute__((uninitialized));
    const bool is_data = jsbytes_open(&data, ctx, host_argument(ctx, argc, argv, 2));
    struct host_socket *s = is_data ? find(ctx, argc, argv) : NULL;
    if (s != NULL)
        note_writer(s);
    const bool has_room = s != NULL && tcp_client_write(s->client, data.s);
    jsbytes_close(&data);
    return s != NULL ? JSValueMakeBoolean(ctx, has_room) : JSValueMakeUndefined(ctx);
}

/* js/runtime/host.ts has the same list. */
enum socket_command {
    SOCKET_PAUSE,
    SOCKET_RESUME,
    SOCKET_END,
    SOCKET_CLOSE,
    SOCKET_KEEP_ALIVE,
    SOCKET_NO_KEEP_ALIVE,
    SOCKET_RESET_ON_CLOSE,
};

/* socketCommand(handle, id, command): false if it has ended */
static JSValueRef command(HOST_PARAMETERS)
{
    const int what = (int)host_number(ctx, argc, argv, 2);
    struct host_socket *s = find(ctx, argc, argv);
    if (s == NULL)
        return JSValueMakeBoolean(ctx, false);
    if (what == SOCKET_PAUSE || what == SOCKET_RESUME)
        tcp_client_set_reading(s->client, what == SOCKET_RESUME);
    else if (what == SOCKET_KEEP_ALIVE || what == SOCKET_NO_KEEP_ALIVE)
        tcp_client_set_keep_alive(s->client, what == SOCKET_KEEP_ALIVE);
    else if (what == SOCKET_END)
        tcp_client_end(s->client);
    else if (what == SOCKET_RESET_ON_CLOSE)
        tcp_client_set_reset(s->client);
    else
        drop(&s->pending);
    return JSValueMakeBoolean(ctx, true);
}

/* socketStartTls(handle, id, options as JSON, ALPN protocols): false if it has ended */
static JSValueRef start_tls(HOST_PARAMETERS)
{
    size_t len = 0;
    char *text = jsvalue_copy(ctx, host_argument(ctx, argc, argv, 2), &len);
    json_t *o = text != NULL ? json_text_parse((struct str){text, len}, NULL) : NULL;
    const struct host_socket *s = find(ctx, argc, argv);
    const struct tls_client_config_source source = {.ca_pem = json_text_member(o, "ca"),
                                                    .cert = json_text_member(o, "cert"),
                                                    .key = json_text_member(o, "key"),
                                                    .name = json_text_member(o, "name")};
    struct tls_peer_checks checks = {.allows_unverified = json_get_bool(o, "allowsUnverified"),
                                     .skips_name = json_get_bool(o, "skipsName"),
                                     .trusts_no_ca = json_get_bool(o, "trustsNoCa"),
                                     .needs_tls13 = json_get_bool(o, "needsTls13"),
                                     .forbids_tls13 = json_get_bool(o, "forbidsTls13")};
    const bool is_valid = o != NULL && (source.name.len == 0 || destination_is_host(source.name));
    (void)!jsvalue_bytes(ctx, host_argument(ctx, argc, argv, 3), &checks.protocols);
    if (s != NULL && is_valid)
        tcp_client_start_tls(s->client, &source, &checks);
    json_decref(o);
    free(text);
    return is_valid ? JSValueMakeBoolean(ctx, s != NULL)
                    : jsvalue_throw(ctx, exception, "the TLS server name is not a host name");
}

/* socketFacts(handle, id): JSON, as tcp_client_describe() */
static JSValueRef facts(HOST_PARAMETERS)
{
    const struct host_socket *s = find(ctx, argc, argv);
    json_t *all = s != NULL ? tcp_client_describe(s->client) : json_object();
    struct buf text;
    buf_init(&text, FACTS_MAX);
    const JSValueRef v =
        jsvalue_text(ctx, json_text_write(&text, all) ? buf_str(&text) : STR("{}"));
    buf_finish(&text);
    json_decref(all);
    return v;
}

const struct host_function host_socket_functions[] = {
    {"socketConnect", connect_socket},
    {"socketPoll", poll_socket},
    {"socketWrite", write_socket},
    {"socketCommand", command},
    {"socketStartTls", start_tls},
    {"socketFacts", facts},
    {NULL, NULL},
};
