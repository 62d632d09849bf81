#include "common/change_setup.h"

#include "script/compiler/compiler.h"

enum { CONFLICT_RETRIES = 64 }; /* cluster nodes back off in turn when all write the same key */

struct change_options change_setup_options(const struct config *c)
{
    const struct config_limits *l = &c->limits;
    return (struct change_options){
        .ports = {.allowed = &c->proxy.listener_ports,
                  .own = {c->proxy.port, c->proxy.tls.enabled ? c->proxy.tls.port : 0,
                          c->admin.enabled ? c->admin.port : 0,
                          c->admin.tls.enabled ? c->admin.tls.port : 0, c->admin.health_port,
                          c->test_server.enabled ? c->test_server.port : 0}},
        .default_namespace = !c->disable_default_namespace,
        .has_kubernetes = c->kubernetes.enabled,
        .directories = &c->proxy.static_dirs,
        .conflict_retries = CONFLICT_RETRIES,
        .pending_max = (uint32_t)l->changes_pending,
        .source_max = (size_t)l->module_source_max,
        .compiled_max = (size_t)l->module_compiled_max,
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
