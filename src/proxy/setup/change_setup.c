#include "proxy/setup/change_setup.h"

#include "core/base/time_units.h"
#include "proxy/setup/http_setup.h"
#include "proxy/setup/script_setup.h"
#include "script/compiler/compiler.h"

enum { CONFLICT_RETRIES = 64 }; /* cluster nodes back off in turn when all write the same key */

/* As script_module_init() applies them. */
static struct change_caps caps_of(const struct config_limits *l)
{
    const int64_t factor = l->module_raise_max;
    const int64_t ceiling_ms = (int64_t)script_setup_limits(l).cpu_ceiling_ms;
    const int64_t highest_ms = ceiling_ms > l->module_cpu_ms ? ceiling_ms : l->module_cpu_ms;
    const int64_t raised_ms = l->module_cpu_ms * factor;
    return (struct change_caps){
        .retries = l->retries_max,
        .module = {.cpu_ns = (raised_ms < highest_ms ? raised_ms : highest_ms) * NS_PER_MS,
                   .wall_ns = l->module_wall_ms * factor * NS_PER_MS,
                   .body = l->module_body_max * factor,
                   .fetches = l->module_fetches * factor,
                   .timers = l->module_timers * factor,
                   .log_rate = l->module_log_rate * factor},
    };
}

struct change_server change_setup_server(const struct config *c)
{
    return (struct change_server){.ambiguity_options = http_setup_proxy(c).ambiguity_options};
}

struct change_options change_setup_options(const struct config *c)
{
    const struct config_limits *l = &c->limits;
    return (struct change_options){
        .caps = caps_of(l),
        .server = change_setup_server(c),
        .ports = {.allowed = &c->proxy.listener_ports,
                  .own = {c->proxy.port, c->proxy.tls.enabled ? c->proxy.tls.port : 0,
                          c->admin.enabled ? c->admin.port : 0,
                          c->admin.tls.enabled ? c->admin.tls.port : 0, c->admin.health_port,
                          c->test_server.enabled ? c->test_server.port : 0},
                  .has_trusted_proxies = c->proxy.trusted_proxies.n > 0},
        .default_namespace = !c->disable_default_namespace,
        .has_kubernetes = c->kubernetes.enabled,
        .has_geoip_file = c->proxy.geoip_file[0] != '\0',
        .directories = &c->proxy.static_dirs,
        .wasm_namespaces = &c->proxy.wasm_namespaces,
        .conflict_retries = CONFLICT_RETRIES,
        .pending_max = (uint32_t)l->changes_pending,
        .source_max = (size_t)l->module_source_max,
        .compiled_max = (size_t)l->module_compiled_max,
        .wasm_max = (size_t)l->module_wasm_max,
        .document_max = (size_t)l->document_max,
        .schema_max = (size_t)l->schema_max,
        .unix_sockets = config_unix_sockets(c),
        .compiler = compiler_version(),
    };
}

struct kv_store_options change_setup_kv_store(const struct config *c)
{
    const struct config_limits *l = &c->limits;
    return (struct kv_store_options){
        .default_namespace = !c->disable_default_namespace,
        .conflict_retries = CONFLICT_RETRIES,
        .pending_max = (uint32_t)l->changes_pending,
        .value_max = (size_t)l->storage_value_max,
        .entries_max = (uint64_t)l->storage_entries,
        .bytes_max = (uint64_t)l->storage_bytes,
    };
}
