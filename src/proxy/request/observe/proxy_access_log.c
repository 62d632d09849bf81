#include "proxy/request/observe/proxy_access_log.h"

#include "config/model/model.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/http/credential_name.h"
#include "core/codec/url.h"
#include "core/credentials/credential.h"
#include "core/io/line_writer.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policy_api/policy.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/access_record.h"
#include "proxy/request/client_country.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/proxy_backend.h"
#include "proxy/request/proxy_hidden.h"
#include "proxy/request/proxy_policy.h"
#include "script/script.h"
#include "script/script_log_fields.h"

void proxy_access_log_begin(struct proxy_request *r)
{
    if (r->proxy->options.access_log != NULL)
        r->times.begin_wall_ms = now_wall_ms();
}

static struct str received_value(const struct proxy_request *r, struct str name)
{
    const struct http_header *f = http_head_find_name(&r->down->request->headers, name);
    return f != NULL ? f->value : (struct str){0};
}

/* Returns the request's error, if any. errorHandler may have responded nevertheless. */
static struct str error_of(const struct proxy_request *r)
{
    if (r->failure.status != 0)
        return r->failure.detail;
    return str_of(r->abort_reason);
}

static uint64_t duration_us_or_none(uint64_t ns)
{
    return ns > 0 ? ns / NS_PER_US : ACCESS_RECORD_NONE;
}

/* The exchange also counts the body data that it discards for HEAD and 304. */
uint64_t proxy_access_log_body_sent(const struct proxy_request *r)
{
    const bool none = str_eq(r->down->request->method, STR("HEAD")) || r->response.status == 304;
    return none ? 0 : r->down->body_sent;
}

/* Returns true for a value such as the URL in "next=%2Fa%3Ftoken%3Dx", or "1;token=x". */
static bool has_nested_secret(struct str value)
{
    struct buf decoded;
    bool found = false;
    if (str_index(value, '=', 0) == value.len && str_index(value, '%', 0) == value.len)
        return false;
    buf_init(&decoded, value.len);
    const struct str text = url_decode(&decoded, value, true) ? buf_str(&decoded) : value;
    for (size_t i = 0, name = 0; i + 1 < text.len && !found; i++) {
        if (text.p[i] == '?' || text.p[i] == '&' || text.p[i] == ';') {
            name = i + 1;
        } else if (text.p[i] == '=' && name > 0) {
            found = credential_name_is_hidden(str_slice(text, name, i));
            name = 0;
        }
    }
    buf_finish(&decoded);
    return found;
}

static bool is_secret_parameter(const struct proxy_request *r, const struct url_param *param)
{
    struct buf name;
    if (has_nested_secret(param->value))
        return true;
    if (param->value.len == 0 || str_index(param->name, '%', 0) == param->name.len)
        return param->value.len > 0 &&
               (credential_name_is_hidden(param->name) || proxy_hidden_has_name(r, param->name));
    buf_init(&name, param->name.len);
    const bool is_secret =
        !url_decode(&name, param->name, true) || credential_name_is_hidden(buf_str(&name));
    buf_finish(&name);
    return is_secret;
}

/* OAuth's authorization code comes with "state". Another "code" is rarely a secret. */
static bool is_authorization_code(const struct url_param *param, struct str query, int *has_state)
{
    if (param->value.len == 0 || !str_eq(param->name, STR("code")))
        return false;
    if (*has_state < 0) /* once, however often "code" is repeated */
        *has_state = str_starts(query, STR("state=")) || str_contains(query, STR("&state="));
    return *has_state != 0;
}

/* Allocates only if a parameter is masked. */
static struct str mask_parameters(const struct proxy_request *r, struct str url, size_t mark)
{
    struct str query = str_skip(url, mark + 1);
    int has_state = -1;
    struct url_param param;
    struct buf masked;
    size_t copied = 0;
    bool ok = true;
    buf_init(&masked, 2 * url.len);
    while (ok && url_next_param(&query, &param)) {
        if (!is_secret_parameter(r, &param) &&
            !is_authorization_code(&param, str_skip(url, mark + 1), &has_state))
            continue;
        const size_t value = (size_t)(param.value.p - url.p);
        ok = buf_add(&masked, str_slice(url, copied, value)) && buf_add(&masked, STR("***"));
        copied = value + param.value.len;
    }
    if (ok && copied == 0)
        return url;
    struct str result = str_slice(url, 0, mark);
    if (ok && buf_add(&masked, str_skip(url, copied)))
        (void)!arena_copy(&r->down->arena, buf_str(&masked), &result);
    buf_finish(&masked);
    return result;
}

/* Masks keys beyond those that the policy knows: a client may send one in another parameter, or to
 * a path without a route. */
static struct str mask_url(const struct proxy_request *r, struct str url)
{
    if (url.len == 0)
        return url;
    if (r->policy != NULL)
        url = proxy_policy_mask_url(r, url);
    const char *mark = url.len > 0 ? memchr(url.p, '?', url.len) : NULL;
    if (mark != NULL)
        url = mask_parameters(r, url, (size_t)(mark - url.p));
    return credential_mask(url, &r->down->arena);
}

struct str proxy_access_log_target(const struct proxy_request *r)
{
    return mask_url(r, proxy_hidden_path(r, r->down->request->target));
}

static void write_with_fields(struct script_log_fields *f)
{
    char line[ACCESS_RECORD_MAX] __attribute__((uninitialized));
    size_t len = f->line.len;
    memcpy(line, f->line.p, len);
    for (size_t i = 0; i < f->n; i++) {
        const struct script_log_fields_field *field = &f->v[i];
        len = access_record_append(line, len, f->is_json ? ACCESS_RECORD_JSON : ACCESS_RECORD_TEXT,
                                   field->name, (struct str){field->value, field->len},
                                   field->is_number);
    }
    (void)line_writer_add(f->writer, (struct str){line, len});
}

static void describe_upstream(const struct proxy_request *r, struct access_record *ret)
{
    const struct access_record *inner = r->has_inner ? r->inner_record : NULL;
    ret->error = error_of(r);
    if (inner != NULL) {
        ret->upstream = inner->upstream;
        ret->upstream_us = inner->upstream_us;
        ret->retries = inner->retries;
        ret->service = inner->service;
        ret->error = ret->error.len > 0 ? ret->error : inner->error;
        ret->added_count = inner->added_count;
        memcpy(ret->added, inner->added, sizeof(ret->added));
        return;
    }
    ret->upstream = r->attempt.url != NULL ? upstream_url_shown(r->attempt.url) : (struct str){0};
    ret->upstream_us = duration_us_or_none(r->times.head_ns);
    ret->retries = r->attempt.retries;
    ret->service = proxy_backend_name(r);
    if (r->policy != NULL)
        proxy_policy_log(r, ret);
}

const struct access_record *proxy_access_log_of_inner(const struct proxy_request *r,
                                                      struct arena *a)
{
    struct access_record *record =
        r->proxy->options.access_log != NULL ? arena_alloc(a, sizeof(*record)) : NULL;
    if (record == NULL)
        return NULL;
    describe_upstream(r, record);
    bool ok = arena_copy(a, record->upstream, &record->upstream) &&
              arena_copy(a, record->service, &record->service) &&
              arena_copy(a, record->error, &record->error);
    for (size_t i = 0; ok && i < record->added_count; i++)
        ok = arena_copy(a, record->added[i].value, &record->added[i].value);
    return ok ? record : NULL;
}

void proxy_access_log_end(const struct proxy_request *r)
{
    const struct proxy_options *o = &r->proxy->options;
    if (o->access_log == NULL || r->is_inner)
        return;
    const struct http_head *head = r->down->request;
    const struct model_route *route = r->route != NULL ? r->route->model : NULL;
    const struct policy_caller *caller = r->caller;
    struct access_record record = {
        .wall_ms = r->times.begin_wall_ms,
        .client = client_ip_address(r),
        .country = client_country_code(r),
        .method = head->method,
        .host = head->authority,
        .target = proxy_access_log_target(r),
        .version = head->version,
        .status = r->response.status,
        .response_bytes = proxy_access_log_body_sent(r),
        .request_bytes = r->upload.received,
        .duration_us = r->times.duration_ns / NS_PER_US,
        .module_us = duration_us_or_none(r->times.module_ns),
        .ns = str_of(route != NULL ? route->ns : NULL),
        .route = str_of(route != NULL ? route->name : NULL),
        .id = r->id,
        .caller = caller != NULL ? caller->name : (struct str){0},
        .grpc = r->grpc.kind != GRPC_NONE,
        .has_grpc_status = r->grpc.has_status,
        .grpc_status = r->grpc.status,
        .user_agent = received_value(r, STR("User-Agent")),
        .referer = mask_url(r, received_value(r, STR("Referer"))),
    };
    describe_upstream(r, &record);
    char line[ACCESS_RECORD_MAX] __attribute__((uninitialized));
    const struct str text = access_record_write(&record, o->access_format, line);
    struct script_log_fields *f = r->script != NULL ? r->script->log_fields : NULL;
    if (f == NULL) {
        (void)line_writer_add(o->access_log, text);
        return;
    }
    f->write = write_with_fields;
    f->writer = o->access_log;
    f->is_json = o->access_format == ACCESS_RECORD_JSON;
    f->line = (struct str){mem_dup(text.p, text.len), text.len};
}
