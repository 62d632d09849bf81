#include "proxy/policies/static/static_accel.h"

#include "core/base/container.h"
#include "proxy/policies/static/static_path.h"
#include "proxy/request/downstream/replaced_response.h"
#include "proxy/request/proxy_error.h"

#define HEADER STR("X-Accel-Redirect")

/* With these, a client of a Rack application could have another file of the root sent. Applications
 * read an underscore as a hyphen. */
static bool is_mapping(struct str name)
{
    static const char *const names[] = {"x-accel-mapping", "x-sendfile-type"};
    char plain[sizeof("x-accel-mapping") - 1];
    if (name.len != sizeof(plain))
        return false;
    for (size_t i = 0; i < name.len; i++)
        plain[i] = (char)(name.p[i] == '_' ? '-' : name.p[i]);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (str_eq_nocase((struct str){plain, sizeof(plain)}, str_of(names[i])))
            return true;
    }
    return false;
}

void static_accel_strip_request(struct proxy_request *r)
{
    const struct http_headers *sent = &r->down->request->headers;
    for (uint32_t i = 0; i < sent->n; i++) {
        if (is_mapping(sent->v[i].name))
            (void)http_head_remove(&r->headers, sent->v[i].name);
    }
}

bool static_accel_is_requested(struct proxy_request *r)
{
    struct http_head *head = &r->response.head;
    if (http_head_find_name(&head->headers, HEADER) == NULL)
        return false;
    if (head->status >= 200 && head->status < 300 && r->grpc.kind == GRPC_NONE)
        return true;
    (void)http_head_remove(&head->headers, HEADER);
    return false;
}

/* Returns the entry with the longest prefix of path, or NULL. */
static const struct static_config_accel *entry_for(const struct static_config *c, struct str path)
{
    const struct static_config_accel *best = NULL;
    for (size_t i = 0; i < c->accel_count; i++) {
        if (str_starts(path, c->accel[i].prefix) &&
            (best == NULL || c->accel[i].prefix.len > best->prefix.len))
            best = &c->accel[i];
    }
    return best;
}

static enum proxy_action reject_path(struct proxy_request *r, struct str path, const char *why)
{
    struct str detail;
    if (!arena_printf(&r->down->arena, &detail, "X-Accel-Redirect %.*s %s", STR_ARG(path), why))
        return proxy_error_out_of_memory(r);
    return proxy_error_reject(r, PROXY_CODE_ACCEL_REDIRECT_INVALID,
                              "upstream failed: it named a file that is not allowed", detail);
}

/* The X-Accel headers are for the gateway. */
static bool take_headers(struct proxy_request *r, struct static_response *s)
{
    struct http_headers *kept = arena_alloc(&r->down->arena, sizeof(*kept));
    uint32_t n = 0;
    if (kept == NULL || !replaced_response_begin(r, kept))
        return false;
    for (uint32_t i = 0; i < kept->n; i++) {
        if (!str_starts_nocase(kept->v[i].name, STR("X-Accel-")))
            kept->v[n++] = kept->v[i];
    }
    kept->n = n;
    const struct http_header *type =
        http_head_find(&r->response.head.headers, HTTP_HEADER_CONTENT_TYPE);
    s->upstream_headers = kept;
    s->upstream_type = type != NULL ? type->value : (struct str){0};
    return true;
}

static enum proxy_action on_lookup(struct proxy_request *r, const struct static_lookup *l,
                                   struct static_response *s, enum static_lookup_status status)
{
    if (status != STATIC_LOOKUP_FOUND)
        return static_lookup_reject(r, l, status);
    s->file = l->file;
    const enum proxy_action action = static_response_begin(r, s);
    return action == PROXY_NEXT ? static_response_send(r, s) : action;
}

enum proxy_action static_accel_begin(struct proxy_request *r, const struct static_config *c,
                                     struct static_lookup *l, struct static_response *s)
{
    if (!take_headers(r, s))
        return proxy_error_out_of_memory(r);
    const struct str target = http_head_find_name(&r->response.head.headers, HEADER)->value;
    const struct str path = str_slice(target, 0, str_index(target, '?', 0));
    const struct static_config_accel *entry = entry_for(c, path);
    if (entry == NULL)
        return reject_path(r, path, "has no prefix of static.accelRedirect");
    const enum static_path_result result =
        static_path_to_name(str_skip(path, entry->prefix.len - 1), &r->down->arena, &l->name);
    if (result == STATIC_PATH_NO_MEMORY)
        return proxy_error_out_of_memory(r);
    if (result != STATIC_PATH_OK) {
        return reject_path(r, path,
                           "has a segment that is empty or starts with a dot, an encoded slash, or "
                           "a control character");
    }
    s->config = entry->files;
    if (!static_lookup_init(r, l, entry->files))
        return static_lookup_reject(r, l, STATIC_LOOKUP_FAILED);
    return on_lookup(r, l, s, static_lookup_start(r, l));
}

enum proxy_action static_accel_resume(struct proxy_request *r, struct static_lookup *l,
                                      struct static_response *s)
{
    return s->file != NULL ? static_response_send(r, s)
                           : on_lookup(r, l, s, static_lookup_resume(r, l));
}
