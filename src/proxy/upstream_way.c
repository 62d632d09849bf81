#include "proxy/upstream_way.h"

#include "http/tls_terms.h"
#include "model/model.h"
#include "proxy/upstream_url.h"

struct tls_terms *upstream_way_terms(const struct model_service *s)
{
    return tls_terms_create(&(struct tls_terms_texts){
        .authorities = str_of(s->tls_ca),
        .cert = str_of(s->tls_cert),
        .key = str_of(s->tls_key),
        .name = str_of(s->tls_server_name),
    });
}

void upstream_way_set(struct http_client_request *r, const struct upstream_url *url,
                      const struct model_service *s, struct tls_terms *terms)
{
    r->tenant = str_of(s->ns);
    r->host = url->host;
    r->port = url->port;
    r->protocol = url->http2 || s->http2_only ? HTTP_CLIENT_HTTP2
                  : s->http2                  ? HTTP_CLIENT_EITHER
                                              : HTTP_CLIENT_HTTP1;
    r->security = HTTP_CLIENT_PLAIN;
    if (!url->secure)
        return;
    r->security = s->tls_skip_verify ? HTTP_CLIENT_UNVERIFIED : HTTP_CLIENT_VERIFIED;
    r->terms = terms;
}
