/* Message selectors: the numbers by which js/runtime/host.ts requests parts of a message. */
#ifndef SCRIPT_HOST_HOST_MESSAGE_H
#define SCRIPT_HOST_HOST_MESSAGE_H

enum host_message_text {
    HOST_MESSAGE_ID,
    HOST_MESSAGE_METHOD,
    HOST_MESSAGE_PATH,
    HOST_MESSAGE_HOST,
    HOST_MESSAGE_PROTO,
    HOST_MESSAGE_REMOTE_ADDRESS,
    HOST_MESSAGE_COUNTRY,
    HOST_MESSAGE_QUERY,
    HOST_MESSAGE_UPSTREAM_URL,
    HOST_MESSAGE_UPSTREAM_REASON,
    HOST_MESSAGE_UPSTREAM_PROTO,
    HOST_MESSAGE_RAW_PATH,
    HOST_MESSAGE_ROUTE_NAME,
    HOST_MESSAGE_SERVICE_NAME,
    HOST_MESSAGE_NAMESPACE_NAME,
    HOST_MESSAGE_UPSTREAM_QUERY,
    HOST_MESSAGE_URL,
    HOST_MESSAGE_CALLER,
    HOST_MESSAGE_CERTIFICATE,
    HOST_MESSAGE_URL_PATH, /* write only: like the raw path, but stripPath applies to it */
    HOST_MESSAGE_TARGET,
    HOST_MESSAGE_CONNECTION, /* a line each for the protocol, the TLS cipher suite and the country */
};

enum host_message_number {
    HOST_MESSAGE_CONTENT_LENGTH,
    HOST_MESSAGE_RESPONSE_STATUS,
    HOST_MESSAGE_UPSTREAM_STATUS,
    HOST_MESSAGE_UPSTREAM_LENGTH,
    HOST_MESSAGE_HAS_UPSTREAM,
    HOST_MESSAGE_BODY_MAX,
    HOST_MESSAGE_UPSTREAM_WHOLE, /* true if the body is buffered */
    HOST_MESSAGE_UPSTREAM_BARE,  /* true if the response cannot have a body */
    HOST_MESSAGE_STRIPPED_LENGTH,
    HOST_MESSAGE_REQUEST_WHOLE, /* true if the body is buffered */
    HOST_MESSAGE_LAYER,         /* true if the request is on its way to a service */
    HOST_MESSAGE_IS_HELD,       /* true if respond or redirect is its target */
};

enum host_message_side {
    HOST_MESSAGE_REQUEST,
    HOST_MESSAGE_RESPONSE,
    HOST_MESSAGE_UPSTREAM,
    HOST_MESSAGE_UPSTREAM_TRAILERS,
};

enum host_message_resource {
    HOST_MESSAGE_ROUTE,
    HOST_MESSAGE_SERVICE,
    HOST_MESSAGE_NAMESPACE,
    HOST_MESSAGE_ENDPOINTS,
};

#endif
