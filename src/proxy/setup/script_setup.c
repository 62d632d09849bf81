#include "proxy/setup/script_setup.h"

#include "core/codec/json/json_access.h"

struct script_limits script_setup_limits(const struct config_limits *l)
{
    return (struct script_limits){
        .cpu_ms = (uint64_t)l->module_cpu_ms,
        .burst_ms = (uint64_t)l->module_cpu_burst_ms,
        .startup_ms = (uint64_t)l->module_startup_ms,
        .wall_ms = (uint64_t)l->module_wall_ms,
        .idle_ms = (uint64_t)l->module_idle_ms,
        .heap_bytes = (uint64_t)l->module_heap_mb * 1024 * 1024,
        .wasm_bytes = (size_t)l->module_wasm_memory_mb * 1024 * 1024,
        .body_max = (size_t)l->module_body_max,
        .fetches = (uint32_t)l->module_fetches,
        .timers = (uint32_t)l->module_timers,
        .log_rate = (uint32_t)l->module_log_rate,
        .wait_until_max = (uint32_t)l->module_wait_until,
        .websockets_max = (uint32_t)l->module_websockets,
        .raise_max = (uint32_t)l->module_raise_max,
        .cpu_ceiling_ms = (uint64_t)l->hang_cpu_ms * 2 / 3,
        .stops_max = (uint32_t)l->module_stops_max,
        .stops_window_ms = (uint64_t)l->module_stops_window_ms,
        .contexts_max = (uint32_t)l->module_contexts,
        .queue_ms = (uint64_t)l->module_queue_ms,
    };
}

json_t *script_setup_config(const struct config *c)
{
    json_t *all = config_to_json(c);
    const json_t *keys = json_object_get(all, "keys");
    json_t *part =
        json_pack("{s:s, s:O, s:{s:{s:b, s:s, s:o}}}", "version", "v1", "limits",
                  json_object_get(keys, "limits"), "proxy", "client_transport",
                  "disable_private_ips", (int)c->proxy.disable_private_ips, "dns_server",
                  c->proxy.dns_server, "dns_domains", model_strings_encode(&c->proxy.dns_domains));
    json_put_shared(part, "sandbox", json_object_get(keys, "sandbox"));
    json_decref(all);
    return part;
}

json_t *script_setup_environment(const struct config *c)
{
    json_t *names = json_array();
    for (size_t i = 0; i < c->proxy.module_env.n; i++)
        json_push(names, json_string(c->proxy.module_env.v[i]));
    return names;
}
