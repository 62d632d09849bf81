#include "script/host/body_headers.h"

#include "core/base/container.h"

/* Content-MD5 and Digest are the predecessors of Content-Digest and Repr-Digest (RFC 9530). */
static const struct str names[] = {
    {"content-encoding", 16}, {"content-range", 13}, {"accept-ranges", 13}, {"etag", 4},
    {"last-modified", 13},    {"digest", 6},         {"repr-digest", 11},   {"content-digest", 14},
    {"content-md5", 11},
};

static_assert(ARRAY_LEN(names) <= 16, "script_body.given has a bit for each");

struct str body_headers_name(size_t i)
{
    return i < ARRAY_LEN(names) ? names[i] : STR("");
}

/* Returns the name's bit in script_body.headers_set, or 0. */
static uint16_t bit_of(struct str name)
{
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        if (name.len == names[i].len && str_eq_nocase(name, names[i]))
            return (uint16_t)(1u << i);
    return 0;
}

void body_headers_mark_set(struct script_body *b, struct str name)
{
    b->headers_set |= bit_of(name);
}

/* Detects a module that gzips the new body and leaves Content-Encoding unchanged. */
static bool is_gzip(struct str body, const struct http_headers *fields)
{
    const struct http_header *f = http_head_find(fields, HTTP_HEADER_CONTENT_ENCODING);
    return f != NULL && str_eq_nocase(f->value, STR("gzip")) && str_starts(body, STR("\x1f\x8b"));
}

void body_headers_drop(const struct script_body *b, struct str next, struct http_headers *fields)
{
    const unsigned stays = b->headers_set | (is_gzip(next, fields) ? bit_of(names[0]) : 0u);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < fields->n; i++)
        if ((bit_of(fields->v[i].name) & ~stays) == 0)
            fields->v[kept++] = fields->v[i];
    fields->n = kept;
}
