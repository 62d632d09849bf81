#include "proxy/policies/upstream_modifier/reused_headers.h"

#include "proxy/policy_api/header_names.h"
#include "proxy/request/forward/proxy_attempt.h"
#include "proxy/request/forward/proxy_upload.h"
#include "proxy/request/modules/base/handler_cache.h"
#include "proxy/request/proxy_backend.h"

enum { EDITS_MAX = 16 * 1024, UNAUTHORIZED = 401 };

struct reused_headers_result reused_headers_parse_result(struct str text)
{
    struct reused_headers_result result = {.statuses = module_handler_next_line(&text)};
    result.until_ms = module_handler_next_time(&text);
    result.is_per_client = module_handler_next_line(&text).len > 0;
    result.names = text;
    return result;
}

bool reused_headers_has_status(struct str statuses, uint16_t status)
{
    struct str item;
    uint64_t listed = 0;
    while (str_next_item(&statuses, &item)) {
        if (str_to_u64(item, UINT16_MAX, &listed) && listed == status)
            return true;
    }
    return false;
}

void reused_headers_begin(struct reused_headers *u, const struct proxy_request *r)
{
    const struct http_headers *hidden = r->attempt.private_headers;
    const struct http_header *own = http_head_find(&r->headers, HTTP_HEADER_AUTHORIZATION);
    const struct http_header *sent =
        own != NULL || hidden == NULL ? own : http_head_find(hidden, HTTP_HEADER_AUTHORIZATION);
    *u = (struct reused_headers){
        .inputs = {
            [REUSED_HEADERS_SERVICE] =
                proxy_attempt_is_for_service(r) ? proxy_backend_name(r) : STR(""),
            [REUSED_HEADERS_CLIENT_AUTHORIZATION] =
                own != NULL ? own->value : r->removed_authorization,
            [REUSED_HEADERS_PRIVATE_AUTHORIZATION] = sent != own ? sent->value : STR(""),
            [REUSED_HEADERS_HAS_AUTHORIZATION] = sent != NULL ? STR("1") : STR(""),
        }};
}

static struct handler_cache_key key_of(const struct reused_headers *u)
{
    return (struct handler_cache_key){u->identity, u->inputs,
                                      u->is_per_client ? REUSED_HEADERS_INPUT_COUNT : 1};
}

static struct handler_cache_result *find(const struct reused_headers *u,
                                         const struct proxy_request *r)
{
    const struct handler_cache_key key = key_of(u);
    return handler_cache_find(r, &key);
}

bool reused_headers_find(struct reused_headers *u, struct proxy_request *r, uint64_t identity)
{
    u->identity = identity;
    const struct handler_cache_result *found = find(u, r);
    if (found == NULL) {
        u->is_per_client = true;
        found = find(u, r);
    }
    return found != NULL && found->rejected_with == 0 &&
           arena_copy(&r->down->arena, found->edits, &u->edits);
}

/* Removes name in any spelling from the first *count headers, and updates *count. With keeps_same,
 * it removes only the other spellings. */
static void remove_given(struct http_headers *headers, uint32_t *count, struct str name,
                         bool keeps_same)
{
    const uint32_t original = *count;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < headers->n; i++) {
        const struct str other = headers->v[i].name;
        if (i < original && other.len == name.len && header_names_equivalent(other, name) &&
            !(keeps_same && str_eq_nocase(other, name)))
            --*count;
        else
            headers->v[kept++] = headers->v[i];
    }
    headers->n = kept;
}

bool reused_headers_apply(const struct reused_headers *u, struct proxy_request *r,
                          struct http_headers *headers, struct http_headers *changed)
{
    struct arena *a = &r->down->arena;
    struct str rest = u->edits;
    uint32_t given = headers->n; /* the first ones, which the edits have not added */
    bool ok = true;
    (void)module_handler_next_line(&rest);
    if (module_handler_next_line(&rest).len > 0)
        proxy_upload_drop_trailers(r);
    while (ok && rest.len > 0) {
        const struct str line = module_handler_next_line(&rest);
        const struct str name = str_slice(line, 0, str_index(line, ':', 0));
        const bool is_added = name.len < line.len;
        remove_given(headers, &given, name, is_added);
        ok = (!is_added || http_head_add(headers, a, name, str_skip(line, name.len + 1))) &&
             (r->down->request->no_body || http_head_add(changed, a, name, STR("")));
    }
    return ok;
}

static bool add_line(struct buf *b, struct str text)
{
    return buf_add(b, text) && buf_add(b, STR("\n"));
}

void reused_headers_record(struct reused_headers *u, const struct module_handler *h,
                           const struct reused_headers_result *result,
                           const struct http_headers *added)
{
    struct str names = result->names;
    struct str name;
    struct buf text;
    buf_init(&text, EDITS_MAX);
    bool ok = add_line(&text, result->statuses) &&
              add_line(&text, h->x.removes_trailers ? STR("T") : STR(""));
    while (ok && str_next_item(&names, &name))
        ok = !http_head_is_token(name) || add_line(&text, name);
    for (uint32_t i = 0; ok && i < added->n; i++) {
        ok = buf_add(&text, added->v[i].name) && buf_add(&text, STR(":")) &&
             add_line(&text, added->v[i].value);
    }
    u->identity = h->identity;
    u->is_per_client = result->is_per_client;
    if (!ok || !arena_copy(&h->request->down->arena, buf_str(&text), &u->edits))
        u->edits = (struct str){0};
    buf_finish(&text);
}

/* Returns the entry if it has the attempt's edits. It may have been replaced since. */
static struct handler_cache_result *find_same(const struct reused_headers *u,
                                              const struct proxy_request *r)
{
    struct handler_cache_result *found = u->edits.len > 0 ? find(u, r) : NULL;
    return found != NULL && str_eq(found->edits, u->edits) ? found : NULL;
}

uint16_t reused_headers_rejected_with(const struct reused_headers *u, const struct proxy_request *r)
{
    const struct handler_cache_result *found = find_same(u, r);
    return found != NULL ? found->rejected_with : 0;
}

void reused_headers_store(const struct reused_headers *u, const struct module_handler *h,
                          int64_t until_ms)
{
    const struct handler_cache_key key = key_of(u);
    if (u->edits.len > 0) {
        handler_cache_put(h->request, &key, &(struct handler_cache_result){.edits = u->edits},
                          h->revision, until_ms);
    }
}

void reused_headers_on_status(struct reused_headers *u, const struct proxy_request *r)
{
    const uint16_t status = r->attempt.status;
    struct str rest = u->edits;
    if (rest.len > 0 && (status == UNAUTHORIZED ||
                         reused_headers_has_status(module_handler_next_line(&rest), status))) {
        struct handler_cache_result *found = find_same(u, r);
        if (found != NULL)
            found->rejected_with = status;
    }
    u->edits = (struct str){0};
}
