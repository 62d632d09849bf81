/* Admin API responses. Each function ends the request's work, and has no effect if the client is
 * gone. */
#ifndef CONTROL_ADMIN_ADMIN_RESPONSE_H
#define CONTROL_ADMIN_ADMIN_RESPONSE_H

#include <jansson.h>

#include "control/admin/admin_code.h"
#include "core/base/err.h"
#include "core/base/str.h"

struct admin_request;
struct http_headers;
struct model_problems;

/* Sends {"data":...,"status_code":...,"success":true}. Takes ownership of data. */
void admin_response_data(struct admin_request *rq, uint16_t status, json_t *data);

/* Like admin_response_data(), plus "warnings" if there are any. */
void admin_response_with_warnings(struct admin_request *rq, uint16_t status, json_t *data,
                                  const struct model_problems *warnings);

/* Sends a stored resource with its ETag and warnings, after a write. */
void admin_response_stored(struct admin_request *rq, uint16_t status, json_t *data,
                           uint64_t revision, const struct model_problems *warnings);

/* Sends a resource with its ETag and its source, which may be NULL; or 304 if If-None-Match matches.
 * Takes ownership of data and source. */
void admin_response_resource(struct admin_request *rq, json_t *data, uint64_t revision,
                             json_t *source);

/* Like admin_response_data(), plus the total "count". */
void admin_response_list(struct admin_request *rq, json_t *data, size_t count);

/* Returns warnings about the request itself, such as unknown parameters: a new array of strings, or
 * NULL. Every response with a "success" member includes them in "warnings". */
json_t *admin_response_warnings(const struct admin_request *rq);

/* Sends a JSON object without an envelope. extra may be NULL. Takes ownership of json. */
void admin_response_json(struct admin_request *rq, uint16_t status,
                         const struct http_headers *extra, json_t *json);

/* Sends {"error":...,"status":...,"success":false,"code":...} with the code's status. */
void admin_response_error(struct admin_request *rq, enum admin_code code, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void admin_response_err(struct admin_request *rq, const struct err *e);
/* The same for a streamed response: resets it if it has begun. */
void admin_response_abort(struct admin_request *rq, const struct err *e);

/* Sends 412 with the current resource in "data", and takes ownership of data. JSON null means
 * absent or hidden. revision gives the ETag; 0: none. */
void admin_response_precondition_failed(struct admin_request *rq, const struct err *e, json_t *data,
                                        uint64_t revision);

/* Sends 400 with "errors": [{"path":...,"error":...,"code":...}]. */
void admin_response_problems(struct admin_request *rq, const struct model_problems *problems);

/* Send 401 with WWW-Authenticate (omitted if challenge is empty) and 405 with Allow. why explains
 * the failure. */
void admin_response_unauthorized(struct admin_request *rq, enum admin_code code,
                                 struct str challenge, const char *why);
void admin_response_method_not_allowed(struct admin_request *rq, struct str allow);

/* Sends an error with Retry-After. */
void admin_response_retry_later(struct admin_request *rq, enum admin_code code,
                                unsigned retry_after_s, const char *text);

/* Sends 429 after too many failed logins from the client's address. */
void admin_response_throttled(struct admin_request *rq, unsigned retry_after_s);

#endif
