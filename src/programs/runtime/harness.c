#include "programs/runtime/harness.h"

#include <stdio.h>
#include <unistd.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/destination.h"
#include "core/io/loop.h"
#include "core/io/resolver.h"
#include "core/shm/node_quotas.h"
#include "core/shm/node_segment.h"
#include "http/client/http_client.h"
#include "programs/runtime/compiler_client.h"
#include "programs/runtime/server_mode.h"
#include "proxy/setup/change_setup.h"
#include "proxy/setup/http_setup.h"
#include "proxy/setup/module_rate.h"
#include "proxy/setup/script_setup.h"
#include "proxy/setup/socket_setup.h"
#include "script/host/host_bindings.h"
#include "script/pubsub/pubsub_hub.h"
#include "script/vm/script_clock.h"
#include "state/quota/quota_record.h"

static void on_state(void *user, const struct script_state_request *request, script_state_done done,
                     void *done_user)
{
    struct harness *s = user;
    memory_state_request(&s->state, request, done, done_user);
}

static bool on_state_now(void *user, const struct script_state_request *request, struct buf *out,
                         struct err *e)
{
    struct harness *s = user;
    return memory_state_execute(&s->state, request, out, e);
}

/* Makes cache entries expire by the module clock. */
static void set_cache_time(struct harness *s)
{
    const struct script_clock *c = script_vm_clock(s->vm);
    s->cache.stopped_ns = c->stopped ? (uint64_t)(c->mono_ms * NS_PER_MS) : 0;
}

static bool on_cache_get(void *user, struct str ns, struct str key, struct buf *out)
{
    struct harness *s = user;
    set_cache_time(s);
    return s->cache.node != NULL && module_cache_get(&s->cache, ns, key, out);
}

static bool on_cache_set(void *user, struct str ns, struct str key, struct str value, double ttl_s,
                         struct err *e)
{
    struct harness *s = user;
    set_cache_time(s);
    if (s->cache.node != NULL)
        return module_cache_set(&s->cache, ns, key, value, ttl_s, e);
    (void)err_set(e, ERR_UNAVAILABLE, "cannot allocate the cache");
    return false;
}

static bool on_cache_delete(void *user, struct str ns, struct str key)
{
    struct harness *s = user;
    return s->cache.node != NULL && module_cache_delete(&s->cache, ns, key);
}

static bool on_take_token(void *user, const struct script_rate *rate,
                          struct script_rate_result *ret)
{
    struct harness *s = user;
    if (s->cache.node == NULL)
        return false;
    set_cache_time(s);
    const uint64_t now_ns = s->cache.stopped_ns != 0 ? s->cache.stopped_ns : now_mono_ns();
    *ret = module_rate_take(s->cache.node, NULL, rate, now_ns);
    return true;
}

static void on_running(void *user, const struct script_call_site *what)
{
    struct harness *s = user;
    if (what == NULL)
        module_metrics_flush(&s->metrics);
    s->entries++;
}

static void on_tool(void *user, struct str args, script_state_done done, void *done_user)
{
    struct harness *s = user;
    s->tool(s->tool_user, args, done, done_user);
}

/* Prints console.* output of modules as "level module: text". */
static void on_log(void *user, const struct script_call_site *from, const struct script_line *line)
{
    const struct str module = from->module;
    (void)user;
    (void)fflush(stdout);
    (void)fprintf(stderr, "%s %.*s%s", log_level_name(line->level), STR_ARG(module),
                  module.len > 0 ? ": " : "");
    (void)fwrite(line->text.p, 1, line->text.len, stderr);
    (void)fputc('\n', stderr);
}

static void open_client(struct harness *s)
{
    s->resolver = http_setup_resolver(s->loop, s->config);
    struct http_client_options options = http_setup_client(&s->config->limits, s->resolver);
    options.deny_private = s->config->proxy.disable_private_ips;
    options.deny_listeners = s->denied;
    s->client = http_client_create(s->loop, &options);
}

static void open_cache(struct harness *s)
{
    const struct node_segment_options options = {
        .workers = 1,
        .rate_buckets = (uint32_t)s->config->limits.node_rate_buckets,
        .counts = 1,
        .upstreams = 1,
        .breakers = 1,
        .custom_series = (uint32_t)s->config->metrics.custom_series_max,
        .cache_bytes = (uint64_t)s->config->limits.cache_bytes,
        .http_cache_bytes = (uint64_t)s->config->limits.http_cache_bytes,
    };
    struct err e = {0};
    int fd = -1;
    s->cache = (struct module_cache){.value_max = (size_t)s->config->limits.cache_value_max};
    if (node_segment_create(&options, &fd, &s->cache.node, &e) == ERR_OK)
        (void)close(fd);
    else
        (void)fprintf(stderr, "dgate-runtime: %s\n", e.msg);
    cache_api_init(&s->cache_api, s->cache.node, NULL);
    module_metrics_attach(&s->metrics, s->cache.node);
}

/* Proxies keep a pointer to the table, so it is not in the segment that harness_clear() replaces. */
static void open_quotas(struct harness *s)
{
    const struct node_segment_options options = {.workers = 1,
                                                 .quotas = (uint32_t)s->config->limits.node_quotas};
    struct err e = {0};
    int fd = -1;
    if (node_segment_create(&options, &fd, &s->quotas, &e) != ERR_OK) {
        (void)fprintf(stderr, "dgate-runtime: %s\n", e.msg);
        return;
    }
    (void)close(fd);
    node_quotas_set_writer(node_segment_quotas(s->quotas), quota_record_writer(STR("")));
}

void harness_clear(struct harness *s)
{
    memory_state_clear(&s->state);
    if (s->quotas != NULL)
        node_quotas_drop(node_segment_quotas(s->quotas), STR(""));
    node_segment_unmap(s->cache.node);
    open_cache(s);
}

/* Starts a separate validator process, so that a slow schema blocks only its user, as in a
 * server. */
static void open_validator(struct harness *s, const struct config_limits *l)
{
    struct err e = {0};
    if (compiler_client_create((size_t)l->compiler_memory_mb << 20, &s->validator, &e) == ERR_OK)
        compiler_client_set_timeout(s->validator, (uint64_t)l->validate_timeout_ms);
    else
        (void)fprintf(stderr, "dgate-runtime: %s\n", e.msg);
}

static const char *deny_socket(void *user, const struct tcp_client_target *target,
                               const struct sockaddr *address)
{
    const struct harness *s = user;
    char *loopback[] = {(char[]){DESTINATION_LOOPBACK_4}, (char[]){DESTINATION_LOOPBACK_6}};
    const struct model_strings rules = {.v = loopback, .n = ARRAY_LEN(loopback)};
    return socket_setup_deny_reason(s->config, &rules, target, address) != NULL
               ? "the destination is neither loopback nor in proxy.allowed_sockets of --config"
               : NULL;
}

/* A run for the admin API gets none, because it does not know the rules of the namespace. */
static void open_sockets(struct harness *s, const struct fetch_options *fetch)
{
    struct tcp_client_options options = socket_setup_options(s->config, fetch);
    options.deny_reason = deny_socket;
    options.user = s;
    s->sockets = server_mode_is_on() ? NULL : tcp_client_pool_create(s->loop, &options);
}

void harness_open(struct harness *s, const struct config *config)
{
    open_validator(s, &config->limits);
    vm_state_prepare_process();
    s->loop = loop_create();
    s->config = config;
    const struct kv_store_options storage = change_setup_kv_store(config);
    memory_state_init(&s->state, (size_t)config->limits.document_max, &storage);
    s->state.schema = (struct memory_schema){.validator = s->validator,
                                             .schema_max = (size_t)config->limits.schema_max};
    open_cache(s);
    open_quotas(s);
    open_client(s);
    s->pubsub = pubsub_hub_create(
        &(struct pubsub_hub_options){.loop = s->loop,
                                     .message_max = (size_t)config->limits.pubsub_message_max,
                                     .backlog_max = (size_t)config->limits.pubsub_backlog});
    const struct script_limits limits = script_setup_limits(&config->limits);
    s->fetch = http_setup_fetch(config, s->resolver);
    s->fetch.deny_listeners = s->denied;
    open_sockets(s, &s->fetch);
    const struct script_host host = {.user = s,
                                     .state = on_state,
                                     .state_sync = on_state_now,
                                     .cache_get = on_cache_get,
                                     .cache_set = on_cache_set,
                                     .cache_delete = on_cache_delete,
                                     .take_token = on_take_token,
                                     .http_cache = &s->cache_api.script,
                                     .metrics = &s->metrics.script,
                                     .pubsub = s->pubsub,
                                     .wasm_namespaces = &config->proxy.wasm_namespaces,
                                     .tool = s->tool != NULL ? on_tool : NULL,
                                     .log = on_log,
                                     .running = on_running,
                                     .sockets = s->sockets,
                                     .fetch = &s->fetch};
    s->vm = script_vm_create(s->loop, &limits, &host, host_bindings_table());
    s->state.clock = script_vm_clock(s->vm);
}

void harness_close(struct harness *s)
{
    script_vm_destroy(s->vm);
    tcp_client_pool_destroy(s->sockets);
    pubsub_hub_destroy(s->pubsub);
    http_client_destroy(s->client);
    resolver_destroy(s->resolver);
    memory_state_finish(&s->state);
    compiler_client_destroy(s->validator);
    node_segment_unmap(s->cache.node);
    node_segment_unmap(s->quotas);
    loop_destroy(s->loop);
}

/* A loop task that keeps the loop from blocking while pump makes progress. It runs after the tasks
 * that were scheduled before it. */
struct pump_task {
    struct loop_task task;
    struct loop *loop;
    bool (*pump)(void *user);
    void *user;
};

static void on_pump(struct loop_task *t)
{
    struct pump_task *p = container_of(t, struct pump_task, task);
    if (p->pump(p->user))
        loop_schedule(p->loop, t);
}

void harness_run(struct harness *s, bool (*pump)(void *user), bool (*is_done)(void *user),
                 void *user)
{
    struct pump_task p = {.task.run = on_pump, .loop = s->loop, .pump = pump, .user = user};
    while (!is_done(user)) {
        loop_schedule(s->loop, &p.task);
        loop_turn(s->loop, true);
    }
    loop_unschedule(&p.task);
}

struct config *harness_config(const char *file, enum log_level level)
{
    struct config *c = NULL;
    struct config_warnings warnings = {0};
    struct err e = {0};
    log_configure(&(struct log_setup){.level = level, .process = "runtime", .to_stderr = true});
    const bool ok =
        config_load(file, &c, &warnings, NULL, &e) == ERR_OK && server_mode_enter(c, &e) == ERR_OK;
    if (ok && !server_mode_is_on())
        vec_push(&c->proxy.wasm_namespaces, mem_strdup("*"));
    for (size_t i = 0; i < warnings.n; i++)
        (void)fprintf(stderr, "dgate-runtime: %s\n", warnings.v[i].text);
    if (!ok)
        (void)fprintf(stderr, "dgate-runtime: %s\n", e.msg);
    config_warnings_finish(&warnings);
    if (!ok)
        config_destroy(c);
    return ok ? c : NULL;
}
