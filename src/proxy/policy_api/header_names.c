#include "proxy/policy_api/header_names.h"

static char fold(char c)
{
    const char lower = (char)(c | 0x20);
    if (lower >= 'a' && lower <= 'z')
        return lower;
    return c >= '0' && c <= '9' ? c : '-';
}

bool header_names_equivalent(struct str a, struct str b)
{
    if (a.len != b.len)
        return false;
    for (size_t i = 0; i < a.len; i++) {
        if (a.p[i] != b.p[i] && fold(a.p[i]) != fold(b.p[i]))
            return false;
    }
    return true;
}

void header_names_remove(struct http_headers *headers, struct str name)
{
    struct http_header *f = headers->v;
    if (headers->n == 0)
        return;
    const struct http_header *end = f + headers->n;
    /* Most lists have no such header, and this loop only compares lengths. */
    while (f < end && (f->name.len != name.len || !header_names_equivalent(f->name, name)))
        f++;
    struct http_header *to = f;
    for (; f < end; f++) {
        if (!header_names_equivalent(f->name, name))
            *to++ = *f;
    }
    headers->n = (uint32_t)(to - headers->v);
}
