/* Address checks for the configuration: listen addresses and allowed clients. */
#ifndef CONFIG_FILE_KEYS_ADDRESS_H
#define CONFIG_FILE_KEYS_ADDRESS_H

#include "core/base/err.h"
#include "core/base/str.h"

/* Accepts a listen address: an IP address (IPv6 optionally in brackets), "localhost", or "" for the
 * default. */
enum err_code address_check_host(struct str text, struct err *e);

/* Accepts an IP address, or a CIDR range such as 10.0.0.0/8. */
enum err_code address_check_cidr(struct str text, struct err *e);

/* Accepts a server address with an optional port (10.0.0.1:53, [::1]:53), or "". */
enum err_code address_check_server(struct str text, struct err *e);

/* Accepts a DNS name. */
enum err_code address_check_domain(struct str text, struct err *e);

/* Returns true if a validated host is reachable only from this machine. */
bool address_is_loopback(struct str host);

/* Returns true if listening on address a includes address b: they are equal, or a is the wildcard
 * of b's family. */
bool address_covers(const char *a, const char *b);

/* Returns the IP address of a validated host, without brackets. The caller frees it. */
char *address_host(struct str text);

#endif
