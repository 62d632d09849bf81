#include "proxy/request/modules/base/module_bodies.h"

struct str module_bodies_coding(const struct http_headers *headers)
{
    const struct http_header *f = http_head_find(headers, HTTP_HEADER_CONTENT_ENCODING);
    return f != NULL ? f->value : (struct str){0};
}

bool module_bodies_is_bodiless(const struct proxy_request *r, uint16_t status)
{
    return http_head_is_bodiless(r->down->request->method, status);
}

int64_t module_bodies_length(struct str body, bool no_body)
{
    return no_body && body.len == 0 ? HTTP_LENGTH_UNKNOWN : (int64_t)body.len;
}

void module_bodies_move(struct buf *to, struct buf *from)
{
    buf_finish(to);
    *to = *from;
    buf_init(from, 0);
}

struct str module_bodies_retain(struct proxy_modules *m, enum script_side side,
                                struct script_body *b)
{
    if (b->written.base != NULL)
        module_bodies_move(&m->sent_bodies[side], &b->written);
    return b->bytes;
}
