#include "config/model/modules/canary_settings.h"

#include "config/model/fields/scalar.h"
#include "config/model/modules/source_digest.h"
#include "core/base/hash_owner.h"
#include "core/codec/json/json_access.h"

struct verdict_limits canary_settings_limits(const struct model_module *canary)
{
    struct verdict_limits l = {.max_errors = (double)canary->max_errors / SCALAR_PERCENT,
                               .max_cpu = (double)canary->max_cpu / SCALAR_PERCENT};
    l.only_warns[VERDICT_CLIENT_ERRORS] = canary->on_client_errors == CANARY_SETTINGS_WARN;
    l.only_warns[VERDICT_LATENCY] = canary->on_latency == CANARY_SETTINGS_WARN;
    l.only_warns[VERDICT_REJECTIONS] = canary->on_rejections != CANARY_SETTINGS_ROLLBACK;
    return l;
}

/* The exported form has no defaults, so a release with more fields computes the same hash. */
static uint64_t add_resource(uint64_t hash, const struct model_resource *r)
{
    struct buf text;
    json_t *fields = model_encode(r, MODEL_TO_FILE);
    (void)json_object_del(fields, "tags");
    (void)json_object_del(fields, "summary");
    (void)json_object_del(fields, "description");
    (void)json_object_del(fields, "schedules");
    buf_init(&text, SIZE_MAX / 4);
    (void)!json_text_write(&text, fields);
    hash = hash_bytes(hash, buf_str(&text));
    buf_finish(&text);
    json_decref(fields);
    return hash;
}

static uint64_t add_module(uint64_t source_hash, const struct model_module *m)
{
    char none[] = "";
    struct model_resource r = {.kind = MODEL_MODULE, .module = *m};
    r.module.payload = none; /* it is hashed without being decoded */
    return add_resource(source_hash, &r);
}

uint64_t canary_settings_digest(const struct model_module *canary,
                                const struct model_module *stable)
{
    const uint64_t seed = stable != NULL ? add_module(source_digest_of(stable), stable) : 0;
    return add_module(hash_bytes(seed, str_of(canary->payload)), canary);
}

uint64_t canary_settings_key(uint64_t digest, const struct model_route *route)
{
    const struct model_resource r = {.kind = MODEL_ROUTE, .route = *route};
    return hash_owner_set(add_resource(digest, &r), str_of(route->ns));
}
