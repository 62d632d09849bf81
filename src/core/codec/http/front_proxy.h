/* Front proxy headers: the headers in which CDNs, load balancers and login proxies describe a
 * request. */
#ifndef CORE_CODEC_HTTP_FRONT_PROXY_H
#define CORE_CODEC_HTTP_FRONT_PROXY_H

#include "core/base/str.h"

enum front_proxy_kind {
    FRONT_PROXY_NONE,
    FRONT_PROXY_USER,    /* a user's name, groups, token or certificate */
    FRONT_PROXY_URL,     /* a part of the request as the client sent it */
    FRONT_PROXY_NETWORK, /* the client's address or location, or the ID of a request or proxy */
};

/* Ignores case, and reads any punctuation as "-". */
enum front_proxy_kind front_proxy_classify(struct str name);

#endif
