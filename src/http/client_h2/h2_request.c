#include "http/client_h2/h2_request.h"

#include "http/client_h2/h2_call.h"
#include "http/client_h2/h2_headers.h"

bool h2_request_is_websocket(const struct h2_call *c)
{
    return str_eq_nocase(c->request.upgrade, STR("websocket"));
}

/* HTTP/2 WebSockets have no key: remove it, and compute Sec-WebSocket-Accept locally. */
static void take_key(struct h2_call *c)
{
    struct http_headers *fields = &c->request.headers;
    const struct http_header *key = http_head_find_name(fields, STR("sec-websocket-key"));
    if (!h2_request_is_websocket(c) || key == NULL)
        return;
    websocket_key_accept(key->value, c->accept);
    (void)http_head_remove(fields, STR("sec-websocket-key"));
}

void h2_request_copy(struct h2_call *c)
{
    const struct http_head borrowed = c->request;
    if (c->request_copied)
        return;
    c->request_copied = true;
    if (!http_head_copy(&c->x.arena, &borrowed, &c->request)) {
        h2_call_reject(c, "the request headers are too large");
        return;
    }
    /* :protocol takes one value: use the first that is offered. */
    struct str *upgrade = &c->request.upgrade;
    *upgrade = str_trim(str_slice(*upgrade, 0, str_index(*upgrade, ',', 0)));
    take_key(c);
}

static bool build_headers(struct h2_call *c, struct h2_headers *f)
{
    enum { OTHERS = 9 };
    const struct http_head *r = &c->request;
    const bool is_connect = str_eq(r->method, STR("CONNECT"));
    if (!h2_headers_begin(f, &c->x.arena, h2_headers_count(&r->headers) + OTHERS))
        return false;
    h2_headers_add(f, STR(":method"), c->extended ? STR("CONNECT") : r->method);
    if (!is_connect) {
        h2_headers_add(f, STR(":scheme"), c->x.secure ? STR("https") : STR("http"));
        h2_headers_add(f, STR(":path"), r->target);
    }
    h2_headers_add(f, STR(":authority"), is_connect ? r->target : r->authority);
    if (c->extended)
        h2_headers_add(f, STR(":protocol"), r->upgrade);
    if (!h2_headers_add_all(f, &r->headers))
        return false;
    if (r->te_trailers)
        h2_headers_add(f, STR("te"), STR("trailers"));
    if (r->expect_continue || r->has_expect)
        h2_headers_add(f, STR("expect"), STR("100-continue"));
    if (r->no_body && r->has_length && !c->extended && !is_connect)
        h2_headers_add(f, STR("content-length"), STR("0"));
    return r->no_body || r->content_length == HTTP_LENGTH_UNKNOWN ||
           h2_headers_add_number(f, STR("content-length"), (uint64_t)r->content_length);
}

/* The session copies the headers. */
void h2_request_submit(struct h2_call *c)
{
    struct h2_headers f;
    const nghttp2_data_provider provider = h2_upload_provider(&c->out);
    c->submitted = true;
    if (!build_headers(c, &f)) {
        h2_call_reject(c, "the request headers cannot be written");
        return;
    }
    const int32_t id =
        nghttp2_submit_request(c->client->session, NULL, f.v, f.n,
                               c->out.ending && c->out.data.len == 0 ? NULL : &provider, c);
    if (id < 0)
        h2_call_reject(c, nghttp2_strerror(id));
    else
        c->id = id;
    /* The rest of the request may be borrowed. */
    c->request.method = http_head_method_kind(c->request.method);
}
