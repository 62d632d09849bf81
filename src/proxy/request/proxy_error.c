#include "proxy/request/proxy_error.h"

#include "config/model/model.h"
#include "core/base/log.h"
#include "core/base/time_units.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/proxy_hidden.h"

enum { SHED_LINES_PER_SECOND = 10 };

bool proxy_error_report(const struct proxy_request *r, struct str why)
{
    const struct proxy_options *o = &r->proxy->options;
    return o->on_failure != NULL && o->on_failure(o->on_failure_user, r->down, why);
}

/* These requests fail at once, and in large numbers when the gateway has the least time for them. */
static bool is_shed(enum proxy_code code)
{
    return code == PROXY_CODE_UPSTREAM_OVERLOADED ||
           code == PROXY_CODE_UPSTREAM_CONCURRENCY_LIMITED ||
           code == PROXY_CODE_NO_HEALTHY_UPSTREAM || code == PROXY_CODE_DESCRIPTORS_EXHAUSTED ||
           code == PROXY_CODE_FILES_UNAVAILABLE || code == PROXY_CODE_BODY_MEMORY_EXHAUSTED ||
           code == PROXY_CODE_BUFFER_UNAVAILABLE || code == PROXY_CODE_GEOIP_UNAVAILABLE ||
           code == PROXY_CODE_AUTH_BUSY || code == PROXY_CODE_MODULE_OVERLOADED ||
           code == PROXY_CODE_MODULE_DISABLED || code == PROXY_CODE_FETCH_OVERLOADED;
}

/* Returns false if the line is omitted. Otherwise *omitted counts those since the last one. */
static bool may_log_shed(const struct proxy_request *r, uint64_t *omitted)
{
    struct proxy_shed_log *l = &r->proxy->shed_logs[r->failure.code];
    const uint64_t second = proxy_request_now(r) / NS_PER_S;
    if (second == l->second && l->lines >= SHED_LINES_PER_SECOND) {
        l->omitted++;
        return false;
    }
    *omitted = l->omitted;
    *l = (struct proxy_shed_log){.second = second, .lines = second == l->second ? l->lines + 1 : 1};
    return true;
}

static void log_failure(const struct proxy_request *r)
{
    const struct proxy_failure *f = &r->failure;
    enum log_level level = f->status >= 500 ? LOG_WARN : LOG_DEBUG;
    const struct str text = f->log_text.len > 0 ? f->log_text : f->detail;
    if (proxy_error_report(r, text) || !log_enabled(level))
        return;
    uint64_t omitted = 0;
    if (is_shed(f->code) && !may_log_shed(r, &omitted))
        return;
    char count[24];
    char status[8];
    (void)snprintf(status, sizeof(status), "%u", (unsigned)f->status);
    const struct model_route *route = r->route != NULL ? r->route->model : NULL;
    struct log_field fields[] = {
        {"request_id", r->id},
        {"status", str_of(status)},
        {"step", str_of(proxy_request_step_name(r))},
        {"namespace", str_of(route != NULL ? route->ns : "")},
        {"route", str_of(route != NULL ? route->name : "")},
        {"path", proxy_hidden_path(r, r->path)},
        {"module", f->module},
        {"limit", str_of(f->limit != NULL ? f->limit : "")},
        {0}, /* room for "omitted" */
    };
    size_t n = ARRAY_LEN(fields) - 1;
    if (f->limit == NULL)
        n -= f->module.len > 0 ? 1 : 2;
    if (omitted > 0) {
        (void)snprintf(count, sizeof(count), "%llu", (unsigned long long)omitted);
        fields[n++] = (struct log_field){"omitted", str_of(count)};
    }
    log_write_fields(level, "proxy", text, fields, n);
}

uint16_t proxy_error_status(const struct proxy_failure *failure)
{
    return failure->status != 0 ? failure->status : proxy_code_status(failure->code);
}

const char *proxy_error_code(const struct proxy_failure *failure)
{
    return failure->rejection != NULL ? failure->rejection->code : proxy_code_name(failure->code);
}

enum proxy_action proxy_error_fail(struct proxy_request *r, const struct proxy_failure *failure)
{
    r->failure = *failure;
    r->failure.status = proxy_error_status(failure);
    if (r->failure.detail.len == 0)
        r->failure.detail = str_of(failure->message);
    log_failure(r);
    return proxy_request_jump(r, failure->skip_error_handler ? PROXY_ERROR : PROXY_ERROR_HANDLER);
}

enum proxy_action proxy_error_raise(struct proxy_request *r, enum proxy_code code,
                                    const char *message, struct str detail)
{
    return proxy_error_fail(
        r, &(struct proxy_failure){.code = code, .message = message, .detail = detail});
}

enum proxy_action proxy_error_reject(struct proxy_request *r, enum proxy_code code,
                                     const char *message, struct str detail)
{
    return proxy_error_fail(
        r, &(struct proxy_failure){
               .code = code, .message = message, .detail = detail, .skip_error_handler = true});
}

enum proxy_action proxy_error_out_of_memory(struct proxy_request *r)
{
    return proxy_error_reject(r, PROXY_CODE_REQUEST_MEMORY_EXCEEDED,
                              "request memory limit exceeded", (struct str){0});
}
