/* URL parsing and path normalization (RFC 3986). Routing, modules, prefix stripping and upstreams
 * all use the same path: the result of url_path_normalize(). */
#ifndef CORE_CODEC_URL_H
#define CORE_CODEC_URL_H

#include "core/base/arena.h"
#include "core/base/buf.h"
#include "core/base/err.h"

/* A parsed absolute URL. The parts point into the input. */
struct url {
    struct str scheme; /* as written; compare case-insensitively */
    struct str host;   /* reg-name, IPv4, or IPv6 without its brackets */
    bool host_is_ipv6;
    uint16_t port; /* defaults to 80 (http, ws, h2c), 443 (https, wss) or 0 (other schemes) */
    bool has_port;
    struct str path;  /* "" or begins with "/" */
    struct str query; /* without "?" */
    bool has_query;
};

/* Parses scheme "://" authority path ["?" query]. Rejects userinfo and fragments. */
enum err_code url_parse(struct str text, struct url *ret, struct err *e)
    __attribute__((warn_unused_result));

/* Return true if the scheme uses TLS, or cleartext HTTP/2, respectively. */
bool url_is_secure(struct str scheme);
bool url_is_h2c(struct str scheme);

/* Splits an origin-form request target into path and query. *has_query distinguishes an empty query
 * from none. */
void url_split_target(struct str target, struct str *path, struct str *query, bool *has_query);

/* One parameter of a query string. The parts point into the query and are still percent-encoded. */
struct url_param {
    struct str text; /* name, "=" and value */
    struct str name;
    struct str value;
    bool has_value; /* there is an "=" */
};

/* Consumes the next parameter of *query, which has no leading "?". Returns false at the end. "a&&b"
 * yields an empty parameter between a and b; a trailing "&" yields none. */
bool url_next_param(struct str *query, struct url_param *ret);

/* Splits host[:port] and strips the brackets of an IPv6 literal. *port is 0 if there is none.
 * Returns false if the authority is empty or invalid (RFC 3986 section 3.2.2). */
bool url_split_authority(struct str authority, struct str *host, uint16_t *port)
    __attribute__((warn_unused_result));

enum url_path_error { URL_PATH_OK, URL_PATH_BAD, URL_PATH_TOO_LARGE };

/* Bit flags. */
enum url_path_flags {
    URL_PATH_MERGE_SLASHES = 1, /* runs of "/" become one */
    URL_PATH_BACKSLASH = 2,     /* allows %5C, still encoded */
    URL_PATH_KEEP_DOTS = 4,     /* "." and ".." are ordinary segments, as in an object store */
};

/* Normalizes a raw path (RFC 3986 section 6.2.2): decodes unreserved octets, upper-cases the hex
 * digits of other escapes, removes dot segments (also encoded ones) and encodes octets that a path
 * may not contain. %2F stays encoded. A path that is already normal is returned without a copy.
 * - BAD: no leading "/", invalid percent-encoding, %00, %5C, "\" or a control character.
 * - TOO_LARGE: the arena is full. */
enum url_path_error url_path_normalize(struct str raw, unsigned flags, struct arena *a,
                                       struct str *ret) __attribute__((warn_unused_result));

/* Returns true if a normalized path has a "." or ".." segment for servers that decode "%2F" or
 * "%5C" first or strip ";" parameters: "/a/..%2Fb", "/a/..;/b". Such a server would serve a
 * different path than the one that was routed. */
bool url_path_has_hidden_dot_segment(struct str path);

/* Appends s percent-decoded. With plus, "+" becomes a space. Invalid escapes are copied unchanged.
 * Returns false if b is full. */
bool url_decode(struct buf *b, struct str s, bool plus) __attribute__((warn_unused_result));

/* The octets that percent-encoding keeps: those of char_class (char_class.h) or, if that is 0, those
 * from first to last. The octets in except are encoded anyway. */
struct url_class {
    unsigned char char_class;
    unsigned char first;
    unsigned char last;
    bool except[256];
};

extern const struct url_class url_class_unreserved; /* RFC 3986 section 2.3 */
extern const struct url_class url_class_path;       /* pchar and "/", but not "%" */

/* Appends s with the octets outside the class percent-encoded, in upper case. Returns false and
 * leaves b unchanged if it is full. */
bool url_encode_as(struct buf *b, struct str s, const struct url_class *class)
    __attribute__((warn_unused_result));

/* The same for url_class_unreserved. */
bool url_encode(struct buf *b, struct str s) __attribute__((warn_unused_result));

/* Like url_encode_as(), into memory with three bytes for each octet to encode. Returns the end of
 * the output. */
char *url_encode_to(char *to, struct str s, const struct url_class *class);

/* Appends "&name=" and the encoded value. Returns false if b is full. */
bool url_add_param(struct buf *b, const char *name, struct str value)
    __attribute__((warn_unused_result));

/* Reduces leading slashes to one. This prevents an open redirect: "//host" names another host. */
struct str url_keep_local(struct str target);

#endif
