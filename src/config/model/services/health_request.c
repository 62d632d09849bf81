#include "config/model/services/health_request.h"

#include <stdio.h>

#include "config/model/fields/field_rules.h"
#include "config/model/services/service_url.h"
#include "core/base/utf8.h"
#include "core/codec/http/http_head.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url.h"

enum { VALUE_MAX = 4096, QUOTED_MAX = 80, PATH_SIZE = 512 };

enum err_code health_request_check_host(struct str text, struct err *e)
{
    struct str host = {0};
    uint16_t port = 0;
    if (url_split_authority(text, &host, &port) && host.len > 0)
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be a host name or an address, with an optional port");
}

/* Returns what is wrong with a header, or NULL. earlier has the headers before it. */
static const char *problem_of(struct str name, const json_t *value, json_t *earlier)
{
    const enum http_header_id id = http_head_header_id(name);
    if (!http_head_is_token(name) || name.len > MODEL_NAME_MAX)
        return "is not a header name";
    if (id == HTTP_HEADER_HOST)
        return "cannot be set here; use healthHost";
    if (http_head_is_managed(id, false))
        return "cannot be set: the gateway manages this header";
    if (!json_is_string(value) || !http_head_is_value(json_text_str(value)) ||
        json_string_length(value) > VALUE_MAX)
        return "must be a string of at most 4096 bytes, without control characters or outer spaces";
    json_each_member (other, unused, earlier) {
        if (str_eq_nocase(str_of(other), name))
            return "is given twice";
    }
    return NULL;
}

static json_t *read_headers(json_t *given, const char *path, bool is_loose,
                            struct model_problems *problems)
{
    (void)is_loose;
    if (!json_is_object(given) || json_object_size(given) > HEALTH_REQUEST_HEADERS_MAX) {
        model_problems_add(problems, path, "must be an object with at most %d headers, by name",
                           HEALTH_REQUEST_HEADERS_MAX);
        return NULL;
    }
    json_t *headers = json_object();
    json_each_member (name, value, given) {
        char at[PATH_SIZE];
        const char *problem = problem_of(str_of(name), value, headers);
        (void)snprintf(at, sizeof(at), "%.400s.%.*s", path,
                       STR_ARG(utf8_cut(str_of(name), QUOTED_MAX)));
        if (problem != NULL)
            model_problems_add(problems, at, "%s", problem);
        else
            json_put(headers, name, json_copy(value));
    }
    if (json_object_size(headers) == json_object_size(given))
        return headers;
    json_decref(headers);
    return NULL;
}

static json_t *headers_schema(void)
{
    return json_pack("{s:s, s:{s:s, s:i}}", "type", "object", "additionalProperties", "type",
                     "string", "maxLength", (int)VALUE_MAX);
}

const struct fields_shape health_request_headers_shape = {.read = read_headers,
                                                          .schema = headers_schema};

static bool has_socket(const struct model_strings *urls)
{
    struct service_url_socket socket;
    for (size_t i = 0; i < urls->n; i++)
        if (service_url_split_socket(str_of(urls->v[i]), &socket))
            return true;
    return false;
}

void health_request_check(struct field_rules *r, const struct model_service *s)
{
    static const char no_request[] = "has no effect without healthPath or healthGrpc";
    const struct model_upstream *u = &s->upstream;
    const bool sends_request = s->health_path[0] != '\0' || u->health_grpc;
    if (u->health_host[0] != '\0' && !sends_request)
        field_rules_conflict(r, "healthHost", no_request);
    if (u->health_headers != NULL && !sends_request)
        field_rules_conflict(r, "healthHeaders", no_request);
    if (u->health_port != 0 && !sends_request && !s->health_connect) {
        field_rules_conflict(r, "healthPort",
                             "has no effect without healthPath, healthGrpc or healthConnect");
    } else if (u->health_port != 0 && (has_socket(&s->urls) || has_socket(&u->backup_urls))) {
        field_rules_conflict(r, "healthPort", "cannot be combined with a Unix socket");
    }
}
