/* Trusted proxies: finds the client behind them in a request's headers.
 *
 * Each proxy appends the address of its peer to a list. A client can forge the start of that list,
 * so it is read from the end, up to the first address that is not a trusted proxy. */
#ifndef CORE_CODEC_HTTP_TRUSTED_PROXIES_H
#define CORE_CODEC_HTTP_TRUSTED_PROXIES_H

#include "core/base/err.h"
#include "core/codec/http/http_head.h"
#include "core/codec/ip_address.h"

enum { TRUSTED_PROXIES_HEADER_MAX = 64, TRUSTED_PROXIES_HOPS_MAX = 32 };

/* A zeroed struct trusts no peer. */
struct trusted_proxies {
    struct ip_address_list ranges;
    enum http_header_id header_id;
    char header[TRUSTED_PROXIES_HEADER_MAX + 1]; /* "": no header is trusted */
};

/* The strings are borrowed from the headers, are not validated, and may be empty. */
struct trusted_proxies_client {
    struct ip_address address;
    struct str entry; /* the text of address; empty: the client is the peer */
    struct str scheme;
    struct str host;
    uint32_t hops; /* the position of entry, from the end of the list */
};

/* The clients for which untrusted proxies in a private network say that they forward a request,
 * nearest first. Any peer can invent them, so they may only deny. */
struct trusted_proxies_claims {
    uint32_t n;
    struct str v[TRUSTED_PROXIES_HOPS_MAX]; /* IP addresses, borrowed from the headers or static */
};

/* Validates the name of the header with the client's address. "" and "none" are valid too. */
enum err_code trusted_proxies_check_header(struct str name, struct err *e);

/* Returns true for "none". */
bool trusted_proxies_is_no_header(struct str name);

/* Invalid ranges are left out. header must be valid; "" stands for X-Forwarded-For. */
void trusted_proxies_init(struct trusted_proxies *t, char *const *ranges, size_t n,
                          struct str header);
void trusted_proxies_finish(struct trusted_proxies *t);

/* Returns true if the address is in one of the ranges. */
bool trusted_proxies_has(const struct trusted_proxies *t, struct str address);

/* Returns false if the headers of that peer are not trusted. An entry that is not an address ends
 * the search at the proxy that wrote it. */
bool trusted_proxies_find_client(const struct trusted_proxies *t, struct str peer,
                                 const struct http_headers *headers,
                                 struct trusted_proxies_client *ret)
    __attribute__((warn_unused_result));

/* Returns X-Forwarded-For, or else X-Real-IP or Forwarded; or NULL. */
const struct http_header *trusted_proxies_find_claiming_header(const struct http_headers *headers);

/* Reads X-Forwarded-For backward, after its last skipped entries, while the sender of an entry has
 * a private address. If skipped is 0, it reads X-Real-IP and Forwarded likewise. An entry that is no
 * address, and the rest of a longer list, count as 0.0.0.0. */
void trusted_proxies_find_claims(struct str client, const struct http_headers *headers,
                                 uint32_t skipped, struct trusted_proxies_claims *ret);

/* Returns true if the list has the client and each of its claims. claims may be NULL. */
bool trusted_proxies_list_has_all(const struct ip_address_list *list, struct str client,
                                  const struct trusted_proxies_claims *claims);

#endif
