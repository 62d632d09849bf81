#include "control/admin/admin_memory.h"

#include "control/admin/admin_response.h"
#include "control/admin/admin_share.h"
#include "core/codec/json/json_limit.h"
#include "core/codec/yaml/yaml.h"

/* Smaller bodies are not counted: the limits on connections and pending changes bound their sum. */
enum { COUNTED_MIN = 64 * 1024 };

static size_t list_limit(const struct admin *a)
{
    return a->options.body_max > JSON_LIMIT_RESOURCE ? a->options.body_max : JSON_LIMIT_RESOURCE;
}

static size_t parsed_bytes(const struct admin_request *rq)
{
    return rq->parsed_bytes;
}

static bool admit(struct admin_request *rq, size_t memory)
{
    if (memory < COUNTED_MIN || rq->has_large_body)
        return true;
    if (!admin_share_admits(rq, parsed_bytes, memory, list_limit(rq->admin) * JSON_LIMIT_FACTOR)) {
        admin_response_error(rq, ADMIN_CODE_BUSY,
                             "too many large requests are in progress: try again");
        return false;
    }
    rq->parsed_bytes = memory;
    return true;
}

bool admin_memory_admit_json(struct admin_request *rq)
{
    struct err e = {0};
    size_t memory = 0;
    const bool may_be_large = rq->has_lists || rq->kind == MODEL_MODULE;
    const size_t usual = may_be_large ? list_limit(rq->admin) : JSON_LIMIT_RESOURCE;
    const size_t limit = rq->has_large_body ? rq->body.max : usual;
    if (json_limit_check(buf_str(&rq->body), limit, &memory, &e) == ERR_OK)
        return admit(rq, memory);
    if (rq->has_lists) {
        admin_response_error(rq, ADMIN_CODE_TOO_LARGE,
                             "%s: split the request, or raise limits.admin_body_max", e.msg);
    } else {
        admin_response_error(rq, ADMIN_CODE_TOO_LARGE, "the resource is too large: %s", e.msg);
    }
    return false;
}

bool admin_memory_admit_yaml(struct admin_request *rq)
{
    return admit(rq, yaml_memory_bound(buf_str(&rq->body)));
}
