#include "control/admin/admin_response.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "control/admin/admin_condition.h"
#include "control/admin/admin_request.h"
#include "core/base/log.h"
#include "core/codec/json/json_access.h"

enum { RESPONSE_MAX = 256 * 1024 * 1024 };
#define RETRY_AFTER_S "1"

static json_t *unknown_param(const char *name)
{
    char text[256];
    const char *suggested = admin_request_nearest_param(str_of(name));
    (void)snprintf(text, sizeof(text), "unknown query parameter %s%s%s%s", name,
                   suggested != NULL ? "; did you mean " : "", suggested != NULL ? suggested : "",
                   suggested != NULL ? "?" : "");
    return json_text_string(str_of(text));
}

/* Returns true if a change has an Idempotency-Key that its endpoint does not use. */
static bool ignores_idempotency_key(const struct admin_request *rq)
{
    const struct str method = rq->x->request->method;
    return http_head_find_name(&rq->x->request->headers, STR("Idempotency-Key")) != NULL &&
           rq->idempotency.name[0] == '\0' && !str_eq(method, STR("GET")) &&
           !str_eq(method, STR("HEAD"));
}

json_t *admin_response_warnings(const struct admin_request *rq)
{
    const bool ignored = rq->x != NULL && ignores_idempotency_key(rq);
    json_t *messages =
        rq->unknown.n > 0 || ignored || json_array_size(rq->warnings) > 0 ? json_array() : NULL;
    (void)json_array_extend(messages, rq->warnings);
    if (ignored) {
        json_push(
            messages,
            json_string(
                "Idempotency-Key applies only to changes of a single resource: it was ignored"));
    }
    for (size_t i = 0; i < rq->unknown.n; i++)
        json_push(messages, unknown_param(rq->unknown.v[i]));
    return messages;
}

static void add_warnings(const struct admin_request *rq, json_t *response)
{
    json_t *existing = json_object_get(response, "warnings");
    json_t *messages =
        json_object_get(response, "success") != NULL ? admin_response_warnings(rq) : NULL;
    if (messages == NULL)
        return;
    if (existing != NULL)
        (void)json_array_extend(messages, existing);
    json_put(response, "warnings", messages);
}

static json_t *error_object(enum admin_code code, const char *text)
{
    return json_pack("{s:o, s:i, s:b, s:s}", "error", json_text_string(str_of(text)), "status",
                     (int)admin_code_status(code), "success", 0, "code", admin_code_name(code));
}

void admin_response_json(struct admin_request *rq, uint16_t status,
                         const struct http_headers *extra, json_t *json)
{
    struct buf b;
    buf_init(&b, RESPONSE_MAX);
    if (rq->x == NULL) {
        json_decref(json);
        return;
    }
    if (rq->read_error.code != ERR_OK) {
        const enum admin_code code = admin_code_of_err(&rq->read_error);
        json_decref(json);
        json = error_object(code, rq->read_error.msg);
        status = admin_code_status(code);
        extra = NULL;
    }
    if (rq->hold_response != NULL && json_get_bool(json, "success")) {
        rq->hold_response(rq, status, extra, json);
        return;
    }
    add_warnings(rq, json);
    if (json != NULL && json_text_write(&b, json)) {
        exchange_respond(rq->x, status, extra, STR("application/json"), buf_str(&b));
    } else {
        log_error("admin", "a response is too large to send");
        exchange_respond(
            rq->x, 500, NULL, STR("application/json"),
            STR("{\"error\":\"the response is too large: request fewer "
                "entries\",\"status\":500,\"success\":false,\"code\":\"response_too_large\"}"));
    }
    json_decref(json);
    buf_finish(&b);
}

void admin_response_data(struct admin_request *rq, uint16_t status, json_t *data)
{
    admin_response_with_warnings(rq, status, data, &(struct model_problems){0});
}

static json_t *data_object(uint16_t status, json_t *data, const struct model_problems *warnings)
{
    json_t *response =
        json_pack("{s:o, s:i, s:b}", "data", data, "status_code", (int)status, "success", 1);
    json_t *messages = warnings->n > 0 ? json_array() : NULL;
    for (size_t i = 0; i < warnings->n; i++)
        json_push(messages, json_text_string(str_of(warnings->v[i].text)));
    if (messages != NULL)
        json_put(response, "warnings", messages);
    return response;
}

void admin_response_with_warnings(struct admin_request *rq, uint16_t status, json_t *data,
                                  const struct model_problems *warnings)
{
    admin_response_json(rq, status, NULL, data_object(status, data, warnings));
}

static void reply_with_etag(struct admin_request *rq, uint16_t status, uint64_t revision,
                            json_t *response)
{
    char etag[ADMIN_CONDITION_ETAG_SIZE];
    struct http_header header = {STR("ETag"), admin_condition_etag(revision, etag),
                                 HTTP_HEADER_OTHER};
    struct http_headers extra = {.v = &header, .n = 1, .cap = 1};
    admin_response_json(rq, status, &extra, response);
}

void admin_response_stored(struct admin_request *rq, uint16_t status, json_t *data,
                           uint64_t revision, const struct model_problems *warnings)
{
    reply_with_etag(rq, status, revision, data_object(status, data, warnings));
}

/* For a 304, the body is not sent; it only determines the length. */
void admin_response_resource(struct admin_request *rq, json_t *data, uint64_t revision,
                             json_t *source)
{
    const struct str method = rq->x->request->method;
    const bool reading = str_eq(method, STR("GET")) || str_eq(method, STR("HEAD"));
    const bool not_modified = reading && admin_condition_not_modified(rq, revision);
    json_t *response = data_object(200, data, &(struct model_problems){0});
    if (source != NULL)
        json_put(response, "source", source);
    reply_with_etag(rq, not_modified ? 304 : 200, revision, response);
}

void admin_response_list(struct admin_request *rq, json_t *data, size_t count)
{
    admin_response_json(rq, 200, NULL,
                        json_pack("{s:o, s:I, s:i, s:b}", "data", data, "count", (json_int_t)count,
                                  "status_code", 200, "success", 1));
}

void admin_response_error(struct admin_request *rq, enum admin_code code, const char *fmt, ...)
{
    char text[ERR_MESSAGE_MAX];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    admin_response_json(rq, admin_code_status(code), NULL, error_object(code, text));
}

static void reply_with_header(struct admin_request *rq, enum admin_code code,
                              struct http_header header, const char *text)
{
    struct http_headers extra = {.v = &header, .n = header.value.len > 0 ? 1 : 0, .cap = 1};
    admin_response_json(rq, admin_code_status(code), &extra, error_object(code, text));
}

/* A 503 is temporary, so it gets Retry-After. */
void admin_response_err(struct admin_request *rq, const struct err *e)
{
    const char *text = e->msg[0] != '\0' ? e->msg : err_text(e->code);
    const enum admin_code code = admin_code_of_err(e);
    const struct str after = admin_code_status(code) == 503 ? STR(RETRY_AFTER_S) : STR("");
    reply_with_header(rq, code, (struct http_header){STR("Retry-After"), after, HTTP_HEADER_OTHER},
                      text);
}

void admin_response_abort(struct admin_request *rq, const struct err *e)
{
    if (rq->x->head_sent)
        exchange_reset(rq->x, EXCHANGE_CANCELED);
    else
        admin_response_err(rq, e);
}

void admin_response_precondition_failed(struct admin_request *rq, const struct err *e, json_t *data,
                                        uint64_t revision)
{
    const bool existing = !json_is_null(data) && revision != 0;
    json_t *response = error_object(ADMIN_CODE_REVISION_CONFLICT, e->msg);
    json_put(response, "data", data);
    if (existing)
        reply_with_etag(rq, 412, revision, response);
    else
        admin_response_json(rq, 412, NULL, response);
}

static json_t *problems_array(const struct model_problems *problems)
{
    json_t *array = json_array();
    for (size_t i = 0; i < problems->n; i++) {
        json_t *path = json_text_string(str_of(problems->v[i].path));
        json_t *text = json_text_string(str_of(problems->v[i].text));
        json_push(array, json_pack("{s:o, s:o, s:s}", "path", path, "error", text, "code",
                                   model_problems_code_name(problems->v[i].code)));
    }
    return array;
}

static enum admin_code code_of_problems(const struct model_problems *problems)
{
    if (problems->v[0].code == MODEL_PROBLEM_UNKNOWN_PARAMETER)
        return ADMIN_CODE_UNKNOWN_PARAMETER;
    if (problems->n == 1 && problems->v[0].code == MODEL_PROBLEM_SCHEMA_VIOLATION)
        return ADMIN_CODE_SCHEMA_VIOLATION;
    return ADMIN_CODE_VALIDATION_FAILED;
}

void admin_response_problems(struct admin_request *rq, const struct model_problems *problems)
{
    const struct model_problem *first = &problems->v[0];
    struct buf b;
    buf_init(&b, RESPONSE_MAX);
    bool ok = buf_addf(&b, "%s%s%s", first->path, first->path[0] != '\0' ? ": " : "", first->text);
    if (ok && problems->n > 1)
        ok = buf_addf(&b, " (and %zu more)", problems->n - 1);
    json_t *response =
        error_object(code_of_problems(problems), ok ? buf_cstr(&b) : "invalid input");
    /* A pruned resource has no path, but the Docker provider needs its code. */
    if (problems->n > 1 || first->path[0] != '\0' || first->code == MODEL_PROBLEM_IN_USE)
        json_put(response, "errors", problems_array(problems));
    admin_response_json(rq, 400, NULL, response);
    buf_finish(&b);
}

void admin_response_unauthorized(struct admin_request *rq, enum admin_code code,
                                 struct str challenge, const char *why)
{
    char text[ERR_MESSAGE_MAX];
    (void)snprintf(text, sizeof(text), "unauthorized: %s", why);
    struct http_header header = {STR("WWW-Authenticate"), challenge, HTTP_HEADER_OTHER};
    reply_with_header(rq, code, header, text);
}

void admin_response_method_not_allowed(struct admin_request *rq, struct str allow)
{
    struct http_header header = {STR("Allow"), allow, HTTP_HEADER_ALLOW};
    reply_with_header(rq, ADMIN_CODE_METHOD_NOT_ALLOWED, header, "method not allowed");
}

void admin_response_retry_later(struct admin_request *rq, enum admin_code code,
                                unsigned retry_after_s, const char *text)
{
    char seconds[16];
    (void)snprintf(seconds, sizeof(seconds), "%u", retry_after_s);
    struct http_header header = {STR("Retry-After"), str_of(seconds), HTTP_HEADER_OTHER};
    reply_with_header(rq, code, header, text);
}

void admin_response_throttled(struct admin_request *rq, unsigned retry_after_s)
{
    admin_response_retry_later(rq, ADMIN_CODE_TOO_MANY_AUTH_FAILURES, retry_after_s,
                               "too many failed logins from this address: try again later");
}
