#include "proxy/request/modules/base/module_error_format.h"

#include <stdio.h>

#include "config/model/model.h"
#include "core/codec/json/json_access.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/proxy_error.h"

enum { BODY_MAX = 64 * 1024, STATUS_SIZE = 8 };

static json_t *format_of(const struct model_module *m, struct str path)
{
    const json_t *formats = json_object_get(m->compiled, "errorFormats");
    for (size_t i = 0; i < json_array_size(formats); i++) {
        json_t *format = json_array_get(formats, i);
        if (str_ends(path, json_text_member(format, "pathSuffix")))
            return format;
    }
    return NULL;
}

/* The route's own modules take precedence over shipped ones. */
static json_t *find_format(const struct proxy_request *r)
{
    json_t *found = NULL;
    for (size_t i = 0; r->route != NULL && found == NULL && i < r->route->module_count; i++) {
        const struct catalog_slot *slot = r->route->modules[i].slot;
        if (slot != NULL && catalog_slot_module(slot) != NULL)
            found = format_of(catalog_slot_module(slot), r->path);
    }
    for (size_t i = 0; r->policy != NULL && found == NULL && i < r->policy->shipped_count; i++)
        found = format_of(r->policy->shipped[i], r->path);
    return found;
}

/* Returns the member for the error code, or else for the status ("404"), or its class ("4xx"). */
static json_t *case_of(const json_t *cases, const struct proxy_failure *f)
{
    char status[STATUS_SIZE];
    (void)snprintf(status, sizeof(status), "%u", (unsigned)f->status);
    const char status_class[] = {status[0], 'x', 'x', '\0'};
    json_t *found = json_object_get(cases, proxy_error_code(f));
    if (found == NULL)
        found = json_object_get(cases, status);
    return found != NULL ? found : json_object_get(cases, status_class);
}

/* Returns a copy in which each string that is a key of values is replaced. */
/* NOLINTNEXTLINE(misc-no-recursion): the compiler limits the depth */
static json_t *fill(json_t *template, const json_t *values)
{
    if (json_is_string(template)) {
        json_t *value = json_object_get(values, json_string_value(template));
        return json_incref(value != NULL ? value : template);
    }
    json_t *copy = json_copy(template);
    json_each_member (name, member, template) {
        json_put(copy, name, fill(member, values));
    }
    for (size_t i = 0; i < json_array_size(template); i++)
        (void)json_array_set_new(copy, i, fill(json_array_get(template, i), values));
    return copy;
}

static bool render_body(struct proxy_request *r, const json_t *format, struct str *ret)
{
    const struct proxy_failure *f = &r->failure;
    json_t *values =
        json_pack("{s:s, s:s, s:i, s:o, s:O?}", "{message}", f->message, "{code}",
                  proxy_error_code(f), "{status}", (int)f->status, "{requestId}",
                  json_text_string(r->id), "{type}", case_of(json_object_get(format, "types"), f));
    json_t *body = fill(json_object_get(format, "body"), values);
    struct buf text;
    buf_init(&text, BODY_MAX);
    const bool ok = body != NULL && json_text_write(&text, body) &&
                    arena_copy(&r->down->arena, buf_str(&text), ret);
    buf_finish(&text);
    json_decref(body);
    json_decref(values);
    return ok;
}

bool module_error_format_render(struct proxy_request *r, struct http_headers *headers,
                                struct str *body)
{
    const json_t *format = find_format(r);
    struct arena *a = &r->down->arena;
    struct http_headers added = {0};
    if (format == NULL)
        return false;
    json_t *given = case_of(json_object_get(format, "headers"), &r->failure);
    json_each_member (name, value, given) {
        if (!http_head_add(&added, a, str_of(name), json_text_str(value)))
            return false;
    }
    if (!proxy_headers_sanitize(&added) || !render_body(r, format, body))
        return false;
    *headers = added;
    return true;
}
