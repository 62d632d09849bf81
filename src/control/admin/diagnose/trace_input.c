#include "control/admin/diagnose/trace_input.h"

#include <stdio.h>

#include "core/codec/http/http_head.h"
#include "core/codec/http/safe_headers.h"
#include "core/codec/http/status_filter.h"
#include "core/codec/json/json_access.h"

enum { COUNT_DEFAULT = 5, SECONDS_DEFAULT = 60, SECONDS_MAX = 600 };

struct reader {
    json_t *body;
    struct model_problems *problems;
};

static void read_text(const struct reader *r, const char *name, char *out, size_t size)
{
    const json_t *value = json_object_get(r->body, name);
    if (value == NULL)
        return;
    if (model_name_valid(json_text_str(value), size - 1))
        (void)snprintf(out, size, "%s", json_string_value(value));
    else
        model_problems_add(r->problems, name, "expected a string of 1 to %zu bytes", size - 1);
}

static uint32_t read_number(const struct reader *r, const char *name, uint32_t fallback,
                            uint32_t max)
{
    const json_t *value = json_object_get(r->body, name);
    const json_int_t n = value != NULL ? json_integer_value(value) : fallback;
    if (n >= 1 && n <= max)
        return (uint32_t)n;
    model_problems_add(r->problems, name, "expected an integer from 1 to %u", (unsigned)max);
    return fallback;
}

static void read_names(const struct reader *r, const char *name, bool are_headers, char *out,
                       size_t size)
{
    const json_t *list = json_object_get(r->body, name);
    struct buf text;
    buf_init(&text, size - 1);
    bool ok = list == NULL || json_is_array(list);
    for (size_t i = 0; ok && i < json_array_size(list); i++) {
        const struct str item = json_text_str(json_array_get(list, i));
        if (are_headers && safe_headers_is_credential(item))
            model_problems_add(r->problems, name, "%.*s carries credentials, and is never shown",
                               STR_ARG(item));
        ok = (are_headers ? http_head_is_token(item)
                          : model_name_valid(item, MODEL_NAME_MAX) &&
                                str_index(item, ',', 0) == item.len) &&
             (i == 0 || buf_add(&text, STR(","))) && buf_add(&text, item);
    }
    if (!ok) {
        model_problems_add(r->problems, name, "expected a list of names, of up to %zu bytes in all",
                           size - 1);
    }
    (void)snprintf(out, size, "%s", buf_cstr(&text));
    buf_finish(&text);
}

static void reject_unknown(const struct reader *r)
{
    static const char known[] =
        "namespace, route, unmatched, status, method, path, caller, count, seconds, "
        "showHeaders, showQuery";
    json_each_member (name, value, r->body) {
        struct str rest = str_of(known);
        struct str item;
        bool is_known = false;
        while (!is_known && str_next_item(&rest, &item))
            is_known = str_eq(item, str_of(name));
        if (!is_known) {
            model_problems_add_as(r->problems, MODEL_PROBLEM_UNKNOWN_FIELD, name,
                                  "unknown field; allowed: %s", known);
        }
    }
}

static void check(const struct node_traces_session *s, struct model_problems *problems)
{
    if (s->status[0] != '\0' && !status_filter_is_valid(str_of(s->status)))
        model_problems_add(problems, "status", "expected " STATUS_FILTER_SYNTAX);
    if (s->method[0] != '\0' && !http_head_is_token(str_of(s->method)))
        model_problems_add(problems, "method", "expected a method, such as GET");
    if (s->path[0] != '\0' && (s->path[0] != '/' || strchr(s->path, '?') != NULL))
        model_problems_add(problems, "path", "expected a prefix with / and no query, such as /api");
    if (s->route[0] != '\0' && s->only_unmatched != 0)
        model_problems_add(problems, "unmatched", "cannot be combined with route");
    if (s->route[0] != '\0' && strcmp(s->ns, "*") == 0)
        model_problems_add(problems, "namespace", "a route needs a single namespace");
}

void trace_input_read(json_t *body, struct node_traces_session *ret,
                      struct model_problems *problems)
{
    const struct reader r = {body, problems};
    const json_t *unmatched = json_object_get(body, "unmatched");
    *ret = (struct node_traces_session){.only_unmatched = json_is_true(unmatched)};
    reject_unknown(&r);
    if (unmatched != NULL && !json_is_boolean(unmatched))
        model_problems_add(problems, "unmatched", "expected true or false");
    read_text(&r, "namespace", ret->ns, MODEL_NAME_MAX + 1);
    read_text(&r, "route", ret->route, MODEL_NAME_MAX + 1);
    read_text(&r, "status", ret->status, sizeof(ret->status));
    read_text(&r, "method", ret->method, sizeof(ret->method));
    read_text(&r, "path", ret->path, sizeof(ret->path));
    read_text(&r, "caller", ret->caller, MODEL_NAME_MAX + 1);
    ret->count = read_number(&r, "count", COUNT_DEFAULT, NODE_TRACES_COUNT_MAX);
    ret->seconds = read_number(&r, "seconds", SECONDS_DEFAULT, SECONDS_MAX);
    read_names(&r, "showHeaders", true, ret->show_headers, sizeof(ret->show_headers));
    read_names(&r, "showQuery", false, ret->show_query, sizeof(ret->show_query));
    check(ret, problems);
}

static json_t *text_or_null(const char *text)
{
    return text[0] != '\0' ? json_text_string(str_of(text)) : NULL;
}

static json_t *names_or_null(const char *text)
{
    struct str rest = str_of(text);
    struct str item;
    json_t *list = rest.len > 0 ? json_array() : NULL;
    while (str_next_item(&rest, &item))
        json_push(list, json_text_string(item));
    return list;
}

json_t *trace_input_write(const struct node_traces_session *s)
{
    return json_pack("{s:o*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*, s:i, s:i, s:o*, s:o*}",
                     "namespace", text_or_null(s->ns), "route", text_or_null(s->route), "unmatched",
                     s->only_unmatched != 0 ? json_true() : NULL, "status", text_or_null(s->status),
                     "method", text_or_null(s->method), "path", text_or_null(s->path), "caller",
                     text_or_null(s->caller), "count", (int)s->count, "seconds", (int)s->seconds,
                     "showHeaders", names_or_null(s->show_headers), "showQuery",
                     names_or_null(s->show_query));
}
