#include "http/h2_sharing.h"

#include "codec/http_auth.h"
#include "http/h2_fields.h"

enum {
    FIELD_COST = 32,
    /* Bounds :scheme, :protocol, te, expect and content-length, and the other pseudo-headers' names. */
    OTHERS_SIZE = 416,
    /* The lowest defaults of servers that announce no limit: those of nginx before 1.19.7. */
    FIELD_SAFE = 4096,
    LIST_SAFE = 16384,
};

static void count(struct h2_sharing *s, size_t size)
{
    s->list_size += size + FIELD_COST;
    if (size > s->field_size)
        s->field_size = size;
}

struct h2_sharing h2_sharing_of(const struct http_head *request)
{
    const struct http_fields *fields = &request->fields;
    struct h2_sharing s = {.list_size = OTHERS_SIZE, .has_trailers = request->has_trailers};
    count(&s, request->method.len + request->upgrade.len);
    count(&s, request->authority.len);
    count(&s, request->target.len);
    const bool packs = h2_fields_packs_cookies(fields);
    for (uint32_t i = 0; i < fields->n; i++) {
        const struct http_field *f = &fields->v[i];
        struct str rest = f->value;
        s.is_private |= http_auth_is_binding(f);
        if (f->id != HTTP_FIELD_COOKIE)
            count(&s, f->name.len + f->value.len);
        while (f->id == HTTP_FIELD_COOKIE && rest.len > 0)
            count(&s, f->name.len + h2_fields_next_cookie(&rest, packs).len);
    }
    return s;
}

bool h2_sharing_allows(const struct h2_sharing *s, uint32_t list_max)
{
    if (s->is_private || s->has_trailers)
        return false;
    if (list_max > 0)
        return s->list_size <= list_max;
    return s->field_size <= FIELD_SAFE && s->list_size <= LIST_SAFE;
}
